//! The part of `seaworthy-sim` that works during a run: the world, its checkers, and the replicas of our Raft and of processes.
//! It is a crate of its own, so that a build can optimize it and leave the rest unoptimized.
//!
//! **Depend on `seaworthy-sim`, and not on this crate.** Only what that one exports is kept from one version to the next.

#![forbid(unsafe_code)]
#![allow(
    missing_docs,
    rustdoc::private_intra_doc_links,
    reason = "most items are public only for `seaworthy-sim`"
)]

// The layers, from the lowest. Each imports only from those before it.
pub mod base;
pub mod interface;
pub mod checking;
pub mod scenarios;
pub mod engine;
pub mod systems;

mod released;

#[cfg(any(test, feature = "testing"))]
pub mod testing;
