//! What the examples of a release stored, in `tests/released`, opens whole.

use crate::command_line::run;
use seaworthy_examples::bank::Bank;
use seaworthy_server::ApplicationName;
use seaworthy_server::backup::Backup;
use std::fs;
use std::process::Command;
use tempfile::TempDir;

/// Unpacks an archive, and runs each line of its `expected.txt`: the exit code that the release gave, and the arguments.
/// Returns the folder, and all that was printed.
fn run_stored_commands(archive: &str, program: &str) -> (TempDir, String) {
    let folder = tempfile::tempdir().unwrap();
    let archive = format!("{}/tests/released/{archive}", env!("CARGO_MANIFEST_DIR"));
    let status =
        Command::new("tar").args(["--no-same-owner", "-xzf", &archive]).current_dir(&folder).status();
    assert!(status.unwrap().success(), "{archive}");
    let expected = fs::read_to_string(folder.path().join("expected.txt")).unwrap();
    let commands = expected.lines().map(|line| line.split_once(' ').unwrap());
    let text =
        commands.map(|(code, arguments)| run(&folder, program, arguments, code.parse().unwrap())).collect();
    (folder, text)
}

#[test]
fn a_backup_of_the_bank_is_restored() {
    let (folder, _) = run_stored_commands("681aaf6e/own-bank.tar.gz", env!("CARGO_BIN_EXE_bank"));
    assert!(folder.path().join("1").is_dir());
    let backup = Backup::read(&folder.path().join("bank.bak")).unwrap();
    assert_eq!(backup.summary::<Bank>(ApplicationName::new("bank")).unwrap().state_hash, 0xe0dee274f0a00d18);
}

#[test]
fn the_scenarios_and_the_failure_of_the_gossip_set_give_their_verdicts() {
    let (_, text) = run_stored_commands("681aaf6e/own-gossip_set.tar.gz", env!("CARGO_BIN_EXE_gossip_set"));
    assert!(text.contains("VIOLATION no_lost_updates") && text.contains("same violation"), "{text}");
}
