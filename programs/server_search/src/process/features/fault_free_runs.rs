//! Repeats the first scenarios of a sweep without their faults.
//!
//! A sweep reports what programs did only under faults, but the part of a run before its first fault is short. These
//! calm runs show what else a program does by itself, such as a periodic job or its answers to the final reads. They
//! are not checked.

use super::{SweepFeatures, collecting};
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::Purpose;
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_search::sweep::{Batch, runs};
use seaworthy_server_run::recording::ServerRecording;

/// A sweep gets one calm run per this many of its runs.
const RUNS_PER_FAULT_FREE_RUN: u64 = 16;
/// The most calm runs of a sweep.
const FAULT_FREE_RUNS_MAX: u64 = 3;

pub struct FaultFreeRuns<'a> {
    pub simulator: &'a Simulator,
    /// The whole sweep's batches, so that every shard makes the same calm runs.
    pub batches: &'a [Batch],
}

impl FaultFreeRuns<'_> {
    /// Makes the calm runs, unless they cannot change the result. `made` is the number of runs if the sweep ended
    /// early.
    pub fn make_at_end(&self, features: &mut SweepFeatures, made: Option<u64>) {
        for (scenario, seed) in self.scenarios(made.unwrap_or_else(|| runs(self.batches))) {
            if !features.has_any_under_faults() {
                return;
            }
            let run =
                || self.simulator.execute(collecting(RunRequest::new(&scenario, seed).for_sweep(false)));
            if let Ok((_, recording)) = catch_panic(run) {
                features.add_fault_free_run(&ServerRecording::of(&recording).features);
            }
        }
    }

    /// The scenarios and seeds of the calm runs, for a sweep with this number of `runs`.
    fn scenarios(&self, runs: u64) -> impl Iterator<Item = (Scenario, u64)> {
        let count = (runs / RUNS_PER_FAULT_FREE_RUN).clamp(1, FAULT_FREE_RUNS_MAX) as usize;
        self.batches.iter().filter(|batch| !batch.seeds.is_empty()).take(count).filter_map(|batch| {
            let seed = batch.seeds.at(0);
            let scenario = catch_panic(|| batch.source.scenario(seed).into_owned()).ok()?;
            Some((scenario.without_faults(&[Purpose::Load]), seed))
        })
    }
}
