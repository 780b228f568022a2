//! The `Debug` forms of the writes and the durable state of a replica.

use super::Replica;
use std::fmt::Debug;

/// Which types of a replica traces show in their `Debug` form. The trait does not demand `Debug` of them, so only the replica
/// can say that they have it: `const DEBUG_FORMS: DebugForms<Self> = DebugForms::ALL;`.
#[non_exhaustive]
pub struct DebugForms<R: Replica> {
    pub(crate) write: fn(&R::Write) -> Option<&dyn Debug>,
    pub(crate) durable: fn(&R::DurableState) -> Option<&dyn Debug>,
}

impl<R: Replica> DebugForms<R> {
    /// Traces show only that a record is written.
    pub const NONE: Self = Self { write: |_| None, durable: |_| None };
}

impl<R: Replica<Write: Debug, DurableState: Debug>> DebugForms<R> {
    /// Traces show each write, and the disk of each node.
    pub const ALL: Self = Self { write: |write| Some(write), durable: |durable| Some(durable) };
}
