//! The constants of a replica, and its functions without a node, message or disk among their arguments.

use super::guarantees::Guarantees;
use super::{InitialState, InjectedBug, Replica};
use std::any::Any;

/// What a world knows of its system, as data. For most types `R` these are the items of [`Replica`]. An erased replica stands
/// for many types, so it cannot have them as its own items.
pub struct ReplicaType<R: Replica> {
    pub(crate) system: &'static str,
    pub(crate) shows_raft_state: bool,
    pub(crate) marks: &'static [&'static str],
    /// The bytes of one write, without those on the heap.
    pub(crate) write_size: usize,
    pub(crate) declared_bugs: fn() -> Vec<InjectedBug>,
    pub(crate) guarantees: fn() -> Guarantees<R>,
    pub(crate) blank_disk: fn() -> R::DurableState,
    pub(crate) founding_disk: fn(&InitialState) -> R::DurableState,
    /// The node as its user has defined it, for custom properties.
    pub(crate) own_node: fn(&R) -> &dyn Any,
    /// Whether `R` wraps that node.
    pub(crate) is_erased: bool,
}

impl<R: Replica> ReplicaType<R> {
    /// The items of `R` itself.
    pub const OWN: &'static Self = &Self {
        system: R::SYSTEM,
        shows_raft_state: R::CAPABILITIES.shows.is_raft_state(),
        marks: R::MARKS,
        write_size: size_of::<R::Write>(),
        declared_bugs: R::declared_bugs,
        guarantees: R::guarantees,
        blank_disk: R::DurableState::default,
        founding_disk: R::founding_disk,
        own_node: |node| node,
        is_erased: false,
    };

    /// Returns the `shows_raft_state` field. Checking the constant first lets the compiler drop the other case for a
    /// Raft that isn't erased.
    #[inline(always)]
    pub(crate) fn shows_raft_state(&self) -> bool {
        R::CAPABILITIES.shows.is_raft_state() || self.shows_raft_state
    }
}
