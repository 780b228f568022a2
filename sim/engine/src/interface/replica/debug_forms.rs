//! The `Debug` forms of the writes and the durable state of a replica.

use super::Replica;
use std::fmt::Debug;

/// Which types of a replica traces show in their `Debug` form. The trait does not demand `Debug` of them, so only the replica
/// can say that they have it: `const DEBUG_FORMS: DebugForms<Self> = DebugForms::ALL;`.
#[non_exhaustive]
pub struct DebugForms<R: Replica> {
    pub(crate) write: Option<fn(&R::Write) -> &dyn Debug>,
    pub(crate) durable: Option<fn(&R::DurableState) -> &dyn Debug>,
}

impl<R: Replica> DebugForms<R> {
    /// Traces show only that a record is written.
    pub const NONE: Self = Self { write: None, durable: None };
}

impl<R: Replica<Write: Debug, DurableState: Debug>> DebugForms<R> {
    /// Traces show each write, and the disk of each node.
    pub const ALL: Self = Self { write: Some(|write| write), durable: Some(|durable| durable) };
}
