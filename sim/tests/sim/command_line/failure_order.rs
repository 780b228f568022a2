//! A sweep shows and counts a failure while an earlier run is still in progress.

use crate::program::{CommandResult, Signal};
use crate::test_directory::{TestDirectory, json};
use std::fs;
use std::io::{BufRead, BufReader, Read};
use std::process::Stdio;

/// Sweeps an endless run and then a failing one, and sends `signal` once the failure is shown.
fn signalled_after_failure(directory: &TestDirectory, options: &str, signal: Signal) -> CommandResult {
    let long = r#"{"name": "long", "claim": "It holds.", "duration": "24h", "workload": {"clients": 3}}"#;
    fs::write(directory.path("long.json"), long).unwrap();
    let mut command =
        directory.command(&format!("sweep long.json failing.json --seeds 1 --jobs 2 {options}"));
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut reader = BufReader::new(child.stderr.take().unwrap());
    let mut stderr = String::new();
    // It is not named while the endless run could still take its place as the only failure that counts.
    let shown = if options.contains("--max-failures 1") { "a run has failed" } else { "failing.json seed 0" };
    while !stderr.contains(shown) {
        assert_ne!(reader.read_line(&mut stderr).unwrap(), 0, "{stderr}");
    }
    signal.send(&child);
    let output = child.wait_with_output().unwrap();
    reader.read_to_string(&mut stderr).unwrap();
    let stdout = String::from_utf8(output.stdout).unwrap();
    CommandResult { code: output.status.code().unwrap(), stdout, stderr }
}

#[test]
fn each_format_counts_a_failure_after_an_interrupted_run() {
    require!(unix);
    let verdict = "1 FAILED: 1 run, 0 ok, 1 distinct; interrupted, 1 run not started";
    for (format, part) in [
        ("human", verdict),
        ("github", verdict),
        ("junit", r#"failures="1""#),
        ("jsonl", r#""verdict":"expectation""#),
    ] {
        signalled_after_failure(&TestDirectory::new(), &format!("--format {format}"), Signal::Interrupt)
            .expect(130, part);
    }
}

#[test]
fn the_page_is_written_after_ctrl_c() {
    require!(unix);
    let directory = TestDirectory::new();
    signalled_after_failure(&directory, "--html sweep.html", Signal::Interrupt)
        .expect(130, "wrote sweep.html");
    let page = fs::read_to_string(directory.path("sweep.html")).unwrap();
    assert!(page.contains("interrupted, 1 run not started") && page.contains("href=\"sweep-causes/1.html\""));
    assert!(directory.path("sweep-causes/1.html").is_file());
}

#[test]
fn a_shard_keeps_a_failure_that_was_found_before_sigterm() {
    require!(unix);
    let directory = TestDirectory::new();
    let ended =
        signalled_after_failure(&directory, "--shard 1/1 --max-failures 1 --format json", Signal::Terminate);
    let summary = json(&ended.stdout);
    assert_eq!(ended.code, 143);
    assert_eq!([&summary["runs"], &summary["expectations"]], [1, 1]);
    fs::write(directory.path("part.json"), ended.stdout).unwrap();
    directory.run("merge part.json").expect(130, "1 FAILED: 1 run, 0 ok");
}
