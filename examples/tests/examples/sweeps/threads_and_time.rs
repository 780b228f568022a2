//! The threads of a sweep don't change its result, and a time or a variable gives it more runs.

use super::beacon::{Beacon, calm, system};
use super::{failure_of, in_own_process};
use seaworthy_examples::primary_backup;
use seaworthy_sim::prelude::*;
use std::collections::HashSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Barrier, Mutex};
use std::time::Duration;

/// Makes `sweep` call `on_run` at the first step of each run.
fn on_each_run(sweep: Sweep<Beacon>, on_run: impl Fn() + Send + Sync + 'static) -> Sweep<Beacon> {
    let on_run = Arc::new(on_run);
    let mut has_begun = false;
    sweep.verify_determinism(false).always("a run begins", move |_| {
        if !std::mem::replace(&mut has_begun, true) {
            on_run();
        }
        true
    })
}

fn runs_of(sweep: Sweep<Beacon>) -> u64 {
    let runs = Arc::new(AtomicU64::new(0));
    let counted = Arc::clone(&runs);
    on_each_run(sweep, move || _ = counted.fetch_add(1, Ordering::Relaxed)).assert_holds();
    runs.load(Ordering::Relaxed)
}

#[test]
fn the_first_failure_is_the_same_on_any_number_of_threads() {
    let sweep = || Sweep::random().system(primary_backup::system()).seeds(3..10);
    let alone = sweep().jobs(1).assert_violates(Property::StateMachineSafety);
    for jobs in [2, 7] {
        assert_eq!(sweep().jobs(jobs).assert_violates(Property::StateMachineSafety), alone);
    }
    let message = failure_of(|| sweep().assert_holds());
    assert!(message.starts_with(&format!("VIOLATION {alone}")), "{alone}\n{message}");
}

#[test]
fn by_default_runs_overlap_and_with_one_job_they_share_a_thread() {
    in_own_process(&[("SEAWORTHY_JOBS", "2")], || {
        // Neither run gets past the barrier unless both are in progress.
        let barrier = Barrier::new(2);
        on_each_run(calm().seeds(0..2), move || _ = barrier.wait()).assert_holds();

        let threads = Arc::new(Mutex::new(HashSet::new()));
        let seen = Arc::clone(&threads);
        let note_thread = move || _ = seen.lock().unwrap().insert(std::thread::current().id());
        on_each_run(calm().seeds(0..200).jobs(1), note_thread).assert_holds();
        assert_eq!(threads.lock().unwrap().len(), 1);
    });
}

#[test]
fn the_test_harness_captures_what_nodes_print_on_any_thread() {
    if let Some(printed) = in_own_process(&[], || calm().inject("prints").seeds(0..50).jobs(3).assert_holds())
    {
        assert!(!printed.contains("a node prints"), "{printed}");
    }
}

#[test]
fn a_time_takes_the_place_of_the_last_seed() {
    // The sweep ends at this failure, long before its time.
    let runs = AtomicU64::new(0);
    let sweep =
        on_each_run(calm().seeds(0..2).jobs(1), move || assert!(runs.fetch_add(1, Ordering::Relaxed) < 50));
    let message = failure_of(|| sweep.for_time(Duration::from_secs(3600)).assert_holds());
    assert!(message.contains("\nseed 50 "), "{message}");

    assert_eq!(runs_of(calm().seeds(0..1_000_000_000).jobs(1).for_time(Duration::ZERO)), 1);
}

#[test]
fn a_variable_raises_the_number_of_seeds() {
    in_own_process(&[("SEAWORTHY_SEEDS", "25"), ("SEAWORTHY_FOR", "")], || {
        assert_eq!([0..10, 0..40, 7..8].map(|seeds| runs_of(calm().seeds(seeds))), [25, 40, 1]);
    });
}

#[test]
fn a_time_from_a_variable_never_cuts_the_seeds_of_a_test_short() {
    in_own_process(&[("SEAWORTHY_FOR", "1ns")], || assert_eq!(runs_of(calm().seeds(0..300).jobs(1)), 300));
}

#[test]
fn a_mistake_in_a_variable_fails_the_test() {
    in_own_process(&[("SEAWORTHY_FOR", "soon")], || {
        let message = failure_of(|| Sweep::random().system(system()).assert_holds());
        assert!(message.starts_with(r#"SEAWORTHY_FOR is "soon": "#), "{message}");
    });
}
