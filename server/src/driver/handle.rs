//! The interface to a running server of this process.

use super::counters::{Counters, count};
use seaworthy_core::Application;
use seaworthy_core::kv::Store;
use seaworthy_core::membership::Membership;
use seaworthy_core::message::Message;
use seaworthy_core::raft::{Instruction, Raft, ReadMode, Refusal};
use seaworthy_core::role::Role;
use seaworthy_core::state_machine::{Operation, Outcome, Request, StateMachine};
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};
use std::any::Any;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, oneshot};

/// Sends the answer of a request or an instruction to its caller.
pub(super) type ReplySender<R> = oneshot::Sender<Result<Outcome<R>, Refusal>>;

/// A call from a handle to the task of its server.
#[derive(Debug)]
pub(super) enum Call<A: Application> {
    Request { request: Request<A::Command>, mode: ReadMode, reply_sender: ReplySender<A::Answer> },
    Instruct { instruction: Instruction, reply_sender: ReplySender<A::Answer> },
    Status(oneshot::Sender<Status>),
    Freeze(oneshot::Sender<FrozenState<A>>),
}

/// A copy of the replicated state, which later entries do not change. Making it takes constant time, whatever its size.
#[derive(Debug)]
pub(crate) struct FrozenState<A: Application> {
    /// The last entry that was applied to it.
    pub(crate) last: EntryId,
    pub(crate) state: StateMachine<A>,
}

impl<A: Application> FrozenState<A> {
    pub(super) fn of(raft: &Raft<A>) -> Self {
        let index = raft.applied();
        let term = raft.node().log().term(index).expect("the log begins at or before the last applied entry");
        Self { last: EntryId { term, index }, state: raft.machine().clone() }
    }
}

/// Sends requests, instructions and messages to a server. Clones belong to the same server. A handle does not keep its
/// server running.
#[derive(Clone, Debug)]
pub struct ServerHandle<A: Application = Store> {
    id: NodeId,
    messages: mpsc::Sender<Message>,
    calls: mpsc::Sender<Call<A>>,
    failover_timeout: Duration,
    counters: Arc<Counters>,
}

/// Why a server did not carry out a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestError {
    /// The server refused it.
    Refused(Refusal),
    /// The server has stopped. A request that it had received before may still take effect.
    Stopped,
}

impl<A: Application> ServerHandle<A> {
    pub(super) fn new(
        id: NodeId,
        messages: mpsc::Sender<Message>,
        calls: mpsc::Sender<Call<A>>,
        failover_timeout: Duration,
        counters: Arc<Counters>,
    ) -> Self {
        Self { id, messages, calls, failover_timeout, counters }
    }

    /// The id of the server.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// How long to wait for a new leader: twice the longest election timeout.
    pub fn failover_timeout(&self) -> Duration {
        self.failover_timeout
    }

    /// The counters of the server.
    pub(crate) fn counters(&self) -> &Counters {
        &self.counters
    }

    /// The queue of messages from peers, whose type is the same for all applications. It closes when the server stops.
    pub(crate) fn inbox(&self) -> &mpsc::Sender<Message> {
        &self.messages
    }

    /// Delivers a message from a peer. Waits while the server's queue is full. Drops the message if the server has
    /// stopped.
    pub async fn deliver(&self, message: Message) {
        // A stopped server misses the message, as if the network had lost it.
        let _ = self.messages.send(message).await;
    }

    /// Waits until the server has stopped.
    pub async fn stopped(&self) {
        self.messages.closed().await;
    }

    /// Delivers a message from a peer, unless the server's queue is full or the server has stopped. Returns whether it
    /// was delivered.
    pub fn try_deliver(&self, message: Message) -> bool {
        self.messages.try_send(message).is_ok()
    }

    /// Runs a command, or opens a session. An overloaded server refuses at once.
    ///
    /// # Errors
    /// The server refuses, or has stopped.
    pub async fn request(
        &self,
        request: Request<A::Command>,
        mode: ReadMode,
    ) -> Result<Outcome<A::Answer>, RequestError> {
        let reads = matches!(&request.operation, Operation::Command(command) if A::is_read(command));
        count(if reads { &self.counters.reads } else { &self.counters.proposals }, 1);
        let (reply_sender, answer) = oneshot::channel();
        let begun = Instant::now();
        let outcome = self.outcome(Call::Request { request, mode, reply_sender }, answer).await;
        if outcome.is_ok() {
            let durations = &self.counters.durations;
            let histogram = if reads { &durations.reads } else { &durations.writes };
            histogram.observe(begun.elapsed().as_secs_f64());
        }
        outcome
    }

