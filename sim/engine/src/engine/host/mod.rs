//! The simulated machine of one node: its clock, its program and its storage.

pub mod clock;
pub mod cpu;
pub mod storage;

pub use crate::base::cluster::node_sets::position;
use crate::base::cluster::version::Version;
use crate::base::collections::sorted_map::SortedMap;
use crate::base::history::ClientId;
use crate::base::observation::{EntryFact, LogFacts, View};
use crate::base::time::Time;
use crate::checking::Statement;
use crate::engine::duration_sampler::Sampler;
use crate::engine::event::Event;
use crate::engine::host::clock::Clock;
use crate::engine::host::cpu::Cpu;
use crate::engine::host::storage::Disk;
use crate::interface::replica::{Replica, ReplyOf, WriteFacts};
use crate::scenarios::model::Scenario;
use seaworthy_core::types::{LogIndex, NodeId, SessionId, Token, WriteSeq};
use std::collections::VecDeque;

/// The machine on which a node runs. It stays when the node crashes and restarts.
pub struct Host<R: Replica> {
    pub id: NodeId,
    /// `None` while the node is down.
    pub replica: Option<R>,
    pub has_power: bool,
    /// Whether the node has been asked to stop.
    pub is_stopping: bool,
    /// Whether a restart is waiting for the node to stop.
    pub is_awaited: bool,
    /// Whether this is one of the limited number of hosts that may lose power.
    pub(crate) loses_power: bool,
    /// Whether a server's disk has failed a sync, filled up or been damaged since it was last blank.
    pub has_had_disk_fault: bool,
    /// Whether the node is frozen, so that arriving events wait in `backlog`.
    pub paused: bool,
    /// The number of pauses that have begun.
    pub pauses: u32,
    /// Whether the node will crash in the middle of its next step that has effects.
    pub crash_mid_step: bool,
    /// Events that arrived during a pause and are not handled yet, in order.
    pub backlog: VecDeque<Event<R>>,
    pub disk: Disk<R>,
    /// Whether the node is a Raft founder whose first disk had no snapshot. Until that disk is lost, it counts as
    /// having a snapshot of the empty log.
    pub(crate) implies_snapshot: bool,
    /// When the current or the latest sync ends.
    pub(crate) sync_due: Time,
    /// Whether its syncs end only when the timeline says so.
    pub(crate) holds_syncs: bool,
    pub(crate) cpu: Cpu,
    /// When the node finishes its latest step. What arrives meanwhile waits in `backlog`, and the effects of the
    /// step follow at its end.
    pub(crate) busy_until: Time,
    pub clock: Clock,
    pub(crate) timer: Timer,
    /// Messages whose write is not durable yet, oldest first.
    pub(crate) held: Vec<HeldMessage<R::Message>>,
    /// The facts that the node has stated whose write isn't durable yet, with their keys.
    pub(crate) held_facts: VecDeque<(WriteSeq, String, Statement)>,
    /// Replies that wait for a blocking sync.
    pub(crate) held_replies: Vec<(Token, ReplyOf<R>)>,
    /// The node's last log index when it last became leader. Later entries are from its own term.
    pub(crate) log_end_when_elected: LogIndex,
    /// The sequence number of that election within the run.
    pub(crate) election: u64,
    /// When the node last became a candidate.
    pub(crate) campaigned_at: Option<Time>,
    /// The replica's state after its last step.
    pub(crate) view: View,
    /// The requests that the replica has not answered yet.
    pub(crate) pending_requests: SortedMap<Token, PendingRequest>,
    /// The number of background tasks that the node is running.
    pub(crate) background_work: usize,
    /// The number of starts of the node.
    pub incarnation: u32,
    /// The version that the node will run after its next start.
    pub next_version: Version,
    /// Whether the disk has ever lost durable data, so that the node can't count as a member under its id.
    pub(crate) wiped: bool,
    /// Whether the node is down for good, because it was shut down after its removal or its disk was refused.
    pub shut_down: bool,
    pub standing: Standing,
    /// Whether the program has exited with 0 and won't start again, because it is a job or its restart policy says so.
    pub has_finished: bool,
    /// Whether the node's first start waits for other nodes.
    pub awaits_others: bool,
}

/// Whether a server's node belongs to its cluster. Other kinds of node show their membership in their own state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    Member,
    /// The node is joining or being removed, and may exit in the meantime.
    Changing,
    /// The node has a blank disk, and stays down until the operator adds it.
    Outside,
}

/// A request of a client that has no reply yet.
#[derive(Clone, Copy, Debug)]
pub struct PendingRequest {
    pub client: ClientId,
    /// The session and the sequence number of the request.
    pub id: (SessionId, u64),
    pub is_write: bool,
}

/// A node's timer. If the deadline moves to a later time, the timer stays as it is: it fires too early once, and is then
/// armed again.
#[derive(Clone, Copy, Debug, Default)]
pub struct Timer {
    armed: Option<Time>,
    timer_id: u32,
}

