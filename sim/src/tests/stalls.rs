//! A cluster that is only slow is not called stalled, and one that is stalled still is.

use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::built_in::run;
use seaworthy_search::scenarios::parse;

fn scenario(fields: &str) -> Scenario {
    parse("a.json", &format!(r#"{{"name": "a", "claim": "It holds.", {fields}}}"#)).unwrap()
}

#[track_caller]
fn assert_passes(fields: &str) -> RunReport {
    let report = run(&scenario(fields), 0);
    assert_eq!((report.verdict, &report.violation), (Verdict::Ok, &None));
    report
}

/// Asserts that the scenario needs more than the usual time to recover, and gets that unless it states a time.
#[track_caller]
fn assert_needs_more_time(fields: &str) {
    assert_passes(fields);
    let exact = scenario(&format!(r#"{fields}, "liveness": {{"within": "5s"}}"#));
    let report = run(&exact, 0);
    assert_eq!(report.violated(), Some(Property::Liveness));
    assert_eq!(report.virtual_time, exact.duration + Span::seconds(5));
}

#[test]
fn the_deadline_follows_long_election_timeouts() {
    assert_needs_more_time(
        r#""duration": "1s", "cluster": {"election_timeout_min": "7s", "election_timeout_max": "14s", "heartbeat_interval": "1s"}"#,
    );
}

#[test]
fn the_deadline_follows_patient_clients() {
    assert_needs_more_time(
        r#""duration": "2s", "workload": {"attempt_timeout": "20s", "operation_timeout": "60s"},
           "timeline": [{"at": "1s", "do": {"crash": "all"}}]"#,
    );
}

#[test]
fn a_node_that_is_catching_up_gets_more_time() {
    assert_needs_more_time(
        r#""duration": "8s", "cluster": {"snapshot_interval": 0, "max_batch_entries": 1}, "workload": {"clients": 8},
           "timeline": [{"at": "500ms", "do": {"crash": "a follower"}}]"#,
    );
}

#[test]
fn a_snapshot_in_tiny_chunks_gets_its_time() {
    assert_needs_more_time(
        r#""duration": "4s", "workload": {"keys": 60},
           "cluster": {"snapshot_interval": 20, "trailing_entries": 0, "max_chunk_bytes": 1, "max_inflight_messages": 1},
           "timeline": [{"at": "500ms", "do": {"crash": "a follower"}}]"#,
    );
}

#[test]
fn a_node_that_stands_still_gets_no_more_time() {
    let stalled = scenario(
        r#""duration": "1s", "injected": ["no_backtracking"], "cluster": {"initial": [{"node": 1, "term": 1, "log": [1, 1]}]},
           "timeline": [{"at": "10ms", "do": {"campaign": 1}}]"#,
    );
    let report = run(&stalled, 0);
    assert_eq!((report.violated(), report.virtual_time), (Some(Property::Liveness), Span::seconds(6)));
}

#[test]
fn a_write_that_is_too_large_is_answered_by_its_refusal() {
    let write = |second: u64| {
        let command = format!("SET a {}", "x".repeat(200));
        format!(r#"{{"at": "{second}s", "do": {{"invoke": {{"client": 1, "command": "{command}"}}}}}}"#)
    };
    let timeline = Vec::from_iter((1..20).map(write)).join(", ");
    let report = assert_passes(&format!(
        r#""duration": "20s", "cluster": {{"max_entry_bytes": 100}}, "timeline": [{timeline}]"#
    ));
    assert_eq!((report.operations.fail, report.operations.info), (19, 0));
    assert_passes(r#""cluster": {"max_entry_bytes": 1}, "workload": {}"#);
}

#[test]
fn the_largest_limits_overflow_no_checker() {
    for limits in [
        r#""snapshot_interval": 10, "trailing_entries": MAX"#,
        r#""snapshot_interval": MAX, "snapshot_bytes": 300"#,
    ] {
        let limits = limits.replace("MAX", &u64::MAX.to_string());
        assert_passes(&format!(r#""duration": "1s", "cluster": {{{limits}}}, "workload": {{}}"#));
    }
}

#[test]
fn a_shrunk_scenario_keeps_a_default_deadline_when_it_is_read_again() {
    let mut kept = scenario(r#""cluster": {"election_timeout_max": "6s"}"#);
    kept.claim = "It recovers. Original failure: it did not.".into();
    assert_eq!(parse("a.json", &kept.to_short_json()).unwrap().liveness.within, None);
}
