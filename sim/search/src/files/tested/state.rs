//! Describes what is at a real path, in a form that is the same on every machine and in every checkout.

use serde::{Deserialize, Serialize};
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use xxhash_rust::xxh3::Xxh3;

/// What a run found at a path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FileState {
    Missing,
    Link(String),
    /// A folder, with a hash of its entries' names if a run listed it.
    Folder(Option<String>),
    /// A file, with a hash of its content if a run opened it.
    File(Option<String>),
}

impl FileState {
    pub fn has_hash(&self) -> bool {
        matches!(self, Self::Folder(Some(_)) | Self::File(Some(_)))
    }

    /// Whether the two cannot describe the same thing. A state without a hash fits any content.
    pub fn contradicts(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Folder(one), Self::Folder(other)) | (Self::File(one), Self::File(other)) => {
                one.is_some() && other.is_some() && one != other
            }
            _ => self != other,
        }
    }
}

/// The hash of a file's content. Anything but a regular file counts as empty.
pub fn hash(path: &Path) -> io::Result<String> {
    let metadata = path.metadata()?;
    let mut hasher = Xxh3::new();
    if metadata.is_file() {
        let mut file = File::open(path)?.take(metadata.len());
        let mut buffer = vec![0; 64 << 10];
        while let count @ 1.. = file.read(&mut buffer)? {
            hasher.update(&buffer[..count]);
        }
    }
    Ok(format!("{:016x}", hasher.digest()))
}
