//! Tests of the checkers: each injected bug must be found by one of the checkers that the catalogue names for it, and
//! the same seeds without a bug must find nothing.

#[path = "../small_systems.rs"]
mod small_systems;

use Property as P;
use seaworthy_core::injected_bug::InjectedBugs;
use seaworthy_core::kv::Store;
use seaworthy_sim::internal::bug_catalogue::{self, InjectedBug};
use seaworthy_sim::internal::built_in::run;
use seaworthy_sim::internal::injected_bug_search::{
    BugSearch, MAX_STEPS, RANDOM_RUNS_PER_SEED, SearchEnd, SearchResult, random_runs, run_within_limit,
};
use seaworthy_sim::internal::sweep::Source;
use seaworthy_sim::internal::world::{Options, ReplicaWorld};
use seaworthy_sim::internal::{RaftReplica, Visibility};
use seaworthy_sim::property::Property;
use seaworthy_sim::randomness::Randomness;
use seaworthy_sim::report::{RunReport, Verdict};
use seaworthy_sim::run::Simulator;
use seaworthy_sim::scenario::Scenario;
use seaworthy_sim::scenario::scalar::Ppm;
use seaworthy_sim::{Raft, System};
use seaworthy_test_support::skip;
use seaworthy_test_support::test_size::{plain_or_gate, short_or_full};
use seaworthy_tests::{expected_violation, root, scenario, topic};
use small_systems::Mistake;
use std::ops::Range;
use std::sync::atomic::AtomicBool;

/// Seeds within which random scenarios must find every bug, unless it has a scenario of its own. Most need fewer than
/// ten.
const SEEDS: u64 = 1_500;

/// Seeds that are also run without a bug, and must find nothing.
const CLEAN_SEEDS: u64 = 250;

fn find(name: &str) -> &'static InjectedBug {
    bug_catalogue::find(name).unwrap_or_else(|| panic!("there is no injected bug {name}"))
}

/// Searches for `bug` in random scenarios. Panics if the wrong checker finds it.
fn search(bug: &'static InjectedBug, seeds: Range<u64>) -> SearchResult {
    let result = BugSearch::at_random(&Simulator::default(), bug).run(seeds, &AtomicBool::new(false));
    assert!(
        result.is_rightly_found(bug) != Some(false),
        "{} was found by the wrong checker, not by one of {:?}: {:?}",
        bug.name,
        bug.caught_by,
        result.end
    );
    result
}

/// Whether `property` is the first to find `bug` with one of the seeds.
fn finds(bug: &'static InjectedBug, property: Property) -> bool {
    let mut first = 0;
    loop {
        let result = search(bug, first..SEEDS);
        match result.end {
            SearchEnd::Violation { found, .. } if found.property == property => return true,
            SearchEnd::Violation { .. } => first += result.runs.div_ceil(RANDOM_RUNS_PER_SEED),
            _ => return false,
        }
    }
}

/// Each group of the catalogue is a test of its own, so that they run in parallel. The few seeds of the short form must find
/// half of the bugs.
fn assert_found_at_random(bugs: &'static [InjectedBug]) {
    let (seeds, missed_max) = short_or_full((2, bugs.len() / 2), (SEEDS, 0));
    let searched = bugs.iter().filter(|bug| bug.directed.is_none() && !bug.caught_by.is_empty());
    let missed = searched.filter(|bug| search(bug, 0..seeds).property().is_none());
    let missed = Vec::from_iter(missed.map(|bug| bug.name));
    assert!(missed.len() <= missed_max, "{seeds} seeds do not find {missed:?}");
}

