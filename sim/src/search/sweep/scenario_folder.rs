//! The scenario files in a folder, and the entries that are left out.

use crate::base::safe_text::portable_path;
use crate::base::shared_sort::SharedSort;
use crate::base::short_text::printable;
use crate::output::artifact::{RESULT, SCENARIO};
use std::path::{Path, PathBuf};
use std::{fmt, io};

/// The entries of a folder and of those below it, in the order of their paths.
#[derive(Default)]
pub(super) struct ScenarioFolder {
    pub(super) files: Vec<PathBuf>,
    pub(super) skipped: Vec<SkippedPath>,
}

/// A file or a folder that is not run.
pub(crate) struct SkippedPath {
    pub(super) path: PathBuf,
    pub(super) reason: String,
    /// Whether the user might expect this path to be run.
    #[cfg_attr(not(feature = "system-cli"), allow(dead_code, reason = "only `--quiet` asks"))]
    pub(crate) may_be_scenario: bool,
}

impl ScenarioFolder {
    /// Empty if `path` is no folder.
    pub(super) fn read(path: &Path) -> Self {
        let mut folder = Self::default();
        if path.is_dir() {
            folder.add_folder(path.to_owned());
        }
        folder
    }

    fn add_folder(&mut self, folder: PathBuf) {
        if [RESULT, SCENARIO].iter().all(|name| folder.join(name).is_file()) {
            return self.skip(folder, "it is a saved failure", false);
        }
        let paths: io::Result<Vec<PathBuf>> =
            folder.read_dir().and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
        match paths {
            Ok(mut paths) => {
                paths.sort_shared();
                paths.into_iter().for_each(|path| self.add(path));
            }
            Err(error) => self.skip(folder, &error.to_string(), true),
        }
    }

    fn add(&mut self, path: PathBuf) {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        match path.is_dir() {
            _ if path.to_str().is_none() => self.skip(path, "its name is not UTF-8", true),
            true if name.starts_with('.') => self.skip(path, "it is a hidden folder", false),
            true if path.is_symlink() => self.skip(path, "it is a link to a folder", true),
            true => self.add_folder(path),
            false if name.ends_with(".schema.json") => self.skip(path, "it is a schema", false),
            false if name.ends_with(".json") => self.files.push(path),
            false => {
                let name = name.to_ascii_lowercase();
                let is_data = ["json", ".yaml", ".yml", ".toml"].iter().any(|part| name.contains(part));
                self.skip(path, "its name does not end in .json", is_data || !name.contains('.'));
            }
        }
    }

    fn skip(&mut self, path: PathBuf, reason: &str, may_be_scenario: bool) {
        self.skipped.push(SkippedPath { path, reason: reason.to_owned(), may_be_scenario });
    }
}

impl fmt::Display for SkippedPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "skipped {}: {}", printable(&portable_path(&self.path), usize::MAX), self.reason)
    }
}
