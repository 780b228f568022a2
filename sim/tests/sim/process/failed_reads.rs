//! The fault `fail_read`, and the calls that a pause interrupts.

use super::machine::{results, script};
use super::system_files::{run, system, write_scenario};
use crate::test_directory::TestDirectory;
use std::collections::BTreeSet;
use std::fs;

const FAULT: &str = r#"{"file_fault": {"node": 1, "fault": "fail_read", "nth": 1}}"#;

fn reader(how: &str, keys: &str) -> TestDirectory {
    let directory = system(&format!("cluster_sizes = [1]\nstart = 'exec ./reader {how}'\n{keys}"));
    fs::write(directory.path("reader.c"), include_str!("failed_reads.c")).unwrap();
    directory.shell("cc reader.c -o reader").expect(0, "");
    directory
}

/// The fields of a scenario in which the first read after a restart fails.
fn failing_recovery() -> String {
    let events = [r#"{"kill": [1]}"#, FAULT, r#"{"restart": [1]}"#];
    let events =
        Vec::from_iter((1..).zip(events).map(|(at, action)| format!(r#"{{"at": "{at}s", "do": {action}}}"#)));
    format!(r#""duration": "20s", "timeline": [{}]"#, events.join(","))
}

#[test]
fn a_read_stops_before_the_bad_block_then_fails_once_and_then_succeeds() {
    require!(linux_host);
    let directory = reader("retry", "");
    let of_seed = |seed| {
        let mut reads = results(run(&directory, &failing_recovery(), &format!("--seed {seed}")));
        // When the faults end, the operator restarts the process.
        assert_eq!(reads.pop().unwrap(), "rest");
        reads.join(", ")
    };
    assert_eq!(
        Vec::from_iter(BTreeSet::from_iter((0..8).map(of_seed))),
        ["Input/output error, rest", "short, Input/output error, rest"]
    );
}

#[test]
fn a_server_may_give_up_after_a_failed_read_but_neither_crash_nor_drop_data() {
    require!(linux_host);
    for (how, code, text) in [
        ("exit", 0, "after a failed read"),
        ("assert", 3, "with an assertion that names no error of a failed call"),
        ("crash", 1, "has crashed after a failed read"),
        ("exit-late", 1, "more than 10s after the fault of its disk"),
        ("drop", 1, "Without the fault `fail_read`"),
    ] {
        let directory = reader(how, "");
        write_scenario(&directory, &failing_recovery());
        directory.run("run x.json").expect(code, text);
    }
}

#[test]
fn the_fault_spares_holes_and_files_in_memory_and_ends_with_the_other_faults() {
    require!(linux_host);
    let timeline = format!(r#""timeline": [{{"at": "500ms", "do": {FAULT}}}]"#);
    let prepare = "echo x >/data/file; echo x >/run/file; truncate -s 9000 /data/hole; sleep 1";
    let reads = "for file in /data/hole /run/file /data/file /data/file; do wc -l $file >/dev/null || echo = $file; done";
    assert_eq!(results(run(&script(&format!("{prepare}; {reads}")), &timeline, "")), ["/data/file"]);
    let late = script(&format!("{prepare}; sleep 2; {reads}; echo = done"));
    let trace = run(&late, &timeline, "").expect(4, "the fault at timeline[0] never happened").stdout;
    assert!(trace.contains("= done") && !trace.contains("= /data"), "{trace}");
}

#[test]
fn the_walk_fails_reads_unless_the_system_rules_out_io_errors() {
    require!(linux_host);
    let others = "'crash', 'fill_disk', 'kill_at', 'interrupt_start', 'stall', 'short_stall'";
    let sweep = "sweep walk --seeds 60 --jobs 1 --max-failures 1";
    reader("drop", &format!("unsupported_faults = [{others}]")).run(sweep).expect(1, "`fail_read`");
    let spared = reader("drop", "unsupported_faults = ['fail_sync']");
    run(&spared, &failing_recovery(), "").expect(2, "fail_read");
}

#[test]
fn a_pause_interrupts_a_wait_unless_the_scenario_turns_that_off() {
    require!(linux_host);
    let directory = system("start = './wait'");
    let source = r#"#include <err.h>
        #include <sys/epoll.h>
        int main(void) { if (epoll_wait(epoll_create1(0), &(struct epoll_event){}, 1, 500) < 0) err(1, "wait"); }"#;
    fs::write(directory.path("wait.c"), source).unwrap();
    directory.shell("cc wait.c -o wait").expect(0, "");
    let pause = r#""timeline": [{"at": "100ms", "do": {"pause": 1, "for": "1s"}}]"#;
    let failed = run(&directory, pause, "").expect(1, "wait: Interrupted system call");
    failed.expect(1, "Without the fault `interrupted_calls`");
    run(&directory, &format!(r#"{pause}, "without_host_faults": ["interrupted_calls"]"#), "").expect(0, "");
}

#[test]
fn a_short_read_is_no_reason_to_give_up() {
    require!(linux_host);
    let directory = reader("abort", "");
    let outcomes = BTreeSet::from_iter((0..8).map(|seed| {
        let result = run(&directory, &failing_recovery(), &format!("--seed {seed}"));
        (result.stdout.contains("read = short"), result.code)
    }));
    assert_eq!(outcomes, [(false, 0), (true, 3)].into());
}