impl<R: Replica> Host<R> {
    /// Whether new events must wait: the node is frozen or busy, or older events are still waiting.
    #[inline]
    pub(crate) fn queues_events(&self, now: Time) -> bool {
        now < self.busy_until || self.has_waiting_events()
    }

    /// Whether the node is frozen, or events are waiting that arrived while it was frozen or busy.
    pub(crate) fn has_waiting_events(&self) -> bool {
        self.paused || !self.backlog.is_empty()
    }

    /// Whether a crash would change anything: the host of a server can lose power after its process has ended.
    pub(crate) fn can_crash(&self) -> bool {
        let is_server = self.disk.holds_only_faults;
        self.replica.is_some() || (is_server && self.has_power)
    }

    /// Whether the node is down, and isn't meant to stay down.
    pub fn can_start(&self) -> bool {
        self.replica.is_none() && !self.has_finished && !self.shut_down && self.standing != Standing::Outside
    }

    /// Whether the node can no longer be a member under its id. A server loses its disk only if it claims to survive that.
    pub(crate) fn is_unusable(&self) -> bool {
        let is_server = self.disk.holds_only_faults;
        (self.wiped && !is_server) || self.shut_down
    }

    /// The node's log, including the entries that are not durable yet.
    pub(crate) fn log(&self) -> Vec<EntryFact> {
        let disk = &self.disk;
        let mut log = LogFacts::default();
        R::describe_durable(disk.durable(), &mut log);
        let mut written = LogFacts::default();
        for write in disk.pending() {
            written.clear();
            match R::describe_write(write, &mut written) {
                WriteFacts::HardState(_) | WriteFacts::Other => {}
                WriteFacts::Truncate { after } => log.entries.retain(|entry| entry.id.index <= after),
                WriteFacts::Append => {
                    log.entries.retain(|entry| entry.id.index < written.entries[0].id.index);
                    log.entries.append(&mut written.entries);
                }
                WriteFacts::Snapshot { snapshot, compacted } => {
                    if log.entries.iter().any(|entry| entry.id == snapshot.last) {
                        log.entries.retain(|entry| compacted < entry.id.index);
                    } else {
                        log.entries.clear();
                    }
                }
            }
        }
        log.entries
    }

    /// Stops the replica, and returns it. The disk keeps its content, and faults that were to happen in the next step are cancelled.
    pub fn go_down(&mut self) -> Option<R> {
        self.is_stopping = false;
        self.is_awaited = false;
        self.busy_until = Time::ZERO;
        self.paused = false;
        self.crash_mid_step = false;
        self.holds_syncs = false;
        self.disk.disarm();
        self.timer.disarm();
        self.held.clear();
        self.held_facts.clear();
        self.held_replies.clear();
        self.pending_requests.clear();
        self.background_work = 0;
        self.replica.take()
    }
}

/// A message that waits until a write is durable.
pub(crate) struct HeldMessage<M> {
    pub(crate) after: WriteSeq,
    pub(crate) since: Time,
    pub(crate) to: NodeId,
    pub(crate) message: M,
}

impl Timer {
    /// Makes the timer fire at `at` or earlier. Returns the id for the event to schedule; `None` if the timer is
    /// already armed early enough.
    #[inline]
    pub fn arm(&mut self, at: Time) -> Option<u32> {
        if self.armed.is_some_and(|armed| armed <= at) {
            return None;
        }
        self.armed = Some(at);
        self.timer_id += 1;
        Some(self.timer_id)
    }

    /// Disarms the timer if `timer_id` is its newest id. Returns whether it was armed with that id.
    pub fn fire(&mut self, timer_id: u32) -> bool {
        let is_current = self.armed.is_some() && timer_id == self.timer_id;
        if is_current {
            self.armed = None;
        }
        is_current
    }

    pub(crate) fn disarm(&mut self) {
        self.armed = None;
    }
}

/// How long the syncs of a node take without faults.
pub(crate) fn base_sync(scenario: &Scenario, node: NodeId) -> Sampler {
    let own = scenario.disk.nodes.iter().find(|disk| disk.node == node.get());
    Sampler::from(own.map_or(&scenario.disk.sync, |disk| &disk.sync))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timer_is_armed_again_only_when_the_deadline_moves_earlier() {
        let mut timer = Timer::default();
        let first = timer.arm(Time(10)).expect("not armed");
        assert_eq!(timer.arm(Time(20)), None);
        let second = timer.arm(Time(5)).expect("earlier");
        assert!(!timer.fire(first));
        assert!(timer.fire(second));
        assert!(!timer.fire(second));
        assert!(timer.arm(Time(20)).is_some());
    }

    #[test]
    fn a_disarmed_timer_never_fires() {
        let mut timer = Timer::default();
        let timer_id = timer.arm(Time(10)).expect("not armed");
        timer.disarm();
        assert!(!timer.fire(timer_id));
        let later = timer.arm(Time(20)).expect("not armed");
        assert!(!timer.fire(timer_id) && timer.fire(later));
    }
}
