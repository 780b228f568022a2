//! After any crash recovery succeeds. The recovered state is that after some prefix of the records, which contains all
//! durable ones.

use super::journal_run::{IDENTITY, JOURNAL_CONFIG, JournalRun, Step, formatted, founding, recover};
use super::simulated_disk::{Choices, Disk};
use proptest::prelude::*;
use seaworthy_core::injected_bug::{Bug, Bugs, InjectedBugs, NoBugs};
use seaworthy_core::journal::{Journal, RecoveryError};
use seaworthy_test_support::test_size::plain_or_gate;

/// Calls `visit` once for every combination of choices.
fn every_combination(mut visit: impl FnMut(Choices<'_>) -> Result<(), String>) -> Result<(), String> {
    let mut drawn: Vec<(usize, usize)> = vec![];
    loop {
        let mut next = 0;
        visit(&mut |of| {
            if next == drawn.len() {
                drawn.push((0, of));
            }
            next += 1;
            drawn[next - 1].0
        })?;
        while drawn.last().is_some_and(|(fate, of)| fate + 1 == *of) {
            drawn.pop();
        }
        match drawn.last_mut() {
            Some((fate, _)) => *fate += 1,
            None => return Ok(()),
        }
    }
}

/// Runs `steps` on a new disk up to each operation. Each time crashes the host in every possible way, and recovers.
fn crash_everywhere<F: Bugs + Default>(bugs: F, steps: &[Step]) -> Result<(), String> {
    for operations in 0.. {
        let (mut disk, journal) = formatted(bugs);
        let mut run = JournalRun::new(journal, founding(), operations);
        run.bugs = bugs;
        let interrupted = run.execute(&mut disk, steps);
        every_combination(|choose| {
            let mut disk = disk.clone();
            disk.crash(choose);
            let outcome = run.recover(&disk, bugs).map(|_| ());
            outcome.map_err(|why| format!("{steps:?}, crash after {operations} operations: {why}"))
        })?;
        if !interrupted {
            break;
        }
    }
    Ok(())
}

/// All sequences of at most three records, with or without a sync between them and always with one at the end.
fn small_scripts() -> Vec<Vec<Step>> {
    let records = [
        Step::Vote,
        Step::Append { cut: 0, count: 1, size: 600 },
        Step::Append { cut: 1, count: 2, size: 1 },
        Step::StoredSnapshot { behind: 1, kept: 0, size: 1 },
    ];
    let mut scripts: Vec<Vec<Step>> = vec![vec![]];
    let mut all = vec![];
    for _ in 0..3 {
        let longer = |script: &Vec<Step>| {
            let ends = |record| [vec![Step::Sync, record], vec![record]];
            records.map(|record| ends(record).map(|end| [&script[..], &end].concat())).concat()
        };
        scripts = scripts.iter().flat_map(longer).collect();
        all.extend(scripts.iter().map(|script| [&script[..], &[Step::Sync]].concat()));
    }
    all
}

#[test]
fn after_every_crash_of_every_small_script_all_durable_records_are_there() {
    for script in small_scripts().into_iter().step_by(plain_or_gate(5, 1)) {
        crash_everywhere(NoBugs, &script).expect("the invariant holds");
    }
}

#[test]
fn a_crash_during_formatting_leaves_no_journal_or_a_complete_one() {
    for operations in 0.. {
        let mut disk = Disk::default();
        let mut run = JournalRun::new(
            Journal::format(IDENTITY, JOURNAL_CONFIG, NoBugs, &founding()),
            founding(),
            operations,
        );
        let interrupted = run.carry_out(&mut disk);
        every_combination(|choose| {
            let mut disk = disk.clone();
            disk.crash(choose);
            match recover(&disk, NoBugs) {
                Ok((_, state)) => assert_eq!(state, founding()),
                Err(error) => assert!(interrupted && error == RecoveryError::Unformatted, "{error}"),
            }
            Ok(())
        })
        .expect("no visit fails");
        if !interrupted {
            break;
        }
    }
}

/// Every kind of operation of a journal.
const LONG: [Step; 13] = [
    Step::Vote,
    Step::Sync,
    Step::Append { cut: 0, count: 3, size: 700 },
    Step::Sync,
    Step::Snapshot { behind: 1, kept: 1, size: 600 },
    Step::Append { cut: 1, count: 2, size: 1 },
    Step::Sync,
    Step::Vote,
    Step::Append { cut: 0, count: 1, size: 600 },
    Step::StoredSnapshot { behind: 1, kept: 0, size: 1 },
    Step::Append { cut: 0, count: 1, size: 1 },
    Step::StoredSnapshot { behind: 0, kept: 1, size: 600 },
    Step::Seal,
];

#[test]
fn a_second_crash_during_recovery_changes_nothing() {
    for operations in (0..).step_by(plain_or_gate(5, 1)) {
        let (mut disk, journal) = formatted(NoBugs);
        let mut run = JournalRun::new(journal, founding(), operations);
        let interrupted = run.execute(&mut disk, &LONG);
        every_combination(|choose| {
            let mut disk = disk.clone();
            disk.crash(choose);
            let (_, first) = run.recover(&disk, NoBugs)?;
            for operations in 0.. {
                let (journal, state) =
                    recover(&disk, NoBugs).expect("the same files were recovered just now");
                let mut disk = disk.clone();
                let mut second = JournalRun::new(journal, state, operations);
                let interrupted = second.execute(&mut disk, &[]);
                for fate in 0..3 {
                    let mut disk = disk.clone();
                    disk.crash(&mut |of| fate.min(of - 1));
                    assert_eq!(recover(&disk, NoBugs).map(|(_, state)| state).as_ref(), Ok(&first));
                }
                if !interrupted {
                    break;
                }
            }
            Ok(())
        })
        .expect("the invariant holds");
        if !interrupted {
            break;
        }
    }
}

/// Kills the process at each operation of `steps`, and then crashes the host at each operation of the next start, in every
/// possible way.
fn kill_and_crash_everywhere<F: Bugs + Default>(bugs: F, steps: &[Step]) -> Result<(), String> {
    for before_kill in 0.. {
        let (mut disk, journal) = formatted(bugs);
        let mut killed = JournalRun::new(journal, founding(), before_kill);
        let was_killed = killed.execute(&mut disk, steps);
        for before_crash in 0.. {
            let (journal, state) = killed.recover(&disk, bugs)?;
            let mut disk = disk.clone();
            let mut restarted = JournalRun::new(journal, state, before_crash);
            let interrupted = restarted.execute(&mut disk, &[]);
            // A node that has started relies on all that it has recovered.
            let last_started = if interrupted { &killed } else { &restarted };
            every_combination(|choose| {
                let mut disk = disk.clone();
                disk.crash(choose);
                last_started.recover(&disk, bugs).map(|_| ()).map_err(|why| {
                    format!("kill after {before_kill} operations, crash after {before_crash} more: {why}")
                })
            })?;
            if !interrupted {
                break;
            }
        }
        if !was_killed {
            break;
        }
    }
    Ok(())
}

#[test]
#[ignore = "slow: takes several CPU-seconds"]
fn a_crash_during_the_start_after_a_kill_loses_no_durable_record() {
    kill_and_crash_everywhere(NoBugs, &LONG).expect("the invariant holds");
}

#[test]
fn a_failed_operation_loses_no_durable_record() {
    for operations in 0.. {
        let (mut disk, journal) = formatted(NoBugs);
        let mut run = JournalRun::new(journal, founding(), operations);
        if !run.execute(&mut disk, &LONG) {
            break;
        }
        disk.fail(run.last.as_ref().expect("the run was interrupted"));
        // The process restarts with the contents of the cache, and the host crashes later.
        let (journal, state) = run.recover(&disk, NoBugs).expect("the invariant holds");
        let mut second = JournalRun::new(journal, state.clone(), usize::MAX);
        assert!(!second.execute(&mut disk, &[]));
        disk.crash(&mut |_| 0);
        assert_eq!(recover(&disk, NoBugs).map(|(_, state)| state), Ok(state));
    }
}

/// How a run ends.
#[derive(Clone, Copy, Debug)]
enum End {
    /// The host crashes.
    Crash,
    /// The process is killed. Its writes are in the cache.
    Kill,
    /// An operation fails, and the process stops.
    Fail,
    /// An operation fails, and then the host crashes.
    FailAndCrash,
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let append =
        (0..4u64, 1..5u64, 0..900usize).prop_map(|(cut, count, size)| Step::Append { cut, count, size });
    let snapshot = (0..4u64, 0..4u64, 0..1500usize).prop_map(|(behind, kept, size)| Step::Snapshot {
        behind,
        kept,
        size,
    });
    let stored = (0..4u64, 0..4u64, 0..1500usize).prop_map(|(behind, kept, size)| Step::StoredSnapshot {
        behind,
        kept,
        size,
    });
    let step = prop_oneof![
        1 => stored,
        2 => Just(Step::Vote),
        4 => append,
        1 => snapshot,
        1 => (0..3u64).prop_map(|ahead| Step::Install { ahead }),
        4 => Just(Step::Sync),
        1 => Just(Step::Seal),
    ];
    prop::collection::vec(step, 0..12)
}

/// Successive runs on one disk: their steps, their maximum number of operations, and their end.
fn runs() -> impl Strategy<Value = Vec<(Vec<Step>, usize, End)>> {
    let end = prop_oneof![Just(End::Crash), Just(End::Kill), Just(End::Fail), Just(End::FailAndCrash)];
    prop::collection::vec((steps(), 0..40usize, end), 1..6)
}

/// Choices from a seed (SplitMix64).
fn seeded(mut state: u64) -> impl FnMut(usize) -> usize {
    move |of| {
        state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = (state ^ state >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((mixed ^ mixed >> 31) % of as u64) as usize
    }
}

/// Checks that a disk with one wrong sector or bit is refused, or that its state contains all sealed records.
fn survives_corruption<F: Bugs + Default>(
    run: &JournalRun<F>,
    disk: &Disk,
    bugs: F,
    choose: Choices<'_>,
) -> Result<(), String> {
    let mut disk = disk.clone();
    disk.corrupt(choose);
    match recover(&disk, bugs) {
        Ok((_, state)) => run.holds(run.journal.sealed(), &state),
        Err(_) => Ok(()),
    }
}

fn execute_and_crash<F: Bugs + Default>(
    bugs: F,
    runs: &[(Vec<Step>, usize, End)],
    seed: u64,
) -> Result<(), String> {
    let mut choose = seeded(seed);
    let (mut disk, journal) = formatted(bugs);
    // The last run that finished its start. Its durable records must be there until the next run has started.
    let mut started = JournalRun::new(journal, founding(), 0);
    for (steps, operations, end) in runs {
        let (journal, state) = started.recover(&disk, bugs)?;
        let mut run = JournalRun::new(journal, state, *operations);
        run.execute(&mut disk, steps);
        if matches!(end, End::Fail | End::FailAndCrash)
            && let Some(operation) = &run.last
        {
            disk.fail(operation);
        }
        if matches!(end, End::Crash | End::FailAndCrash) {
            disk.crash(&mut choose);
        }
        if run.started {
            started = run;
        }
        survives_corruption(&started, &disk, bugs, &mut choose)?;
    }
    started.recover(&disk, bugs).map(|_| ())
}

proptest! {
    #[test]
    fn durable_records_survive_crashes_and_corruption_is_detected(
        runs in runs(),
        seed in any::<u64>(),
    ) {
        prop_assert_eq!(execute_and_crash(NoBugs, &runs, seed), Ok(()));
    }
}

/// The injected bug must break the invariant in some small script. The correct code keeps it in all of them
/// (`after_every_crash_of_every_small_script_all_durable_records_are_there`).
fn found_by_a_small_script(bug: Bug) -> String {
    let bugs = InjectedBugs::new([bug]);
    let mut scripts = small_scripts().into_iter();
    scripts.find_map(|script| crash_everywhere(bugs, &script).err()).expect("some script reveals the bug")
}

#[test]
fn deleting_the_log_before_the_snapshot_is_durable_loses_both() {
    let why = found_by_a_small_script(Bug::LogDeletedBeforeSnapshot);
    assert!(why.ends_with("0000000000000001.segment is missing"), "{why}");
}

#[test]
fn without_a_sync_of_the_directory_a_whole_file_is_lost() {
    let why = found_by_a_small_script(Bug::DirectoryNotSynced);
    assert!(why.ends_with("there is no journal"), "{why}");
}

#[test]
fn without_a_sync_of_the_directory_at_the_start_a_kill_and_a_crash_lose_a_segment() {
    let bugs = InjectedBugs::new([Bug::DirectoryNotSyncedAtStart]);
    let why = kill_and_crash_everywhere(bugs, &LONG).expect_err("the bug breaks the invariant");
    assert!(why.ends_with("0000000000000002.segment is missing"), "{why}");
}

#[test]
fn naming_a_snapshot_file_before_it_is_synced_loses_the_snapshot() {
    let why = found_by_a_small_script(Bug::SnapshotFileNotSynced);
    assert!(why.contains("0000000000000001.snapshot: "), "{why}");
}

/// Each start begins a new segment.
#[test]
fn many_starts_leave_few_segments() {
    let (mut disk, journal) = formatted(NoBugs);
    let mut run = JournalRun::new(journal, founding(), usize::MAX);
    assert!(!run.execute(&mut disk, &[Step::Append { cut: 0, count: 3, size: 100 }, Step::Sync]));
    let state = run.prefixes.pop().expect("the state before all records is there");
    for _ in 0..30 {
        let (journal, recovered) = recover(&disk, NoBugs).expect("the disk is undamaged");
        assert_eq!(recovered, state);
        assert!(!JournalRun::new(journal, recovered, usize::MAX).execute(&mut disk, &[]));
        assert!(disk.files().len() <= 12, "{} files", disk.files().len());
    }
}
