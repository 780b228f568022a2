//! Elections: asking for votes, granting them, winning (Raft §5.2, §5.4.1; thesis §4.2.3, §9.6).

use super::Node;
use super::lease::Lease;
use super::role_state::{Leadership, State, VoteTally};
use crate::effect::{Effects, HardState};
use crate::injected_bug::Bugs;
use crate::mark::Mark;
use crate::message::{Body, Entry, Payload};
use crate::quorum::VoteResult;
use crate::types::{EntryId, Instant, NodeId, Round, Term, WriteSeq};
use alloc::collections::VecDeque;
use alloc::vec::Vec;

impl<B: Bugs> Node<B> {
    /// The election timeout has passed, or an operator asks for a campaign. A leader ignores it.
    pub(super) fn on_campaign(&mut self, now: Instant, effects: &mut Effects) {
        if matches!(self.state, State::Leader(_)) {
            return;
        }
        self.election_timer.reset(now, &self.config);
        // Nodes that may not campaign forget a silent leader, too: otherwise nothing would refuse the reads that wait for
        // an index which only a leader can tell or commit.
        self.forget_leader(effects);
        // A node that granted a lease may not vote for itself either.
        let may_campaign = self.may_campaign() || self.blocks_candidate && self.may_be_learner();
        if !may_campaign || self.lease_grant_excludes(now, self.config.id) {
            return;
        }
        // While the last term or vote is still being written, a new campaign would only replace one that no voter knows
        // of yet, or compete with the candidate that is about to get this vote.
        if self.queue.hard_state() != WriteSeq::ZERO {
            return;
        }
        // One campaign for each request: without PreVote, a learner that is cut off would raise the term forever.
        self.blocks_candidate = false;
        if self.config.pre_vote {
            self.become_pre_candidate(now, effects);
        } else {
            self.become_candidate(now, false, effects);
        }
    }

    /// Asks the other voters whether they would vote for this node, without changing any node's term (thesis §9.6).
    pub(super) fn become_pre_candidate(&mut self, now: Instant, effects: &mut Effects) {
        let mut tally = VoteTally::default();
        tally.record(self.config.id, true);
        self.state = State::PreCandidate(tally);
        let term = self.hard_state.term.next();
        let last = self.log.last();
        for peer in self.other_voters() {
            self.send_in_term(term, peer, WriteSeq::ZERO, Body::PreVote { last }, effects);
        }
        self.count_pre_votes(now, effects);
    }

    /// Votes for itself in the next term and asks the other voters for theirs (Raft §5.2). `transfer`: the leader asked
    /// for it.
    pub(super) fn become_candidate(&mut self, now: Instant, transfer: bool, effects: &mut Effects) {
        self.forget_leader(effects);
        let term = self.hard_state.term.next();
        self.write_hard_state(HardState { term, vote: Some(self.config.id) }, effects);
        self.state = State::Candidate { tally: VoteTally::default(), vote: self.queue.hard_state() };
        // The request names the end of this log and relies on this node's own vote, so both must be durable first.
        // Otherwise a candidate could restart with less, campaign again in the same term, and win by votes that were
        // given to a longer log.
        let after = self.queue.everything();
        let last = self.log.last();
        for peer in self.other_voters() {
            self.send(peer, after, Body::RequestVote { last, transfer }, effects);
        }
        self.count_own_vote(now, effects);
    }

    /// The node's own vote counts once it is durable, like any other vote.
    pub(super) fn count_own_vote(&mut self, now: Instant, effects: &mut Effects) {
        if let State::Candidate { tally, vote } = &mut self.state
            && self.queue.is_durable(*vote)
        {
            if tally.of(self.config.id).is_none() {
                // The requests for votes leave only now.
                self.election_timer.reset(now, &self.config);
            }
            tally.record(self.config.id, true);
            self.count_votes(now, effects);
        }
    }

