//! What the checkers know about a message's journey: when it was sent, and when it arrives.

use crate::base::observation::Promise;
use crate::base::time::Time;
use seaworthy_core::types::{EntryId, NodeId, Term};

/// A point in a run. The number of the step orders the events that happen at the same time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment {
    pub(crate) at: Time,
    /// The step that is under way, or else the last one. Steps are numbered from 1, across all nodes.
    pub(crate) step: u64,
}

impl Moment {
    /// The moment before anything has happened.
    pub(crate) const START: Self = Self::first_at(Time::ZERO);

    /// The moment before anything has happened at this time.
    pub(crate) const fn first_at(at: Time) -> Self {
        Self { at, step: 0 }
    }
}

/// A message that its receiver handles in the next step.
#[derive(Clone, Copy, Debug)]
pub struct Delivery {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    /// When it left the sender. It may carry anything that the sender knew by then.
    pub(crate) sent: Moment,
    /// The moment of the step that handles it.
    pub(crate) arrived: Moment,
    pub(crate) term: Term,
    pub(crate) promise: Promise,
    /// A candidate's last entry, or the entry before the ones in the message.
    pub(crate) about: EntryId,
    pub(crate) entries: u32,
    /// Whether the system has given only the message's name, so that it may mean anything.
    pub(crate) is_opaque: bool,
}

/// A leader tells a target to campaign.
#[derive(Clone, Copy, Debug)]
pub struct Handover {
    pub(crate) leader: NodeId,
    pub(crate) term: Term,
    pub(crate) target: NodeId,
    pub(crate) sent: Moment,
}
