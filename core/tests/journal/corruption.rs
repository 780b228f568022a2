//! Corruption of sealed records is refused with an error that names it, or affects only data that is no longer needed.
//! It never leads to another state.

use super::journal_run::{IDENTITY, JOURNAL_CONFIG, JournalRun, Step, formatted, founding};
use super::simulated_disk::{Disk, SECTOR};
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::injected_bug::{Bug, Bugs, InjectedBugs, NoBugs};
use seaworthy_core::journal::{File, Identity, Journal, JournalConfig, Recovery, RecoveryError};
use seaworthy_core::types::NodeId;

type Files = Vec<(String, Vec<u8>)>;

/// Where the data of a file ends. Only zeros follow.
fn end(bytes: &[u8]) -> usize {
    bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| (last + 1).next_multiple_of(SECTOR))
}

/// The number of segments of [`disk`].
const SEGMENTS: usize = 4;

/// A disk of some segments, all of which are needed, after the last step is durable; and its state. The last file names
/// the last segment.
fn disk(last: Step) -> (Files, DurableState) {
    let steps = [
        Step::Vote,
        Step::Append { cut: 0, count: 3, size: 100 },
        Step::Snapshot { behind: 1, kept: 1, size: 600 },
        Step::Sync,
        Step::Append { cut: 1, count: 2, size: 300 },
        Step::Sync,
        Step::Append { cut: 0, count: 1, size: 10 },
        Step::Vote,
        Step::Sync,
        Step::Append { cut: 0, count: 3, size: 700 },
        Step::Sync,
        Step::Append { cut: 0, count: 3, size: 1 },
        last,
    ];
    let (mut disk, journal) = formatted(NoBugs);
    let mut run = JournalRun::new(journal, founding(), usize::MAX);
    assert!(!run.execute(&mut disk, &steps));
    (disk.files(), run.prefixes.pop().expect("the state before all records is there"))
}

fn recover_as<F: Bugs>(identity: Identity, files: &Files, bugs: F) -> Result<Recovery<F>, RecoveryError> {
    let files = files.iter().map(|(name, bytes)| (name.as_str(), bytes.as_slice()));
    Journal::recover(identity, JOURNAL_CONFIG, bugs, files)
}

fn recover<F: Bugs>(files: &Files, bugs: F) -> Result<DurableState, RecoveryError> {
    recover_as(IDENTITY, files, bugs).map(|recovery| recovery.durable)
}

/// Applies `damage` to each block of `size` bytes in a copy of a sealed disk. It must be detected everywhere except in
/// the seal, the last batch, and in the zeros after it, where it must change nothing. A newly formatted disk is sealed
/// without such a batch.
fn damaged_everywhere(size: usize, damage: impl Fn(&mut [u8])) {
    let fresh = formatted(NoBugs).0.files();
    let (full, state) = disk(Step::Seal);
    for (files, state, seal) in [(fresh, founding(), 0), (full, state, SECTOR)] {
        let segments = files.len() - 1;
        for file in 0..segments {
            let sealed = end(&files[file].1) - if file == segments - 1 { seal } else { 0 };
            for at in (0..files[file].1.len()).step_by(size) {
                let mut damaged = files.clone();
                damage(&mut damaged[file].1[at..][..size]);
                let recovered = recover(&damaged, NoBugs);
                if sealed <= at {
                    assert!(recovered.is_ok_and(|recovered| recovered == state), "{} at {at}", files[file].0);
                } else {
                    assert!(recovered.is_err(), "{} at {at}", files[file].0);
                }
            }
        }
    }
}

#[test]
fn every_flipped_bit_is_detected() {
    for bit in 0..8 {
        damaged_everywhere(1, |bytes| bytes[0] ^= 1 << bit);
    }
}

#[test]
fn every_lost_sector_is_detected() {
    damaged_everywhere(SECTOR, |sector| sector.fill(0));
    damaged_everywhere(SECTOR, |sector| sector.fill(0xff));
}

#[test]
fn every_misdirected_sector_is_detected() {
    let (files, state) = disk(Step::Seal);
    let sectors =
        || (0..files.len()).flat_map(|file| (0..files[file].1.len() / SECTOR).map(move |at| (file, at)));
    let read = |(file, at): (usize, usize)| &files[file].1[at * SECTOR..][..SECTOR];
    let undetected = |writes: &[((usize, usize), &[u8])]| {
        let mut files = files.clone();
        for ((file, at), sector) in writes {
            files[*file].1[at * SECTOR..][..SECTOR].copy_from_slice(sector);
        }
        recover(&files, NoBugs).is_ok_and(|recovered| recovered != state)
    };
    for one in sectors() {
        for other in sectors() {
            assert!(!undetected(&[(one, read(other))]), "{other:?} is also at {one:?}");
            assert!(
                !undetected(&[(one, read(other)), (other, read(one))]),
                "{one:?} and {other:?} are exchanged"
            );
        }
    }
}

