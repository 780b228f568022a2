use super::*;
use crate::base::randomness::{Randomness, Stream};
use std::collections::BTreeSet;

const SECTOR: usize = 4;
const TEMPORARY: File = File::Temporary(1);
const SEGMENT: File = File::Segment(1);

fn write(file: File, offset: u64, bytes: &[u8]) -> DiskOperation {
    DiskOperation::Write { file, offset, bytes: bytes.to_vec().into() }
}

/// A segment that holds `bytes`, all of it durable.
fn durable(bytes: &[u8]) -> FileSystem {
    let mut files = FileSystem::new(SECTOR);
    let create = [DiskOperation::Create(SEGMENT), write(SEGMENT, 0, bytes)];
    let sync = [DiskOperation::Sync(SEGMENT), DiskOperation::SyncDirectory];
    create.into_iter().chain(sync).for_each(|operation| files.carry_out(operation));
    files
}

fn contents(files: &mut FileSystem) -> Vec<(String, Vec<u8>)> {
    files.list().into_iter().map(|file| (file.name.clone(), file.all_bytes())).collect()
}

/// All contents that a crash after these operations can leave.
fn outcomes(
    start: impl Fn() -> FileSystem,
    operations: &[DiskOperation],
    torn_sectors: bool,
) -> BTreeSet<Vec<(String, Vec<u8>)>> {
    let mut random = Randomness::seeded(3);
    let mut outcome = || {
        let mut files = start();
        operations.iter().for_each(|operation| files.carry_out(operation.clone()));
        files.crash(torn_sectors, &mut |bound| random.below(Stream::Swarm, bound));
        let left = contents(&mut files);
        assert!(!files.inodes.values().any(|inode| inode.is_dirty()), "everything is durable after a crash");
        assert_eq!(
            files.crash(torn_sectors, &mut |_| panic!("a second crash loses nothing")),
            CrashLosses::default()
        );
        assert_eq!(contents(&mut files), left);
        left
    };
    (0..2_000).map(|_| outcome()).collect()
}

fn of_segment(outcomes: BTreeSet<Vec<(String, Vec<u8>)>>) -> Vec<Vec<u8>> {
    let bytes = |files: Vec<(String, Vec<u8>)>| match <[_; 1]>::try_from(files) {
        Ok([(_, bytes)]) => bytes,
        Err(files) => panic!("{} files", files.len()),
    };
    outcomes.into_iter().map(bytes).collect()
}

#[test]
fn synced_data_survives_every_crash() {
    assert_eq!(of_segment(outcomes(|| durable(b"12345678"), &[], true)), [b"12345678"]);
    let more = [write(SEGMENT, 8, b"abcd"), DiskOperation::Sync(SEGMENT)];
    assert_eq!(of_segment(outcomes(|| durable(b"12345678"), &more, true)), [b"12345678abcd"]);
}

#[test]
fn any_subset_of_the_unsynced_sectors_survives() {
    let appended = outcomes(|| durable(b"1234"), &[write(SEGMENT, 4, b"abcdABCD")], false);
    let expected: [&[u8]; 6] = [
        b"1234",
        b"1234\0\0\0\0ABCD",
        b"1234\0\0\0\0\0\0\0\0",
        b"1234abcd",
        b"1234abcd\0\0\0\0",
        b"1234abcdABCD",
    ];
    assert_eq!(
        BTreeSet::from_iter(of_segment(appended)),
        expected.iter().map(|bytes| bytes.to_vec()).collect()
    );
    let overwritten = outcomes(|| durable(b"12345678"), &[write(SEGMENT, 2, b"abcd")], false);
    let expected: [&[u8]; 4] = [b"12345678", b"1234cd78", b"12ab5678", b"12abcd78"];
    assert_eq!(of_segment(overwritten), expected);
}

#[test]
fn a_torn_sector_is_partly_new_or_junk_and_its_neighbours_are_intact() {
    let torn = outcomes(|| durable(b"12345678"), &[write(SEGMENT, 4, b"abcd")], true);
    let junk = b"abcd".map(|byte| byte ^ 0x5a);
    let outcomes_of_sector: [&[u8]; 6] = [b"5678", b"a678", b"ab78", b"abc8", b"abcd", &junk];
    assert_eq!(
        BTreeSet::from_iter(of_segment(torn)),
        outcomes_of_sector.iter().map(|sector| [b"1234", *sector].concat()).collect()
    );
}

#[test]
fn a_name_is_durable_after_the_next_sync_of_the_directory() {
    let made =
        [DiskOperation::Create(TEMPORARY), write(TEMPORARY, 0, b"new!"), DiskOperation::Sync(TEMPORARY)];
    let renamed = [&made[..], &[DiskOperation::Rename { from: TEMPORARY, to: SEGMENT }]].concat();
    let named = |file: File, bytes: &[u8]| vec![(file.to_string(), bytes.to_vec())];
    let old = named(SEGMENT, b"old!");
    let temporary = named(TEMPORARY, b"new!");
    let new = named(SEGMENT, b"new!");
    let both = [old.clone(), temporary.clone()].concat();
    assert_eq!(outcomes(|| durable(b"old!"), &made, true), BTreeSet::from([old.clone(), both.clone()]));
    assert_eq!(
        outcomes(|| durable(b"old!"), &renamed, true),
        BTreeSet::from([old.clone(), both, new.clone()])
    );
    let synced = [&renamed[..], &[DiskOperation::SyncDirectory]].concat();
    assert_eq!(outcomes(|| durable(b"old!"), &synced, true), BTreeSet::from([new]));
    let deleted = outcomes(|| durable(b"old!"), &[DiskOperation::Delete(SEGMENT)], true);
    assert_eq!(deleted, BTreeSet::from([old, vec![]]));
}

