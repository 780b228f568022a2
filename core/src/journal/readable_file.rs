//! A file as recovery reads it. Recovery holds one segment at a time in memory, since all of them can be many times as
//! large as their entries: each batch fills a sector.

use crate::snapshot::StateSource;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// A file that does not change while recovery reads it.
pub trait ReadableFile {
    /// The length in bytes.
    fn size(&self) -> u64;

    /// The first `length` bytes, at most [`size`](Self::size). They may be read into `buffer`, which is reused for all
    /// files. `None` if they cannot be read. Zeros that are more than 64 bytes past the end of each write of data that
    /// was ever begun may be left out.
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
