//! A pack is a single file that holds a failure of a system file, and everything that its run learned from real files.
//!
//! It is a tar archive, compressed with zstd: first the [`Index`], then the files of the saved failure, then the bytes of each input,
//! named by a number. Paths and links are only data in the index, from which hosts answer. So unpacking creates none of them.
//!
//! Besides the files that the run opened, a pack records the paths that it only listed or inspected, with their sizes, permissions and
//! link targets, and the paths that it didn't find. To collect them, `pack` repeats the saved failure, and warns if that run differs. It
//! then replays the new pack, and keeps it only if the fingerprint matches. A larger or damaged pack is rejected with exit code 2.

mod collection;
mod unpacking;

pub use collection::Collection;
pub use unpacking::{Unpacked, is_pack};

use seaworthy_wire::inputs::PackedInputs;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

pub const EXTENSION: &str = "pack";

const INDEX: &str = "seaworthy-pack.json";
const FORMAT: u64 = 1;
/// The files of the saved failure.
const SAVED: [&str; 5] = ["scenario.json", "result.json", "inputs.json", "history.jsonl", "trace.jsonl.zst"];

const BYTES_MAX: u64 = 4 << 30;
const FILES_MAX: usize = 100_000;
const INDEX_BYTES_MAX: u64 = 64 << 20;
const LIMITS: &str = "a pack holds at most 4 GiB in 100,000 files, and an index of 64 MiB";

#[derive(Serialize, Deserialize)]
struct Index {
    format: u64,
    system: PackedSystem,
    /// The system given with `--upgrade-from`.
    old_system: Option<PackedSystem>,
    checks: Checks,
    /// The size of each input in bytes, by its number.
    sizes: Vec<u64>,
}

#[derive(Serialize, Deserialize)]
struct PackedSystem {
    /// Where the system file was.
    path: PathBuf,
    text: String,
    inputs: PackedInputs,
    /// The text of the file that its `secrets` key names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    secrets: Option<String>,
}

/// The options that decide at which violation a run ends.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Checks {
    pub without: Vec<String>,
    pub harms_only: bool,
}

impl Index {
    fn systems(&self) -> impl Iterator<Item = &PackedSystem> {
        [&self.system].into_iter().chain(&self.old_system)
    }

    /// The bytes of all inputs.
    fn bytes(&self) -> u64 {
        self.sizes.iter().fold(0, |sum, size| size.saturating_add(sum))
    }

    fn is_within_limits(&self) -> bool {
        self.bytes() <= BYTES_MAX && self.sizes.len() <= FILES_MAX
    }
}
