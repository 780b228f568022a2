//! A skipped test says so, and fails where nothing may be skipped.

#[path = "../amount.rs"]
mod amount;
#[path = "../skip.rs"]
mod skip;

use std::path::Path;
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
fn missing_shared_data_is_only_announced() {
    if std::env::var_os(CHILD).is_some() {
        let missing = Path::new(env!("CARGO_MANIFEST_DIR")).join("no-such-folder");
        return assert_eq!(skip::folder_in(&missing, "histories"), None);
    }
    let (passed, text) = run_in_child("missing_shared_data_is_only_announced", &["FAIL_ON_SKIP"]);
    assert!(passed && text.contains("it needs ../shared/data/histories"), "{text}");
}

#[test]
fn a_variable_that_names_no_folder_fails() {
    if std::env::var_os(CHILD).is_some() {
        return drop(skip::shared_data("histories/knossos"));
    }
    let (passed, text) =
        run_in_child("a_variable_that_names_no_folder_fails", &["SEAWORTHY_PUBLIC_HISTORIES"]);
    assert!(!passed && text.contains("must be the absolute path of a folder"), "{text}");
}

#[test]
fn shared_data_that_cannot_be_used_fails() {
    let data = Path::new(env!("CARGO_TARGET_TMPDIR")).join("unusable-data");
    std::fs::create_dir_all(data.join("empty")).unwrap();
    std::fs::write(data.join("file"), "").unwrap();
    for name in ["missing", "empty", "file"] {
        assert!(std::panic::catch_unwind(|| skip::folder_in(&data, name)).is_err(), "{name}");
    }
    assert_eq!(skip::folder_in(&data, "."), Some(data.join(".")));
}

#[test]
fn a_slow_test_and_a_whole_table_run_in_the_gate_or_by_name() {
    if std::env::var_os(CHILD).is_some() {
        let amounts = (amount::is_left_to_gate(), amount::plain_or_gate(1, 2), amount::part_or_whole(1, 2));
        return println!("amounts: {amounts:?}");
    }
    let output_of = |arguments: &[&str], variables: &[&str]| {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command
            .args(arguments)
            .arg("--nocapture")
            .env_remove("GATE_TESTS")
            .env_remove("FULL_TESTS")
            .env(CHILD, "1");
        let output = command.envs(variables.iter().map(|name| (name, "1"))).output().unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };
    // The value of an option names no test.
    let unnamed = ["--skip", "missing", "--skip", "shared_data", "--skip=variable", "--test-threads", "2"];
    let plain = output_of(&unnamed, &[]);
    assert!(plain.contains("amounts: (true, 1, 1)"), "{plain}");
    assert!(plain.contains("SKIPPED a_slow_test") && plain.contains("only some of their cases"), "{plain}");
    assert!(output_of(&unnamed, &["GATE_TESTS"]).contains("amounts: (false, 2, 1)"));
    assert!(output_of(&unnamed, &["FULL_TESTS"]).contains("amounts: (false, 2, 2)"));
    assert!(output_of(&["a_slow_test"], &[]).contains("amounts: (false, 2, 2)"));
}
