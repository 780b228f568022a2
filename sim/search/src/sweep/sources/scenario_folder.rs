//! Finds the scenario files in a folder, and records why each other entry was skipped.

use crate::output::artifact::{RESULT, SCENARIO};
use seaworthy_engine::base::text::safe_text::portable_path;
use seaworthy_log_parsers::printable;
use std::fmt;
use std::path::{Path, PathBuf};
use walkdir::{DirEntry, WalkDir};

/// The entries of a folder and of those below it, in the order of their paths.
#[derive(Default)]
pub(crate) struct ScenarioFolder {
    pub(crate) files: Vec<PathBuf>,
    pub(crate) skipped: Vec<SkippedPath>,
}

/// A file or a folder that is not run.
pub struct SkippedPath {
    pub(crate) path: PathBuf,
    pub(crate) reason: String,
    /// Whether the user might expect this path to be run.
    pub may_be_scenario: bool,
}

impl ScenarioFolder {
    /// Walks the folder at `path`. The result is empty if `path` is not a folder.
    pub(crate) fn read(path: &Path) -> Self {
        let mut folder = Self::default();
        if !path.is_dir() {
            return folder;
        }
        let mut walk = WalkDir::new(path).sort_by_file_name().into_iter();
        while let Some(entry) = walk.next() {
            match entry {
                Ok(entry) if let Some(Skip { reason, may_be_scenario }) = why_skipped(&entry) => {
                    if entry.file_type().is_dir() || entry.depth() == 0 {
                        walk.skip_current_dir();
                    }
                    let reason = reason.to_owned();
                    folder.skipped.push(SkippedPath { path: entry.into_path(), reason, may_be_scenario });
                }
                Ok(entry) if entry.path().is_dir() => {}
                Ok(entry) => folder.files.push(entry.into_path()),
                Err(error) => {
                    let reason = error.io_error().map_or_else(|| error.to_string(), ToString::to_string);
                    let path = error.path().unwrap_or(path).to_owned();
                    folder.skipped.push(SkippedPath { path, reason, may_be_scenario: true });
                }
            }
        }
        folder
    }
}

/// Why an entry is skipped, and whether the user might expect it to be run.
struct Skip {
    reason: &'static str,
    may_be_scenario: bool,
}

/// Returns `None` for a scenario, and for a folder that should be entered.
fn why_skipped(entry: &DirEntry) -> Option<Skip> {
    let path = entry.path();
    let name = entry.file_name().to_string_lossy();
    let is_inside = 0 < entry.depth();
    if is_inside && path.to_str().is_none() {
        return Some(Skip { reason: "its name is not UTF-8", may_be_scenario: true });
    }
    if path.is_dir() {
        return if is_inside && name.starts_with('.') {
            Some(Skip { reason: "it is a hidden folder", may_be_scenario: false })
        } else if is_inside && entry.path_is_symlink() {
            Some(Skip { reason: "it is a link to a folder", may_be_scenario: true })
        } else if [RESULT, SCENARIO].iter().all(|name| path.join(name).is_file()) {
            Some(Skip { reason: "it is a saved failure", may_be_scenario: false })
        } else {
            None
        };
    }
    if name.ends_with(".schema.json") {
        return Some(Skip { reason: "it is a schema", may_be_scenario: false });
    }
    if name.ends_with(".json") {
        return None;
    }
    let name = name.to_ascii_lowercase();
    let is_data = ["json", ".yaml", ".yml", ".toml"].iter().any(|part| name.contains(part));
    Some(Skip { reason: "its name does not end in .json", may_be_scenario: is_data || !name.contains('.') })
}

impl fmt::Display for SkippedPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "skipped {}: {}", printable(&portable_path(&self.path), usize::MAX), self.reason)
    }
}