    /// Answers whether this node would vote for `from` in `term`, and remembers nothing.
    pub(super) fn on_pre_vote(
        &mut self,
        now: Instant,
        from: NodeId,
        term: Term,
        last: EntryId,
        effects: &mut Effects,
    ) {
        self.campaign_sooner_if_ahead_of(now, last);
        let granted = self.hard_state.term < term
            && self.may_vote()
            && self.is_up_to_date(last)
            && !self.protects_leader_from(now, from);
        // A granted answer names the term that was asked about. A refusal names this node's own term, so that a
        // pre-candidate of a lower term can catch up; otherwise it might ask again and again without success.
        let answer = if granted { term } else { self.hard_state.term };
        self.send_in_term(answer, from, WriteSeq::ZERO, Body::PreVoteReply { granted }, effects);
    }

    pub(super) fn on_pre_vote_reply(
        &mut self,
        now: Instant,
        from: NodeId,
        term: Term,
        granted: bool,
        effects: &mut Effects,
    ) {
        let asked = self.hard_state.term.next();
        if let State::PreCandidate(tally) = &mut self.state
            && (!granted || term == asked)
            && self.configurations.latest().voters.contains(from)
        {
            tally.record(from, granted);
            self.count_pre_votes(now, effects);
        }
    }

    fn count_pre_votes(&mut self, now: Instant, effects: &mut Effects) {
        let State::PreCandidate(tally) = &self.state else { return };
        match self.voters().vote(|voter| tally.of(voter)) {
            VoteResult::Won => self.become_candidate(now, false, effects),
            VoteResult::Lost => self.step_down(now, effects),
            VoteResult::Pending => {}
        }
    }

    /// Grants one vote per term, to the first candidate whose log is up to date (Raft §5.2, §5.4.1).
    pub(super) fn on_request_vote(
        &mut self,
        now: Instant,
        from: NodeId,
        last: EntryId,
        transfer: bool,
        effects: &mut Effects,
    ) {
        self.campaign_sooner_if_ahead_of(now, last);
        if !self.may_vote_for(now, from, last, transfer) {
            // A voter that this candidate does not know gets none of its requests. So each campaign of that voter comes in a
            // term that this node has begun already, unless this node waits for it.
            if matches!(self.state, State::Candidate { .. })
                && !self.config.pre_vote
                && !self.may_be_voter(from)
                && self.is_up_to_date(last)
            {
                self.election_timer.reset(now, &self.config);
            }
            self.send(from, WriteSeq::ZERO, Body::VoteReply { granted: false }, effects);
            return;
        }
        if self.hard_state.vote.is_none() {
            self.write_hard_state(HardState { vote: Some(from), ..self.hard_state }, effects);
        }
        if let State::PreCandidate(_) = self.state {
            // It has just voted for another candidate.
            self.step_down(now, effects);
        }
        self.election_timer.reset(now, &self.config);
        // A crash must not take back a vote that another node has counted.
        self.send(from, self.queue.hard_state(), Body::VoteReply { granted: true }, effects);
    }

    fn may_vote_for(&self, now: Instant, candidate: NodeId, last: EntryId, transfer: bool) -> bool {
        // A second vote in a term could elect a second leader.
        if self.hard_state.vote.is_some_and(|vote| vote != candidate) {
            return false;
        }
        // A lease that was granted to a leader holds in every term, also in this one, which the node may have learned of by
        // another message.
        if !transfer && self.lease_grant_excludes(now, candidate) {
            return false;
        }
        // A blank node may have lost its disk, and with it a vote or committed entries.
        if !self.may_vote() {
            return false;
        }
        // A candidate with an older log may lack committed entries.
        self.is_up_to_date(last)
    }