#[test]
fn zeros_ahead_of_the_data_keep_the_length_of_a_file_in_every_crash() {
    let zeros = |offset| DiskOperation::Write {
        file: SEGMENT,
        offset,
        bytes: PaddedBytes { bytes: vec![], zeros: 8 },
    };
    let ahead = [zeros(4), DiskOperation::Sync(SEGMENT)];
    assert_eq!(of_segment(outcomes(|| durable(b"1234"), &ahead, true)), [b"1234\0\0\0\0\0\0\0\0"]);
    let written = [&ahead[..], &[zeros(12), write(SEGMENT, 4, b"abcd")]].concat();
    let expected: [&[u8]; 2] = [b"1234\0\0\0\0\0\0\0\0", b"1234abcd\0\0\0\0"];
    assert_eq!(of_segment(outcomes(|| durable(b"1234"), &written, false)), expected);
}

#[test]
fn a_listing_leaves_out_only_zeros_that_are_far_past_all_data() {
    let mut files = durable(b"1234");
    let bytes = PaddedBytes { bytes: vec![], zeros: 1_000 };
    files.carry_out(DiskOperation::Write { file: SEGMENT, offset: 4, bytes });
    files.carry_out(DiskOperation::Sync(SEGMENT));
    files.carry_out(write(SEGMENT, 4, &[7; 100]));
    // All of the last write is lost, and the file gets its old length.
    let mut draws = [2, 0].into_iter();
    files.crash(false, &mut |_| draws.next().unwrap());
    let listed = files.list();
    assert_eq!((listed[0].start.len(), listed[0].size), (104 + SparseFile::ZEROS_KEPT, 1_004));
    assert_eq!(listed[0].all_bytes(), [&b"1234"[..], &[0; 1_000]].concat());
    files.write_half(SEGMENT, 4, vec![7; 200].into());
    assert_eq!(files.list()[0].start.len(), 204 + SparseFile::ZEROS_KEPT);
}

#[test]
fn a_file_without_a_name_is_removed() {
    let mut files = durable(b"old!");
    for operation in
        [DiskOperation::Create(SEGMENT), DiskOperation::Create(SEGMENT), DiskOperation::Delete(SEGMENT)]
    {
        files.carry_out(operation);
    }
    files.carry_out(DiskOperation::SyncDirectory);
    assert!(files.inodes.is_empty() && contents(&mut files).is_empty());
}

#[test]
fn a_file_that_corruption_deletes_stays_deleted_even_if_its_name_was_not_durable() {
    let mut files = durable(b"1234");
    files.carry_out(DiskOperation::Rename { from: SEGMENT, to: File::Segment(2) });
    assert_eq!(
        files.corrupt(&mut |bound| bound - 1),
        Some(Damage { file: File::Segment(2), kind: DamageKind::Deleted })
    );
    files.crash(false, &mut |_| 0);
    assert_eq!(contents(&mut files), []);
}

#[test]
fn corruption_changes_what_recovery_can_check() {
    let mut random = Randomness::seeded(7);
    let mut bits = 0;
    let mut sectors = 0;
    let mut cut = 0;
    let mut deleted = 0;
    for _ in 0..1_000 {
        let mut files = durable(b"12345678");
        for (offset, bytes) in [(8, b"abcd"), (12, b"ABCD")] {
            files.carry_out(write(SEGMENT, offset, bytes));
            files.carry_out(DiskOperation::Sync(SEGMENT));
        }
        let Damage { file, kind } = files.corrupt(&mut |bound| random.below(Stream::Swarm, bound)).unwrap();
        assert_eq!(file, SEGMENT);
        let files = contents(&mut files);
        let Some((_, bytes)) = files.first() else {
            assert_eq!(kind, DamageKind::Deleted);
            deleted += 1;
            continue;
        };
        let intact = b"12345678abcd";
        let last = b"ABCD";
        if bytes.len() < 16 {
            assert!(b"12345678abcdABCD".starts_with(bytes));
            assert_eq!(kind, DamageKind::Cut { from: 16, to: bytes.len() });
            cut += 1;
            continue;
        }
        assert_eq!(&bytes[12..], last, "damage at the end looks like an interrupted write");
        let damaged = (0..12).filter(|at| bytes[*at] != intact[*at]).collect::<Vec<_>>();
        let first = damaged[0];
        match damaged.len() {
            1 => {
                assert_eq!((bytes[first] ^ intact[first]).count_ones(), 1);
                let bit = (bytes[first] ^ intact[first]).trailing_zeros().into();
                assert_eq!(kind, DamageKind::Flipped { byte: first, bit });
                bits += 1;
            }
            _ => {
                assert_eq!((&bytes[first..first + SECTOR], first % SECTOR), (&[0; SECTOR][..], 0));
                assert_eq!(kind, DamageKind::Zeroed { start: first, end: first + SECTOR });
                sectors += 1;
            }
        }
    }
    assert!([bits, sectors, cut, deleted].iter().all(|count| (150..350).contains(count)));
    assert_eq!(FileSystem::new(SECTOR).corrupt(&mut |bound| bound - 1), None);
}
