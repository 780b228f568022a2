//! Replaces `platform.rs` in WebAssembly. A browser has no files, so these functions fail as those of `std::fs` do.

use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::path::Path;

pub(super) fn temporary_folder(_: &Path) -> io::Result<Box<Path>> {
    Err(ErrorKind::Unsupported.into())
}

pub(super) fn compress(
    _: &mut dyn Write,
    _: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    Err(ErrorKind::Unsupported.into())
}

pub(super) fn decompress(_: File) -> io::Result<File> {
    Err(ErrorKind::Unsupported.into())
}
