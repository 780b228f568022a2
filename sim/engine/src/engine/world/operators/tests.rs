use super::*;
use crate::base::randomness::Randomness;
use crate::engine::report::{RunReport, Verdict};
use crate::engine::trace::TraceLine;
use crate::engine::world::tests::Raft;
use crate::engine::world::{Options, ReplicaWorld};
use crate::scenarios::{Scenario, UnusedPart};
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, Term};

const CHECKED: Options = Options { record: false, details: true, check: true, max_steps: 1_000_000 };

/// A scenario with two clients and these further fields.
fn scenario(fields: &str) -> Scenario {
    let cluster = r#""duration": "4s", "workload": {"clients": 2}"#;
    let text = format!(r#"{{"name": "operators", "claim": "A test.", {cluster}, {fields}}}"#);
    serde_json::from_str(&text).expect("a valid scenario")
}

/// Runs to the end. Returns what `look` finds in the world there, and the report.
fn look<T>(
    scenario: &Scenario,
    seed: u64,
    look: impl FnOnce(&ReplicaWorld<'_, Raft>) -> T,
) -> (T, RunReport) {
    let mut random = Randomness::seeded(seed);
    let mut world = World::new(scenario, &mut random, CHECKED);
    let stop = loop {
        if let Err(stop) = world.step() {
            break stop;
        }
    };
    let seen = look(&world);
    (seen, world.into_report(stop).0)
}

fn trace(scenario: &Scenario, seed: u64) -> Vec<TraceLine> {
    let options = Options { record: true, ..CHECKED };
    ReplicaWorld::<Raft>::new(scenario, &mut Randomness::seeded(seed), options).run().1.trace
}

/// The leader itself is replaced, and crashes right after it received the change.
#[test]
fn an_operator_retries_until_the_membership_is_reached_under_any_leader() {
    let scenario = scenario(
        r#""cluster": {"spares": 1}, "timeline": [
             {"at": "1s", "do": {"change_membership": {"add": [4], "remove": ["leader"]}}},
             {"at": "1020ms", "do": {"crash": ["leader"]}}, {"at": "2s", "do": {"restart": ["all"]}}]"#,
    );
    for seed in 0..10 {
        let ((open, membership), report) =
            look(&scenario, seed, |world| (world.operators.goals.len(), world.status().membership));
        assert_eq!((report.verdict, &report.violation), (Verdict::Ok, &None), "seed {seed}");
        assert_eq!(open, 0, "seed {seed}: the goal is reached");
        let voters = membership.voters.incoming.voters();
        assert_eq!((voters.len(), voters.contains(&NodeId::new(4))), (3, true), "seed {seed}: {voters:?}");
        assert!(membership.learners.is_empty() && !membership.is_joint(), "seed {seed}");
    }
}

/// There is no leader yet, so the first goal has had no effect when the second one is set.
#[test]
fn a_new_goal_replaces_the_one_before() {
    let scenario = scenario(
        r#""cluster": {"spares": 1}, "expect": [{"that": {"voters": [1, 2, 3, 4]}}], "timeline": [
             {"at": "0s", "do": {"change_membership": {"remove": [2]}}},
             {"at": "0s", "do": {"change_membership": {"add": [4]}}}]"#,
    );
    let (_, report) = look(&scenario, 1, |_| ());
    assert_eq!((report.verdict, report.missed), (Verdict::Ok, None));
}

/// Two of three voters are usable after a disk is lost. Without one of them the other would be no majority.
#[test]
fn an_operator_keeps_a_majority_of_usable_voters() {
    let scenario = scenario(
        r#""liveness": {"check": false}, "expect": [{"that": {"voters": [1, 2, 3]}}], "timeline": [
             {"at": "1s", "do": {"wipe": 3}}, {"at": "2s", "do": {"change_membership": {"remove": [1]}}}]"#,
    );
    let (open, report) = look(&scenario, 1, |world| world.operators.goals.len());
    assert_eq!((report.verdict, report.missed, open), (Verdict::Ok, None, 1));
}

#[test]
fn a_spare_stays_blank_and_does_not_disturb_the_cluster() {
    let scenario = scenario(
        r#""cluster": {"spares": 1}, "expect": [{"that": {"elections_at_most": 1}}, {"that": {"converged": true}}],
           "timeline": [{"at": "1s", "do": {"campaign": 4}}, {"at": "1500ms", "do": {"take_snapshot": 4}},
                        {"at": "2s", "do": {"crash": [4]}}, {"at": "3s", "do": {"restart": [4]}}]"#,
    );
    for seed in 0..5 {
        let (view, report) = look(&scenario, seed, |world| world.node(NodeId::new(4)).1.clone());
        assert_eq!((report.verdict, report.missed), (Verdict::Ok, None), "seed {seed}");
        let role = view.role;
        let term = view.term;
        let vote = view.vote;
        assert_eq!((role, term, vote), (Role::Follower, Term::ZERO, None), "seed {seed}");
        assert_eq!((view.snapshot, view.last), (None, EntryId::ZERO), "seed {seed}");
        assert!(report.operations.ok > 0, "seed {seed}");
    }
}

