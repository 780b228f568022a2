//! What a run of Linux programs has taken from the real machine: programs, other files, and the model of the processor.

use super::{Artifact, ArtifactError, DEFAULT_OUT, at};
use crate::base::shared_sort::tree_of;
use crate::base::short_text::printable;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;
use xxhash_rust::xxh3::Xxh3;

pub(super) const INPUTS: &str = "inputs.json";

/// The most paths in one sentence.
const NAMED_MAX: usize = 8;

#[derive(Serialize, Deserialize)]
pub(super) struct Inputs {
    processor: String,
    /// The hash of each file's content, or of the names in a folder; `None` if it cannot be read.
    files: BTreeMap<String, Option<String>>,
}

impl Inputs {
    /// The present state of the machine.
    pub(super) fn of<'a>(paths: impl IntoIterator<Item = &'a String>) -> Self {
        let processors = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
        let model = processors.lines().find_map(|line| line.strip_prefix("model name")?.split_once(':'));
        Self {
            processor: model.map_or("unknown", |(_, name)| name.trim()).to_owned(),
            files: tree_of(paths.into_iter().map(|path| (path.clone(), hash(Path::new(path)).ok()))),
        }
    }

    /// `read` has the paths of a repetition that was another run.
    fn changes(&self, now: &Self, read: Option<&BTreeSet<String>>) -> Vec<String> {
        let mut sentences = Vec::new();
        if self.processor != now.processor {
            let [before, now] = [self, now].map(|inputs| printable(&inputs.processor, 100));
            sentences.push(format!(
                "the processor was {before}, and is {now}; programs may choose their code by it"
            ));
        }
        let changed = || self.files.keys().filter(|path| self.files[*path] != now.files[*path]);
        sentences.extend(listed(
            "changed since the run was saved",
            changed().filter(|path| now.files[*path].is_some()),
        ));
        sentences.extend(listed(
            "gone since the run was saved",
            changed().filter(|path| now.files[*path].is_none()),
        ));
        // After any other change, it is no news that a run reads other files.
        if let Some(read) = read.filter(|_| sentences.is_empty()) {
            sentences.extend(listed(
                "read only by this run",
                read.iter().filter(|path| !self.files.contains_key(*path)),
            ));
        }
        sentences
    }
}

impl Artifact {
    /// A sentence for each way in which the machine differs from that of the saved run.
    pub(crate) fn changed_inputs(
        &self,
        fingerprint: u64,
        read: &BTreeSet<String>,
    ) -> Result<Vec<String>, ArtifactError> {
        let path = self.dir.join(INPUTS);
        if !path.exists() {
            return Ok(Vec::new());
        }
        let saved: Inputs =
            serde_json::from_slice(&fs::read(&path).map_err(at(&path))?).map_err(|error| {
                ArtifactError::Malformed { path, line: error.line() as u64, reason: error.to_string() }
            })?;
        let is_other_run = fingerprint != self.result.run.fingerprint.0;
        Ok(saved.changes(&Inputs::of(saved.files.keys()), is_other_run.then_some(read)))
    }
}

fn hash(path: &Path) -> io::Result<String> {
    let (mut hasher, metadata) = (Xxh3::new(), path.metadata()?);
    if metadata.is_dir() {
        let names: io::Result<BTreeSet<_>> = path.read_dir()?.map(|entry| Ok(entry?.file_name())).collect();
        // A host does not list that folder.
        for name in names?.iter().filter(|name| *name != DEFAULT_OUT) {
            hasher.update(name.as_encoded_bytes());
            hasher.update(b"/");
        }
    } else if metadata.is_file() {
        let (mut file, mut buffer) = (File::open(path)?.take(metadata.len()), vec![0; 64 << 10]);
        while let count @ 1.. = file.read(&mut buffer)? {
            hasher.update(&buffer[..count]);
        }
    }
    Ok(format!("{:016x}", hasher.digest()))
}

fn listed<'a>(what: &str, paths: impl Iterator<Item = &'a String>) -> Option<String> {
    let mut paths = Vec::from_iter(paths.map(|path| printable(path, 300)));
    if NAMED_MAX < paths.len() {
        let more = paths.split_off(NAMED_MAX).len();
        paths.push(format!("and {more} more"));
    }
    (!paths.is_empty()).then(|| format!("{what}: {}", paths.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_change_of_the_machine_is_named() {
        let folder = tempfile::tempdir().unwrap();
        let paths = ["", "a", "b"].map(|name| folder.path().join(name).to_string_lossy().into_owned());
        paths[1..].iter().for_each(|path| fs::write(path, "1").unwrap());
        let (saved, read) = (Inputs::of(&paths), BTreeSet::from(["/new".to_owned()]));
        fs::create_dir(folder.path().join(DEFAULT_OUT)).unwrap();
        assert_eq!(saved.changes(&Inputs::of(&paths), None), [] as [&str; 0]);
        assert_eq!(saved.changes(&Inputs::of(&paths), Some(&read)), ["read only by this run: /new"]);

        fs::write(&paths[1], "2").unwrap();
        fs::remove_file(&paths[2]).unwrap();
        let now = Inputs { processor: "Z80".into(), ..Inputs::of(&paths) };
        let expected = [
            format!(
                "the processor was {}, and is Z80; programs may choose their code by it",
                saved.processor
            ),
            format!("changed since the run was saved: {}, {}", paths[0], paths[1]),
            format!("gone since the run was saved: {}", paths[2]),
        ];
        assert_eq!(saved.changes(&now, Some(&read)), expected);
    }
}
