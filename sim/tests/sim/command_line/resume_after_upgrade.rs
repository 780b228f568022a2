//! `sweep --resume` with the progress that a release saved.
//!
//! Each archive in `tests/stored-progress` is a folder as the release left it after the commands in its `commands.txt`. Never change
//! them. To imitate a version whose seeds give other runs, a test edits a scenario.

use super::resume::outcome;
use crate::test_directory::TestDirectory;
use flate2::read::GzDecoder;
use serde_json::{Value, json};
use std::fs;

const FOLDER_SWEEP: &str = "sweep tests --seeds 4 --resume";
const CAUSE: &str = "expectation-b381646e";

fn stored(name: &str) -> TestDirectory {
    stored_by("0.1.7", name)
}

fn stored_by(version: &str, name: &str) -> TestDirectory {
    let directory = TestDirectory { dir: tempfile::tempdir().unwrap() };
    let archive = format!("{}/tests/stored-progress/{version}/{name}.tar.gz", env!("CARGO_MANIFEST_DIR"));
    tar::Archive::new(GzDecoder::new(fs::File::open(archive).unwrap())).unpack(&directory.dir).unwrap();
    directory
}

/// Returns the seeds of the runs that `sweep` makes now, and its summary.
#[track_caller]
fn resume(directory: &TestDirectory, sweep: &str, code: i32) -> (Vec<u64>, Value) {
    let result = directory.run(&format!("{sweep} --jobs 1 --format jsonl")).expect(code, "resuming after");
    assert!(!result.stderr.contains("ended differently"), "{}", result.stderr);
    let runs = result.stdout.lines().map(crate::test_directory::json).filter(|line| line["type"] == "run");
    (runs.map(|run| run["seed"].as_u64().unwrap()).collect(), outcome(&result).1)
}

fn column(list: &Value, key: &str) -> Value {
    list.as_array().unwrap().iter().map(|item| item[key].clone()).collect()
}

/// Makes it look as if `version` had written the progress that this one wrote.
fn pretend_upgrade_from(directory: &TestDirectory, version: &str) {
    for entry in fs::read_dir(directory.path("seaworthy.out/.progress")).unwrap() {
        let path = entry.unwrap().path();
        let text = fs::read_to_string(&path).unwrap();
        fs::write(
            path,
            text.replacen(concat!('"', env!("CARGO_PKG_VERSION"), '"'), &format!("{version:?}"), 1),
        )
        .unwrap();
    }
}

#[test]
fn a_nightly_sweep_keeps_its_counts_and_says_which_version_made_them() {
    let directory = stored("raft-without-failures");
    let sweep = "sweep --for 0s --coverage --resume";
    directory
        .run(&format!("{sweep} --jobs 1"))
        .expect(0, "Seaworthy 0.1.7 saved this progress")
        .expect(0, "cannot tell whether it has changed")
        .expect(0, "ok: 4 runs, 4 distinct; 3 runs by Seaworthy 0.1.7");
    let (_, summary) = resume(&directory, sweep, 0);
    assert_eq!([&summary["runs"], &summary["distinct_fingerprints"]], [5, 5]);
    assert_eq!(summary["earlier_versions"], json!({"0.1.7": 3}));
    directory.run("sweep --coverage --resume").expect(2, "--resume needs --for too");
}

#[test]
fn a_sweep_with_mutants_keeps_its_counts() {
    let (_, summary) = resume(&stored_by("0.2.0", "raft-with-mutants"), "sweep --for 0s --resume", 0);
    assert_eq!((&summary["runs"], &summary["earlier_versions"]), (&json!(4), &json!({"0.2.0": 3})));
}

#[test]
fn a_finished_sweep_prints_its_result_again() {
    let directory = stored("raft-without-failures");
    directory
        .run("sweep clocks --runs 4 --resume")
        .expect(0, "already complete")
        .expect(0, "ok: 4 runs, 4 distinct; 4 runs by Seaworthy 0.1.7");
    stored("raft-with-failures")
        .run("sweep message-orders --inject vote_not_persisted --for 1h --max-failures 1 --resume")
        .expect(1, "already complete")
        .expect(1, "persist_before_send.vote-155b7c69")
        .expect(1, "Seaworthy 0.1.7 found this");
}

#[test]
fn the_rest_of_a_sweep_uses_the_other_seeds_and_explains_a_cause_with_a_new_run() {
    let directory = stored("raft-with-failures");
    let (seeds, summary) = resume(&directory, FOLDER_SWEEP, 1);
    assert_eq!(seeds, [2, 2, 3, 3]);
    assert_eq!(column(&summary["failures"], "seed"), json!([0, 1, 2, 3]));
    assert_eq!([&summary["runs"], &summary["planned"], &summary["ok"]], [8, 8, 4]);
    let [cause] = &summary["causes"].as_array().unwrap()[..] else { panic!("{summary}") };
    assert!(cause["id"] == CAUSE && cause["earlier_version"].is_null(), "{cause}");
    assert!(2 <= cause["failures"][0].as_u64().unwrap() && cause["explanation"].is_string(), "{cause}");
    assert_eq!(resume(&directory, FOLDER_SWEEP, 1), (Vec::new(), summary));
}

