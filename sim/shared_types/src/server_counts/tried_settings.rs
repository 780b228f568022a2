//! Tracks which values of a system file's settings the runs have tried, alone and in pairs.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Roughly how many characters the list in one gap may take.
pub const LIST_WIDTH: usize = 400;

/// The most combinations that are kept from undecided runs. With more, the settings are unlikely to be the cause.
pub const UNDECIDED_MAX: usize = 5;

/// For each setting, some of its values.
pub type Values = BTreeMap<String, BTreeSet<String>>;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TriedSettings {
    /// The values that the system file lists.
    pub declared: Values,
    /// For each setting and each value that a run has used: the values of the later settings that were used together with it.
    pub tried: BTreeMap<String, BTreeMap<String, Values>>,
    /// For each setting, the parts of the system file that replace its value.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub overridden: BTreeMap<String, Vec<String>>,
    /// The combinations with which runs were undecided, each as `A=1 and B=2`. It keeps one more than a gap shows.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub undecided: BTreeSet<String>,
}

impl TriedSettings {
    pub(super) fn add(&mut self, other: &Self) {
        add_values(&mut self.declared, &other.declared);
        self.overridden.extend(other.overridden.clone());
        self.undecided = self.undecided.union(&other.undecided).take(UNDECIDED_MAX + 1).cloned().collect();
        for (name, values) in &other.tried {
            let own = self.tried.entry(name.clone()).or_default();
            for (value, partners) in values {
                add_values(own.entry(value.clone()).or_default(), partners);
            }
        }
    }
}

fn add_values(sum: &mut Values, other: &Values) {
    for (name, values) in other {
        sum.entry(name.clone()).or_default().extend(values.iter().cloned());
    }
}
