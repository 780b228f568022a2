//! A timeline can hold messages and syncs, and rules can name roles. The tests of `by_hand` cover each action's effect.

use super::waits::{NEW_LEADER, OLD_LEADER, with_timeline};

#[test]
fn a_hold_selects_nodes_by_name_and_keeps_its_messages_through_a_cut() {
    let actions = [
        (0, OLD_LEADER),
        (0, r#"{"hold": {"to": "$old", "kind": "AppendReply"}}"#),
        (60, r#"{"isolate": "$old"}"#),
        (60, NEW_LEADER),
        (70, r#"{"release": {"to": "$old"}}"#),
    ];
    let directory = with_timeline(&actions, "");
    for seed in 0..4 {
        let trace = directory.run(&format!("run x.json --trace --seed {seed}")).expect(0, "ok").text();
        let (before, after) = trace.split_once("release all messages to ").expect(&trace);
        let is_reply_to_old =
            |line: &str| line.contains(&format!("{} ←", &after[..2])) && line.contains("AppendReply");
        assert!(!before.lines().any(is_reply_to_old), "{trace}");
        assert!(after.lines().nth(1).is_some_and(is_reply_to_old), "{trace}");
    }
}

#[test]
fn the_end_of_the_faults_ends_all_holds() {
    let actions = [(0, r#"{"hold": {}}"#), (0, r#"{"hold_syncs": "all"}"#)];
    let fields = r#", "workload": {}, "expect": [{"at": "100ms", "that": {"elections_at_most": 0}}]"#;
    with_timeline(&actions, fields).run("sweep x.json --seeds 5").expect(0, "ok: 5 runs");
}

#[test]
fn an_action_that_finds_no_message_is_reported() {
    with_timeline(&[(0, r#"{"deliver": {"kind": "VoteReply"}}"#)], "")
        .run("run x.json")
        .expect(0, "no such message was held or on its way");
    with_timeline(&[(0, r#"{"hold": {"kind": {"other": "Votes"}}}"#)], "")
        .run("run x.json")
        .expect(4, "no node sent a message of the kind");
}

#[test]
fn a_rule_follows_the_leader() {
    let rule = |from: &str| {
        let fields = format!(
            r#", "rules": [{{"from": {from}, "kind": "AppendEntries", "verdict": "drop"}}],
                "expect": [{{"at": "100ms", "that": {{"commit_at_most": 0}}}}]"#
        );
        let never = r#"{"wait_until": {"situation": "acknowledging", "within": "3s"}}"#;
        with_timeline(&[(0, never)], &fields).run("run x.json").text()
    };
    assert!(!rule(r#""leader""#).contains("EXPECTATION missed"));
    assert!(rule(r#""followers""#).contains("EXPECTATION missed"));
    assert!(rule(r#""any""#).contains("which is a random choice"));
    assert!(rule(r#""$nobody""#).contains("no node is called $nobody"));
}

#[test]
fn a_wait_postpones_the_times_of_a_rule_with_a_name_and_of_no_other() {
    let losses = |from: &str| {
        let fields =
            format!(r#", "rules": [{{{from} "after": "10ms", "before": "90ms", "verdict": "drop"}}]"#);
        with_timeline(&[(0, OLD_LEADER)], &fields)
            .run("run x.json --trace")
            .expect(0, "ok")
            .text()
            .matches("(rule)")
            .count()
    };
    // Nobody sends anything before the first timeout, at 150ms or later.
    assert_eq!(losses(""), 0);
    assert!(0 < losses(r#""from": "$old","#));
}

#[test]
fn a_partition_that_adds_to_another_shows_the_real_groups_and_warns() {
    let [first, second] = [r#"{"partition": [[1, 2], [3]]}"#, r#"{"partition": [[1], [2, 3]]}"#];
    let fields = r#", "expect": [{"at": "100ms", "that": {"elections_at_least": 1}}]"#;
    with_timeline(&[(10, first), (20, second)], fields)
        .run("run x.json")
        .expect(1, "partition n1 | n2, n3 (with other cuts: n1 | n2 | n3)")
        .expect(1, "earlier cuts still divide a group");
    let healed = with_timeline(&[(10, first), (20, r#""heal""#), (20, second)], "").run("run x.json");
    assert!(!healed.expect(0, "ok").text().contains("earlier cuts"));
}
