//! Sums up the [features](seaworthy_server_run::features) of a sweep's runs, which are the log patterns and the code that
//! they reached.
//!
//! The sum does not depend on the order of the runs, so the sums of shards add up to that of the whole sweep. Its size
//! does not grow with the number of runs.

mod log_lines;
mod reached_code;
mod code_report;
mod copy_folder;
mod marked_programs;
mod fault_free_runs;

pub use code_report::CodeReport;
pub use code_report::{FunctionReport, ProgramReport};
pub use copy_folder::remove_abandoned_copies;
pub use fault_free_runs::FaultFreeRuns;
pub use log_lines::LineUnderFaults;
pub use marked_programs::MarkedPrograms;

use log_lines::LogLines;
use reached_code::ReachedCode;
use seaworthy_engine::base::text::short_text::listed;
use seaworthy_engine::engine::report::Gap;
use seaworthy_log_parsers::printable;
use seaworthy_search::simulator::RunRequest;
use seaworthy_search::sweep::{Observed, ObservedRecord, Summary};
use seaworthy_server_run::features::RunFeatures;
use seaworthy_wire::blocks::ProgramId;
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};
use std::any::Any;
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SweepFeatures {
    pub lines: LogLines,
    /// `None` unless the sweep observes blocks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<ReachedCode>,
    /// Why `code` is `None` although the user has asked for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub why_no_code: Option<String>,
}

impl SweepFeatures {
    pub fn new(observes_blocks: bool) -> Self {
        Self {
            lines: LogLines::default(),
            code: observes_blocks.then(ReachedCode::default),
            why_no_code: None,
        }
    }

    /// The features in a sweep's summary, or `None` unless it tested a system file.
    pub fn of(summary: &Summary) -> Option<&Self> {
        summary.observed.as_deref().map(Self::within)
    }

    fn within(observed: &dyn Observed) -> &Self {
        (observed as &dyn Any).downcast_ref().expect("no other kind of sweep observes anything")
    }

    /// Adds the run of a sweep that `argument` and `seed` select.
    pub fn add_run(&mut self, argument: &str, seed: u64, features: &RunFeatures) {
        self.lines.add_run(argument, seed, features);
        self.code.iter_mut().for_each(|code| code.add_run(features));
    }

    /// Where the observed programs are on this machine. The JSON leaves that out, because shards are merged elsewhere.
    pub fn real_paths(&self) -> BTreeMap<ProgramId, String> {
        let programs = self.code.iter().flat_map(|code| &code.programs);
        programs.map(|(id, program)| (*id, program.real_path.clone())).collect()
    }

    pub fn set_real_paths(&mut self, mut paths: BTreeMap<ProgramId, String>) {
        for (id, program) in self.code.iter_mut().flat_map(|code| &mut code.programs) {
            program.real_path = paths.remove(id).unwrap_or_default();
        }
    }

    /// The gap to report if the user asked for code coverage, but the sweep had to do without it.
    fn gap_of_code(&self) -> Option<Gap> {
        Some(Gap {
            what: format!("code coverage was not measured: {}", self.why_no_code.as_ref()?),
            remedy: "The verdicts do not depend on it. Use the log lines to see what the runs reached."
                .to_owned(),
        })
    }

    /// The gap to report if a name in `covered_dependencies` matches no code.
    fn gap_of_dependencies(&self) -> Option<Gap> {
        let names = self.code.as_ref()?.unmatched_dependencies();
        (!names.is_empty()).then(|| Gap {
            what: unmatched_text(&names),
            remedy:
                "Check the spelling, link the dependency statically, and build it with debug information."
                    .to_owned(),
        })
    }

    /// Adds a run without faults that does not count as one of the sweep.
    fn add_fault_free_run(&mut self, features: &RunFeatures) {
        self.lines.add_fault_free_run(features);
        self.code.iter_mut().for_each(|code| code.add_fault_free_run(features));
    }

    /// Whether any feature has appeared only under faults.
    fn has_any_under_faults(&self) -> bool {
        !self.lines.under_faults().is_empty()
            || self.code.as_ref().is_some_and(ReachedCode::has_any_under_faults)
    }
}

impl Observed for SweepFeatures {
    fn stored(&self) -> Box<RawValue> {
        json_of(self)
    }

    fn record(&self) -> ObservedRecord {
        ObservedRecord {
            lines_under_faults: json_of(&self.lines.under_faults()),
            code: self.code.as_ref().map(|code| json_of(&code.report())),
        }
    }

    fn gaps(&self) -> Vec<Gap> {
        self.gap_of_code().into_iter().chain(self.gap_of_dependencies()).collect()
    }

    fn is_sample(&self) -> bool {
        self.lines.is_sample()
    }

    fn with(&self, other: &dyn Observed) -> Arc<dyn Observed> {
        let shard = Self::within(other);
        let mut sum = self.clone();
        sum.lines.add(&shard.lines);
        sum.code = sum.code.zip(shard.code.as_ref()).map(|(sum, code)| sum.with(code));
        sum.why_no_code = sum.why_no_code.max(shard.why_no_code.clone());
        Arc::new(sum)
    }
}

fn json_of(value: &impl Serialize) -> Box<RawValue> {
    to_raw_value(value).expect("all keys are texts or numbers")
}

/// Makes a requested run collect features too.
pub fn collecting(request: RunRequest<'_>) -> RunRequest<'_> {
    request.adjusted(|settings| settings.collects_features = true)
}

/// Says that these names in the system file have no effect.
pub fn unmatched_text(names: &[&str]) -> String {
    let names = listed(names.iter().map(|name| format!("`{}`", printable(name, 160))));
    format!("`covered_dependencies` names {names}, but the programs contain no such code")
}
