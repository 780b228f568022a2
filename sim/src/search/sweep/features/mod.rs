//! What the runs of a system file have shown: the sum of their [features](crate::engine::features).
//!
//! The sum does not depend on the order of the runs, so those of shards add up to that of the whole sweep. Its size does not grow with
//! their number.
#![cfg_attr(not(feature = "system-cli"), allow(dead_code))]

mod log_lines;
#[cfg(feature = "system-cli")]
mod calm_runs;

#[cfg(feature = "system-cli")]
pub(crate) use calm_runs::CalmRuns;
pub(crate) use log_lines::LineUnderFaults;

use crate::engine::features::RunFeatures;
use log_lines::LogLines;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct SweepFeatures {
    pub(crate) lines: LogLines,
}

impl SweepFeatures {
    /// Adds the run of a sweep that `argument` and `seed` select.
    pub(crate) fn add_run(&mut self, argument: &str, seed: u64, features: &RunFeatures) {
        self.lines.add_run(argument, seed, features);
    }

    /// Adds a run without faults that does not count as one of the sweep.
    fn add_calm_run(&mut self, features: &RunFeatures) {
        self.lines.add_calm_run(features);
    }

    /// `None` if a shard has none.
    pub(super) fn merged<'a>(mut shards: impl Iterator<Item = Option<&'a Self>>) -> Option<Self> {
        let first = shards.next()??.clone();
        shards.try_fold(first, |mut sum, shard| {
            sum.lines.add(&shard?.lines);
            Some(sum)
        })
    }
}
