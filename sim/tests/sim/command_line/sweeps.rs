//! `seaworthy sweep`: which runs it makes, and its summary.

use crate::program::Signal;
use crate::test_directory::{TestDirectory, json};
use seaworthy_test_support::test_size::{plain_or_gate, short_or_full};
use serde_json::Value;
use std::fs;
use std::io::{BufRead, BufReader};
use std::process::Stdio;

/// Only the fields with real time differ.
#[test]
fn the_output_of_a_sweep_does_not_depend_on_the_number_of_threads() {
    let directory = TestDirectory::new();
    let (seeds, runs) = plain_or_gate((1, 108), (4, 389));
    let sweep = |jobs: u32| {
        let arguments = "sweep calm.json failing.json --seeds 0..6 --max-failures 4 --format json --coverage";
        let result = directory.run(&format!("{arguments} --swarm-seeds 0..{seeds} --jobs {jobs}"));
        assert_eq!(result.code, 1, "{}", result.stderr);
        let mut summary = json(&result.stdout);
        for field in ["wall_seconds", "steps_per_second", "virtual_per_wall"] {
            summary.as_object_mut().unwrap().remove(field).unwrap();
        }
        summary.to_string()
    };
    let one = sweep(1);
    assert_eq!(sweep(4), one);
    let summary = json(&one);
    assert_eq!(summary["expectations"], 4);
    assert_eq!([&summary["runs"], &summary["coverage"]["runs"]], [runs; 2]);
    assert_eq!(summary["failures"][0]["seed"], 0);
    let artifact = summary["failures"][3]["artifact"].as_str().unwrap();
    assert!(directory.path(artifact).join("result.json").is_file());
}

#[test]
fn each_scenario_has_a_row_in_the_full_report_and_no_name_is_broken() {
    let directory = TestDirectory::new();
    let rows = |options: &str, code| {
        let command =
            format!("sweep calm.json transfers elections --seeds 1 --max-failures 100 --all-rows{options}");
        let stdout = directory.run(&command).expect(code, "").stdout;
        let table = stdout.lines().skip_while(|line| !line.starts_with("scenario ")).skip(1);
        let table = Vec::from_iter(table.take_while(|line| !line.is_empty()));
        assert!(table.iter().all(|line| line.len() <= 80), "{stdout}");
        let names = table.iter().filter_map(|line| line.split("  ").next().filter(|name| !name.is_empty()));
        Vec::from_iter(names.map(str::to_owned))
    };
    let listed = directory.run("list transfers elections --quiet").stdout;
    let bundled = Vec::from_iter(listed.lines().map(|name| name.split_once('/').unwrap().1));
    assert_eq!(rows("", 0), [&["calm"], &bundled[..], &["all"]].concat());
    let with_failures = rows(" --inject transfer_never_expires", 1);
    assert!(with_failures.iter().any(|name| name == "transfer-to-an-unreachable-node"), "{with_failures:?}");
}

/// Each seed is run by exactly one shard, and the output has the name of the shard.
#[test]
fn all_shards_together_run_the_whole_sweep() {
    let directory = TestDirectory::new();
    let sweep = |shard: &str| {
        let result = directory.run(&format!("sweep failing.json --seeds 3..10 --format json{shard}"));
        assert_eq!(result.code, 1, "{}", result.stderr);
        let summary = json(&result.stdout);
        let seeds = summary["failures"].as_array().unwrap().iter().map(|failure| failure["seed"].as_u64());
        (summary["shard"].clone(), seeds.map(Option::unwrap).collect::<Vec<_>>())
    };
    assert_eq!(sweep(""), (Value::Null, vec![3, 4, 5, 6, 7, 8, 9]));
    assert_eq!(sweep(" --shard 1/3"), ("1/3".into(), vec![3, 6, 9]));
    assert_eq!(sweep(" --shard 2/3"), ("2/3".into(), vec![4, 7]));
    assert_eq!(sweep(" --shard 3/3"), ("3/3".into(), vec![5, 8]));
    let result = directory.run("sweep calm.json --seeds 0..5 --shard 2/2");
    assert!(result.stdout.ends_with("ok: 2 runs, 2 distinct; shard 2/2\n"), "{}", result.stdout);
}

