//! How much work a long test does. The original is `tests/amount.rs`. Published packages contain a copy, which
//! `INSTA_UPDATE=always cargo test --test source_rules copies` updates.

#![allow(clippy::disallowed_methods, reason = "it chooses the runs, and no run sees it")]
#![allow(dead_code, reason = "not every test program needs all of it")]

/// Whether the variable `FULL_TESTS` is set, as in `.ci/run full_tests`.
pub(crate) fn is_full() -> bool {
    std::env::var_os("FULL_TESTS").is_some()
}

pub(crate) fn short_or_full<T>(short: T, full: T) -> T {
    if is_full() { full } else { short }
}

/// The first amount is for a plain `cargo test`. The second is for the gate, which sets `GATE_TESTS`, and for the full tests.
pub(crate) fn plain_or_gate<T>(plain: T, gate: T) -> T {
    if is_full() || std::env::var_os("GATE_TESTS").is_some() { gate } else { plain }
}
