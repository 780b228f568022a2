//! Each case prints the same on the host as on real Linux, and ends in the same way.

use crate::simulator::{Host, run};
use crate::{compile, hazard};
use serde_json::json;
use std::process::Command;

fn lines_on_linux(command: &str) -> Vec<String> {
    let folder = tempfile::tempdir().expect("a folder can be made");
    let output = Command::new("sh").args(["-c", command]).current_dir(&folder).output().expect("`sh` runs");
    String::from_utf8_lossy(&output.stdout).lines().map(String::from).collect()
}

fn compare(name: &str) {
    compare_in_rounds(name, 1);
}

fn compare_in_rounds(name: &str, rounds: usize) {
    for program in [compile(name, &[]), compile(name, &["-static"])] {
        let cases = lines_on_linux(&format!("'{program}'"));
        assert!(!cases.is_empty());
        for case in cases {
            // The shell's own words about a signal go nowhere.
            let mut command = "exec 2>/dev/null; set +e; ulimit -c 0".to_owned();
            for round in 0..rounds {
                command += &format!(
                    "; ROUND={round} '{program}' {case} {}; echo status $?",
                    "x".repeat(2 * (rounds - 1) - round)
                );
            }
            let expected = lines_on_linux(&command);
            for seed in 1..=3 {
                let run = run(&command, seed);
                // The host adds the stack of a crash to the log.
                let printed =
                    run.log.iter().filter(|line| !line.starts_with("    ") && !line.contains("killed by"));
                assert_eq!(
                    Vec::from_iter(printed.cloned()),
                    expected,
                    "{program} {case}, seed {seed}: {}",
                    run.last
                );
            }
        }
    }
}

#[test]
fn threads() {
    compare("threads");
}

#[test]
fn processes() {
    compare("processes");
}

#[test]
fn signals_and_clocks() {
    compare("signals");
}

#[test]
fn memory() {
    compare("memory");
}

#[test]
fn a_program_that_starts_again_finds_nothing_of_its_last_start() {
    compare_in_rounds("reuse", 6);
}

#[test]
fn a_program_is_linked_again_only_if_a_library_can_have_changed() {
    let snapshots_used = |variables: &str| {
        let command = format!("for round in 1 2 3 4 5; do {variables} /bin/true; done");
        let log = Host::start(&command, 1, &[("SEAWORTHY_TRACE_CALLS", "1")]).finish().log;
        log.iter().filter(|line| line.contains("goes on after the dynamic linker")).count()
    };
    assert_eq!(["KEY=$round", "LD_LIBRARY_PATH=/usr"].map(snapshots_used), [3; 2]);
    let changeable = ["/tmp", "/data/lib", ".", "/proc/self/cwd", "/usr/$round", "/usr LD_PRELOAD=/missing"];
    assert_eq!(changeable.map(|path| snapshots_used(&format!("LD_LIBRARY_PATH={path}"))), [0; 6]);
}

#[test]
fn files() {
    compare("files");
}

/// Only root can make the comparison, so its result is stored. With root, the test checks that too.
#[test]
fn users() {
    let program = compile("users", &[]);
    let command = format!(
        "chmod 755 .; for case in $('{program}'); do mkdir $case; (cd $case; '{program}' $case); done"
    );
    let expected = Vec::from_iter(include_str!("programs/users.txt").lines());
    let keys = format!(
        "user = 'root'\nworking_dir = '/data'\nguarantee = 'linearizability'\nstart = {}",
        json!(command)
    );
    assert_eq!(Host::of_file(&keys, 1, json!({})).finish().log, expected);
    if rustix::process::geteuid().is_root() {
        assert_eq!(lines_on_linux(&command), expected);
    }
}

#[test]
fn descriptors() {
    compare("descriptors");
}

#[test]
fn sockets() {
    compare("sockets");
}

#[test]
fn a_script_gets_its_interpreter() {
    let command = r"set +e; printf '#! /bin/echo  a  b \n' > one; printf '#!./one\n' > two; printf '#!./loop\n' > loop
                    chmod +x one two loop; ./two c; ./loop 2>/dev/null; echo $?";
    assert_eq!(run(command, 1).log, lines_on_linux(command));
}

/// A test must not set the real clock, so the lines are those that timerfd_create(2) describes.
#[test]
fn a_change_of_the_clock_cancels_a_timer_that_asks_for_that() {
    let mut host = Host::start(&hazard("wait_for_a_change_of_the_clock"), 1, &[]);
    host.receive();
    while host.run.last["deadline"].as_u64() < Some(1_000_000) && host.answer() {
        host.receive();
    }
    host.send(json!({"type": "events", "events": [{"type": "wall_clock", "offset": 5_000_000}]}));
    assert_eq!(host.finish().log, ["read: ECANCELED", "read: 8"]);
}

#[test]
fn a_pause_interrupts_the_same_calls_as_a_stop_signal() {
    let program = compile("pauses", &[]);
    for case in lines_on_linux(&format!("'{program}'")) {
        let mut host = Host::start(&format!("exec '{program}' {case} on-host"), 1, &[]);
        host.receive();
        while host.run.last["deadline"].as_u64() < Some(100_000) && host.answer() {
            host.receive();
        }
        host.now += 50_000;
        host.send(json!({"type": "events", "events": [{"type": "continued"}]}));
        let expected = lines_on_linux(&format!("'{program}' {case}"));
        assert_eq!(expected[0].ends_with(": EINTR"), case.starts_with("fails_"), "{case}: {expected:?}");
        assert_eq!(host.finish().log, expected, "{case}");
    }
}
