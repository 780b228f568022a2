//! The state of a Raft node, and the dispatch of its inputs. Each activity of the protocol is in its own file.

mod election;
mod replication;
mod following;
mod durability;
mod reads;
mod snapshots;
mod membership;
mod transfer;
mod leadership;
mod settings;

use crate::message::{Body, Message};
use crate::mistake::Mistake;
use durability::Durability;
use leadership::Leadership;
use membership::Configurations;
use reads::ForwardedReads;
use seaworthy_sim::prelude::{Boot, Instant, NodeId, Refusal, Role, Term, View, WriteSeq};
use seaworthy_sim::raft_state::{Bytes, EntryId, FollowerView, LogIndex};
use seaworthy_sim::replica::disk_content::{Disk, Entry, HardState, Snapshot, Write};
use seaworthy_sim::replica::kv_service::Consensus;
use settings::Settings;
use snapshots::PartialSnapshot;
use std::collections::BTreeSet;

/// A Raft node without I/O. Call [`Raft::set_time`], pass one input, and then carry out [`Raft::outputs`] in order.
pub(crate) struct Raft {
    id: NodeId,
    settings: Settings,
    mistakes: Vec<Mistake>,
    now: Instant,
    /// The result of all writes, including those that are not durable yet.
    log: Disk,
    term: Term,
    vote: Option<NodeId>,
    commit: LogIndex,
    configurations: Configurations,
    state: State,
    leader: Option<NodeId>,
    leader_heard_at: Instant,
    /// Whether a candidate with an older log has asked for a vote, since this node last campaigned or heard a leader.
    blocks_candidate: bool,
    /// The next heartbeat of a leader, or the election timeout of any other node.
    deadline: Instant,
    last_write: WriteSeq,
    durable_write: WriteSeq,
    /// The last write of the term and the vote.
    vote_write: WriteSeq,
    durability: Durability,
    forwarded_reads: ForwardedReads,
    /// The state of the last term of office. Only a mistake keeps it.
    last_leadership: Option<Leadership>,
    partial_snapshot: Option<PartialSnapshot>,
    outputs: Vec<Output>,
}

enum State {
    Follower,
    /// The node asks whether it could win an election (thesis §9.6).
    Polling {
        approvals: BTreeSet<NodeId>,
    },
    Candidate {
        votes: BTreeSet<NodeId>,
    },
    Leader(Leadership),
}

/// Something that the caller must do for the node.
pub(crate) enum Output {
    Write(Write),
    /// Send the message once all earlier writes are durable.
    Send(NodeId, Message),
    SendNow(NodeId, Message),
    /// Replace the state of the service.
    Restore(Snapshot),
    /// The read may be answered once `index` is applied.
    ConfirmRead {
        context: Vec<u8>,
        index: LogIndex,
    },
}

impl Raft {
    /// Starts from a disk that holds a snapshot. `last_write` is the last write that the caller queued during the start.
    pub(crate) fn new(boot: &Boot<'_>, now: Instant, log: Disk, last_write: WriteSeq) -> Self {
        let mistakes = Mistake::injected(boot);
        let HardState { term, vote, commit } = log.hard_state();
        let mut configurations = Configurations::load(&log);
        if mistakes.contains(&Mistake::RestartSkipsJoint) {
            configurations.skip_joint(&log);
        }
        // The seed differs at each start, so a late reply to an earlier incarnation matches no read.
        let first_read_id = if mistakes.contains(&Mistake::ReadIdsRestart) { 0 } else { boot.config.seed };
        let mut raft = Self {
            id: boot.config.id,
            settings: Settings::new(boot),
            mistakes,
            now,
            durability: Durability::new(log.last().index),
            log,
            term,
            vote,
            commit,
            configurations,
            state: State::Follower,
            leader: None,
            leader_heard_at: now,
            blocks_candidate: false,
            deadline: now,
            last_write,
            durable_write: WriteSeq::ZERO,
            vote_write: WriteSeq::ZERO,
            forwarded_reads: ForwardedReads::starting_at(first_read_id),
            last_leadership: None,
            partial_snapshot: None,
            outputs: Vec::new(),
        };
        raft.restart_election_timer();
        raft
    }

    pub(crate) fn set_time(&mut self, now: Instant) {
        self.now = now;
    }

    pub(crate) fn on_message(&mut self, message: Message) {
        let Message { from, term, body } = message;
        match body {
            Body::Poll { last } => return self.on_poll(from, term, last),
            Body::PollReply { granted: true } => return self.on_approval(from, term),
            Body::RequestVote { cause, .. } if self.protects_leader(cause) => return,
            Body::Chunk(ref chunk)
                if term < self.term
                    && self.makes(Mistake::OutdatedChunkContinues)
                    && self.expects_chunk(chunk) => {}
            _ if term < self.term => return self.on_outdated_message(from, &body),
            _ if self.term < term => self.enter_term(term),
            _ => {}
        }
        if matches!(body, Body::Append { .. } | Body::Heartbeat { .. } | Body::Chunk(_)) {
            self.follow(from);
        }
        match body {
            Body::Poll { .. } | Body::PollReply { .. } | Body::Vote { granted: false } => {}
            Body::RequestVote { last, cause } => self.on_vote_request(from, last, cause),
            Body::Vote { granted: true } => self.on_vote(from),
            Body::Append { previous, entries, commit } => self.on_append(from, previous, entries, commit),
            Body::Accepted { matched } => self.on_accepted(from, matched),
            Body::Rejected { previous, hint } => self.on_rejected(from, previous, hint),
            Body::Heartbeat { round, commit } => self.on_heartbeat(from, round, commit),
            Body::HeartbeatReply { round } => self.on_heartbeat_reply(from, round),
            Body::Chunk(chunk) => self.on_chunk(from, *chunk),
            Body::ChunkReply { last, received } => self.on_chunk_reply(from, last, received),
            Body::TimeoutNow => self.on_timeout_now(),
            Body::ReadIndex { id } => self.on_read_index(from, id),
            Body::ReadIndexReply { id, index } => self.on_read_index_reply(id, index),
        }
    }

