//! Manages programs' address spaces, and reads and writes their memory on behalf of system calls.

mod map;
mod spaces;
mod images;
mod reuse;
mod restarts;
mod usage;
mod forked_pages;
mod limit;
mod watching;
mod breakpoints;
mod marked_code;
pub(crate) mod mapping_calls;
pub(crate) mod segments;

pub(crate) use breakpoints::{CodePage, INT3};
pub(crate) use images::Image;
pub(crate) use map::{MappedFile, Mapping, MarkedCopy};
pub(crate) use reuse::{Family, Snapshot};
pub(crate) use spaces::{STACK_TOP, SpaceId};

use crate::machine::random::Fingerprint;
use crate::outcome::{Errno, Result};
use crate::real::pages;
use bytemuck::Pod;
use segments::Segments;
use spaces::Space;
use std::collections::BTreeMap;
use std::rc::Rc;

/// An address in a program's memory.
pub(crate) type Address = u64;

pub(crate) const PAGE: u64 = 4096;

/// Identifies a word of memory in the same way for every process that shares it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WordId {
    Private(SpaceId, Address),
    Shared { inode: u64, offset: u64 },
}

/// All address spaces of a host. Reads and writes go to the current one, and fail with `EFAULT` as on Linux.
pub(crate) struct Memory {
    /// The run's fingerprint, which includes all bytes that system calls read or write.
    pub(crate) fingerprint: Fingerprint,
    spaces: BTreeMap<SpaceId, Space>,
    /// The space of the real process that has the turn.
    current: SpaceId,
    /// The space of the real process that never exits.
    first: SpaceId,
    last_space: SpaceId,
    /// The last number that was given to a mapping change or to a family.
    last_change: u64,
    /// Copies of the current space whose real processes do not exist yet.
    unforked: Vec<SpaceId>,
    /// The pages of watched files that were written, by inode and offset.
    written: BTreeMap<(u64, u64), Rc<MappedFile>>,
    /// How many times `written` has been taken.
    generation: u64,
    segments: Segments,
    anonymous_files: u64,
    /// Whether any space has mapped a [`MarkedCopy`].
    pub(crate) has_marked_code: bool,
    /// Whether the spaces track their [used pages](usage).
    tracks_usage: bool,
    /// The size of the pages faulted in since the files in memory were last measured. It depends on the real machine.
    unmeasured_bytes: u64,
}

impl Memory {
    pub(crate) fn read<T: Pod>(&mut self, address: Address) -> Result<T> {
        let mut value = T::zeroed();
        self.read_into(address, bytemuck::bytes_of_mut(&mut value))?;
        Ok(value)
    }

    /// Like `read`, but returns `None` for a null pointer.
    pub(crate) fn read_optional<T: Pod>(&mut self, address: Address) -> Result<Option<T>> {
        if address == 0 { Ok(None) } else { self.read(address).map(Some) }
    }

    pub(crate) fn read_array<T: Pod>(&mut self, address: Address, count: usize) -> Result<Vec<T>> {
        // Check a large range before allocating for it, so that a wild count can't exhaust the kernel's heap.
        const UNCHECKED_BYTES_MAX: u64 = 1 << 20;
        let length = (count as u64).saturating_mul(size_of::<T>() as u64);
        if UNCHECKED_BYTES_MAX < length
            && !self.space().layout.map.covers(&(address..address.saturating_add(length)))
        {
            return Err(Errno::FAULT.into());
        }
        let mut items = vec![T::zeroed(); count];
        self.read_into(address, bytemuck::cast_slice_mut(&mut items))?;
        Ok(items)
    }

    pub(crate) fn read_bytes(&mut self, address: Address, length: usize) -> Result<Vec<u8>> {
        self.read_array(address, length)
    }

    pub(crate) fn read_into(&mut self, address: Address, bytes: &mut [u8]) -> Result<()> {
        self.peek_into(address, bytes)?;
        self.fingerprint.add_bytes(bytes);
        Ok(())
    }

    /// Reads a null-terminated string. It fails with `ENAMETOOLONG` if the string has `limit` bytes or more.
    pub(crate) fn read_string(&mut self, address: Address, limit: usize) -> Result<Vec<u8>> {
        let string = self.peek_string(address, limit)?;
        self.fingerprint.add_bytes(&string);
        Ok(string)
    }

    pub(crate) fn read_path(&mut self, address: Address) -> Result<Vec<u8>> {
        self.read_string(address, libc::PATH_MAX as usize)
    }

    /// Reads without affecting the fingerprint.
    pub(crate) fn peek_into(&self, address: Address, bytes: &mut [u8]) -> Result<()> {
        let count = self.space().layout.breakpoints.read(address, bytes);
        if self.has_marked_code {
            self.hide_marks(address, &mut bytes[..count]);
        }
        if count == bytes.len() { Ok(()) } else { Err(Errno::FAULT.into()) }
    }

    pub(crate) fn peek<T: Pod>(&self, address: Address) -> Result<T> {
        let mut value = T::zeroed();
        self.peek_into(address, bytemuck::bytes_of_mut(&mut value))?;
        Ok(value)
    }

    pub(crate) fn peek_string(&self, address: Address, limit: usize) -> Result<Vec<u8>> {
        const PIECE_SIZE: usize = 256;
        let mut string = Vec::new();
        while string.len() < limit {
            let start = address.saturating_add(string.len() as u64);
            let mut piece = [0; PIECE_SIZE];
            // End each piece at a multiple of its size, so that it doesn't reach into a page that may be unmapped.
            let piece = &mut piece[start as usize % PIECE_SIZE..];
            self.peek_into(start, piece)?;
            let end = memchr::memchr(0, piece);
            string.extend_from_slice(&piece[..end.unwrap_or(piece.len())]);
            if end.is_some() && string.len() < limit {
                return Ok(string);
            }
        }
        Err(Errno::NAMETOOLONG.into())
    }

    pub(crate) fn write<T: Pod>(&mut self, address: Address, value: &T) -> Result<()> {
        self.write_bytes(address, bytemuck::bytes_of(value))
    }

    /// Like `write`, but does nothing for a null pointer.
    pub(crate) fn write_optional<T: Pod>(&mut self, address: Address, value: &T) -> Result<()> {
        if address == 0 { Ok(()) } else { self.write(address, value) }
    }

    pub(crate) fn write_bytes(&mut self, address: Address, bytes: &[u8]) -> Result<()> {
        self.fingerprint.add_bytes(bytes);
        self.poke(address, bytes)
    }

    /// Writes without affecting the fingerprint.
    pub(crate) fn poke(&mut self, address: Address, bytes: &[u8]) -> Result<()> {
        let mut written_bytes = pages::write(address, bytes);
        while written_bytes < bytes.len() {
            let next = address + written_bytes as u64;
            if !self.allow_watched_write(next) {
                return Err(Errno::FAULT.into());
            }
            written_bytes += pages::write(next, &bytes[written_bytes..]);
        }
        Ok(())
    }

    /// Identifies the word of a futex.
    pub(crate) fn word_id(&self, address: Address, is_private: bool) -> Result<WordId> {
        if !address.is_multiple_of(4) {
            return Err(Errno::INVAL.into());
        }
        if !is_private
            && let (start, Mapping { is_shared: true, file: Some(file), offset, .. }) =
                self.mapping_at(address).ok_or(Errno::FAULT)?
        {
            return Ok(WordId::Shared { inode: file.inode, offset: offset + address - start });
        }
        Ok(WordId::Private(self.current, address))
    }
}
