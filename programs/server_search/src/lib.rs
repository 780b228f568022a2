//! The part of Seaworthy that searches real programs: servers with sockets and files, and anything that runs in another process.
//!
//! `seaworthy-search` knows how to make many runs, but only of state machines. This crate is its
//! [`SearchStrategy`](seaworthy_search::strategy::SearchStrategy) for servers. It draws their scenarios, repeats a run until its verdict
//! can be trusted, and shrinks and explains their failures. A server that is written in Rust needs nothing more.
//!
//! The feature `process` adds the module of that name, which starts other programs. It reads system files, images and compose files,
//! checks that a program follows the protocol, and measures which of its code a sweep has reached.
//!
//! This crate's interface changes with every version, so depend on `seaworthy-sim` instead.

#![forbid(unsafe_code)]
#![allow(
    missing_docs,
    rustdoc::private_intra_doc_links,
    reason = "most items are public only for `seaworthy-sim`"
)]
#![cfg_attr(
    not(feature = "process"),
    allow(dead_code, unused_imports, reason = "systems in another process use them")
)]

mod scenarios;
mod runs;
pub mod generators;
mod explanation;
mod controls;
pub mod similar_runs;
mod shrink;
mod tested;
pub mod inputs;
mod strategy;
#[cfg(feature = "process")]
pub mod process;

pub use strategy::strategy_for;
