//! Runs keep to the design that a process declares in `hello`.

use super::{Seaworthy, broken};

/// The command of a Raft with these further fields of `hello`, which runs this Python statement after each step.
fn declaring(fields: &str, statement: &str) -> String {
    format!("HELLO='{{{fields}}}' {}", broken(statement))
}

#[test]
fn a_wrong_declaration_is_refused_with_its_cause() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    for (fields, cause) in [
        (r#""quorums":[{"voters":4,"election":2,"commit":2}]"#, "must overlap every commit quorum"),
        (r#""quorums":[{"voters":3,"election":4,"commit":1}]"#, "sizes from 1 to that number"),
        (r#""always_on":["learners"]"#, "only `pre_vote` and `check_quorum`"),
        (r#""cluster_sizes":[3,16]"#, "from 1 to 15"),
        (r#""cluster_sizes":[2],"min_voters":3"#, "must be at least 3"),
        (r#""timeouts":{"heartbeat_interval":5,"election_timeout_min":9,"election_timeout_max":9}"#, "1 ms"),
        (r#""unchecked":["monotonicity.votes"]"#, r#"did you mean "monotonicity.vote"?"#),
        (r#""unchecked":["liveness.no_loop"]"#, "cannot be switched off"),
    ] {
        seaworthy.expect(&declaring(fields, ""), "run calm.json", 2, &[cause]);
    }
}

#[test]
fn a_vote_may_be_left_out_of_all_outputs_but_not_of_some() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let sweep = "sweep leader-changes --seeds 10 --max-failures 1";
    seaworthy.expect(&broken("del output['vote']"), sweep, 0, &[]);
    let forgets = "event['type'] == 'start' and output.pop('vote')";
    seaworthy.expect(&broken(forgets), sweep, 1, &["[monotonicity.vote]", "`leader_replaces_vote`"]);
    seaworthy.expect(&declaring(r#""unchecked":["monotonicity.vote"]"#, forgets), sweep, 0, &[]);
}

#[test]
fn a_run_goes_on_after_an_append_that_the_disk_cannot_hold_if_that_rule_is_off() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let appending = |entries: &str| {
        let record = format!("dict(type='append', index=99, entries=[{entries}])");
        broken(&format!("event['type'] == 'start' and output['writes'].append({record})"))
    };
    // Without entries, it is a truncation that removes nothing.
    seaworthy.expect(&appending(""), "run calm.json --seed 0", 0, &[]);
    let system = appending("dict(term=0, data='')");
    seaworthy.expect(&system, "run calm.json --seed 0", 1, &["[order.log_written]"]);
    seaworthy.expect(&system, "run calm.json --seed 0 --without order.log_written", 0, &[]);
}

#[test]
fn an_old_hint_and_an_early_request_for_votes_are_judged_by_their_declarations() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let sweep = "sweep leader-changes --seeds 10 --max-failures 1";
    let keeps_hint = "node.hint = output['leader'] = output.get('leader') or vars(node).get('hint')";
    seaworthy.expect(&broken(keeps_hint), sweep, 0, &[]);
    let strict = declaring(r#""names_current_leader":true"#, keeps_hint);
    seaworthy.expect(&strict, sweep, 1, &["[monotonicity.leader]"]);

    // Without `persisted`, this Raft cannot know when its own vote is durable.
    let asks_early = "for it in output['sends']: it['early'] = it['type'] == 'RequestVote'";
    let run = "run calm.json --seed 0";
    seaworthy.expect(&broken(asks_early), run, 1, &["`early_vote_requests`"]);
    let declared = declaring(r#""early_vote_requests":true,"blocking_sync":true"#, asks_early);
    seaworthy.expect(&declared, run, 0, &[]);
}

#[test]
fn late_proposals_are_answered_if_they_are_declared_and_named_otherwise() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    // Each timeout of a leader appends the proposals since the last one, in reverse order.
    let lingers = "q = vars(node).setdefault('q', []); node.propose = q.append
while q and node.role == 'leader' and event['type'] == 'timeout': type(node).propose(node, q.pop())";
    let run = "run any-system/no-faults --seed 1";
    seaworthy.expect(&broken(lingers), run, 1, &["process_protocol", "declare `late_proposals`"]);
    let declared = declaring(r#""late_proposals":true"#, lingers);
    seaworthy.expect(&declared, run, 0, &[]);
    seaworthy.expect(&declared, "sweep leader-changes --seeds 10", 0, &[]);
}

#[test]
fn bundled_scenarios_that_need_another_design_are_counted() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let system = declaring(r#""campaigns_at_boot":true"#, "");
    seaworthy.expect(
        &system,
        "sweep clocks --seeds 1 --all-rows",
        0,
        &["skipped 1 bundled scenario: 1 for campaigns_at_boot"],
    );
}

#[test]
fn min_voters_may_be_any_size_of_a_cluster() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let system = declaring(r#""min_voters":5"#, "");
    seaworthy.expect(&system, "run calm.json", 2, &["needs at least 5 voters"]);
    seaworthy.expect(&system, "process check", 0, &["ok       sample run"]);
    seaworthy.expect(&system, "sweep staged message-orders --seeds 2", 0, &["ok: 4 runs"]);
}

#[test]
fn the_scenario_of_new_passes_with_what_the_system_declares() {
    for fields in [
        r#""unsupported_faults":["drop","isolate"], "cluster_sizes":[3]"#,
        r#""unsupported_faults":["isolate","crash"], "cluster_sizes":[3]"#,
        r#""cluster_sizes":[2]"#,
    ] {
        let Some(seaworthy) = Seaworthy::with_python() else { return };
        let system = declaring(fields, "");
        seaworthy.expect(&system, "new my.json", 0, &[]);
        let text = seaworthy.expect(&system, "run my.json", 0, &[]);
        assert!(!text.contains("warning"), "{text}");
    }
}

#[test]
fn a_raft_that_shows_no_followers_is_told_what_goes_unjudged() {
    let Some(seaworthy) = Seaworthy::with_python() else { return };
    let excuses = [r#""lost_disks":{"no_followers":1}"#, r#""match_soundness":{"no_followers":1}"#];
    seaworthy.expect(&broken(""), "run elections/first-election --seed 0 --format json", 0, &excuses);
}
