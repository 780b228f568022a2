//! `process check` accepts each legal design, and names each broken rule with the lines that show it.

use super::{PYTHON, Seaworthy, broken};
use seaworthy_test_support::test_size::part_or_whole;

fn design(hello: &str, classes: &str) -> String {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/sim/process/raft_designs.py");
    format!("'{}' -S '{script}' '{{{hello}}}' {classes}", *PYTHON)
}

/// Each warning and each failure must quote an input, and what the process has printed.
#[track_caller]
fn check(system: &str, code: i32, parts: &[&str]) -> String {
    let Some(seaworthy) = Seaworthy::with_python() else { return String::new() };
    let text = seaworthy.expect(system, "process check", code, parts);
    for result in text.replace("\n ", " ").lines() {
        let has_lines =
            result.contains(" input: ") && (result.contains(" output: ") || result.contains(" stderr: "));
        assert_eq!(has_lines, result.starts_with("FAILED") || result.starts_with("warning"), "{result}");
    }
    text
}

const UNUSUAL: &str = "Eager Lingering Slow Flexible Forgetful";

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_declared_design_passes_without_a_warning() {
    let unusual = r#""campaigns_at_boot":true, "late_proposals":true, "leader_replaces_vote":true,
        "quorums":[{"voters":4, "election":3, "commit":2}],
        "timeouts":{"heartbeat_interval":1000000, "election_timeout_min":4000000, "election_timeout_max":8000000}"#;
    let strict =
        r#""cluster_sizes":[5], "blocking_sync":true, "initial_logs":false, "features":["persisted"]"#;
    for system in [design(unusual, UNUSUAL), design("", "Searching Pulling"), design(strict, "Strict")] {
        let text = check(&system, 0, &["ok       propose", "ok       timeouts", "ok       sample run"]);
        assert!(!text.contains("warning"), "{text}");
    }
}

#[test]
fn a_design_that_is_not_declared_gets_the_name_of_its_declaration() {
    let declarations = [
        r#""campaigns_at_boot":true"#,
        "declare fixed `timeouts`",
        "declare `quorums`",
        r#""leader_replaces_vote":true"#,
    ];
    check(&design("", "Eager Slow Flexible Forgetful"), 0, &declarations);
    check(
        &design("", "Lingering"),
        1,
        &["ok       propose", "FAILED   late proposals", r#""late_proposals":true"#],
    );
}

#[test]
fn ignored_settings_and_misspelt_keys_are_warnings() {
    let statement = "node.settings['max_batch_entries'] = 99; output['leaderId'] = output.pop('leader')";
    let hello = r#"{"blockingSync":true, "cluster_size":[3], "snapshots":true, "author":"me"}"#;
    let text = check(
        &format!("HELLO='{hello}' {} pre_vote check_quorum", broken(statement)),
        0,
        &[
            "warning  max_batch_entries: a message has 5 entries",
            "without a PreVote, although `pre_vote` is on",
            "stays leader, although `check_quorum` is on",
            "did you mean `blocking_sync`?",
            "did you mean `cluster_sizes`?",
            "`snapshots` is ignored: it belongs in the `features` list",
            "`leaderId` is ignored: did you mean `leader`?",
        ],
    );
    assert!(!text.contains("`author`"), "{text}");
    let steps_down = "node.heard = node.now if event['type'] != 'timeout' else node.heard\n\
        if node.role == 'leader' and node.now > node.heard + node.settings['election_timeout_max']: \
        output['role'] = node.role = 'follower'";
    check(&broken(steps_down), 0, &[r#"declare "always_on":["check_quorum"]"#]);
    let echoes = "if event.get('data') == '01a2' or 'Echo' in str(event): node.send(node.peers[0], 'Echo')";
    check(&broken(echoes), 0, &["warning  idle cluster: expected the nodes to stop answering each other"]);
}

#[test]
fn the_checks_go_on_after_a_failure() {
    let statements = [
        "assert 'added_in_a_later_version' not in event",
        "if event['type'] == 'start': output['term'] = 0",
        "if event['type'] == 'campaign': output['sends'] = []",
        "if event['type'] == 'campaign': output['writes'].append(dict(type='append', index=0))",
        "if proposed: del output['vote']",
        "if node.role == 'follower': output['writes'] = eval(repr(output['writes']).replace('01a2', 'a201'))",
    ];
    let lines = [
        "FAILED   start: expected the `term` 2",
        "FAILED   unknown fields",
        "FAILED   campaign",
        "ok       propose",
        "FAILED   vote: a node has voted in this term, but",
        "FAILED   records: an `append` record has the `index` 0",
        "FAILED   data: the `data` of entry 4@3 has changed",
    ];
    check(&broken(&statements.join("\n")), 1, &lines);
}

#[test]
fn a_broken_rule_is_named() {
    let mistakes = [
        (
            "if event['type'] == 'message': output['sends'] = []",
            &["FAILED   message: expected a VoteReply"][..],
        ),
        (
            "if node.role == 'leader': output['deadline'] = node.now",
            &["a `timeout` to move the `deadline`", "1 check failed"],
        ),
        (
            "if proposed: output['writes'] = []",
            &["FAILED   propose: expected an `append` record", "1 check failed"],
        ),
        (
            "if not output['sends']: del output['deadline']\nif event['type'] == 'start': output['deadline'] = node.deadline",
            &["FAILED   heartbeat", "cancels the timer", "FAILED   deadline"],
        ),
    ];
    for (statement, lines) in mistakes.into_iter().step_by(part_or_whole(4, 1)) {
        check(&broken(statement), 1, lines);
    }
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_declared_feature_must_work() {
    let claims_too_much = broken("assert event['type'] != 'persisted'")
        + " reads snapshots transfers step_down membership_changes";
    check(&claims_too_much, 1, &["ok       propose", "5 checks failed"]);
    check(&(claims_too_much + " persisted"), 1, &[r#""type":"persisted""#]);
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_node_that_cannot_return_needs_its_declaration() {
    let hello = r#""features":["membership_changes"]"#;
    check(
        &design(hello, "Final"),
        0,
        &["ok       change_membership", "warning  removed node", "removal_is_final"],
    );
    check(&design(&format!(r#"{hello}, "removal_is_final":true"#), "Final"), 0, &["ok       removed node"]);
}
