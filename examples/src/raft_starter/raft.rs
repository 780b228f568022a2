//! A small Raft without I/O: elections and log replication, as in Figure 2 of the paper. It has a bug.
//!
//! It never touches a clock, disk, network or simulator. The caller passes in the time and each input, and runs the
//! resulting [`Output`]s in order.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The number of a node.
pub type Id = u64;

/// An entry of the log. Its index is its position, counted from 1.
#[derive(Clone, Debug)]
pub struct Entry<C> {
    pub term: u64,
    /// `None` for the entry that a leader appends at the start of its term.
    pub command: Option<C>,
}

/// The term and the index of an entry. Comparing two of them compares the terms first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    pub term: u64,
    pub index: usize,
}

#[derive(Clone, Debug)]
pub struct Message<C> {
    pub from: Id,
    pub term: u64,
    pub body: Body<C>,
}

#[derive(Clone, Debug)]
pub enum Body<C> {
    RequestVote {
        last: Position,
    },
    Vote {
        granted: bool,
    },
    Append {
        previous: Position,
        entries: Vec<Entry<C>>,
        commit: usize,
    },
    /// The follower's log agrees with the leader's up to this index.
    Accepted {
        matched: usize,
    },
    /// The leader should continue from this index.
    Rejected {
        next: usize,
    },
}

/// A change of the durable state.
#[derive(Clone, Debug)]
pub enum Record<C> {
    Vote {
        term: u64,
        vote: Option<Id>,
    },
    /// Replaces the log from this index on.
    Entry {
        index: usize,
        entry: Entry<C>,
    },
}

/// What a node keeps across a crash.
#[derive(Clone, Debug)]
pub struct Durable<C> {
    pub term: u64,
    pub vote: Option<Id>,
    pub log: Vec<Entry<C>>,
}

impl<C> Default for Durable<C> {
    fn default() -> Self {
        Self { term: 0, vote: None, log: Vec::new() }
    }
}

impl<C> Durable<C> {
    pub fn apply(&mut self, record: Record<C>) {
        match record {
            Record::Vote { term, vote } => {
                self.term = term;
                self.vote = vote;
            }
            Record::Entry { index, entry } => {
                self.log.truncate(index - 1);
                self.log.push(entry);
            }
        }
    }
}

/// What the caller must do.
pub enum Output<C> {
    /// Write this to the disk, and then call [`Raft::on_durable`].
    Write(Record<C>),
    /// Send this once all writes before it are durable.
    Send(Id, Message<C>),
    /// Send this at once. A leader need not wait for its own disk (thesis §10.2.1).
    SendNow(Id, Message<C>),
}

pub enum Role {
    Follower,
    Candidate { votes: BTreeSet<Id> },
    Leader { followers: BTreeMap<Id, Progress> },
}

/// What a leader knows about a follower's log.
pub struct Progress {
    /// The last index that is known to agree.
    pub matched: usize,
    /// The next index to send.
    pub next: usize,
}

pub struct Config {
    pub id: Id,
    /// All other nodes. There must be at least one.
    pub peers: Vec<Id>,
    pub heartbeat_interval: Duration,
    pub election_timeout: std::ops::Range<Duration>,
    /// The maximum number of entries per message.
    pub max_batch_entries: usize,
    /// For the random election timeouts.
    pub seed: u64,
}

/// One node, with commands `C`. Times are measured from any fixed moment.
pub struct Raft<C> {
    pub state: Durable<C>,
    pub role: Role,
    pub leader: Option<Id>,
    /// The entries up to this index may be applied.
    pub commit: usize,
    /// When to call [`Raft::on_timeout`].
    pub deadline: Duration,
    pub outputs: Vec<Output<C>>,
    /// The number of writes that are not durable yet.
    pending_writes: usize,
    config: Config,
}

impl<C: Clone> Raft<C> {
    pub fn new(config: Config, state: Durable<C>, now: Duration) -> Self {
        let role = Role::Follower;
        let outputs = Vec::new();
        let mut raft =
            Self { state, role, leader: None, commit: 0, deadline: now, outputs, pending_writes: 0, config };
        raft.restart_election_timer(now);
        raft
    }

