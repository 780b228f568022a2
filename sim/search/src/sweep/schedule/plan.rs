//! Describes the plan that all shards of a sweep share. Each shard's result stores it, so that a result from another
//! sweep is recognized.

use crate::sweep::{Seeds, Shard, Source};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::Fingerprint;
use serde::{Deserialize, Serialize};
use std::ops::Range;
use xxhash_rust::xxh3::xxh3_64;

/// Describes a whole sweep, leaving out the options that may differ between machines.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Plan {
    /// The version of the simulator.
    pub version: String,
    /// The name of the system under test.
    pub system: String,
    /// Whether each seed is run twice.
    pub verify_determinism: bool,
    /// Whether the coverage of the protocol is counted.
    pub coverage: bool,
    /// Whether the user has asked for code coverage alone.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub only_code_coverage: bool,
    /// The real time after which each shard ends.
    pub time_limit: Option<Span>,
    /// The scenarios, in the order of the summary.
    pub batches: Vec<PlannedBatch>,
}

/// A scenario, and its seeds in all shards together.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlannedBatch {
    /// The argument that selects the scenario.
    pub argument: String,
    /// The scenario's file, or `None` if it was generated or built in code.
    pub file: Option<String>,
    /// A hash of the scenario; `None` for random ones.
    content: Option<Fingerprint>,
    /// The seeds that the scenario lists and that lie outside the `seeds` range.
    pub(crate) listed_seeds: Vec<u64>,
    pub(crate) seeds: Range<u64>,
    /// If runs are dealt to shards across all batches, this is the turn of the batch's first seed. Otherwise a seed's
    /// own number decides its shard.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) first_turn: Option<u64>,
}

impl Plan {
    /// Says what is different in `other`. Returns `None` if it is the same sweep.
    pub fn difference(&self, other: &Self) -> Option<String> {
        if self == other {
            return None;
        }
        if self.version != other.version {
            return Some(format!(
                "its version is {}, not {}; to update a shard's result, repeat its command with --resume",
                other.version, self.version
            ));
        }
        if self.system != other.system {
            return Some(format!("it tests {}, not {}", other.system, self.system));
        }
        let differing_batches = self.batches.iter().zip(&other.batches).find(|(ours, theirs)| ours != theirs);
        Some(match differing_batches {
            Some((ours, theirs)) if ours.argument != theirs.argument => {
                format!("it runs {}, not {}", theirs.argument, ours.argument)
            }
            Some((ours, theirs)) if ours.seeds != theirs.seeds => {
                format!("its seeds are {:?}, not {:?}", theirs.seeds, ours.seeds)
            }
            Some((ours, theirs)) if ours.first_turn != theirs.first_turn => {
                "it differs in --runs or --crash-points".into()
            }
            Some((ours, _)) => format!("its {} has another content", ours.argument),
            None if self.batches.len() != other.batches.len() => {
                "it has a different number of scenarios".into()
            }
            None => "it differs in --for, --coverage or --verify-determinism".into(),
        })
    }
}

impl PlannedBatch {
    /// Plans the runs of one source, which `Batch::new` divides among the shards.
    pub(crate) fn of(source: &Source, seeds: &Range<u64>) -> Self {
        Self {
            argument: source.argument().to_owned(),
            file: source.file().map(str::to_owned),
            content: match source {
                Source::Fixed { scenario, .. } => Some(Fingerprint(xxh3_64(scenario.to_json().as_bytes()))),
                Source::Generated { .. } => None,
            },
            listed_seeds: source
                .listed_seeds()
                .iter()
                .copied()
                .filter(|seed| !seeds.contains(seed))
                .collect(),
            seeds: seeds.clone(),
            first_turn: None,
        }
    }

    pub(crate) fn seeds_of(&self, shard: Shard) -> Seeds {
        let shard = self.first_turn.map_or(shard, |turn| shard.by_seed(turn, self.seeds.start));
        Seeds::of_shard(&self.seeds, shard).after(&self.listed_seeds, Some(shard))
    }

    /// A key that sorts seeds in the order in which an unsharded sweep runs them.
    pub(crate) fn order(&self, seed: u64) -> (usize, u64) {
        (self.listed_seeds.iter().position(|listed| *listed == seed).unwrap_or(usize::MAX), seed)
    }
}
