//! A replicated key-value store on Raft, with mistakes that can be switched on one at a time.
//!
//! The mistakes measure how well Seaworthy searches. If you work on the search, do not read further than this file,
//! because a search that is fitted to these mistakes says nothing about unknown ones.
//!
//! Select a mistake by its name, from `mistake_01` to `mistake_34`: with `--inject` on the command line, with
//! `Sweep::inject` in a test, or with `SEAWORTHY_INJECT` in a fuzz target.

mod node;
mod raft;
mod message;
mod mistake;

pub use message::Message;
pub use node::Node;

use seaworthy_sim::System;

/// The system under test, for the command line, the tests and `fuzz_message_orders!`.
pub fn system() -> System<Node> {
    System::new()
}
