//! A run depends on the binary, the scenario and the seed alone: not on other threads, on recording, on the process or
//! on its environment. `.ci/determinism` also compares build profiles, and runs more seeds.

use seaworthy_sim::internal::built_in::generate;
use seaworthy_sim::internal::built_in::{run, run_recorded};
use seaworthy_sim::internal::injected_bug_search;
use seaworthy_sim::internal::report::VERSION;
use seaworthy_sim::internal::sweep::{Batch, Options, Outcome, Source, bundled_sources, sweep};
use seaworthy_sim::run::Simulator;
use seaworthy_test_support::test_size::{plain_or_gate, short_or_full};
use seaworthy_tests::{root, scenario};
use std::fmt::Write;
use std::num::NonZeroUsize;
use std::ops::{ControlFlow, Range};
use std::process::Command;
use std::sync::atomic::AtomicBool;

const SEEDS: Range<u64> = 0..24;

/// The outcomes of the swarm and of the bundled scenarios.
fn outcomes(jobs: usize, verify_determinism: bool) -> Vec<(usize, u64, Outcome)> {
    let sources = bundled_sources(&Default::default()).expect("bundled scenarios are valid");
    let mut batches: Vec<Batch> = sources
        .into_iter()
        .step_by(plain_or_gate(5, 1))
        .map(|source| Batch { source, seeds: (0..1).into() })
        .collect();
    batches.push(Batch {
        source: Source::find("swarm", &Default::default()).unwrap(),
        seeds: (0..short_or_full(6, SEEDS.end)).into(),
    });
    let jobs = NonZeroUsize::new(jobs).expect("there is at least one thread");
    let options =
        Options { jobs, second_run: verify_determinism.then_some(&run), interrupt: &AtomicBool::new(false) };
    let mut outcomes = Vec::new();
    sweep(&batches, options, &run, &mut |batch, seed, outcome| {
        outcomes.push((batch, seed, outcome));
        ControlFlow::Continue(())
    });
    outcomes
}

#[test]
fn a_run_is_the_same_when_it_is_repeated_and_on_several_threads() {
    let one_thread = outcomes(1, true);
    let differed = |outcome: &&(usize, u64, Outcome)| !matches!(outcome.2, Outcome::Finished(_));
    assert_eq!(one_thread.iter().find(differed), None);
    assert_eq!(outcomes(3, false), one_thread);
}

#[test]
fn a_run_is_the_same_when_it_is_recorded() {
    for seed in 0..short_or_full(6, SEEDS.end) {
        let scenario = generate("swarm", seed);
        let (recorded, recording) = run_recorded(&scenario, seed);
        assert!(!recording.trace.is_empty(), "seed {seed} leaves no trace");
        assert_eq!(run(&scenario, seed), recorded, "seed {seed}");
    }
}

/// The environment variable that tells a child process what to run: [`NO_BUG`], or the name of an injected bug.
const BUG: &str = "SEAWORTHY_TEST_FINGERPRINTS";

/// The value of [`BUG`] for runs without an injected bug.
const NO_BUG: &str = "none";

/// The environment variable that tells a child process how much memory to allocate before its runs.
const PADDING: &str = "SEAWORTHY_TEST_PADDING";

/// The fingerprints of the runs of the swarm, one per line.
fn fingerprints(bug: Option<&str>) -> String {
    let mut lines = String::new();
    for seed in SEEDS {
        let mut scenario = generate("swarm", seed);
        let fingerprint = match bug {
            None => run(&scenario, seed).fingerprint,
            Some(bug) => {
                scenario.injected = vec![bug.into()];
                injected_bug_search::run_within_limit(&Simulator::default(), &scenario, seed).fingerprint
            }
        };
        writeln!(lines, "swarm {seed} {fingerprint:016x}").expect("writing to a string cannot fail");
    }
    lines
}

/// The part of the tests below that runs in a child process. Without [`BUG`] in the environment it does nothing.
#[test]
fn a_child_process_prints_its_fingerprints() {
    let Ok(bug) = std::env::var(BUG) else { return };
    let padding = std::env::var(PADDING).ok().and_then(|text| text.parse().ok()).unwrap_or(0);
    let allocated: Vec<Vec<u8>> = (0..padding).map(|size| Vec::with_capacity(size + 1)).collect();
    print!("\n{}", fingerprints(Some(&*bug).filter(|bug| *bug != NO_BUG)));
    drop(allocated);
}

/// The fingerprints from a process with a different environment: another folder, time zone, language and home, a
/// smaller stack, and another memory layout.
fn fingerprints_of_child_process(bug: &str, padding: usize) -> String {
    let program = std::env::current_exe().expect("a test program has a path");
    let other_dir = std::env::temp_dir();
    let mut command = if cfg!(unix) {
        let mut shell = Command::new("sh");
        shell.args(["-c", "ulimit -s 2048; ulimit -n 128; exec \"$0\" \"$@\""]).arg(program);
        shell
    } else {
        Command::new(program)
    };
    let output = command
        .args(["--exact", "a_child_process_prints_its_fingerprints", "--nocapture", "--test-threads=1"])
        .env(BUG, bug)
        .env(PADDING, padding.to_string())
        .env("TZ", "Pacific/Chatham")
        .env("LANG", "tr_TR.UTF-8")
        .env("LC_ALL", "tr_TR.UTF-8")
        .env("HOME", &other_dir)
        .env("SEAWORTHY_SEED", "77")
        .env("RUST_MIN_STACK", "8000000")
        .env("UNRELATED", "x".repeat(3000 + padding))
        .current_dir(&other_dir)
        .output()
        .expect("the test program can be started");
    let text = String::from_utf8(output.stdout).expect("fingerprints are text");
    assert!(output.status.success(), "{text}\n{}", String::from_utf8_lossy(&output.stderr));
    text.lines().filter(|line| line.starts_with("swarm ")).flat_map(|line| [line, "\n"]).collect()
}