/// A wiped voter may have voted for another node before, and acknowledged entries that it no longer has.
#[test]
fn a_wiped_voter_neither_votes_nor_acknowledges_nor_converges() {
    let scenario = scenario(
        r#""cluster": {"nodes": 5}, "liveness": {"check": false}, "expect": [{"that": {"leader_exists": true}},
             {"that": {"converged": false}}], "timeline": [{"at": "1s", "do": {"wipe": 5}},
             {"at": "1500ms", "do": {"crash": ["leader"]}}, {"at": "2500ms", "do": {"restart": ["all"]}}]"#,
    );
    for seed in 0..5 {
        let (view, report) = look(&scenario, seed, |world| world.node(NodeId::new(5)).1.clone());
        assert_eq!((report.verdict, report.missed), (Verdict::Ok, None), "seed {seed}");
        assert_eq!((view.vote, view.snapshot, view.last), (None, None, EntryId::ZERO), "seed {seed}");
        let trace = trace(&scenario, seed);
        let wiped = trace.iter().position(|line| line.text == "n5 disk wiped").expect("it is");
        let assertions = ["VoteReply yes", "RequestVote", "AppendReply matched", "AppendEntries"];
        let asserts =
            |text: &str| text.starts_with("n5@") && assertions.iter().any(|word| text.contains(word));
        let found = trace[wiped..].iter().find(|line| asserts(&line.text));
        assert_eq!(found, None, "seed {seed}");
    }
}

#[test]
fn a_removed_server_is_shut_down_if_it_would_disturb_the_others() {
    for (pre_vote, check_quorum) in [(true, true), (true, false), (false, true), (false, false)] {
        let scenario = scenario(&format!(
            r#""cluster": {{"pre_vote": {pre_vote}, "check_quorum": {check_quorum}}},
               "expect": [{{"that": {{"voters": [1, 2]}}}}], "timeline": [
                 {{"at": "1s", "do": {{"change_membership": {{"remove": [3]}}}}}},
                 {{"at": "2s", "do": {{"restart": [3]}}}}, {{"at": "3s", "do": {{"wipe": 3}}}}]"#
        ));
        let disturbs = !(pre_vote && check_quorum);
        let (removed, report) = look(&scenario, 1, |world| {
            let host = &world.hosts[2];
            (host.shut_down, host.replica.is_some())
        });
        assert_eq!((report.verdict, report.missed), (Verdict::Ok, None), "{pre_vote} {check_quorum}");
        assert_eq!(removed, (disturbs, !disturbs), "{pre_vote} {check_quorum}");
        assert_eq!(report.faults.contains_key("wipe"), !disturbs, "{pre_vote} {check_quorum}");
    }
}

/// A Raft that accepted such a change would be blamed for the quorum that it then cannot reach.
#[test]
fn an_operator_does_not_add_a_server_that_is_shut_down() {
    for change in [r#""add": [3, 2], "node": 1"#, r#""add": [3, 2]"#, r#""add": [2], "learn": [3]"#] {
        let scenario = scenario(&format!(
            r#""cluster": {{"check_quorum": false}}, "expect": [{{"that": {{"voters": [1, 2]}}}}, {{"that": {{"learners": []}}}}],
               "timeline": [{{"at": "0s", "do": {{"campaign": 1}}}},
                 {{"at": "100ms", "do": {{"change_membership": {{"learn": [2]}}}}}},
                 {{"at": "500ms", "do": {{"change_membership": {{"remove": [3]}}}}}},
                 {{"at": "2s", "do": {{"change_membership": {{{change}}}}}}}]"#
        ));
        let (is_shut_down, report) = look(&scenario, 1, |world| world.hosts[2].shut_down);
        assert_eq!((is_shut_down, report.verdict, &report.missed), (true, Verdict::Ok, &None), "{change}");
        assert_eq!(report.reached.unused.parts, [UnusedPart::AddsDeadNode(3)], "{change}");
        assert!(trace(&scenario, 1).iter().all(|line| !line.text.contains("add n3")), "{change}");
    }
}
