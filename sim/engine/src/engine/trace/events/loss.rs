//! The trace events for the file changes that a power loss undoes.

use std::fmt;
use std::ops::Range;

/// One change that a power loss undid. The paths are safe to print.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Loss {
    /// `bytes` spans the lost writes. If it `is_torn`, other unsynced writes were kept.
    Writes {
        path: String,
        bytes: Range<u64>,
        is_torn: bool,
        zeros: Option<Zeros>,
    },
    Size {
        path: String,
        size: u64,
    },
    /// A change of the permissions.
    Mode(String),
    Rename {
        path: String,
        to: String,
    },
    Removal(String),
    /// The name of a new file, or a new link.
    Name(String),
    /// The number of further losses that the trace omits.
    More(usize),
}

/// Why a file has zeros in place of its lost writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Zeros {
    /// The file replaced another one before its data was written.
    Renamed,
    /// The file kept its new size, but not the data.
    Tail,
}

impl Loss {
    /// The paths that the lost change affected.
    pub fn paths(&self) -> impl Iterator<Item = &str> {
        let (one, other) = match self {
            Self::Writes { path, .. }
            | Self::Size { path, .. }
            | Self::Mode(path)
            | Self::Removal(path)
            | Self::Name(path) => (Some(path), None),
            Self::Rename { path, to } => (Some(path), Some(to)),
            Self::More(_) => (None, None),
        };
        one.into_iter().chain(other).map(String::as_str)
    }
}

impl fmt::Display for Loss {
    /// A noun phrase, such as `the name /data/log`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Writes { path, bytes, is_torn, zeros } => {
                let share = if *is_torn { "some of the writes" } else { "the writes" };
                write!(f, "{share} to bytes {} to {} of {path}", bytes.start, bytes.end - 1)?;
                match zeros {
                    Some(Zeros::Renamed) => f.write_str(", but keeps its name and size, with zeros"),
                    Some(Zeros::Tail) => f.write_str(", but keeps a larger size, with zeros"),
                    None => Ok(()),
                }
            }
            Self::Size { path, size } => write!(f, "the size {size} of {path}"),
            Self::Mode(path) => write!(f, "the new permissions of {path}"),
            Self::Rename { path, to } => write!(f, "the renaming of {path} to {to}"),
            Self::Removal(path) => write!(f, "the removal of {path}"),
            Self::Name(path) => write!(f, "the name {path}"),
            Self::More(count) => write!(f, "{count} more changes"),
        }
    }
}
