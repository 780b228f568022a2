//! Runs that are too long, or too many at once, for the memory or the time that a command has.

use crate::test_directory::TestDirectory;
use std::fs;

fn with_scenario(fields: &str) -> TestDirectory {
    let directory = TestDirectory::new();
    fs::write(directory.path("a.json"), format!(r#"{{"name": "a", "claim": "It holds.", {fields}}}"#))
        .unwrap();
    directory
}

/// Its run misses an expectation after some 12,000 steps.
fn with_long_failure() -> TestDirectory {
    with_scenario(
        r#""duration": "15s", "workload": {"clients": 4}, "expect": [{"that": {"elections_at_least": 1000}}]"#,
    )
}

/// A limit on the size of files kills the process when it saves the recording.
#[test]
fn a_long_failure_is_saved_before_its_recording() {
    require!(bash);
    for command in ["run a.json", "sweep a.json --seeds 1"] {
        let directory = with_long_failure();
        let killed = directory.shell(&format!("ulimit -c 0 -f 16; seaworthy {command} || true"));
        assert!(killed.text().contains("seed 0"), "{command}: {}", killed.text());
        let saved = directory.shell("ls seaworthy.out/*/").stdout;
        assert!(saved.contains("scenario.json") && !saved.contains("trace"), "{command}: {saved}");
        directory.run("replay -q").expect(1, "same fingerprint");
    }
}

#[test]
fn the_verdict_of_a_long_failure_comes_before_its_trace() {
    require!(bash);
    let directory = with_long_failure();
    for command in ["run", "replay"] {
        let text =
            directory.shell(&format!("seaworthy {command} a.json --seed 0 --trace --until 1s 2>&1")).stdout;
        let [verdict, trace] = ["seed 0 · ", "⇨ leader"].map(|part| text.find(part).expect(part));
        assert!(verdict < trace, "{command}: {text}");
    }
}

#[test]
fn a_long_failure_has_one_verdict_and_an_explanation() {
    let directory = with_long_failure();
    for command in ["run a.json", "replay"] {
        let stdout = directory.run(command).expect(1, "At the end:").stdout;
        assert_eq!(stdout.matches("seed 0 · ").count(), 1, "{command}: {stdout}");
    }
}

#[test]
fn a_timeout_of_microseconds_is_refused_unless_the_network_is_as_fast() {
    let workload = r#""duration": "10ms", "workload": {"attempt_timeout": "50us"}"#;
    with_scenario(workload).run("run a.json").expect(2, "E0218");
    let fast =
        with_scenario(&format!(r#"{workload}, "network": {{"client_latency": {{"constant": "10us"}}}}"#));
    assert!(!fast.run("run a.json").text().contains("E0218"));
}

#[test]
#[cfg(unix)]
fn a_sweep_uses_fewer_threads_if_the_address_space_is_limited() {
    require!(linux);
    require!(bash);
    let sweep = "ulimit -v 2000000; seaworthy sweep calm.json --seeds 200 --jobs 200";
    TestDirectory::new().shell(sweep).expect(0, "using --jobs 7");
}

/// Without the time limit, the run would end at its limit of steps, and count as undecided.
#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_sweep_stops_a_run_that_outlasts_its_time_limit() {
    let directory = with_scenario(r#""duration": "20h", "workload": {"clients": 4}"#);
    directory.run("sweep a.json --for 1ms --jobs 1").expect(4, "stopped without a verdict");
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_long_result_is_not_recorded_after_the_budget() {
    let directory = with_scenario(
        r#""duration": "130s", "workload": {"clients": 4}, "expect": [{"that": {"elections_at_least": 1000}}]"#,
    );
    let result =
        directory.run("shrink a.json --seed 0 --budget 1ns").expect(0, "replay it to see its report");
    assert!(result.stdout.contains("130s") && result.stderr.contains("Replay:"), "{}", result.text());
}
