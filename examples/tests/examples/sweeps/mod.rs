//! How a `Sweep` spends its threads and its time, finds nondeterminism, and shows what libraries log.

mod beacon;
mod threads_and_time;
mod nondeterminism;
mod library_logs;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Command;

/// The message of a test that must fail.
#[track_caller]
fn failure_of(test: impl FnOnce()) -> String {
    *catch_unwind(AssertUnwindSafe(test)).expect_err("the test must fail").downcast().unwrap()
}

/// Calls `test` in a process of its own, which has these variables and no logger yet. Returns what the test harness has printed.
fn in_own_process(variables: &[(&str, &str)], test: impl FnOnce()) -> Option<String> {
    const IS_CHILD: &str = "IS_CHILD_OF_TEST";
    if std::env::var_os(IS_CHILD).is_some() {
        test();
        return None;
    }
    let out = tempfile::tempdir().unwrap();
    let mut child = Command::new(std::env::current_exe().unwrap());
    child.args(["--exact", std::thread::current().name().unwrap()]).env_remove("RUST_TEST_NOCAPTURE");
    child.env(IS_CHILD, "1").env("SEAWORTHY_OUT", out.path()).envs(variables.iter().copied());
    let output = child.output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(output.status.success() && text.contains("1 passed"), "{text}");
    Some(text)
}
