//! The rules that a run has broken while it was judged by harms alone.

use super::PropertyRule;
use crate::base::time::Time;
use seaworthy_core::types::NodeId;
use std::sync::{Mutex, MutexGuard};

/// The most notes of one rule and node. A wrong state breaks its rule in every step.
const REPETITIONS_MAX: usize = 16;

#[derive(Clone, Copy, Debug)]
pub struct BrokenRule {
    pub rule: &'static PropertyRule,
    /// `None` if it was not a single node.
    pub node: Option<NodeId>,
    /// `None` until the event has ended, because checkers do not know the time.
    pub at: Option<Time>,
}

/// The notes of all checkers of one run, in their order.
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

    pub(crate) fn end_event(&self, now: Time) {
        let mut notes = self.notes();
        notes.iter_mut().rev().take_while(|note| note.at.is_none()).for_each(|note| note.at = Some(now));
    }

    pub fn notes(&self) -> MutexGuard<'_, Vec<BrokenRule>> {
        self.0.lock().expect("nothing panics while it holds the lock")
    }
}
