//! The consensus protocol for one node: the Raft paper, written as a state machine.
//!
//! This file contains the node's state and its entry point, [`Node::step`], which dispatches each input to a handler.
//! The handlers are grouped by activity, with one file for each:
//!
//! | file | activity |
//! |---|---|
//! | `election` | asking for votes, granting them, winning (Raft §5.2, §5.4.1) |
//! | `leader_replication`, `follower_replication` | the leader's side and the follower's side of AppendEntries (Raft §5.3, §5.4.2) |
//! | `read` | reads without a log entry (thesis §6.4) |
//! | `leader_timer` | heartbeats, and the leader's check that it still leads (thesis §6.2) |
//! | `snapshots_and_compaction` | taking, sending and installing snapshots (Raft §7) |
//! | `reconfiguration` | changes of the membership (thesis §4) |
//! | `leadership_transfer` | handing the leadership over (thesis §3.10) |
//!
//! The remaining files define the data that these activities work on.

mod role_state;
mod election;
mod leader_replication;
mod follower_replication;
mod read;
mod leader_timer;
mod snapshots_and_compaction;
mod reconfiguration;
mod leadership_transfer;
mod progress;
mod lease;
mod configurations;
mod write_queue;
mod election_timer;
mod view;
mod invariants;
mod injected_bugs;

pub use progress::Progress;
pub use view::View;

use crate::config::{Config, StartError};
use crate::durable_state::DurableState;
use crate::effect::{Effects, HardState, Refusal, Send};
use crate::injected_bug::{Bugs, NoBugs};
use crate::input::Input;
use crate::log::Log;
use crate::mark::{Mark, Marks};
use crate::message::{Body, Message, SnapshotId};
use crate::snapshot::Snapshot;
use crate::types::{Instant, LogIndex, NodeId, Term, WriteSeq};
use alloc::boxed::Box;
use configurations::Configurations;
use election_timer::ElectionTimer;
use lease::LeaseGrant;
use progress::TransferReply;
use read::ForwardedReads;
use role_state::State;
use snapshots_and_compaction::{IncomingSnapshot, PendingSnapshot};
use write_queue::WriteQueue;

/// Messages of later terms are dropped, so that there is always a term left to campaign in.
const TERM_MAX: Term = Term(u64::MAX / 2);

/// By how much a single message can raise the term. One that is further ahead is dropped: no cluster holds so many
/// elections while a node is away (one per millisecond for 30 years), so its sender is faulty. A node that followed any
/// term would write it to its disk and spread it. That could leave the whole cluster without a term to campaign in, also
/// after restarts.
const TERM_INCREASE_MAX: u64 = 1 << 40;

/// By how much a message can raise the term after another was dropped. One faulty message just within
/// [`TERM_INCREASE_MAX`] takes the cluster beyond that bound, as seen from a node that was down or is new. That node must
/// not ignore the cluster forever.
const REPEATED_TERM_INCREASE_MAX: u64 = 4 * TERM_INCREASE_MAX;

/// One node of a Raft cluster: a synchronous state machine without clock, randomness or I/O.
///
/// - `commit <= log.last().index`.
/// - The vote, once given in a term, does not change in it.
/// - A leader knows itself as the leader of its term.
///
/// `B` is [`NoBugs`] everywhere but in tests of the simulator: see the module `injected_bug`.
#[derive(Clone, Debug)]
pub struct Node<B: Bugs = NoBugs> {
    config: Config,
    bugs: B,
    hard_state: HardState,
    /// The snapshot that the log continues; `None` while the node is blank. Durable, except right after it was
    /// installed.
    snapshot: Option<Snapshot>,
    /// A snapshot of this node's own state that is being written to the disk.
    pending_snapshot: Option<PendingSnapshot>,
    /// A snapshot that a leader is sending.
    incoming_snapshot: Option<IncomingSnapshot>,
    /// The last snapshot that the layer above could not read.
    unreadable_snapshot: Option<SnapshotId>,
    log: Log,
    configurations: Configurations,
    commit: LogIndex,
    queue: WriteQueue,
    state: State,
    forwarded_reads: ForwardedReads,
    /// Random id of this process start. It tells two starts of a blank node apart.
    incarnation: u64,
    /// The leader of the current term, if it is known.
    leader: Option<NodeId>,
    /// When the leader was last heard.
    leader_heard_at: Instant,
    /// Until when this node must not help to elect another leader.
    lease_grant: LeaseGrant,
    election_timer: ElectionTimer,
    /// Whether a candidate with an older log has asked for this node's vote since it last heard a leader or campaigned.
    blocks_candidate: bool,
    /// Whether a message within [`REPEATED_TERM_INCREASE_MAX`] was dropped since the node last adopted a term.
    heard_far_term: bool,
    /// Only an injected bug sets and reads it.
    takes_itself_for_voter: bool,
    /// Only used by an injected bug.
    slow_followers: Option<Box<injected_bugs::SlowFollowers>>,
    /// The marks that were not taken yet.
    marks: Marks,
}

