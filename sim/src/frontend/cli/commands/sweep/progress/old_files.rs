//! Converts the file hashes in a progress file from version 0.1.7 to the current form, so that its sweep can be resumed.

use seaworthy_search::files::tested::{FileState, TestedProgram, hash};
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::sweep::tested_programs;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::fs;

#[derive(Clone, Deserialize)]
pub(super) struct OldFiles {
    /// One list for both versions of the system. Relative paths start at the current folder.
    files: BTreeMap<String, String>,
}

impl OldFiles {
    /// Version 0.1.7 stored no [parts](TestedProgram::parts), so we use the current ones. Their files are in the list anyway.
    pub(super) fn into_programs(self, system: &SystemDescription) -> Vec<TestedProgram> {
        let mut programs = tested_programs(system);
        programs.iter_mut().for_each(|program| program.files.clear());
        let Some(files) = system.files.first() else { return programs };
        for (name, stored) in self.files {
            let path = fs::canonicalize(&name).unwrap_or_else(|_| name.into());
            let is_part = programs
                .iter()
                .flat_map(|program| &program.parts)
                .any(|part| part.hash.as_ref() == Some(&stored));
            // A `--system` command may name Seaworthy itself.
            if !is_part && hash(&path).ok() != TestedProgram::hash_of_executable() {
                programs[0].files.insert(files.name_of(&path), FileState::File(Some(stored)));
            }
        }
        programs
    }
}
