//! Identifies the build of a tested program. Saved progress and shard results store this, to detect that the program
//! has changed.

use super::state::{FileState, hash};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::env;
use std::path::Path;
use std::sync::OnceLock;

/// A fingerprint of the program under test and of the files that it used.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct TestedProgram {
    /// What selects the program: its system file, its pack, its executable, or the words and modules of its command. They are
    /// compared by position, because the same program may be built into another folder each time.
    pub parts: Vec<Part>,
    /// What its runs have found at each path. Relative paths start at the folder of the system file.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub files: BTreeMap<String, FileState>,
}

/// One file or command-line word that selects the program.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Part {
    pub name: String,
    /// The hash of the file's content, or `None` for a word that names no file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hash: Option<String>,
}

/// The names that differ between an earlier and a later program.
#[derive(Default)]
pub(crate) struct Differences {
    pub(crate) changed: Vec<String>,
    pub(crate) missing: Vec<String>,
    pub(crate) new: Vec<String>,
    /// The first word at which the commands differ, in its earlier and later form. A word is empty if its command is
    /// too short.
    pub(crate) word: Option<[String; 2]>,
}

impl TestedProgram {
    /// Describes a system that is linked into the running executable.
    pub(crate) fn linked() -> Self {
        let name =
            env::current_exe().map_or_else(|_| "this program".into(), |path| path.display().to_string());
        Self { parts: vec![Part { name, hash: Self::hash_of_executable() }], files: BTreeMap::new() }
    }

    /// Hashes the running executable. On Linux, this works even if a later build has replaced its file.
    pub fn hash_of_executable() -> Option<String> {
        static HASH: OnceLock<Option<String>> = OnceLock::new();
        HASH.get_or_init(|| hash(Path::new("/proc/self/exe")).or_else(|_| hash(&env::current_exe()?)).ok())
            .clone()
    }

    /// Merges in the files that other runs of the same program have read.
    pub(crate) fn add(&mut self, other: &Self) {
        for (name, state) in &other.files {
            if !self.files.get(name).is_some_and(FileState::has_hash) {
                self.files.insert(name.clone(), state.clone());
            }
        }
    }

    /// Compares this program with a later one. A path that only one of them has looked at does not count as a
    /// difference.
    pub(crate) fn differences_of(&self, later: &Self) -> Differences {
        let mut differences = Differences::default();
        for position in 0..self.parts.len().max(later.parts.len()) {
            let parts = [self, later].map(|program| program.parts.get(position));
            match parts {
                [Some(Part { hash: Some(before), .. }), Some(Part { name, hash: Some(hash) })] => {
                    if before != hash {
                        differences.changed.push(name.clone());
                    }
                }
                [Some(before), Some(part)] if before.last_name() == part.last_name() => {}
                // After a changed part, don't blame the command: a script that has changed may import other modules.
                _ if !differences.changed.is_empty() => break,
                _ => {
                    let name_of =
                        |part: Option<&Part>| part.map_or_else(String::new, |part| part.name.clone());
                    differences.word = Some(parts.map(name_of));
                    break;
                }
            }
        }
        for (name, before) in &self.files {
            let list = match later.files.get(name).filter(|state| state.contradicts(before)) {
                None => continue,
                Some(FileState::Missing) => &mut differences.missing,
                Some(_) if *before == FileState::Missing => &mut differences.new,
                Some(_) => &mut differences.changed,
            };
            list.push(name.clone());
        }
        differences
    }
}

impl Part {
    /// The last component of the name. Only this is compared, because the full path may lead into another checkout.
    fn last_name(&self) -> &str {
        self.name.trim_end_matches('/').rsplit(['/', '\\']).next().unwrap_or_default()
    }
}
