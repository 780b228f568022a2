//! Counts the assertions and marks that programs declare through an Antithesis SDK. Unlike the names in a system file,
//! these only become known while the programs run.

use super::is_zero;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// What programs declared through the SDKs, in one run or summed over several.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SdkUse {
    /// The SDKs that sent a message, such as `Go SDK 0.9.0`.
    pub languages: BTreeSet<String>,
    /// For each assertion, the number of runs that checked it.
    pub assertions: BTreeMap<String, u64>,
    /// The assertions that at least one run should check.
    pub required: BTreeSet<String>,
    /// The marks that a run declared, each with the hits that didn't fit into the run's table of marks. Empty for a sweep.
    #[serde(skip)]
    pub marks: BTreeMap<String, u64>,
    /// The causes that a sweep found behind a false assertion, by their ids.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub hidden_failures: BTreeMap<String, HiddenFailure>,
    /// How many runs still ended at a false assertion when the sweep stopped repeating them.
    #[serde(skip_serializing_if = "is_zero")]
    pub unfinished_runs: u64,
}

/// A failure that a run shows only if it goes on after a false assertion.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct HiddenFailure {
    /// The violated property.
    pub property: String,
    /// The seed of one of those runs.
    pub seed: u64,
    /// What happened in that run.
    pub headline: String,
    /// A command that repeats the run without the assertions that fail earlier.
    pub command: String,
    /// The number of runs with this cause.
    pub runs: u64,
    /// The oldest id that an earlier release gave this cause, if it differs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub former_id: Option<String>,
    /// The ids from the releases in between.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub older_ids: Vec<String>,
}

impl SdkUse {
    pub fn add(&mut self, other: &Self) {
        self.languages.extend(other.languages.iter().cloned());
        self.required.extend(other.required.iter().cloned());
        for (name, runs) in &other.assertions {
            let sum = self.assertions.entry(name.clone()).or_default();
            *sum = sum.saturating_add(*runs);
        }
        self.unfinished_runs = self.unfinished_runs.saturating_add(other.unfinished_runs);
        for (cause, failure) in &other.hidden_failures {
            let sum = match self.hidden_failures.get(cause) {
                Some(known) => HiddenFailure {
                    runs: known.runs.saturating_add(failure.runs),
                    ..known.min(failure).clone()
                },
                None => failure.clone(),
            };
            self.hidden_failures.insert(cause.clone(), sum);
        }
    }

    /// The assertions that some run should have checked, and none has.
    pub fn unreached(&self) -> impl Iterator<Item = &String> {
        self.required.iter().filter(|name| self.assertions.get(*name) == Some(&0))
    }
}