    /// Carries out an instruction of an operator.
    ///
    /// # Errors
    /// The server refuses, or has stopped.
    pub async fn instruct(&self, instruction: Instruction) -> Result<Outcome<A::Answer>, RequestError> {
        let (reply_sender, answer) = oneshot::channel();
        self.outcome(Call::Instruct { instruction, reply_sender }, answer).await
    }

    /// The current status.
    ///
    /// # Errors
    /// The server is overloaded, or has stopped.
    pub async fn status(&self) -> Result<Status, RequestError> {
        let (reply_sender, answer) = oneshot::channel();
        self.send(Call::Status(reply_sender))?;
        let status = answer.await.map_err(|_| RequestError::Stopped)?;
        Ok(Status { differs_from: self.counters.state_hashes.different(), ..status })
    }

    /// Runs the `barrier` request, and returns a copy of the state that is at least as recent as its outcome.
    ///
    /// # Errors
    /// The server refuses, or has stopped.
    pub(crate) async fn freeze_after(
        &self,
        barrier: Request<A::Command>,
        mode: ReadMode,
    ) -> Result<FrozenState<A>, RequestError> {
        self.request(barrier, mode).await?;
        let (reply_sender, answer) = oneshot::channel();
        self.send(Call::Freeze(reply_sender))?;
        answer.await.map_err(|_| RequestError::Stopped)
    }

    async fn outcome(
        &self,
        call: Call<A>,
        answer: oneshot::Receiver<Result<Outcome<A::Answer>, Refusal>>,
    ) -> Result<Outcome<A::Answer>, RequestError> {
        let outcome = match self.send(call) {
            Ok(()) => answer.await.map_err(|_| RequestError::Stopped)?.map_err(RequestError::Refused),
            Err(error) => Err(error),
        };
        if let Err(RequestError::Refused(_)) = outcome {
            count(&self.counters.refusals, 1);
        }
        outcome
    }

    fn send(&self, call: Call<A>) -> Result<(), RequestError> {
        self.calls.try_send(call).map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => RequestError::Refused(Refusal::Overloaded),
            mpsc::error::TrySendError::Closed(_) => RequestError::Stopped,
        })
    }
}

/// The status of a server, for operators and metrics.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// The server.
    pub id: NodeId,
    /// The server's current role.
    pub role: Role,
    /// The server's current term.
    pub term: Term,
    /// The leader of the term; `None` if the server does not know it.
    pub leader: Option<NodeId>,
    /// The last entry that the server knows to be committed.
    pub commit: LogIndex,
    /// The last entry that the server has applied.
    pub applied: LogIndex,
    /// The last entry of the log.
    pub last: EntryId,
    /// The last entry that the snapshot covers; `None` on a blank server, which was never a member.
    pub snapshot: Option<EntryId>,
    /// Hash of the application state. Equal on all servers that have applied the same entries.
    pub state_hash: u64,
    /// The number of keys; `None` unless the application is the key-value store, and on a simulated server.
    pub keys: Option<u64>,
    /// The servers that were found, since this one started, to have a different state after the same entry. An operator
    /// must find out which one is wrong. The list is empty on a simulated server.
    pub differs_from: Vec<NodeId>,
    /// The membership in force.
    pub membership: Membership,
    /// The replication progress of each follower; empty unless this server leads.
    pub followers: Vec<FollowerStatus>,
}

/// The replication progress of a follower, as its leader knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FollowerStatus {
    /// The follower.
    pub node: NodeId,
    /// The last entry up to which the follower's durable log is known to match the leader's.
    pub matched: LogIndex,
}

impl Status {
    pub(super) fn of<A: Application>(raft: &Raft<A>) -> Self {
        let view = raft.view();
        let store = <dyn Any>::downcast_ref::<Store>(raft.machine().application());
        let followers = view
            .followers
            .iter()
            .map(|follower| FollowerStatus { node: follower.node, matched: follower.matched });
        Self {
            id: view.id,
            role: view.role,
            term: view.term,
            leader: view.leader,
            commit: view.commit,
            applied: raft.applied(),
            last: view.last,
            snapshot: view.snapshot,
            state_hash: raft.machine().hash(),
            keys: store.map(|store| store.iter().len() as u64),
            differs_from: Vec::new(),
            membership: view.membership.clone(),
            followers: followers.collect(),
        }
    }

    /// The best successor of this leader: the voter with the most complete log. `None` if this server does not lead, or
    /// has no followers that vote.
    pub fn successor(&self) -> Option<NodeId> {
        let voters = self.followers.iter().filter(|follower| self.membership.voters.contains(follower.node));
        voters.max_by_key(|follower| (follower.matched, follower.node)).map(|follower| follower.node)
    }
}
