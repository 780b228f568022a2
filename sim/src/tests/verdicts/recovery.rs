//! A cluster is blamed for a standstill only if its living nodes were asked, and could have answered.

use super::{excuse, scenario_for};
use crate::{Raft, System};
use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::base::property::rule;
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_search::simulator::Simulator;

fn run(fields: &str, seed: u64) -> RunReport {
    let simulator = Simulator::default();
    simulator.run(&scenario_for(&simulator, fields), seed)
}

/// Up to two nodes stay down, and a client waits at each for most of the time that the cluster has to recover.
const DEAD_NODES: &str = r#""duration": "1s", "cluster": {"nodes": 5},
    "workload": {"clients": 4, "think_time": "100ms", "attempt_timeout": "3s", "operation_timeout": "20s"},
    "liveness": {"within": "4s", "surviving_quorum": true}"#;

#[test]
fn the_time_that_clients_wait_at_dead_nodes_does_not_count() {
    let reports = Vec::from_iter((0..20).map(|seed| run(DEAD_NODES, seed)));
    for report in &reports {
        assert_eq!((&report.violation, excuse(report, "liveness.answers")), (&None, None), "{}", report.seed);
    }
    assert!(reports.iter().any(|report| 5_000_000_000 < report.virtual_time.0));
}

#[test]
fn living_nodes_that_do_not_answer_are_still_blamed() {
    let fields = format!(
        r#"{DEAD_NODES}, "injected": ["no_noop"], "timeline": [{{"at": "990ms", "do": {{"crash": "all"}}}}]"#
    );
    let failed = (0..8).filter_map(|seed| run(&fields, seed).violation);
    let failed = Vec::from_iter(failed.filter(|found| found.rule() == "liveness.answers"));
    assert!(failed.iter().any(|found| 5_000_000_000 < found.at.0), "{failed:?}");
}

#[test]
fn a_cluster_that_has_lost_most_of_its_disks_need_not_recover() {
    let wiping = |second: u64| {
        let wipes = [1, second].map(|node| format!(r#"{{"at": "1s", "do": {{"wipe": {node}}}}}"#)).join(", ");
        let report =
            run(&format!(r#""duration": "2s", "workload": {{"clients": 2}}, "timeline": [{wipes}]"#), 0);
        (report.verdict, excuse(&report, "liveness"))
    };
    assert_eq!([wiping(1), wiping(2)], [(Verdict::Ok, None), (Verdict::Ok, Some(Excuse::NoQuorum))]);
}

#[test]
fn a_change_of_the_members_that_never_ends_is_listed() {
    let promoting = |more: &str| {
        let fields = r#""duration": "10s",
            "cluster": {"nodes": 4, "learners": [4], "snapshot_interval": 0, "trailing_entries": 0},
            "timeline": [{"at": "1ms", "do": {"campaign": 1}}, {"at": "600ms", "do": {"take_snapshot": 1}},
                {"at": "1s", "do": {"change_membership": {"add": [4]}}}]"#;
        excuse(&run(&format!("{fields}, {more}"), 0), "liveness.operators")
    };
    let (stuck, checked) =
        (r#""injected": ["idle_learner_never_promoted"]"#, r#""liveness": {"recovery_check": true}"#);
    assert_eq!(promoting(stuck), Some(Excuse::OpenRequest));
    assert_eq!(promoting(&format!("{stuck}, {checked}")), Some(Excuse::OpenRequest));
    assert_eq!(promoting(r#""injected": []"#), Some(Excuse::Settings));
    assert_eq!(promoting(checked), None);
}

/// n3 needs several hundred milliseconds after the faults to catch up.
const LATE_FOLLOWER: &str = r#""duration": "2s", "workload": {"clients": 3},
    "cluster": {"nodes": 3, "max_batch_entries": 1, "max_inflight_messages": 1},
    "timeline": [{"at": "0s", "do": {"campaign": 1}}, {"at": "200ms", "do": {"crash": 3}}]"#;

#[test]
fn switching_off_a_rule_of_liveness_does_not_end_a_run_before_its_expectations_can_hold() {
    let simulator = Simulator::default().without_rule(rule::MEMBERS_CATCH_UP);
    let expecting = |expect: &str| {
        simulator.run(&scenario_for(&simulator, &format!(r#"{LATE_FOLLOWER}, "expect": [{expect}]"#)), 0)
    };
    let (plain, converged) = (expecting(""), expecting(r#"{"that": {"converged": true}}"#));
    assert_eq!((plain.verdict, converged.verdict), (Verdict::Ok, Verdict::Ok));
    assert!(plain.steps < converged.steps);
    assert_eq!(expecting(r#"{"that": {"leader_exists": true}}"#).fingerprint, plain.fingerprint);
    let impossible = expecting(r#"{"that": {"commit_at_least": 9999}}"#);
    assert_eq!((impossible.verdict, impossible.steps), (Verdict::Expectation, run(LATE_FOLLOWER, 0).steps));
}

#[test]
fn switching_off_a_rule_of_liveness_does_not_end_a_run_before_its_final_properties_can_hold() {
    let system = System::<Raft>::new().without_rule("liveness.caught_up").at_end("all_applied", |cluster| {
        cluster
            .members()
            .all(|node| cluster.members().all(|other| other.view().applied == node.view().applied))
    });
    let simulator = system.simulator();
    assert_eq!(simulator.run(&scenario_for(&simulator, LATE_FOLLOWER), 0).violation, None);
}
