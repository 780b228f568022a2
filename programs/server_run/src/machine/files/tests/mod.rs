//! Tests what a server's files keep after syncs, power losses and damage.

mod linux;

use super::*;
use proptest::prelude::*;
use seaworthy_engine::base::randomness::{Randomness, Stream};
use seaworthy_engine::base::time::Span;

// The numbers of the files `a` and `b`.
const A: u64 = 2;
const B: u64 = 3;

fn create(file: u64, name: &str) -> Call {
    Call::Create { directory: ROOT, name: name.into(), file, kind: FileKind::File, mode: 0o600 }
}

fn write(file: u64, offset: u64, data: &[u8]) -> Call {
    Call::Write { file, offset, data: data.to_vec() }
}

fn sync(file: u64) -> Call {
    Call::Sync { file, id: 0 }
}

fn rename(name: &str, to_name: &str) -> Call {
    Call::Rename { directory: ROOT, name: name.into(), to_directory: ROOT, to_name: to_name.into() }
}

fn sync_data(file: u64, offset: u64, length: u64) -> Call {
    Call::SyncData { file, id: 0, offset, length }
}

/// A new disk after these calls.
fn after(posix_names: bool, calls: &[Call]) -> ServerFiles {
    carry_out(ServerFiles::new(posix_names, &[]), calls)
}

fn carry_out(mut files: ServerFiles, calls: &[Call]) -> ServerFiles {
    for call in calls {
        match *call {
            Call::Sync { file, .. } => files.sync(file, files.changes, None),
            Call::SyncData { file, offset, length, .. } => {
                files.sync(file, files.changes, Some(offset..offset + length))
            }
            _ => files.change(Time::ZERO, call).expect("the call is valid"),
        }
    }
    files
}

/// The content of each file in the root directory.
fn contents(files: &ServerFiles) -> BTreeMap<String, Vec<u8>> {
    let all = files.clone().list(false);
    let content = |file: &u64| {
        let stored = all.iter().find(|stored| stored.file == *file).expect("it is listed");
        let mut bytes = vec![0; stored.size as usize];
        for extent in &stored.extents {
            bytes[extent.offset as usize..][..extent.data.len()].copy_from_slice(&extent.data);
        }
        bytes
    };
    all[0].entries.iter().map(|(name, file)| (name.clone(), content(file))).collect()
}

fn after_power_loss(files: &ServerFiles, later: Span, seed: u64) -> BTreeMap<String, Vec<u8>> {
    let mut files = files.clone();
    let mut random = Randomness::seeded(seed);
    files.lose_power(Time::ZERO + later, &mut |bound| random.below(Stream::Swarm, bound));
    contents(&files)
}

/// Every state that a power loss can leave `later`. A state reads like `a=12 b=`: each file, with the first byte of
/// each of its sectors.
fn outcomes_after(files: &ServerFiles, later: Span) -> Vec<String> {
    let text = |(name, bytes): (String, Vec<u8>)| {
        format!(
            "{name}={}",
            String::from_iter(bytes.chunks(SECTOR as usize).map(|sector| sector[0].to_string()))
        )
    };
    let outcome = |seed| Vec::from_iter(after_power_loss(files, later, seed).into_iter().map(text)).join(" ");
    BTreeSet::from_iter((0..400).map(outcome)).into_iter().collect()
}

fn outcomes(posix_names: bool, calls: &[Call]) -> Vec<String> {
    outcomes_after(&after(posix_names, calls), Span::ZERO)
}

#[test]
fn a_power_loss_drops_reorders_and_tears_only_what_was_not_synced() {
    let calls = [create(A, "a"), write(A, 0, &[1; 512]), sync(A), write(A, 512, &[2; 1024])];
    assert_eq!(outcomes(false, &calls), ["a=1", "a=102", "a=12", "a=122"]);
}

#[test]
fn a_sync_covers_only_its_file_and_only_earlier_writes() {
    let mut files = after(false, &[create(A, "a"), create(B, "b"), write(A, 0, &[1]), write(B, 0, &[1])]);
    let last = files.begin_sync(B).expect("it exists");
    files.change(Time::ZERO, &write(B, 0, &[2])).expect("it is valid");
    files.sync(B, last, None);
    assert_eq!(outcomes_after(&files, Span::ZERO), ["a= b=1", "a= b=2", "a=1 b=1", "a=1 b=2"]);
}