#[test]
fn every_shortened_or_missing_file_is_detected() {
    // The last batch is durable, but not sealed.
    let (files, state) = disk(Step::Sync);
    let segments = files.len() - 1;
    assert_eq!(segments, SEGMENTS);
    for file in 0..segments {
        for length in 0..files[file].1.len() {
            let mut files = files.clone();
            files[file].1.truncate(length);
            match recover(&files, NoBugs) {
                Ok(recovered) => {
                    assert!(
                        end(&files[file].1) <= length && recovered == state,
                        "{} of {length} bytes",
                        files[file].0
                    );
                }
                Err(error) => {
                    let name = File::parse(&files[file].0).expect("it is a segment");
                    assert_eq!(error, RecoveryError::Shortened { file: name, length: length as u64 });
                }
            }
        }
        let mut files = files.clone();
        let Some(File::Segment(segment)) = File::parse(&files.remove(file).0) else {
            panic!("the first files are segments")
        };
        assert_eq!(recover(&files, NoBugs), Err(RecoveryError::MissingSegment { segment }));
    }
    let lost = recover(&files[segments..].to_vec(), NoBugs);
    assert_eq!(lost, Err(RecoveryError::MissingSegment { segment: 4 }), "all segments");
}

#[test]
fn segments_of_different_copies_of_a_directory_are_refused() {
    let (older, _) = disk(Step::Sync);
    let (mut files, _) = disk(Step::Seal);
    // The older copy of the last segment lacks only the seal: nothing shows that it is older.
    files[SEGMENTS - 1] = older[SEGMENTS - 1].clone();
    assert!(recover(&files, NoBugs).is_ok());
    // A segment in the middle continued after its successor was created.
    let (mut disk, journal) = formatted(NoBugs);
    let appends = [Step::Append { cut: 0, count: 1, size: 1 }, Step::Sync].repeat(2);
    let mut run = JournalRun::new(journal, founding(), usize::MAX);
    assert!(!run.execute(&mut disk, &appends));
    let (mut longer, _) = formatted(NoBugs);
    let config = JournalConfig { segment_size: 1 << 20, ..JOURNAL_CONFIG };
    let mut journal = Journal::format(IDENTITY, config, NoBugs, &founding());
    while let Some(operation) = journal.next_operation() {
        longer.carry_out(&operation);
    }
    assert!(!JournalRun::new(journal, founding(), usize::MAX).execute(&mut longer, &appends.repeat(2)));
    let mut files = disk.files();
    files[0] = longer.files()[0].clone();
    let error = recover(&files, NoBugs).expect_err("the first segment has records of the second");
    assert_eq!(error, RecoveryError::Discontinuous { file: File::Segment(2) });
}

#[test]
fn damage_to_the_last_batch_is_taken_for_a_torn_write() {
    let (mut files, state) = disk(Step::Sync);
    assert_eq!(recover(&files, NoBugs).as_ref(), Ok(&state));
    let (_, bytes) = &mut files[SEGMENTS - 1];
    let batch = end(bytes) - SECTOR;
    bytes[batch] ^= 1;
    let recovery = recover_as(IDENTITY, &files, NoBugs).expect("the end may be torn");
    assert_eq!(recovery.durable.log.last().index.0, state.log.last().index.0 - 3);
    let torn = recovery.report.torn.expect("the torn batch is reported");
    assert_eq!((torn.offset, torn.file.to_string()), (batch as u64, files[SEGMENTS - 1].0.clone()));
}

#[test]
fn cutting_the_log_at_the_first_damage_loses_durable_records() {
    let (mut files, state) = disk(Step::Seal);
    files[2].1[SECTOR + 40] ^= 1;
    assert!(matches!(recover(&files, NoBugs), Err(RecoveryError::Damaged { .. })));
    let cut = recover(&files, InjectedBugs::new([Bug::CutsAtFirstDamage]))
        .expect("the injected bug accepts the damage");
    assert!(cut.log.last().index < state.log.last().index);
}

