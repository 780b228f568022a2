//! A cycle of transactions as data, for a picture of it.

/// A transaction of a cycle, and why it must come before the next one. After the last one comes the first.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct CycleStep {
    /// The number in the name by which the text of the violation calls it: 1 for `T1`.
    pub label: usize,
    /// The number of its operation. The function or the field that has the step says in which list.
    pub operation: usize,
    /// A clause, such as `T1 ended before T2 began`.
    pub reason: String,
}