#[test]
fn ext4_keeps_names_in_order_and_at_any_sync_but_posix_needs_that_of_the_directory() {
    let calls = [create(A, "a"), create(B, "b"), sync(A), sync(ROOT)];
    assert_eq!(outcomes(false, &calls[..2]), ["", "a=", "a= b="]);
    assert_eq!(outcomes(false, &calls[..3]), ["a= b="]);
    assert_eq!(outcomes(true, &calls[..3]), ["", "a=", "a= b=", "b="]);
    assert_eq!(outcomes(true, &calls), ["a= b="]);
}

#[test]
fn a_file_that_is_replaced_without_a_sync_can_be_empty_but_not_on_ext4() {
    let calls = [
        create(A, "a"),
        write(A, 0, &[1]),
        sync(0),
        create(B, "b"),
        write(B, 0, &[2]),
        rename("b", "a"),
        sync(ROOT),
    ];
    assert_eq!(outcomes(false, &calls), ["a=2"]);
    assert_eq!(outcomes(true, &calls), ["a=", "a=2"]);
}

#[test]
fn a_file_that_is_cut_and_written_again_is_old_empty_or_new() {
    let calls = [
        create(A, "a"),
        write(A, 0, &[1; 1024]),
        sync(A),
        Call::Resize { file: A, size: 0 },
        write(A, 0, &[2]),
    ];
    assert_eq!(outcomes(false, &calls), ["a=", "a=11", "a=2"]);
}

#[test]
fn linux_writes_names_back_after_five_seconds_and_data_after_35() {
    let files = after(false, &[create(A, "a"), write(A, 0, &[1])]);
    assert_eq!(outcomes_after(&files, Span::seconds(5)), ["a=", "a=1"]);
    assert_eq!(outcomes_after(&files, Span::seconds(35)), ["a=1"]);
}

#[test]
fn the_data_of_a_failed_sync_can_be_read_but_no_later_sync_stores_it() {
    let mut files = after(false, &[create(A, "a"), write(A, 0, &[1; 512])]);
    files.fail_sync(Time::ZERO, A, files.changes, None, &mut |_| 0);
    files.change(Time::ZERO, &write(A, 512, &[2])).expect("it is valid");
    files.sync(A, files.changes, None);
    assert_eq!(contents(&files)["a"][0], 1);
    assert_eq!(outcomes_after(&files, Span::ZERO), ["a=02"]);
}

#[test]
fn damage_spares_installed_files() {
    let files = after(
        false,
        &[create(A, "a"), write(A, 0, &[9; 9]), Call::Install, create(B, "b"), write(B, 0, &[9; 9]), sync(B)],
    );
    for seed in 0..40 {
        let mut damaged = files.clone();
        let mut random = Randomness::seeded(seed);
        let damage =
            damaged.damage(None, &mut |bound| random.below(Stream::Swarm, bound)).expect("b has data");
        assert!(damage.to_string().contains("/b"), "{damage}");
        let left = after_power_loss(&damaged, Span::ZERO, seed);
        assert!(left["a"] == [9; 9] && left.get("b") != left.get("a"), "{damage}");
    }
}

#[test]
fn damage_aims_at_the_values_of_clients_but_not_always() {
    let calls = [
        create(A, "a"),
        write(A, 0, &[9; 50_000]),
        create(B, "b"),
        write(B, 0, &[9; 50_000]),
        write(B, 7_000, b"V"),
        sync(0),
    ];
    let find = |data: &[u8]| Vec::from_iter(data.iter().position(|byte| *byte == b'V').map(|at| at..at + 1));
    let files = after(false, &calls);
    let damages = Vec::from_iter((0..100).map(|seed| {
        let mut random = Randomness::seeded(seed);
        files
            .clone()
            .damage(Some(&find), &mut |bound| random.below(Stream::Swarm, bound))
            .unwrap()
            .to_string()
    }));
    let count = |text: &str| damages.iter().filter(|damage| damage.contains(text)).count();
    assert!(
        30 < count("of byte 7000 of /b flipped") && 0 < count("bytes 6656 to 7167 of /b zeroed"),
        "{damages:?}"
    );
    assert!(0 < count("of /a flipped"), "{damages:?}");
}

#[test]
fn a_call_that_makes_no_sense_is_an_error() {
    let remove = Call::Remove { directory: ROOT, name: "b".into() };
    let in_a_file = Call::Link { directory: A, name: "b".into(), file: A };
    for call in
        [create(A, "b"), write(B, 0, &[1]), write(ROOT, 0, &[1]), write(A, u64::MAX, &[1]), remove, in_a_file]
    {
        assert!(after(false, &[create(A, "a")]).change(Time::ZERO, &call).is_err(), "{call:?}");
    }
}

