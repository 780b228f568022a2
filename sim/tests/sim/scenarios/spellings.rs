//! Scenarios as people type them: the error gives the right spelling, and never one with another meaning.

use seaworthy_sim::internal::built_in::parse;
use seaworthy_sim::time::Span;

/// The help for a scenario with one event; `None` if it is valid.
fn help(at: &str, action: &str) -> Option<String> {
    let text = format!(
        r#"{{"name": "t", "claim": "It runs.", "duration": "10min", "timeline": [{{"at": "{at}", "do": {action}}}]}}"#
    );
    parse("t.json", &text).err().map(|diagnostics| diagnostics.problems[0].help.clone())
}

#[test]
fn a_duration_has_exactly_its_nanoseconds() {
    const SECOND: u64 = 1_000_000_000;
    for (text, nanoseconds) in [
        // Every form that the manual shows.
        ("0s", 0),
        ("1ns", 1),
        ("250us", 250_000),
        ("150ms", 150_000_000),
        ("1.5ms", 1_500_000),
        ("2s", 2 * SECOND),
        ("2.5s", 2_500_000_000),
        ("10min", 600 * SECOND),
        ("8h", 28_800 * SECOND),
        // The finest and the largest that a saved scenario can contain.
        ("1.001us", 1_001),
        ("1.000001ms", 1_000_001),
        ("3.000000007s", 3 * SECOND + 7),
        ("18446744073.709551615s", u64::MAX),
        // As people type them.
        ("1.5min", 90 * SECOND),
        ("0.25h", 900 * SECOND),
        ("500 ms", 500_000_000),
        ("1m30s", 90 * SECOND),
        ("1 min 30.5 secs", 90_500_000_000),
        ("10M", 600 * SECOND),
        (" 3 Seconds", 3 * SECOND),
        ("250µs", 250_000),
    ] {
        assert_eq!(text.parse(), Ok(Span(nanoseconds)), "{text}");
    }
}

#[test]
fn a_doubtful_duration_is_refused_with_an_example() {
    for text in ["1,500ms", "1-2s", "1m30", "-1s", "ms", ".5s", "PT1M5S", "18446744073709551615s1000ms"] {
        assert!(help(text, r#""heal""#).unwrap().starts_with("write a duration as"), "{text}");
    }
}

#[test]
fn a_hint_for_a_target_names_the_same_nodes() {
    let crash = |target| help("1s", &format!(r#"{{"crash": "{target}"}}"#)).unwrap();
    for (typed, meant) in [
        ("follower", "a follower"),
        ("folower", "a follower"),
        ("randomFollower", "a follower"),
        ("one of the followers", "a follower"),
        ("non-leader", "a follower"),
        ("all_followers", "followers"),
        ("The Leader", "leader"),
        ("majority", "a majority"),
        ("random", "any"),
        ("all nodes", "all"),
    ] {
        assert_eq!(crash(typed), format!("did you mean \"{meant}\"?"), "{typed}");
    }
    for doubtful in ["old leader", "oldleader", "two followers", "some followers", "learner", "follower 2"] {
        assert!(crash(doubtful).starts_with("use a node number"), "{doubtful}");
    }
}

#[test]
fn a_hint_for_an_action_does_the_same_and_is_valid() {
    for (typed, meant) in [
        ("kill", "crash"),
        ("freeze", "pause"),
        ("unpause", "resume"),
        ("recover", "restart"),
        ("disconnect", "isolate"),
        ("stop-partition", "heal"),
    ] {
        let hint = help("1s", &format!(r#"{{"{typed}": 1}}"#)).unwrap();
        assert!(hint.contains(&format!("\"{meant}\"")), "{hint}");
        assert_eq!(help("1s", hint.split('`').nth(1).unwrap()), None);
    }
}

#[test]
fn another_format_is_told_that_a_scenario_is_json() {
    for text in ["# Mine.\r\nname: t\r\n", "---\nname: t", "name = \"t\"", "{“name”: 1}", "{\nname: 1}"] {
        let help = &parse("t.json", text).unwrap_err().problems[0].help;
        assert!(help.starts_with("a scenario is JSON"), "{text}: {help}");
    }
}
