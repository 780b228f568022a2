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

/// The most characters that are shown of a path, and of a processor's name.
const PATH_LENGTH_MAX: usize = 300;
const PROCESSOR_LENGTH_MAX: usize = 100;

/// The length of an image's id, which is a SHA-256 in hexadecimal.
const SHA_256_DIGITS: usize = 64;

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
            tree_of(read.filter_map(|path| in_image(path)).map(|file| (file.image_id, file.cache)));
        for path in self.files.keys() {
            if let Some(ImageFile { image_id, name, .. }) = in_image(path)
                && let Some(cache) = caches.get(image_id)
            {
                moves.insert(path.clone(), format!("{cache}/{image_id}/{name}"));
            }
        }
        if self.system.is_none()
            && let Some(file) = system_file(repetition, Version::New)
        {
            moves.extend(self.moves_in_old_format(file));
        }
        moves
    }

    /// Version 0.1.4 saved the system file as one of the ordinary files. If that is now at the path `file`, the files in and
    /// below its folder have moved with it.
    fn moves_in_old_format(&self, file: &str) -> Vec<(String, String)> {
        if self.files.contains_key(file) {
            return Vec::new();
        }
        let saved_file =
            self.files.keys().map(Path::new).find(|path| path.file_name() == Path::new(file).file_name());
        let Some(saved_folder) = saved_file.and_then(Path::parent) else { return Vec::new() };
        let moved = |path: &String| {
            let relative = Path::new(path).strip_prefix(saved_folder).ok()?.to_str()?;
            Some((path.clone(), beside(file, relative)))
        };
        self.files.keys().filter_map(moved).collect()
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
        if is_other_run {
            for (saved, file) in self.systems(repetition) {
                for (path, before) in &saved.entries {
                    let path = beside(file, path);
                    let current_path =
                        if in_image(&path).is_some() { moves.get(&path).unwrap_or(&path) } else { &path };
                    let list = match stored_entry(current_path) {
                        now if now == *before => continue,
                        Entry::Missing => &mut gone,
                        _ if *before == Entry::Missing => &mut new,
                        _ => &mut changed,
                    };
                    list.insert(path);
                }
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

/// The parts of a path in [an unpacked image](seaworthy_wire::images).
struct ImageFile<'a> {
    cache: &'a str,
    image_id: &'a str,
    name: &'a str,
}

fn in_image(path: &str) -> Option<ImageFile<'_>> {
    let (folder, name) = path.rsplit_once('/')?;
    let (cache, image_id) = folder.rsplit_once('/')?;
    (image_id.len() == SHA_256_DIGITS).then_some(ImageFile { cache, image_id, name })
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
    let [before, now] = [&saved.processor, &processor()].map(|name| printable(name, PROCESSOR_LENGTH_MAX));
    let mut sentences = Vec::new();
    if is_other_run && before != now {
        sentences.push(format!(
            "the processor was {before}, and is now {now}; programs may run different code depending on the processor"
        ));
    }
    if let Some(repetition) = repetition {
        sentences.extend(saved.changed_files(repetition, is_other_run));
    }
    Ok(sentences)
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
    let file = File::open(&path).map_err(at(&path))?;
    match serde_json::from_reader(io::BufReader::new(file)) {
        Ok(inputs) => Ok(Some(inputs)),
        Err(error) => {
            Err(ArtifactError::Malformed { path, line: error.line() as u64, reason: error.to_string() })
        }
    }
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
    let mut paths = Vec::from_iter(paths.map(|path| printable(path, PATH_LENGTH_MAX)));
    if NAMED_MAX < paths.len() {
        let more = paths.split_off(NAMED_MAX).len();
        paths.push(format!("and {more} more"));
    }
    (!paths.is_empty()).then(|| format!("{what}: {}", paths.join(", ")))
}
