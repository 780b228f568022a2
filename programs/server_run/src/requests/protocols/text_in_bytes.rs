//! Finds the text in the bytes of an unknown protocol.

/// In binary data, a few printable bytes in a row occur by chance.
const BINARY_TEXT_MIN: usize = 4;

/// Joins the printable parts of the data.
pub(super) fn text_in(data: &[u8]) -> String {
    let is_printable = |byte: &u8| matches!(byte, b' '..=b'~');
    let is_text = data.iter().all(|byte| is_printable(byte) || byte.is_ascii_whitespace());
    let length_min = if is_text { 1 } else { BINARY_TEXT_MIN };
    let parts = data.split(|byte| !is_printable(byte)).filter(|part| length_min <= part.len());
    Vec::from_iter(parts.map(String::from_utf8_lossy)).join(" · ")
}
