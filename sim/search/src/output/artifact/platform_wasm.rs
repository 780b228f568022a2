//! Replaces `platform.rs` in WebAssembly. A browser has no files, so these functions fail as those of `std::fs` do.

use std::io::{self, ErrorKind, Read, Write};

pub(super) fn compress(
    _: &mut dyn Write,
    _: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    Err(ErrorKind::Unsupported.into())
}

pub(super) fn compress_bytes(_: &[u8]) -> io::Result<Vec<u8>> {
    Err(ErrorKind::Unsupported.into())
}

pub(super) fn decompress(_: impl Read) -> io::Result<io::Empty> {
    Err(ErrorKind::Unsupported.into())
}
