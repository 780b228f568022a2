//! Measures how small the runs that found injected bugs become when they are shrunk.

use crate::shrink::{ShrunkScenario, Size};
use serde::Serialize;

/// The largest number of faults and operations that a person can take in at a glance.
pub const FEW: u64 = 10;

/// The size of a run after shrinking.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct ShrinkResult {
    /// The numbers of nodes, faults, operations, events and steps.
    #[serde(flatten)]
    pub size: Size,
    /// Whether the shrunk scenario fails regardless of the seed.
    pub any_seed: bool,
    /// Whether the time limit ended the search for a smaller run.
    pub cut_short: bool,
}

impl ShrinkResult {
    /// Number of faults and operations.
    pub fn actions(&self) -> u64 {
        self.size.actions()
    }
}

impl From<&ShrunkScenario> for ShrinkResult {
    fn from(shrunk: &ShrunkScenario) -> Self {
        Self { size: shrunk.size, any_seed: shrunk.any_seed, cut_short: shrunk.stopped }
    }
}

/// The sizes over all bugs whose run was shrunk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ShrinkSummary {
    /// Number of bugs whose run was shrunk.
    pub bugs: usize,
    /// Number of runs with at most [`FEW`] faults and operations.
    pub few: usize,
    /// Number of bugs that a model checker showed in another system, in a known number of events.
    pub of_known_depth: usize,
    /// Number of bugs of known depth whose shrunk run has at most twice that many events.
    pub within_twice: usize,
    /// Number of runs for which the time limit was reached.
    pub cut_short: usize,
}

impl ShrinkSummary {
    /// Sums up shrunk runs, each with the number of events in which a model checker showed the bug, if that is known.
    pub(crate) fn of(runs: impl IntoIterator<Item = (ShrinkResult, Option<u64>)>) -> Self {
        let mut summary = Self::default();
        for (run, known_depth) in runs {
            summary.bugs += 1;
            summary.few += usize::from(run.actions() <= FEW);
            summary.cut_short += usize::from(run.cut_short);
            if let Some(depth) = known_depth {
                summary.of_known_depth += 1;
                summary.within_twice += usize::from(run.size.events <= 2 * depth);
            }
        }
        summary
    }
}
