//! Guesses which file the user meant when they gave a folder, misspelled a name, or named no system at all.

use super::file_kind::FileKind;
use crate::frontend::cli::arguments::DEFAULT_FILE;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::text::nearest_name::nearest;
use seaworthy_search::scenarios::SystemDescription;
use std::path::{Path, PathBuf};

/// A file's path and its kind.
pub(super) type MeantFile = (String, FileKind);

/// Tries these in order: the file that `argument` names, a system in the folder that it names, the same name with
/// `.json` added, and a system with a similar name.
pub(super) fn meant_by(argument: &str, system: &SystemDescription) -> Option<MeantFile> {
    let path = Path::new(argument);
    if let Some(kind) = FileKind::of(argument, system) {
        return Some((argument.to_owned(), kind));
    }
    if path.exists() {
        return systems_in(path, system).into_iter().next();
    }
    let with_extension = format!("{argument}.json");
    if let Some(kind) = FileKind::of(&with_extension, system) {
        return Some((with_extension, kind));
    }
    if argument == "-" {
        return None;
    }
    let files = systems_in(path.parent()?, system);
    let near = nearest(stem(argument), files.iter().map(|(file, _)| stem(file)))?;
    files.iter().find(|(file, _)| stem(file) == near).cloned()
}

/// Lists a folder's system files, starting with `seaworthy.toml`, and then its compose files. An empty path means the
/// current folder.
pub(super) fn systems_in(folder: &Path, system: &SystemDescription) -> Vec<MeantFile> {
    let entries = Path::new(".").join(folder).read_dir().into_iter().flatten().flatten();
    let mut paths = Vec::from_iter(
        entries.map(|entry| folder.join(entry.file_name())).filter(|path| may_be_system(path)),
    );
    paths.sort_shared_by_key(|path| (!path.ends_with(DEFAULT_FILE), extension(path) != "toml", path.clone()));
    let with_kind = |path: &PathBuf| Some((path.to_str()?.to_owned(), FileKind::of(path.to_str()?, system)?));
    paths.iter().filter_map(with_kind).collect()
}

fn may_be_system(path: &Path) -> bool {
    path.is_file() && ["toml", "yaml", "yml"].contains(&extension(path).as_str())
}

fn extension(path: &Path) -> String {
    path.extension().unwrap_or_default().to_string_lossy().to_ascii_lowercase()
}

fn stem(file: &str) -> &str {
    Path::new(file).file_stem().and_then(|stem| stem.to_str()).unwrap_or_default()
}