proptest! {
    #[test]
    fn a_file_equals_a_vector_and_a_power_loss_leaves_of_each_byte_a_value_since_the_last_sync(
        steps in prop::collection::vec((0..5u8, 0..1_500usize, 1..700usize), 1..12),
        posix_names: bool,
        is_for_linux: bool,
        seed: u64,
    ) {
        let mut calls = vec![create(A, "a"), sync(ROOT)];
        let mut twin = Vec::new();
        let mut versions = vec![twin.clone()];
        for (number, (kind, offset, length)) in steps.into_iter().enumerate() {
            if kind == 0 {
                calls.push(sync(A));
                versions.clear();
            } else if kind == 1 {
                calls.push(Call::Resize { file: A, size: offset as u64 });
                twin.resize(offset, 0);
            } else {
                calls.push(write(A, offset as u64, &vec![number as u8 + 1; length]));
                twin.resize(twin.len().max(offset + length), 0);
                twin[offset..offset + length].fill(number as u8 + 1);
            }
            versions.push(twin.clone());
        }
        let files = carry_out(ServerFiles::new(posix_names, &[]).for_linux(is_for_linux), &calls);
        prop_assert_eq!(&contents(&files)["a"], &twin);
        prop_assert_eq!(&after_power_loss(&files, Span::seconds(40), seed)["a"], &twin);
        let left = &after_power_loss(&files, Span::ZERO, seed)["a"];
        prop_assert!(versions.iter().any(|version| version.len() <= left.len()));
        prop_assert!(versions.iter().any(|version| left.len() <= version.len()));
        for (at, byte) in left.iter().enumerate() {
            prop_assert!(versions.iter().any(|version| version.get(at).unwrap_or(&0) == byte), "byte {}", at);
        }
    }
}

#[test]
fn a_hole_takes_no_memory_and_each_unsynced_version_does() {
    let sparse = [create(A, "a"), Call::Resize { file: A, size: 1 << 40 }, write(A, 1 << 39, b"x"), sync(A)];
    assert_eq!(after(false, &sparse).held_bytes(), 4 * SECTOR);
    let mut calls = sparse.to_vec();
    calls.extend(vec![write(A, 1 << 39, b"y"); 100]);
    assert_eq!(after(false, &calls).held_bytes(), 104 * SECTOR);
    calls.push(sync(A));
    assert_eq!(after(false, &calls).held_bytes(), 4 * SECTOR);
}

/// The outcomes without a host fault, and with it.
fn outcomes_by_fault(fault: HostFault, calls: &[&[Call]], later: Span) -> [Vec<String>; 2] {
    [&[][..], &[fault]]
        .map(|faults| outcomes_after(&carry_out(ServerFiles::new(false, faults), &calls.concat()), later))
}

#[test]
fn a_file_that_replaces_another_can_read_as_zeros_until_the_next_commit() {
    let old = [create(A, "a"), write(A, 0, &[1; 512]), sync(A), create(B, "b"), write(B, 0, &[2; 512])];
    let outcomes =
        |calls: &[Call], later| outcomes_by_fault(HostFault::RenameBeforeData, &[&old, calls], later);
    let replace = [rename("b", "a"), sync(ROOT)];
    assert_eq!(outcomes(&replace, Span::ZERO), [vec!["a=2"], vec!["a=0", "a=2"]]);
    assert_eq!(outcomes(&replace, Span::seconds(5)), [["a=2"]; 2]);
    assert_eq!(outcomes(&[rename("b", "a"), sync(ROOT), sync(ROOT)], Span::ZERO), [["a=2"]; 2]);
    assert_eq!(outcomes(&[rename("b", "a"), sync(ROOT), sync(B)], Span::ZERO), [["a=2"]; 2]);
    assert_eq!(outcomes(&[sync(B), rename("b", "a"), sync(ROOT)], Span::ZERO), [["a=2"]; 2]);
}