impl Node<NoBugs> {
    /// Creates a node from its durable state. Use this both for the first start and after every crash.
    ///
    /// # Errors
    /// Fails if the configuration is inconsistent, or if the durable state is invalid.
    pub fn new(config: Config, durable: &DurableState, now: Instant) -> Result<Self, StartError> {
        Self::start(config, durable, now, NoBugs)
    }
}

impl<B: Bugs> Node<B> {
    fn start(config: Config, durable: &DurableState, now: Instant, bugs: B) -> Result<Self, StartError> {
        config.validate()?;
        durable.validate()?;
        let mut election_timer = ElectionTimer::new(config.seed);
        let incarnation = election_timer.random_u64();
        election_timer.reset(now, &config);
        Ok(Self {
            hard_state: durable.hard_state,
            snapshot: durable.snapshot.clone(),
            pending_snapshot: None,
            incoming_snapshot: None,
            unreadable_snapshot: None,
            configurations: Configurations::of(durable.snapshot.as_ref(), &durable.log),
            commit: durable.snapshot.as_ref().map_or(LogIndex::ZERO, |snapshot| snapshot.last.index),
            queue: WriteQueue::new(durable.log.last().index),
            log: durable.log.clone(),
            state: State::Follower,
            forwarded_reads: ForwardedReads::new(incarnation >> 1),
            incarnation,
            leader: None,
            leader_heard_at: now,
            lease_grant: LeaseGrant::at_start(now, config.election_timeout_min),
            election_timer,
            blocks_candidate: false,
            heard_far_term: false,
            takes_itself_for_voter: false,
            slow_followers: None,
            marks: Marks::default(),
            config,
            bugs,
        })
    }

    /// Handles one input, and appends the resulting effects to `effects` for the caller to drain. [`crate::effect`]
    /// describes how to carry them out.
    ///
    /// Any input is accepted in any state, so no peer or client can cause a panic. `now` is the node's own monotonic
    /// clock. If it goes backwards, timeouts are delayed but nothing else is affected.
    ///
    /// # Panics
    /// Panics if [`Input::Persisted`] names a write that was never issued, which indicates a bug in the driver.
    #[inline]
    pub fn step(&mut self, now: Instant, input: Input, effects: &mut Effects) {
        if B::INJECTED {
            return self.step_with_bugs(now, input, effects);
        }
        self.react(now, input, effects);
        self.assert_invariants();
    }

    /// The marks since the last call: see [`crate::mark`].
    #[inline]
    pub(crate) fn take_marks(&mut self) -> Marks {
        core::mem::take(&mut self.marks)
    }

    fn react(&mut self, now: Instant, input: Input, effects: &mut Effects) {
        match input {
            // Time is an input like any other: a leader sends heartbeats, any other node starts an election.
            Input::Timeout => self.on_timeout(now, effects),
            Input::Message(message) => self.on_message(now, message, effects),
            // A write for the log. Only the leader appends; other nodes refuse and name the leader that they know.
            Input::Propose { token, data } => self.on_propose(now, token, data, effects),
            // A read needs no log entry, only proof that no newer leader has committed something this node lacks.
            Input::Read { token, mode } => self.on_read(now, token, mode, effects),
            // The new membership is a log entry, so that all nodes change over at the same place in the log.
            Input::ChangeMembership { token, changes } => {
                self.on_change_membership(now, token, &changes, effects);
            }
            // The leader first brings the chosen voter up to date, then tells it to campaign.
            Input::TransferLeadership { token, to } => self.on_transfer(now, token, to, effects),
            // The leader becomes a follower at once; the next election decides who leads.
            Input::StepDown { token } => self.on_step_down(now, token, effects),
            // What depended on the disk can go on: a candidate's own vote counts, a leader's own entries count.
            Input::Persisted { seq } => self.on_persisted(now, seq, effects),
            // The state up to `index` is encoded. Once it is durable it replaces the beginning of the log.
            Input::SnapshotTaken { index, data } => self.on_snapshot_taken(now, index, data, effects),
            // The layer above has decoded the snapshot that a leader sent. If it is usable, the log restarts behind it.
            Input::SnapshotChecked { id, check } => self.on_snapshot_checked(id, check, effects),
            // The same as an election timeout, whatever the clock says.
            Input::Campaign => self.on_campaign(now, effects),
        }
        self.election_timer.measure_writes(now, &self.queue);
    }