    /// Appends a command to the log. A node that is not the leader refuses, and names the leader if it knows one.
    pub fn propose(&mut self, command: C) -> Result<(), Option<Id>> {
        let Role::Leader { .. } = self.role else { return Err(self.leader) };
        self.append(Some(command));
        Ok(())
    }

    pub fn on_timeout(&mut self, now: Duration) {
        let Role::Leader { .. } = self.role else { return self.campaign(now) };
        self.deadline = now + self.config.heartbeat_interval;
        self.replicate_to_all();
    }

    /// Called when the next `writes` writes have become durable.
    pub fn on_durable(&mut self, writes: usize) {
        self.pending_writes -= writes;
        self.advance_commit();
    }

    pub fn on_message(&mut self, now: Duration, Message { from, term, body }: Message<C>) {
        if self.state.term < term {
            if let Role::Leader { .. } = self.role {
                self.restart_election_timer(now);
            }
            self.write(Record::Vote { term, vote: None });
            self.role = Role::Follower;
            self.leader = None;
        }
        // The reply to an old request tells its sender the current term.
        match body {
            Body::RequestVote { .. } if term < self.state.term => {
                self.send(from, Body::Vote { granted: false })
            }
            Body::Append { .. } if term < self.state.term => {
                self.send(from, Body::Rejected { next: usize::MAX })
            }
            _ if term < self.state.term => {}
            Body::RequestVote { last } => self.on_request_vote(now, from, last),
            Body::Vote { granted: true } => self.on_vote(now, from),
            Body::Vote { granted: false } => {}
            Body::Append { previous, entries, commit } => {
                self.role = Role::Follower;
                self.leader = Some(from);
                self.restart_election_timer(now);
                let reply = self.on_append(previous, entries, commit);
                self.send(from, reply);
            }
            Body::Accepted { matched } => self.on_accepted(from, matched),
            Body::Rejected { next } => self.on_rejected(from, next),
        }
    }

    // Elections (§5.2).

    /// Starts an election, unless this node is the leader.
    pub fn campaign(&mut self, now: Duration) {
        if let Role::Leader { .. } = self.role {
            return;
        }
        self.restart_election_timer(now);
        self.write(Record::Vote { term: self.state.term + 1, vote: Some(self.config.id) });
        self.role = Role::Candidate { votes: BTreeSet::from([self.config.id]) };
        self.leader = None;
        for peer in self.config.peers.clone() {
            self.send(peer, Body::RequestVote { last: self.last() });
        }
    }

    fn on_request_vote(&mut self, now: Duration, candidate: Id, last: Position) {
        // The bug: a longer log need not be more up to date (§5.4.1). It must be `last >= self.last()`.
        let is_up_to_date = last.index >= self.last().index;
        let granted = is_up_to_date && self.state.vote.is_none_or(|vote| vote == candidate);
        if granted {
            self.write(Record::Vote { term: self.state.term, vote: Some(candidate) });
            self.restart_election_timer(now);
        }
        self.send(candidate, Body::Vote { granted });
    }

    fn on_vote(&mut self, now: Duration, voter: Id) {
        let Role::Candidate { votes } = &mut self.role else { return };
        votes.insert(voter);
        if votes.len() < self.majority() {
            return;
        }
        let next = self.state.log.len() + 1;
        let followers = self.config.peers.iter().map(|peer| (*peer, Progress { matched: 0, next })).collect();
        self.role = Role::Leader { followers };
        self.leader = Some(self.config.id);
        self.deadline = now + self.config.heartbeat_interval;
        // Committing this entry also commits the entries from earlier terms (§5.4.2).
        self.append(None);
    }

    fn restart_election_timer(&mut self, now: Duration) {
        // A linear congruential generator. Its high bits are the most random.
        self.config.seed = self.config.seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        let timeout = &self.config.election_timeout;
        let thousandths = (self.config.seed >> 32) as u32 % 1_000;
        self.deadline = now + timeout.start + (timeout.end - timeout.start) * thousandths / 1_000;
    }

    // Replication (§5.3).

