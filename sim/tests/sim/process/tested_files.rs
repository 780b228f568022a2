//! `--resume`, `merge` and a running sweep notice when the system's files differ, and only then.

use super::system_files::{system, write_scenario};
use crate::test_directory::{TestDirectory, json};
use seaworthy_test_support::skip;
use std::fs;
use std::io::{BufRead, BufReader, Read};
use std::process::Stdio;

const RESUME: &str = "sweep x.json restart.json --seeds 2 --resume";

/// Only the runs of `restart.json` read `lib`, and only after their restart.
fn server() -> TestDirectory {
    let directory = system("start = 'echo always 1 up >/proc/seaworthy; ls >/dev/null; exec sh server.sh'");
    let script = "[ ! -e /data/x ] || { [ ! -e extra ] || . ./extra; for f in lib/*; do . $f; done; }
                  touch /data/x; exec sleep 1000";
    fs::write(directory.path("server.sh"), script).unwrap();
    fs::create_dir(directory.path("lib")).unwrap();
    fs::write(directory.path("lib/recovery"), "# one").unwrap();
    let events = r#"{"at": "300ms", "do": {"kill": [1]}}, {"at": "400ms", "do": {"restart": [1]}}"#;
    write_scenario(&directory, &format!(r#""timeline": [{events}]"#));
    fs::rename(directory.path("x.json"), directory.path("restart.json")).unwrap();
    write_scenario(&directory, "");
    directory
}

fn shard(directory: &TestDirectory, sweep: &str, number: u64) -> String {
    directory.run(&format!("{sweep} --shard {number}/2 --format json")).expect(0, "").stdout
}

fn merge(directory: &TestDirectory, shards: [&str; 2]) -> crate::program::CommandResult {
    fs::write(directory.path("1.json"), shards[0]).unwrap();
    fs::write(directory.path("2.json"), shards[1]).unwrap();
    directory.run("merge 1.json 2.json")
}

#[test]
fn resume_notices_what_only_a_later_run_has_read_or_missed() {
    require!(linux_host);
    let directory = server();
    directory.run(RESUME).expect(0, "ok: 4 runs");
    directory.replace("lib/recovery", "one", "two");
    directory.run(RESUME).expect(2, "changed files: lib/recovery\n");
    directory.replace("lib/recovery", "two", "one");
    for (file, message) in [("extra", "new files: extra\n"), ("lib/more", "changed files: lib\n")] {
        fs::write(directory.path(file), "").unwrap();
        directory.run(RESUME).expect(2, message);
        fs::remove_file(directory.path(file)).unwrap();
    }
    // The server lists this folder.
    for unrelated in ["notes.txt", "lib/.recovery.swp"] {
        fs::write(directory.path(unrelated), "").unwrap();
    }
    let moved = server();
    fs::rename(directory.path("seaworthy.out"), moved.path("seaworthy.out")).unwrap();
    moved.run(RESUME).expect(0, "already complete");
    fs::rename(moved.path("seaworthy.out"), directory.path("seaworthy.out")).unwrap();
    directory.run(RESUME).expect(0, "already complete");
}

#[test]
fn merge_accepts_another_checkout_and_other_reads_but_no_other_content() {
    require!(linux_host);
    let [one, other] = [server(), server()];
    let sweep = "sweep x.json restart.json --seeds 2";
    let first = shard(&one, sweep, 1);
    merge(&one, [&first, &shard(&other, sweep, 2)]).expect(0, "ok: 4 runs");
    other.replace("lib/recovery", "one", "two");
    merge(&one, [&first, &shard(&other, sweep, 2)])
        .expect(2, "2.json tested a different system than 1.json: changed files: lib/recovery");
    // Each shard has one of the scenarios, so only one reads that file.
    let halves = "sweep x.json restart.json --runs 2";
    merge(&one, [&shard(&one, halves, 1), &shard(&other, halves, 2)]).expect(0, "ok: 2 runs");
    other.replace("seaworthy.toml", "exec", "exec ");
    merge(&one, [&shard(&one, halves, 1), &shard(&other, halves, 2)])
        .expect(2, "changed files: seaworthy.toml");
}

#[test]
fn merge_compares_the_words_and_the_modules_of_a_command() {
    if !fs::exists("/usr/bin/python3").unwrap() {
        return skip::needs("/usr/bin/python3");
    }
    let [one, other] = [(); 2].map(|()| {
        let directory = TestDirectory::new();
        fs::create_dir(directory.path("package")).unwrap();
        fs::write(directory.path("main.py"), "import package.detector\n").unwrap();
        fs::write(directory.path("package/detector.py"), include_str!("detector.py")).unwrap();
        fs::write(directory.path("x.json"), r#"{"name": "x", "claim": "It holds.", "duration": "3s"}"#)
            .unwrap();
        directory
    });
    let shard = |directory: &TestDirectory, number: u64, option: &str| {
        let system = format!("/usr/bin/python3 {} {{}} pass {option}", directory.path("main.py").display());
        let sweep = format!("sweep x.json --seeds 2 --shard {number}/2 --format json");
        let mut command = directory.command("--system");
        crate::program::CommandResult::of(command.arg(system).args(sweep.split(' '))).expect(0, "").stdout
    };
    let first = shard(&one, 1, "");
    merge(&one, [&first, &shard(&other, 2, "")]).expect(0, "ok: 2 runs");
    merge(&one, [&first, &shard(&other, 2, "fast")]).expect(2, r#"the command has "fast" instead of """#);
    other.replace("package/detector.py", "import json", "import  json");
    merge(&one, [&first, &shard(&other, 2, "")]).expect(2, "changed files: package/detector.py");
}

#[test]
fn a_change_stops_the_sweep_and_undoing_it_lets_the_sweep_continue() {
    require!(linux_host);
    let directory = server();
    let sweep = "sweep restart.json --jobs 1 --format jsonl --for";
    let mut command = directory.command(&format!("{sweep} 100h"));
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let mut stdout = BufReader::new(child.stdout.take().unwrap());
    assert_eq!(stdout.by_ref().lines().take(2).count(), 2);
    directory.replace("lib/recovery", "# one", "exit 7");
    let summary = json(&stdout.lines().last().unwrap().unwrap());
    assert_eq!(child.wait().unwrap().code(), Some(3));
    assert_eq!(summary["changed_files"], serde_json::json!(["lib/recovery"]));
    assert!(2 <= summary["runs"].as_u64().unwrap() && summary["runs"] == summary["ok"], "{summary}");
    directory.run(&format!("{sweep} 0s --resume")).expect(2, "changed files: lib/recovery");
    directory.replace("lib/recovery", "exit 7", "# one");
    directory.run(&format!("{sweep} 0s --resume")).expect(0, "resuming after");
}
