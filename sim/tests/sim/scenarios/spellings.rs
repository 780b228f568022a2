//! Scenarios as people type them: the error gives the right spelling, and never one with another meaning.

use seaworthy_sim::scenario::parse;

/// The help for a scenario with one event; `None` if it is valid.
fn help(at: &str, action: &str) -> Option<String> {
    let text = format!(
        r#"{{"name": "t", "claim": "It runs.", "duration": "10min", "timeline": [{{"at": "{at}", "do": {action}}}]}}"#
    );
    parse("t.json", &text).err().map(|diagnostics| diagnostics.problems[0].help.clone())
}

#[test]
fn a_duration_gets_its_right_spelling() {
    for (typed, right) in [
        ("500 ms", "500ms"),
        ("1m30s", "90s"),
        ("1 min 30.5 secs", "90.5s"),
        ("2m", "2min"),
        (" 3 Seconds", "3s"),
        ("250µs", "250us"),
        (".5s", "0.5s"),
        ("1_000ms", "1000ms"),
        ("PT1M5S", "65s"),
    ] {
        assert_eq!(help(typed, r#""heal""#), Some(format!("write \"{right}\"")));
        assert_eq!(help(right, r#""heal""#), None);
    }
    for doubtful in ["1,500ms", "1 500ms", "1s 2s", "1-2s", "1m30", "-1s", "ms"] {
        assert!(help(doubtful, r#""heal""#).unwrap().starts_with("write a duration as"), "{doubtful}");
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
fn another_format_is_named() {
    for (name, text, format) in [
        ("t.json", "# Mine.\r\nname: t\r\n", "YAML"),
        ("t", "---\nname: t", "YAML"),
        ("t.yml", "{name: t}", "YAML"),
        ("t.json", "name = \"t\"", "TOML"),
        ("t.json", "[[timeline]]\nat = \"1s\"", "TOML"),
        ("t.json", "Scenario:\n```json\n{}\n```", "Markdown"),
        ("t.json", "{}\n```", "Markdown"),
        ("t.json", "{“name”: 1}", "typographic"),
        ("t.json", "{\nname: 1}", "expected a field name"),
    ] {
        let message = &parse(name, text).unwrap_err().problems[0].message;
        assert!(message.contains(format), "{text}: {message}");
    }
}
