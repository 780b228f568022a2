//! The states that a power loss can leave of the files of a Linux program, and those that it cannot. `machine/README.md` lists them.

use super::*;
use HostFault::{RenameBeforeData, UnorderedNames, ZeroTail};

const C: u64 = 4;
const D: u64 = 5;

/// A disk that starts with the synced file `a` of one sector, and then gets these calls.
fn disk(faults: &[HostFault], calls: &[Call]) -> ServerFiles {
    let start = [create(A, "a"), write(A, 0, &[1; 512]), sync(0)];
    carry_out(carry_out(ServerFiles::new(false, faults).for_linux(true), &start), calls)
}

/// Every state that a power loss can leave after these calls, in the notation of [`outcomes_after`].
fn states(faults: &[HostFault], calls: &[Call]) -> Vec<String> {
    outcomes_after(&disk(faults, calls), Span::ZERO)
}

/// The distinct results of `look` after many power losses.
fn seen<T: Ord>(files: &ServerFiles, look: impl Fn(&ServerFiles) -> T) -> Vec<T> {
    let after = |seed| {
        let mut files = files.clone();
        let mut random = Randomness::seeded(seed);
        files.lose_power(Time::ZERO, &mut |bound| random.below(Stream::Swarm, bound));
        look(&files)
    };
    BTreeSet::from_iter((0..200).map(after)).into_iter().collect()
}

/// Every set of paths that a power loss can leave after these calls.
fn paths(faults: &[HostFault], calls: &[Call]) -> Vec<String> {
    seen(&disk(faults, calls), |files| {
        Vec::from_iter(files.named_files().into_iter().skip(1).map(|file| files.path(file))).join(" ")
    })
}

fn make_directory(file: u64, name: &str) -> Call {
    Call::Create { directory: ROOT, name: name.into(), file, kind: FileKind::Directory, mode: 0o700 }
}

fn create_in(directory: u64, file: u64, name: &str) -> Call {
    Call::Create { directory, name: name.into(), file, kind: FileKind::File, mode: 0o600 }
}

#[test]
fn an_append_can_be_lost_cut_or_have_a_hole_and_files_keep_no_order_of_their_data() {
    assert_eq!(states(&[], &[write(A, 512, &[2; 1024])]), ["a=1", "a=102", "a=12", "a=122"]);
    let both = [create(B, "b"), sync(0), write(A, 0, &[2]), write(B, 0, &[2])];
    assert_eq!(states(&[], &both), ["a=1 b=", "a=1 b=2", "a=2 b=", "a=2 b=2"]);
}

#[test]
fn a_write_in_place_can_survive_the_loss_of_an_earlier_size_only_for_linux_programs() {
    let resize = |size| Call::Resize { file: A, size };
    let outcomes = |is_for_linux, old: Call, calls: &[Call]| {
        let files =
            carry_out(ServerFiles::new(false, &[]).for_linux(is_for_linux), &[create(A, "a"), old, sync(A)]);
        outcomes_after(&carry_out(files, calls), Span::ZERO)
    };
    let short = write(A, 0, &[1; 100]);
    let long = write(A, 0, &[1; 1024]);
    let grow = [resize(1024), write(A, 0, &[2; 512])];
    assert_eq!(outcomes(false, short.clone(), &grow), ["a=1", "a=10", "a=20"]);
    assert_eq!(outcomes(true, short, &grow), ["a=1", "a=10", "a=2", "a=20"]);
    assert_eq!(
        outcomes(true, long.clone(), &[resize(512), write(A, 0, &[2])]),
        ["a=1", "a=11", "a=2", "a=21"]
    );
    // These writes need new blocks.
    assert_eq!(outcomes(true, long, &[resize(0), write(A, 0, &[2])]), ["a=", "a=11", "a=2"]);
    assert_eq!(outcomes(true, resize(512), &grow), ["a=0", "a=00", "a=20"]);
}

#[test]
fn a_header_in_the_last_sector_can_survive_without_the_append_before_it() {
    let calls = [create(B, "b"), write(B, 0, b"0"), sync(B), write(B, 1, b"x"), write(B, 0, b"1")];
    let left = seen(&disk(&[], &calls), |files| String::from_utf8(contents(files)["b"].clone()).unwrap());
    assert_eq!(left, ["0", "0x", "1", "1x"]);
}

#[test]
fn a_lost_name_takes_later_appends_with_it_but_not_later_writes_in_place() {
    let append = write(A, 512, &[2]);
    let overwrite = write(A, 0, &[2]);
    for faults in [&[][..], &[UnorderedNames]] {
        assert_eq!(states(faults, &[create(B, "b"), append.clone()]), ["a=1", "a=1 b=", "a=12 b="]);
        assert_eq!(states(faults, &[append.clone(), create(B, "b")]), ["a=1", "a=1 b=", "a=12", "a=12 b="]);
        assert_eq!(states(faults, &[create(B, "b"), overwrite.clone()]), ["a=1", "a=1 b=", "a=2", "a=2 b="]);
    }
    assert!(!states(&[ZeroTail], &[create(B, "b"), append]).contains(&"a=10".into()));
}

