//! Every storage recovers what was made durable, and rejects damaged data and the data of other servers.

use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::{HardState, Record};
use seaworthy_core::journal::Identity;
use seaworthy_core::kv::state_machine::{Operation, Request};
use seaworthy_core::kv::{Command, Limits, Store};
use seaworthy_core::membership::Membership;
use seaworthy_core::message::{Entry, Payload};
use seaworthy_core::raft::founding_disk;
use seaworthy_core::types::{Bytes, EntryId, LogIndex, NodeId, SessionId, Term};
use seaworthy_server::storage::{FileStorage, JsonStorage, MemoryStorage, Storage, StorageError};
use std::fs;
use std::os::unix::fs::{FileExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};

const IDENTITY: Identity = Identity { cluster: 7, node: NodeId::new(1) };

fn founding() -> DurableState {
    founding_disk::<Store>(Membership::new([1, 2, 3].map(NodeId::new)), Limits::default())
}

/// Batches with records and entries of every type.
fn batches() -> Vec<Vec<Record>> {
    let command = |line: &str| {
        let operation = Operation::Command(Command::parse(line).expect("the command is valid"));
        Payload::Data(Request { session: SessionId(2), sequence: 1, operation }.encode())
    };
    let register = Request { session: SessionId::ZERO, sequence: 77, operation: Operation::Register };
    let payloads = [
        Payload::Noop,
        Payload::Data(register.encode()),
        command("HSET ship 'a b':\"\\xff\\n\" c:d"),
        Payload::Data(Bytes::from("no request")),
        Payload::Membership(Box::new(Membership::new([1, 2].map(NodeId::new)))),
    ];
    let entry = |(index, payload)| Entry { id: EntryId::new(3, index), payload };
    let entries: Vec<Entry> = (1..).zip(payloads).map(entry).collect();
    let mut snapshot = founding().snapshot.expect("the initial state has a snapshot");
    snapshot.last = EntryId::new(3, 2);
    vec![
        vec![Record::HardState(HardState { term: Term(3), vote: Some(NodeId::new(2)) })],
        vec![Record::Append(entries[..4].to_vec()), Record::Append(entries[3..].to_vec())],
        vec![Record::Snapshot { snapshot: Box::new(snapshot), compacted: LogIndex(1) }],
        vec![Record::HardState(HardState { term: Term(4), vote: None })],
    ]
}

/// Persists one batch after the other, and recovers the state after each.
fn assert_recovers<S: Storage>(open: impl Fn() -> S) {
    let mut expected = founding();
    for batch in batches() {
        let mut disk = open();
        assert_eq!(disk.recover().expect("the disk is intact"), expected);
        disk.persist(batch.clone()).expect("the disk has space");
        disk.on_idle().expect("the disk has space");
        batch.into_iter().for_each(|record| expected.persist(record));
    }
    assert_eq!(open().recover().expect("the disk is intact"), expected);
}

/// The path of a directory that does not exist yet, and its parent.
fn new_path() -> (tempfile::TempDir, PathBuf) {
    let parent = tempfile::tempdir().expect("the directory can be created");
    let path = parent.path().join("data");
    (parent, path)
}

fn error<S: std::fmt::Debug>(result: Result<S, StorageError>) -> String {
    result.expect_err("the storage returns an error").to_string()
}

#[test]
fn every_storage_recovers_what_was_made_durable() {
    let memory = MemoryStorage::new(founding());
    assert_recovers(|| memory.clone());
    let (_parent, path) = new_path();
    FileStorage::create(&path, IDENTITY, founding()).expect("the directory is new");
    assert_recovers(|| FileStorage::open(&path, IDENTITY).expect("the directory is not in use"));
    let (_parent, path) = new_path();
    JsonStorage::create(&path, IDENTITY, founding()).expect("the directory is new");
    assert_recovers(|| JsonStorage::open(&path, IDENTITY).expect("the directory is not in use"));
}

#[test]
fn a_directory_belongs_to_one_server_and_is_open_in_one_process() {
    let (_parent, path) = new_path();
    assert!(error(FileStorage::open(&path, IDENTITY)).contains("does not contain a server"));
    FileStorage::create(&path, IDENTITY, founding()).expect("the directory is new");
    assert!(error(FileStorage::create(&path, IDENTITY, founding())).contains("already belongs to a server"));
    let held = FileStorage::open(&path, IDENTITY).expect("the directory is not in use");
    assert!(error(FileStorage::open(&path, IDENTITY)).contains("in use by another process"));
    drop(held);
    for (identity, why) in [
        (Identity { cluster: 8, ..IDENTITY }, "belongs to cluster 0000000000000007, not to 0000000000000008"),
        (Identity { node: NodeId::new(2), ..IDENTITY }, "belongs to n1, not to n2"),
    ] {
        let error = error(FileStorage::open(&path, identity).expect("the directory is not in use").recover());
        assert!(error.ends_with(why), "the error does not mention damage: {error}");
    }
    assert_eq!(
        FileStorage::open(&path, IDENTITY)
            .expect("the directory is not in use")
            .recover()
            .expect("the disk is unchanged"),
        founding()
    );
}

