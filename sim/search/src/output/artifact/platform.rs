//! Zstandard compression for saved runs. The library is written in C, so WebAssembly builds use `platform_wasm.rs`
//! instead.

use std::io::{self, Read, Write};

/// This level is fast, and compresses a trace to a fifteenth of its size.
const COMPRESSION_LEVEL: i32 = 3;

/// Compresses everything that `fill` writes into `file`.
pub(super) fn compress(
    file: &mut dyn Write,
    fill: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    let mut encoder = zstd::Encoder::new(file, COMPRESSION_LEVEL)?;
    encoder.include_checksum(true)?;
    fill(&mut encoder)?;
    encoder.finish().map(drop)
}

/// Compresses a short text. This is much faster than [`compress`], which sets up tables for input of any length.
pub(super) fn compress_bytes(bytes: &[u8]) -> io::Result<Vec<u8>> {
    let mut compressor = zstd::bulk::Compressor::new(COMPRESSION_LEVEL)?;
    compressor.include_checksum(true)?;
    compressor.compress(bytes)
}

pub(super) fn decompress(file: impl Read) -> io::Result<impl Read> {
    zstd::Decoder::new(file)
}
