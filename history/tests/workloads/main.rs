//! The checkers of workloads: each rule, each weaker promise, and random histories beside other judges.

#[path = "../random_histories/random.rs"]
mod random;
mod script;
mod rules;
mod promises;
mod list_append;
mod system;
mod random_runs;
mod isolation;
mod locks;

use seaworthy_test_support::test_size::short_or_full;

/// The seeds of a test, which has five times as many in the gate.
fn seeds(short: u64) -> std::ops::Range<u64> {
    0..short_or_full(short, 5 * short)
}
