//! Counts the assertions and marks that programs declare through an Antithesis SDK. Unlike the names in a system file,
//! these only become known while the programs run.

use super::not_judged::{Gap, is_zero};
use crate::base::text::short_text::{first_items, grouped};
use seaworthy_log_parsers::printable;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// From this many runs on, a sweep is expected to reach every required assertion.
const RUNS_TO_REACH_ALL: u64 = 100;

/// How many characters of one assertion's name are shown, and roughly how many the whole list may take.
const NAME_MAX: usize = 60;
const NAMES_WIDTH: usize = 400;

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
    pub(super) fn add(&mut self, other: &Self) {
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

    pub fn gaps(&self) -> impl Iterator<Item = Gap> {
        self.gap_of_unreached().into_iter().chain(self.gap_of_unfinished())
    }

    /// Reports the unreached assertions, but only after a long sweep. An SDK declares every assertion in the code, and a
    /// short sweep is unlikely to reach those on rare paths.
    pub(super) fn unexercised(&self, runs: u64) -> Option<Gap> {
        if RUNS_TO_REACH_ALL <= runs { self.gap_of_unreached() } else { None }
    }

    fn gap_of_unfinished(&self) -> Option<Gap> {
        (0 < self.unfinished_runs).then(|| Gap {
            what: format!(
                "too many assertions were false to look past all of them in {} of the runs",
                grouped(self.unfinished_runs)
            ),
            remedy: "Fix some of them, or disable them with --without assertion='MESSAGE'.".to_owned(),
        })
    }

    fn gap_of_unreached(&self) -> Option<Gap> {
        let names = Vec::from_iter(self.unreached().map(|name| printable(name, NAME_MAX)));
        (!names.is_empty()).then(|| Gap {
            what: format!("assertions never reached: {}", first_items(&names, NAMES_WIDTH, "--format json")),
            remedy:
                "Make more runs, or disable those that cannot be reached with --without assertion='MESSAGE'."
                    .to_owned(),
        })
    }
}
