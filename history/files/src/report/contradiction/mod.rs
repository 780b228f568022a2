//! Explains a violation using knowledge of one model, in about the time that the verdict itself takes.
//!
//! The [general explanation](seaworthy_history::Explanation) checks hundreds of variants of a history, and
//! cannot say why one transaction must come before another. It is the fallback for the violations that are
//! not found here.

mod cycle;
mod lists;
mod registers;
mod totals;

pub(super) use lists::among_lists;
pub(super) use registers::among_registers;
pub(super) use totals::{in_counter, in_set};

use seaworthy_history::safe_text::shortened;
use seaworthy_history::{CycleStep, Value};

/// The maximum number of transactions to show for a violation without a cycle.
pub(super) const INVOLVED_MAX: usize = 10;

/// The maximum number of characters of a key or a value in a sentence.
const VALUE_MAX: usize = 40;

/// Operations that cannot be ordered, whatever the others did.
pub(super) struct Contradiction {
    /// The operations, starting with the one whose answer is reported as impossible.
    pub(super) operations: Vec<u32>,
    /// Why the first operation's answer is impossible. This may span several lines.
    pub(super) reason: String,
    /// Whether the reason calls the operations T1, T2 and so on.
    pub(super) has_labels: bool,
    /// The steps of a cycle, by positions in `operations`.
    pub(super) cycle: Vec<CycleStep>,
}

impl Contradiction {
    pub(super) fn new(operations: impl Into<Vec<u32>>, reason: String) -> Self {
        Self { operations: operations.into(), reason, has_labels: false, cycle: Vec::new() }
    }
}

/// Formats a key or a value for a sentence.
pub(super) fn shown(value: &Value) -> String {
    shortened(&value.to_string(), VALUE_MAX)
}
