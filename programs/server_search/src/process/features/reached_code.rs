//! Counts the runs that have reached each block of the programs.
//!
//! A count stops at a limit, after which the block needs no breakpoint. So it does not matter which later runs still
//! report the block.

use seaworthy_server_run::features::RunFeatures;
use seaworthy_wire::blocks::{ProgramCode, ProgramId, ProgramKind};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The counting limit for a block that a run reached without a fault. This is enough to identify the blocks that only
/// one run reached.
const FAULT_FREE_RUNS_MAX: u8 = 2;

/// The counting limit for all other blocks.
const RUNS_MAX: u8 = 4;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ReachedCode {
    pub(super) runs: u64,
    pub(super) programs: BTreeMap<ProgramId, ReachedProgram>,
    pub(super) interpreters: BTreeSet<String>,
    /// The names of the other programs whose code is not seen, each with the reason.
    pub(super) unseen: BTreeSet<(String, String)>,
    /// The items of `unseen` whose reason is an error of the real machine, such as a full disk.
    #[serde(default)]
    pub errors: BTreeSet<(String, String)>,
    /// The names of the system's tools and of the shared libraries that servers have used. Their code is not counted.
    #[serde(default)]
    pub(super) tools: BTreeSet<String>,
    #[serde(default)]
    pub(super) libraries: BTreeSet<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct ReachedProgram {
    /// The names under which servers ran the program. Empty if only other commands did.
    pub(super) names: BTreeSet<String>,
    #[serde(skip)]
    pub(super) real_path: String,
    /// The visits to each block, by the block's offset in the program.
    pub(super) blocks: BTreeMap<u32, Visits>,
    /// The program's functions and source lines. This is empty until the runs have ended.
    pub(super) code: ProgramCode,
}

/// The number of runs that have reached a block, up to its limit, and whether any has done so without a fault.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Visits(pub(super) u8, pub(super) bool);

impl Visits {
    pub(super) fn runs(self) -> u8 {
        self.0
    }

    /// Whether any run reached the block without a fault.
    pub(super) fn is_calm(self) -> bool {
        self.1
    }

    pub(super) fn with(self, other: Self) -> Self {
        let is_calm = self.is_calm() || other.is_calm();
        let limit = if is_calm { FAULT_FREE_RUNS_MAX } else { RUNS_MAX };
        Self(self.runs().saturating_add(other.runs()).min(limit), is_calm)
    }

    /// Whether another visit could change these counts. A process that starts after a fault can only add visits under
    /// faults.
    pub(super) fn needs_breakpoint(self, is_after_fault: bool) -> bool {
        self.with(Self(1, !is_after_fault)) != self
    }
}

impl ReachedCode {
    pub(super) fn add_run(&mut self, features: &RunFeatures) {
        self.runs += 1;
        for (name, kind) in &features.programs {
            match kind {
                ProgramKind::Native(id, path) => {
                    let program = self.programs.entry(*id).or_default();
                    program.names.insert(name.clone());
                    program.real_path.clone_from(path);
                }
                ProgramKind::Interpreter => {
                    self.interpreters.insert(name.clone());
                }
                ProgramKind::Unmarked(why) => {
                    self.unseen.insert((name.clone(), why.clone()));
                }
                ProgramKind::CopyFailed(error) => self.add_error(name.clone(), error.clone()),
                ProgramKind::Tool => {
                    self.tools.insert(name.clone());
                }
                ProgramKind::Library => {
                    self.libraries.insert(name.clone());
                }
            }
        }
        for (id, blocks) in &features.blocks {
            let program = self.programs.entry(*id).or_default();
            for (block, appearance) in blocks {
                program.add(block.0, Visits(1, !appearance.is_after_fault));
            }
        }
    }

    pub(super) fn add_error(&mut self, program: String, error: String) {
        self.unseen.insert((program.clone(), error.clone()));
        self.errors.insert((program, error));
    }

    pub(super) fn add_fault_free_run(&mut self, features: &RunFeatures) {
        for (id, blocks) in &features.blocks {
            let Some(program) = self.programs.get_mut(id) else { continue };
            for (block, appearance) in blocks {
                if let Some(visits) = program.blocks.get_mut(&block.0) {
                    *visits = visits.with(Visits(0, !appearance.is_after_fault));
                }
            }
        }
    }

    pub(super) fn has_any_under_faults(&self) -> bool {
        self.programs.values().flat_map(|program| program.blocks.values()).any(|Visits(_, is_calm)| !is_calm)
    }

    /// The sum of two shards.
    pub(super) fn with(mut self, other: &Self) -> Self {
        self.runs = self.runs.saturating_add(other.runs);
        self.interpreters.extend(other.interpreters.iter().cloned());
        self.unseen.extend(other.unseen.iter().cloned());
        self.errors.extend(other.errors.iter().cloned());
        self.tools.extend(other.tools.iter().cloned());
        self.libraries.extend(other.libraries.iter().cloned());
        for (id, theirs) in &other.programs {
            let program = self.programs.entry(*id).or_default();
            program.names.extend(theirs.names.iter().cloned());
            theirs.blocks.iter().for_each(|(offset, visits)| program.add(*offset, *visits));
            // The machine of one shard may lack a separate debug file.
            if program.code.functions.len() < theirs.code.functions.len() {
                program.code = theirs.code.clone();
            }
        }
        self
    }
}

/// The `covered_dependencies` that match nothing in any of the programs. Empty if there is no program.
pub(super) fn unmatched_in_all<'a>(programs: impl Iterator<Item = &'a ProgramCode> + Clone) -> Vec<&'a str> {
    let candidates = programs.clone().take(1).flat_map(|code| &code.unmatched_dependencies);
    let is_unmatched =
        |name: &&String| programs.clone().all(|code| code.unmatched_dependencies.contains(name));
    candidates.filter(is_unmatched).map(String::as_str).collect()
}

impl ReachedProgram {
    fn add(&mut self, offset: u32, visits: Visits) {
        let known = self.blocks.entry(offset).or_default();
        *known = known.with(visits);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A node that has started before the first fault makes both kinds of visits.
    #[test]
    fn the_visits_of_a_block_are_the_same_if_it_loses_its_breakpoints() {
        let kinds = [(false, true), (false, false), (true, false)];
        for number in 0..3_usize.pow(7) {
            let mut all = Visits::default();
            let mut reported = Visits::default();
            for (is_after_fault, is_calm) in (0..7).map(|digit| kinds[number / 3_usize.pow(digit) % 3]) {
                all = all.with(Visits(1, is_calm));
                if reported.needs_breakpoint(is_after_fault) {
                    reported = reported.with(Visits(1, is_calm));
                }
            }
            assert_eq!(all, reported);
            assert!(!all.needs_breakpoint(true));
        }
    }
}
