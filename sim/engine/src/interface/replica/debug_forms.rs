//! The `Debug` forms of the writes and the durable state of a replica.

use super::Replica;
use std::fmt::Debug;

/// Controls whether traces show a replica's writes and durable state in their `Debug` form.
///
/// `Replica` doesn't require these types to implement `Debug`, so you have to opt in with
/// `const DEBUG_FORMS: DebugForms<Self> = DebugForms::ALL;`.
#[non_exhaustive]
pub struct DebugForms<R: Replica> {
    pub(crate) write: fn(&R::Write) -> Option<&dyn Debug>,
    pub(crate) durable: fn(&R::DurableState) -> Option<&dyn Debug>,
}

impl<R: Replica> DebugForms<R> {
    /// Traces show that a record was written, but not its contents.
    pub const NONE: Self = Self { write: |_| None, durable: |_| None };
}

impl<R: Replica<Write: Debug, DurableState: Debug>> DebugForms<R> {
    /// Traces show the contents of every write, and of each node's disk.
    pub const ALL: Self = Self { write: |write| Some(write), durable: |durable| Some(durable) };
}
