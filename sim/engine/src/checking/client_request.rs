//! A client's request, as the checkers of replies see it.

use crate::base::history::ClientId;
use crate::base::time::Time;
use seaworthy_core::types::{NodeId, SessionId, Token};

/// A request at the moment when it arrives at a node.
#[derive(Clone, Copy, Debug)]
pub struct ClientRequest {
    pub(crate) at: Time,
    /// The number of the step that handles it.
    pub(crate) step: u64,
    pub(crate) node: NodeId,
    pub(crate) token: Token,
    pub(crate) client: ClientId,
    /// The session and the sequence number, which a retry keeps.
    pub(crate) id: (SessionId, u64),
    pub(crate) is_write: bool,
}
