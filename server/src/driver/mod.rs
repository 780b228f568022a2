//! Runs a [`Raft`] state machine with a real clock, disk and network.
//!
//! A single task steps the state machine, and never waits for the disk. While the disk writes one batch, new writes are
//! collected for the next (group commit), and each message is held until the write that it depends on is durable. The
//! simulator's hosts follow the same contract, which is described in [`seaworthy_core::effect`].

pub(crate) mod counters;
pub(crate) mod state_hashes;
mod background_work;
mod disk_thread;
mod durability_gate;
mod handle;
mod merge_messages;
mod recover;

pub use crate::lineage::Leadership;
pub(crate) use handle::FrozenState;
pub use handle::{FollowerStatus, RequestError, ServerHandle, Status};

use crate::storage::{Storage, StorageError};
use background_work::BackgroundThreads;
use counters::{Counters, count};
use disk_thread::DiskThread;
use durability_gate::DurabilityGate;
use handle::{Call, ReplySender};
use merge_messages::CoalescingOutbox;
use seaworthy_core::Application;
use seaworthy_core::config::{Config, StartError};
use seaworthy_core::kv::Store;
use seaworthy_core::message::{Message, SnapshotRefusal};
use seaworthy_core::raft::{Effects, Input, Instruction, Raft};
use seaworthy_core::role::Role;
use seaworthy_core::types::{Instant, NodeId, Token};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;
use tokio::time;

/// Sends the messages of one server. Received messages go to [`ServerHandle::deliver`].
pub trait Network: Send + Sync + 'static {
    /// Sends a message, without blocking. The message may be lost, delayed, duplicated or reordered.
    fn send(&self, message: Message);

    /// Called when the server becomes the leader, before it sends any message in that role, and again at its first
    /// commit. It must not block.
    fn note_leadership(&self, _: Leadership) {}
}

/// The capacity of the message queue and of the call queue. It also limits how many items of a queue are handled before
/// the clock is checked again.
const QUEUE: usize = 256;

/// A running server. Dropping it stops the server.
#[derive(Debug)]
pub struct Server<A: Application = Store> {
    handle: ServerHandle<A>,
    /// Sending to it or dropping it stops the task.
    stop: Option<oneshot::Sender<()>>,
    /// `None` after the task has ended.
    task: Option<JoinHandle<Result<(), ServerError>>>,
}

/// Why a server did not start, or stopped by itself.
#[derive(Debug, thiserror::Error)]
pub enum ServerError {
    /// The disk failed. No message was sent that depends on data that the disk does not hold.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// The configuration is invalid, or does not fit the recovered state.
    #[error("the server cannot start: {0}")]
    Start(StartError),
    /// The operating system did not create the thread for the disk.
    #[error("cannot start a thread for the disk: {0}")]
    Thread(std::io::Error),
    /// The task or one of its threads panicked: a bug.
    #[error("the server panicked, which is a bug")]
    Panicked,
}

impl Server {
    /// Starts a server of the key-value store.
    ///
    /// # Errors
    /// As for [`start_application`](Self::start_application).
    pub fn start(config: Config, storage: impl Storage, network: impl Network) -> Result<Self, ServerError> {
        Self::start_application(config, storage, network)
    }
}

impl<A: Application> Server<A> {
    /// Recovers the state from `storage` and starts the server. Must be called within a Tokio runtime, and blocks until
    /// the disk is read. Ignores the seed in `config`, since each start needs a new one.
    ///
    /// The storage must belong to this application, see [`claim_directory`](crate::storage::claim_directory).
    ///
    /// # Errors
    /// The disk cannot be read or is damaged, or the configuration is invalid.
    pub fn start_application(
        mut config: Config,
        mut storage: impl Storage,
        network: impl Network,
    ) -> Result<Self, ServerError> {
        config.seed = crate::randomness::random_u64();
        let (durable, decoded) = recover::recover(&mut storage)?;
        let id = config.id;
        let failover_timeout = 2 * config.election_timeout_max;
        let clock = Clock(time::Instant::now());
        let raft = match decoded {
            Some(state) => Raft::with_decoded_snapshot(config, &durable, state, clock.now()),
            None => Raft::new(config, &durable, clock.now()),
        };
        let raft = raft.map_err(ServerError::Start)?;
        tracing::info!(node = %id, last = %durable.log.last(), "started");
        let snapshot_bytes = durable.snapshot.as_ref().map_or(0, |snapshot| snapshot.data.size()).into();
        let counters = Arc::new(Counters { snapshot_bytes, ..Counters::default() });
        let background_threads = BackgroundThreads::new(storage.snapshot_files());
        let disk = DiskThread::start(format!("disk-{id}"), storage, Arc::clone(&counters));
        let disk = disk.map_err(ServerError::Thread)?;
        let (messages, inbox) = mpsc::channel(QUEUE);
        let (call_sender, calls) = mpsc::channel(QUEUE);
        let (stop, stopped) = oneshot::channel();
        let driver = Driver {
            raft,
            clock,
            network,
            disk,
            background_threads,
            gate: DurabilityGate::default(),
            outbox: CoalescingOutbox::default(),
            effects: Effects::default(),
            reply_senders: BTreeMap::new(),
            next_token: Token(1),
            nodes_with_lost_state: BTreeSet::new(),
            role: Role::Follower,
            leadership: Leadership::default(),
            counters: Arc::clone(&counters),
        };
        let task = tokio::spawn(driver.run(inbox, calls, stopped));
        let handle = ServerHandle::new(id, messages, call_sender, failover_timeout, counters);
        Ok(Self { handle, stop: Some(stop), task: Some(task) })
    }

