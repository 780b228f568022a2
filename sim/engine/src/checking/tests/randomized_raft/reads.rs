//! The reads of the randomized Raft: by rounds of probes, which may be shared, through a follower, or through the log.

use super::{Body, InjectedBug, RandomizedRaft, Variant};
use seaworthy_core::types::EntryId;
use std::collections::BTreeSet;

#[derive(Default)]
pub(super) struct Reads {
    /// The number of tokens and rounds so far. They are unique across restarts.
    numbers: u64,
    unconfirmed: Vec<Unconfirmed>,
    confirmed: Vec<Confirmed>,
    pub(super) answered: u64,
}

/// A read that waits at a leader for a quorum.
struct Unconfirmed {
    leader: u64,
    term: u64,
    /// The node that the client has asked.
    reader: u64,
    token: u64,
    index: u64,
    /// `None` until the next round begins.
    round: Option<u64>,
    answers: BTreeSet<u64>,
}

/// A read that waits until its node has applied an index.
struct Confirmed {
    reader: u64,
    token: u64,
    index: u64,
    /// For a read through the log, the entry that must be at that index.
    entry: Option<EntryId>,
}

impl RandomizedRaft {
    /// A client reads, or a leader begins a round.
    pub(super) fn act_on_reads(&mut self, node: u64) {
        let leads = self.cluster.node(node).leads();
        let leader =
            self.cluster.node(node).leader.map(|leader| leader.get()).filter(|leader| *leader != node);
        if leads && self.below(2) == 0 {
            return self.begin_round(node);
        }
        self.reads.numbers += 1;
        let token = self.reads.numbers;
        if leads && self.is(Variant::ReadsThroughLog) && self.below(2) == 0 {
            self.cluster.begin_read(node, token);
            self.cluster.propose(node);
            let entry = self.cluster.last(node);
            self.reads.confirmed.push(Confirmed {
                reader: node,
                token,
                index: entry.index.0,
                entry: Some(entry),
            });
        } else if leads {
            self.cluster.begin_read(node, token);
            self.queue_read(node, node, token);
        } else if let Some(leader) = leader.filter(|_| self.is(Variant::FollowerReads)) {
            self.cluster.begin_read(node, token);
            self.send_now(node, leader, Body::ReadIndex { token });
        }
    }

    pub(super) fn queue_read(&mut self, leader: u64, reader: u64, token: u64) {
        let term = self.cluster.term(leader);
        let it = self.cluster.node(leader);
        if !it.leads() {
            return;
        }
        let commit = it.commit;
        let first =
            it.log.iter().find(|entry| entry.id.term.0 == term).expect("a leader has appended an entry");
        let own_entry = first.id.index.0;
        let index = if self.has(InjectedBug::ReadsBeforeOwnCommit) { commit } else { commit.max(own_entry) };
        let answers = BTreeSet::from([leader]);
        self.reads.unconfirmed.push(Unconfirmed { leader, term, reader, token, index, round: None, answers });
        if !self.is(Variant::BatchedReads) {
            self.begin_round(leader);
        }
    }

    fn begin_round(&mut self, leader: u64) {
        self.reads.numbers += 1;
        let round = self.reads.numbers;
        for read in self.reads.unconfirmed.iter_mut().filter(|read| read.leader == leader) {
            read.round.get_or_insert(round);
        }
        for to in (1..=self.count).filter(|to| *to != leader) {
            self.send_now(leader, to, Body::Probe { round });
        }
    }

    pub(super) fn on_probed(&mut self, leader: u64, from: u64, round: u64) {
        let term = self.cluster.term(leader);
        let answered = if self.has(InjectedBug::AnyRoundConfirms) { u64::MAX } else { round };
        for mut read in std::mem::take(&mut self.reads.unconfirmed) {
            let is_own = read.leader == leader && read.term == term && self.cluster.node(leader).leads();
            if is_own && read.round.is_some_and(|round| round <= answered) {
                read.answers.insert(from);
            }
            if !is_own || !self.is_quorum(leader, |voter| read.answers.contains(&voter)) {
                self.reads.unconfirmed.push(read);
            } else if read.reader == leader {
                self.confirm_read(leader, read.token, read.index);
            } else {
                self.send_now(
                    leader,
                    read.reader,
                    Body::ReadIndexReply { token: read.token, index: read.index },
                );
            }
        }
    }

    pub(super) fn confirm_read(&mut self, reader: u64, token: u64, index: u64) {
        let index = if self.has(InjectedBug::ReadsBeforeApply) { 0 } else { index };
        self.reads.confirmed.push(Confirmed { reader, token, index, entry: None });
    }

    /// Answers the reads whose index is applied. A node that has restarted since answers a token that it does not know.
    pub(super) fn answer_reads(&mut self) {
        for read in std::mem::take(&mut self.reads.confirmed) {
            let it = self.cluster.node(read.reader);
            if !it.up || it.applied < read.index {
                self.reads.confirmed.push(read);
            } else if read.entry.is_none_or(|id| it.log.iter().any(|entry| entry.id == id)) {
                self.cluster.answer_read(read.reader, read.token);
                self.reads.answered += 1;
            }
        }
    }
}
