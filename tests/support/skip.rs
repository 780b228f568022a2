//! What a test does if the machine lacks something that it needs.

use std::io::{self, Write as _};

/// Says that the calling test is skipped, in whole or in part, for lack of root or a tool.
///
/// # Panics
/// If the environment variable `FAIL_ON_SKIP` is set, as in `.ci/run`.
#[track_caller]
pub fn needs(what: &str) {
    assert!(std::env::var_os("FAIL_ON_SKIP").is_none(), "FAIL_ON_SKIP is set, and this test needs {what}");
    let line = format!("SKIPPED {}: it needs {what}\n", std::thread::current().name().unwrap_or("a test"));
    // The test harness would hide what `eprintln!` prints in a test that passes.
    io::stderr().write_all(line.as_bytes()).expect("stderr is open");
}
