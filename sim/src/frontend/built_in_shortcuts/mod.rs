//! The defaults and functions that stand for `Raft` with the key-value store, each beside the items of its module. The
//! layers below take the system as an argument.
//!
//! Without the feature `cli` they are `#[inline]`, so that a crate which tests another system compiles no world for this one.

pub(crate) mod run;
pub mod injected_bug_search;

use crate::frontend::system::System;
use crate::scenarios::SystemDescription;
use seaworthy_core::Raft;

impl Default for SystemDescription {
    fn default() -> Self {
        System::<Raft>::new().description()
    }
}