    /// Returns when the next [`Input::Timeout`] is due. Any step may change this.
    #[inline]
    pub fn deadline(&self) -> Instant {
        let State::Leader(leadership) = &self.state else { return self.election_timer.expires_at() };
        let mut deadline = leadership.heartbeat_at;
        if self.config.check_quorum {
            deadline = deadline.min(leadership.quorum_check_at);
        }
        if let Some(transfer) = &leadership.transfer {
            deadline = deadline.min(transfer.deadline);
        }
        deadline
    }

    fn on_timeout(&mut self, now: Instant, effects: &mut Effects) {
        if now < self.deadline() {
            return;
        }
        if matches!(self.state, State::Leader(_)) {
            self.on_leader_timeout(now, effects);
        } else {
            self.on_campaign(now, effects);
        }
    }

    fn on_message(&mut self, now: Instant, message: Message, effects: &mut Effects) {
        if self.apply_term_rules(now, &message, effects) {
            self.on_current_message(now, message, effects);
        }
    }

    /// The rules for terms, which hold for every message before its content matters (Raft §5.1). Returns whether the
    /// content is to be processed.
    fn apply_term_rules(&mut self, now: Instant, message: &Message, effects: &mut Effects) -> bool {
        let Message { from, to, term, ref body } = *message;
        if to != self.config.id || from == self.config.id || !self.believes_term(term) {
            return false;
        }
        if term < self.hard_state.term {
            self.on_older_term(from, body, effects);
            return false;
        }
        if self.hard_state.term < term {
            match body {
                // No node has campaigned in that term yet: the message only asks about it.
                Body::PreVote { .. } | Body::PreVoteReply { granted: true } => {}
                // While this node hears a leader no candidate may depose it, not even by raising the term (thesis
                // §4.2.3).
                Body::RequestVote { transfer: false, .. } if self.protects_leader_from(now, from) => {
                    self.marks.note::<B>(Mark::VoteRequestIgnored);
                    return false;
                }
                _ => self.adopt_term(now, term, effects),
            }
        }
        true
    }

    /// Whether the cluster can be in the term of a message. If not, its sender is faulty.
    fn believes_term(&mut self, term: Term) -> bool {
        let increase = term.0.saturating_sub(self.hard_state.term.0);
        if TERM_MAX < term || REPEATED_TERM_INCREASE_MAX < increase {
            return false;
        }
        increase <= TERM_INCREASE_MAX || core::mem::replace(&mut self.heard_far_term, true)
    }

    fn on_current_message(&mut self, now: Instant, message: Message, effects: &mut Effects) {
        let Message { from, term, body, .. } = message;
        match body {
            // "Would you vote for me?" The answer promises nothing, so a node that was cut off can ask without deposing
            // the leader.
            Body::PreVote { last } => self.on_pre_vote(now, from, term, last, effects),
            // With a majority of such answers an election can be won, so this node starts one.
            Body::PreVoteReply { granted } => self.on_pre_vote_reply(now, from, term, granted, effects),
            // One vote per term, and only for a log that holds everything committed: that makes the leader unique and
            // complete.
            Body::RequestVote { last, transfer } => self.on_request_vote(now, from, last, transfer, effects),
            // A majority of votes makes this candidate the leader of its term.
            Body::VoteReply { granted } => self.on_vote_reply(now, from, granted, effects),
            // The leader of this term speaks: follow it, and take its entries if the logs agree just before them.
            Body::AppendEntries { prev, entries, commit, round } => {
                let append = follower_replication::Append { prev, entries, commit, round };
                self.on_append_entries(now, from, append, effects);
            }
            // The follower says how far its log agrees with this one: send what it lacks, commit what a majority holds.
            Body::AppendReply { round, outcome } => self.on_append_reply(now, from, round, outcome, effects),
            // The leader has compacted away what this node needs next, and sends the state instead of the entries.
            Body::InstallSnapshot(chunk) => self.on_install_snapshot(now, from, *chunk, effects),
            // The follower says how many bytes of the snapshot it has: send the next chunk.
            Body::SnapshotReply { round, snapshot, received, refusal } => {
                let reply = TransferReply { id: snapshot, received, refusal, round };
                self.on_snapshot_reply(now, from, reply, effects);
            }
            // The leader hands over to this node, which campaigns at once, without waiting for its election timeout.
            Body::TimeoutNow => self.on_timeout_now(now, from, effects),
            // A follower has readers, and asks up to which index it must have applied the log before it answers them.
            Body::ReadIndex { id } => self.on_read_index(now, from, id, effects),
            // The leader has confirmed the index: the reads wait until this node has applied the log up to there.
            Body::ReadIndexReply { id, index } => self.on_read_index_reply(id, index, effects),
            // The follower's disk is empty. A new member gets a snapshot; a voter that lost its disk must not be
            // trusted again.
            Body::Blank { incarnation, round } => self.on_blank(from, incarnation, round, effects),
            // Its sender is in a later term, which this node has adopted before it came here. The message says nothing
            // else.
            Body::Stale => {}
        }
    }

