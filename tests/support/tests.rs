//! A skipped test says so, and fails where nothing may be skipped.

use seaworthy_test_support::test_size::{part_or_whole, plain_or_gate};
use seaworthy_test_support::{public_data, skip};
use std::process::Command;

/// Set in a child process, which then skips the test that started it.
const CHILD: &str = "SKIPPING_CHILD";

/// Runs a test of this program in a child process. Returns whether it passed, and what a user sees.
fn run_in_child(test: &str, variables: &[&str]) -> (bool, String) {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", test]).env_remove("FAIL_ON_SKIP").env(CHILD, "1");
    let output = command.envs(variables.iter().map(|name| (name, "1"))).output().unwrap();
    (output.status.success(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[test]
fn a_missing_tool_is_announced_or_fails() {
    if std::env::var_os(CHILD).is_some() {
        return skip::needs("a hammer");
    }
    let (passed, text) = run_in_child("a_missing_tool_is_announced_or_fails", &[]);
    assert!(passed && text.contains("SKIPPED") && text.contains("it needs a hammer"), "{text}");
    let (passed, text) = run_in_child("a_missing_tool_is_announced_or_fails", &["FAIL_ON_SKIP"]);
    assert!(!passed && text.contains("this test needs a hammer"), "{text}");
}

#[test]
#[should_panic = "no-such-folder has no test data"]
fn missing_data_fails_the_test() {
    public_data::folder("no-such-folder");
}

#[test]
fn a_whole_table_runs_in_the_gate_or_by_name() {
    if std::env::var_os(CHILD).is_some() {
        return println!("amounts: {:?}", (plain_or_gate(1, 2), part_or_whole(1, 2)));
    }
    let output_of = |arguments: &[&str], variables: &[&str]| {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args(arguments).arg("--nocapture").env_remove("FULL_TESTS").env(CHILD, "1");
        let output = command.envs(variables.iter().map(|name| (name, "1"))).output().unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };
    // The value of an option names no test.
    let unnamed = ["--skip", "missing_tool", "--skip=missing_data", "--test-threads", "2"];
    let plain = output_of(&unnamed, &[]);
    assert!(plain.contains("amounts: (1, 1)") && plain.contains("only some of their cases"), "{plain}");
    assert!(output_of(&[&unnamed[..], &["--include-ignored"]].concat(), &[]).contains("amounts: (2, 1)"));
    assert!(output_of(&unnamed, &["FULL_TESTS"]).contains("amounts: (2, 2)"));
    assert!(output_of(&["a_whole_table"], &[]).contains("amounts: (2, 2)"));
}
