//! Turns the bytes of a user's file into text. A file is UTF-8, unless its byte order mark says that it is UTF-16.

use encoding_rs::{DecoderResult, UTF_8};

/// A file is not valid in its encoding. Replacing the invalid bytes could make two different values equal, so we refuse the file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum EncodingError {
    /// Some bytes are not a character.
    #[error("line {line} is not valid {encoding}; save the file as UTF-8")]
    Invalid {
        /// The line, from 1.
        line: u64,
        /// The encoding in which the file was read.
        encoding: &'static str,
    },
    /// The text begins with a null character. Such bytes can be valid UTF-8, but no reader would understand them.
    #[error(
        "line 1 contains a null byte, so this is UTF-16 without a byte order mark, UTF-32, or not text; save the file as UTF-8"
    )]
    NullByte,
}

/// Decodes a whole file, and strips its byte order mark.
///
/// # Errors
/// Fails if the file isn't valid in its encoding.
pub fn decode_text(bytes: &[u8]) -> Result<String, EncodingError> {
    let mut text = String::new();
    let is_last = true;
    let earlier_lines = 0;
    Decoder::new().decode(bytes, is_last, &mut text, earlier_lines)?;
    Ok(text)
}

/// Decodes a file piece by piece.
pub struct Decoder {
    decoder: encoding_rs::Decoder,
    is_at_start: bool,
}

impl Decoder {
    #[doc(hidden)]
    pub fn new() -> Self {
        Self { decoder: UTF_8.new_decoder(), is_at_start: true }
    }

    /// Appends the characters in `bytes` to `text`, which begins after `earlier_lines` lines. Unless `is_last`, a character may
    /// continue in the next piece.
    pub fn decode(
        &mut self,
        bytes: &[u8],
        is_last: bool,
        text: &mut String,
        earlier_lines: u64,
    ) -> Result<(), EncodingError> {
        let room = self.decoder.max_utf8_buffer_length_without_replacement(bytes.len());
        text.reserve(room.expect("the piece fits into memory"));
        let (result, _) = self.decoder.decode_to_string_without_replacement(bytes, text, is_last);
        let is_first_piece = std::mem::take(&mut self.is_at_start);
        // In UTF-16, one of the two bytes of an ASCII character is null.
        if is_first_piece && text.chars().take(2).any(|character| character == '\0') {
            return Err(EncodingError::NullByte);
        }
        if result == DecoderResult::InputEmpty {
            return Ok(());
        }
        let line_breaks = text.matches(['\n', '\r']).count() - text.matches("\r\n").count();
        let line = earlier_lines + line_breaks as u64 + 1;
        Err(EncodingError::Invalid { line, encoding: self.decoder.encoding().name() })
    }
}
