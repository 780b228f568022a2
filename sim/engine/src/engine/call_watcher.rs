//! Tells a fuzzer when the code of the system runs, so that it can tell the system's branches from the simulator's.

use crate::base::time::Time;
use seaworthy_core::types::NodeId;

/// Hooks that run before and after each start and each step of a node.
pub trait CallWatcher: Sync {
    fn before_call(&self);
    fn after_call(&self, at: Time, node: NodeId);
}
