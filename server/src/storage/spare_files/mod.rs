//! Keeps the files that the journal no longer needs, and overwrites them instead of creating new ones.
//!
//! A server under load replaces hundreds of megabytes per minute. If the file system tells the disk about freed blocks
//! (`discard`, `TRIM`), the disk may then stop for hundreds of milliseconds, and all syncs with it. So a server frees space
//! only when it needs less than before.
//!
//! - A spare file is named `NAME.spare`. Recovery never reads it, and an operator may delete it at any time.
//! - A spare file is overwritten only while it has no other name, and no other handle has locked it. Each reader and
//!   writer of a snapshot holds a lock: a follower may still receive a snapshot that was replaced.
//! - A file becomes a segment only after it is filled with durable zeros, as the journal expects them after the log.
//! - After a crash a file may be back under its old name, with other bytes. Recovery does not read it either: the journal
//!   gives up a file only when a durable segment says that it is not needed.

#[cfg(test)]
mod tests;

use super::SEGMENT_SIZE;
use super::directory::Directory;
use super::{StorageError, free_deleted_files};
use crate::half_pace::HalfPace;
use seaworthy_core::journal::File;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::{fs, io};

/// The end of the name of a spare file.
pub(crate) const SPARE_SUFFIX: &str = ".spare";

/// The number of segments that are filled with zeros in advance. A snapshot can begin a segment right after another one
/// has begun.
const ZEROED_AHEAD: usize = 2;

/// A spare file is deleted once it has stayed unused for this many snapshots.
const UNUSED_SNAPSHOTS_MAX: u32 = 16;

/// A longer segment is not reused. It would be filled with zeros and read at a start for its whole length.
const SEGMENT_LENGTH_MAX: u64 = 2 * SEGMENT_SIZE;

/// Zeros are synced in pieces of this many bytes, so that a sync of the log waits for few of them.
const SYNCED_ZEROS: u64 = 1 << 20;

/// The buffer for one write of zeros. It is small, because Linux caches each write as one unit, and processes the whole
/// unit whenever a part of it is synced later.
static ZEROS: [u8; 32 << 10] = [0; 32 << 10];

/// The spare files of a directory, each known by its former name.
#[derive(Debug)]
pub(super) struct SpareFiles {
    directory: Arc<Directory>,
    /// The files that still have their old bytes, each with the number of snapshots since it became spare.
    unused: BTreeMap<File, u32>,
    /// The next segments, each with the thread that fills it with zeros.
    zeroed: VecDeque<(File, JoinHandle<io::Result<OpenFile>>)>,
    /// Tells these threads to stop.
    closed: Arc<AtomicBool>,
}

/// A file that is ready to be written from its start.
#[derive(Debug)]
pub(super) struct OpenFile {
    pub(super) handle: fs::File,
    /// The number of durable zeros that the file had at first.
    pub(super) zeros: u64,
    /// The length that the journal has given it. A reused file may be longer.
    pub(super) length: u64,
}

impl SpareFiles {
    pub(super) fn new(directory: Arc<Directory>) -> Self {
        Self { directory, unused: BTreeMap::new(), zeroed: VecDeque::new(), closed: Arc::default() }
    }

    /// Deletes the spare files of earlier starts.
    pub(super) fn delete_earlier(&self) -> Result<(), StorageError> {
        let parse = |name: &str| File::parse(name.strip_suffix(SPARE_SUFFIX)?);
        let names = self.directory.names(|name| parse(name).is_some())?;
        let mut files: BTreeSet<_> = names.iter().filter_map(|name| parse(name)).collect();
        // One is freed at once: the disk may be full, and each start needs space for a segment.
        if let Some(first) = files.pop_first() {
            let _ = self.directory.delete(&spare_name(first));
        }
        files.into_iter().for_each(|file| self.delete(file));
        Ok(())
    }

    /// Takes a segment or a snapshot out of the journal.
    pub(super) fn add(&mut self, file: File) -> Result<(), StorageError> {
        let name = spare_name(file);
        self.directory.rename(&file.to_string(), &name)?;
        let length = fs::symlink_metadata(self.directory.join(&name)).map_or(0, |metadata| metadata.len());
        if matches!(file, File::Segment(_)) && SEGMENT_LENGTH_MAX < length {
            self.delete(file);
        } else {
            self.unused.insert(file, 0);
            self.zero_next_segments();
        }
        Ok(())
    }

    /// Counts a snapshot, and deletes the files that were not needed for too long.
    pub(super) fn on_snapshot(&mut self) {
        self.unused.values_mut().for_each(|snapshots| *snapshots += 1);
        let expired = self.unused.extract_if(.., |_, snapshots| UNUSED_SNAPSHOTS_MAX < *snapshots);
        let expired: Vec<_> = expired.collect();
        expired.into_iter().for_each(|(file, _)| self.delete(file));
    }