#[test]
fn a_failure_stays_although_its_seed_now_passes() {
    let directory = stored("raft-with-failures");
    directory.replace("tests/failing.json", "1000000", "1");
    for _ in 0..2 {
        let (_, summary) = resume(&directory, FOLDER_SWEEP, 1);
        assert_eq!([&summary["runs"], &summary["ok"], &summary["expectations"]], [8, 6, 2]);
        assert_eq!([&summary["causes"][0]["id"], &summary["causes"][0]["earlier_version"]], [CAUSE, "0.1.7"]);
        let folder = summary["failures"][0]["artifact"].as_str().unwrap();
        directory.run(&format!("replay {folder}")).expect(1, "same missed expectation");
    }
}

#[test]
fn a_scenario_that_is_gone_keeps_its_failures_through_a_second_upgrade() {
    let directory = stored("raft-with-failures");
    fs::remove_file(directory.path("tests/failing.json")).unwrap();
    assert_eq!(resume(&directory, &format!("{FOLDER_SWEEP} --for 0s"), 1).0, [2]);
    pretend_upgrade_from(&directory, "0.1.8");
    fs::copy(directory.path("tests/calm.json"), directory.path("tests/added.json")).unwrap();
    let (seeds, summary) = resume(&directory, FOLDER_SWEEP, 1);
    assert_eq!(seeds, [0, 3, 1, 2, 3]);
    assert_eq!(summary["earlier_versions"], json!({"0.1.7": 4, "0.1.8": 1}));
    assert_eq!(column(&summary["scenarios"], "runs"), json!([4, 4, 2]));
    assert_eq!(column(&summary["failures"], "cause_id"), json!([CAUSE, CAUSE]));
    for (format, text) in [("github", "::error"), ("junit", "<failure"), ("human --html page.html", CAUSE)] {
        directory.run(&format!("{FOLDER_SWEEP} --format {format}")).expect(1, text);
    }
}

#[test]
fn forgetting_to_resume_keeps_the_progress() {
    let directory = stored("raft-with-failures");
    directory
        .run("sweep tests --seeds 4 --for 0s --jobs 1")
        .expect(0, "kept the progress of an earlier sweep");
    assert_eq!(resume(&directory, FOLDER_SWEEP, 1).0, [2, 2, 3, 3]);
}

/// The release stopped the first two shards, and never started the third.
#[test]
fn resumed_shards_merge_with_a_new_one() {
    for (has_failing, runs, failed_seeds) in
        [(true, 18, json!([0, 1, 2, 3, 4, 5, 6, 7, 8])), (false, 12, json!([0, 1, 4]))]
    {
        let directory = stored("shards");
        if !has_failing {
            fs::remove_file(directory.path("tests/failing.json")).unwrap();
        }
        for shard in [3, 2, 1] {
            let sweep = format!("sweep tests --seeds 9 --shard {shard}/3 --resume --format json --jobs 1");
            // The time limit is part of the plan, and a resumed shard remembers it.
            if shard == 3 {
                directory.run(&format!("{sweep} --for 0s"));
            } else {
                directory.run("merge 1.json 2.json 3.json").expect(2, "repeat its command with --resume");
            }
            fs::write(directory.path(&format!("{shard}.json")), directory.run(&sweep).stdout).unwrap();
        }
        let (code, merged) = outcome(&directory.run("merge 1.json 2.json 3.json --format json"));
        assert_eq!((code, &merged["earlier_versions"]), (1, &json!({"0.1.7": 6})));
        assert_eq!([&merged["runs"], &merged["planned"]], [runs, runs]);
        assert_eq!(column(&merged["failures"], "seed"), failed_seeds);
        assert_eq!(merged["causes"][0]["earlier_version"].is_null(), has_failing);
    }
}

#[test]
fn a_suspect_keeps_its_saved_run_although_its_seed_no_longer_shows_it() {
    require!(linux_host);
    let directory = stored("server");
    directory.replace("restart.json", r#""kill": [1]"#, r#""pause": 1"#);
    directory.replace("restart.json", r#""restart": [1]"#, r#""resume": 1"#);
    let sweep = "sweep restart.json --seeds 4 --resume --fail-on-suspects";
    let (seeds, summary) = resume(&directory, sweep, 1);
    assert_eq!((seeds, &summary["suspects"][0]["runs"]), (vec![2, 3], &json!(2)));
    let folder = summary["suspects"][0]["artifact"].as_str().unwrap();
    directory.run(&format!("replay {folder}")).expect(1, "KeyError");
    fs::remove_dir_all(directory.path(folder)).unwrap();
    directory.run(sweep).expect(1, "Seaworthy 0.1.7 made it, and this version does not repeat it");
}

#[test]
fn a_sweep_with_the_former_branch_flag_goes_on_without_it() {
    require!(linux_host);
    let directory = stored("server");
    let sweep = "sweep walk --coverage --runs 30 --resume";
    assert_eq!(resume(&directory, &format!("{sweep} --for 0s"), 3).0, [3]);
    let (seeds, summary) = resume(&directory, sweep, 3);
    assert!(seeds.len() == 26 && seeds.iter().all(|seed| 3 <= *seed), "{seeds:?}");
    assert_eq!((&summary["runs"], &summary["earlier_versions"]), (&json!(30), &json!({"0.1.7": 3})));
    assert!(summary["code"]["programs"][0].is_object(), "{summary}");
}

#[test]
fn a_changed_server_is_still_refused() {
    require!(linux_host);
    let directory = stored("server");
    directory.replace("seaworthy.toml", "start =", "start  =");
    directory.run("sweep restart.json --seeds 4 --resume").expect(2, "changed files: seaworthy.toml\n");
}
