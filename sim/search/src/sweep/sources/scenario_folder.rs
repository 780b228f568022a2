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
                Ok(entry) if let Some((reason, may_be_scenario)) = why_skipped(&entry) => {
                    if entry.file_type().is_dir() || entry.depth() == 0 {
                        walk.skip_current_dir();
                    }
                    folder.skip(entry.into_path(), reason, may_be_scenario);
                }
                Ok(entry) => folder.files.extend(Some(entry.into_path()).filter(|path| !path.is_dir())),
                Err(error) => {
                    let reason = error.io_error().map_or_else(|| error.to_string(), ToString::to_string);
                    folder.skip(error.path().unwrap_or(path).to_owned(), &reason, true);
                }
            }
        }
        folder
    }

    fn skip(&mut self, path: PathBuf, reason: &str, may_be_scenario: bool) {
        self.skipped.push(SkippedPath { path, reason: reason.to_owned(), may_be_scenario });
    }
}

/// Says why an entry is skipped, and whether the user might expect it to be run. Returns `None` for a scenario, and for
/// a folder that should be entered.
fn why_skipped(entry: &DirEntry) -> Option<(&'static str, bool)> {
    let path = entry.path();
    let name = entry.file_name().to_string_lossy();
    let is_inside = 0 < entry.depth();
    if is_inside && path.to_str().is_none() {
        return Some(("its name is not UTF-8", true));
    }
    if path.is_dir() {
        return if is_inside && name.starts_with('.') {
            Some(("it is a hidden folder", false))
        } else if is_inside && entry.path_is_symlink() {
            Some(("it is a link to a folder", true))
        } else if [RESULT, SCENARIO].iter().all(|name| path.join(name).is_file()) {
            Some(("it is a saved failure", false))
        } else {
            None
        };
    }
    if name.ends_with(".schema.json") {
        return Some(("it is a schema", false));
    }
    if name.ends_with(".json") {
        return None;
    }
    let name = name.to_ascii_lowercase();
    let is_data = ["json", ".yaml", ".yml", ".toml"].iter().any(|part| name.contains(part));
    Some(("its name does not end in .json", is_data || !name.contains('.')))
}

impl fmt::Display for SkippedPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "skipped {}: {}", printable(&portable_path(&self.path), usize::MAX), self.reason)
    }
}
