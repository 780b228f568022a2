//! A run is a function of the programs and the seed.

use crate::hazard;
use crate::simulator::{Host, Run, run};
use serde_json::json;
use std::collections::BTreeSet;

/// The run of a case, which is checked to be the same several times.
fn repeated(case: &str, seed: u64) -> Run {
    let first = run(&hazard(case), seed);
    assert!(!first.log.is_empty(), "{case}: {}", first.last);
    for _ in 0..3 {
        let again = run(&hazard(case), seed);
        assert_eq!((&again.log, &again.last["hash"]), (&first.log, &first.last["hash"]), "{case}");
    }
    first
}

#[test]
fn each_source_of_chance_follows_the_seed() {
    let one = repeated("chance", 1).log;
    let other = repeated("chance", 2).log;
    assert_eq!(one.len(), 5);
    assert!(one.iter().zip(&other).all(|(one, other)| one != other), "{one:?} {other:?}");
}

#[test]
fn addresses_ids_and_counters_repeat() {
    repeated("machine", 1);
}

#[test]
fn bytes_that_only_look_like_rdrand_stay() {
    assert_eq!(run(&hazard("bytes_like_rdrand"), 1).log, ["90f0c70f"]);
}

#[test]
fn the_seed_chooses_the_order_of_threads() {
    assert!(2 < BTreeSet::from_iter((1..=6).map(|seed| repeated("race", seed).log)).len());
}

#[test]
fn a_spin_loop_lets_the_other_thread_run() {
    assert_eq!(repeated("spin", 1).log, ["0 0", "done"]);
}

#[test]
fn a_spin_loop_stops_in_the_same_state_of_memory() {
    repeated("spin_with_state_in_memory", 1);
}

#[test]
fn a_spin_loop_that_counts_ends_with_the_same_counts() {
    assert_eq!(repeated("counting_spin", 1).log[1], "0");
}

#[test]
fn a_loop_that_counts_to_its_end_is_never_interrupted() {
    assert_eq!(repeated("long_computation", 1).log, ["8000000 0"]);
}

#[test]
fn a_program_does_not_notice_that_it_is_stepped() {
    assert_eq!(run(&hazard("long_computation_that_saves_flags"), 1).log, ["0"]);
    assert_eq!(run(&hazard("loads_the_flag_for_stepping"), 1).log, ["goes on"]);
}

#[test]
fn the_hash_covers_calls_that_print_nothing() {
    let hash = |pid| run(&hazard(&format!("silent {pid}")), 1).last["hash"].clone();
    assert_eq!(hash(7_001), hash(7_001));
    assert_ne!(hash(7_001), hash(7_002));
}

#[test]
fn a_trace_shows_the_calls_and_changes_nothing() {
    let traced = Host::start(&hazard("silent 7001"), 1, &[("SEAWORTHY_TRACE_CALLS", "1")]).finish();
    assert!(traced.log.iter().any(|line| line.contains("] kill(pid=7001, signal=0) = ESRCH")), "{traced:?}");
    assert_eq!(traced.last["hash"], run(&hazard("silent 7001"), 1).last["hash"]);
}

#[test]
fn a_jump_of_the_wall_clock_ends_its_sleep_and_leaves_the_monotonic_clock() {
    let mut host = Host::start(&hazard("clocks"), 1, &[]);
    host.receive();
    while host.run.log.is_empty() && host.answer() {
        host.receive();
    }
    host.send(json!({"type": "events", "events": [{"type": "wall_clock", "offset": 500_000_000}]}));
    assert_eq!(host.finish().log, ["1911000000 1000", "1911000500 1000"]);
}
