//! The options that the book shows, and the exit codes of wrong ones.

use crate::invocation::{run, stderr, stdout};
use crate::server_process::program;

/// The book's commands need several machines, so we append `--help` to only parse them.
#[test]
fn the_commands_in_the_book_have_valid_options() {
    let page = include_str!("../../../docs/store.md").replace("\\\n", "").replace('…', "");
    let commands: Vec<&str> =
        page.lines().filter_map(|line| line.trim().strip_prefix("$ seaworthy-server ")).collect();
    assert!(!commands.is_empty());
    for command in commands {
        let mut shell = std::process::Command::new("sh");
        shell.args(["-c", &format!("\"$0\" {command} --help")]).arg(program().get_program());
        let output = shell.output().expect("the shell starts");
        assert!(output.status.success(), "{command}\n{}", stderr(&output));
    }
}

#[test]
#[cfg(not(feature = "simulator"))]
fn commands_that_need_the_simulator_say_so() {
    for words in [&[][..], &["start", "memory"], &["torture"], &["torture", "--rounds", "1"]] {
        let output = run(words);
        assert_eq!(output.status.code(), Some(2), "{words:?}");
        assert!(stderr(&output).contains("build it with the feature `simulator`"), "{}", stderr(&output));
    }
}

#[test]
fn wrong_usage_and_failures_have_different_exit_codes() {
    assert_eq!(run(&["start", "memory", "0"]).status.code(), Some(2));
    assert_eq!(run(&["start", "memory", "--data", "d"]).status.code(), Some(2));
    assert_eq!(run(&["client"]).status.code(), Some(2));
    let threadless = ["serve", "--id", "1", "--listen", "127.0.0.1:0", "--data", "d", "--threads", "0"];
    assert_eq!(run(&threadless).status.code(), Some(2));
    let unreachable = run(&["status", "--endpoints", "127.0.0.1:1"]);
    assert_eq!(unreachable.status.code(), Some(1));
    assert!(stdout(&unreachable).starts_with("(error) no server can be reached"), "{}", stdout(&unreachable));
    let log = program().arg("start").env("SEAWORTHY_LOG", "x=y=z").output().expect("the program starts");
    assert_eq!(log.status.code(), Some(2));
    assert!(stderr(&log).starts_with("error: SEAWORTHY_LOG=x=y=z"), "{}", stderr(&log));
    let failed = run(&["client", "--endpoints", "127.0.0.1:1", "--command", "SET a 1"]);
    assert_eq!(failed.status.code(), Some(1));
    assert!(stdout(&failed).starts_with("(error) failed without effect: 127.0.0.1:1 cannot be reached"));
}
