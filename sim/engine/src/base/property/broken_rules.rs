//! Collects the rules that a run broke while only harms could fail it (`--harms-only`).

use super::PropertyRule;
use crate::base::time::Time;
use seaworthy_core::types::NodeId;
use std::sync::{Mutex, MutexGuard};

/// How often one rule is recorded for one node. A limit is needed because a wrong state breaks its rule in every step.
const REPETITIONS_MAX: usize = 16;

#[derive(Clone, Copy, Debug)]
pub struct BrokenRule {
    pub rule: &'static PropertyRule,
    /// The node that broke the rule, or `None` if no single node did.
    pub node: Option<NodeId>,
    /// When the rule was broken. It is `None` until the event ends, because checkers do not know the time.
    pub at: Option<Time>,
}

/// The broken rules that the checkers of one run have recorded, oldest first.
#[derive(Debug, Default)]
pub struct BrokenRules(Mutex<Vec<BrokenRule>>);

impl BrokenRules {
    pub(super) fn note(&self, rule: &'static PropertyRule, node: Option<NodeId>) {
        let mut notes = self.notes();
        let same = notes.iter().filter(|note| note.node == node && note.rule.name == rule.name);
        if same.count() < REPETITIONS_MAX {
            notes.push(BrokenRule { rule, node, at: None });
        }
    }

    /// Sets the time of the rules that were broken during the current event.
    pub(crate) fn end_event(&self, now: Time) {
        let mut notes = self.notes();
        for note in notes.iter_mut().rev().take_while(|note| note.at.is_none()) {
            note.at = Some(now);
        }
    }

    pub fn notes(&self) -> MutexGuard<'_, Vec<BrokenRule>> {
        self.0.lock().expect("nothing panics while it holds the lock")
    }
}
