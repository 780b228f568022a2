//! Bounded resources on disk: recovery deletes the files that it has replaced, and those that a crash has left behind.
//! No answer depends on them, so no other checker notices them, but a node that restarts often would fill its disk.

use crate::base::property::{Violation, rule};
use crate::checking::Checkers;
use seaworthy_core::journal::File;
use seaworthy_core::types::NodeId;

impl Checkers {
    /// The recovery of a node is complete.
    pub(crate) fn on_recovered(&self, node: NodeId, unneeded_files: &[File]) -> Result<(), Violation> {
        let Some(file) = unneeded_files.first() else { return Ok(()) };
        let detail = format!("{node} no longer needs the file {file}, but its recovery has not deleted it");
        self.if_disks_are_visible(Err(rule::FILES_ARE_DELETED.violation(node, detail)))
    }
}
