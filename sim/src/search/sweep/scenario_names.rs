//! The names by which scenarios are selected: of bundled and random ones, of their topics, and of files in folders.

use crate::base::program::program;
use crate::base::shared_sort::SharedSort;
use crate::output::artifact::{RESULT, shell_quoted};
use crate::scenario::{Bundled, SystemDescription, bundled};
use crate::search::generators::{GENERATORS, Generator};
use std::path::{Path, PathBuf};

/// Whether a system supports a bundled scenario, and must pass it.
pub(super) fn holds_for(entry: &Bundled, system: &SystemDescription) -> bool {
    system.parse(entry.path, entry.text).is_ok_and(|(scenario, _)| system.must_pass(&scenario))
}

/// The names of the random and the bundled scenarios that are wanted.
pub(super) fn names_where(
    is_wanted_random: impl Fn(&Generator) -> bool,
    is_wanted_bundled: impl Fn(&Bundled) -> bool,
) -> impl Iterator<Item = &'static str> {
    let fixed = bundled().iter().filter(move |entry| is_wanted_bundled(entry));
    GENERATORS
        .iter()
        .filter(move |random| is_wanted_random(random))
        .map(|random| random.name)
        .chain(fixed.map(|entry| bare(entry.path)))
}

/// The names of the random and the bundled scenarios that a system must pass.
pub fn built_in_names(system: &SystemDescription) -> impl Iterator<Item = &'static str> {
    names_where(
        |random| (random.applies_to)(&system.declaration.capabilities),
        |entry| holds_for(entry, system),
    )
}

/// Those of them in the topic that `argument` names; `None` if it names no topic.
pub(super) fn names_in_topic(argument: &str, system: &SystemDescription) -> Option<Vec<&'static str>> {
    let wanted = Some(topic(argument)).filter(|topic| !topic.is_empty())?;
    names_where(|_| true, |_| true).find(|name| topic_of(name) == wanted)?;
    let names = names_where(
        |random| topic_of(random.name) == wanted && (random.applies_to)(&system.declaration.capabilities),
        |entry| topic_of(entry.path) == wanted && holds_for(entry, system),
    );
    Some(names.collect())
}

/// The `.json` files in a folder and in those below, in the order of their paths. Hidden folders, links to folders and saved
/// failures are left out.
pub(super) fn scenario_files(folder: &Path) -> Vec<PathBuf> {
    if folder.join(RESULT).is_file() {
        return Vec::new();
    }
    let mut entries: Vec<_> = folder.read_dir().into_iter().flatten().flatten().collect();
    entries.sort_shared_by_key(std::fs::DirEntry::file_name);
    let files = entries.into_iter().flat_map(|entry| {
        let (path, name) = (entry.path(), entry.file_name());
        let is_folder = entry.file_type().is_ok_and(|kind| kind.is_dir());
        match name.to_str() {
            Some(name) if is_folder && !name.starts_with('.') => scenario_files(&path),
            Some(name) if !is_folder && name.ends_with(".json") && !name.ends_with(".schema.json") => {
                vec![path]
            }
            _ => Vec::new(),
        }
    });
    files.collect()
}

/// The right argument, if `argument` is a folder of files or of bundled scenarios; `None` if it is no folder.
pub(super) fn folder(argument: &str, system: &SystemDescription) -> Option<String> {
    let argument = argument.trim_end_matches('/');
    let path = Path::new(argument);
    if path.join(RESULT).is_file() {
        return Some(format!("it holds a saved failure: {} replay {}", program(), shell_quoted(argument)));
    }
    if path.is_dir() {
        let name = |entry: std::io::Result<std::fs::DirEntry>| entry.ok()?.file_name().into_string().ok();
        let files = path.read_dir().into_iter().flatten().filter_map(name);
        let first = files.filter(|name| name.ends_with(".json")).min();
        return Some(first.map_or_else(
            || "name a scenario file; this folder contains no .json file".to_owned(),
            |first| {
                format!("name a file in it, such as {}", shell_quoted(&path.join(first).to_string_lossy()))
            },
        ));
    }
    Some(match names_in_topic(argument, system)?.first() {
        Some(first) => format!("name a scenario in it, such as {first}"),
        None => format!("no scenario in it is meant for {}", system.name),
    })
}

/// The folder of bundled scenarios that `argument` would name. `clients.json` names none, although there is a folder
/// `clients`.
fn topic(argument: &str) -> &str {
    let argument = argument.strip_prefix("./").unwrap_or(argument).trim_end_matches('/');
    argument.strip_prefix("scenarios/").unwrap_or(argument)
}

/// `elections/first-election` for `scenarios/elections/first-election.json`.
pub(super) fn bare(path: &str) -> &str {
    let path = path.strip_prefix("./").unwrap_or(path);
    let path = path.strip_prefix("scenarios/").unwrap_or(path);
    path.strip_suffix(".json").unwrap_or(path)
}

/// `elections` for `elections/first-election`; empty for `swarm`.
pub(super) fn topic_of(name: &str) -> &str {
    name.rsplit_once('/').map_or("", |(topic, _)| topic)
}

pub(super) fn stem(name: &str) -> &str {
    name.rsplit('/').next().unwrap_or(name)
}

/// The name whose last part is most similar to that of `wanted`, if one is similar.
pub(super) fn nearest<'a>(wanted: &str, names: impl Iterator<Item = &'a str>) -> Option<String> {
    let names: Vec<&str> = names.collect();
    let near = crate::base::nearest_name::nearest(stem(wanted), names.iter().map(|name| stem(name)))?;
    names.into_iter().find(|name| stem(name) == near).map(str::to_owned)
}
