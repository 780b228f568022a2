//! The runs that a sweep made before Seaworthy was upgraded.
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
    /// With the former `--branch`, a branch had the seed of its parent, so some of these may never have been run.
    pub(crate) seeds: Seeds,
}

impl EarlierRuns {
    pub(crate) fn count(all: &[Self]) -> u64 {
        all.iter().map(|earlier| earlier.runs).fold(0, u64::saturating_add)
    }

    /// What `all` have left of a scenario's `seeds`.
    pub(crate) fn unused_seeds(all: &[Self], seeds: Seeds) -> Seeds {
        all.iter().fold(seeds, |seeds, earlier| seeds.beyond(&earlier.seeds))
    }
}