    /// A request of an older term is answered, or its sender would never learn that there is a newer one. A reply of an
    /// older term is dropped.
    fn on_older_term(&self, from: NodeId, body: &Body, effects: &mut Effects) {
        match body {
            Body::PreVote { .. }
            | Body::RequestVote { .. }
            | Body::AppendEntries { .. }
            | Body::InstallSnapshot(_)
            | Body::ReadIndex { .. } => self.send(from, WriteSeq::ZERO, Body::Stale, effects),
            Body::PreVoteReply { .. }
            | Body::VoteReply { .. }
            | Body::AppendReply { .. }
            | Body::SnapshotReply { .. }
            | Body::TimeoutNow
            | Body::ReadIndexReply { .. }
            | Body::Stale
            | Body::Blank { .. } => {}
        }
    }

    fn on_persisted(&mut self, now: Instant, seq: WriteSeq, effects: &mut Effects) {
        self.queue.persisted(seq);
        self.adopt_pending_snapshot(now, effects);
        match self.state {
            State::Candidate { .. } => self.count_own_vote(now, effects),
            State::Leader(_) => self.advance_commit(now, effects),
            State::Follower | State::PreCandidate(_) => {}
        }
    }

    /// Moves to a higher term as a follower without a known leader (Raft §5.1).
    fn adopt_term(&mut self, now: Instant, term: Term, effects: &mut Effects) {
        assert!(self.hard_state.term < term, "terms only go up");
        self.heard_far_term = false;
        self.step_down(now, effects);
        self.write_hard_state(HardState { term, vote: None }, effects);
    }

    /// Becomes a follower in the same term, without a known leader. The vote stays: forgetting it here would allow a
    /// second vote in this term.
    fn step_down(&mut self, now: Instant, effects: &mut Effects) {
        self.forget_leader(effects);
        if let State::Leader(leadership) = core::mem::replace(&mut self.state, State::Follower) {
            for read in leadership.reads {
                self.marks.note::<B>(Mark::ReadsAbandoned);
                self.refuse_read(read.reader, Refusal::NotLeader { leader: None }, effects);
            }
            if let Some(transfer) = leadership.transfer {
                transfer.end(effects);
            }
            // A leader has no election timer. That of any other node keeps running.
            self.election_timer.reset(now, &self.config);
        }
    }

    /// From here on no leader is known.
    fn forget_leader(&mut self, effects: &mut Effects) {
        self.leader = None;
        self.refuse_forwarded_reads(effects);
    }

    fn write_hard_state(&mut self, hard_state: HardState, effects: &mut Effects) {
        self.hard_state = hard_state;
        self.queue.write_hard_state(hard_state, effects);
    }

    /// Sends a message of the current term, which leaves once the write `after` is durable.
    fn send(&self, to: NodeId, after: WriteSeq, body: Body, effects: &mut Effects) {
        self.send_in_term(self.hard_state.term, to, after, body, effects);
    }

    fn send_in_term(&self, term: Term, to: NodeId, after: WriteSeq, body: Body, effects: &mut Effects) {
        effects.sends.push(Send { after, message: Message { from: self.config.id, to, term, body } });
    }
}
