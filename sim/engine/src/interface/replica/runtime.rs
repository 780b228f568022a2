//! Lets a replica choose the kind of world in which it runs.

use std::any::Any;

/// What runs the nodes of a [`Replica`](super::Replica).
#[derive(Clone, Copy)]
pub struct Runtime(
    /// The `RunScenario` of the replica's application, unless the engine runs the nodes itself. That type belongs to a
    /// higher layer, which also reads it.
    pub(crate) Option<&'static dyn Any>,
);

impl Runtime {
    /// The nodes exchange messages, and write records to their disks.
    pub const STATE_MACHINE: Self = Self(None);
}
