//! Warns about two leaders of one term in a system that doesn't declare `one_leader_per_term`.

use super::Gap;
use crate::base::text::short_text::grouped;
use serde::{Deserialize, Serialize};

/// Two nodes that led the same term. A sweep keeps one run as an example, and counts the rest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct TwoLeaders {
    pub(crate) term: u64,
    pub(crate) nodes: [u64; 2],
    /// The number of runs that have had two leaders of a term.
    pub(crate) runs: u64,
    /// Whether the system is in Rust, which decides what its user must write.
    pub(crate) in_rust: bool,
}

impl TwoLeaders {
    /// Combines the counts. It keeps the smaller example, so that the result doesn't depend on the order of the runs.
    pub(super) fn add(self, other: Self) -> Self {
        Self { runs: self.runs.saturating_add(other.runs), ..self.min(other) }
    }

    /// The warning for a report that covers `runs` runs.
    pub fn gap(&self, runs: u64) -> Gap {
        let Self { term, nodes: [first, second], .. } = self;
        let example = format!("n{first} and n{second} were both leaders of term {term}");
        let what = match runs {
            1 => example,
            _ => format!("a term had two leaders in {} of {} runs", grouped(self.runs), grouped(runs)),
        };
        let what = format!("{what}: election_safety is off for this system");
        let line = if self.in_rust {
            "add `fn design() -> Design { Design::new().one_leader_per_term() }` to your `Replica`"
        } else {
            "declare `one_leader_per_term` (see `explain declarations`)"
        };
        let remedy = format!(
            "To make this a failure, {line}. If two leaders are legal, \
             switch election_safety off by its name."
        );
        Gap { what, remedy }
    }
}