#[test]
fn obsolete_files_are_deleted_and_unknown_files_are_left_alone() {
    let (mut files, state) = disk(Step::Seal);
    let Some(File::Segment(first)) = File::parse(&files[0].0) else { panic!("all files are segments") };
    let snapshot = File::Snapshot { index: 1, number: 1 };
    let leftovers = [
        File::Segment(first - 1),
        File::Temporary(first),
        File::Temporary(first + 4),
        File::Latest(first),
        snapshot,
    ];
    files.extend(leftovers.map(|file| (file.to_string(), b"anything".to_vec())));
    files.push(("notes.txt".into(), b"anything".to_vec()));
    let Recovery { durable, mut journal, report } =
        recover_as(IDENTITY, &files, NoBugs).expect("the disk is undamaged");
    assert_eq!(durable, state);
    assert_eq!(
        (report.leftovers.as_slice(), report.unknown_files),
        (&leftovers[..], vec!["notes.txt".to_string()])
    );
    let named = files.iter().map(|(name, bytes)| (name.as_str(), &bytes[..]));
    assert_eq!(seaworthy_core::journal::leftovers(IDENTITY, named), Some(leftovers.to_vec()));
    let mut disk = Disk::holding(&files);
    while let Some(operation) = journal.next_operation() {
        disk.carry_out(&operation);
    }
    let names: Vec<_> = disk.files().into_iter().map(|(name, _)| name).collect();
    let kept = (first..=first + 4).map(File::Segment).chain([File::Latest(first + 4)]);
    assert_eq!(names, kept.map(|file| file.to_string()).collect::<Vec<_>>());
}

#[test]
fn each_refused_disk_gives_a_reason() {
    let (files, _) = disk(Step::Seal);
    let why = |identity, files: &Files| {
        recover_as(identity, files, NoBugs).expect_err("the disk is refused").to_string()
    };
    assert_eq!(why(IDENTITY, &vec![]), "there is no journal");
    assert_eq!(
        why(Identity { cluster: 0xc0ffee, ..IDENTITY }, &files),
        "0000000000000004.segment: belongs to cluster 0000000000000007, not to 0000000000c0ffee"
    );
    assert_eq!(
        why(Identity { node: NodeId::new(3), ..IDENTITY }, &files),
        "0000000000000004.segment: belongs to n1, not to n3"
    );
    let mut renamed = files.clone();
    renamed[SEGMENTS - 1].0 = File::Segment(9).to_string();
    assert_eq!(
        why(IDENTITY, &renamed),
        "0000000000000009.segment: the header is that of 0000000000000004.segment"
    );
    let mut missing = files.clone();
    missing.remove(2);
    assert_eq!(why(IDENTITY, &missing), "0000000000000003.segment is missing");
    let mut headless = files.clone();
    headless[2].1[9] ^= 1;
    assert_eq!(why(IDENTITY, &headless), "0000000000000003.segment: the header is damaged");
    let mut corrupt = files.clone();
    corrupt[2].1[SECTOR] ^= 1;
    assert_eq!(
        why(IDENTITY, &corrupt),
        "0000000000000003.segment, byte 60: record 8 is damaged, but all records before 16 were durable"
    );
}

#[test]
fn a_snapshot_file_that_is_missing_cut_or_wrong_is_refused() {
    let (mut disk, journal) = formatted(NoBugs);
    let stored = Step::StoredSnapshot { behind: 0, kept: 0, size: 9 };
    let mut run = JournalRun::new(journal, founding(), usize::MAX);
    assert!(!run.execute(&mut disk, &[Step::Append { cut: 0, count: 2, size: 1 }, stored, Step::Sync]));
    let files = disk.files();
    assert_eq!(recover(&files, NoBugs).as_ref(), Ok(&run.prefixes[2]));
    let name = "0000000000000002-0000000000000001.snapshot";
    let place = files.iter().position(|(file, _)| file == name).expect("the snapshot has a file");
    let why = |change: &dyn Fn(&mut Files)| {
        let mut files = files.clone();
        change(&mut files);
        recover(&files, NoBugs).expect_err("the snapshot is not there").to_string()
    };
    assert_eq!(why(&|files| drop(files.remove(place))), format!("{name} is missing"));
    let cut = why(&|files| files[place].1.truncate(8));
    assert_eq!(cut, format!("{name}: the end of the file is missing, only the first 8 bytes are left"));
    let wrong =
        format!("{name}: is damaged or belongs to another server: it is not the snapshot that the log names");
    assert_eq!(why(&|files| files[place].1[4] ^= 1), wrong);
    assert_eq!(why(&|files| files[place].1.push(0)), wrong);
}
