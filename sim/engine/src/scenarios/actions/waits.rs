//! The arguments of `wait_until`, which suspends the timeline until a node is in a given situation.

use crate::base::time::Span;
use crate::scenarios::scalar::Target;
use serde::{Deserialize, Serialize};

/// A situation that a node can be in. A node counts as connected if it is running and, together with the running nodes that it
/// can reach, forms a majority of the nodes in its role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum NodeSituation {
    /// The node is the leader, and is connected. If a server never reports its leader, Seaworthy picks the connected node with
    /// the most network packets.
    Leader,
    /// The node is connected, and another connected node is the leader.
    Follower,
    /// The node runs, but is not connected.
    CutOff,
    /// The node was the leader when it was cut off, and has since received `at_least` updates from clients. Here, `at_least`
    /// defaults to 1.
    CutOffLeader,
    /// The node runs, and missed `at_least` acknowledged updates while it was down, paused or cut off. Here, `at_least` defaults
    /// to 10. The node counts as behind until it has been connected again for one heartbeat interval.
    Behind,
    /// A peer is sending the node a lot of data, such as a snapshot. Since the wait began, the peer has sent this node `at_least`
    /// bytes more than the node sent back, and more than the peer sent to any other node. Here, `at_least` defaults to 1000.
    /// Servers only.
    ReceivingTransfer,
    /// The node is sending data to a peer that is in the `receiving_transfer` situation. Servers only.
    SendingTransfer,
    /// The node has restarted. This holds until one heartbeat interval after it first sends data. Servers only.
    Starting,
    /// An operator command reached the node less than `election_timeout_min` ago. Servers only.
    RunningCommand,
    /// The node has just acknowledged an update, and clients have received `at_least` acknowledgements since the wait began.
    /// Here, `at_least` defaults to 1.
    Acknowledging,
    /// The node has answered a read since the wait began.
    Answering,
}

#[doc(hidden)]
impl NodeSituation {
    /// Whether the situation can only be detected in a server's network packets.
    pub const fn needs_server(self) -> bool {
        matches!(
            self,
            Self::ReceivingTransfer | Self::SendingTransfer | Self::Starting | Self::RunningCommand
        )
    }

    /// The default of `at_least`, or `None` if the situation counts nothing.
    pub const fn default_amount(self) -> Option<u64> {
        match self {
            Self::CutOffLeader | Self::Acknowledging => Some(1),
            Self::Behind => Some(10),
            Self::ReceivingTransfer | Self::SendingTransfer => Some(1_000),
            Self::Leader
            | Self::Follower
            | Self::CutOff
            | Self::Starting
            | Self::RunningCommand
            | Self::Answering => None,
        }
    }
}

/// Holds the timeline until a node is in a situation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Wait {
    /// The situation to wait for.
    pub situation: NodeSituation,
    /// The nodes to watch. If several are in the situation, the first one in this list is chosen. The default is all nodes. Here
    /// and in `except`, a role such as `"leader"` is resolved once, when the wait begins.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub among: Vec<Target>,
    /// The nodes to ignore.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub except: Vec<Target>,
    /// How many updates or bytes the situation requires. Each situation describes its unit and its default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub at_least: Option<u64>,
    /// A name such as `"$old_leader"`, by which later actions can target the chosen node. If the wait times out, the name still
    /// refers to the node that an earlier wait chose for it. Without such a wait, it refers to no node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// How long to wait before the timeline continues anyway.
    pub within: Span,
    /// Whether a timeout ends the faults and skips the rest of the timeline. Use this if a timeout may mean that a node is stuck,
    /// and a later fault such as a restart could hide that from the liveness checks. Expectations are not skipped.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub or_end_faults: bool,
    /// A label for what the timeline does next. A sweep counts how often it reached each pair of a situation and a label.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_move: Option<String>,
}

impl Wait {
    pub const fn new(situation: NodeSituation, within: Span) -> Self {
        Self {
            situation,
            among: Vec::new(),
            except: Vec::new(),
            at_least: None,
            name: None,
            within,
            or_end_faults: false,
            next_move: None,
        }
    }

    /// The target that its `name` stands for.
    pub fn named(&self) -> Option<Target> {
        self.name.as_ref()?.parse().ok().map(Target::Named)
    }
}