    /// Creates the file of a segment, which is empty or has only zeros. Never waits for the zeros.
    pub(super) fn create_segment(&mut self, file: File) -> Result<OpenFile, StorageError> {
        let zeroed = self.zeroed.pop_front_if(|(_, thread)| thread.is_finished());
        let reused = zeroed.and_then(|(spare, thread)| {
            let zeroed = thread.join().ok().and_then(Result::ok);
            let reused = zeroed.filter(|zeroed| self.rename(spare, &zeroed.handle, file));
            if reused.is_none() {
                self.delete(spare);
            }
            reused
        });
        // Delete an unused segment instead. Otherwise the directory would grow whenever segments are written faster
        // than they are zeroed.
        if reused.is_none()
            && let Some(oldest) = self.unused.keys().copied().find(|spare| matches!(spare, File::Segment(_)))
        {
            self.unused.remove(&oldest);
            self.delete(oldest);
        }
        self.zero_next_segments();
        match reused {
            Some(reused) => Ok(reused),
            None => {
                Ok(OpenFile { handle: self.directory.create_file(&file.to_string())?, zeros: 0, length: 0 })
            }
        }
    }

    /// Creates the file of a snapshot, and locks it. It may have the bytes of an older one.
    pub(super) fn create_snapshot(&mut self, file: File) -> Result<OpenFile, StorageError> {
        let spare = self.take_newest(|spare| matches!(spare, File::Snapshot { .. }));
        let handle = match spare.filter(|(spare, handle)| self.rename(*spare, handle, file)) {
            Some((_, handle)) => handle,
            None => self.directory.create_file(&file.to_string())?,
        };
        let path = self.directory.join(&file.to_string());
        handle.lock_shared().map_err(StorageError::io("lock", &path))?;
        Ok(OpenFile { handle, zeros: 0, length: 0 })
    }

    fn zero_next_segments(&mut self) {
        while self.zeroed.len() < ZEROED_AHEAD
            && let Some((spare, handle)) = self.take_newest(|spare| matches!(spare, File::Segment(_)))
        {
            let closed = Arc::clone(&self.closed);
            let thread = thread::Builder::new().name("zero-segment".to_owned());
            match thread.spawn(move || fill_with_zeros(handle, &closed)) {
                Ok(thread) => self.zeroed.push_back((spare, thread)),
                Err(_) => self.delete(spare),
            }
        }
    }

    /// The newest file of a kind that may be overwritten. Older ones are left to expire.
    fn take_newest(&mut self, is_of_kind: fn(&File) -> bool) -> Option<(File, fs::File)> {
        let mut newest_first = self.unused.keys().copied().rev().filter(is_of_kind);
        let (spare, handle) = newest_first.find_map(|spare| Some((spare, self.open_unshared(spare)?)))?;
        self.unused.remove(&spare);
        Some((spare, handle))
    }

    /// Opens and locks a spare file. Returns `None` if it is gone, is a symbolic link, has another hard link, or is
    /// still in use.
    fn open_unshared(&self, spare: File) -> Option<fs::File> {
        let path = self.directory.join(&spare_name(spare));
        fs::symlink_metadata(&path).ok().filter(|metadata| metadata.is_file() && metadata.nlink() == 1)?;
        let handle = fs::OpenOptions::new().read(true).write(true).open(path).ok()?;
        handle.try_lock().is_ok().then_some(handle)
    }

    /// Gives a spare file its new name. Returns `false` if that fails, or if it was deleted, replaced or linked since
    /// it was opened.
    fn rename(&self, spare: File, handle: &fs::File, to: File) -> bool {
        let name = spare_name(spare);
        let identity = |metadata: fs::Metadata| (metadata.ino(), metadata.nlink());
        let named = fs::symlink_metadata(self.directory.join(&name)).map(identity);
        named.is_ok_and(|named| handle.metadata().is_ok_and(|opened| named == (opened.ino(), 1)))
            && self.directory.rename(&name, &to.to_string()).is_ok()
    }

    /// Deletes a spare file. Errors are ignored, because the file may be gone already, and the next start tries again.
    fn delete(&self, spare: File) {
        let handle = self.open_unshared(spare);
        if self.directory.delete(&spare_name(spare)).is_ok() {
            handle.into_iter().for_each(free_deleted_files::close);
        }
    }
}

impl Drop for SpareFiles {
    fn drop(&mut self) {
        self.closed.store(true, Ordering::Relaxed);
        self.zeroed.drain(..).for_each(|(_, thread)| drop(thread.join()));
    }
}

fn spare_name(file: File) -> String {
    format!("{file}{SPARE_SUFFIX}")
}

fn fill_with_zeros(handle: fs::File, closed: &AtomicBool) -> io::Result<OpenFile> {
    let length = handle.metadata()?.len();
    let mut pace = HalfPace::begin();
    for offset in (0..length).step_by(ZEROS.len()) {
        let end = length.min(offset + ZEROS.len() as u64);
        handle.write_all_at(&ZEROS[..(end - offset) as usize], offset)?;
        if end == length || end.is_multiple_of(SYNCED_ZEROS) {
            handle.sync_data()?;
            if closed.load(Ordering::Relaxed) {
                return Err(io::ErrorKind::Interrupted.into());
            }
            pace.pause();
        }
    }
    Ok(OpenFile { handle, zeros: length, length: 0 })
}
