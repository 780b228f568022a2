//! A Raft without I/O that stands for a user's library: its state, its inputs and its elections.
//!
//! To stay short, it borrows the simulator's types for ids, entries and the disk. It expects its caller to make the writes of one
//! input durable before it sends that input's messages or passes in the next input.

mod replication;
mod reads;
mod reconfiguration;

use seaworthy_sim::prelude::{Instant, NodeId, Role, Term};
use seaworthy_sim::raft_state::{Bytes, EntryId, LogIndex, Membership};
use seaworthy_sim::replica::disk_content::{Disk, Entry, HardState, Snapshot, Write};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

#[derive(Clone, Debug)]
pub struct Message {
    pub from: NodeId,
    pub term: Term,
    pub body: Body,
}

#[derive(Clone, Debug)]
pub enum Body {
    RequestVote { last: EntryId },
    Vote { granted: bool },
    Append { previous: EntryId, entries: Vec<Entry>, commit: LogIndex },
    Accepted { matched: LogIndex },
    Rejected { next: LogIndex },
    Probe { round: u64 },
    Probed { round: u64 },
    Snapshot(Snapshot),
    Installed { matched: LogIndex },
    TakeOver,
}

/// What the caller must do, in this order.
pub enum Output {
    Write(Write),
    Send(NodeId, Message),
    /// Answer this read once `index` is applied.
    ReadConfirmed {
        id: u64,
        index: LogIndex,
    },
    /// This node cannot confirm the read, because it does not lead, or no longer does.
    ReadRefused {
        id: u64,
    },
    /// Replace the state machine with this snapshot.
    Restore(Snapshot),
}

pub struct Config {
    pub id: NodeId,
    pub heartbeat_interval: Duration,
    pub election_timeout: std::ops::Range<Duration>,
    pub max_batch_entries: u64,
    /// For the random election timeouts.
    pub seed: u64,
    pub bugs: Bugs,
}

/// Deliberate mistakes, which show that the glue does not hide them.
pub struct Bugs {
    /// A new leader confirms reads at its commit index, which may be behind that of the previous leader.
    pub reads_before_commit: bool,
    /// A reply to a probe counts even if it comes from an earlier term.
    pub old_round_confirms: bool,
    /// A follower replaces a conflicting entry without writing it.
    pub replaces_in_memory: bool,
    /// A leader waits forever for its successor.
    pub transfer_never_ends: bool,
}

/// What a leader knows about a follower.
pub struct Progress {
    pub matched: LogIndex,
    pub next: LogIndex,
    /// The latest round of probes that it has answered.
    round: u64,
}

/// One node.
pub struct Raft {
    /// The caller sets it before each input.
    pub now: Instant,
    /// The result of all writes so far. It always has a snapshot, which at first only names the founders.
    pub disk: Disk,
    pub role: Role,
    pub leader: Option<NodeId>,
    pub commit: LogIndex,
    /// The last configuration in the log, and the index of its entry, which is 0 if the snapshot covers it.
    pub members: Membership,
    pub members_index: LogIndex,
    /// Empty unless this node leads.
    pub followers: BTreeMap<NodeId, Progress>,
    /// When to call [`Raft::on_timeout`].
    pub deadline: Instant,
    pub outputs: Vec<Output>,
    votes: BTreeSet<NodeId>,
    /// Whether it has refused a candidate with an older log, since it last campaigned or heard a leader.
    blocks_candidate: bool,
    /// The index of the no-op with which this leader began its term.
    term_start: LogIndex,
    /// The number of the last round of probes in this term.
    round: u64,
    reads: VecDeque<reads::PendingRead>,
    /// The successor in a leadership transfer, and when to give up on it.
    transfer: Option<(NodeId, Instant)>,
    config: Config,
}

impl Raft {
    pub fn new(config: Config, disk: Disk, now: Instant) -> Self {
        let mut raft = Self {
            now,
            role: Role::Follower,
            leader: None,
            commit: disk.base().index,
            disk,
            members: Membership::default(),
            members_index: LogIndex::ZERO,
            followers: BTreeMap::new(),
            deadline: now,
            outputs: Vec::new(),
            votes: BTreeSet::new(),
            blocks_candidate: false,
            term_start: LogIndex::ZERO,
            round: 0,
            reads: VecDeque::new(),
            transfer: None,
            config,
        };
        raft.use_last_configuration();
        raft.restart_election_timer();
        raft
    }

    pub fn term(&self) -> Term {
        self.disk.hard_state().term
    }

    pub fn on_timeout(&mut self) {
        if self.role != Role::Leader {
            return self.campaign();
        }
        self.deadline = self.now + self.config.heartbeat_interval;
        self.end_overdue_transfer();
        self.replicate_to_all();
        self.probe();
    }

