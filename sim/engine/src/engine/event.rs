//! The events that the world schedules and handles, such as messages, timers, syncs and timeline actions.

use crate::base::history::ClientId;
use crate::checking::Moment;
use crate::interface::replica::{Replica, ReplyOf};
use seaworthy_core::Application;
use seaworthy_core::raft::{Instruction, ReadMode};
use seaworthy_core::state_machine::Request;
use seaworthy_core::types::{NodeId, SessionId, Token};

/// Something that happens at one point in virtual time.
pub enum Event<R: Replica> {
    /// The run starts: all nodes boot, clients and nemeses begin.
    Start,
    /// A message between nodes arrives.
    Deliver {
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// The message.
        message: R::Message,
        /// When it left the sender.
        sent: Moment,
    },
    /// A client's request arrives.
    Request {
        /// The node that receives it.
        node: NodeId,
        /// The client that sent it.
        client: ClientId,
        /// The id of this attempt; the reply carries it.
        token: Token,
        /// The request.
        request: Request<<R::Application as Application>::Command>,
        /// How it is to be answered if it is a read.
        mode: ReadMode,
    },
    /// An operator's instruction arrives at a node.
    Instruct {
        /// The node that receives it.
        node: NodeId,
        /// The id of this instruction; the reply carries it.
        token: Token,
        /// The instruction.
        instruction: Instruction,
    },
    /// A reply arrives at its client.
    Reply {
        /// The client that receives it.
        client: ClientId,
        /// The node that replied.
        from: NodeId,
        /// The id of the attempt that it replies to.
        token: Token,
        /// The session and the sequence number of the request; `None` for a read.
        writes: Option<(SessionId, u64)>,
        /// The answer, or why there is none.
        result: ReplyOf<R>,
    },
    /// A node's timer fires.
    Timeout {
        /// The node.
        node: NodeId,
        /// The id that the timer got when it was armed. Only the newest one counts.
        timer_id: u32,
    },
    /// A sync ends.
    Synced {
        /// The node.
        node: NodeId,
        /// The incarnation of the node that began the sync. Ignored if the node has restarted since.
        incarnation: u32,
    },
    /// A node's background work finishes.
    WorkFinished {
        /// The node.
        node: NodeId,
        /// The incarnation of the node that began the work. Ignored if the node has restarted since.
        incarnation: u32,
        /// The id that the node gave to the work.
        id: u64,
    },
    /// A node behaves as if its election timeout had elapsed.
    Campaign {
        /// The node.
        node: NodeId,
    },
    /// A node that was paused handles the first of the events that arrived meanwhile.
    Backlog {
        /// The node.
        node: NodeId,
    },
    /// A client's timer fires.
    ClientWake {
        /// The client.
        client: ClientId,
    },
    /// An operator checks the progress of a membership change.
    OperatorWake {
        /// The number of the goal.
        number: u64,
    },
    /// A nemesis begins or ends a fault.
    NemesisWake {
        /// The nemesis's position in the scenario.
        position: usize,
    },
    /// An action of the timeline is due.
    Timeline {
        /// The action's position in the timeline.
        position: usize,
    },
    /// An expectation is to be checked.
    Expect {
        /// The expectation's position in the scenario.
        position: usize,
    },
    /// The scenario's duration is over. The liveness phase follows, or the end of the run.
    DurationElapsed,
    /// The time limit of the liveness phase, or of one step of the recovery check.
    LivenessDeadline,
}
