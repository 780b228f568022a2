//! Represents the buffers that one system call reads or writes, and tracks how much of them is done.

use super::errors::require;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Result};
use bytemuck::{Pod, Zeroable};

/// The most bytes that Linux transfers in one call.
const LENGTH_MAX: usize = 0x7fff_f000;
const PARTS_MAX: usize = 1024;

/// An `iovec`.
#[repr(C)]
#[derive(Clone, Copy, Pod, Zeroable)]
struct Part {
    address: Address,
    length: usize,
}

enum Storage {
    Program(Vec<Part>),
    /// The contents of a file that are being copied to another descriptor.
    File(Box<ReadPart>),
}

/// A function that reads from the file, given a position and a length.
type ReadPart = dyn Fn(&mut Kernel, u64, usize) -> Result<Vec<u8>>;

pub(super) struct Buffers {
    storage: Storage,
    length: usize,
    done: usize,
}

impl Buffers {
    pub(super) fn one(address: Address, length: usize) -> Result<Self> {
        require(isize::try_from(length).is_ok(), Errno::FAULT)?;
        Ok(Self::of_parts(vec![Part { address, length }]))
    }

    /// The buffers that an array of `iovec` describes.
    pub(super) fn vector(kernel: &mut Kernel, address: Address, count: usize) -> Result<Self> {
        require(count <= PARTS_MAX, Errno::INVAL)?;
        let parts = kernel.memory.read_array::<Part>(address, count)?;
        require(parts.iter().all(|part| isize::try_from(part.length).is_ok()), Errno::INVAL)?;
        Ok(Self::of_parts(parts))
    }

    /// Buffers whose bytes come from a file. They can only be the source of a write.
    pub(super) fn of_file(length: usize, read: Box<ReadPart>) -> Self {
        Self { length: length.min(LENGTH_MAX), storage: Storage::File(read), done: 0 }
    }

    fn of_parts(parts: Vec<Part>) -> Self {
        let length = parts.iter().fold(0, |sum, part| LENGTH_MAX.min(sum + part.length));
        Self { storage: Storage::Program(parts), length, done: 0 }
    }

    /// Makes the buffers count the bytes of a read without storing them.
    pub(super) fn discard_all(&mut self) {
        self.storage = Storage::Program(Vec::new());
    }

    pub(super) fn done(&self) -> usize {
        self.done
    }

    pub(super) fn left(&self) -> usize {
        self.length - self.done
    }

    pub(super) fn advance(&mut self, count: usize) {
        self.done += count.min(self.left());
    }

    /// Whether each address and length is a multiple of `size`.
    pub(super) fn is_aligned(&self, size: usize) -> bool {
        match &self.storage {
            Storage::Program(parts) => {
                parts.iter().all(|part| (part.address as usize | part.length).is_multiple_of(size))
            }
            Storage::File(_) => true,
        }
    }

    /// Copies up to `most` of the next bytes, without advancing.
    pub(super) fn peek(&self, kernel: &mut Kernel, most: usize) -> Result<Vec<u8>> {
        let count = most.min(self.left());
        match &self.storage {
            Storage::File(read) => read(kernel, self.done as u64, count),
            Storage::Program(parts) => {
                let mut bytes = vec![0; count];
                for (address, range) in pieces(parts, self.done, count) {
                    kernel.memory.read_into(address, &mut bytes[range])?;
                }
                Ok(bytes)
            }
        }
    }

    /// The last `most` bytes among the first `count` bytes. Reading them doesn't change the fingerprint.
    pub(super) fn end_of_first(&self, kernel: &Kernel, count: usize, most: usize) -> Result<Vec<u8>> {
        let Storage::Program(parts) = &self.storage else { return Ok(Vec::new()) };
        let mut bytes = vec![0; count.min(most)];
        for (address, range) in pieces(parts, count - bytes.len(), bytes.len()) {
            kernel.memory.peek_into(address, &mut bytes[range])?;
        }
        Ok(bytes)
    }

    /// Removes up to `most` of the next bytes.
    pub(super) fn take(&mut self, kernel: &mut Kernel, most: usize) -> Result<Vec<u8>> {
        let bytes = self.peek(kernel, most)?;
        self.done += bytes.len();
        Ok(bytes)
    }

    /// Stores as many of the bytes as fit, and returns their number.
    pub(super) fn fill(&mut self, kernel: &mut Kernel, bytes: &[u8]) -> Result<usize> {
        let count = bytes.len().min(self.left());
        let Storage::Program(parts) = &self.storage else {
            unreachable!("calls read only into the program's memory")
        };
        for (address, range) in pieces(parts, self.done, count) {
            kernel.memory.write_bytes(address, &bytes[range])?;
        }
        self.done += count;
        Ok(count)
    }
}

/// Maps the `count` bytes after the first `skipped` onto `parts`. Yields each piece's address, and its range within the
/// `count` bytes.
fn pieces(
    parts: &[Part],
    mut skipped: usize,
    count: usize,
) -> impl Iterator<Item = (Address, std::ops::Range<usize>)> {
    let mut position = 0;
    parts.iter().filter_map(move |part| {
        let start = skipped.min(part.length);
        let length = (part.length - start).min(count - position);
        skipped -= start;
        position += length;
        (length > 0).then(|| (part.address.wrapping_add(start as u64), position - length..position))
    })
}