#[test]
fn random_scenarios_find_bugs_in_elections() {
    assert_found_at_random(bug_catalogue::elections::BUGS);
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn random_scenarios_find_bugs_in_replication() {
    assert_found_at_random(bug_catalogue::replication::BUGS);
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn random_scenarios_find_bugs_in_reads_and_sessions() {
    assert_found_at_random(bug_catalogue::reads_and_sessions::BUGS);
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn random_scenarios_find_bugs_in_membership() {
    assert_found_at_random(bug_catalogue::membership_and_transfers::BUGS);
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn random_scenarios_find_bugs_in_snapshots() {
    assert_found_at_random(bug_catalogue::snapshots::BUGS);
}

#[test]
fn random_scenarios_find_bugs_in_storage() {
    assert_found_at_random(bug_catalogue::storage::BUGS);
}

/// The control: the same random scenarios without an injected bug.
#[test]
fn random_scenarios_find_nothing_without_an_injected_bug() {
    for (scenario, seed) in
        random_runs(&Simulator::default(), 0..short_or_full(plain_or_gate(2, 10), CLEAN_SEEDS))
    {
        let RunReport { verdict, violation, steps, .. } = run(&scenario, seed);
        assert!(verdict == Verdict::Ok, "{}: {verdict:?} {violation:?}", scenario.name);
        assert!(steps < MAX_STEPS, "{} takes {steps} steps", scenario.name);
    }
}

#[test]
fn a_leader_may_keep_few_but_large_entries_for_a_follower_that_gets_a_snapshot() {
    assert_eq!(run(&scenario("snapshots/snapshot-after-bytes.json"), 61).violation, None);
}

/// With any bug, a second dispatcher steps the core. With every bug off, it must do what the right code does.
#[test]
fn the_code_that_injects_bugs_changes_nothing_while_they_are_off() {
    for (scenario, seed) in random_runs(&Simulator::default(), 0..short_or_full(plain_or_gate(1, 3), 20)) {
        let mut random = Randomness::seeded(seed);
        let world =
            ReplicaWorld::<RaftReplica<Store, InjectedBugs>>::new(&scenario, &mut random, Options::default());
        let with_dispatcher = world.run().0;
        let without = run(&scenario, seed);
        assert_eq!(with_dispatcher.fingerprint, without.fingerprint, "{}", scenario.name);
    }
}

/// Each scenario in `injected` violates the property that it expects, and none without its bug.
#[test]
fn every_scenario_with_a_bug_violates_its_property_only_because_of_the_bug() {
    for (path, mut scenario) in topic("injected") {
        let property = expected_violation(&scenario).unwrap_or_else(|| panic!("{path} expects no violation"));
        for seed in 0..3 {
            let report = run_within_limit(&Simulator::default(), &scenario, seed);
            let found = report.violation.map(|found| (found.property, found.detail));
            assert!(
                found.as_ref().is_some_and(|found| found.0 == property),
                "{path} with seed {seed} should violate {property:?}, not {found:?}"
            );
        }
        let is_named = scenario.injected.iter().any(|name| find(name).caught_by.contains(&property));
        assert!(is_named, "{path} violates {property:?}, which the catalogue does not name for its bug");

        scenario.injected.clear();
        scenario.expect.clear();
        let report = run(&scenario, 0);
        assert!(report.verdict == Verdict::Ok, "{path} without its bug: {:?}", report.violation);
    }
}

/// The core may panic on the consequences of a bug, but the checkers must not.
#[test]
fn with_harms_only_a_run_goes_on_after_every_broken_rule() {
    let simulator = System::<Raft>::new().harms_only().simulator();
    let mut harms = 0;
    for (path, scenario) in topic("injected") {
        let Some(found) = simulator.run(&Scenario { expect: Vec::new(), ..scenario }, 0).violation else {
            continue;
        };
        assert!(found.is_harm() && !found.detail.contains("sim/src"), "{path}: {found}");
        harms += 1;
    }
    assert!(20 <= harms, "{harms}");
}

/// A rule, a loss or a delay that touches no message changes neither the run nor its verdict.
#[test]
fn a_fault_that_touches_nothing_excuses_no_lack_of_progress() {
    let of_progress = [
        P::Availability,
        P::NODE_AVAILABILITY,
        P::CATCH_UP,
        P::ELECTION_PROGRESS,
        P::REQUESTS_ANSWERED,
        P::ANSWER_RATE,
    ];
    let mut proofs = topic("injected");
    proofs.retain(|(_, scenario)| expected_violation(scenario).is_some_and(|it| of_progress.contains(&it)));
    assert!(11 <= proofs.len());
    for (path, scenario) in proofs {
        let property = expected_violation(&scenario);
        for rule in [
            r#"{"term": 999, "verdict": "drop"}"#,
            r#"{"nth": 999999, "verdict": {"delay": "5s"}}"#,
            r#"{"after": "1h", "verdict": "drop"}"#,
        ] {
            let mut scenario = scenario.clone();
            scenario.rules.push(serde_json::from_str(rule).unwrap());
            assert_eq!(
                run_within_limit(&Simulator::default(), &scenario, 0).violated(),
                property,
                "{path} with {rule}"
            );
        }
        let mut unlikely = scenario.clone();
        unlikely.network.loss = Ppm::new(1);
        unlikely.network.capacity = Some(100_000);
        assert_eq!(
            run_within_limit(&Simulator::default(), &unlikely, 0).violated(),
            property,
            "{path} with unlikely losses"
        );
    }
}

/// Schedules whose like few random runs draw. Each holds, and finds this bug with every seed.
#[test]
fn rare_schedules_find_the_bugs_that_they_are_made_for() {
    let schedules = [
        ("reads/lease-counts-from-the-answered-round", "any_round_confirms", P::LeaseExclusivity),
        ("reads/lease-grant-survives-a-higher-term", "lease_grant_forgotten_at_term", P::LeaseExclusivity),
        (
            "reads/follower-read-waits-for-the-new-leaders-commit",
            "read_before_own_commit",
            P::Linearizability,
        ),
        ("reads/new-leader-waits-for-its-own-commit", "read_before_own_commit", P::Linearizability),
        ("membership/voter-loses-its-disk-during-its-removal", "wiped_node_accepted", P::Durability),
    ];
    for (name, bug, property) in schedules {
        let mut scenario = scenario(&format!("{name}.json"));
        scenario.injected = vec![bug.into()];
        for seed in 0..3 {
            let found = run_within_limit(&Simulator::default(), &scenario, seed).violation;
            let found = found.map(|found| (found.property, found.detail));
            assert!(found.as_ref().is_some_and(|found| found.0 == property), "{name} with {bug}: {found:?}");
        }
    }
}

/// Each row of `tests/recent-bugs.txt`. With `SEARCHES=15` it also demands a median of at most 20 seeds, which a single
/// search cannot judge. `--nocapture` shows the medians.
#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn recent_bugs_are_found_by_their_properties() {
    let searches: u64 = std::env::var("SEARCHES").map_or(1, |number| number.parse().expect("a number"));
    let most_seeds = if searches == 1 { 200 } else { 20 };
    let property = |name: &str| {
        let found = properties().into_iter().find(|it| it.to_string() == name);
        found.unwrap_or_else(|| panic!("there is no property {name}"))
    };
    let text = std::fs::read_to_string(root().join("tests/recent-bugs.txt")).expect("the table exists");
    let rows: Vec<&str> = text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).collect();
    assert!(20 <= rows.len(), "the table has its bugs");
    let mut late = Vec::new();
    for row in rows.into_iter().step_by(plain_or_gate(3, 1)) {
        let cells: Vec<&str> = row.split(" | ").collect();
        let [_, bug, expected, ignored, scenario] = cells[..] else { panic!("not five cells: {row}") };
        let visibility =
            if ignored == "-" { Visibility::All } else { Visibility::AllExcept(property(ignored)) };
        let search = match scenario {
            "-" => BugSearch::at_random(&Simulator::default(), find(bug)),
            name => {
                let source = Source::bundled(name, &Default::default()).expect("the scenario is bundled");
                BugSearch::in_source(&Simulator::default(), find(bug), source)
            }
        };
        let seeds_from =
            |first| search.seeds_until(property(expected), visibility, first..first + most_seeds);
        let mut seeds: Vec<u64> = (0..searches).filter_map(|number| seeds_from(1_000 * number)).collect();
        seeds.sort_unstable();
        // The searches that found nothing would come last.
        let median = seeds.get(searches as usize / 2);
        println!("{bug}: median {median:?} of {seeds:?}");
        late.extend(median.is_none().then_some(bug));
    }
    assert!(late.is_empty(), "these need more than {most_seeds} seeds in the median: {late:?}");
}

/// An injected bug that a property is the first to find.
enum Proof {
    /// In this scenario of the topic `injected`.
    Scenario(&'static str),
    /// With this bug, in the swarm.
    Swarm(&'static str),
    /// With this bug of a small convergent counter.
    Counter(&'static str),
    /// With this command of an application.
    Application(Mistake),
    /// With a process whose output is not valid.
    Process,
    /// The property of a workload. `sim/tests/sim/workloads` plants a mistake for each of its rules.
    Rules,
}

/// For each property, a proof that its checker can find a bug. A new property fails here without one.
fn proof(property: Property) -> Proof {
    use Proof::{Application, Counter, Scenario, Swarm};
    match property {
        P::ElectionSafety => Swarm("elected_twice"),
        P::VoteOnce => Scenario("votes-twice"),
        P::LeaderQuorum => Scenario("stale-vote-counted"),
        P::LeaderAppendOnly => Scenario("stale-append-obeyed"),
        P::LogMatching => Scenario("no-prev-term-check"),
        P::LeaderCompleteness => Scenario("longer-log-wins-vote"),
        P::StateMachineSafety => Scenario("follower-commits-unmatched-entries"),
        P::CommitJustified => Scenario("figure-8-commits"),
        P::Monotonicity => Swarm("commit_regresses"),
        P::Order => Swarm("applies_uncommitted"),
        P::PersistBeforeSend => Scenario("vote-not-persisted"),
        P::MatchSoundness => Scenario("truncates-always"),
        P::CrashConsistency => Swarm("log_deleted_before_snapshot"),
        P::Durability => Scenario("answers-before-commit"),
        P::ExactlyOnce => Scenario("requests-not-deduplicated"),
        P::SessionLifetime => Swarm("session_lifetime_from_opening"),
        P::LostDisks => Swarm("late_refusal_means_loss"),
        P::ReplicasAgree => Swarm("deduplicates_on_leader"),
        P::MembershipSafety => Scenario("change-before-own-commit"),
        P::SnapshotMatchesLog => Swarm("sessions_not_in_snapshot"),
        P::LeaseExclusivity => Scenario("lease-from-receipt"),
        P::BoundedResources => Scenario("accepts-without-limit"),
        P::Linearizability => Scenario("any-round-confirms"),
        P::StaleReads => Swarm("stale_get_seeks"),
        P::Liveness => Scenario("no-backtracking"),
        P::Availability => Swarm("quorum_not_checked"),
        P::LeaderStability => Swarm("contact_needs_new_entries"),
        P::NoPanic => Counter("panics"),
        P::ProcessProtocol => Proof::Process,
        P::DeterministicApplication => Application(Mistake::AnswersFromOutside),
        P::CompleteEncoding => Application(Mistake::ChangesSkippedField),
        P::NODE_AVAILABILITY => Scenario("sole-voter-ignores-read-index"),
        P::CATCH_UP => Scenario("compacts-past-sent-snapshot"),
        P::ELECTION_PROGRESS => Scenario("unknown-candidate-refused"),
        P::SESSION_REFUSALS => Scenario("deposed-leader-ends-session"),
        P::ANSWER_RATE => Scenario("backoff-never-cleared"),
        P::APPENDS_IN_TERM => Scenario("replicates-in-old-term"),
        P::CONVERGENCE => Counter("never_gossips"),
        P::NO_LOST_UPDATES => Counter("never_writes"),
        P::READ_YOUR_WRITES => Counter("reads_nothing"),
        P::MONOTONIC_READS => Counter("every_second_read_is_empty"),
        P::REQUESTS_ANSWERED => Scenario("new-leader-drops-reads"),
        P::FACTS_AGREE => Counter("states_own_id"),
        P::REGISTER | P::COUNTER | P::TRANSACTIONS | P::LOG | P::QUEUE | P::LOCK => Proof::Rules,
        P::Custom(_) => panic!("{property} has no proof"),
    }
}

/// All built-in properties.
fn properties() -> Vec<Property> {
    let schema: serde_json::Value =
        serde_json::from_str(&seaworthy_sim::internal::scenarios::schema()).unwrap();
    let choices = schema["$defs"]["Property"]["oneOf"].as_array().unwrap().iter();
    let all =
        Vec::from_iter(choices.filter_map(|choice| serde_json::from_value(choice["const"].clone()).ok()));
    assert!(
        all.contains(&P::ElectionSafety) && all.contains(&P::CATCH_UP),
        "the schema has variants and constants"
    );
    all
}

#[test]
fn every_property_is_the_first_to_find_some_injected_bug() {
    // Suspects do not fail a run. The tests in `sim/tests/sim/process` plant a mistake for each kind.
    for property in properties().into_iter().filter(|property| *property != P::SUSPECT) {
        match proof(property) {
            // The test above checks that the scenario does violate the property.
            Proof::Scenario(name) => {
                assert_eq!(
                    expected_violation(&scenario(&format!("injected/{name}.json"))),
                    Some(property),
                    "{name}"
                );
            }
            Proof::Counter(bug) => {
                assert_eq!(small_systems::counter_violates(property, Some(bug)), Some(property), "{bug}");
                assert_eq!(small_systems::counter_violates(property, None), None, "without {bug}");
            }
            Proof::Application(mistake) => {
                assert_eq!(small_systems::application_violates(mistake), Some(property))
            }
            Proof::Process if !cfg!(unix) => skip::needs("Unix"),
            Proof::Process => assert_eq!(small_systems::garbled_process_violates(), Some(property)),
            Proof::Rules => {
                let prefix = format!("{property}.");
                let rules = seaworthy_history::workloads::Rule::ALL;
                assert!(rules.iter().any(|rule| rule.name().starts_with(&prefix)), "{property} has no rules");
            }
            Proof::Swarm(name) => {
                assert!(finds(find(name), property), "{property:?} did not find {name} in {SEEDS} seeds");
            }
        }
    }
}