/// A new server would forget the vote and the log of the existing one.
#[test]
fn a_directory_with_another_storage_format_is_not_overwritten() {
    let (_parent, path) = new_path();
    FileStorage::create(&path, IDENTITY, founding()).expect("the directory is new");
    assert!(error(JsonStorage::create(&path, IDENTITY, founding())).contains("already belongs to a server"));
    assert!(
        error(JsonStorage::open(&path, IDENTITY).expect("the directory is not in use").recover())
            .contains("another storage format")
    );
    let (_parent, path) = new_path();
    JsonStorage::create(&path, IDENTITY, founding()).expect("the directory is new");
    assert!(error(FileStorage::create(&path, IDENTITY, founding())).contains("already belongs to a server"));
    assert!(
        error(FileStorage::open(&path, IDENTITY).expect("the directory is not in use").recover())
            .contains("another storage format")
    );
}

#[test]
fn a_new_directory_is_private_and_may_be_shared_only_with_its_group() {
    let (parent, path) = new_path();
    FileStorage::create(&path, IDENTITY, founding()).expect("the directory is new");
    let mode = |path: &Path| fs::metadata(path).expect("the file exists").permissions().mode() & 0o777;
    assert_eq!(mode(&path), 0o700);
    for file in fs::read_dir(&path).expect("the directory exists") {
        assert_eq!(mode(&file.expect("the file exists").path()), 0o600);
    }
    let link = parent.path().join("link");
    symlink(&path, &link).expect("the link can be created");
    fs::set_permissions(&path, fs::Permissions::from_mode(0o2770)).expect("the test owns the directory");
    let mut storage = FileStorage::open(&link, IDENTITY).expect("the link leads to the directory");
    storage.recover().expect("the files are whole");
    assert!(error(FileStorage::open(&path, IDENTITY)).contains("in use by another process"));
    drop(storage);
    assert!(error(FileStorage::open(&path.join("LOCK"), IDENTITY)).contains("is not a directory"));
    fs::set_permissions(&path, fs::Permissions::from_mode(0o777)).expect("the test owns the directory");
    assert!(error(FileStorage::open(&path, IDENTITY)).contains("other users can write"));
}

/// The segment files of a disk, in ascending order.
fn segments(path: &Path) -> Vec<PathBuf> {
    let files =
        fs::read_dir(path).expect("the directory exists").map(|file| file.expect("the file exists").path());
    let mut segments: Vec<_> =
        files.filter(|file| file.extension().is_some_and(|kind| kind == "segment")).collect();
    segments.sort();
    segments
}

/// Creates a disk with two batches, and returns its only segment file.
fn segment(path: &Path) -> PathBuf {
    FileStorage::create(path, IDENTITY, founding()).expect("the directory is new");
    let mut disk = FileStorage::open(path, IDENTITY).expect("the directory is not in use");
    disk.recover().expect("the disk is intact");
    batches().into_iter().take(2).for_each(|batch| disk.persist(batch).expect("the disk has space"));
    let [segment] = &segments(path)[..] else { panic!("there is one segment after a start") };
    segment.clone()
}

/// Each batch in a segment begins at a multiple of this offset.
const SECTOR: u64 = 4096;

fn damage(path: &Path, offset: u64) {
    let file = fs::OpenOptions::new().write(true).open(path).expect("the test owns the file");
    file.write_all_at(b"rot", offset).expect("the disk has space");
}

#[test]
fn an_incomplete_last_write_is_removed_and_other_damage_is_reported() {
    // The last batch is damaged. No later record shows that it was durable, so it counts as an incomplete write.
    let (_parent, path) = new_path();
    damage(&segment(&path), 2 * SECTOR + 50);
    let mut disk = FileStorage::open(&path, IDENTITY).expect("the directory is not in use");
    let state = disk.recover().expect("the incomplete write is removed");
    drop(disk);
    let mut expected = founding();
    batches().into_iter().take(1).flatten().for_each(|record| expected.persist(record));
    assert_eq!(state, expected);
    // The batch before it is damaged. The last batch shows that it was durable.
    let (_parent, path) = new_path();
    let file = segment(&path);
    damage(&file, SECTOR + 50);
    let before = fs::read(&file).expect("the file exists");
    let error = error(FileStorage::open(&path, IDENTITY).expect("the directory is not in use").recover());
    assert!(error.contains("is damaged") && error.contains("add it again with a new id"), "{error}");
    assert_eq!(fs::read(&file).expect("the file exists"), before, "a damaged file is not changed");
}

