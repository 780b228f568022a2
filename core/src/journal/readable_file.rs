//! A file as recovery reads it. Recovery holds one segment at a time in memory, since all of them can be many times as
//! large as their entries: each batch fills a sector.

use crate::snapshot::StateSource;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// A file that does not change while recovery reads it.
pub trait ReadableFile {
    /// The length in bytes.
    fn size(&self) -> u64;

    /// Returns the first `length` bytes, where `length` is at most [`size`](Self::size), or `None` if they can't be
    /// read. You may read them into `buffer`, which is reused for every file. You may omit zeros that lie more than 64
    /// bytes past the end of every data write that was ever started.
    fn read_start<'a>(&'a self, length: usize, buffer: &'a mut Vec<u8>) -> Option<&'a [u8]>;

    /// Opens the file of a snapshot, which is also read after the recovery. `None` if that fails.
    fn open_state(&self) -> Option<Arc<dyn StateSource>>;
}

impl ReadableFile for &[u8] {
    fn size(&self) -> u64 {
        self.len() as u64
    }

    fn read_start<'a>(&'a self, length: usize, _: &'a mut Vec<u8>) -> Option<&'a [u8]> {
        self.get(..length)
    }

    fn open_state(&self) -> Option<Arc<dyn StateSource>> {
        Some(Arc::new(self.to_vec()))
    }
}