    /// A handle for requests and messages to this server.
    pub fn handle(&self) -> ServerHandle<A> {
        self.handle.clone()
    }

    /// Waits until the server stops by itself, and returns the reason.
    pub async fn failed(&mut self) -> ServerError {
        let ended = match &mut self.task {
            Some(task) => task.await,
            None => Ok(Ok(())),
        };
        self.task = None;
        match ended {
            Ok(Err(error)) => error,
            Err(error) if error.is_panic() => ServerError::Panicked,
            // The task ends without an error only if `stop` is used, which needs the ownership of this value.
            Ok(Ok(())) | Err(_) => std::future::pending().await,
        }
    }

    /// Stops the server without a handover, as after a crash. Its disk is closed when this returns.
    pub async fn halt(mut self) {
        self.stop = None;
        if let Some(task) = self.task.take() {
            // The caller is not interested in an earlier failure.
            let _ = task.await;
        }
    }

    /// Transfers the leadership to another server if this one leads, and then stops.
    pub async fn shut_down(self) {
        if let Ok(status) = self.handle.status().await
            && let Some(successor) = status.successor()
        {
            let handover = self.handle.instruct(Instruction::TransferLeadership(successor));
            // If the transfer fails, the other servers elect a leader after their election timeouts.
            let _ = time::timeout(self.handle.failover_timeout(), handover).await;
        }
        self.halt().await;
    }
}

/// Converts between Tokio's clock and the time since the server started, which the state machine uses.
#[derive(Clone, Copy, Debug)]
struct Clock(time::Instant);

impl Clock {
    fn now(self) -> Instant {
        Instant::default() + self.0.elapsed()
    }

    fn at(self, instant: Instant) -> time::Instant {
        // A deadline can be infinite, and a sum that overflows would panic. A wakeup per day does no harm.
        const FAR: Duration = Duration::from_secs(86_400);
        self.0 + instant.since(Instant::default()).min(self.0.elapsed() + FAR)
    }
}

/// The state of a server's task.
struct Driver<A: Application, N> {
    raft: Raft<A>,
    clock: Clock,
    network: N,
    disk: DiskThread,
    background_threads: BackgroundThreads<A>,
    gate: DurabilityGate,
    /// Messages that are sent before the task waits again.
    outbox: CoalescingOutbox,
    /// The effects of the current step; kept between steps to reuse its memory.
    effects: Effects<A>,
    /// The callers of unanswered requests and instructions.
    reply_senders: BTreeMap<Token, ReplySender<A::Answer>>,
    next_token: Token,
    /// Members known to have lost their disks, each of which is logged once.
    nodes_with_lost_state: BTreeSet<NodeId>,
    /// The role after the last step, to log changes.
    role: Role,
    /// What the network was last told.
    leadership: Leadership,
    counters: Arc<Counters>,
}

impl<A: Application, N: Network> Driver<A, N> {
    async fn run(
        mut self,
        inbox: mpsc::Receiver<Message>,
        calls: mpsc::Receiver<Call<A>>,
        stopped: oneshot::Receiver<()>,
    ) -> Result<(), ServerError> {
        let ended = self.serve(inbox, calls, stopped).await;
        self.background_threads.close().await;
        self.disk.close().await;
        ended
    }

