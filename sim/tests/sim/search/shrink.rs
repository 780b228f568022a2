//! Shrinking.

use seaworthy_sim::internal::built_in::generate;
use seaworthy_sim::internal::built_in::run;
use seaworthy_sim::internal::built_in::{parse, validate};
use seaworthy_sim::internal::shrink::{Failure, Options, ShrunkScenario, Size, shrink};
use seaworthy_sim::report::Verdict;
use seaworthy_sim::run::Simulator;
use seaworthy_sim::scenario::Scenario;
use seaworthy_sim::scenario::model::{Action, Liveness, TimelineEvent};
use seaworthy_sim::{Property, bug_catalogue};
use seaworthy_test_support::test_size::{part_or_whole, short_or_full};
use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicU64, Ordering};

/// The swarm's scenario of `seed` with an injected bug.
fn injected(name: &str, seed: u64) -> Scenario {
    assert!(bug_catalogue::find(name).is_some(), "there is no injected bug {name}");
    Scenario { injected: vec![name.into()], ..generate("swarm", seed) }
}

/// The first random scenario from the seed `first` on in which a bug shows, with its seed and the violated property.
fn first_failure(name: &str, first: u64) -> (Scenario, u64, Property) {
    let generator = short_or_full("message-orders", "swarm");
    let fails = |seed| {
        let scenario = Scenario { injected: vec![name.into()], ..generate(generator, seed) };
        broken(&scenario, seed).map(|property| (scenario, seed, property))
    };
    (first..first + 1_000).find_map(fails).expect("the bug is found soon")
}

fn shrunk(scenario: &Scenario, seed: u64, jobs: usize, candidates: u64) -> ShrunkScenario {
    let jobs = NonZeroUsize::new(jobs).unwrap();
    let options =
        Options { simulator: &Simulator::default(), jobs, candidates, stop: &|| false, progress: &|_| {} };
    shrink(scenario, seed, &options).unwrap()
}

fn broken(scenario: &Scenario, seed: u64) -> Option<Property> {
    run(scenario, seed).violation.map(|found| found.property)
}

/// Each bug shrinks to a scenario with at most this many faults and operations. The scenario survives its text, fails
/// at every seed, and does not fail without the bug.
#[test]
fn a_shrunk_scenario_is_small_and_fails_at_every_seed() {
    let bounds = [
        ("votes_twice", 10, 4),
        ("no_up_to_date_check", 0, 5),
        ("truncates_always", 9, 10),
        ("commit_regresses", 0, 10),
        ("follower_reads_locally", 1, 10),
        // If the snapshot interval did not shrink, the failure would take two hundred operations.
        ("first_append_taken_again", 28, 4),
    ];
    for (name, first, most) in bounds.into_iter().take(part_or_whole(1, bounds.len())) {
        let (scenario, seed, property) = first_failure(name, first);
        let shrunk = shrunk(&scenario, seed, 2, 2_500);
        let Size { faults, operations, .. } = shrunk.size;
        assert!(faults + operations <= most, "{name}: {}\n{}", shrunk.size, shrunk.scenario);
        assert!(
            shrunk.any_seed && shrunk.failure == Failure::Violates(property),
            "{name}\n{}",
            shrunk.scenario
        );
        let small = parse("small.json", &shrunk.scenario.to_short_json()).unwrap();
        assert_eq!(small, shrunk.scenario, "{name}");
        for seed in 0..5 {
            assert_eq!(broken(&small, seed), Some(property), "{name} at seed {seed}\n{small}");
        }
        let without_bug = Scenario { injected: Vec::new(), ..small };
        assert_eq!(broken(&without_bug, 0), None, "{name}");
    }
}

#[test]
fn the_result_does_not_depend_on_the_number_of_threads() {
    let (scenario, seed, _) = first_failure("no_up_to_date_check", 0);
    let [one, three] = [1, 3].map(|jobs| shrunk(&scenario, seed, jobs, short_or_full(100, 300)));
    assert_eq!((one.scenario, one.seed, one.candidates), (three.scenario, three.seed, three.candidates));
    assert_eq!(one.size, three.size);
}

