//! Grades that say how well each host and link works, and the transient faults that hit a single message, sync or task.

use crate::base::cluster::node_sets::{NodeSet, only};
use crate::base::excuse::Excuse;
use crate::base::time::Span;
use seaworthy_core::types::NodeId;

/// How well a host works, from worst to best.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum HostGrade {
    /// The host's node is down or paused.
    #[default]
    Stopped,
    /// The host's syncs are usually late.
    SlowDisk,
    /// The host's processor is slow.
    Slow,
    /// A fault point keeps firing.
    Disturbed,
    Reliable,
}

/// How well one direction of a link works, from worst to best.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LinkGrade {
    /// No message passes.
    #[default]
    Blocked,
    /// Many messages are lost, or a rule picks some to drop.
    Leaky,
    /// Messages are usually late.
    Slow,
    /// A few messages may be lost by chance. Until one is, this is as good as the next grade.
    Lossy,
    Reliable,
}

/// The grades of a whole cluster, until a fault begins or ends.
#[derive(Clone, Debug, Default)]
pub struct Grades {
    /// Each host's grade, and the longest that its syncs usually take. Node n is at position n - 1.
    pub(crate) hosts: Vec<(HostGrade, Span)>,
    /// Each link's grade, and the longest that its messages usually take. Ordered by sender, then receiver.
    pub(crate) links: Vec<(LinkGrade, Span)>,
    /// Whether `links` is known to be unchanged since the previous grades.
    pub(crate) has_same_links: bool,
    /// The hosts at which something has just happened that no grade shows, such as a jump of the clock.
    pub(crate) touched: NodeSet,
    /// A lasting reason for which a leader may lose its leadership.
    pub(crate) unrest: Option<Excuse>,
}

/// Something that went wrong once, and that the grade of its host or link does not predict.
#[derive(Clone, Copy, Debug)]
pub enum TransientFault {
    LostMessage {
        from: NodeId,
        to: NodeId,
    },
    LateMessage {
        from: NodeId,
        to: NodeId,
    },
    /// A message is not late, but too slow for a heartbeat; or a late copy of it is under way.
    SlowHeartbeat,
    /// A sync, a start or the work on a snapshot takes too long.
    LateHost(NodeId),
}

impl TransientFault {
    /// The affected host, or both ends of the affected link. `None` if the fault only threatens a leader's stability.
    pub(crate) fn hosts(self) -> Option<NodeSet> {
        match self {
            Self::LostMessage { from, to } | Self::LateMessage { from, to } => Some(only(from) | only(to)),
            Self::SlowHeartbeat => None,
            Self::LateHost(node) => Some(only(node)),
        }
    }

    pub(crate) fn excuse(self) -> Excuse {
        match self {
            Self::LostMessage { .. } => Excuse::LostMessages,
            Self::LateMessage { .. } | Self::SlowHeartbeat => Excuse::SlowLink,
            Self::LateHost(_) => Excuse::SlowHost,
        }
    }
}

impl HostGrade {
    pub(crate) fn excuse(self) -> Option<Excuse> {
        match self {
            Self::Stopped => Some(Excuse::HostDown),
            Self::SlowDisk | Self::Slow => Some(Excuse::SlowHost),
            Self::Disturbed => Some(Excuse::FaultPoint),
            Self::Reliable => None,
        }
    }
}

impl LinkGrade {
    /// Whether a message usually arrives in time.
    pub(crate) fn is_usable(self) -> bool {
        self.excuse().is_none()
    }

    pub(crate) fn excuse(self) -> Option<Excuse> {
        match self {
            Self::Blocked => Some(Excuse::CutLink),
            Self::Leaky => Some(Excuse::LostMessages),
            Self::Slow => Some(Excuse::SlowLink),
            Self::Lossy | Self::Reliable => None,
        }
    }
}
