use super::*;
use crate::storage::journal_file_io::OpenFiles;
use crate::storage::{FileStorage, Storage};
use seaworthy_core::background_work::SnapshotDisk;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::Record;
use seaworthy_core::injected_bug::NoBugs;
use seaworthy_core::journal::{DiskOperation, Identity, Journal, JournalConfig};
use seaworthy_core::membership::Membership;
use seaworthy_core::message::{Entry, Payload};
use seaworthy_core::snapshot::StateSource;
use seaworthy_core::types::{EntryId, NodeId};
use std::error::Error;
use std::path::Path;

type Result<T = ()> = std::result::Result<T, Box<dyn Error>>;

/// The bytes of an old segment: more than one write of zeros, and no multiple of it.
static OLD: [u8; 100_000] = [7; 100_000];

fn new_directory() -> Result<(tempfile::TempDir, Arc<Directory>)> {
    let root = tempfile::tempdir()?;
    let directory = Directory::create(&root.path().join("data"))?;
    Ok((root, Arc::new(directory)))
}

fn spare_names(directory: &Directory) -> Result<Vec<String>> {
    Ok(directory.names(|name| name.ends_with(SPARE_SUFFIX))?)
}

impl SpareFiles {
    /// Writes a segment, calls `before` with its path, gives it up, and waits for the zeros.
    fn add_segment(&mut self, number: u64, before: impl FnOnce(&Path) -> io::Result<()>) -> Result {
        let path = self.directory.join(&File::Segment(number).to_string());
        fs::write(&path, OLD)?;
        before(&path)?;
        self.add(File::Segment(number))?;
        while self.zeroed.iter().any(|(_, thread)| !thread.is_finished()) {
            thread::yield_now();
        }
        Ok(())
    }

    /// Creates a segment, and returns the bytes under its name.
    fn next_segment(&mut self) -> Result<Vec<u8>> {
        let created = self.create_segment(File::Temporary(99))?;
        let bytes = fs::read(self.directory.join(&File::Temporary(99).to_string()))?;
        assert_eq!(created.zeros, bytes.len() as u64);
        Ok(bytes)
    }
}

#[test]
fn a_spare_segment_is_reused_once_and_has_only_zeros() -> Result {
    let (_root, directory) = new_directory()?;
    let mut spare = SpareFiles::new(directory);
    spare.add_segment(1, |_| Ok(()))?;
    assert!(spare.next_segment()? == [0; OLD.len()]);
    assert!(spare.next_segment()?.is_empty());
    Ok(())
}

#[test]
fn a_file_that_an_operator_has_linked_replaced_or_deleted_is_not_reused() -> Result {
    let (root, directory) = new_directory()?;
    let link = root.path().join("link");
    let spare_path = directory.join(&spare_name(File::Segment(1)));
    let mut spare = SpareFiles::new(Arc::clone(&directory));
    spare.add_segment(1, |path| fs::hard_link(path, &link))?;
    assert!(spare.next_segment()?.is_empty());
    assert!(fs::read(&link)? == OLD, "a copy that was made with links stays as it is");
    let changes: [&dyn Fn() -> io::Result<()>; 3] = [
        &|| fs::remove_file(&spare_path),
        &|| fs::hard_link(&spare_path, root.path().join("later link")),
        &|| fs::rename(&link, &spare_path),
    ];
    for change in changes {
        spare.add_segment(1, |_| Ok(()))?;
        change()?;
        assert!(spare.next_segment()?.is_empty());
        assert!(spare_names(&directory)?.is_empty());
    }
    Ok(())
}

#[test]
fn spare_files_that_are_not_needed_are_deleted_after_many_snapshots_or_a_restart() -> Result {
    let (_root, directory) = new_directory()?;
    let mut spare = SpareFiles::new(Arc::clone(&directory));
    (1..=5).try_for_each(|number| spare.add_segment(number, |_| Ok(())))?;
    (0..UNUSED_SNAPSHOTS_MAX).for_each(|_| spare.on_snapshot());
    assert_eq!(spare_names(&directory)?.len(), 5);
    spare.on_snapshot();
    assert_eq!(spare_names(&directory)?.len(), ZEROED_AHEAD);
    drop(spare);
    fs::write(directory.join("wheel.spare"), "of an operator")?;
    SpareFiles::new(Arc::clone(&directory)).delete_earlier()?;
    assert_eq!(spare_names(&directory)?, ["wheel.spare"]);
    Ok(())
}

#[test]
fn a_very_long_segment_is_deleted() -> Result {
    let (_root, directory) = new_directory()?;
    let lengthen =
        |path: &Path| fs::OpenOptions::new().write(true).open(path)?.set_len(SEGMENT_LENGTH_MAX + 1);
    SpareFiles::new(Arc::clone(&directory)).add_segment(1, lengthen)?;
    assert!(spare_names(&directory)?.is_empty());
    Ok(())
}

