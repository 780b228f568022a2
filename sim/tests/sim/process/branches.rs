//! `sweep --branch`, with a bug that needs a fault right after a rare moment.

use super::system_files::system;
use crate::amount::{is_left_to_gate, plain_or_gate};
use crate::test_directory::{TestDirectory, json};
use serde_json::Value;
use std::fs;

/// Faults at file operations would find this system's bug without a branch.
const KEYS: &str = r#"
cluster_sizes = [1]
unsupported_faults = ["kill_at", "crash_at", "interrupt_start", "tear_write", "fill_disk"]
forbidden_lines = { keeps_index = "the index is lost" }
marks = ["moves the index"]
"#;

pub(super) fn server(sign: &str, has_blocks: bool) -> TestDirectory {
    let directory = system(&format!("start = 'exec ./server {sign}'\ncode_coverage = {has_blocks}{KEYS}"));
    fs::write(directory.path("server.c"), include_str!("branches.c")).unwrap();
    directory.shell("cc -g -static server.c -o server").expect(0, "");
    directory
}

fn sweep(directory: &TestDirectory, options: &str) -> Value {
    json(&directory.run(&format!("sweep walk --branch --format json {options}")).stdout)
}

fn failed_branch(summary: &Value) -> &Value {
    let mut failures = summary["failures"].as_array().unwrap().iter();
    failures.find(|it| it["argument"].as_str().unwrap().contains("#branch=")).expect("a branch fails")
}

#[test]
fn a_rare_line_or_mark_leads_to_the_bug_and_nothing_else_does() {
    require!(linux_host);
    for sign in ["line", "mark"].into_iter().take(plain_or_gate(1, 2)) {
        let summary = sweep(&server(sign, false), "--runs 200 --jobs 1 --max-failures 1");
        assert_eq!(failed_branch(&summary)["property"]["custom"], "keeps_index");
    }
    assert_eq!(sweep(&server("nothing", false), "--runs 40 --jobs 1")["branches"], 0);
}

#[test]
fn branches_at_a_rare_block_are_the_same_with_any_number_of_jobs_and_can_be_replayed() {
    if is_left_to_gate() {
        return;
    }
    require!(linux_host);
    let directory = server("nothing", true);
    let runs = plain_or_gate(50, 80);
    let [alone, together] = [1, 4].map(|jobs| sweep(&directory, &format!("--runs {runs} --jobs {jobs}")));
    for key in ["fingerprint", "branches", "failures"] {
        assert_eq!(alone[key], together[key]);
    }
    assert_eq!(alone["runs"], runs);
    let failure = failed_branch(&alone);
    let [argument, fingerprint, folder] =
        ["argument", "fingerprint", "artifact"].map(|key| failure[key].as_str().unwrap());
    directory.run(&format!("replay {argument} --seed {}", failure["seed"])).expect(1, fingerprint);
    directory.run(&format!("replay {folder}")).expect(1, fingerprint);
}

#[test]
fn a_sweep_that_cannot_branch_is_refused() {
    require!(linux_host);
    let directory = server("line", false);
    directory
        .run("sweep servers --branch")
        .expect(2, "--branch needs a system file, and runs of the generator `walk`");
    directory.run("sweep --branch --shard 1/2").expect(2, "--shard");
    TestDirectory::new().run("sweep --branch").expect(2, "--branch needs a system file");
}
