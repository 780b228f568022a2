//! Stands in for `sweep::observation` in a build without the feature `process`, which tests only the system that is linked into it.

use crate::frontend::cli::Error;
use crate::frontend::cli::arguments::SweepArguments;
use crate::frontend::cli::terminal::interrupt;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_search::sweep::{Batch, Observed};
use serde::{Deserialize, Serialize};
use std::marker::PhantomData;
use std::sync::Arc;

#[derive(Default)]
pub(super) struct RunFeatures(());

pub(super) struct Observation<'a>(PhantomData<&'a Batch>);

#[derive(Serialize, Deserialize)]
pub(super) struct StoredObservation {}

impl<'a> Observation<'a> {
    pub(super) fn begin(_: &'a Simulator, _: &SweepArguments, _: &'a [Batch]) -> Self {
        interrupt::watch_and_end_long_runs();
        Self(PhantomData)
    }

    pub(super) fn resume(
        simulator: &'a Simulator,
        arguments: &SweepArguments,
        batches: &'a [Batch],
        _: &StoredObservation,
    ) -> Result<Self, Error> {
        Ok(Self::begin(simulator, arguments, batches))
    }

    pub(super) fn to_stored(&self) -> StoredObservation {
        StoredObservation {}
    }

    pub(super) fn add_run(&mut self, _: &str, _: u64, _: &RunFeatures) {}

    pub(super) fn make_fault_free_runs(&mut self, _: Option<u64>) {}

    pub(super) fn finish(self) -> Option<Arc<dyn Observed>> {
        None
    }
}

pub(super) fn collecting(request: RunRequest<'_>) -> RunRequest<'_> {
    request
}

pub(super) fn take_features(_: &mut Recording) -> RunFeatures {
    RunFeatures::default()
}
