//! Records what a run of Linux programs took from the real machine: programs, other files, and the processor model.
//! When a saved run is repeated, this tells the user what has changed since.

use crate::tested::hash;
use seaworthy_engine::base::cluster::version::Version;
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::engine::trace::{PlacedStall, Recording};
use seaworthy_log_parsers::printable;
use seaworthy_search::output::artifact::{Artifact, ArtifactError, INPUTS, at};
use seaworthy_server_run::recording::ServerRecording;
use seaworthy_wire::inputs::{Entry, Lookup, real_path};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::path::Path;

/// The most paths in one sentence.
const NAMED_MAX: usize = 8;

#[derive(Serialize, Deserialize)]
pub(crate) struct Inputs {
    /// The processor model.
    processor: String,
    /// A hash of each real file that the run read, or of the names in a folder; `None` if it cannot be read.
    files: BTreeMap<String, Option<String>>,
    /// What the run found at each path that it looked up. Files saved by version 0.1.4 lack this field and the next
    /// two.
    system: Option<SystemInputs>,
    /// What the old version in an upgrade found at each path.
    old_system: Option<SystemInputs>,
    /// The places at which the run stalled a thread.
    #[serde(default)]
    stalls: Vec<PlacedStall>,
}

/// What the hosts of one system file have looked at.
#[derive(Serialize, Deserialize)]
struct SystemInputs {
    file: String,
    /// What was at each path. A relative path begins at the folder of `file`.
    entries: BTreeMap<String, Entry>,
}

impl Inputs {
    /// The present state of what a run has used.
    pub(crate) fn of(recording: &Recording) -> Self {
        let paths = recording.inputs.iter();
        Self {
            processor: processor(),
            files: tree_of(paths.map(|path| (path.clone(), hash(Path::new(path)).ok()))),
            system: SystemInputs::of(recording, Version::New),
            old_system: SystemInputs::of(recording, Version::Old),
            stalls: recording.stalls.clone(),
        }
    }

    /// The saved systems that the `repetition` also uses, each with the current path of its system file.
    fn systems<'a>(&'a self, repetition: &'a Recording) -> impl Iterator<Item = (&'a SystemInputs, &'a str)> {
        let systems = [(&self.system, Version::New), (&self.old_system, Version::Old)].into_iter();
        systems.filter_map(|(system, version)| system.as_ref().zip(system_file(repetition, version)))
    }

    /// Maps saved paths to their current location, for files that have moved together with their system file or image.
    fn moves(&self, repetition: &Recording) -> BTreeMap<String, String> {
        let mut moves = BTreeMap::new();
        for (saved, file) in self.systems(repetition) {
            let relative = saved.entries.keys().filter(|path| Path::new(path).is_relative());
            moves.extend(relative.map(|path| (beside(&saved.file, path), beside(file, path))));
            moves.insert(saved.file.clone(), file.to_owned());
        }
        // Another user has the same image in another cache.
        let read = repetition.inputs.iter();
        let caches: BTreeMap<_, _> =
            tree_of(read.filter_map(|path| in_image(path)).map(|(cache, id, _)| (id, cache)));
        moves.extend(self.files.keys().filter_map(|path| {
            let (_, id, name) = in_image(path)?;
            Some((path.clone(), format!("{}/{id}/{name}", caches.get(id)?)))
        }));
        // Version 0.1.4 saved the system file as one of the ordinary files.
        if let Some(file) = system_file(repetition, Version::New)
            && self.system.is_none()
            && !self.files.contains_key(file)
            && let Some(saved) =
                self.files.keys().find(|path| Path::new(path).file_name() == Path::new(file).file_name())
        {
            let below = |path: &String| {
                Some(beside(file, Path::new(path).strip_prefix(Path::new(saved).parent()?).ok()?.to_str()?))
            };
            moves.extend(self.files.keys().filter_map(|path| Some((path.clone(), below(path)?))));
        }
        moves
    }

    /// A sentence each for the files that have changed, gone or appeared. `is_other_run` says that the repetition took
    /// a different course.
    fn changed_files(&self, repetition: &Recording, is_other_run: bool) -> Vec<String> {
        let moves = self.moves(repetition);
        let files: BTreeMap<_, _> =
            tree_of(self.files.iter().map(|(path, hash)| (moves.get(path).unwrap_or(path).clone(), hash)));
        let mut changed = BTreeSet::new();
        let mut gone = BTreeSet::new();
        let mut new = BTreeSet::new();
        for (path, saved) in &files {
            let now = hash(Path::new(path)).ok();
            if now != **saved {
                let list = if now.is_some() { &mut changed } else { &mut gone };
                list.insert(path.clone());
            }
        }
        // Listing a folder looks at all its entries, whose sizes rarely matter. So these count only if the run differs.
        for (saved, file) in self.systems(repetition).filter(|_| is_other_run) {
            for (path, before) in saved.entries.iter().map(|(path, before)| (beside(file, path), before)) {
                match stored_entry(moves.get(&path).filter(|_| in_image(&path).is_some()).unwrap_or(&path)) {
                    now if now == *before => continue,
                    Entry::Missing => gone.insert(path),
                    _ if *before == Entry::Missing => new.insert(path),
                    _ => changed.insert(path),
                };
            }
        }
        let lists = [("changed", changed), ("gone", gone), ("new", new)];
        let sentence = |(what, paths): &(&str, BTreeSet<String>)| {
            listed(&format!("{what} since the run was saved"), paths.iter())
        };
        let mut sentences = Vec::from_iter(lists.iter().filter_map(sentence));
        // If anything else has changed, it is no surprise that the run reads other files.
        if is_other_run && sentences.is_empty() {
            let read = repetition.inputs.iter();
            sentences.extend(listed("read only by this run", read.filter(|path| !files.contains_key(*path))));
        }
        sentences
    }
}