    async fn serve(
        &mut self,
        mut inbox: mpsc::Receiver<Message>,
        mut calls: mpsc::Receiver<Call<A>>,
        mut stopped: oneshot::Receiver<()>,
    ) -> Result<(), ServerError> {
        loop {
            // Timeouts come first, so that a flood of messages cannot delay heartbeats.
            if self.raft.deadline() <= self.clock.now() {
                self.step(Input::Timeout);
            }
            // Send before writing to the disk, so that followers write at the same time.
            self.send();
            if let Some(batch) = self.gate.next_batch() {
                self.disk.write(batch);
            }
            tokio::select! {
                biased;
                _ = &mut stopped => return Ok(()),
                done = self.disk.done() => match done {
                    Some(Ok(())) => self.on_durable(),
                    Some(Err(error)) => return Err(self.on_disk_failure(error)),
                    None => return Err(ServerError::Panicked),
                },
                Some(finished) = self.background_threads.finished() => match finished {
                    Ok(Ok(finished)) => {
                        finished.into_iter().for_each(|finished| self.step(Input::WorkFinished(finished)));
                    }
                    Ok(Err(error)) => return Err(self.on_disk_failure(error)),
                    Err(_) => return Err(ServerError::Panicked),
                },
                Some(message) = inbox.recv() => {
                    self.on_message(message);
                    self.drain(&mut inbox, Self::on_message);
                }
                Some(call) = calls.recv() => {
                    self.on_call(call);
                    self.drain(&mut calls, Self::on_call);
                }
                () = time::sleep_until(self.clock.at(self.raft.deadline())) => {}
            }
        }
    }

    fn on_disk_failure(&self, error: StorageError) -> ServerError {
        tracing::error!(node = %self.raft.view().id, %error, "the disk has failed: stopping the server");
        error.into()
    }

    /// Handles the other items of a queue as well, so that their writes go into one batch.
    fn drain<T>(&mut self, queue: &mut mpsc::Receiver<T>, mut handle: impl FnMut(&mut Self, T)) {
        for _ in 1..QUEUE {
            let Ok(item) = queue.try_recv() else { return };
            handle(self, item);
        }
    }

    fn step(&mut self, input: Input<A>) {
        self.raft.step(self.clock.now(), input, &mut self.effects);
        let released = self.gate.take(&mut self.effects.writes, &mut self.effects.sends);
        released.into_iter().for_each(|message| self.outbox.push(message));
        for reply in self.effects.replies.drain(..) {
            if let Some(reply_sender) = self.reply_senders.remove(&reply.token) {
                // The caller may have stopped waiting.
                let _ = reply_sender.send(reply.result);
            }
        }
        for node in self.effects.nodes_with_lost_state.drain(..) {
            if self.nodes_with_lost_state.insert(node) {
                tracing::error!(%node, "a member has lost its disk: remove it, and add it again with a new id");
            }
        }
        self.counters.state_hashes.record(&self.effects.applied);
        for (node, refusal) in self.effects.refused_snapshots.drain(..) {
            match refusal {
                SnapshotRefusal::TooLarge => tracing::error!(
                    %node,
                    "a member needs a snapshot that is larger than it accepts: restart it with a higher --max-snapshot-bytes"
                ),
                SnapshotRefusal::Unreadable => tracing::error!(
                    %node,
                    "a member needs a snapshot that it cannot read: update it to the version of this server"
                ),
            }
        }
        for work in self.effects.background_work.drain(..) {
            self.background_threads.start(work);
        }
        self.effects.clear();
        let view = self.raft.view();
        if view.role != self.role {
            self.role = view.role;
            tracing::info!(node = %view.id, term = %view.term, role = ?view.role, "changed role");
        }
        if view.role == Role::Leader {
            let has_committed = self.raft.node().log().term(view.commit) == Some(view.term);
            let leadership = Leadership { term: view.term, has_committed };
            if std::mem::replace(&mut self.leadership, leadership) != leadership {
                self.network.note_leadership(leadership);
            }
        }
    }

    fn send(&mut self) {
        for message in self.outbox.drain() {
            count(&self.counters.sent, 1);
            self.network.send(message);
        }
    }

    fn on_durable(&mut self) {
        let released = self.gate.on_durable();
        released.into_iter().for_each(|message| self.outbox.push(message));
        self.step(Input::Persisted { seq: self.gate.durable() });
    }

    fn on_message(&mut self, message: Message) {
        count(&self.counters.received, 1);
        self.step(Input::Message(message));
    }

    fn on_call(&mut self, call: Call<A>) {
        let token = self.next_token;
        let (input, reply_sender) = match call {
            Call::Status(reply_sender) => {
                // The caller may have stopped waiting.
                let _ = reply_sender.send(Status::of(&self.raft));
                return;
            }
            Call::Freeze(reply_sender) => {
                // The caller may have stopped waiting.
                let _ = reply_sender.send(FrozenState::of(&self.raft));
                return;
            }
            Call::Request { request, mode, reply_sender } => {
                (Input::Request { token, request, mode }, reply_sender)
            }
            Call::Instruct { instruction, reply_sender } => {
                (Input::Instruct { token, instruction }, reply_sender)
            }
        };
        // Some requests never get an answer. Now and then remove those whose callers have stopped waiting.
        if token.0.is_multiple_of(1_024) {
            self.reply_senders.retain(|_, reply_sender| !reply_sender.is_closed());
        }
        self.reply_senders.insert(token, reply_sender);
        self.next_token = token.next();
        self.step(input);
    }
}
