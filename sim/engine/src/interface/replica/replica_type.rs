//! Holds the constants and static functions of a [`Replica`] as data, so that they survive type erasure.

use super::guarantees::Guarantees;
use super::{InitialState, InjectedBug, Replica};
use std::any::Any;

/// The facts about a system that the world needs, apart from its nodes. Usually they are copies of the items of
/// [`Replica`]. A type-erased replica can wrap any system, so for it they come from the wrapped type.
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
