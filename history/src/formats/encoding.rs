//! Turns the bytes of a file into UTF-8: UTF-16, Latin-1, byte order marks, and lines that end with a carriage return.

use memchr::memchr_iter;
use std::io::{self, Read};

/// Decodes a whole file from UTF-8, UTF-16 or Latin-1 (Windows-1252), and strips any byte order mark. Lines that end
/// with only a carriage return get a line feed instead.
///
/// # Errors
/// Fails if the file starts as UTF-16 but isn't valid UTF-16 throughout.
pub fn decode_text(bytes: &[u8]) -> io::Result<String> {
    let mut decoded = Vec::new();
    Decoder::new(bytes)?.read_to_end(&mut decoded)?;
    Ok(with_latin_1(&decoded))
}

/// The text of bytes in which everything that is not UTF-8 is Latin-1.
pub(super) fn with_latin_1(bytes: &[u8]) -> String {
    /// The characters that Windows-1252 has from 0x80 on, where Latin-1 has control characters.
    const WINDOWS: &str = "€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8d}Ž\u{8f}\u{90}‘’“”•–—˜™š›œ\u{9d}žŸ";
    let character = |byte: &u8| WINDOWS.chars().nth(usize::from(byte & 0x7f)).unwrap_or(char::from(*byte));
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        text.extend(chunk.invalid().iter().map(character));
    }
    text
}

/// The number of bytes that are decoded at once. The first ones decide how.
const BLOCK: u64 = 1 << 16;

/// Reads UTF-16 as UTF-8, and passes other bytes on.
pub(super) struct Decoder<R> {
    reader: R,
    /// Makes a unit of UTF-16 from its bytes, if the file has this encoding.
    unit: Option<fn([u8; 2]) -> u16>,
    ends_lines_with_return: bool,
    /// The start of a character of UTF-16 whose end has not been read.
    rest: Vec<u8>,
    decoded: io::Cursor<Vec<u8>>,
}

impl<R: Read> Decoder<R> {
    pub(super) fn new(mut reader: R) -> io::Result<Self> {
        let mut first = Vec::new();
        reader.by_ref().take(BLOCK).read_to_end(&mut first)?;
        let unit: Option<fn([u8; 2]) -> u16> = match first[..] {
            [0xff, 0xfe, 0, 0, ..] | [0, 0, 0xfe, 0xff, ..] => return Err(invalid("the file is in UTF-32")),
            [0xff, 0xfe, ..] | [1..0x80, 0, 1..0x80, 0, ..] => Some(u16::from_le_bytes),
            [0xfe, 0xff, ..] | [0, 1..0x80, 0, 1..0x80, ..] => Some(u16::from_be_bytes),
            _ => None,
        };
        let mut rest = Vec::new();
        if let Some(unit) = unit {
            rest = first;
            first = take_utf_16(&mut rest, unit)?;
        }
        let ends_lines_with_return = 2 * memchr_iter(b'\n', &first).count()
            < memchr_iter(b'\r', &first).count()
            && !first.windows(2).any(|bytes| bytes == b"\r\n");
        let mark = if first.starts_with("\u{feff}".as_bytes()) { 3 } else { 0 };
        let mut decoded = io::Cursor::new(first);
        decoded.set_position(mark);
        Ok(Self { reader, unit, ends_lines_with_return, rest, decoded })
    }

    fn read_decoded(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.decoded.read(buffer)?;
        if 0 < length || buffer.is_empty() {
            return Ok(length);
        }
        let Some(unit) = self.unit else { return self.reader.read(buffer) };
        self.reader.by_ref().take(BLOCK).read_to_end(&mut self.rest)?;
        let mut decoded = take_utf_16(&mut self.rest, unit)?;
        if decoded.is_empty() && !std::mem::take(&mut self.rest).is_empty() {
            // The file ends within a character, and so does its UTF-8.
            decoded.push(0xe0);
        }
        self.decoded = io::Cursor::new(decoded);
        self.decoded.read(buffer)
    }
}

impl<R: Read> Read for Decoder<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.read_decoded(buffer)?;
        if self.ends_lines_with_return {
            buffer[..length].iter_mut().filter(|byte| **byte == b'\r').for_each(|byte| *byte = b'\n');
        }
        Ok(length)
    }
}

/// Removes the whole characters from these bytes, and returns them in UTF-8.
fn take_utf_16(bytes: &mut Vec<u8>, unit: fn([u8; 2]) -> u16) -> io::Result<Vec<u8>> {
    let mut units: Vec<u16> = bytes.as_chunks().0.iter().map(|bytes| unit(*bytes)).collect();
    units.pop_if(|last| (0xd800..0xdc00).contains(last));
    bytes.drain(..2 * units.len());
    let text = String::from_utf16(&units)
        .map_err(|_| invalid("the file starts as UTF-16, but the rest is not valid UTF-16"))?;
    Ok(text.into_bytes())
}

fn invalid(message: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, message)
}
