//! Runs each bundled scenario with a few seeds, to check its claim. `seaworthy sweep` does the same with many seeds.

use seaworthy_sim::Raft;
use seaworthy_sim::cargo_test::Sweep;
use seaworthy_sim::internal::scenarios::bundled;
use seaworthy_sim::scenario::Scenario;
use seaworthy_test_support::test_size::short_or_full;
use seaworthy_tests::{expected_violation, scenario, topic};
use std::collections::BTreeSet;

/// The topics that have a test below.
const TOPICS: [&str; 15] = [
    "any-system",
    "clients",
    "clocks",
    "crashes",
    "disks",
    "elections",
    "flow",
    "limits",
    "membership",
    "partitions",
    "reads",
    "replication",
    "sessions",
    "snapshots",
    "transfers",
];

/// Runs all scenarios of a topic with the seeds `0..seeds` or an eighth of them, and panics with all failures together.
fn assert_holds(name: &str, seeds: u64) {
    let scenarios = topic(name);
    let seeds = short_or_full(seeds.div_ceil(8), seeds);
    assert!(!scenarios.is_empty() || name == "regressions", "scenarios/{name} is empty");
    let failures: Vec<String> =
        scenarios.into_iter().filter_map(|(path, scenario)| failure(path, scenario, seeds)).collect();
    assert!(failures.is_empty(), "\n{}", failures.join("\n\n"));
}

/// The failure of a scenario, with its claim; `None` if it holds.
fn failure(path: &str, scenario: Scenario, seeds: u64) -> Option<String> {
    let claim = scenario.claim.clone();
    let outcome =
        std::panic::catch_unwind(|| Sweep::<Raft>::scenario(scenario).seeds(0..seeds).assert_holds());
    let problem = outcome.err()?;
    let text = problem.downcast_ref::<String>().map_or("it panicked", String::as_str);
    Some(format!("scenarios/{path} claims: {claim}\n{text}"))
}

#[test]
fn claims_about_any_system_hold() {
    assert_holds("any-system", 2);
}

#[test]
fn claims_about_clients_hold() {
    assert_holds("clients", 8);
}

#[test]
fn claims_about_clocks_hold() {
    assert_holds("clocks", 8);
}

#[test]
fn claims_about_crashes_hold() {
    assert_holds("crashes", 8);
}

#[test]
fn claims_about_disks_hold() {
    assert_holds("disks", 8);
}

#[test]
fn claims_about_elections_hold() {
    assert_holds("elections", 8);
}

#[test]
fn claims_about_flow_control_hold() {
    assert_holds("flow", 8);
}

#[test]
fn claims_about_the_limits_of_raft_hold() {
    assert_holds("limits", 8);
}

#[test]
fn claims_about_membership_hold() {
    assert_holds("membership", 8);
}

#[test]
fn claims_about_partitions_hold() {
    assert_holds("partitions", 8);
}

#[test]
fn claims_about_reads_hold() {
    assert_holds("reads", 8);
}

#[test]
fn claims_about_replication_hold() {
    assert_holds("replication", 8);
}

#[test]
fn claims_about_sessions_hold() {
    assert_holds("sessions", 8);
}

#[test]
fn claims_about_snapshots_hold() {
    assert_holds("snapshots", 8);
}

#[test]
fn claims_about_transfers_hold() {
    assert_holds("transfers", 8);
}

/// Fixed bugs are tested with more seeds.
#[test]
fn fixed_bugs_do_not_come_back() {
    assert_holds("regressions", 50);
}

#[test]
fn every_topic_has_a_test() {
    let elsewhere = ["injected", "regressions"];
    let found: BTreeSet<&str> = bundled().iter().map(|entry| entry.topic()).collect();
    let tested: BTreeSet<&str> = TOPICS.into_iter().chain(elsewhere).collect();
    assert!(found.is_subset(&tested), "no test runs {:?}", found.difference(&tested));
}

/// Scenarios with an injected bug have a topic of their own, so that they are not mistaken for claims about Raft. What
/// correct Raft cannot do is in another one.
#[test]
fn only_scenarios_in_injected_have_a_bug_and_only_those_in_limits_break_a_property_without() {
    for entry in bundled() {
        let scenario = scenario(entry.path);
        let injected = entry.topic() == "injected";
        assert_eq!(!scenario.injected.is_empty(), injected, "{}", entry.path);
        let violates = expected_violation(&scenario).is_some();
        assert!(violates == injected || entry.topic() == "limits", "{}", entry.path);
    }
}