#[test]
fn the_full_report_of_a_sweep_has_a_table_and_ends_with_the_verdict() {
    let directory = TestDirectory::new();
    let result = directory.run("sweep calm.json --seeds 0..5 --jobs 2 --verify-determinism --all-rows");
    assert_eq!(result.code, 0, "{}{}", result.stdout, result.stderr);
    assert!(result.stdout.lines().all(|line| line.chars().count() <= 80), "{}", result.stdout);
    let mut lines = result.stdout.lines();
    assert!(lines.next().unwrap().starts_with("scenario"));
    assert!(lines.next().unwrap().starts_with("calm"));
    assert_eq!(lines.next_back(), Some("ok: 5 runs, 5 distinct"));
}

/// The command that runs a scenario that `reconfigurations` has drawn for this seed. A file outlasts changes of the generator.
fn run_stored(directory: &TestDirectory, seed: u64) -> String {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/sim/command_line/schedules");
    std::fs::copy(format!("{folder}/reconfigurations-{seed}.json"), directory.path("stored.json")).unwrap();
    format!("run stored.json --seed {seed}")
}

#[test]
fn a_candidate_does_not_outrun_a_voter_that_it_does_not_know() {
    for seed in [14_989_830, 15_001_982] {
        let directory = TestDirectory::new();
        let result = directory.run(&run_stored(&directory, seed));
        assert_eq!(result.code, 0, "{}", result.stdout);
    }
}

#[test]
fn a_server_that_knows_of_its_removal_needs_no_excuse_and_gets_none() {
    let directory = TestDirectory::new();
    let run = run_stored(&directory, 10_218_906);
    let result = directory.run(&format!("{run} --trace"));
    assert_eq!(result.code, 0, "{}", result.stderr);
    assert!(!result.stdout.contains("n4 shut down permanently"));
    let with_bug = &format!("{run} --inject removed_voter_campaigns");
    let rule = directory.run(with_bug).stdout;
    assert!(rule.contains("[membership_safety.no_campaign]") && rule.contains("Broken rule: "), "{rule}");
    let elections =
        |run: &str| json(&directory.run(&format!("{run} --format json")).stdout)["elections"].as_u64();
    let disturbed = elections(&format!("{with_bug} --without membership_safety.no_campaign")).unwrap();
    assert!(10 * elections(&run).unwrap() < disturbed, "{disturbed}");
}

#[test]
fn the_default_sweep_runs_every_bundled_scenario_and_random_ones() {
    let directory = TestDirectory::new();
    let seeds = short_or_full(1, 3);
    let result = directory.run(&format!("sweep --seeds 0..1 --swarm-seeds 0..{seeds} --format json"));
    assert_eq!(result.code, 0, "{}{}", result.stdout, result.stderr);
    let summary = json(&result.stdout);
    let bundled = seaworthy_sim::internal::scenarios::bundled();
    // Each scenario with an injected bug is also run without it.
    let with_bugs = bundled.iter().filter(|entry| entry.topic() == "injected").count();
    let scenarios = summary["scenarios"].as_array().unwrap();
    assert_eq!(scenarios.len(), bundled.len() + with_bugs + 12);
    let listed = |entry: &seaworthy_sim::internal::scenarios::Bundled| {
        seaworthy_sim::internal::built_in::parse(entry.path, entry.text)
            .unwrap()
            .seeds
            .into_iter()
            .filter(|seed| *seed != 0)
    };
    let listed_seeds = bundled.iter().flat_map(listed).count();
    // Each seed of the swarm stands for a hundred runs.
    assert_eq!(summary["runs"], (bundled.len() + with_bugs + listed_seeds) as u64 + seeds * 100);
    let control = "injected/votes-twice#without-bugs";
    assert!(scenarios.iter().any(|scenario| scenario["argument"] == control), "{scenarios:#?}");
    let result = directory.run(&format!("run {control}"));
    assert!(result.stdout.starts_with("ok\n"), "{}", result.stdout);
    let result = directory.run("run calm.json#without-bugs");
    assert!(result.stderr.contains("\"calm.json\" has no injected bugs"), "{}", result.stderr);
}