/// The best scenario so far still fails, whenever the search is stopped.
#[test]
fn a_stopped_search_returns_the_best_scenario_so_far() {
    let scenario = injected("no_up_to_date_check", 0);
    let property = broken(&scenario, 0).unwrap();
    for enough in short_or_full([0, 4, 12], [0, 20, 120]) {
        let asked = AtomicU64::new(0);
        let stop = || enough < asked.fetch_add(1, Ordering::Relaxed);
        let options = Options {
            simulator: &Simulator::default(),
            jobs: NonZeroUsize::MIN,
            candidates: 10_000,
            stop: &stop,
            progress: &|_| {},
        };
        let shrunk = shrink(&scenario, 0, &options).unwrap();
        assert!(shrunk.stopped, "{} candidates", shrunk.candidates);
        assert!(shrunk.candidates <= enough + 1, "{} candidates", shrunk.candidates);
        assert_eq!(validate(&shrunk.scenario), Ok(()));
        assert!(shrunk.size.steps <= run(&scenario, 0).steps, "{}", shrunk.scenario);
        assert_eq!(broken(&shrunk.scenario, shrunk.seed), Some(property));
    }
}

#[test]
fn a_run_without_a_violation_cannot_be_shrunk() {
    let options = Options {
        simulator: &Simulator::default(),
        jobs: NonZeroUsize::MIN,
        candidates: 10,
        stop: &|| false,
        progress: &|_| panic!("no size"),
    };
    let error = |scenario: &Scenario| shrink(scenario, 3, &options).unwrap_err().to_string();
    let quiet = Scenario::named("quiet", "Nothing happens.");
    assert_eq!(error(&quiet), "there is nothing to shrink: the run at seed 3 violates no property");
    let mut wrong = quiet.clone();
    wrong.cluster.nodes = 0;
    assert!(error(&wrong).starts_with("the scenario is not valid: "), "{}", error(&wrong));
}

/// A cluster that never elects a leader violates liveness also without clients.
#[test]
fn a_cluster_without_a_leader_fails_without_clients() {
    let text = r#"{
        "name": "no-leader",
        "claim": "The node with more entries never becomes leader.",
        "duration": "290ms",
        "cluster": {
            "nodes": 2,
            "election_timeout_max": "450ms",
            "check_quorum": false,
            "initial": [
                { "node": 1, "term": 5, "log": [1, 2] },
                { "node": 2, "term": 4, "log": [1, 2, 2, 2, 3, 3, 3] }
            ]
        },
        "workload": { "clients": 2 },
        "injected": ["refused_pre_vote_tells_nothing"]
    }"#;
    let shrunk = shrunk(&parse("no-leader.json", text).unwrap(), 0, 2, 200);
    assert_eq!((shrunk.failure, shrunk.scenario.workload), (Failure::Violates(Property::Liveness), None));
    assert_eq!((shrunk.size.faults, shrunk.size.operations), (0, 0));
}

/// The requests of the recovery check are written on the timeline, and the liveness phase is left out.
#[test]
fn a_failure_in_the_recovery_check_becomes_a_timeline() {
    let text = r#"{
        "name": "recovery-check",
        "claim": "A new member installs a snapshot.",
        "duration": "1s",
        "cluster": { "nodes": 1, "spares": 1 },
        "liveness": { "recovery_check": true },
        "injected": ["snapshot_restores_term"]
    }"#;
    let ShrunkScenario { scenario, failure, size, any_seed, .. } =
        shrunk(&parse("recovery-check.json", text).unwrap(), 0, 2, 1_000);
    assert!(any_seed && failure == Failure::Violates(Property::Monotonicity), "{scenario}");
    assert_eq!(scenario.liveness, Liveness { check: false, ..Liveness::default() });
    let requested =
        |event: &TimelineEvent| matches!(event.action, Action::ChangeMembership { node: Some(_), .. });
    assert!(scenario.timeline.iter().any(requested), "{scenario}");
    assert!(size.faults <= 3 && size.events <= 10, "{size}\n{scenario}");
}

