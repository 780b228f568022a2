//! The marks of a node, for the simulator.

use super::Raft;
use crate::Application;
use crate::injected_bug::Bugs;
use crate::mark::{Marks, WithMarks};

impl<A: Application, B: Bugs> Raft<A, WithMarks<B>> {
    /// The marks that the node has reached since the last call.
    pub fn take_marks(&mut self) -> Marks {
        self.node.take_marks()
    }
}
