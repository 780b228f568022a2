//! A violation in a form that can be shown without knowing the model. The crate `seaworthy-history-files` builds it from
//! a file.

#[doc(inline)]
pub use crate::safe_text::shortened;

use crate::FailedOrder;

/// Operations that cannot be ordered.
#[derive(Clone, Debug)]
pub struct Counterexample {
    /// Why they cannot be ordered, as a sentence. A cycle of transactions has further lines, one for each step.
    pub reason: String,
    /// The number of operations that had started by the time the history stopped being linearizable.
    pub started: usize,
    /// The operations on the same key up to that moment. Apart from the ones that can't be ordered, there are at most
    /// [`SHOWN_MAX`].
    pub operations: Vec<ShownOperation>,
    /// The position in `operations` of the first one whose answer is impossible.
    pub wrong: Option<usize>,
    /// [`Explanation::orders`](crate::Explanation::orders), by positions in `operations`.
    pub orders: Vec<FailedOrder>,
}

/// The maximum number of operations in a [`Counterexample`].
pub const SHOWN_MAX: usize = 2_000;

/// An operation as text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShownOperation {
    /// The number or name of the client.
    pub process: String,
    /// The command with its answer, and with its revision if the violation depends on revisions.
    pub text: String,
    /// When the operation started, in the file's unit of time. If the file has no times, this is the number of earlier
    /// events.
    pub start: u64,
    /// When the operation ended, or `None` if its outcome is unknown.
    pub end: Option<u64>,
    /// Whether this is one of the operations that can't be ordered.
    pub is_involved: bool,
}

impl Counterexample {
    /// The operations that cannot be ordered, in the order of their starts.
    pub fn involved(&self) -> Vec<ShownOperation> {
        self.operations.iter().filter(|operation| operation.is_involved).cloned().collect()
    }
}