/// The claim names the injected bug and its source, the events, and the two facts that contradict each other.
#[test]
fn the_claim_of_a_shrunk_scenario_describes_its_failure() {
    let small = parse("small.json", include_str!("../../../../scenarios/injected/votes-twice.json")).unwrap();
    let (name, scenario) = short_or_full(
        ("shrunk_bundled_scenario", small),
        ("shrunk_random_scenario", injected("votes_twice", 14)),
    );
    let shrunk = shrunk(&scenario, 14, 2, 2_500);
    assert_eq!(shrunk.scenario.name, "votes-twice");
    insta::assert_snapshot!(name, shrunk.scenario.to_short_json());
}

/// Shrinks the scenario with these fields at seed 0.
fn shrunk_fields(fields: &str) -> ShrunkScenario {
    let text = format!(r#"{{"name": "a", "claim": "It holds.", "duration": "4s", {fields}}}"#);
    shrunk(&parse("a.json", &text).unwrap(), 0, 2, 1_500)
}

#[test]
fn a_missed_expectation_shrinks_to_the_fault_that_causes_it() {
    let ShrunkScenario { scenario, seed, .. } = shrunk_fields(
        r#""workload": {"clients": 2},
        "nemesis": {"fault": "duplicate_burst", "every": "300ms", "for": "100ms"},
        "timeline": [
            {"at": "1s", "do": {"isolate": "a follower"}}, {"at": "1.5s", "do": "heal"},
            {"at": "2s", "do": {"crash": "leader"}}, {"at": "3s", "do": {"restart": "all"}}],
        "expect": [{"that": "converged"}, {"that": {"elections_at_most": 1}}]"#,
    );
    assert_eq!(run(&scenario, seed).verdict, Verdict::Expectation);
    assert!(
        scenario.workload.is_none() && scenario.nemesis.is_empty() && scenario.expect.len() == 1,
        "{scenario}"
    );
    assert!(
        scenario.timeline.len() <= 2 && matches!(scenario.timeline[0].action, Action::Crash(_)),
        "{scenario}"
    );
}

#[test]
fn an_expectation_that_never_holds_needs_no_faults() {
    let ShrunkScenario { scenario, size, .. } = shrunk_fields(
        r#""nemesis": {"fault": "crash_leader", "every": "500ms", "for": "100ms"}, "expect": {"that": {"commit_at_least": 99}}"#,
    );
    assert_eq!(size.faults, 0, "{scenario}");
    assert_eq!(scenario.network, Scenario::named("", "").network);
}

/// Without the `SET` the answer would be wrong, too, but for another reason.
#[test]
fn a_missed_expectation_keeps_what_it_needs_to_hold() {
    let shrunk = shrunk_fields(
        r#""timeline": [
            {"at": "1s", "do": {"invoke": {"client": 1, "command": "SET a v"}}},
            {"at": "1s", "do": {"invoke": {"client": 2, "command": "SET b v"}}},
            {"at": "2s", "do": {"crash": "all"}},
            {"at": "3s", "do": {"invoke": {"client": 3, "command": "GET a"}}}],
        "expect": {"at": "4s", "that": {"answered": {"client": 3, "with": "\"v\""}}}"#,
    );
    assert_eq!(
        (shrunk.size.nodes, shrunk.size.faults, shrunk.size.operations),
        (3, 1, 2),
        "{}",
        shrunk.scenario
    );
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn events_that_only_keep_the_count_of_a_rule_right_are_removed() {
    let write = |number| {
        format!(
            r#"{{"at": "{number}00ms", "do": {{"invoke": {{"client": 1, "command": "SET a v", "node": 1}}}}}}"#
        )
    };
    let writes = Vec::from_iter((1..=20).map(write)).join(",");
    let shrunk = shrunk_fields(&format!(
        r#""injected": "truncates_always", "network": {{"latency": "5ms"}}, "disk": {{"sync": "1ms"}},
        "timeline": [{{"at": "0s", "do": {{"campaign": 1}}}}, {writes}],
        "rules": {{"to": 2, "with_entries": true, "nth": 15, "verdict": {{"duplicate": "108ms"}}}}"#
    ));
    assert!(shrunk.size.operations <= 3, "{}", shrunk.scenario);
    assert!(shrunk.scenario.rules.iter().all(|rule| rule.nth <= Some(4)), "{}", shrunk.scenario);
}
