//! A browser has no files.

use std::io::{self, ErrorKind};
use std::path::Path;

/// Fails as the functions of `std::fs` do.
pub fn temporary_folder(_: &Path) -> io::Result<Box<Path>> {
    Err(ErrorKind::Unsupported.into())
}
