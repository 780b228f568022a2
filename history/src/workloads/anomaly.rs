//! The evidence that a history breaks a rule.

use super::rule::Rule;
use crate::sentence::Sentence;
use crate::{CycleStep, Value};
use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;

/// Operations that break a rule.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Anomaly {
    /// The rule.
    pub rule: Rule,
    /// The numbers of the operations that demonstrate the anomaly. The first one has the wrong answer.
    pub operations: Vec<usize>,
    /// The value that is missing from the wrong answer or duplicated in it, if the anomaly concerns a single value.
    /// This is nil for a missed delete.
    pub value: Option<Value>,
    /// This is [`Explanation::has_no_origin`](crate::Explanation::has_no_origin) if a search found the
    /// anomaly, and false otherwise.
    pub has_no_origin: bool,
    text: Sentence,
    /// For a cycle, the reason why each of the first operations comes before the next.
    pub(super) reasons: Vec<Sentence>,
}

impl Anomaly {
    /// Creates an anomaly whose operations are the ones that `text` names, in the same order.
    pub(super) fn new(rule: Rule, text: Sentence) -> Self {
        let named = text.operations().collect();
        Self { rule, operations: Vec::new(), value: None, has_no_origin: false, text, reasons: Vec::new() }
            .with_operations(named)
    }

    /// Puts these operations at the front of the anomaly's operations.
    pub(super) fn with_operations(self, first: Vec<usize>) -> Self {
        let operations: IndexSet<usize, FxBuildHasher> = first.into_iter().chain(self.operations).collect();
        Self { operations: operations.into_iter().collect(), ..self }
    }

    /// Describes the contradiction on a single line, which may contain several sentences but has no final full stop.
    /// `name` formats an operation given its number, for example as "operation 12 of client 3".
    pub fn sentence(&self, name: &dyn Fn(usize) -> String) -> String {
        self.text.text(name)
    }

    /// Returns the steps of the anomaly's cycle of transactions, or nothing if it isn't a cycle. In a long cycle, the
    /// last step stands for all the remaining ones. `name` works as in [`sentence`](Self::sentence).
    pub fn cycle(&self, name: &dyn Fn(usize) -> String) -> Vec<CycleStep> {
        let steps = (1..).zip(self.operations.iter().zip(&self.reasons));
        steps
            .map(|(label, (&operation, reason))| CycleStep { label, operation, reason: reason.text(name) })
            .collect()
    }
}
