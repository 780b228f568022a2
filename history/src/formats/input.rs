//! The part of a file that is in memory.

use super::mistake::{FormatError, Mistake};
use memchr::{memchr, memchr_iter, memrchr};
use std::io::{self, Read};
use std::str::Utf8Error;

/// The number of bytes that are read first. The format and the model are recognised from them.
const FIRST_CHUNK: usize = 1 << 20;

/// The number of bytes that are read at once after that. They stay in the cache of the processor.
const CHUNK: usize = 1 << 16;

/// The longest event, in bytes. It bounds the memory if a bracket or a quote is not closed.
const EVENT_MAX: usize = 16 << 20;

/// The number of bytes that are shown before and after a mistake in a long line.
const MARGIN: usize = 200;

/// Reads a file in chunks, and knows the place of the next event.
pub(super) struct Input<R> {
    reader: R,
    /// - `..start`: bytes that have been used, kept to show the line of a mistake
    /// - `start..end`: the next bytes
    buffer: Vec<u8>,
    start: usize,
    end: usize,
    /// Whether the file ends with the buffer.
    pub(super) is_complete: bool,
    /// The number of lines before the buffer.
    lines: u64,
    /// The number of bytes before the buffer on its first line.
    column: u64,
}

impl<R: Read> Input<R> {
    /// Reads the first chunk.
    pub(super) fn new(reader: R) -> io::Result<Self> {
        let buffer = Vec::new();
        let mut input = Self { reader, buffer, start: 0, end: 0, is_complete: false, lines: 0, column: 0 };
        input.fill()?;
        if input.rest().starts_with(b"\xef\xbb\xbf") {
            // The byte order mark, which some programs write at the start of a text.
            input.start = 3;
        }
        Ok(input)
    }

    /// The bytes that are in memory and have not been used.
    pub(super) fn rest(&self) -> &[u8] {
        &self.buffer[self.start..self.end]
    }

    /// The text at the start of these bytes. It ends where they are not valid UTF-8.
    pub(super) fn text(&self) -> &str {
        let rest = self.rest();
        match str::from_utf8(rest) {
            Ok(text) => text,
            Err(error) => str::from_utf8(&rest[..error.valid_up_to()]).unwrap_or_default(),
        }
    }

    /// The position of the next bytes that are not valid UTF-8.
    pub(super) fn invalid(&self) -> Option<usize> {
        // The last character may continue after the bytes in memory.
        let is_wrong = |error: &Utf8Error| self.is_complete || error.error_len().is_some();
        str::from_utf8(self.rest()).err().filter(is_wrong).map(|error| error.valid_up_to())
    }

    /// Whether neither a field nor an event ends after this position in the next bytes.
    pub(super) fn is_in_last_field(&self, at: usize) -> bool {
        self.rest().iter().skip(at).all(|byte| !matches!(byte, b',' | b';' | b'}'))
    }

    /// Uses the next bytes.
    pub(super) fn skip(&mut self, bytes: usize) {
        self.start += bytes;
        assert!(self.start <= self.end, "only bytes in memory are used");
    }

    /// Reads more bytes. The event that starts with the next bytes is not complete.
    pub(super) fn fill(&mut self) -> io::Result<()> {
        let kept = self.start.saturating_sub(MARGIN);
        let dropped = &self.buffer[..kept];
        let newlines = memchr_iter(b'\n', dropped).count() as u64;
        self.lines += newlines;
        self.column = match memrchr(b'\n', dropped) {
            Some(newline) => (kept - newline - 1) as u64,
            None => self.column + kept as u64,
        };
        self.buffer.copy_within(kept..self.end, 0);
        (self.start, self.end) = (self.start - kept, self.end - kept);
        let chunk = if self.buffer.is_empty() { FIRST_CHUNK } else { CHUNK };
        // An event that is longer than a chunk is read again and again: twice as many bytes keep that linear.
        let wanted = self.end + chunk.max(self.end - self.start);
        self.buffer.resize(wanted, 0);
        while self.end < wanted {
            match self.reader.read(&mut self.buffer[self.end..]) {
                Ok(0) => {
                    self.is_complete = true;
                    break;
                }
                Ok(length) => self.end += length,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Whether the event that starts with the next bytes is too long to read on.
    pub(super) fn is_too_long(&self) -> bool {
        EVENT_MAX < self.end - self.start
    }

    /// The error for a mistake in the event that starts with the next bytes.
    pub(super) fn error(&self, mistake: Mistake) -> FormatError {
        let Mistake { at, message, help, .. } = mistake;
        let at = (self.start + at as usize).min(self.end);
        let before = &self.buffer[..at];
        let line_start = memrchr(b'\n', before).map(|newline| newline + 1);
        let line = self.lines + memchr_iter(b'\n', before).count() as u64 + 1;
        let column = match line_start {
            Some(start) => (at - start) as u64,
            None => self.column + at as u64,
        };
        let shown_from = line_start.unwrap_or(0).max(at.saturating_sub(MARGIN));
        let rest = &self.buffer[at..self.end];
        let line_end = memchr(b'\n', rest).unwrap_or(rest.len());
        let marked = rest[..line_end.min(MARGIN)].trim_ascii_end();
        let marked = &marked[..part_length(marked)];
        let after = &rest[marked.len()..line_end.min(marked.len() + MARGIN).max(marked.len())];
        let mut excerpt = String::from_utf8_lossy(&self.buffer[shown_from..at]).into_owned();
        let start = excerpt.len();
        excerpt.push_str(&String::from_utf8_lossy(marked));
        let marked = start..excerpt.len();
        excerpt.push_str(String::from_utf8_lossy(after).trim_end());
        FormatError { line, column: column + 1, message, help, excerpt, marked }
    }
}

/// The length of the value or word at the start of a line.
fn part_length(line: &[u8]) -> usize {
    let is_word = |byte: &u8| !matches!(byte, b' ' | b'\t' | b',' | b']' | b')' | b'}');
    match line.first() {
        Some(b'"') => memchr(b'"', &line[1..]).map_or(line.len(), |length| length + 2),
        Some(b'[') => memchr(b']', line).map_or(line.len(), |length| length + 1),
        Some(b'{') => memchr(b'}', line).map_or(line.len(), |length| length + 1),
        Some(_) => line.iter().position(|byte| !is_word(byte)).unwrap_or(line.len()).max(1),
        None => 0,
    }
}
