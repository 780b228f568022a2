//! What the host cannot do, it says.

use crate::simulator::{Host, run};
use crate::{compile, hazard};
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

#[test]
fn a_crash_shows_its_signal_and_its_functions() {
    let log = run(&hazard("crash"), 1).log;
    assert!(log[0].ends_with("hazards was killed by SIGSEGV, writing the address 0x8"), "{log:#?}");
    for (line, function) in log[1..5].iter().zip(["write_through", "pass_a_bad_pointer", "crash", "main"]) {
        assert!(line.starts_with(&format!("    at {function} (hazards+0x")), "{log:#?}");
    }
}

#[test]
fn a_stack_goes_on_through_a_handler() {
    let log = run(&hazard("crash_with_handler"), 1).log.join("\n");
    let places = [
        "killed by SIGABRT",
        "at abort_in_handler",
        "in the handler of a signal",
        "at write_through",
        "at main",
    ];
    let places = places.map(|text| log.find(text));
    assert!(places[0].is_some() && places.is_sorted(), "{log}");
}

#[test]
fn a_missing_call_ends_the_run_undecided() {
    let run = run(&hazard("missing_call"), 1);
    let text = run.last["unsupported"].as_str().expect("the run is undecided");
    assert!(text.contains("`lookup_dcookie`") && text.contains("at missing_call"), "{text}");
    assert_eq!(run.log, [""; 0]);
}

#[test]
fn a_call_that_programs_do_without_is_counted() {
    let run = run(&hazard("call_that_programs_do_without"), 1);
    assert!(run.log[0].ends_with("ENOSYS"), "{run:?}");
    assert!(run.marks.contains(&"a program did without `get_mempolicy`".to_owned()), "{run:?}");
}

#[test]
fn what_differs_from_linux_has_a_mark() {
    let run = run(&hazard("differences_with_a_mark"), 1);
    assert!(run.log[0].ends_with("EOPNOTSUPP"), "{run:?}");
    for what in [
        "TCP_CORK",
        "TCP_DEFER_ACCEPT",
        "extended attributes",
        "pseudo-terminals",
        "resident size",
        "allocation",
        "RLIMIT_CPU",
    ] {
        assert!(run.marks.iter().any(|mark| mark.contains(what)), "{what}: {run:?}");
    }
}

#[test]
fn a_spin_loop_that_depends_on_its_count_never_goes_on_and_names_its_place() {
    let mut host = Host::start(&hazard("spin_that_tests_its_counter"), 1, &[]);
    let pid = host.process.id().to_string();
    let errors = host.process.stderr.take().expect("it is a pipe");
    // The host ignores the question while its kernel runs.
    let script = "while kill -WINCH $0; do sleep 0.1; done";
    let mut asker =
        Command::new("sh").args(["-c", script, &pid]).stderr(Stdio::null()).spawn().expect("`sh` runs");
    let mut places = BufReader::new(errors).lines().map(|line| line.expect("the host prints text"));
    assert_eq!(
        places
            .by_ref()
            .filter(|line| line.starts_with("seaworthy: at spin_that_tests_its_counter"))
            .take(3)
            .count(),
        3
    );
    drop(host);
    asker.wait().expect("it ends with the host");
}

/// Each real process of a host holds its output open, so the end of that pipe shows that all are gone.
#[test]
fn no_process_is_left_when_the_simulator_or_the_host_is_killed() {
    for kills_host in [false, true] {
        let mut host = Host::start(&hazard("family"), 1, &[]);
        host.receive();
        while host.run.last["deadline"].as_u64() < Some(1_000_000) && host.answer() {
            host.receive();
        }
        assert!(host.answer());
        let errors = host.process.stderr.take().expect("it is a pipe");
        if kills_host {
            host.process.kill().expect("the host runs");
        } else {
            host.close_pipes();
        }
        assert_eq!(std::io::read_to_string(errors).expect("the pipe ends"), "");
    }
}

#[test]
fn a_machine_that_forbids_seccomp_gets_a_clear_error() {
    let line = Host::command_line("true");
    let output = Command::new(compile("without_seccomp", &[])).args(line).output().expect("it runs");
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(error.starts_with("error: this machine forbids the seccomp filter"), "{error}");
    assert!(error.contains("You can still test a protocol here"), "{error}");
    assert_eq!(output.status.code(), Some(2));
}

/// Starts a host under these options of `ulimit`, and greets it.
fn hello_under(limit: &str) -> std::process::Output {
    let script = format!(r#"ulimit {limit}; echo '{{"type":"hello"}}' | "$@""#);
    let mut shell = Command::new("sh");
    shell.env(seaworthy_wire::commands::HELLO_VARIABLE, r#"{"protocol":1}"#);
    shell.args(["-c", &script, "sh"]).args(Host::command_line("true")).output().expect("`sh` runs")
}

#[test]
fn an_unlimited_stack_leaves_the_programs_addresses_free() {
    let output = hello_under("-s \"$(ulimit -H -s)\"");
    assert!(String::from_utf8_lossy(&output.stdout).contains("\"protocol\":1"), "{output:?}");
}

#[test]
fn a_low_limit_on_addresses_is_named_along_with_one_that_works() {
    let output = hello_under("-v 16777216");
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(error.starts_with("error: `ulimit -v` allows 16777216 KiB"), "{error}");
    assert!(error.contains("`ulimit -v 20971520`"), "{error}");
    assert!(!error.contains("x86-64"), "{error}");
    assert_eq!(output.status.code(), Some(2));
    let output = hello_under("-v 20971520");
    assert!(String::from_utf8_lossy(&output.stdout).contains("\"protocol\":1"), "{output:?}");
}
