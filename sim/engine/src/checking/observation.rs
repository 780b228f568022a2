//! The one kind of event that checkers hear of.

use super::progress::ClientRequest;
use crate::base::health::{Grades, Mishap};
use crate::base::observation::Fact;
use crate::base::time::Time;
use seaworthy_core::raft::Refusal;
use seaworthy_core::types::{EntryId, NodeId, SessionId, Token};

/// Something that has happened in a run. [`Fact`] is frozen, so every further kind is a variant here.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Observation<'a> {
    Fact(&'a Fact<'a>),
    /// The details of a [`Fact::Requested`].
    Request(ClientRequest),
    /// The details of a [`Fact::Replied`].
    Reply {
        at: Time,
        node: NodeId,
        token: Token,
        refusal: Option<&'a Refusal>,
    },
    /// A node has replied to `request`, a session and a number in it, that this session has ended; or else that a later
    /// request of it has run.
    SessionRefusal {
        node: NodeId,
        request: (SessionId, u64),
        has_ended: bool,
    },
    /// The next step of `voter` handles a request for its vote, from a candidate whose log ends with `last`.
    VoteRequest {
        voter: NodeId,
        last: EntryId,
    },
    /// A node has stored a snapshot of this size, which is 0 if the system does not tell it.
    SnapshotStored {
        bytes: u64,
    },
    /// An operator has told a node to transfer its leadership.
    TransferRequest {
        node: NodeId,
    },
    /// The hosts and links have these grades from `at` on. It takes the place of [`Fact::EnvironmentChanged`].
    Graded {
        at: Time,
        grades: &'a Grades,
    },
    /// A mishap that begins `at` one time, and lasts `until` another.
    Mishap {
        mishap: Mishap,
        at: Time,
        until: Time,
    },
}