#[test]
fn a_tail_of_zeros_can_end_at_a_page() {
    let ends_in_zeros = |files: &ServerFiles| {
        Some(contents(files)["a"].clone()).filter(|a| a[512..].iter().all(|it| *it == 0))
    };
    let sizes = |faults| {
        seen(&disk(faults, &[write(A, 512, &[2; 5_000])]), |files| ends_in_zeros(files).map(|a| a.len()))
    };
    assert_eq!(sizes(&[]), [None, Some(512)]);
    assert_eq!(sizes(&[ZeroTail]), [None, Some(512), Some(4_096), Some(5_512)]);
}

#[test]
fn a_file_that_replaces_another_can_be_empty_or_partial_until_it_is_synced() {
    let calls = [create(B, "b"), write(B, 0, &[2; 1024]), rename("b", "a"), sync(ROOT), sync(ROOT), sync(B)];
    let files = disk(&[RenameBeforeData], &calls[..5]);
    assert_eq!(outcomes_after(&files, Span::seconds(30)), ["a=", "a=00", "a=02", "a=2", "a=20", "a=22"]);
    assert_eq!(outcomes_after(&files, Span::seconds(40)), ["a=22"]);
    assert_eq!(states(&[RenameBeforeData], &calls), ["a=22"]);
    assert_eq!(states(&[], &calls[..4]), ["a=22"]);
}

#[test]
fn a_rename_is_whole_and_names_keep_their_order_without_a_sync() {
    let calls = [create(B, "b"), write(B, 0, &[2]), sync(B), rename("b", "a"), create(C, "c")];
    for faults in [&[][..], &[RenameBeforeData, UnorderedNames]] {
        assert_eq!(states(faults, &calls), ["a=1 b=2", "a=2", "a=2 c="]);
    }
}

#[test]
fn on_btrfs_a_sync_keeps_its_own_names_and_no_others() {
    let two = [create(B, "b"), create(C, "c"), sync(C)];
    assert_eq!(paths(&[], &two), ["/a /b /c"]);
    assert_eq!(paths(&[UnorderedNames], &two), ["/a /b /c", "/a /c"]);
    let tree = |synced| [make_directory(B, "b"), create(C, "c"), create_in(B, D, "d"), sync(synced)];
    for synced in [B, D] {
        assert_eq!(paths(&[UnorderedNames], &tree(synced)), ["/a /b /b/d", "/a /b /c /b/d"]);
    }
    assert_eq!(paths(&[UnorderedNames], &tree(ROOT)), ["/a /b /c", "/a /b /c /b/d"]);
    assert_eq!(paths(&[UnorderedNames], &tree(0)), ["/a /b /c /b/d"]);
}

#[test]
fn on_btrfs_a_sync_loses_no_file_that_has_made_way() {
    let rotate = [rename("a", "old"), create(B, "a"), sync(B)];
    let link = Call::Link { directory: ROOT, name: "old".into(), file: A };
    let replace = [link, create(B, "b"), rename("b", "a"), sync(B)];
    for calls in [&rotate[..], &replace] {
        assert_eq!(states(&[UnorderedNames], calls), ["a= old=1"]);
    }
    let leave = Call::Rename { directory: B, name: "d".into(), to_directory: C, to_name: "d".into() };
    let remove = Call::Remove { directory: ROOT, name: "b".into() };
    let calls = [
        make_directory(B, "b"),
        make_directory(C, "c"),
        create_in(B, D, "d"),
        sync(0),
        leave,
        remove,
        sync(ROOT),
    ];
    assert_eq!(paths(&[UnorderedNames], &calls), ["/a /c /c/d"]);
}

#[test]
fn names_are_durable_after_one_commit_and_data_one_commit_after_it_is_written_back() {
    for (faults, commit) in [(&[][..], 5), (&[UnorderedNames], 30)] {
        let files = disk(faults, &[create(B, "b"), write(B, 0, &[2])]);
        let counts = [commit - 1, commit, commit + 34, commit + 35]
            .map(|at| outcomes_after(&files, Span::seconds(at)).len());
        assert_eq!(counts, [3, 2, 2, 1]);
    }
}

#[test]
fn new_permissions_can_be_lost_until_a_sync() {
    let calls = [Call::SetMode { file: A, mode: 0o640 }, Call::SetMode { file: A, mode: 0o644 }, sync(A)];
    let modes = |calls| seen(&disk(&[UnorderedNames], calls), |files| files.inodes[&A].mode);
    assert_eq!(modes(&calls[..2]), [0o600, 0o640, 0o644]);
    assert_eq!(modes(&calls), [0o644]);
}

#[test]
fn a_failed_sync_can_store_some_pages_and_a_size_without_its_data() {
    let after_failure = |faults, data: &[u8]| {
        let outcomes = (0..60).map(|seed| {
            let mut files = disk(faults, &[write(A, 0, data)]);
            let mut random = Randomness::seeded(seed);
            files.fail_sync(Time::ZERO, A, files.changes, None, &mut |bound| {
                random.below(Stream::Swarm, bound)
            });
            let left = &after_power_loss(&carry_out(files, &[sync(A)]), Span::ZERO, seed)["a"];
            String::from_iter(left.chunks(PAGE as usize).map(|page| page[0].to_string()))
        });
        Vec::from_iter(BTreeSet::from_iter(outcomes))
    };
    assert_eq!(after_failure(&[], &[2; 4_097]), ["1", "12", "2", "22"]);
    assert_eq!(after_failure(&[ZeroTail], &[2; 4_097]), ["10", "12", "20", "22"]);
}
