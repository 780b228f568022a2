//! The system calls on descriptors and paths. Those for sockets, and those that make an endpoint, are beside what they handle.

mod arguments;
pub(crate) mod opening;
pub(crate) mod transfers;
pub(crate) mod locking;
pub(crate) mod control;
pub(crate) mod names;
pub(crate) mod metadata;
pub(crate) mod extended_attributes;
pub(crate) mod space;
pub(crate) mod polling;
pub(crate) mod older;
