//! Runs the fuzz targets on the committed corpora, without a fuzzer.

use seaworthy_sim::internal::built_in_targets::{self, TARGETS};
use seaworthy_sim::internal::catch_panic;
use seaworthy_sim::randomness::{Randomness, Stream};
use seaworthy_sim::{Property, Raft, Sweep};
use seaworthy_test_support::test_size::plain_or_gate;
use seaworthy_tests::{files, root};
use std::path::PathBuf;

/// The inputs of one fuzz target, with their paths.
fn corpus(target: &str) -> Vec<(PathBuf, Vec<u8>)> {
    let paths = files(&root().join("fuzz/corpus").join(target), "");
    assert!(!paths.is_empty(), "{target} has no input");
    paths.into_iter().map(|path| (path.clone(), std::fs::read(path).expect("an input can be read"))).collect()
}

#[test]
fn every_committed_input_passes() {
    for target in TARGETS.iter().filter(|target| !target.name.ends_with("schedule")) {
        for (path, bytes) in corpus(target.name) {
            println!("{}", path.display());
            (target.run)(&bytes);
        }
    }
}

#[test]
fn every_committed_order_of_messages_passes() {
    Sweep::<Raft>::corpus(root().join("fuzz/corpus/message_orders")).assert_holds();
}

#[test]
fn a_corpus_fails_if_an_input_does_or_if_it_tests_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let sweep = || Sweep::<Raft>::corpus(folder.path());
    let message = |sweep: Sweep<Raft>| catch_panic(|| sweep.assert_holds()).unwrap_err().message;
    std::fs::write(folder.path().join(".gitkeep"), "").unwrap();
    assert!(message(sweep()).contains("contains no inputs"));
    assert!(message(Sweep::corpus(folder.path().join("missing"))).contains("cannot read"));
    std::fs::copy(root().join("docs/stale-read.json"), folder.path().join("input")).unwrap();
    sweep().assert_violates(Property::Linearizability);
    std::fs::write(folder.path().join("other"), "no scenario").unwrap();
    assert!(message(sweep()).contains("other"));
}

/// The schedules must also cover enough: a corpus whose runs have no leader would test only elections.
#[test]
fn every_committed_schedule_passes_and_most_elect_a_leader() {
    let schedules = Vec::from_iter(corpus("schedule").into_iter().step_by(plain_or_gate(4, 1)));
    let mut elected = 0;
    let mut answered = 0;
    let mut faulty = 0;
    for (path, bytes) in &schedules {
        println!("{}", path.display());
        built_in_targets::schedule(bytes, &mut |_| {});
        let report = built_in_targets::long_schedule(bytes, &mut |_| {});
        elected += usize::from(report.elections > 0);
        answered += usize::from(report.operations.ok > 0);
        faulty += usize::from(report.faults.values().sum::<u64>() > 1);
    }
    let all = schedules.len();
    assert!(elected * 4 > all * 3, "{elected} of {all} elect a leader");
    assert!(answered * 2 > all, "{answered} of {all} answer a client");
    assert!(faulty * 2 > all, "{faulty} of {all} have a fault");
}

#[test]
fn an_empty_schedule_has_one_election_and_no_fault() {
    let report = built_in_targets::schedule(&[], &mut |_| {});
    assert_eq!((report.elections, report.messages.dropped), (1, 0));
}

/// A fuzzer searches systematically, but it does not run in `cargo test`. Random inputs at least test the simple cases.
#[test]
fn random_inputs_pass() {
    for target in TARGETS {
        for seed in 0..plain_or_gate(20, 200) {
            println!("{} {seed}", target.name);
            let mut random = Randomness::seeded(seed);
            let length = random.below(Stream::Swarm, 1_000);
            let bytes: Vec<u8> = (0..length).map(|_| random.below(Stream::Swarm, 256) as u8).collect();
            (target.run)(&bytes);
        }
    }
}
