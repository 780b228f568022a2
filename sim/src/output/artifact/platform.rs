//! Temporary folders and compression: the parts of saving a run whose libraries need an operating system or C.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::Path;

/// This level is fast, and compresses a trace to a fifteenth of its size.
const COMPRESSION_LEVEL: i32 = 3;

/// A new folder in `parent`, which is removed when it is dropped.
pub(super) fn temporary_folder(parent: &Path) -> io::Result<impl AsRef<Path>> {
    tempfile::Builder::new().prefix(".unfinished-").tempdir_in(parent)
}

pub(super) fn compress(
    file: &mut dyn Write,
    fill: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    let mut encoder = zstd::Encoder::new(file, COMPRESSION_LEVEL)?;
    encoder.include_checksum(true)?;
    fill(&mut encoder)?;
    encoder.finish().map(drop)
}

pub(super) fn decompress(file: File) -> io::Result<impl Read> {
    zstd::Decoder::new(file)
}
