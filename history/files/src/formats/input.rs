//! The part of a file that is in memory.

use super::mistake::{FormatError, Mistake, ReadError};
use memchr::{memchr, memchr_iter, memrchr};
use seaworthy_history::internal::Decoder;
use std::io::Read;

/// The size of the first chunk, in bytes. The format and the model are recognised from it.
const FIRST_CHUNK: usize = 1 << 20;

/// The size of each later chunk, which is small enough to stay in the processor's cache.
const CHUNK: usize = 1 << 16;

/// The maximum length of an event, in bytes. It bounds the memory if a bracket or a quote is never closed. It
/// is enough for one read of a set that holds the first 4 million numbers.
const EVENT_MAX: usize = 32 << 20;

/// The number of bytes to show before and after a mistake in a long line.
const MARGIN: usize = 200;

/// Reads a file in chunks, and knows the place of the next event.
pub(super) struct Input<R> {
    reader: R,
    decoder: Decoder,
    /// The decoded text. The bytes before `start` have been consumed, and are kept only to show the line of a
    /// mistake.
    buffer: String,
    start: usize,
    /// The undecoded bytes of the last chunk. They are only kept to reuse their allocation.
    raw: Vec<u8>,
    /// Whether the file ends with the buffer.
    pub(super) is_complete: bool,
    /// Whether the file ends in the middle of a character. If so, its last event is incomplete, even if it
    /// looks complete.
    ends_within_character: bool,
    /// Whether carriage returns stand for line feeds, as in the tables that Excel for Mac writes.
    ends_lines_with_return: bool,
    /// The number of lines before the buffer.
    lines: u64,
    /// The number of bytes before the buffer on its first line.
    column: u64,
}

impl<R: Read> Input<R> {
    /// Reads the first chunk.
    pub(super) fn new(reader: R) -> Result<Self, ReadError> {
        let mut input = Self {
            reader,
            decoder: Decoder::new(),
            buffer: String::new(),
            start: 0,
            raw: Vec::new(),
            is_complete: false,
            ends_within_character: false,
            ends_lines_with_return: false,
            lines: 0,
            column: 0,
        };
        input.fill()?;
        Ok(input)
    }

    /// The text that is in memory and has not been consumed.
    pub(super) fn text(&self) -> &str {
        &self.buffer[self.start..]
    }

    /// The same text, as bytes.
    pub(super) fn rest(&self) -> &[u8] {
        self.text().as_bytes()
    }

    /// The line of the next byte, from 1.
    pub(super) fn line(&self) -> u64 {
        self.lines + memchr_iter(b'\n', &self.buffer.as_bytes()[..self.start]).count() as u64 + 1
    }

    /// Whether no field or event ends after this position in the unconsumed text.
    pub(super) fn is_in_last_field(&self, at: usize, separator: u8) -> bool {
        self.rest().iter().skip(at).all(|byte| !matches!(byte, b',' | b';' | b'}') && *byte != separator)
    }

    /// Consumes the next bytes.
    pub(super) fn skip(&mut self, bytes: usize) {
        self.start += bytes;
        assert!(self.start <= self.buffer.len(), "only bytes in memory are used");
    }

    /// Reads another chunk, because the next event is incomplete.
    pub(super) fn fill(&mut self) -> Result<(), ReadError> {
        let is_first = self.buffer.is_empty();
        let chunk = if is_first { FIRST_CHUNK } else { CHUNK };
        let keep_from = self.buffer.floor_char_boundary(self.start.saturating_sub(MARGIN));
        let dropped = &self.buffer.as_bytes()[..keep_from];
        self.lines += memchr_iter(b'\n', dropped).count() as u64;
        self.column = match memrchr(b'\n', dropped) {
            Some(newline) => (keep_from - newline - 1) as u64,
            None => self.column + keep_from as u64,
        };
        self.buffer.drain(..keep_from);
        self.start -= keep_from;
        // An event that is longer than a chunk is parsed again after each read. Doubling the size keeps the
        // total work linear.
        let pending = self.rest().len();
        let until_too_long = (EVENT_MAX + 1).saturating_sub(pending);
        let wanted = chunk.max(pending).min(until_too_long);
        self.raw.clear();
        self.raw.reserve(wanted);
        let received = self.reader.by_ref().take(wanted as u64).read_to_end(&mut self.raw)?;
        self.is_complete = received < wanted;
        self.decoder.decode(&self.raw, false, &mut self.buffer, self.lines)?;
        if self.is_complete {
            // Finishing the decoder fails if it still holds part of a character.
            self.ends_within_character = self.decoder.decode(&[], true, &mut String::new(), 0).is_err();
        }
        if is_first {
            self.ends_lines_with_return = ends_lines_with_return(&self.buffer);
        }
        if self.ends_lines_with_return {
            self.buffer = self.buffer.replace('\r', "\n");
        }
        Ok(())
    }

    /// The unconsumed text, and whether the file ends with it.
    pub(super) fn chunk(&self) -> (&str, bool) {
        (self.text(), self.is_complete && !self.ends_within_character)
    }

    /// Whether the next event is too long to keep reading.
    pub(super) fn is_too_long(&self) -> bool {
        EVENT_MAX < self.rest().len()
    }

    /// Turns a mistake in the next event into an error with its line, its column and an excerpt.
    pub(super) fn error(&self, mistake: Mistake) -> FormatError {
        let Mistake { at, message, help, .. } = mistake;
        let buffer = self.buffer.as_bytes();
        let at = (self.start + at as usize).min(buffer.len());
        let before = &buffer[..at];
        let line_start = memrchr(b'\n', before).map(|newline| newline + 1);
        let line = self.lines + memchr_iter(b'\n', before).count() as u64 + 1;
        let column = match line_start {
            Some(start) => (at - start) as u64,
            None => self.column + at as u64,
        };
        let shown_from = line_start.unwrap_or(0).max(at.saturating_sub(MARGIN));
        let rest = &buffer[at..];
        let line_end = memchr(b'\n', rest).unwrap_or(rest.len());
        let rest_of_line = rest[..line_end.min(MARGIN)].trim_ascii_end();
        let wrong_part = &rest_of_line[..part_length(rest_of_line)];
        let shown_until = line_end.min(wrong_part.len() + MARGIN).max(wrong_part.len());
        let after = &rest[wrong_part.len()..shown_until];
        let mut excerpt = String::from_utf8_lossy(&buffer[shown_from..at]).into_owned();
        let start = excerpt.len();
        excerpt.push_str(&String::from_utf8_lossy(wrong_part));
        let marked = start..excerpt.len();
        excerpt.push_str(String::from_utf8_lossy(after).trim_end());
        FormatError { line, column: column + 1, message, help, excerpt, marked }
    }
}

/// Whether lines end with a bare carriage return. The cells of such a table may still contain a few line
/// feeds.
fn ends_lines_with_return(text: &str) -> bool {
    let count = |byte| memchr_iter(byte, text.as_bytes()).count();
    2 * count(b'\n') < count(b'\r') && !text.contains("\r\n")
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
