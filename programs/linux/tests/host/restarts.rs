//! After `reset`, a host takes another `start`. It keeps the snapshots of its linked programs, and nothing that a program could see.

use crate::compile;
use crate::simulator::{Host, Run, run};
use serde_json::json;

/// Runs the start under way for at most so many steps.
fn take_steps(host: &mut Host, steps: usize) -> Run {
    host.receive();
    for _ in 1..steps {
        if !host.answer() {
            break;
        }
        host.receive();
    }
    std::mem::take(&mut host.run)
}

/// Runs all cases of some programs, which use files, mappings, sockets, threads and further processes.
fn many_cases() -> String {
    let programs = ["files", "memory", "sockets", "processes", "reuse"];
    // With these flags, the programs are not the files that other tests write.
    let programs = programs.map(|name| format!("'{}'", compile(name, &["-DRESTARTS"]))).join(" ");
    format!(
        "exec 2>/dev/null; export ROUND=1; for program in {programs}; do for case in $(\"$program\"); do \
         mkdir $case.d; (cd $case.d; \"$program\" $case; echo $?); rm -rf $case.d; done; done"
    )
}

#[test]
fn a_start_finds_nothing_of_earlier_ones_wherever_they_have_ended() {
    let command = many_cases();
    let printed = |run: Run| {
        Vec::from_iter(
            run.log.into_iter().filter(|line| !line.starts_with("    ") && !line.contains("killed by")),
        )
    };
    let expected = printed(run(&command, 1));
    assert!(100 < expected.len(), "{expected:?}");
    let mut host = Host::start(&command, 1, &[]);
    for steps in [1, 3, 10, 30, 100, usize::MAX] {
        take_steps(&mut host, steps);
        host.restart();
    }
    assert_eq!(printed(host.finish()), expected);
}

/// A copy has no remains of earlier programs, so it takes another way to the same memory.
#[test]
fn a_copy_restarts_like_the_original() {
    let program = compile("reuse", &["-DCOPY"]);
    let command = format!("for case in $('{program}'); do ROUND=1 '{program}' $case; sleep 1; done");
    let mut original = Host::start(&command, 1, &[]);
    for _ in 0..3 {
        take_steps(&mut original, 5);
        let mut copy = original.copy().expect("it can be copied");
        original.restart();
        copy.restart();
        assert_eq!(take_steps(&mut copy, usize::MAX), take_steps(&mut original, usize::MAX));
        original.restart();
    }
}

#[test]
fn the_third_start_links_nothing() {
    let mut host = Host::start("exec /bin/true", 1, &[("SEAWORTHY_TRACE_CALLS", "1")]);
    let snapshots_used = [(); 4].map(|()| {
        let log = take_steps(&mut host, usize::MAX).log;
        host.restart();
        log.iter().filter(|line| line.contains("goes on after the dynamic linker")).count()
    });
    assert_eq!(snapshots_used, [0, 0, 2, 2]);
}

#[test]
fn restarts_leave_no_files_open() {
    let command = "mkdir -p a/b /tmp/c; for file in a/b/d /tmp/c/d /dev/shm/d e; do echo 1 >$file; done; exec 3<e; rm e; sleep 9";
    let mut host = Host::start(command, 1, &[]);
    let open = [(); 6].map(|()| {
        while take_steps(&mut host, 1).last["deadline"].as_u64() < Some(host.now + 1_000_000) {
            host.now += 2_000;
            host.send(json!({"type": "timeout"}));
        }
        let count = std::fs::read_dir(format!("/proc/{}/fd", host.process.id())).unwrap().count();
        host.restart();
        count
    });
    assert_eq!(open[3..], [open[2]; 3], "{open:?}");
}
