//! `sweep --resume` for the built-in Raft. `process/resume.rs` has the tests that need another system.

use crate::program::{CommandResult, Signal};
use crate::test_directory::{TestDirectory, json};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};

/// Starts a sweep that saves after every `runs_per_save` runs, and returns once it has printed `lines` runs. The sweep then fills
/// the pipe and waits, so one with some hundreds of runs cannot end first.
fn started(directory: &TestDirectory, sweep: &str, runs_per_save: u64, lines: usize) -> Child {
    let mut command = directory.command(&format!("{sweep} --format jsonl"));
    command.env("SEAWORTHY_RUNS_PER_SAVE", runs_per_save.to_string());
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    assert_eq!(BufReader::new(child.stdout.as_mut().unwrap()).lines().take(lines).count(), lines);
    child
}

pub(crate) fn kill_after(directory: &TestDirectory, sweep: &str, runs_per_save: u64, lines: usize) {
    let mut child = started(directory, sweep, runs_per_save, lines);
    child.kill().unwrap();
    child.wait().unwrap();
}

/// The exit code, and the last line of JSON without the fields that depend on real time.
pub(crate) fn outcome(result: &CommandResult) -> (i32, Value) {
    let mut summary = json(result.stdout.lines().last().expect(&result.stderr));
    for field in ["wall_seconds", "steps_per_second", "virtual_per_wall"] {
        summary.as_object_mut().unwrap().remove(field).unwrap();
    }
    (result.code, summary)
}

/// The content of each saved file that isn't hidden.
fn saved_files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(folder).into_iter().flatten().map(Result::unwrap) {
        match entry.path() {
            _ if entry.file_name().to_string_lossy().starts_with('.') => {}
            path if path.is_dir() => files.extend(saved_files(&path)),
            path => drop(files.insert(path.clone(), fs::read(path).unwrap())),
        }
    }
    files
}

/// Kills `sweep` after each of these numbers of further runs, and compares the end with that of an uninterrupted sweep.
#[track_caller]
pub(crate) fn assert_survives_kills(directory: &TestDirectory, sweep: &str, kills: [usize; 3]) -> Value {
    let out = directory.path("seaworthy.out");
    let whole = outcome(&directory.run(&format!("{sweep} --jobs 2 --format json")));
    let files = saved_files(&out);
    let _ = fs::remove_dir_all(&out);
    for (options, lines) in ["--jobs 1", "--jobs 3 --resume", "--jobs 2 --resume"].into_iter().zip(kills) {
        kill_after(directory, &format!("{sweep} {options}"), 3, lines);
    }
    for note in ["resuming after", "already complete"] {
        let resumed =
            directory.run(&format!("{sweep} --jobs 1 --format json --resume")).expect(whole.0, note);
        assert_eq!(outcome(&resumed), whole);
        assert_eq!(Vec::from_iter(saved_files(&out).keys()), Vec::from_iter(files.keys()));
        assert!(saved_files(&out) == files, "a saved file differs");
    }
    whole.1
}

fn progress_file(directory: &TestDirectory) -> PathBuf {
    let paths =
        fs::read_dir(directory.path("seaworthy.out/.progress")).unwrap().map(|entry| entry.unwrap().path());
    let mut files = Vec::from_iter(paths.filter(|path| path.extension().unwrap() == "sweep"));
    assert_eq!(files.len(), 1);
    files.remove(0)
}

#[test]
fn a_sweep_that_is_killed_three_times_ends_like_an_uninterrupted_one() {
    let directory = TestDirectory::new();
    let sweep = "sweep calm.json message-orders --seeds 200 --coverage --inject vote_not_persisted --max-failures 500";
    let whole = assert_survives_kills(&directory, sweep, [7, 40, 20]);
    assert!(whole["runs"] == 400 && 0 < whole["violations"].as_u64().unwrap(), "{whole}");
}

#[test]
fn each_time_limit_adds_runs_and_the_earlier_failures_count_towards_their_limit() {
    let directory = TestDirectory::new();
    let sweep = "sweep failing.json calm.json --max-failures 2";
    directory
        .run(&format!("{sweep} --for 0s"))
        .expect(1, "saved the progress after 1 run; to continue, repeat");
    directory.run(&format!("{sweep} --resume")).expect(2, "--resume needs --for too");
    directory
        .run(&format!("{sweep} --for 0s --resume --format github"))
        .expect(1, "::error file=failing.json");
    let resumed = directory
        .run(&format!("{sweep} --for 100h --resume --format json"))
        .expect(1, "resuming after 2 runs");
    assert_eq!(outcome(&resumed), outcome(&directory.run(&format!("{sweep} --for 100h --format json"))));
    directory
        .run("sweep failing.json calm.json --max-failures 3 --for 100h --resume")
        .expect(1, "3 FAILED: 5 runs");
}

#[test]
fn known_causes_keep_their_counts_and_examples() {
    let directory = TestDirectory::new();
    let sweep = "sweep failing.json --seeds 4 --format json";
    let id = json(&directory.run(sweep).stdout)["failures"][0]["cause_id"].as_str().unwrap().to_owned();
    fs::write(directory.path("known"), format!("{id} on purpose")).unwrap();
    let whole = outcome(&directory.run(&format!("{sweep} --known known")));
    for _ in 0..3 {
        directory.run(&format!("{sweep} --known known --for 0s --resume")).expect(0, "");
    }
    fs::remove_dir_all(directory.path("seaworthy.out/known")).unwrap();
    directory.run(&format!("{sweep} --resume")).expect(2, &format!("removed known causes: {id}"));
    assert_eq!(outcome(&directory.run(&format!("{sweep} --known known --resume"))), whole);
}

