//! Records which programs and files a sweep tested, and describes how they differ from another sweep's.

use super::checks::TestedFile;
use crate::files::tested::{Differences, FileState, TestedFiles, TestedProgram};
use crate::scenarios::{SystemDescription, UsedImage};
use crate::sweep::Summary;
use seaworthy_engine::base::text::short_text::first_items;
use seaworthy_log_parsers::printable;
use std::collections::BTreeSet;
use std::path::Path;

/// Roughly how many characters a list of names may take.
const NAMES_WIDTH: usize = 400;

/// The system's program, followed by its old version if it has one.
pub fn tested_programs(system: &SystemDescription) -> Vec<TestedProgram> {
    if system.files.is_empty() {
        return vec![TestedProgram::linked()];
    }
    system.files.iter().map(|files| files.tested()).collect()
}

/// A phrase for each way in which the `later` programs differ, such as `changed files: server`.
pub fn program_differences(earlier: &[TestedProgram], later: &[TestedProgram]) -> Vec<String> {
    let mut phrases = Vec::new();
    if earlier.len() != later.len() {
        phrases.push("only one has --upgrade-from".to_owned());
    }
    for ((earlier, later), version) in earlier.iter().zip(later).zip(["", " of the old version"]) {
        let Differences { changed, missing, new, word } = earlier.differences_of(later);
        for (what, names) in [("changed", changed), ("missing", missing), ("new", new)] {
            phrases.extend(named_list(&format!("{what} files{version}"), names.iter()));
        }
        if let Some(words) = word {
            let [before, now] = words.map(|word| printable(&word, NAMES_WIDTH));
            phrases.push(format!("the command{version} has {now:?} instead of {before:?}"));
        }
    }
    phrases
}

/// A phrase that lists the container images which have changed, if any.
pub fn image_differences(earlier: &BTreeSet<UsedImage>, later: &BTreeSet<UsedImage>) -> Option<String> {
    named_list("changed images", later.difference(earlier).map(|image| &image.name))
}

/// Formats a list such as `new scenarios: a.json, b.json`. Returns `None` if there are no names.
pub fn named_list<'a>(what: &str, names: impl Iterator<Item = &'a String>) -> Option<String> {
    let names = Vec::from_iter(names.map(|name| printable(name, NAMES_WIDTH)));
    (!names.is_empty()).then(|| format!("{what}: {}", first_items(&names, NAMES_WIDTH, "")))
}

impl Summary {
    /// Records the tested programs and files in the summary, for a shard's result or an HTML page.
    pub fn note_tested_files(&mut self, system: &SystemDescription) {
        let Some(checks) = &mut self.checks else { return };
        checks.programs = tested_programs(system);
        for (files, program) in system.files.iter().zip(&checks.programs) {
            let opened = program.files.iter().filter_map(|(name, state)| match state {
                FileState::File(Some(hash)) => TestedFile::shown(&files.path_of(name), name, hash),
                _ => None,
            });
            checks.files.extend(opened);
            if system.is_file() {
                checks.files.extend(system_file(&**files, program));
            }
        }
    }
}

/// The entry for the system file itself, which is the program's first part.
fn system_file(files: &dyn TestedFiles, program: &TestedProgram) -> Option<TestedFile> {
    let part = program.parts.first()?;
    let name = Path::new(&part.name).file_name()?.to_str()?;
    TestedFile::shown(&files.path_of(name), name, part.hash.as_ref()?)
}

impl TestedFile {
    /// Describes a file for the page. Returns `None` unless it is executable or belongs to the project.
    fn shown(path: &Path, name: &str, hash: &str) -> Option<Self> {
        let metadata = path.metadata().ok()?;
        #[cfg(unix)]
        let is_executable = std::os::unix::fs::MetadataExt::mode(&metadata) & 0o111 != 0;
        #[cfg(not(unix))]
        let is_executable = false;
        let shown = if Path::new(name).is_relative() {
            format!("./{name}")
        } else if is_executable {
            name.to_owned()
        } else {
            return None;
        };
        Some(Self { path: shown, bytes: metadata.len(), hash: hash.to_owned() })
    }
}
