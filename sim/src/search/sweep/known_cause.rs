//! A listed cause, with its runs in a sweep.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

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
}