#[test]
fn after_an_idle_time_damage_to_the_last_batch_is_reported_as_well() {
    let recover_damaged = |idles: bool| {
        let (_parent, path) = new_path();
        FileStorage::create(&path, IDENTITY, founding()).expect("the directory is new");
        let mut disk = FileStorage::open(&path, IDENTITY).expect("the directory is not in use");
        disk.recover().expect("the disk is intact");
        batches().into_iter().take(1).for_each(|batch| disk.persist(batch).expect("the disk has space"));
        if idles {
            disk.on_idle().expect("the disk has space");
        }
        drop(disk);
        damage(segments(&path).last().expect("there is a segment"), SECTOR + 10);
        FileStorage::open(&path, IDENTITY).expect("the directory is not in use").recover()
    };
    assert!(error(recover_damaged(true)).contains("is damaged"));
    assert_eq!(recover_damaged(false).expect("it counts as an incomplete write"), founding());
}

/// The files that a test puts into a data directory.
struct Copies {
    /// The segment before the last batch was written.
    older: Vec<u8>,
    /// The first segment of server 2 of the same cluster.
    other_node: Vec<u8>,
    /// The first segment of server 1 of another cluster.
    other_cluster: Vec<u8>,
}

impl Copies {
    fn new() -> Self {
        let segment_of = |identity| {
            let (_parent, path) = new_path();
            FileStorage::create(&path, identity, founding()).expect("the directory is new");
            fs::read(&segments(&path)[0]).expect("there is a segment")
        };
        Self {
            older: vec![],
            other_node: segment_of(Identity { node: NodeId::new(2), ..IDENTITY }),
            other_cluster: segment_of(Identity { cluster: 8, ..IDENTITY }),
        }
    }
}