    /// Tells an outdated leader or candidate the current term.
    fn on_outdated_message(&mut self, from: NodeId, body: &Body) {
        match *body {
            Body::Accepted { matched }
                if self.makes(Mistake::OutdatedAckCompletesSnapshot)
                    && self.outgoing_snapshot_end(from) == Some(matched) =>
            {
                self.on_accepted(from, matched);
            }
            Body::RequestVote { .. } => self.send_now(from, Body::Vote { granted: false }),
            Body::Heartbeat { round, .. } => {
                // The sender may lead the current term too, and its rounds start again in each term.
                let round = if self.makes(Mistake::OutdatedRoundEchoed) { round } else { 0 };
                self.send_now(from, Body::HeartbeatReply { round });
            }
            _ => {}
        }
    }

    pub(crate) fn on_timeout(&mut self) {
        if self.now < self.deadline {
            return;
        }
        if self.is_leader() {
            self.on_heartbeat_timeout();
        } else if self.is_vote_pending() {
            // Another election would only queue a further write behind the slow one.
            self.restart_election_timer();
        } else {
            self.seek_election();
        }
    }

    pub(crate) fn on_persisted(&mut self, seq: WriteSeq) {
        let was_vote_pending = self.is_vote_pending();
        self.durable_write = seq;
        self.durability.on_persisted(seq);
        if self.is_leader() {
            self.advance_commit();
        } else if was_vote_pending && self.vote_write <= seq {
            // The election only starts now, because its messages have waited for this write.
            self.restart_election_timer();
            self.count_votes();
        }
    }

    pub(crate) fn outputs(&mut self) -> impl Iterator<Item = Output> {
        self.outputs.drain(..)
    }

    pub(crate) fn deadline(&self) -> Instant {
        self.deadline
    }

    pub(crate) fn is_leader(&self) -> bool {
        matches!(self.state, State::Leader(_))
    }

    pub(crate) fn known_leader(&self) -> Option<NodeId> {
        self.leader
    }

    pub(crate) fn committed_after(&self, applied: LogIndex) -> &[Entry] {
        self.log.entries(applied.next(), self.commit.next())
    }

    /// Shows the state of the protocol to the checkers.
    pub(crate) fn show(&self, view: &mut View) {
        view.term = self.term;
        view.vote = self.vote;
        view.leader = self.leader;
        view.commit = self.commit;
        view.last = self.log.last();
        view.snapshot = Some(self.snapshot().last);
        view.show_membership(self.members());
        view.membership_index = self.configurations.latest.index;
        view.followers.clear();
        view.role = match &self.state {
            State::Follower => Role::Follower,
            State::Polling { .. } => Role::PreCandidate,
            State::Candidate { .. } => Role::Candidate,
            State::Leader(leadership) => {
                view.followers.extend(leadership.followers.iter().map(|(node, progress)| FollowerView {
                    node: *node,
                    matched: progress.matched,
                    next: progress.next,
                    given_up: false,
                }));
                Role::Leader
            }
        };
    }

    fn makes(&self, mistake: Mistake) -> bool {
        self.mistakes.contains(&mistake)
    }

    fn is_vote_pending(&self) -> bool {
        self.vote.is_some() && self.durable_write < self.vote_write
    }

    fn not_leader(&self) -> Refusal {
        Refusal::NotLeader { leader: self.leader }
    }

    fn snapshot(&self) -> &Snapshot {
        self.log.snapshot().expect("even a new member starts with a snapshot of the empty log")
    }

    /// The last entry up to `limit.index` whose term is at most `limit.term`. The search ends at a compacted entry.
    fn last_entry_within(&self, limit: EntryId) -> LogIndex {
        let mut index = limit.index.min(self.log.last().index);
        while self.log.term(index).is_some_and(|term| limit.term < term) && LogIndex::ZERO < index {
            index = index.previous();
        }
        index
    }

    fn write(&mut self, write: Write) {
        self.log.write(write.clone());
        self.last_write = self.last_write.next();
        self.outputs.push(Output::Write(write));
    }

    fn send(&mut self, to: NodeId, body: Body) {
        self.outputs.push(Output::Send(to, Message { from: self.id, term: self.term, body }));
    }

    fn send_now(&mut self, to: NodeId, body: Body) {
        self.send_in_term(to, self.term, body);
    }

    fn send_in_term(&mut self, to: NodeId, term: Term, body: Body) {
        self.outputs.push(Output::SendNow(to, Message { from: self.id, term, body }));
    }
}

impl Consensus for Raft {
    fn leads(&self) -> bool {
        self.is_leader()
    }

    fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    fn has_committed_in_own_term(&self) -> bool {
        self.log.term(self.commit) == Some(self.term)
    }

    fn propose(&mut self, data: Bytes) -> Option<EntryId> {
        // The target of a transfer could never catch up with a log that keeps growing.
        (!self.is_transferring()).then(|| self.append_as_leader(data, None))
    }

    fn read_index(&mut self, context: Vec<u8>) {
        self.start_read(context);
    }
}
