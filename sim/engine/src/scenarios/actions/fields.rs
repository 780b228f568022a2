//! The kinds of fields that actions have. The kind decides how a field is validated, retargeted and scaled.

use super::messages::Messages;
use super::waits::Wait;
use crate::base::time::Span;
use crate::scenarios::distribution::Distribution;
use crate::scenarios::scalar::Target;

pub enum Field<'a> {
    /// The target. If it stands for several nodes, the action happens once for each. An action has at most one target.
    Node(&'a mut Target),
    /// Like `Node`, but the action happens only for the first of the nodes.
    FirstNode(&'a mut Target),
    /// Like `FirstNode`, but the action also happens if the target stands for no node.
    PreferredNode(&'a mut Option<Target>),
    /// At least one node, and none twice.
    Nodes(&'a mut Vec<Target>),
    /// Lists of nodes that do not overlap, and that split the cluster.
    Groups(&'a mut Vec<Vec<Target>>),
    /// The lists of a membership change, with their keys. They do not overlap, and some may be empty.
    Change([(&'static str, &'a mut Vec<Target>); 3]),
    /// A time that is longer than zero.
    Span(&'a mut Span),
    Distribution(&'a mut Distribution),
    /// Which of a node's calls triggers the fault, counting from 1. A search may try nearby calls.
    NthCall(&'a mut u32),
    /// Any other number that counts from 1.
    Nth(u32),
    /// A number, followed by its lowest and highest value.
    Number(u64, u64, u64),
    /// A client that belongs to the timeline, not to the workload.
    TimelineClient(u32),
    /// Any client that the run has.
    Client(u32),
    /// A client's command.
    Command(&'a str),
    /// A read mode that needs leases.
    LeaseRead,
    OperatorCommand(&'a str),
    TestCommand(&'a str),
    Wait(&'a mut Wait),
    Messages(&'a mut Messages),
}

/// A problem that validation reports at a field of an action.
pub struct Mistake {
    pub code: &'static str,
    pub key: &'static str,
    /// The position in the field's list, if one element is wrong.
    pub position: Option<usize>,
    pub message: String,
    pub help: &'static str,
}

#[doc(hidden)]
impl Target {
    /// Whether two targets always resolve to the same nodes. Random roles may resolve to different ones.
    pub fn is_always(self, other: Self) -> bool {
        self == other && (self.is_fixed() || matches!(self, Self::Leader | Self::Followers | Self::All))
    }

    /// The target as it appears in a validation error.
    pub fn in_message(self) -> String {
        match self {
            Self::Node(number) => format!("node {number}"),
            role => serde_json::to_string(&role).expect("a role is plain text"),
        }
    }
}
