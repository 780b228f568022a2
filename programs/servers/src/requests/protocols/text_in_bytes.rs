//! Finds the text in the bytes of an unknown protocol.

/// In binary data, a few printable bytes in a row are chance.
pub(super) fn text_in(data: &[u8]) -> String {
    let is_printable = |byte: &u8| matches!(byte, b' '..=b'~');
    let is_text = data.iter().all(|byte| is_printable(byte) || byte.is_ascii_whitespace());
    let parts =
        data.split(|byte| !is_printable(byte)).filter(|part| if is_text { 0 } else { 3 } < part.len());
    Vec::from_iter(parts.map(String::from_utf8_lossy)).join(" · ")
}
