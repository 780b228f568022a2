//! How much work a long test does. The original is `tests/amount.rs`. Published packages contain a copy, which
//! `INSTA_UPDATE=always cargo test --test source_rules copies` updates.

#![allow(clippy::disallowed_methods, reason = "it chooses the runs, and no run sees it")]
#![allow(dead_code, reason = "not every test program needs all of it")]

use std::io::Write as _;
use std::sync::Once;

/// Whether the variable `FULL_TESTS` is set, as in `.ci/run full_tests`.
pub(crate) fn is_full() -> bool {
    std::env::var_os("FULL_TESTS").is_some()
}

/// Chooses a number of seeds or runs. Only the full tests use the second.
pub(crate) fn short_or_full<T>(short: T, full: T) -> T {
    if is_full() { full } else { short }
}

/// Chooses how much of a table to run, if it is too long even for the gate. The full tests and a named test run all of it.
pub(crate) fn part_or_whole<T>(part: T, whole: T) -> T {
    if is_full() || is_named() { whole } else { reduced(part) }
}

/// Chooses the first amount in a plain `cargo test`, and the second in the gate, in the full tests and for a named test.
pub(crate) fn plain_or_gate<T>(plain: T, gate: T) -> T {
    if is_plain() { reduced(plain) } else { gate }
}

/// Whether a slow test should return at once, which it does only in a plain `cargo test`. The test is reported as skipped.
/// A quicker test must cover the same feature.
pub(crate) fn is_left_to_gate() -> bool {
    if is_plain() {
        let thread = std::thread::current();
        let test = thread.name().unwrap_or("a test");
        announce(&format!("SKIPPED {test}: it is slow, so it runs in the gate or when you name it\n"));
    }
    is_plain()
}

/// Whether the command line selects tests by name, as in `cargo test NAME`.
fn is_named() -> bool {
    const WITH_VALUE: [&str; 7] =
        ["--skip", "--test-threads", "--color", "--format", "--logfile", "--shuffle-seed", "-Z"];
    let mut arguments = std::env::args().skip(1);
    while let Some(argument) = arguments.next() {
        if WITH_VALUE.contains(&&*argument) {
            arguments.next();
        } else if !argument.starts_with('-') {
            return true;
        }
    }
    false
}

fn is_plain() -> bool {
    !is_full() && !is_named() && std::env::var_os("GATE_TESTS").is_none()
}

fn reduced<T>(amount: T) -> T {
    static NOTE: Once = Once::new();
    NOTE.call_once(|| {
        announce("NOTE: long tests run only some of their cases. `cargo test NAME` runs that test's whole table.\n");
    });
    amount
}

/// Writes to the stream itself, because the test harness hides what `eprintln!` prints in a test that passes.
fn announce(line: &str) {
    std::io::stderr().write_all(line.as_bytes()).expect("stderr is open");
}
