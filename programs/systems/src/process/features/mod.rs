//! What the runs of a system file have shown: the sum of their [features](crate::engine::features).
//!
//! The sum does not depend on the order of the runs, so those of shards add up to that of the whole sweep. Its size does not grow with
//! their number.

mod log_lines;
mod reached_code;
mod code_report;
#[cfg(feature = "system-cli")]
mod rare_features;
#[cfg(feature = "system-cli")]
mod copy_folder;
#[cfg(feature = "system-cli")]
mod marked_programs;
#[cfg(feature = "system-cli")]
mod calm_runs;

#[cfg(feature = "system-cli")]
pub(crate) use calm_runs::CalmRuns;
pub(crate) use code_report::CodeReport;
#[cfg(feature = "system-cli")]
pub(crate) use code_report::{FunctionReport, ProgramReport};
#[cfg(feature = "system-cli")]
pub(crate) use copy_folder::remove_abandoned_copies;
pub(crate) use log_lines::LineUnderFaults;
#[cfg(feature = "system-cli")]
pub(crate) use marked_programs::MarkedPrograms;
#[cfg(feature = "system-cli")]
pub(crate) use rare_features::{Moment, RareFeatures, StoredRareFeatures};

use crate::base::short_text::{listed, printable};
use crate::engine::features::RunFeatures;
use crate::engine::report::Gap;
use log_lines::LogLines;
use reached_code::ReachedCode;
use seaworthy_protocol::blocks::ProgramId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct SweepFeatures {
    pub(crate) lines: LogLines,
    /// `None` unless the sweep observes blocks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) code: Option<ReachedCode>,
    /// Why `code` is `None` although the user has asked for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) why_no_code: Option<String>,
}

impl SweepFeatures {
    pub(crate) fn new(observes_blocks: bool) -> Self {
        Self {
            lines: LogLines::default(),
            code: observes_blocks.then(ReachedCode::default),
            why_no_code: None,
        }
    }

    /// Adds the run of a sweep that `argument` and `seed` select.
    pub(crate) fn add_run(&mut self, argument: &str, seed: u64, features: &RunFeatures) {
        self.lines.add_run(argument, seed, features);
        self.code.iter_mut().for_each(|code| code.add_run(features));
    }

    /// Where the observed programs are on this machine. The JSON leaves that out, because shards are merged elsewhere.
    pub(crate) fn real_paths(&self) -> BTreeMap<ProgramId, String> {
        let programs = self.code.iter().flat_map(|code| &code.programs);
        programs.map(|(id, program)| (*id, program.real_path.clone())).collect()
    }

    pub(crate) fn set_real_paths(&mut self, mut paths: BTreeMap<ProgramId, String>) {
        for (id, program) in self.code.iter_mut().flat_map(|code| &mut code.programs) {
            program.real_path = paths.remove(id).unwrap_or_default();
        }
    }

    /// `None` unless the user has asked for code coverage, and the sweep had to do without it.
    pub(super) fn gap_of_code(&self) -> Option<Gap> {
        Some(Gap {
            what: format!("code coverage was not measured: {}", self.why_no_code.as_ref()?),
            remedy: "The verdicts do not depend on it. Use the log lines to see what the runs reached."
                .to_owned(),
        })
    }

    /// `None` unless a name in `covered_dependencies` matches no code.
    pub(super) fn gap_of_dependencies(&self) -> Option<Gap> {
        let names = self.code.as_ref()?.unmatched_dependencies();
        (!names.is_empty()).then(|| Gap {
            what: unmatched_text(&names),
            remedy:
                "Check the spelling, link the dependency statically, and build it with debug information."
                    .to_owned(),
        })
    }

    /// Adds a run without faults that does not count as one of the sweep.
    fn add_calm_run(&mut self, features: &RunFeatures) {
        self.lines.add_calm_run(features);
        self.code.iter_mut().for_each(|code| code.add_calm_run(features));
    }

    /// Whether any feature has appeared only under faults.
    fn has_any_under_faults(&self) -> bool {
        !self.lines.under_faults().is_empty()
            || self.code.as_ref().is_some_and(ReachedCode::has_any_under_faults)
    }

    /// `None` if a shard has none.
    pub(super) fn merged<'a>(mut shards: impl Iterator<Item = Option<&'a Self>>) -> Option<Self> {
        let first = shards.next()??.clone();
        shards.try_fold(first, |mut sum, shard| {
            let shard = shard?;
            sum.lines.add(&shard.lines);
            sum.code = sum.code.zip(shard.code.as_ref()).map(|(sum, code)| sum.with(code));
            sum.why_no_code = sum.why_no_code.max(shard.why_no_code.clone());
            Some(sum)
        })
    }
}

/// Says that these names in the system file have no effect.
pub(crate) fn unmatched_text(names: &[&str]) -> String {
    let names = listed(names.iter().map(|name| format!("`{}`", printable(name, 160))));
    format!("`covered_dependencies` names {names}, but the programs contain no such code")
}
