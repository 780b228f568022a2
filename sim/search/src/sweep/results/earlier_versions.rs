//! Tells which version of Seaworthy made the runs that a summary counts.

use super::earlier_runs::EarlierRuns;
use crate::sweep::{ScenarioFigures, Summary};
use std::collections::BTreeMap;

/// Up to 0.1.7, `--branch` counted runs whose argument was their parent's argument followed by this marker.
const BRANCH: &str = "#branch=";

impl Summary {
    /// The number of runs that each earlier version made.
    pub fn earlier_versions(&self) -> BTreeMap<&str, u64> {
        let mut versions = BTreeMap::<&str, u64>::new();
        for earlier in self.scenarios.iter().flat_map(|figures| &figures.earlier) {
            *versions.entry(&earlier.version).or_default() += earlier.runs;
        }
        versions
    }

    /// The total number of runs that earlier versions made.
    pub fn runs_of_earlier_versions(&self) -> u64 {
        self.scenarios.iter().map(|figures| EarlierRuns::count(&figures.earlier)).sum()
    }

    /// The earlier version that made a counted run, or `None` if the current version made it.
    pub(crate) fn earlier_version_of(&self, argument: &str, seed: u64) -> Option<&str> {
        let has_run = |figures: &&ScenarioFigures| {
            let rest = argument.strip_prefix(&figures.argument);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(BRANCH))
        };
        let mut earlier_runs = self.scenarios.iter().filter(has_run).flat_map(|figures| &figures.earlier);
        let earlier = earlier_runs.find(|earlier| earlier.seeds.contains(seed))?;
        Some(&earlier.version)
    }
}