#[test]
fn a_run_is_the_same_in_another_process() {
    assert_eq!(fingerprints_of_child_process(NO_BUG, 0), fingerprints(None));
}

/// Shows that the comparison can fail. Memory addresses are random, so it may take a few processes to see a difference.
#[test]
fn a_run_that_depends_on_a_memory_address_differs_in_another_process() {
    let ours = fingerprints(Some("address_leak"));
    assert_eq!(ours.lines().count(), SEEDS.count());
    let differs = |padding| fingerprints_of_child_process("address_leak", padding) != ours;
    assert!(
        [0, 1, 7, 50, 333, 1000, 2000, 3000].into_iter().any(differs),
        "no process had other fingerprints"
    );
}

/// Scenarios whose fingerprints are committed.
const GOLDEN: [&str; 12] = [
    "clients/retry-across-failover.json",
    "clocks/drift.json",
    "crashes/all-at-once.json",
    "crashes/mid-step.json",
    "disks/slow-leader-disk.json",
    "elections/first-election.json",
    "elections/split-vote.json",
    "partitions/bridge.json",
    "partitions/flapping-link.json",
    "injected/requests-not-deduplicated.json",
    "reads/sticky-readers.json",
    "replication/figure-8.json",
];

/// A fingerprint changes only if the behaviour, the trace or the scenario changes. The committed ones hold on every
/// machine, toolchain and build profile, so that no such change goes unnoticed.
#[test]
fn fingerprints_have_not_changed() {
    const UPDATE: &str =
        "INSTA_UPDATE=always cargo test -p seaworthy-tests --test determinism fingerprints_have_not_changed";
    let path = root().join("tests/golden/fingerprints.txt");
    let mut current = String::from(
        "# Fingerprints of bundled scenarios with seed 0. They are the same on every machine and in every build. A\n\
         # refactoring does not change them: only a change of the behaviour, of the trace's format or of the scenario\n\
         # does. The commit that updates this file must say what has changed. To update it:\n",
    );
    writeln!(current, "# {UPDATE}").expect("writing to a string cannot fail");
    let mut digest = 0_u64;
    for name in GOLDEN {
        let fingerprint = run(&scenario(name), 0).fingerprint;
        digest = digest.rotate_left(1) ^ fingerprint;
        writeln!(current, "{fingerprint:016x} {name}").expect("writing to a string cannot fail");
    }
    let versions_path = root().join("tests/golden/versions.txt");
    let versions = std::fs::read_to_string(&versions_path).expect("the file can be read");
    let with_current = with_version(&versions, VERSION, digest);
    if let Ok(versions) = &with_current
        && std::env::var_os("INSTA_UPDATE").is_some_and(|value| value == "always")
    {
        std::fs::write(&path, &current).expect("the file can be written");
        std::fs::write(&versions_path, versions).expect("the file can be written");
        return;
    }
    let with_current = with_current.unwrap_or_else(|problem| panic!("{problem}, and then run:\n{UPDATE}\n"));
    assert_eq!(versions, with_current, "the version is new. To record it:\n{UPDATE}\n");
    let committed = std::fs::read_to_string(&path).unwrap_or_default();
    for (committed, current) in committed.lines().zip(current.lines()) {
        assert_eq!(committed, current, "left: committed, right: now. To accept the change:\n{UPDATE}\n");
    }
    assert_eq!(committed, current, "the list of scenarios has changed. To update the file:\n{UPDATE}\n");
}

/// The text of `versions.txt` with a last line for `version`, whose fingerprints have this digest. A version has one set
/// of fingerprints, so that `replay` can tell from it whether a seed is still the same run.
fn with_version(versions: &str, version: &str, digest: u64) -> Result<String, String> {
    let numbers = |version: &str| -> Vec<u64> {
        version.split('.').map(|number| number.parse().expect("a version has only numbers")).collect()
    };
    let line = format!("{version} {digest:016x}");
    let last = versions.lines().last().expect("a version is recorded");
    let (last_version, _) = last.split_once(' ').expect("a line has a version and a digest");
    if last == line {
        Ok(versions.to_owned())
    } else if numbers(last_version) < numbers(version) {
        Ok(format!("{versions}{line}\n"))
    } else {
        Err(format!(
            "the fingerprints are not those of {last_version}: raise the version in Cargo.toml above it"
        ))
    }
}

#[test]
fn other_fingerprints_need_a_higher_version() {
    let versions = "0.1.9 0000000000000001\n";
    assert_eq!(with_version(versions, "0.1.9", 1).as_deref(), Ok(versions));
    assert!(with_version(versions, "0.1.9", 2).is_err());
    assert!(with_version(versions, "0.1.8", 2).is_err());
    assert_eq!(with_version(versions, "0.1.10", 2), Ok(format!("{versions}0.1.10 0000000000000002\n")));
}

#[test]
fn different_seeds_are_different_runs() {
    let mut all: Vec<u64> =
        SEEDS.map(|seed| run(&scenario("elections/first-election.json"), seed).fingerprint).collect();
    all.sort();
    all.dedup();
    assert_eq!(all.len(), SEEDS.count());
}
