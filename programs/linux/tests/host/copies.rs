//! A copy of a host goes on as the original does, and neither notices the other.

use crate::compile;
use crate::simulator::{Host, run};
use serde_json::json;
use std::sync::LazyLock;

static PROGRAM: LazyLock<String> = LazyLock::new(|| compile("state", &[]));

/// A host whose program sleeps. A shell waits for that.
fn asleep(case: &str) -> Host {
    let mut host = Host::start(&format!("'{}' {case}; echo $?", *PROGRAM), 1, &[]);
    host.receive();
    while host.run.last["deadline"].as_u64() < Some(1_000_000) && host.answer() {
        host.receive();
    }
    host
}

#[test]
fn a_copy_at_each_step_ends_like_the_original() {
    let command = format!("'{}' processes; echo $?", *PROGRAM);
    let expected = run(&command, 1);
    assert_eq!((expected.log.len(), &*expected.log[6]), (7, "0"), "{expected:?}");
    let mut host = Host::start(&command, 1, &[]);
    let mut copies = 0;
    host.receive();
    while let Some(mut parked) = host.copy() {
        assert!(host.answer());
        assert_eq!(host.finish(), expected, "the original after {copies} copies");
        host = parked.copy().expect("a copy can be copied");
        drop(parked);
        assert!(host.answer());
        host.receive();
        copies += 1;
    }
    assert!(6 < copies, "{copies}");
    assert_eq!(host.run, expected);
}

/// A copy has the snapshots of the original, but not the remains of its programs.
#[test]
fn a_copy_between_the_starts_of_a_program_ends_like_the_original() {
    let cases = "new_bytes forks_of_a_changing_parent moved_and_grown";
    let command = format!(
        "for round in 1 2 3; do for case in {cases}; do ROUND=$round '{}' $case; sleep 1; done; done",
        compile("reuse", &[])
    );
    let mut host = Host::start(&command, 1, &[]);
    let mut copies = 0;
    host.receive();
    while let Some(copy) = host.copy() {
        host = copy;
        copies += 1;
        assert!(host.answer());
        host.receive();
    }
    assert!(9 <= copies, "{copies}");
    assert_eq!(host.run, run(&command, 1));
}

#[test]
fn a_new_seed_gives_a_copy_other_random_numbers() {
    let mut original = asleep("chance");
    let [one, same, other] = [7, 7, 8].map(|seed| {
        let mut copy = original.copy().expect("it can be copied");
        copy.send(json!({"type": "events", "events": [{"type": "reseed", "seed": seed}]}));
        copy.finish().log
    });
    assert!(one == same && one != other, "{one:?} {same:?} {other:?}");
}

#[test]
fn a_host_whose_memory_a_fork_would_wipe_refuses_and_goes_on() {
    let mut host = asleep("wiped");
    assert!(host.copy().is_none());
    assert!(host.answer());
    assert_eq!(host.finish().log, ["done", "0"]);
}
