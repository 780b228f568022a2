//! A listed cause, with its runs in a sweep.

use super::cause_id::is_wordless;
use crate::base::short_text::printable;
use crate::scenarios::message_wording::count;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

const REASON_MAX: usize = 300;

/// So many forms of a cause are kept, the first in their order.
const FORMS_MAX: usize = 30;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct KnownCause {
    pub(crate) reason: String,
    pub(crate) runs: u64,
    /// These runs by the names of the properties and rules that they violate.
    pub(super) violated: BTreeMap<String, u64>,
    /// Those of their panics. An id has no line, so it may cover several.
    pub(crate) places: BTreeSet<String>,
    pub(crate) shortest: Option<KnownRun>,
    /// Sorted by their ids and texts. Empty for a cause without a message.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) forms: Vec<Form>,
}

/// The runs of a listed cause that look alike.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Form {
    /// It differs from the listed id if that is one of 0.1.5.
    pub(super) id: String,
    /// The templates of what these runs have printed.
    pub(super) text: String,
    pub(super) runs: u64,
    pub(super) shortest: KnownRun,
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
        for form in &other.forms {
            match self.forms.binary_search_by_key(&(&form.id, &form.text), |own| (&own.id, &own.text)) {
                Ok(at) => {
                    let own = &mut self.forms[at];
                    own.runs = own.runs.saturating_add(form.runs);
                    own.shortest = own.shortest.clone().min(form.shortest.clone());
                }
                Err(at) => self.forms.insert(at, form.clone()),
            }
            self.forms.truncate(FORMS_MAX);
        }
    }

    /// `known cause no_panic-3fa91c07 in 3 runs (store.c:4): the reason`
    pub(crate) fn line(&self, id: &str) -> String {
        let runs = self.absence(id).map_or_else(|| format!("in {}", count(self.runs, "run")), str::to_owned);
        let places = Vec::from_iter(self.places.iter().map(String::as_str)).join(", ");
        let places = if places.is_empty() { places } else { format!(" ({places})") };
        let [id, places, reason] = [id, &places, &self.reason].map(|text| printable(text, REASON_MAX));
        format!("known cause {id} {runs}{places}: {reason}")
    }

    /// The words for a cause without runs.
    pub(crate) fn absence(&self, id: &str) -> Option<&'static str> {
        (self.runs == 0).then(|| if is_wordless(id) { "matches nothing" } else { "did not appear" })
    }
}
