//! A system that ends its process loses neither that run nor the failures before it.

use seaworthy_test_support::skip;
use std::process::Command;
use tempfile::TempDir;

/// A folder with a scenario for each behaviour of `crashing_system.rs`.
fn folder() -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (nodes, name) in (1..).zip(["calm", "panic", "abort", "overflow", "exit", "segfault"]) {
        let text = format!(
            r#"{{"name": "{name}", "claim": "It holds.", "cluster": {{"nodes": {nodes}}}, "liveness": {{"check": false}}}}"#
        );
        std::fs::write(folder.path().join(format!("{name}.json")), text).unwrap();
    }
    folder
}

/// Reports the test as skipped if this shell is missing, as it is on Windows.
fn lacks(shell: &str) -> bool {
    let is_present = cfg!(unix) && Command::new(shell).args(["-c", "true"]).status().is_ok();
    if !is_present {
        skip::needs(&format!("Unix and {shell}"));
    }
    !is_present
}

/// The exit code and the standard output of a line of the shell, in which `"$0"` is the program.
fn shell(folder: &TempDir, line: &str) -> (Option<i32>, String) {
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("ulimit -c 0; exec {line}"), env!("CARGO_BIN_EXE_crashing-system")]);
    let output = shell.env_clear().env("PATH", "/usr/bin:/bin").current_dir(folder).output().unwrap();
    (output.status.code(), String::from_utf8(output.stdout).unwrap())
}

#[test]
fn a_sweep_names_the_run_that_crashed_and_the_failure_before_it() {
    if lacks("sh") {
        return;
    }
    let folder = folder();
    for (name, end) in
        [("abort", "SIGABRT"), ("overflow", "SIGABRT"), ("exit", "exit status: 0"), ("segfault", "SIGSEGV")]
    {
        let (code, text) = shell(
            &folder,
            &format!(r#""$0" sweep panic.json calm.json {name}.json --seeds 7..8 -q --jobs 1"#),
        );
        assert_eq!((code, text.matches("panic seed 7: VIOLATION no_panic").count()), (Some(1), 1), "{text}");
        let (_, crash) = text.split_once(&format!("{name}.json seed 7: CRASH")).expect(&text);
        let (code, again) =
            shell(&folder, crash.lines().find_map(|line| line.strip_prefix("Replay:")).unwrap());
        assert!(code == Some(1) && crash.contains(end) && again.contains(end), "{text}{again}");
    }
}

#[test]
fn with_several_jobs_only_runs_that_crash_are_named() {
    if lacks("sh") {
        return;
    }
    let (code, text) =
        shell(&folder(), r#""$0" sweep calm.json abort.json --seeds 50 --jobs 8 --format json"#);
    assert!(code == Some(1) && !text.is_empty());
    for line in text.lines() {
        assert_eq!(serde_json::from_str::<serde_json::Value>(line).unwrap()["argument"], "abort.json");
    }
}

#[test]
fn a_scenario_that_no_argument_selects_is_saved() {
    if lacks("sh") {
        return;
    }
    for command in ["run - <abort.json", "shrink abort.json", "keep abort.json"] {
        let folder = folder();
        let (_, text) = shell(&folder, &format!(r#""$0" {command} --seed 3 2>&1"#));
        let (_, again) =
            shell(&folder, text.lines().find_map(|line| line.strip_prefix("Replay:")).expect(&text));
        assert!(text.contains("abort seed 3: CRASH") && again.contains("seed 3: CRASH"), "{text}{again}");
    }
}

#[test]
fn without_a_crash_the_second_process_changes_nothing() {
    if lacks("sh") {
        return;
    }
    let folder = folder();
    for name in ["calm", "panic", "missing"] {
        let run = |prefix| shell(&folder, &format!(r#"{prefix} "$0" run {name}.json 2>&1"#));
        assert_eq!(run(""), run("env SEAWORTHY_SINGLE_PROCESS=1"));
    }
}

#[test]
fn a_signal_of_a_limit_or_a_scheduler_blames_no_run() {
    if lacks("sh") {
        return;
    }
    let folder = folder();
    for signal in ["XCPU", "XFSZ", "USR1", "ALRM"] {
        let (code, text) = shell(&folder, &format!(r#"env SIGNAL={signal} "$0" run segfault.json"#));
        assert!(
            Some(128) < code && text.contains("INTERRUPTED") && !text.contains("CRASH"),
            "{signal}: {text}"
        );
    }
}

#[test]
fn an_ignored_sigchld_changes_nothing() {
    if lacks("bash") {
        return;
    }
    let folder = folder();
    for name in ["calm", "abort"] {
        // Other shells do not pass it on.
        let run = |trap| shell(&folder, &format!(r#"bash -c '{trap} exec "$0" run {name}.json 2>&1' "$0""#));
        assert_eq!(run(r#"trap "" CHLD;"#), run(""));
    }
}

#[test]
fn a_test_names_the_run_that_crashed() {
    if lacks("sh") {
        return;
    }
    let folder = folder();
    // On two threads, either seed may be the first to crash.
    let (_, text) = shell(&folder, r#"env SEAWORTHY_JOBS=2 "$0" test overflow.json 2>&1"#);
    assert!([7, 8].iter().any(|seed| text.contains(&format!("overflow seed {seed}: CRASH"))), "{text}");
    let (_, text) = shell(&folder, r#"env SEAWORTHY_JOBS=1 "$0" test overflow.json 2>&1"#);
    assert!(
        text.contains("overflow seed 7: CRASH") && text.ends_with("SEAWORTHY_SEED=7 cargo test\n"),
        "{text}"
    );
    let (code, text) = shell(&folder, r#""$0" test calm.json 2>&1"#);
    let (note, rest) = text.split_once("\nwarning: no answer was checked: ").expect(&text);
    assert_eq!((code, rest.lines().count()), (Some(0), 2), "{text}");
    assert!(note.starts_with("note: crashing: checks that this system does not get:"), "{text}");
    assert!(note.contains("\n  - election_safety: ") && rest.contains("\nnever judged: "), "{text}");
}

#[test]
fn a_crash_while_a_generator_observes_the_system_can_be_replayed() {
    if lacks("sh") {
        return;
    }
    let folder = folder();
    let (code, text) = shell(&folder, r#""$0" sweep late-messages --seeds 1 -q --jobs 1"#);
    assert_eq!(code, Some(1), "{text}");
    let replay = text.lines().find_map(|line| line.strip_prefix("Replay:")).expect(&text);
    let (code, again) = shell(&folder, replay);
    assert!(code == Some(1) && again.contains("CRASH"), "{text}{again}");
}
