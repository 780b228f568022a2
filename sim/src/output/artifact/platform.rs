//! Temporary folders and compression: the parts of saving a run whose libraries need an operating system or C.

use std::io::{self, Read, Write};
use std::path::Path;

/// This level is fast, and compresses a trace to a fifteenth of its size.
const COMPRESSION_LEVEL: i32 = 3;

/// A new folder in `parent`, which is removed when it is dropped.
pub(super) fn temporary_folder(parent: &Path) -> io::Result<impl AsRef<Path>> {
    tempfile::Builder::new().prefix(&super::unfinished_prefix(std::process::id())).tempdir_in(parent)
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

/// Compresses a short text. Much faster than [`compress`], whose tables suit any length.
pub(super) fn compress_bytes(bytes: &[u8]) -> io::Result<Vec<u8>> {
    let mut compressor = zstd::bulk::Compressor::new(COMPRESSION_LEVEL)?;
    compressor.include_checksum(true)?;
    compressor.compress(bytes)
}

pub(super) fn decompress(file: impl Read) -> io::Result<impl Read> {
    zstd::Decoder::new(file)
}
