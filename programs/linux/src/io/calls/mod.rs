//! The system calls on descriptors and paths. The calls for sockets are in `sockets`, and the calls that create other
//! endpoints are in `endpoints`.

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