    fn append(&mut self, command: Option<C>) {
        let entry = Entry { term: self.state.term, command };
        self.write(Record::Entry { index: self.state.log.len() + 1, entry });
        self.replicate_to_all();
    }

    fn replicate_to_all(&mut self) {
        for peer in self.config.peers.clone() {
            self.replicate(peer);
        }
    }

    fn replicate(&mut self, peer: Id) {
        let Role::Leader { followers } = &mut self.role else { return };
        let progress = followers.get_mut(&peer).expect("each peer is a follower");
        let previous = progress.next - 1;
        let entries: Vec<_> =
            self.state.log[previous..].iter().take(self.config.max_batch_entries).cloned().collect();
        // If this message is lost, the follower rejects the next one.
        progress.next += entries.len();
        let body = Body::Append { previous: self.position(previous), entries, commit: self.commit };
        self.outputs
            .push(Output::SendNow(peer, Message { from: self.config.id, term: self.state.term, body }));
    }

    fn on_append(&mut self, previous: Position, entries: Vec<Entry<C>>, commit: usize) -> Body<C> {
        if self.state.log.len() < previous.index {
            return Body::Rejected { next: self.state.log.len() + 1 };
        }
        if self.position(previous.index) != previous {
            // All entries up to the commit index match the leader's.
            let term = self.position(previous.index).term;
            let before_term = self.state.log.partition_point(|entry| entry.term < term);
            return Body::Rejected { next: before_term.max(self.commit) + 1 };
        }
        let matched = previous.index + entries.len();
        for (index, entry) in (previous.index + 1..).zip(entries) {
            // A late message must not remove entries that agree.
            if self.state.log.get(index - 1).is_none_or(|own| own.term != entry.term) {
                self.write(Record::Entry { index, entry });
            }
        }
        self.commit = self.commit.max(commit.min(matched));
        Body::Accepted { matched }
    }

    fn on_accepted(&mut self, follower: Id, matched: usize) {
        let Role::Leader { followers } = &mut self.role else { return };
        let Some(progress) = followers.get_mut(&follower).filter(|known| known.matched < matched) else {
            return;
        };
        *progress = Progress { matched, next: progress.next.max(matched + 1) };
        if progress.next <= self.state.log.len() {
            self.replicate(follower);
        }
        self.advance_commit();
    }

    fn on_rejected(&mut self, follower: Id, next: usize) {
        let Role::Leader { followers } = &mut self.role else { return };
        let Some(progress) = followers.get_mut(&follower) else { return };
        // The follower skips a whole term, so it may ask for entries that are known to match.
        let next = next.max(progress.matched + 1);
        // Any other rejection is outdated.
        if next < progress.next {
            progress.next = next;
            self.replicate(follower);
        }
    }

    fn advance_commit(&mut self) {
        let Role::Leader { followers } = &self.role else { return };
        // The votes that elected this leader came after its earlier writes, so all pending writes are new entries.
        let on_own_disk = self.state.log.len().saturating_sub(self.pending_writes);
        let mut stored: Vec<_> =
            followers.values().map(|progress| progress.matched).chain([on_own_disk]).collect();
        stored.sort_unstable();
        let on_majority = stored[stored.len() - self.majority()];
        // Counting replicas is safe only for an entry of the leader's own term (§5.4.2).
        if self.position(on_majority).term == self.state.term {
            self.commit = self.commit.max(on_majority);
        }
    }

    /// The last entry of the log.
    pub fn last(&self) -> Position {
        self.position(self.state.log.len())
    }

    fn position(&self, index: usize) -> Position {
        Position { term: if index == 0 { 0 } else { self.state.log[index - 1].term }, index }
    }

    fn majority(&self) -> usize {
        self.config.peers.len().div_ceil(2) + 1
    }

    fn write(&mut self, record: Record<C>) {
        self.state.apply(record.clone());
        self.pending_writes += 1;
        self.outputs.push(Output::Write(record));
    }

    fn send(&mut self, to: Id, body: Body<C>) {
        self.outputs.push(Output::Send(to, Message { from: self.config.id, term: self.state.term, body }));
    }
}
