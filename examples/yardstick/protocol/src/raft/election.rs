//! Terms and elections (Raft §5.2), with PreVote (thesis §9.6).

use super::leadership::Leadership;
use super::{Raft, State};
use crate::message::{Body, Cause};
use crate::mistake::Mistake;
use seaworthy_sim::prelude::{NodeId, Term};
use seaworthy_sim::raft_state::{Bytes, EntryId, LogIndex};
use seaworthy_sim::replica::disk_content::{HardState, Write};
use std::collections::BTreeSet;

impl Raft {
    /// Acts on an election timeout: starts a poll, or an election if PreVote is off.
    pub(crate) fn seek_election(&mut self) {
        if self.is_leader() {
            return;
        }
        if self.makes(Mistake::ReadIdsRestartAtTimeout) {
            self.forwarded_reads.rewind();
        }
        self.leader = None;
        self.restart_election_timer();
        // A candidate with a replaced configuration may need the vote of a learner, whose log is then the only one that can win.
        let is_needed = std::mem::take(&mut self.blocks_candidate) && self.may_be_learner();
        if !self.may_campaign() && !is_needed {
            self.state = State::Follower;
        } else if self.settings.pre_vote {
            self.state = State::Polling { approvals: BTreeSet::new() };
            for voter in self.other_voters() {
                self.send_in_term(voter, self.term.next(), Body::Poll { last: self.log.last() });
            }
            self.on_approval(self.id, self.term.next());
        } else {
            self.campaign(Cause::Timeout);
        }
    }

    pub(super) fn on_poll(&mut self, from: NodeId, term: Term, last: EntryId) {
        if term < self.term && self.makes(Mistake::OutdatedPollIgnored) {
            return;
        }
        self.blocks_candidate |= last < self.log.last();
        let distrusts = self.makes(Mistake::StrangersPollRefused) && !self.members().contains(from);
        let granted = self.term < term && self.log.last() <= last && !distrusts && !self.hears_leader();
        self.send_in_term(from, if granted { term } else { self.term }, Body::PollReply { granted });
    }

    pub(super) fn on_approval(&mut self, from: NodeId, term: Term) {
        let State::Polling { approvals } = &mut self.state else { return };
        if term != self.term.next() {
            return;
        }
        approvals.insert(from);
        if self.configurations.latest.is_quorum(|node| approvals.contains(&node)) {
            self.campaign(Cause::Timeout);
        }
    }

    pub(super) fn campaign(&mut self, cause: Cause) {
        let keeps_tally = cause == Cause::Transfer && self.makes(Mistake::TransferKeepsTally);
        let mut votes = match &mut self.state {
            State::Polling { approvals } if keeps_tally => std::mem::take(approvals),
            _ => BTreeSet::new(),
        };
        votes.insert(self.id);
        self.state = State::Candidate { votes };
        self.leader = None;
        self.store_vote(self.term.next(), Some(self.id));
        self.restart_election_timer();
        for voter in self.other_voters() {
            self.send(voter, Body::RequestVote { last: self.log.last(), cause });
        }
    }

    /// Whether to ignore a vote request, so that a removed node cannot depose a working leader (thesis §4.2.3).
    pub(super) fn protects_leader(&self, cause: Cause) -> bool {
        self.settings.check_quorum && cause == Cause::Timeout && self.hears_leader()
    }

    /// A node votes even if it is not a voter in its own configuration, because it may have missed its promotion.
    pub(super) fn on_vote_request(&mut self, from: NodeId, last: EntryId, cause: Cause) {
        self.blocks_candidate |= last < self.log.last();
        let is_repeated = self.vote == Some(from);
        let is_free = self.vote.is_none_or(|vote| vote == from);
        let trusts_log = cause == Cause::Transfer && self.makes(Mistake::TransferSkipsLogCheck);
        let granted = is_free && (self.is_up_to_date(last) || trusts_log);
        if granted {
            self.store_vote(self.term, Some(from));
            self.state = State::Follower;
            self.restart_election_timer();
        }
        if is_repeated && self.vote_write <= self.durable_write {
            self.send_now(from, Body::Vote { granted });
        } else {
            self.send(from, Body::Vote { granted });
        }
    }

    /// Whether a log that ends with `last` is at least as up to date as this node's log (Raft §5.4.1).
    fn is_up_to_date(&self, last: EntryId) -> bool {
        if self.log.is_empty() && self.makes(Mistake::EmptyLogGrantsVote) {
            return self.log.last().index <= last.index;
        }
        self.log.last() <= last
    }

    pub(super) fn on_vote(&mut self, from: NodeId) {
        if let State::Candidate { votes } = &mut self.state {
            votes.insert(from);
            self.count_votes();
        }
    }

    /// Takes office once a quorum has voted and the candidate's own vote is durable.
    pub(super) fn count_votes(&mut self) {
        let State::Candidate { votes } = &self.state else { return };
        let has_won = self.configurations.latest.is_quorum(|node| votes.contains(&node));
        if has_won && self.vote_write <= self.durable_write {
            let mut leadership = Leadership::new(self.log.last().index);
            if let Some(last) = self.last_leadership.take() {
                leadership.round = last.round;
                leadership.reads = last.reads;
            }
            self.state = State::Leader(leadership);
            self.leader = Some(self.id);
            self.deadline = self.now + self.settings.heartbeat_interval;
            self.track_members();
            self.append_as_leader(Bytes::default(), None);
        }
    }

    pub(super) fn enter_term(&mut self, term: Term) {
        self.step_down();
        self.store_vote(term, None);
    }

    /// Only a leader restarts its timer here. Otherwise a candidate that cannot win could delay all others forever.
    pub(super) fn step_down(&mut self) {
        if self.is_leader() {
            self.restart_election_timer();
        }
        if let State::Leader(leadership) = std::mem::replace(&mut self.state, State::Follower)
            && self.makes(Mistake::ReadsSurviveStepDown)
        {
            self.last_leadership = Some(leadership);
        }
        self.leader = None;
    }

    pub(super) fn follow(&mut self, leader: NodeId) {
        self.state = State::Follower;
        self.leader = Some(leader);
        self.leader_heard_at = self.now;
        self.blocks_candidate = false;
        self.restart_election_timer();
    }

    pub(super) fn restart_election_timer(&mut self) {
        self.deadline = self.now + self.settings.draw_election_timeout();
    }

    fn hears_leader(&self) -> bool {
        let is_recent = self.now.since(self.leader_heard_at) < self.settings.election_timeout_min;
        self.is_leader() || (self.leader.is_some() && is_recent)
    }

    fn store_vote(&mut self, term: Term, vote: Option<NodeId>) {
        if (term, vote) != (self.term, self.vote) {
            self.term = term;
            self.vote = vote;
            self.write_hard_state(LogIndex::ZERO);
            self.vote_write = self.last_write;
        }
    }

    pub(super) fn write_hard_state(&mut self, commit: LogIndex) {
        self.write(Write::HardState(HardState { term: self.term, vote: self.vote, commit }));
    }

    fn other_voters(&self) -> Vec<NodeId> {
        self.configurations.latest.voters().filter(|node| *node != self.id).collect()
    }
}