#[test]
fn shards_that_share_a_folder_resume_and_merge() {
    let directory = TestDirectory::new();
    let sweep = "sweep calm.json failing.json --seeds 4 --format json --out results";
    let whole = outcome(&directory.run(sweep));
    for (shard, limit) in [(1, "0s"), (2, "0s"), (1, "100h"), (2, "99h")] {
        let result = directory.run(&format!("{sweep} --shard {shard}/2 --resume --for {limit}"));
        assert!(!result.stderr.contains("warning"), "{}", result.stderr);
        fs::write(directory.path(&format!("results/{shard}.json")), result.stdout).unwrap();
    }
    let merged = directory.run("merge results --format json");
    assert_eq!(outcome(&merged), whole);
    assert_eq!(merged.stderr, "");
}

#[test]
fn a_complete_sweep_without_resume_leaves_nothing_behind() {
    let directory = TestDirectory::new();
    let mut sweep = directory.command("sweep calm.json --seeds 3");
    CommandResult::of(sweep.env("SEAWORTHY_RUNS_PER_SAVE", "1")).expect(0, "ok: 3 runs");
    assert!(!directory.path("seaworthy.out").exists());
}

#[test]
fn starting_from_the_beginning_is_never_silent_and_keeps_longer_progress() {
    let directory = TestDirectory::new();
    let sweep = "sweep calm.json --seeds 5 --for 0s";
    directory.run(&format!("{sweep} --resume")).expect(0, "contains no progress of this command");
    directory.run(&format!("{sweep} --resume")).expect(0, "saved the progress after 2 runs");
    directory
        .run(sweep)
        .expect(0, "add --resume to continue")
        .expect(0, "kept the progress of an earlier sweep");
    directory.run(&format!("{sweep} --resume")).expect(0, "resuming after 2 runs");
    directory
        .run("sweep calm.json --seeds 6 --coverage --resume --quiet")
        .expect(0, "which did not have `--coverage` and had `--seeds 0..5` instead of `--seeds 0..6`");
}

#[test]
fn a_changed_scenario_is_named_and_its_long_progress_is_set_aside() {
    let directory = TestDirectory::new();
    let sweep = "sweep calm.json --for 0s";
    directory.run(sweep).expect(0, "");
    directory.replace("calm.json", "400ms", "300ms");
    directory.run(&format!("{sweep} --resume")).expect(2, "scenarios with other content or seeds: calm.json");
    let file = progress_file(&directory);
    let text = fs::read_to_string(&file).unwrap().replacen(r#""secs":"#, r#""secs":3600"#, 1);
    fs::write(&file, &text).unwrap();
    directory.run(sweep).expect(0, "moved earlier progress");
    assert_eq!(fs::read_to_string(file.with_extension("sweep.old-1")).unwrap(), text);
}

#[test]
fn a_damaged_file_or_one_in_a_newer_format_is_refused_and_kept() {
    let directory = TestDirectory::new();
    directory.run("sweep calm.json --for 0s").expect(0, "");
    let file = progress_file(&directory);
    let text = fs::read_to_string(&file).unwrap();
    for (content, message) in [
        (String::new(), "it is damaged"),
        (text[..text.len() - 20].to_owned(), "it was cut short or changed"),
        (text.replace(r#""ok":1"#, r#""ok":2"#), "it was cut short or changed"),
        (text.replace(r#""format":1"#, r#""format":9"#), "in format 9, which needs a newer version"),
    ] {
        fs::write(&file, &content).unwrap();
        directory.run("sweep calm.json --for 0s --resume").expect(2, message);
        assert_eq!(fs::read_to_string(&file).unwrap(), content);
    }
}

#[test]
fn two_processes_cannot_resume_the_same_sweep() {
    let directory = TestDirectory::new();
    let sweep = "sweep calm.json --for 100h --jobs 1 --resume";
    let mut first = started(&directory, sweep, 1, 2);
    let second = directory.run(sweep);
    first.kill().unwrap();
    first.wait().unwrap();
    second.expect(2, "another process is running the same sweep");
}

#[test]
fn a_sweep_that_cannot_save_says_so_once_and_goes_on() {
    let directory = TestDirectory::new();
    let mut sweep = directory.command("sweep calm.json --seeds 3 --resume --out failing.json");
    let result = CommandResult::of(sweep.env("SEAWORTHY_RUNS_PER_SAVE", "1")).expect(0, "ok: 3 runs");
    assert_eq!(result.stderr.matches("cannot save the progress").count(), 1, "{}", result.stderr);
}

#[test]
fn a_sweep_continues_after_a_signal() {
    require!(unix);
    let directory = TestDirectory::new();
    let child = started(&directory, "sweep calm.json --for 100h --jobs 2", u64::MAX, 5);
    Signal::Terminate.send(&child);
    assert_eq!(child.wait_with_output().unwrap().status.code(), Some(143));
    let resumed =
        directory.run("sweep calm.json --for 0s --format json --resume").expect(0, "resuming after");
    let runs = &outcome(&resumed).1["runs"];
    assert!(5 < runs.as_u64().unwrap());
    assert_eq!(
        outcome(&resumed),
        outcome(&directory.run(&format!("sweep calm.json --runs {runs} --format json")))
    );
}
