//! The generators of servers and the shrinker, on a server.

use super::toy_server::ToyServer;
use crate::frontend::system::System;
use seaworthy_core::kv::Store;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::engine::report::{Verdict, headline};
use seaworthy_engine::engine::run::run_replica;
use seaworthy_engine::engine::specification::TestedApplication;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::generators::{FILE_FAULTS, Generator, RETURNS, SERVERS, UPGRADES};
use seaworthy_search::shrink::{Options, ShrunkScenario, shrink};
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::Source;
use std::collections::BTreeSet;
use std::num::NonZeroUsize;

/// Two operator commands of the toy end it, and it has only one copy of its log.
fn runs(simulator: &Simulator) -> impl Iterator<Item = (Scenario, u64)> {
    let survives = |scenario: &Scenario| {
        let faults = scenario.enabled_faults();
        ![FaultKind::Operate, FaultKind::CorruptDisk, FaultKind::FailSync]
            .iter()
            .any(|kind| faults.contains(kind))
    };
    (0..)
        .map(|seed| (SERVERS.scenario(seed, simulator.system()), seed))
        .filter(move |(scenario, _)| survives(scenario))
}

#[test]
fn a_correct_server_passes_its_generated_runs_and_answers_often() {
    let simulator = System::<ToyServer>::new().simulator();
    let mut answered = Vec::new();
    for (scenario, seed) in runs(&simulator).take(40) {
        let report = simulator.run(&scenario, seed);
        assert_eq!(report.verdict, Verdict::Ok, "{}\n{scenario}", headline(&report).1);
        answered.push(report.operations.ok);
    }
    answered.sort_unstable();
    assert!(200 < answered[20], "{answered:?}");
}

/// The toy with only these operator commands, and with two versions.
fn toy_with(commands: &[&str]) -> Simulator {
    let mut system = System::<ToyServer>::new().simulator().system().clone();
    let server = system.declaration.server.as_mut().unwrap();
    server.operator_commands = Vec::from_iter(commands.iter().map(|name| (*name).to_owned()));
    system.declaration.design.upgrades = true;
    Simulator::new(system, |scenario, random, settings| {
        run_replica::<ToyServer>(&(), &Store::specification(), scenario, random, settings)
    })
}

/// One of the first `runs` fails with the bug, for a reason that has this text, and passes without the bug.
#[track_caller]
fn assert_finds(generator: &Generator, runs: u64, commands: &[&str], bug: &str, text: &str) {
    let simulator = toy_with(commands);
    let failure = |seed| {
        let scenario =
            Scenario { injected: vec![bug.into()], ..generator.scenario(seed, simulator.system()) };
        let report = simulator.run(&scenario, seed);
        report.violation.is_some().then_some((scenario, report))
    };
    let (scenario, report) = (0..runs).find_map(failure).expect("a run fails");
    let found = report.violation.unwrap();
    let detail = format!("{} {}", found.detail, found.evidence.circumstances().unwrap_or_default());
    assert!(detail.contains(text), "{detail}");
    let control = simulator.run(&scenario.without_bugs(), report.seed);
    assert_eq!(control.verdict, Verdict::Ok, "{}\n{scenario}", headline(&control).1);
}

#[test]
fn a_failed_sync_of_a_file_other_than_the_log_is_found() {
    assert_finds(&FILE_FAULTS, 60, &["rewrite"], "ignores-failed-rewrite", "after a failed sync");
}

#[test]
fn a_migration_that_removes_the_old_file_too_early_is_found() {
    assert_finds(&UPGRADES, 30, &[], "unsynced-migration", "");
}

#[test]
fn a_command_just_after_a_start_is_found() {
    assert_finds(&RETURNS, 30, &["rewrite"], "early-command", "it is not ready");
}

