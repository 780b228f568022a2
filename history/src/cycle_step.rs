//! Represents a cycle of transactions as data, so that it can be drawn.

/// One transaction in a cycle, and the reason why it must precede the next one. The last step leads back to the first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CycleStep {
    /// The transaction's number in the violation's text, such as 1 for `T1`.
    pub label: usize,
    /// The index of the transaction's operation. The function or field that provides the step documents which list this
    /// refers to.
    pub operation: usize,
    /// A clause, such as `T1 ended before T2 began`.
    pub reason: String,
}
