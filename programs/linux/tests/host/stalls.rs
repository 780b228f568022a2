//! A stall shows a race, and changes nothing else.

use crate::compile;
use crate::simulator::{Host, Run, run};
use std::sync::LazyLock;

static RACES: LazyLock<String> = LazyLock::new(|| compile("races", &["-g"]));

fn stalled(command: &str, seed: u64) -> Run {
    Host::with_stalls(command, seed).finish()
}

/// The first run that prints `lost`. It must repeat, and pass without its stalls.
fn losing_run(command: &str) -> Run {
    let mut runs = (1..=100).map(|seed| (seed, stalled(command, seed)));
    let (seed, found) = runs.find(|(_, run)| run.log != ["right"]).unwrap_or_else(|| panic!("{command}"));
    assert_eq!(found.log, ["lost"], "{command}: {found:?}");
    assert_eq!(stalled(command, seed), found, "{command}");
    assert_eq!(run(command, seed).log, ["right"], "{command}");
    found
}

#[test]
fn a_race_shows_with_its_function_and_line() {
    let found = losing_run(&format!("exec '{}' lost_update", *RACES));
    let is_in_race = |note: &String| {
        let is_there = |line| note.ends_with(&format!(" add (races.c:{line})"));
        note.starts_with("a thread stalls for ") && (19..=20).any(is_there)
    };
    assert!(found.notes.iter().any(is_in_race), "{:?}", found.notes);
}

#[test]
fn a_race_shows_in_any_thread_process_and_library() {
    let library = compile("races", &["-shared", "-fPIC"]);
    for case in ["lock_order", "late_update", "in_a_child", "between_processes", "in_a_library"] {
        losing_run(&format!("'{}' {case} '{library}'", *RACES));
    }
}

#[test]
fn a_race_shows_in_a_static_program_without_symbols() {
    losing_run(&format!("exec '{}' lost_update", compile("races", &["-static", "-s"])));
}

#[test]
fn a_program_computes_the_same_with_breakpoints() {
    let program = compile("own_code", &[]);
    let has_keys = std::fs::read_to_string("/proc/cpuinfo").expect("Linux has it").contains(" ospke");
    let cases = run(&format!("exec '{program}'"), 1).log;
    assert_eq!(cases.len(), 8);
    for case in cases {
        let command = format!("exec '{program}' {case}");
        let expected = run(&command, 1).log;
        let runs = [1, 2, 3].map(|seed| stalled(&command, seed));
        assert!(20 <= expected.len() && runs.iter().any(|run| !run.notes.is_empty()), "{case}: {runs:?}");
        // Only protection keys can hide a breakpoint from a load. Without them, the program must still end.
        let is_same = |run: &Run| match has_keys || case != "reads_its_code" {
            true => run.log == expected,
            false => run.log.len() == expected.len(),
        };
        assert!(runs.iter().all(is_same), "{case}: {expected:?} {runs:?}");
    }
}

#[test]
fn a_copy_has_the_breakpoints_of_its_original() {
    // Of two processes with breakpoints, one is forked, and the other is built from its image.
    let command = format!("'{0}' in_a_child | '{0}' lock_order", *RACES);
    let expected = stalled(&command, 2);
    let mut host = Host::with_stalls(&command, 2);
    host.receive();
    while host.run.notes.is_empty() && host.answer() {
        host.receive();
    }
    assert!(host.run.notes.len() + 4 < expected.notes.len(), "{expected:?}");
    for mut host in [host.copy().expect("it can be copied"), host] {
        assert!(host.answer());
        assert_eq!(host.finish(), expected);
    }
}

#[test]
fn the_firings_of_a_short_program_outlast_its_first_stalls() {
    const TIMEOUT_MICROS: u64 = 2_000_000;
    let stalls = |run: &Run| run.notes.iter().filter(|note| note.starts_with("a thread stalls")).count();
    let stalls_late = |seed| {
        let mut host = Host::with_stalls(&format!("exec '{}' lock_order", *RACES), seed);
        host.receive();
        while stalls(&host.run) == 0 && host.answer() {
            host.receive();
        }
        host.steps = None;
        let deadline = host.now + TIMEOUT_MICROS;
        while host.answer() {
            let before = stalls(&host.run);
            host.receive();
            if deadline < host.now && before < stalls(&host.run) {
                return true;
            }
        }
        false
    };
    assert!((1..=20).any(stalls_late));
}

#[test]
fn a_process_that_shares_no_memory_never_stalls() {
    let found = stalled("for count in 1 2 3; do sleep 0.1; done; echo done", 1);
    assert_eq!((found.log, found.notes), (vec!["done".to_owned()], Vec::new()));
}