    pub fn on_message(&mut self, Message { from, term, body }: Message) {
        if self.term() < term {
            self.store_vote(term, None);
            self.follow(None);
        }
        let is_old = term < self.term();
        if !is_old && matches!(body, Body::Append { .. } | Body::Snapshot(_) | Body::Probe { .. }) {
            self.follow(Some(from));
            self.blocks_candidate = false;
            self.restart_election_timer();
        }
        match body {
            // The reply to an old request tells its sender the current term.
            Body::RequestVote { .. } if is_old => self.send(from, Body::Vote { granted: false }),
            Body::Append { .. } | Body::Snapshot(_) if is_old => {
                self.send(from, Body::Rejected { next: LogIndex::ZERO });
            }
            Body::Probed { round } if !is_old || self.config.bugs.old_round_confirms => {
                self.on_probed(from, round)
            }
            _ if is_old => {}
            Body::RequestVote { last } => self.on_request_vote(from, last),
            Body::Vote { granted: true } => self.on_vote(from),
            Body::Vote { granted: false } | Body::Probed { .. } => {}
            Body::Append { previous, entries, commit } => {
                let reply = self.on_append(previous, entries, commit);
                self.send(from, reply);
            }
            Body::Accepted { matched } | Body::Installed { matched } => self.on_accepted(from, matched),
            Body::Rejected { next } => self.on_rejected(from, next),
            Body::Probe { round } => self.send(from, Body::Probed { round }),
            Body::Snapshot(snapshot) => self.on_snapshot(from, snapshot),
            Body::TakeOver => self.campaign(),
        }
    }

    /// Starts an election, unless this node leads or must not.
    pub fn campaign(&mut self) {
        if self.role == Role::Leader {
            return;
        }
        self.restart_election_timer();
        if !self.may_campaign() {
            return;
        }
        self.store_vote(Term(self.term().0 + 1), Some(self.config.id));
        self.role = Role::Candidate;
        self.blocks_candidate = false;
        self.leader = None;
        self.votes.clear();
        for voter in self.voters().to_vec() {
            if voter != self.config.id {
                self.send(voter, Body::RequestVote { last: self.disk.last() });
            }
        }
        self.on_vote(self.config.id);
    }

    fn on_request_vote(&mut self, candidate: NodeId, last: EntryId) {
        self.blocks_candidate |= last < self.disk.last();
        let granted =
            self.disk.last() <= last && self.disk.hard_state().vote.is_none_or(|vote| vote == candidate);
        if granted {
            self.store_vote(self.term(), Some(candidate));
            self.restart_election_timer();
        }
        self.send(candidate, Body::Vote { granted });
    }

    fn on_vote(&mut self, voter: NodeId) {
        self.votes.insert(voter);
        if self.role != Role::Candidate || !self.majority_value(|voter| self.votes.contains(&voter)) {
            return;
        }
        self.role = Role::Leader;
        self.leader = Some(self.config.id);
        self.deadline = self.now + self.config.heartbeat_interval;
        self.round = 0;
        self.term_start = self.disk.last().index.next();
        self.append(Bytes::default(), None);
    }

    fn follow(&mut self, leader: Option<NodeId>) {
        if self.role == Role::Leader {
            self.restart_election_timer();
        }
        self.role = Role::Follower;
        self.leader = leader;
        self.followers.clear();
        self.refuse_reads();
        self.transfer = None;
    }

    fn restart_election_timer(&mut self) {
        // A linear congruential generator, whose high bits are the most random.
        self.config.seed = self.config.seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        let timeout = &self.config.election_timeout;
        let thousandths = (self.config.seed >> 32) as u32 % 1_000;
        self.deadline = self.now + timeout.start + (timeout.end - timeout.start) * thousandths / 1_000;
    }

    fn voters(&self) -> &[NodeId] {
        self.members.voters.incoming.voters()
    }

    /// The highest value that a majority of the voters has reached.
    fn majority_value<T: Ord + Copy>(&self, value_of: impl Fn(NodeId) -> T) -> T {
        let mut values = Vec::from_iter(self.voters().iter().copied().map(value_of));
        values.sort_unstable();
        values[(values.len() - 1) / 2]
    }

    fn store_vote(&mut self, term: Term, vote: Option<NodeId>) {
        self.write(Write::HardState(HardState { term, vote, commit: LogIndex::ZERO }));
    }

    fn write(&mut self, write: Write) {
        self.disk.write(write.clone());
        self.outputs.push(Output::Write(write));
        self.use_last_configuration();
    }

    fn send(&mut self, to: NodeId, body: Body) {
        self.outputs.push(Output::Send(to, Message { from: self.config.id, term: self.term(), body }));
    }
}
