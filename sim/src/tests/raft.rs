//! Our Raft under many faults.

use seaworthy_engine::base::property::Property;
use seaworthy_engine::engine::report::Verdict;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::built_in::{run, run_recorded};

fn raft(injected: &str) -> Scenario {
    let often = r#""every": {"uniform": {"min": "300ms", "max": "2s"}}, "for": {"uniform": {"min": "50ms", "max": "1s"}}"#;
    let nemesis = ["partition", "crash", "crash_mid_step", "pause_leader", "crash_all", "slow_leader_disk"];
    let nemesis = nemesis.map(|fault| format!(r#"{{"fault": "{fault}", {often}}}"#)).join(", ");
    let text = format!(
        r#"{{"name": "toy", "claim": "a test", "cluster": {{"nodes": 5}}, "duration": "5s", "workload": {{"clients": 4}}, "injected": [{injected}],
           "network": {{"loss": 0.01, "duplicate": 0.01, "client_loss": 0.01}}, "nemesis": [{nemesis}]}}"#
    );
    serde_json::from_str(&text).expect("a valid scenario")
}

#[test]
fn raft_survives_many_faults_and_a_seed_repeats_its_run() {
    let scenario = raft("");
    for seed in 0..10 {
        let report = run(&scenario, seed);
        assert_eq!((report.verdict, &report.violation), (Verdict::Ok, &None), "seed {seed}: {report:?}");
        assert!(report.operations.ok > 0 && report.elections > 0, "seed {seed}: {report:?}");
        let (again, recording) = run_recorded(&scenario, seed);
        assert_eq!(again, report);
        assert_eq!(recording.trace.last().map(|line| line.step <= report.steps), Some(true));
    }
}

#[test]
fn an_injected_bug_is_found_by_its_property() {
    let report = run(&raft(r#""ack_not_gated""#), 0);
    let found = report.violation.expect("found");
    assert_eq!((report.verdict, found.property), (Verdict::Violation, Property::PersistBeforeSend));
}

/// The follower misses about 40,000 entries, which it could not replay in the time that it has after the last fault.
#[test]
fn a_follower_catches_up_after_its_disk_has_hung_for_a_minute_under_load() {
    let text = r#"{"name": "hung-disk", "claim": "a test", "duration": "60s", "workload": {"clients": 64},
        "timeline": [{"at": "1s", "do": {"slow_disk": {"node": "a follower", "sync": {"constant": "20h"}}}}]}"#;
    let report = run(&serde_json::from_str(text).expect("a valid scenario"), 0);
    assert_eq!((report.verdict, &report.violation), (Verdict::Ok, &None), "{report:?}");
}