/// What a start finds after something has happened to the files.
enum Verdict {
    /// All acknowledged writes.
    Complete,
    /// The state before the last batch, without a warning: nothing in the files shows that they are older.
    Outdated,
    /// An error that contains this text.
    Refused(&'static str),
}

/// Each way in which the files of a server can be missing, cut, doubled, old or those of another server. After each, a
/// new server cannot be created there, so that the old one does not forget its votes and its log.
#[test]
fn each_change_of_a_data_directory_has_its_verdict() {
    use Verdict::{Complete, Outdated, Refused};
    fn named(segment: &Path, name: &str) -> PathBuf {
        segment.with_file_name(name)
    }
    fn cut(segment: &Path, length: u64) {
        let file = fs::OpenOptions::new().write(true).open(segment).expect("the test owns the file");
        file.set_len(length).expect("the file can be cut");
    }
    fn put(path: PathBuf, bytes: &[u8]) {
        fs::write(path, bytes).expect("the test owns the directory");
    }
    const NEXT: &str = "0000000000000003.segment";
    type Change = fn(&Path, &Copies);
    let cases: [(&str, Change, Verdict); 18] = [
        ("nothing", |_, _| {}, Complete),
        (
            "all segments are missing",
            |it, _| fs::remove_file(it).expect("it exists"),
            Refused("0000000000000002.segment is missing"),
        ),
        ("the segment is empty", |it, _| cut(it, 0), Refused("only the first 0 bytes are left")),
        (
            "the segment is cut within its header",
            |it, _| cut(it, 59),
            Refused("only the first 59 bytes are left"),
        ),
        (
            "the segment is cut to one sector",
            |it, _| cut(it, SECTOR),
            Refused(
                "0000000000000002.segment: the end of the file is missing, only the first 4096 bytes are left",
            ),
        ),
        (
            "the segment is cut within a record",
            |it, _| cut(it, 2 * SECTOR + 50),
            Refused("only the first 8242 bytes are left"),
        ),
        ("the segment is cut after its last record", |it, _| cut(it, 4 * SECTOR), Complete),
        (
            "the file that names the segment is missing",
            |it, _| fs::remove_file(it.with_extension("latest")).expect("it exists"),
            Complete,
        ),
        (
            "there is a copy with the next number",
            |it, _| put(named(it, NEXT), &fs::read(it).expect("it exists")),
            Refused("0000000000000003.segment: the header is that of 0000000000000002.segment"),
        ),
        ("there is a copy with another extension", |it, _| put(it.with_extension("bak"), b"copy"), Complete),
        (
            "an incomplete segment was left behind",
            |it, _| put(named(it, NEXT).with_extension("temporary"), b"half"),
            Complete,
        ),
        (
            "a deleted segment is back",
            |it, copies| put(named(it, "0000000000000001.segment"), &copies.older),
            Complete,
        ),
        ("the segment is an older copy", |it, copies| put(it.to_owned(), &copies.older), Outdated),
        (
            "the segment is that of another server",
            |it, copies| put(it.to_owned(), &copies.other_node),
            Refused("belongs to n2, not to n1"),
        ),
        (
            "there is also a segment of another server",
            |it, copies| put(named(it, NEXT), &copies.other_node),
            Refused("belongs to n2, not to n1"),
        ),
        (
            "there is also a segment of another cluster",
            |it, copies| put(named(it, NEXT), &copies.other_cluster),
            Refused("belongs to cluster 0000000000000008, not to 0000000000000007"),
        ),
        (
            "the segment is a directory",
            |it, _| {
                fs::remove_file(it).expect("it exists");
                fs::create_dir(it).expect("the name is free")
            },
            Refused("cannot read "),
        ),
        (
            "there is also a state in the other format",
            |it, _| put(named(it, "state.json"), b"{}"),
            Refused("contains the state of two servers"),
        ),
    ];
    let mut copies = Copies::new();
    for (case, change, verdict) in cases {
        let (_parent, path) = new_path();
        FileStorage::create(&path, IDENTITY, founding()).expect("the directory is new");
        let mut disk = FileStorage::open(&path, IDENTITY).expect("the directory is not in use");
        disk.recover().expect("the disk is intact");
        let mut states = vec![founding()];
        for batch in batches().into_iter().take(2) {
            copies.older = fs::read(&segments(&path)[0]).expect("there is a segment");
            disk.persist(batch.clone()).expect("the disk has space");
            let mut state = states[states.len() - 1].clone();
            batch.into_iter().for_each(|record| state.persist(record));
            states.push(state);
        }
        drop(disk);
        change(&segments(&path)[0], &copies);
        let founded = FileStorage::create(&path, IDENTITY, founding());
        assert!(error(founded).contains("already belongs to a server"), "{case}");
        let recovered = FileStorage::open(&path, IDENTITY).expect("the directory is not in use").recover();
        match verdict {
            Complete => assert_eq!(recovered.expect(case), states[2], "{case}"),
            Outdated => assert_eq!(recovered.expect(case), states[1], "{case}"),
            Refused(why) => {
                let error = error(recovered);
                assert!(error.contains(why), "{case}: {error}");
            }
        }
    }
}

#[test]
fn a_json_state_is_readable_and_an_invalid_one_is_rejected() {
    let (_parent, path) = new_path();
    JsonStorage::create(&path, IDENTITY, founding()).expect("the directory is new");
    let mut disk = JsonStorage::open(&path, IDENTITY).expect("the directory is not in use");
    disk.recover().expect("the disk is intact");
    batches().into_iter().take(2).for_each(|batch| disk.persist(batch).expect("the disk has space"));
    drop(disk);
    let file = path.join("state.json");
    let text = fs::read_to_string(&file).expect("the file is UTF-8");
    assert!(text.contains(r#""line": "HSET ship \"a b\":\"\\xff\\n\" c:d""#), "{text}");
    let cases = [
        (text.replace("\"format\": 2", "\"format\": 3"), "the file has format 3"),
        (text.replace("\"term\": 3,\n  \"vote\"", "\"term\": 1,\n  \"vote\""), "term is only 1"),
        (text.replacen("\"index\": 2", "\"index\": 4", 1), "does not follow"),
        (text.replace("HSET", "HSAT"), "unknown command"),
        (text[..text.len() / 2].to_owned(), "EOF"),
    ];
    for (text, why) in cases {
        fs::write(&file, text).expect("the test owns the file");
        let error = error(JsonStorage::open(&path, IDENTITY).expect("the directory is not in use").recover());
        assert!(error.contains(why), "{why}: {error}");
    }
    fs::remove_file(&file).expect("the test owns the file");
    let lost = error(JsonStorage::open(&path, IDENTITY).expect("the directory is not in use").recover());
    assert!(lost.ends_with("state.json: the file is missing, with all data of this server"), "{lost}");
    assert!(error(JsonStorage::create(&path, IDENTITY, founding())).contains("already belongs to a server"));
}
