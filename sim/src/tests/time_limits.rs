//! The expectations `leaderless_at_most` and `answered_within`.

use seaworthy_search::built_in::run;
use seaworthy_search::scenarios::parse;

/// What is missed in a run with an action at 1 s, and a write to node 1, the leader, right after it.
fn missed(action: &str, expectation: &str) -> Option<String> {
    let text = format!(
        r#"{{"name": "a", "claim": "It holds.", "duration": "20s", "expect": {expectation}, "timeline": [
            {{"at": "0s", "do": {{"campaign": 1}}}},
            {{"at": "1s", "do": {action}}},
            {{"at": "1s", "do": {{"invoke": {{"client": 1, "command": "SET a v", "node": 1}}}}}}]}}"#
    );
    let report = run(&parse("a.json", &text).unwrap(), 0);
    assert_eq!(report.violation, None);
    report.missed.map(|what| format!("at {}: {}", report.virtual_time, what.text))
}

#[test]
fn a_leader_counts_only_while_it_has_a_majority() {
    let short = r#"{"that": {"leaderless_at_most": "100ms"}}"#;
    for fault in [r#"{"crash": 1}"#, r#"{"isolate": 1}"#, r#"{"pause": 1}"#, r#"{"clog": 1}"#] {
        assert!(missed(fault, short).unwrap().ends_with("since 1s"), "{fault}");
        assert_eq!(missed(fault, r#"{"that": {"leaderless_at_most": "2s"}}"#), None, "{fault}");
    }
    assert!(missed(r#"{"crash": [2, 3]}"#, short).is_some());
    for fault in [r#"{"crash": "all"}"#, r#"{"loss": 1}"#] {
        assert!(missed(fault, short).unwrap().starts_with("at 1.1s:"), "{fault}");
    }
    assert!(missed(r#""heal""#, &format!(r#"{short}, "cluster": {{"check_quorum": false}}, "rules": {{"after": "2s", "verdict": "drop"}}"#)).is_some());
    assert_eq!(missed(r#"{"isolate": 2}"#, short), None);
    assert!(missed(r#""heal""#, r#"{"that": {"leaderless_at_most": "1us"}}"#).unwrap().ends_with("since 0s"));
}

#[test]
fn a_limit_applies_until_its_time() {
    let until = |at| format!(r#"{{"at": "{at}", "that": {{"leaderless_at_most": "100ms"}}}}"#);
    assert_eq!(missed(r#"{"crash": "all"}"#, &until("1100ms")), None);
    assert!(missed(r#"{"crash": "all"}"#, &until("1101ms")).is_some());
}

#[test]
fn an_answer_that_is_late_or_never_comes_is_a_miss() {
    let within = |limit| format!(r#"{{"that": {{"answered_within": "{limit}"}}}}"#);
    assert_eq!(missed(r#""heal""#, &within("100ms")), None);
    assert!(missed(r#"{"crash": 1}"#, &within("100ms")).unwrap().ends_with("began at 1s and has none yet"));
    assert_eq!(missed(r#"{"crash": 1}"#, &within("3s")), None);
    assert!(missed(r#"{"crash": "all"}"#, &within("1h")).unwrap().ends_with("ended without one"));
}
