//! Turns a fuzz target's corpus into runs for `Sweep::corpus`, so that `cargo test` can replay it.

use seaworthy_search::output::artifact::FuzzInput;
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::sweep::{Batch, Seeds, Source};
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use walkdir::{DirEntry, WalkDir};

/// One run for each file in a folder and in those below it, or for a single file. Hidden files are left out.
pub(crate) fn batches(path: &Path, system: &SystemDescription) -> Result<Vec<Batch>, String> {
    let unreadable = |path: &Path, error: io::Error| format!("cannot read {}: {error}", path.display());
    let files = find_files(path).map_err(|error| unreadable(path, error))?;
    if files.is_empty() {
        return Err(format!("{} contains no inputs: run `cargo fuzz run` to fill it", path.display()));
    }
    let batch = |file: &PathBuf| {
        let name = file.to_string_lossy();
        let mut bytes = Vec::new();
        File::open(file)
            .and_then(|open| open.take(FuzzInput::BYTES_MAX + 1).read_to_end(&mut bytes))
            .map_err(|error| unreadable(file, error))?;
        let input = FuzzInput::decode(&name, &bytes, system).map_err(|error| error.to_string())?;
        Ok(Batch { source: Source::fixed(&name, input.scenario), seeds: Seeds::only(input.seed) })
    };
    files.iter().map(batch).collect()
}

fn find_files(path: &Path) -> io::Result<Vec<PathBuf>> {
    let is_visible =
        |entry: &DirEntry| entry.depth() == 0 || !entry.file_name().as_encoded_bytes().starts_with(b".");
    let walk = WalkDir::new(path).follow_links(true).sort_by_file_name().into_iter().filter_entry(is_visible);
    let entries = walk.collect::<Result<Vec<_>, _>>()?;
    Ok(entries.into_iter().filter(|entry| entry.file_type().is_file()).map(DirEntry::into_path).collect())
}
