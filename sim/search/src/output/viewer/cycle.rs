//! Converts a dependency cycle between transactions into data for the viewer.

use seaworthy_history::CycleStep;
use serde::Serialize;

/// A transaction of a cycle, and its edge to the next one.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub(super) struct Member {
    /// The transaction's name in the text, such as `T1`.
    label: String,
    /// The transaction's position among the page's operations, if it is one of them.
    operation: Option<usize>,
    /// Why this transaction must precede the next member. The last member leads back to the first.
    reason: String,
}

/// Converts the steps of a cycle. `position` maps a step's operation to its position on the page.
pub(super) fn cycle(steps: &[CycleStep], position: &dyn Fn(usize) -> Option<usize>) -> Vec<Member> {
    let member = |step: &CycleStep| Member {
        label: format!("T{}", step.label),
        operation: position(step.operation),
        reason: step.reason.clone(),
    };
    steps.iter().map(member).collect()
}
