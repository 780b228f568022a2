//! The defaults and functions that stand for `Raft` with the key-value store. The
//! layers below take the system as an argument.
//!
//! Without the feature `cli` they are `#[inline]`, so that a crate which tests another system compiles no world for this one.

pub mod injected_bug_search;
#[cfg(test)]
pub(crate) mod in_tests;

use crate::frontend::system::System;
use crate::scenarios::SystemDescription;
use crate::simulator::Simulator;
use seaworthy_core::Raft;

impl Default for SystemDescription {
    fn default() -> Self {
        Simulator::default().system().clone()
    }
}

impl Default for Simulator {
    #[cfg_attr(not(feature = "cli"), inline)]
    fn default() -> Self {
        System::<Raft>::new().simulator()
    }
}
