//! The events that a server's run adds to the simulator's queue.

use crate::connections::Alarm;
use crate::connections::packet::Packet;
use seaworthy_core::state_machine::Request;
use seaworthy_core::types::{NodeId, Token};
use seaworthy_engine::base::history::ClientId;
use seaworthy_shared_types::HostId;

/// An event of a server's run. `C` is the type of the clients' commands.
pub enum ServerEvent<C> {
    /// A client's own host begins to send its request.
    Request { client: ClientId, node: NodeId, token: Token, request: Request<C> },
    /// A packet reaches its host.
    Arrival(Packet),
    /// A timer of a TCP connection fires.
    Alarm(Alarm),
    /// A program receives the events that are waiting for it.
    Wake(HostId),
    /// The timer of a client's host fires.
    ClientTimeout { host: HostId, timer_id: u32 },
    /// A sync of this node may have ended.
    SyncDue(usize),
    /// The time of the shared start is over.
    SharedStartDue,
    /// An action will soon need the leader.
    LeaderNeeded,
    /// A node has reached a milestone, so nodes that wait for it may start for the first time.
    FirstStarts,
    /// The setup or the test commands may go on.
    Tests,
    /// A supervisor starts a node again.
    Supervision { node: usize, incarnation: u32 },
    /// The operator makes the next attempt to change the members, unless there has been another since attempt number
    /// `after`.
    MemberStep { after: u64 },
    /// The time of an `interrupt_start` or an `interrupt_exchange` is over. `pause` is the number of its pause, if it is one.
    InterruptionOver { node: usize, incarnation: u32, pause: Option<u32> },
    /// The time for an orderly stop is over.
    StopDeadline { node: usize, incarnation: u32 },
}
