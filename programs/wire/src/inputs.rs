//! Describes everything that the Linux host reads from the real machine's files.
//!
//! Relative paths start at the system file's folder, so they stay valid when that folder is moved.

use crate::images::Image;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{File, Metadata};
use std::io::Read;
use std::path::{Component, Path, PathBuf};
use std::sync::LazyLock;
use std::time::UNIX_EPOCH;

/// The folder in which the simulator saves failures. Listings omit it, so that a failure doesn't change later runs.
const UNLISTED: &str = "seaworthy.out";

/// The files that receive Seaworthy's output, as in `seaworthy sweep >sweep.log`. Listings omit them, because they grow
/// between a run and its repetition.
static REDIRECTED_OUTPUT: LazyLock<Vec<PathBuf>> = LazyLock::new(redirected_output);

/// An item of the field `lookups` of an output.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Lookup {
    /// The absolute path of the system file.
    SystemFile(String),
    /// The host has asked for the [`Entry`] at this path.
    Entry(String),
    /// The host listed this folder.
    Listing(String),
    /// The host tried to open this file.
    Content(String),
    /// The host hid this entry of the real `/tmp` or `/var/tmp` from a program.
    Hidden(String),
}

/// What a program can learn about a real path without opening it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Entry {
    /// Also a device, a pipe or a socket.
    Missing,
    /// A folder.
    Folder,
    /// A symbolic link, with its target.
    Link(PathBuf),
    /// A regular file.
    File {
        /// The file's permissions, with write access for others removed.
        mode: u32,
        /// In bytes.
        size: u64,
        /// Of a Python source whose cached bytecode records it, in seconds since 1970. With any other time, Python would compile each
        /// module at each start.
        time: Option<u32>,
    },
}

/// The answers to the lookups of a packed run, by their paths.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct PackedInputs {
    /// For [`Lookup::Entry`].
    pub entries: BTreeMap<String, Entry>,
    /// For [`Lookup::Listing`].
    pub listings: BTreeMap<String, Vec<String>>,
    /// For [`Lookup::Content`]: the number that names the file with the bytes; `None` if the user had no right to read them.
    pub contents: BTreeMap<String, Option<usize>>,
    /// The image of each role that has one, and under the empty name that of the whole file.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub images: BTreeMap<String, Image>,
}

impl Entry {
    /// Asks the real machine.
    pub fn at(path: &Path) -> Self {
        match path.symlink_metadata() {
            Ok(real) if real.is_dir() => Self::Folder,
            Ok(real) if real.is_symlink() => path.read_link().map_or(Self::Missing, Self::Link),
            Ok(real) if real.is_file() => {
                #[cfg(unix)]
                let mode = std::os::unix::fs::MetadataExt::mode(&real) & 0o755;
                #[cfg(not(unix))]
                let mode = 0o755;
                Self::File { mode, size: real.len(), time: time_in_bytecode(path, &real) }
            }
            _ => Self::Missing,
        }
    }
}

/// The sorted names in a real folder, apart from those that receive Seaworthy's own output.
pub fn names_in(folder: &Path) -> Vec<OsString> {
    let entries = folder.read_dir().into_iter().flatten().flatten();
    let mut names = Vec::from_iter(entries.map(|entry| entry.file_name()).filter(|name| name != UNLISTED));
    for file in REDIRECTED_OUTPUT.iter() {
        if folder.canonicalize().is_ok_and(|folder| file.parent() == Some(&folder)) {
            names.retain(|name| file.file_name() != Some(name));
        }
    }
    names.sort();
    names
}

/// The files that are the standard output or error of this process or of one above it. The host is a child of the command.
fn redirected_output() -> Vec<PathBuf> {
    let parent_of = |process: &PathBuf| {
        let status = std::fs::read_to_string(process.join("status")).ok()?;
        Some(Path::new("/proc").join(status.lines().find_map(|line| line.strip_prefix("PPid:"))?.trim()))
    };
    let processes = std::iter::successors(Some(PathBuf::from("/proc/self")), parent_of);
    let streams = processes.flat_map(|process| ["fd/1", "fd/2"].map(|stream| process.join(stream)));
    streams.filter_map(|stream| stream.read_link().ok()).filter(|target| target.is_file()).collect()
}

/// The absolute form of a path. `folder` has no links, so each `..` at the start of the path removes one of its names.
pub fn real_path(folder: &Path, path: &Path) -> PathBuf {
    let mut real = folder.to_owned();
    let mut parts = path.components().peekable();
    parts.next_if_eq(&Component::CurDir);
    while parts.next_if_eq(&Component::ParentDir).is_some() {
        real.pop();
    }
    real.extend(parts);
    real
}

/// The modification time of a Python source, if a file in its `__pycache__` records that same time.
fn time_in_bytecode(path: &Path, real: &Metadata) -> Option<u32> {
    const MINOR_VERSIONS: std::ops::Range<u32> = 8..20;
    /// Where the header of a `.pyc` file has the time of its source.
    const TIME_OFFSET: usize = 8;
    let stem = path.file_name()?.to_str()?.strip_suffix(".py")?;
    let time = real.modified().ok()?.duration_since(UNIX_EPOCH).ok()?.as_secs() as u32;
    let cache = path.with_file_name("__pycache__");
    let records_time = |minor: u32| {
        let mut header = [0; TIME_OFFSET + size_of::<u32>()];
        let file = File::open(cache.join(format!("{stem}.cpython-3{minor}.pyc")));
        file.and_then(|mut file| file.read_exact(&mut header)).is_ok()
            && header[TIME_OFFSET..] == time.to_le_bytes()
    };
    let is_recorded = cache.is_dir() && MINOR_VERSIONS.into_iter().any(records_time);
    is_recorded.then_some(time)
}
