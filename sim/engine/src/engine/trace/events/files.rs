//! The trace events for a server's file system calls.

use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FileCall {
    Create(String),
    /// `path` becomes another name of the file `to`.
    Link {
        path: String,
        to: String,
    },
    Rename {
        path: String,
        to: String,
    },
    Remove(String),
    /// The program asked to write `whole_length` bytes. `length` is smaller if the call is interrupted, the disk is full, or
    /// blocks of zeros stay holes.
    Write {
        path: String,
        offset: u64,
        length: u64,
        whole_length: u64,
    },
    Resize {
        path: String,
        size: u64,
    },
    SetMode {
        path: String,
        mode: u32,
    },
    Sync(SyncTarget),
    Install,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SyncTarget {
    All,
    Path(String),
}

impl FileCall {
    /// Whether the call creates, renames or removes a file.
    pub fn changes_name(&self) -> bool {
        matches!(self, Self::Create(_) | Self::Rename { .. } | Self::Remove(_))
    }
}

impl fmt::Display for FileCall {
    /// Writes a clause without its subject, such as `creates /data/log`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Create(path) => write!(f, "creates {path}"),
            Self::Link { path, to } => write!(f, "links {path} to {to}"),
            Self::Rename { path, to } => write!(f, "renames {path} to {to}"),
            Self::Remove(path) => write!(f, "removes {path}"),
            Self::Write { path, offset, length, whole_length } if length < whole_length => {
                write!(f, "writes {length} of the {whole_length} bytes of a call, at {offset} of {path}")
            }
            Self::Write { path, offset, length, .. } => {
                write!(f, "writes {length} bytes at {offset} of {path}")
            }
            Self::Resize { path, size } => write!(f, "sets the size of {path} to {size}"),
            Self::SetMode { path, mode } => write!(f, "sets the mode of {path} to {mode:o}"),
            Self::Sync(target) => write!(f, "begins to sync {target}"),
            Self::Install => f.write_str("has its files installed"),
        }
    }
}

impl fmt::Display for SyncTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::All => "all files",
            Self::Path(path) => path,
        })
    }
}