/// The SDKs rely on these.
#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn the_defaults_of_a_test_give_way_to_options() {
    let directory = TestDirectory::new();
    let result = |options: &str| {
        let summary = json(&directory.run(&format!("sweep {options} --format json")).stdout);
        ["planned", "runs"].map(|key| summary[key].as_u64().unwrap())
    };
    for (options, same) in [
        ("--for 0s failing.json", ""),
        ("failing.json", "--seeds 20 --max-failures 1"),
        ("failing.json --seeds 7 --max-failures 2", ""),
        ("--inject vote_not_persisted", "--seeds 1 --swarm-seeds 2 --max-failures 1"),
        ("--inject vote_not_persisted --no-swarm", "--seeds 1 --max-failures 1"),
    ] {
        let spelled_out = format!("{options} {same}");
        assert_eq!(
            result(&format!("{options} --test-defaults")),
            result(spelled_out.trim_end()),
            "{options}"
        );
    }
}

#[test]
fn a_sweep_of_a_folder_runs_all_scenarios_in_it() {
    let directory = TestDirectory::new();
    fs::create_dir(directory.path("more")).unwrap();
    fs::copy(directory.path("calm.json"), directory.path("more/third.json")).unwrap();
    let arguments = |folder: &str| {
        let result = directory.run(&format!("sweep {folder} --seeds 2 --format json"));
        let scenarios = json(&result.stdout)["scenarios"].as_array().unwrap().clone();
        let of =
            |scenario: &Value| (scenario["argument"].as_str().unwrap().to_owned(), scenario["runs"].as_u64());
        scenarios.iter().map(of).collect::<Vec<_>>()
    };
    let expected =
        ["./calm.json", "./failing.json", "./more/third.json"].map(|name| (name.to_owned(), Some(2)));
    assert_eq!(arguments("."), expected);
    // Now there are saved failures in `seaworthy.out`, with their scenarios.
    assert_eq!(arguments("."), expected);
    assert!(arguments("clients").iter().any(|(name, _)| name == "clients/contention-on-one-key"));
}

#[test]
fn an_interrupted_sweep_prints_its_partial_summary_and_exits_with_130() {
    require!(unix);
    let directory = TestDirectory::new();
    let mut command =
        directory.command("sweep failing.json --seeds 0..100000000 --max-failures 100000000 --format json");
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut stderr = BufReader::new(child.stderr.take().unwrap());
    let mut first = String::new();
    stderr.read_line(&mut first).unwrap();
    assert!(first.starts_with("failing.json seed ") && first.contains(": EXPECTATION missed: "), "{first}");
    Signal::Interrupt.send(&child);
    child.stderr = Some(stderr.into_inner());
    let output = child.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(130));
    let summary = json(std::str::from_utf8(&output.stdout).unwrap());
    assert_eq!(summary["interrupted"], true);
    assert_eq!(summary["planned"], 100_000_000);
    assert_eq!(summary["runs"], summary["expectations"]);
}

#[test]
fn the_coverage_of_a_sweep_is_that_of_a_full_recording() {
    let directory = TestDirectory::new();
    let scenario = seaworthy_sim::internal::built_in::load(&directory.path("calm.json")).unwrap();
    let (report, recording) = seaworthy_sim::internal::built_in::run_recorded(&scenario, 0);
    let full = seaworthy_sim::internal::Coverage::of(&report, &recording);
    let sweep = json(&directory.run("sweep calm.json --seeds 1 --coverage --format json").stdout);
    assert_eq!(sweep["coverage"], serde_json::to_value(full).unwrap());
}

#[test]
fn sources_take_turns_from_the_first_run_and_the_fingerprint_is_that_of_one_after_another() {
    let directory = TestDirectory::new();
    let lines = |options: &str| {
        let result =
            directory.run(&format!("sweep elections --seeds 2 --swarm-seeds 1 --format jsonl {options}"));
        Vec::from_iter(result.stdout.lines().map(json))
    };
    let fingerprints = |lines: &[Value]| Vec::from_iter(lines.iter().map(|line| line["fingerprint"].clone()));
    let plain = lines("--jobs 1");
    assert_eq!(plain[124]["fingerprint"], "051ed1bb1e8efb05");
    assert_eq!(fingerprints(&lines("--jobs 3 --for 1h")), fingerprints(&plain));
    let first_of =
        |name| plain.iter().position(|run| run["scenario"].as_str().unwrap().starts_with(name)).unwrap();
    let firsts =
        ["staged", "leader-changes", "reconfigurations", "first-election", "message-orders", "swarm"];
    assert_eq!(firsts.map(first_of), [0, 1, 2, 80, 81, 107]);
}
