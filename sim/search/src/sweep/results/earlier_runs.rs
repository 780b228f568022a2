//! Records the runs that a resumed sweep made before Seaworthy was upgraded.
//!
//! They keep their place in the counts, but the same seed may now give another run. So the sweep continues with other seeds, and does
//! not rely on repeating these runs.

use crate::sweep::Seeds;
use serde::{Deserialize, Serialize};

/// The runs of one scenario that one earlier version made.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct EarlierRuns {
    pub(crate) version: String,
    pub(crate) runs: u64,
    /// The seeds that are used up. The former `--branch` option gave a branch its parent's seed, so some may never have
    /// been run.
    pub(crate) seeds: Seeds,
}

impl EarlierRuns {
    /// The total number of runs.
    pub(crate) fn count(all: &[Self]) -> u64 {
        all.iter().map(|earlier| earlier.runs).fold(0, u64::saturating_add)
    }

    /// The part of a scenario's `seeds` that none of these runs has used.
    pub(crate) fn unused_seeds(all: &[Self], seeds: Seeds) -> Seeds {
        all.iter().fold(seeds, |seeds, earlier| seeds.beyond(&earlier.seeds))
    }
}
