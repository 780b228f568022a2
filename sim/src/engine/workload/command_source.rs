//! The trait by which clients get the commands of an application.

use crate::base::history::{ClientId, Completion};
use crate::base::randomness::Randomness;
use seaworthy_core::Application;
use seaworthy_core::types::Bytes;

/// Draws the commands of one run.
pub(crate) trait CommandSource<A: Application> {
    /// The command for the operation with this number among those of a client.
    fn next(&mut self, client: ClientId, number: u64, wanted: Wanted, random: &mut Randomness) -> A::Command;

    /// An operation has ended. Its command may be one of the timeline.
    fn ended(&mut self, client: ClientId, command: &A::Command, completion: &Completion<A::Answer>);

    /// The keys that have no open operations and will get no more. Each key is returned once.
    fn retired(&mut self) -> Vec<Bytes> {
        Vec::new()
    }
}

/// The kind of command that a client needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Wanted {
    Any,
    Read,
    /// A read that checks that the cluster answers after all faults.
    LastRead,
    /// A write that checks the same.
    LastWrite,
}