#[test]
fn a_backlog_of_some_hundred_writes_is_found() {
    assert_finds(&RETURNS, 80, &[], "short-backlog", "is too far behind");
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn each_fault_at_a_file_happens_and_a_correct_server_survives_it() {
    let simulator = toy_with(&["rewrite"]);
    let mut kinds = BTreeSet::new();
    for seed in 0..80 {
        let scenario = FILE_FAULTS.scenario(seed, simulator.system());
        let report = simulator.run(&scenario, seed);
        assert_eq!(report.verdict, Verdict::Ok, "{}\n{scenario}", headline(&report).1);
        kinds.extend(report.faults.into_keys());
    }
    for kind in ["crash_at", "kill_at", "fail_sync", "slow_disk", "fill_disk"] {
        assert!(kinds.contains(kind), "{kind}");
    }
}

#[test]
fn each_crash_point_of_a_run_is_tried_also_after_a_restart() {
    let simulator = toy_with(&[]);
    let text = r#"{"name": "x", "claim": "It holds.", "duration": "2s", "cluster": {"nodes": 1}, "old_nodes": [1], "timeline": [
        {"at": "100ms", "do": {"invoke": {"client": 1, "command": "SET a 1"}}},
        {"at": "200ms", "do": {"invoke": {"client": 1, "command": "SET b 2"}}},
        {"at": "500ms", "do": {"upgrade": [1]}},
        {"at": "1s", "do": {"restart": [1]}},
        {"at": "1500ms", "do": {"invoke": {"client": 1, "command": "GET a"}}}]}"#;
    let source = Source::parsed("x.json", None, simulator.system().parse("x.json", text).unwrap());
    // The points at which the power fails, and the first at which some seed fails.
    let results = |source: &Source| {
        let points = 1..=source.count_crash_points(&simulator, 0).unwrap();
        let points =
            Vec::from_iter(points.map(|nth| source.with_crash_point(nth, simulator.system()).unwrap()));
        let run = |point: &Source, seed| simulator.run(&point.scenario(seed), seed);
        assert!(points.iter().all(|point| run(point, 0).faults.get("crash_at") == Some(&1)));
        let fails = |point: &&Source| (0..60).any(|seed| run(point, seed).violation.is_some());
        (points.len(), points.iter().find(fails).map(|point| point.argument().to_owned()))
    };
    // The log is created, and each command has three points. The migration adds a copy, a removal and a sync.
    assert_eq!(results(&source), (10, None));
    let failing = "x.json#inject=unsynced-migration#crash=11".to_owned();
    assert_eq!(results(&source.clone().with_bug("unsynced-migration")), (15, Some(failing)));
    let generated = Source::of_generator(&SERVERS, simulator.system());
    assert!(generated.count_crash_points(&simulator, 0).unwrap_err().contains("--generator servers"));
    assert!(source.count_crash_points(&Simulator::default(), 0).unwrap_err().contains("only a server"));
}

#[test]
fn a_missing_sync_is_found_and_the_faults_that_it_does_not_need_are_shrunk_away() {
    let simulator = System::<ToyServer>::new().simulator();
    let with_bug = |(scenario, seed)| (Scenario { injected: vec!["no-sync".into()], ..scenario }, seed);
    let fails = |(scenario, seed): &(Scenario, u64)| simulator.run(scenario, *seed).violation.is_some();
    // With held messages, the loss may show only at exactly the times of the random clients, which then stay.
    let is_mixed = |(scenario, _): &(Scenario, u64)| {
        scenario.rules.is_empty() && scenario.enabled_faults().iter().any(|kind| kind.facts().needs_server())
    };
    let (scenario, seed) =
        runs(&simulator).take(200).filter(is_mixed).map(with_bug).find(fails).expect("a run fails");
    let options = Options {
        simulator: &simulator,
        jobs: NonZeroUsize::MIN,
        candidates: 400,
        stop: &|| false,
        progress: &|_| {},
    };
    let ShrunkScenario { scenario: shrunk, size, .. } = shrink(&scenario, seed, &options).unwrap();
    assert!(shrunk.workload.is_none() && size.operations <= 3, "{size}\n{shrunk}");
    assert_eq!(simulator.system().validate(&shrunk), Ok(()));
    assert!(!shrunk.enabled_faults().iter().any(|kind| kind.facts().needs_server()), "{shrunk}");
}

#[test]
fn a_shrunk_run_has_the_same_cause_for_any_number_of_threads() {
    let simulator = System::<ToyServer>::new().simulator();
    let with_bug = |(scenario, seed)| (Scenario { injected: vec!["no-sync".into()], ..scenario }, seed);
    let with_cause = |(scenario, seed)| Some((simulator.run(&scenario, seed).cause()?, scenario, seed));
    let (cause, scenario, seed) =
        runs(&simulator).take(200).map(with_bug).find_map(with_cause).expect("a run fails");
    let [one, three] = [1, 3].map(|jobs| {
        let jobs = NonZeroUsize::new(jobs).unwrap();
        let options =
            Options { simulator: &simulator, jobs, candidates: 400, stop: &|| false, progress: &|_| {} };
        shrink(&scenario, seed, &options).unwrap()
    });
    assert_eq!(simulator.run(&one.scenario, one.seed).cause(), Some(cause));
    assert_eq!((one.scenario, one.candidates), (three.scenario, three.candidates));
}

#[test]
fn a_test_that_looks_for_a_violation_stops_if_its_first_runs_are_all_undecided() {
    let text = r#"{"name": "fork", "claim": "A test.", "timeline": [{"at": "1ms", "do": {"operate": {"command": "fork", "node": 1}}}]}"#;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("fork.json");
    std::fs::write(&file, text).unwrap();
    let sweep = crate::Sweep::<ToyServer>::file(file).seeds(0..u64::MAX);
    let message = seaworthy_engine::base::execution::catch_panic::catch_panic(|| {
        sweep.assert_violates(crate::Property::NoPanic)
    })
    .unwrap_err()
    .message;
    assert!(
        message.starts_with("the sweep stopped early") && message.ends_with("fork at main.rs:7"),
        "{message}"
    );
}