fn snapshot(index: u64) -> File {
    File::Snapshot { index, number: index }
}

/// Writes a snapshot, which replaces the earlier ones.
fn write_snapshot(files: &mut OpenFiles, index: u64, bytes: &[u8]) -> Result<Arc<dyn StateSource>> {
    let mut disk = files.snapshot_files().disk();
    let file = snapshot(index);
    disk.perform(DiskOperation::Create(file))?;
    disk.perform(DiskOperation::Write { file, offset: 0, bytes: bytes.to_vec().into() })?;
    let source = disk.open(file)?;
    files.perform(DiskOperation::DeleteSnapshotsBefore(file))?;
    Ok(source)
}

#[test]
fn a_replaced_snapshot_is_overwritten_only_after_its_last_reader() -> Result {
    let (_root, directory) = new_directory()?;
    let mut files = OpenFiles::new(Arc::clone(&directory));
    let first = write_snapshot(&mut files, 1, b"the first")?;
    let mut first_file = fs::File::open(directory.join(&snapshot(1).to_string()))?;
    let _second = write_snapshot(&mut files, 2, b"second")?;
    let _third = write_snapshot(&mut files, 3, b"third")?;
    assert_eq!(first.read(0, 9).as_deref(), Some(&b"the first"[..]));
    drop(first);
    write_snapshot(&mut files, 4, b"fourth")?;
    assert_eq!(io::read_to_string(&mut first_file)?, "fourth");
    Ok(())
}

/// A follower writes its own snapshot while it installs a later one from the leader.
#[test]
fn a_snapshot_that_is_replaced_while_it_is_written_is_no_failure_of_the_disk() -> Result {
    let (_root, directory) = new_directory()?;
    let mut files = OpenFiles::new(directory);
    let mut slow = files.snapshot_files().disk();
    let file = snapshot(1);
    slow.perform(DiskOperation::Create(file))?;
    let _received = write_snapshot(&mut files, 2, b"received")?;
    let next = write_snapshot(&mut files, 3, b"next")?;
    slow.perform(DiskOperation::Write { file, offset: 0, bytes: b"slow".to_vec().into() })?;
    slow.open(file)?;
    assert_eq!(next.read(0, 4).as_deref(), Some(&b"next"[..]));
    Ok(())
}

#[test]
fn a_log_in_reused_files_is_recovered_after_each_batch() -> Result {
    const IDENTITY: Identity = Identity { cluster: 7, node: NodeId::new(1) };
    let root = tempfile::tempdir()?;
    let path = root.path().join("data");
    let mut expected = DurableState::founding(Membership::new([IDENTITY.node]), "state".into());
    FileStorage::create(&path, IDENTITY, expected.clone())?;
    let mut storage = FileStorage::open(&path, IDENTITY)?;
    storage.recover()?;
    // Open files keep the numbers of their inodes, so that a new file never has one of them.
    let mut names_by_inode = BTreeMap::<u64, BTreeSet<_>>::new();
    let mut opened = Vec::new();
    for index in 1..1_000 {
        // Some segments outgrow their zeros, and others are shorter than what was in their files before.
        let size = if index % 7 == 0 { 1_500_000 } else { 100 };
        let entry = Entry { id: EntryId::new(1, index), payload: Payload::Data(vec![7; size].into()) };
        let mut batch = vec![Record::Append(vec![entry])];
        if index % 3 == 0 {
            let mut snapshot = expected.snapshot.clone().ok_or("there is no snapshot")?;
            snapshot.last = EntryId::new(1, index);
            batch.push(Record::Snapshot { compacted: snapshot.last.index, snapshot: Box::new(snapshot) });
        }
        storage.persist(batch.clone())?;
        batch.into_iter().for_each(|record| expected.persist(record));
        let names = fs::read_dir(&path)?.map(|file| Ok(file?.file_name().to_string_lossy().into_owned()));
        let mut names = names.collect::<io::Result<Vec<_>>>()?;
        assert!(names.len() <= 5 + ZEROED_AHEAD, "{names:?}");
        names.retain(|name| name.ends_with(".segment"));
        let mut contents = Vec::new();
        for name in &names {
            contents.push(fs::read(path.join(name))?);
            let file = fs::File::open(path.join(name))?;
            if names_by_inode.entry(file.metadata()?.ino()).or_default().insert(name.clone()) {
                opened.push(file);
            }
        }
        let files = names.iter().map(String::as_str).zip(contents.iter().map(Vec::as_slice));
        let recovery = Journal::recover(IDENTITY, JournalConfig::default(), NoBugs, files)?;
        assert!(recovery.durable == expected, "after entry {index}");
        assert_eq!(recovery.report.torn, None, "old bytes would look like an incomplete write");
        if 10 <= opened.len() - names_by_inode.len() {
            return Ok(());
        }
    }
    Err("fewer than ten segments were in reused files".into())
}
