//! Tells text from binary data, so that the host and the simulator agree on what could be a line of a log.

/// Whether the bytes are more than white space, and contain no control characters besides those of a terminal's output.
pub fn is_text(bytes: &[u8]) -> bool {
    !bytes.trim_ascii().is_empty() && bytes.iter().all(|byte| b' ' <= *byte || b"\t\n\r\x1b".contains(byte))
}
