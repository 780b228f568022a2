//! A listed cause, with its runs in a sweep.

use crate::base::short_text::printable;
use crate::scenarios::message_wording::count;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

const REASON_MAX: usize = 300;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct KnownCause {
    pub(crate) reason: String,
    pub(crate) runs: u64,
    /// These runs by the names of the properties and rules that they violate.
    pub(super) violated: BTreeMap<String, u64>,
    /// Those of their panics. An id has no line, so it may cover several.
    pub(crate) places: BTreeSet<String>,
    pub(crate) shortest: Option<KnownRun>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct KnownRun {
    pub(super) steps: u64,
    pub(crate) argument: String,
    pub(crate) seed: u64,
}

impl KnownCause {
    /// Adds the runs of another shard.
    pub(super) fn add(&mut self, other: &Self) {
        if self.reason.is_empty() {
            self.reason.clone_from(&other.reason);
        }
        self.runs += other.runs;
        for (name, runs) in &other.violated {
            *self.violated.entry(name.clone()).or_default() += runs;
        }
        self.places.extend(other.places.iter().cloned());
        self.shortest = self.shortest.take().into_iter().chain(other.shortest.clone()).min();
    }

    /// `known cause no_panic-3fa91c07 in 3 runs (store.c:4): the reason`
    pub(crate) fn line(&self, id: &str) -> String {
        let runs = if self.runs == 0 {
            "did not appear".to_owned()
        } else {
            format!("in {}", count(self.runs, "run"))
        };
        let places = Vec::from_iter(self.places.iter().map(String::as_str)).join(", ");
        let places = if places.is_empty() { places } else { format!(" ({places})") };
        let [id, places, reason] = [id, &places, &self.reason].map(|text| printable(text, REASON_MAX));
        format!("known cause {id} {runs}{places}: {reason}")
    }
}