#[test]
fn only_a_sync_that_needs_the_journal_makes_other_names_durable() {
    let start = [
        create(A, "a"),
        write(A, 0, &[1; 512]),
        Call::Resize { file: A, size: 8_192 },
        sync(A),
        create(B, "b"),
    ];
    let keeps_name = |calls: &[Call]| {
        let outcomes = outcomes_by_fault(HostFault::SyncWithoutNames, &[&start, calls], Span::ZERO);
        outcomes.map(|all| all.iter().all(|outcome| outcome.contains("b=")))
    };
    assert_eq!(keeps_name(&[sync(A)]), [true, false]);
    assert_eq!(keeps_name(&[write(A, 0, &[2; 512]), sync_data(A, 0, 1 << 20)]), [true, false]);
    // Each of these needs the journal: a new time, a new block, a new size, and a directory.
    assert_eq!(keeps_name(&[write(A, 0, &[2; 512]), sync(A)]), [true, true]);
    assert_eq!(keeps_name(&[write(A, 4_096, &[2; 512]), sync_data(A, 0, 1 << 20)]), [true, true]);
    assert_eq!(keeps_name(&[write(A, 8_192, &[2; 512]), sync_data(A, 0, 1 << 20)]), [true, true]);
    assert_eq!(keeps_name(&[sync_data(ROOT, 0, 1 << 20)]), [true, true]);
}

#[test]
fn a_sync_of_a_range_covers_its_whole_pages_and_no_others() {
    let start = [
        create(A, "a"),
        write(A, 0, &[1; 4_608]),
        sync(A),
        write(A, 0, &[2; 512]),
        write(A, 4_096, &[2; 512]),
    ];
    let outcomes = |offset, length| {
        outcomes_by_fault(HostFault::RangeSync, &[&start, &[sync_data(A, offset, length)]], Span::ZERO)
    };
    assert_eq!(outcomes(4_000, 1), [vec!["a=211111112"], vec!["a=211111111", "a=211111112"]]);
    assert_eq!(outcomes(4_096, 1), [vec!["a=211111112"], vec!["a=111111112", "a=211111112"]]);
    assert_eq!(outcomes(4_095, 2), [["a=211111112"]; 2]);
    let mut files = carry_out(ServerFiles::new(false, &[HostFault::RangeSync]), &start);
    files.fail_sync(Time::ZERO, A, files.changes, Some(0..1), &mut |_| 0);
    assert_eq!(outcomes_after(&carry_out(files, &[sync(A)]), Span::ZERO), ["a=111111112"]);
}

#[test]
fn a_tail_of_zeros_ends_where_a_write_has_ended() {
    let start = [create(A, "a"), write(A, 0, &[1; 512]), sync(A), write(A, 512, &[2; 1_024])];
    let [without_fault, with_fault] = outcomes_by_fault(HostFault::ZeroTail, &[&start], Span::ZERO);
    assert_eq!(
        Vec::from_iter(with_fault.iter().filter(|outcome| !without_fault.contains(outcome))),
        ["a=100", "a=120"]
    );
    assert_eq!(outcomes_by_fault(HostFault::ZeroTail, &[&start, &[sync(A)]], Span::ZERO), [["a=122"]; 2]);
}

#[cfg(target_os = "linux")]
#[test]
fn shared_extents_have_the_bytes_of_their_start_until_the_next_one() {
    use seaworthy_wire::host::shared_extents::SLOT_SIZE;
    use std::os::unix::fs::FileExt;
    let store = std::fs::File::open(extent_store::path().unwrap()).unwrap();
    let read = |stored: &StoredFile| {
        let mut bytes = vec![0; stored.size as usize];
        for extent in &stored.shared_extents {
            let part = &mut bytes[extent.offset as usize..][..extent.length as usize];
            store.read_exact_at(part, extent.slot * SLOT_SIZE).unwrap();
        }
        bytes
    };
    let mut files = after(false, &[create(A, "a"), sync(0)]);
    let mut random = Randomness::seeded(1);
    let mut draw = |bound| random.below(Stream::Swarm, bound);
    for _ in 0..300 {
        let listed = files.list(true);
        let expected = contents(&files);
        for _ in 0..draw(4) {
            let offset = (draw(3) * SLOT_SIZE + draw(20_000)).saturating_sub(10_000);
            let call = match draw(6) {
                0 => Call::Resize { file: A, size: offset },
                1 => sync(A),
                _ => write(A, offset, &vec![draw(3) as u8; 1 + draw(9_000) as usize]),
            };
            files = carry_out(files, &[call]);
        }
        if draw(2) == 0 {
            files.lose_power(Time::ZERO, &mut draw);
        }
        assert!(read(&listed[1]) == expected["a"]);
    }
    let last = carry_out(files, &[write(A, 0, b"only here")]).list(true);
    assert!(read(&last[1]).iter().all(|byte| *byte == 0), "the store forgets a disk that is gone");
}
