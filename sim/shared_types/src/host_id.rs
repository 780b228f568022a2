//! Identifies the hosts of nodes, clients and the operator.

use seaworthy_core::types::NodeId;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The host of a node, of a client, or of the operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct HostId(u64);

impl HostId {
    /// The host from which operator commands come.
    pub const OPERATOR: Self = Self(100);

    /// The host of the client with this number. Clients are numbered from 1.
    pub fn of_client(client: u32) -> Self {
        Self(Self::OPERATOR.0 + u64::from(client))
    }

    /// Returns the node on this host, or `None` for a client or the operator.
    pub fn node(self) -> Option<NodeId> {
        if self < Self::OPERATOR { NodeId::try_new(self.0) } else { None }
    }

    /// Returns the number of the client on this host, which is 0 for the operator, or `None` for a node.
    pub fn client(self) -> Option<u32> {
        u32::try_from(self.0.checked_sub(Self::OPERATOR.0)?).ok()
    }
}

/// The host that has this number in the server protocol.
pub const fn host_with_number(number: u64) -> HostId {
    HostId(number)
}

#[doc(hidden)]
impl HostId {
    /// The host's number in the server protocol.
    #[inline]
    pub fn number(self) -> u64 {
        self.0
    }
}

impl From<NodeId> for HostId {
    fn from(node: NodeId) -> Self {
        Self(node.get())
    }
}

impl fmt::Display for HostId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.client() {
            Some(0) => f.write_str("the operator"),
            Some(client) => write!(f, "c{client}"),
            None => write!(f, "n{}", self.0),
        }
    }
}
