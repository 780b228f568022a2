//! Tracks which real files the system under test consists of, and what they contained.
//!
//! [`TestedFiles`] collects the files that runs use, and notices when one of them changes. Saved progress and shard
//! results store a snapshot of them, a [`TestedProgram`], so that results from different builds are never added up.

mod state;
mod stored;

pub use state::{FileState, hash};
pub(crate) use stored::Differences;
pub use stored::{Part, TestedProgram};

use std::path::{Path, PathBuf};

/// The real files that one program has used so far. A system that is linked into this program has none.
pub trait TestedFiles: Send + Sync {
    /// Adds the files that earlier runs have used, in their present state.
    fn include(&self, earlier: &TestedProgram);
    /// The files that have changed since a run first used them.
    fn changed(&self) -> Vec<String>;
    /// Counts each name that has entered or left a listed folder as a changed file.
    fn blame_listings(&self);
    /// A snapshot of what the runs so far have tested.
    fn tested(&self) -> TestedProgram;
    /// Like [`tested`](Self::tested), but covers every file that `earlier` lists, so that the two can be compared.
    fn counterpart_of(&self, earlier: &TestedProgram) -> TestedProgram;
    /// The name under which a path is stored. It is relative inside the program's folder, so that the folder can be moved.
    fn name_of(&self, path: &Path) -> String;
    /// The real path of a stored name.
    fn path_of(&self, name: &str) -> PathBuf;
}