/// The cache, the SHA-256 and the file of a path in [an unpacked image](seaworthy_wire::images).
fn in_image(path: &str) -> Option<(&str, &str, &str)> {
    let (folder, name) = path.rsplit_once('/')?;
    let (cache, id) = folder.rsplit_once('/')?;
    (id.len() == 64).then_some((cache, id, name))
}

impl SystemInputs {
    fn of(recording: &Recording, version: Version) -> Option<Self> {
        let file = system_file(recording, version)?;
        let entries =
            ServerRecording::of(recording).lookups.iter().filter_map(|(other, lookup)| match lookup {
                Lookup::Entry(path) | Lookup::Listing(path) if *other == version => {
                    Some((path.clone(), stored_entry(&beside(file, path))))
                }
                _ => None,
            });
        Some(Self { file: file.to_owned(), entries: tree_of(entries) })
    }
}

/// A sentence for each way in which this machine differs from the one that saved the run. `repetition` is `None` if a
/// pack replaces the machine's files.
pub fn changed_inputs(
    artifact: &Artifact,
    fingerprint: u64,
    repetition: Option<&Recording>,
) -> Result<Vec<String>, ArtifactError> {
    let Some(saved) = saved_inputs(artifact)? else { return Ok(Vec::new()) };
    let is_other_run = fingerprint != artifact.result.run.fingerprint.0;
    let [before, now] = [&saved.processor, &processor()].map(|name| printable(name, 100));
    let processor_change = (is_other_run && before != now).then(|| {
            format!("the processor was {before}, and is now {now}; programs may run different code depending on the processor")
        });
    let file_changes =
        repetition.into_iter().flat_map(|repetition| saved.changed_files(repetition, is_other_run));
    Ok(processor_change.into_iter().chain(file_changes).collect())
}

/// Where the saved run stalled a thread.
pub fn stalls(artifact: &Artifact) -> Result<Vec<PlacedStall>, ArtifactError> {
    Ok(saved_inputs(artifact)?.map(|inputs| inputs.stalls).unwrap_or_default())
}

fn saved_inputs(artifact: &Artifact) -> Result<Option<Inputs>, ArtifactError> {
    let path = artifact.dir.join(INPUTS);
    if !path.exists() {
        return Ok(None);
    }
    serde_json::from_reader(io::BufReader::new(File::open(&path).map_err(at(&path))?)).map(Some).map_err(
        |error| ArtifactError::Malformed { path, line: error.line() as u64, reason: error.to_string() },
    )
}

/// What is at a path, in a form that can be saved. JSON can't represent a link whose target is not UTF-8.
fn stored_entry(path: &str) -> Entry {
    match Entry::at(Path::new(path)) {
        Entry::Link(target) => Entry::Link(target.to_string_lossy().into_owned().into()),
        other => other,
    }
}

fn processor() -> String {
    let processors = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let model = processors.lines().find_map(|line| line.strip_prefix("model name")?.split_once(':'));
    model.map_or("unknown", |(_, name)| name.trim()).to_owned()
}

fn system_file(recording: &Recording, version: Version) -> Option<&str> {
    ServerRecording::of(recording).lookups.iter().find_map(|(other, lookup)| match lookup {
        Lookup::SystemFile(path) if *other == version => Some(path.as_str()),
        _ => None,
    })
}

/// The absolute form of a path that begins at the folder of a system file.
fn beside(file: &str, path: &str) -> String {
    real_path(Path::new(file).parent().unwrap_or(Path::new("/")), Path::new(path))
        .to_string_lossy()
        .into_owned()
}

fn listed<'a>(what: &str, paths: impl Iterator<Item = &'a String>) -> Option<String> {
    let mut paths = Vec::from_iter(paths.map(|path| printable(path, 300)));
    if NAMED_MAX < paths.len() {
        let more = paths.split_off(NAMED_MAX).len();
        paths.push(format!("and {more} more"));
    }
    (!paths.is_empty()).then(|| format!("{what}: {}", paths.join(", ")))
}
