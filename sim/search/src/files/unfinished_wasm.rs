//! Replaces `unfinished.rs` in WebAssembly builds, because a browser has no file system for temporary folders.

use std::io::{self, ErrorKind};
use std::path::Path;

/// Always fails, as the functions of `std::fs` do on this target.
pub fn temporary_folder(_: &Path) -> io::Result<Box<Path>> {
    Err(ErrorKind::Unsupported.into())
}
