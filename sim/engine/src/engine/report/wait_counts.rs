//! Counts how often the timeline's `wait_until` actions reached the situation that they waited for.

use super::Gap;
use crate::base::text::serialized_name::serialized_name;
use crate::base::text::short_text::{grouped, listed};
use crate::scenarios::model::{NodeSituation, Wait};
use seaworthy_shared_types::Tries;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The counts of one run, or their sum over several runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WaitCounts {
    /// Every wait, by its situation.
    pub situations: BTreeMap<NodeSituation, Tries>,
    /// The waits that have a `next_move`, by their situation and that label.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub moves: BTreeMap<NodeSituation, BTreeMap<String, Tries>>,
}

impl WaitCounts {
    pub fn is_empty(&self) -> bool {
        self.situations.is_empty()
    }

    pub(crate) fn count(&mut self, wait: &Wait, is_reached: bool) {
        self.situations.entry(wait.situation).or_default().count(is_reached);
        if let Some(label) = &wait.next_move {
            self.moves.entry(wait.situation).or_default().entry(label.clone()).or_default().count(is_reached);
        }
    }

    pub(super) fn add(&mut self, other: &Self) {
        for (situation, tries) in &other.situations {
            self.situations.entry(*situation).or_default().add(*tries);
        }
        for (situation, moves) in &other.moves {
            let sums = self.moves.entry(*situation).or_default();
            moves.iter().for_each(|(label, tries)| sums.entry(label.clone()).or_default().add(*tries));
        }
    }

    pub fn of_pair(&self, situation: NodeSituation, label: &str) -> Tries {
        self.moves.get(&situation).and_then(|moves| moves.get(label)).copied().unwrap_or_default()
    }

    /// Names the waits that timed out. If the waits have labels, a sweep lists the pairs that it never reached instead.
    pub fn gap(&self) -> Option<Gap> {
        let missed = self.situations.iter().filter(|(_, tries)| tries.succeeded < tries.tried);
        let missed = Vec::from_iter(missed.map(|(situation, Tries { tried, succeeded })| {
            format!(
                "`{}` ({} of {})",
                serialized_name(situation),
                grouped(tried - succeeded),
                grouped(*tried)
            )
        }));
        (!missed.is_empty() && self.moves.is_empty()).then(|| Gap {
            what: format!("some waits timed out: {}", listed(missed.iter().map(String::as_str))),
            remedy: "Those runs continued without the situation. Raise `within`, or use --trace to see what happened instead.".to_owned(),
        })
    }
}
