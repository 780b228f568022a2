//! A failure is saved, and `seaworthy replay` compares a new run with it.

use crate::test_directory::TestDirectory;
use seaworthy_sim::report::Verdict;
use std::fs;

#[test]
fn a_replay_explains_a_violation_that_the_scenario_expects() {
    let replayed = TestDirectory::new().run("replay injected/votes-twice --seed 0");
    replayed.expect(0, "The conflicting steps (*) and the steps that led to them");
}

#[test]
fn a_failing_run_exits_with_1_and_is_saved_and_can_be_replayed() {
    let directory = TestDirectory::new();
    let result = directory.run("run failing.json --seed 7");
    assert_eq!(result.code, 1);
    assert!(result.stdout.starts_with("EXPECTATION missed: "), "{}", result.stdout);
    let artifact = directory.artifact();
    assert!(
        result.stdout.contains(&format!("Replay:  seaworthy replay {}\n", artifact.display())),
        "{}",
        result.stdout
    );
    let files = ["history.jsonl", "repro.txt", "result.json", "scenario.json", "trace.jsonl.zst"];
    for file in files {
        assert!(fs::metadata(directory.dir.path().join(&artifact).join(file)).unwrap().len() > 0, "{file}");
    }
    let replayed = directory.replay();
    assert_eq!(replayed.code, 1);
    assert!(replayed.stdout.ends_with("same missed expectation, same fingerprint\n"), "{}", replayed.stdout);
    let by_file = directory.run(&format!("replay {}/scenario.json", artifact.display()));
    assert_eq!((by_file.code, by_file.stdout), (1, replayed.stdout));
    let by_seed = directory.run("replay failing.json --seed 7");
    assert_eq!(by_seed.code, 1);
    assert!(by_seed.stdout.starts_with("EXPECTATION missed: "), "{}", by_seed.stdout);
}

#[test]
fn a_missed_expectation_is_known_by_what_it_asks_for() {
    let directory = TestDirectory::new();
    directory.run("run failing.json");
    directory.edit_artifact("result.json", r#""missed": "expected"#, r#""missed": "wanted"#);
    directory.replay().expect(1, "same missed expectation, same fingerprint");
    directory.edit_artifact("scenario.json", r#""400ms""#, r#""1ms""#);
    directory.replay().expect(1, "same missed expectation, but in a different run");
    directory.edit_artifact("scenario.json", r#"least": 1000000"#, r#"least": 999"#);
    directory.replay().expect(1, "different failure");
}

#[test]
fn a_replay_reports_that_a_failure_is_fixed() {
    let directory = TestDirectory::new();
    directory.run("run failing.json");
    directory.edit_artifact("scenario.json", "\"elections_at_least\": 1000000", "\"elections_at_least\": 1");
    directory.edit_artifact("scenario.json", "\"400ms\"", "\"500ms\"");
    let result = directory.replay();
    assert_eq!(result.code, 0);
    assert!(result.stdout.contains("passes: this run has no missed expectation"), "{}", result.stdout);
}

#[test]
fn a_replay_reports_the_first_difference_between_the_traces() {
    let directory = TestDirectory::new();
    directory.run("run failing.json");
    directory.edit_artifact("scenario.json", "\"400ms\"", "\"500ms\"");
    let result = directory.replay();
    assert_eq!(result.code, 1);
    assert!(result.stdout.contains("same missed expectation, but in a different run"), "{}", result.stdout);
    let event = result.stdout.split("the traces first differ at event ").nth(1).unwrap();
    let event = event.split(':').next().unwrap().replace(',', "").parse::<u64>().unwrap();
    assert!(event > 10, "the traces are equal up to the crash at 400 ms, not to event {event}");
}

#[test]
fn a_replay_warns_about_a_run_of_another_version() {
    let directory = TestDirectory::new();
    directory.run("run failing.json");
    let version = format!("\"version\": \"{}\"", env!("CARGO_PKG_VERSION"));
    directory.edit_artifact("result.json", &version, "\"version\": \"0.0.9\"");
    let result = directory.replay();
    assert_eq!(result.code, 1);
    assert!(result.stderr.starts_with("warning: this run was saved by seaworthy 0.0.9"), "{}", result.stderr);
}

/// A test of the user's own can save a run that violates a property which only that test knows.
#[test]
fn a_replay_does_not_call_a_failure_fixed_that_it_cannot_judge() {
    let directory = TestDirectory::new();
    let scenario = seaworthy_sim::internal::built_in::load(&directory.path("calm.json")).unwrap();
    let (mut report, recording) = seaworthy_sim::internal::built_in::run_recorded(&scenario, 7);
    assert_eq!(report.verdict, Verdict::Ok);
    report.verdict = Verdict::Expectation;
    report.missed = Some(seaworthy_sim::report::Missed {
        text: "no account is overdrawn".into(),
        evidence: Box::default(),
    });
    seaworthy_sim::internal::artifact::write(
        &directory.path("seaworthy.out"),
        &scenario,
        &report,
        &recording,
    )
    .unwrap();
    let result = directory.replay();
    assert_eq!(result.code, 3);
    let expected = "not judged: it is the same run, but no account is overdrawn is not checked here: run the test that \
                    saved it again, with SEAWORTHY_SEED=7\n";
    assert!(result.stdout.ends_with(expected), "{}", result.stdout);

    directory.edit_artifact("result.json", "\"system\": \"seaworthy-core\"", "\"system\": \"raft-rs 0.7\"");
    for command in ["replay", "shrink", "keep"] {
        let result = directory.run(&format!("{command} {}", directory.artifact().display()));
        assert_eq!((result.code, result.stdout.as_str()), (2, ""), "{command}");
        let expected = "is a run of raft-rs 0.7, which this program does not contain";
        assert!(result.stderr.contains(expected), "{command}: {}", result.stderr);
    }
}
