//! How much work a long test does.

use std::io::Write as _;
use std::sync::Once;

/// Whether the variable `FULL_TESTS` is set, as in `.ci/run full_tests`.
pub fn is_full() -> bool {
    std::env::var_os("FULL_TESTS").is_some()
}

/// Chooses a number of seeds or runs. Only the full tests use the second.
pub fn short_or_full<T>(short: T, full: T) -> T {
    if is_full() { full } else { short }
}

/// Chooses how much of a table to run, if it is too long even for the gate. The full tests and a named test run all of it.
pub fn part_or_whole<T>(part: T, whole: T) -> T {
    if is_full() || is_named() { whole } else { reduced(part) }
}

/// Chooses the first amount in a plain `cargo test`. A named test uses the second, and so does every test when the slow
/// ones run too, as in the gate.
pub fn plain_or_gate<T>(plain: T, gate: T) -> T {
    if is_full() || is_named() || runs_slow_tests() { gate } else { reduced(plain) }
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

fn runs_slow_tests() -> bool {
    std::env::args().any(|argument| argument == "--include-ignored" || argument == "--ignored")
}

fn reduced<T>(amount: T) -> T {
    static NOTE: Once = Once::new();
    NOTE.call_once(|| {
        let note = "NOTE: long tests run only some of their cases. `cargo test NAME` runs that test's whole table.\n";
        // The test harness would hide what `eprintln!` prints in a test that passes.
        std::io::stderr().write_all(note.as_bytes()).expect("stderr is open");
    });
    amount
}
