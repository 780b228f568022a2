//! Decodes bytes that arrive in pieces, so that a large state is never in memory twice.

use super::{DecodeError, Encoding, Problem, Reader};
use alloc::vec::Vec;

/// Reads items from the front of a sequence of pieces. An item may span any number of them.
pub struct PieceReader<'a> {
    pieces: &'a mut dyn Iterator<Item = Vec<u8>>,
    buffer: Vec<u8>,
    /// The position of the next item in `buffer`.
    start: usize,
    /// The position of the next item in the whole input.
    offset: usize,
}

impl<'a> PieceReader<'a> {
    /// A reader at the start of the first piece.
    pub fn new(pieces: &'a mut dyn Iterator<Item = Vec<u8>>) -> Self {
        Self { pieces, buffer: Vec::new(), start: 0, offset: 0 }
    }

    /// Reads the next value.
    ///
    /// # Errors
    /// The first problem, and its position in the whole input.
    pub fn value<T: Encoding>(&mut self) -> Result<T, DecodeError> {
        self.item(|reader| reader.value())
    }

    /// Reads the next item. If it is incomplete, `decode` is called again with more bytes.
    pub(crate) fn item<T>(
        &mut self,
        decode: impl Fn(&mut Reader<'_>) -> Result<T, DecodeError>,
    ) -> Result<T, DecodeError> {
        loop {
            let mut reader = Reader::new(&self.buffer[self.start..]);
            let decoded = decode(&mut reader);
            let length = reader.offset();
            match decoded {
                Ok(item) => {
                    self.start += length;
                    self.offset += length;
                    return Ok(item);
                }
                Err(error) if error.problem == Problem::Incomplete && self.refill() => {}
                Err(error) => return Err(DecodeError { offset: self.offset + error.offset, ..error }),
            }
        }
    }

    /// Checks that no bytes are left.
    pub(crate) fn finish(mut self) -> Result<(), DecodeError> {
        if self.start < self.buffer.len() || self.refill() {
            return Err(DecodeError { offset: self.offset, problem: Problem::Trailing });
        }
        Ok(())
    }

    /// Doubles the unread bytes, so that all attempts at a large item cost in proportion to its size. Returns whether
    /// there were any more.
    fn refill(&mut self) -> bool {
        self.buffer.drain(..self.start);
        self.start = 0;
        let unread = self.buffer.len();
        while self.buffer.len() <= 2 * unread
            && let Some(piece) = self.pieces.next()
        {
            self.buffer.extend(piece);
        }
        unread < self.buffer.len()
    }
}
