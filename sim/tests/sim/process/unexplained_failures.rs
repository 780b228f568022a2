//! A fault excuses only the failures that it explains, and a program's own report of a bug is believed.

use super::services::{services, timeline};
use super::system_files::{system, write_scenario};
use crate::test_directory::{TestDirectory, json};
use std::fs;

const RUNS: &str = "echo always true it runs >/proc/seaworthy";
const PAUSE: [(u64, &str); 2] = [(1, r#""pause": 1"#), (2, r#""resume": 1"#)];
const FULL_DISK: [(u64, &str); 2] = [(1, r#""fill_disk": 2"#), (4, r#""free_disk": 2"#)];
const STOP: [(u64, &str); 2] = [(3, r#""stop": 1"#), (4, r#""restart": 1"#)];

/// The headline of the only suspect of a run without a violation. It is empty if there is no suspect.
fn suspect(directory: &TestDirectory, fields: &str) -> String {
    write_scenario(directory, fields);
    let result = json(&directory.run("run x.json --format json").stdout);
    assert!(result["violation"].is_null() && result["suspects"][1].is_null(), "{result}");
    result["suspects"][0]["headline"].as_str().unwrap_or_default().to_owned()
}

/// A service beside a database, which tries to write after 3 s, prints `output`, and then runs `end`. It does so only once.
fn service(output: &str, end: &str) -> TestDirectory {
    let start = format!(
        "{RUNS}; if mkdir /data/ran 2>/dev/null; then sleep 3; seq 999 >/data/file 2>/dev/null || :; echo \"$(cat output)\" >&2; {end}; fi; exec sleep 1d"
    );
    let directory = services("", &[("db", ""), ("api", &format!("restart = 'always'\nstart = '{start}'"))]);
    fs::write(directory.path("output"), output).unwrap();
    directory
}

#[test]
fn a_panic_is_a_suspect_unless_a_call_has_just_failed_and_an_assertion_must_name_its_error() {
    require!(linux_host);
    for (message, actions, is_excused) in [
        ("the order is cancelled", PAUSE, false),
        ("Connection reset by peer", PAUSE, false),
        ("No space left on device", PAUSE, false),
        ("the order cannot be kept", FULL_DISK, true),
        ("assertion failed: balance >= 0", FULL_DISK, false),
        ("assertion failed: Connection refused", FULL_DISK, false),
        ("assertion failed: errno != ENOSPC", FULL_DISK, true),
    ] {
        let panic = format!("thread 'main' panicked at src/a.rs:3:5:\n{message}");
        for end in ["exit 101", "true"] {
            let headline = suspect(&service(&panic, end), &timeline(2, &actions));
            assert_eq!(headline.contains(message), !is_excused, "{message}, {end}: {headline}");
            assert_eq!(headline.is_empty(), is_excused, "{message}, {end}: {headline}");
        }
    }
}

#[test]
fn an_error_exit_under_a_supervisor_is_a_suspect_unless_a_call_has_just_failed() {
    require!(linux_host);
    let refused = "bash -c \": </dev/tcp/10.0.0.1/9\" 2>/dev/null";
    for (line, end, is_suspect) in [
        ("the order is gone", "exit 1".to_owned(), true),
        ("the order is gone", "exit 0".to_owned(), false),
        ("the order is gone", format!("{refused} || exit 1"), false),
        ("the order is gone", format!("{refused} || sleep 3; exit 1"), true),
        ("Connection refused", format!("{refused} || sleep 3; exit 1"), false),
        ("ERROR AssertionError: no", format!("{refused} || exit 1"), true),
    ] {
        assert_eq!(!suspect(&service(line, &end), &timeline(2, &[])).is_empty(), is_suspect, "{line}, {end}");
    }
}

#[test]
fn a_finding_of_a_sanitizer_fails_the_run_wherever_it_is_written() {
    require!(linux_host);
    let finding = "echo \"a.c:9:10: runtime error: index 4 out of bounds\"";
    for (command, code) in [
        (finding.to_owned(), 1),
        (format!("{finding} >/data/ubsan.$$"), 1),
        (format!("{finding} >/data/upload"), 0),
    ] {
        let directory = system(&format!("start = '{RUNS}; {command}; exec sleep 1d'"));
        write_scenario(&directory, r#""timeline": []"#);
        directory
            .run("run x.json")
            .expect(code, if code == 1 { "index 4 out of bounds (a.c:9)" } else { "" });
    }
}

#[test]
fn a_stop_is_judged_by_its_own_signal_and_grace_period() {
    require!(linux_host);
    for (keys, handler, headline) in [
        ("stop_signal = 'SIGUSR1'", "", ""),
        ("stop_signal = 'SIGABRT'", "", ""),
        ("", "", ""),
        ("", "trap \"exit 138\" TERM;", "failed to stop cleanly after SIGTERM: exit code 138"),
        ("", "trap \"echo write: Broken pipe; exit 1\" TERM;", ""),
        ("stop_grace_period = '2m'", "trap \"sleep 100; exit 0\" TERM;", ""),
        (
            "stop_grace_period = '10s'",
            "trap \"sleep 20; exit 0\" TERM;",
            "was still running 10s after SIGTERM",
        ),
    ] {
        let start = format!(
            "{keys}\nstart = '{handler} {RUNS}; : >/run/up; sleep 1d & wait'\nready = 'test -e /run/up'"
        );
        for directory in [system(&start), services("", &[("api", &start)])] {
            let found = suspect(&directory, &timeline(1, &STOP));
            assert!(found.contains(headline) && found.is_empty() == headline.is_empty(), "{keys}: {found}");
        }
    }
}
