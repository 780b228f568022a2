//! Accumulates the runs of a sweep that failed for a known cause, which is one that the user listed with `--known`.
//!
//! One listed id can cover failures that look different. Each such variety is called a form.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

/// How many forms of a cause are kept. Those with the lowest ids stay, so that shards keep the same ones as a whole
/// sweep.
pub(crate) const FORMS_MAX: usize = 30;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct KnownCause {
    /// The reason that you gave in the file.
    pub reason: String,
    /// The number of runs that failed with this cause.
    pub runs: u64,
    /// The number of runs that violated each property or rule, by name.
    pub(crate) violated: BTreeMap<String, u64>,
    /// The locations of the runs' panics. An id doesn't include a line number, so it may cover several.
    pub places: BTreeSet<String>,
    /// The shortest of those runs, or `None` if the cause did not appear.
    pub shortest: Option<KnownRun>,
    /// An entry for each message with which these runs failed, sorted by id and text. Releases up to 0.1.6 stored none for a
    /// cause without a message.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) forms: Vec<Form>,
    /// Whether there were more forms than `forms` can hold.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) has_more_forms: bool,
}

/// The runs of a listed cause that look alike.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Form {
    /// The form's own id, which differs from the listed one if that comes from an earlier release.
    pub(crate) id: String,
    /// The log patterns of what these runs printed, or else the rule that they broke.
    pub(crate) text: String,
    /// Whether the id is made from nothing but a rule and a disk fault, so that it fits unrelated bugs too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) from_rule_alone: bool,
    /// The number of runs with this form.
    pub(crate) runs: u64,
    /// The shortest of those runs.
    pub(crate) shortest: KnownRun,
}

/// Identifies one run that failed for a known cause. The order sorts shorter runs first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct KnownRun {
    /// The length of the run.
    pub(crate) steps: u64,
    /// The command-line argument that selects its scenario.
    pub argument: String,
    /// Its seed.
    pub seed: u64,
    /// The folder in which the run was saved, if it was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub artifact: Option<PathBuf>,
}

impl KnownCause {
    /// Forgets the folders of saved runs that are on another machine, so that those runs are replayed by their seeds.
    pub fn forget_missing_folders(&mut self) {
        for run in self.shortest.iter_mut().chain(self.forms.iter_mut().map(|form| &mut form.shortest)) {
            run.artifact.take_if(|folder| !folder.exists());
        }
    }

    /// Adds the runs of another shard.
    pub(crate) fn add(&mut self, other: &Self) {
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
        }
        self.has_more_forms |= other.has_more_forms || FORMS_MAX < self.forms.len();
        self.forms.truncate(FORMS_MAX);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn forms_beyond_the_limit_are_reported() {
        let mut cause = KnownCause::default();
        for seed in 0..FORMS_MAX as u64 + 2 {
            assert_eq!(cause.has_more_forms, FORMS_MAX < seed as usize);
            let shortest = KnownRun { steps: 1, argument: "walk".into(), seed, artifact: None };
            let form =
                Form { id: "a".into(), text: seed.to_string(), from_rule_alone: false, runs: 1, shortest };
            cause.add(&KnownCause { runs: 1, forms: vec![form], ..KnownCause::default() });
        }
        assert!(cause.text("a").ends_with("and 2 runs in other forms, which are neither listed nor saved"));
    }
}
