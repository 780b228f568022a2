//! A test fails if a node depends on more than its inputs, and says why.

use super::beacon::{calm, failing, system};
use super::{failure_of, in_own_process};
use crate::own_words::assert_contains;
use seaworthy_sim::prelude::*;

const PAUSED: &str = "paused for a second of real time, so your code probably reads the real clock";

#[test]
fn by_default_a_test_finds_the_order_of_a_hash_map_and_the_real_clock() {
    let sweep = || Sweep::generator("staged").system(system()).seeds(0..4);
    sweep().assert_holds();
    for bug in ["hash_order", "hash_order_after_restart", "real_jitter"] {
        for jobs in [1, 2] {
            let message = failure_of(|| sweep().inject(bug).jobs(jobs).assert_holds());
            assert_contains(&message, &["NOT DETERMINISTIC", "use a BTreeMap", "the real clock", "Repeat:"]);
        }
    }
}

#[test]
fn the_report_shows_where_the_runs_part() {
    let message = failure_of(|| calm().inject("hash_order").assert_holds());
    assert_contains(&message, &["the traces first differ at event", "Ping"]);
    assert!(!message.contains(PAUSED), "{message}");
}

#[test]
fn a_test_can_repeat_all_runs_or_none() {
    calm().inject("hash_order").verify_determinism(false).assert_holds();
    let message = failure_of(|| calm().inject("hash_order").verify_determinism(true).assert_holds());
    assert_contains(&message, &["NOT DETERMINISTIC", "seed 0 ·"]);
}

#[test]
fn a_failure_that_does_not_replay_is_shown_and_says_so() {
    let message = failure_of(|| failing().inject("real_jitter").assert_holds());
    assert_contains(
        &message,
        &["NOT DETERMINISTIC", r#"VIOLATION "there are two rounds""#, "does not replay"],
    );
}

#[test]
fn a_pause_reveals_a_timeout_on_the_real_clock_in_a_failing_run() {
    let message = failure_of(|| failing().inject("real_timeout").assert_holds());
    assert_contains(&message, &["NOT DETERMINISTIC", "does not replay", PAUSED]);
}

#[test]
fn a_pause_reveals_a_timeout_on_the_real_clock_in_a_passing_run() {
    // With a single seed, the pause doesn't end when the sweep does.
    in_own_process(&[("SEAWORTHY_SEED", "4"), ("SEAWORTHY_JOBS", "2")], || {
        let message = failure_of(|| calm().inject("real_timeout").assert_holds());
        assert_contains(&message, &["NOT DETERMINISTIC", "seed 4 ·", PAUSED]);
    });
}