    /// A candidate whose log ends with `last` asks for a vote. If that log is older, this node may be the only one that can
    /// be elected, even if it is a learner by its own log:
    ///
    /// 1. The leader n1 appends the promotion of the learner n4, and no other node receives it.
    /// 2. n2 is elected by n3. Only n4 receives its first entry, and n2 fails.
    /// 3. n3 needs the vote of n1, and n1 that of n4. Both requests go to a newer log.
    ///
    /// Its campaign is safe, because only the votes of its configuration count.
    fn campaign_sooner_if_ahead_of(&mut self, now: Instant, last: EntryId) {
        if !self.is_up_to_date(last) {
            self.blocks_candidate = true;
            self.election_timer.shorten(now, &self.config);
        }
    }

    pub(super) fn on_vote_reply(&mut self, now: Instant, from: NodeId, granted: bool, effects: &mut Effects) {
        if let State::Candidate { tally, .. } = &mut self.state
            && self.configurations.latest().voters.contains(from)
        {
            tally.record(from, granted);
            self.count_votes(now, effects);
        }
    }

    fn count_votes(&mut self, now: Instant, effects: &mut Effects) {
        let State::Candidate { tally, .. } = &self.state else { return };
        match self.voters().vote(|voter| tally.of(voter)) {
            VoteResult::Won => self.become_leader(now, effects),
            VoteResult::Lost => {
                self.marks.note::<B>(Mark::ElectionLost);
                self.step_down(now, effects);
            }
            VoteResult::Pending => {}
        }
    }

    /// Assumes nothing about its followers, and appends a no-op entry: once that is committed, everything before it is,
    /// too (Raft §5.4.2, thesis §6.4).
    pub(super) fn become_leader(&mut self, now: Instant, effects: &mut Effects) {
        self.leader = Some(self.config.id);
        let uncommitted = self.log.slice(self.commit.next(), usize::MAX);
        self.state = State::Leader(Leadership {
            followers: Vec::new(),
            drops_followers: false,
            term_start: self.log.last().index.next(),
            round: Round::ZERO.next(),
            confirmed: Round::ZERO,
            reads: VecDeque::new(),
            lease: Lease::default(),
            in_doubt: false,
            transfer: None,
            uncommitted_bytes: uncommitted.iter().map(Entry::size).sum(),
            heartbeat_at: now + self.config.heartbeat_interval,
            quorum_check_at: now + self.config.election_timeout_max,
        });
        self.track_followers(now);
        self.append(now, Payload::Noop, effects);
    }

    /// All voters except this node, each once.
    fn other_voters(&self) -> Vec<NodeId> {
        let latest = self.configurations.latest();
        latest.nodes().filter(|node| *node != self.config.id && latest.voters.contains(*node)).collect()
    }

    /// Whether this node votes at all. A learner votes when it is asked: it may have become a voter without knowing it
    /// yet, and then its vote may be the one that is missing.
    fn may_vote(&self) -> bool {
        !self.is_blank()
    }

    /// Whether a candidate whose log ends with `last` may have this node's vote (Raft §5.4.1). It is compared with
    /// everything this node has accepted, durable or not: with less, a leader could win that lacks a committed entry.
    fn is_up_to_date(&self, last: EntryId) -> bool {
        last >= self.log.last()
    }

    /// Whether this node hears a leader, and so refuses to help another candidate depose it (thesis §4.2.3). A leader
    /// that has lost its quorum steps down by itself.
    pub(super) fn protects_leader_from(&self, now: Instant, candidate: NodeId) -> bool {
        if !self.config.check_quorum {
            return false;
        }
        let hears_leader = match self.leader {
            None => false,
            Some(leader) if leader == candidate => false,
            Some(leader) if leader == self.config.id => true,
            Some(_) => now.since(self.leader_heard_at) < self.config.election_timeout_min,
        };
        hears_leader || self.lease_grant_excludes(now, candidate)
    }

    /// Whether this node has granted a lease that forbids it to help `candidate`.
    fn lease_grant_excludes(&self, now: Instant, candidate: NodeId) -> bool {
        self.config.lease_drift_ppm.is_some()
            && now < self.lease_grant.until
            && self.lease_grant.to != Some(candidate)
    }
}
