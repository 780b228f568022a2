//! Bugs of terms, votes and election timers.

use super::super::Node;
use super::super::progress::ProgressState;
use super::super::role_state::{State, VoteTally};
use super::Before;
use crate::effect::{Effects, HardState, Record, Send};
use crate::injected_bug::{Bug, Bugs};
use crate::message::{AppendOutcome, Body, Entry, Message};
use crate::role::Role;
use crate::types::{EntryId, Instant, WriteSeq};
use core::ops::ControlFlow::{self, Break, Continue};

impl<B: Bugs> Node<B> {
    /// Before the rules for terms see a message.
    pub(super) fn distort_term(&mut self, message: &mut Message, effects: &mut Effects) -> ControlFlow<()> {
        let bugs = self.bugs;
        let own = self.hard_state.term;
        if message.term < own {
            let counts_nevertheless = match &message.body {
                Body::PreVote { .. } if bugs.has(Bug::OlderPreVoteUnanswered) => return Break(()),
                Body::AppendEntries { .. } if bugs.has(Bug::OlderLeaderUnanswered) => return Break(()),
                Body::AppendEntries { prev, round, .. } if bugs.has(Bug::StaleRefusalEchoesRound) => {
                    let outcome = AppendOutcome::Rejected { refused: prev.index, hint: self.log.base() };
                    let refusal = Body::AppendReply { round: *round, outcome };
                    self.send(message.from, WriteSeq::ZERO, refusal, effects);
                    return Break(());
                }
                Body::VoteReply { .. } => bugs.has(Bug::StaleVoteCounted),
                Body::AppendEntries { .. } => bugs.has(Bug::StaleAppendObeyed),
                Body::AppendReply { .. } => bugs.has(Bug::StaleAckCounted),
                Body::TimeoutNow => bugs.has(Bug::StaleTimeoutNowObeyed),
                _ => false,
            };
            if counts_nevertheless {
                self.on_older_term(message.from, &message.body, effects);
                message.term = own;
            }
        } else if let Body::PreVoteReply { granted: false } = message.body
            && bugs.has(Bug::RefusedPreVoteTellsNothing)
        {
            message.term = own;
        }
        Continue(())
    }

    /// Before the rules for terms see a message: a leader adopts the term of a candidate, and still leads.
    pub(super) fn lead_in_foreign_term(
        &mut self,
        now: Instant,
        message: &Message,
        effects: &mut Effects,
    ) -> ControlFlow<()> {
        if self.bugs.has(Bug::TermAdoptedBeforeStepDown)
            && let (State::Leader(_), Body::RequestVote { transfer, .. }) = (&self.state, &message.body)
            && self.hard_state.term < message.term
            && (*transfer || !self.protects_leader_from(now, message.from))
        {
            self.write_hard_state(HardState { term: message.term, vote: None }, effects);
            self.broadcast(now, effects);
            return Break(());
        }
        Continue(())
    }

    /// Before the next step, such a leader steps down. Any other leader has an entry of its term.
    pub(super) fn step_down_late(&mut self, now: Instant, effects: &mut Effects) {
        if self.bugs.has(Bug::TermAdoptedBeforeStepDown)
            && self.state.role() == Role::Leader
            && self.log.last().term < self.hard_state.term
        {
            self.step_down(now, effects);
        }
    }

    /// Before a request for a vote, or the answer to one, is handled.
    pub(super) fn distort_vote_message(
        &mut self,
        now: Instant,
        message: &mut Message,
        effects: &mut Effects,
    ) -> ControlFlow<()> {
        let from = message.from;
        let is_unknown = self.bugs.has(Bug::UnknownCandidateRefused)
            && !self.configurations.latest().voters.contains(from);
        let refusal = match &mut message.body {
            Body::PreVote { last } => (is_unknown || self.refuses_wrongly(last, false))
                .then_some(Body::PreVoteReply { granted: false }),
            Body::RequestVote { last, transfer } => (is_unknown || self.refuses_wrongly(last, *transfer))
                .then_some(Body::VoteReply { granted: false }),
            _ => None,
        };
        if let Some(refusal) = refusal {
            self.send(from, WriteSeq::ZERO, refusal, effects);
            return Break(());
        }
        match &message.body {
            Body::RequestVote { last, transfer } => {
                if let Some(vote) = self.hard_state.vote
                    && self.bugs.has(Bug::VotesTwice)
                {
                    self.hard_state.vote = Some(from);
                    self.on_request_vote(now, from, *last, *transfer, effects);
                    self.hard_state.vote = Some(vote);
                    return Break(());
                }
            }
            Body::VoteReply { granted: true } if self.bugs.has(Bug::DuplicateVoteCounted) => {
                if let State::Candidate { tally, .. } = &self.state
                    && tally.of(from).is_some()
                {
                    // A second answer of one voter passes for the answer of another.
                    let voters = self.configurations.latest().voters.incoming.voters();
                    let silent = voters.iter().find(|voter| tally.of(**voter).is_none());
                    message.from = silent.copied().unwrap_or(from);
                }
            }
            _ => {}
        }
        Continue(())
    }

    /// Whether a wrong comparison with the candidate's log, which ends with `last`, refuses the vote. If it grants the
    /// vote, `last` is changed so that the right comparison grants it, too.
    fn refuses_wrongly(&self, last: &mut EntryId, transfer: bool) -> bool {
        let bugs = self.bugs;
        let own = self.log.last();
        let durable = self.queue.durable_index();
        let fits = if bugs.has(Bug::NoUpToDateCheck) || transfer && bugs.has(Bug::TransferSkipsLogCheck) {
            true
        } else if bugs.has(Bug::IndexBeforeTerm) {
            (last.index, last.term) >= (own.index, own.term)
        } else if bugs.has(Bug::IndexAndTerm) {
            own.index <= last.index && own.term <= last.term
        } else if bugs.has(Bug::StaleViewOfOwnLog) {
            self.log.term(durable).is_none_or(|term| EntryId { term, index: durable } <= *last)
        } else if bugs.has(Bug::StrictlyNewerLog) {
            own < *last
        } else {
            let is_learner = !self.configurations.latest().voters.contains(self.config.id);
            return is_learner && bugs.has(Bug::LearnerRefusesToVote);
        };
        if fits {
            *last = own.max(*last);
        }
        !fits
    }

    /// After a step: what it wrote and sent about terms and votes, and the role that it left behind.
    pub(super) fn distort_votes(&mut self, now: Instant, before: &Before, effects: &mut Effects) {
        let bugs = self.bugs;
        if bugs.has(Bug::LearnerNeverCampaigns) {
            self.blocks_candidate = false;
        }
        let me = Some(self.config.id);
        for write in &mut effects.writes {
            let Record::HardState(written) = &mut write.record else { continue };
            if written.vote.is_none() && bugs.has(Bug::TermNotPersisted) {
                *written = before.hard_state;
            } else if written.vote == me && bugs.has(Bug::OwnVoteForgotten) {
                written.vote = None;
                self.hard_state.vote = None;
            } else if written.vote != me && bugs.has(Bug::VoteNotPersisted) {
                written.vote = None;
            }
        }
        for send in &mut effects.sends {
            let not_gated = match send.message.body {
                Body::VoteReply { granted: true } => bugs.has(Bug::VoteReplyNotGated),
                Body::RequestVote { .. } => bugs.has(Bug::CampaignNotGated),
                _ => false,
            };
            if not_gated {
                send.after = WriteSeq::ZERO;
            }
        }
        let refuses = |send: &Send| send.message.body == Body::VoteReply { granted: false };
        if bugs.has(Bug::RefusalRestartsTimer) && effects.sends.iter().any(refuses) {
            self.election_timer.reset(now, &self.config);
        }
        if bugs.has(Bug::LeaseWithoutGrant) {
            self.lease_grant.until = Instant::default();
            self.leader_heard_at = Instant::default();
        }
        if bugs.has(Bug::NoJitter) && self.election_timer.expires_at != before.election_at {
            self.election_timer.expires_at = now + self.config.election_timeout_min;
        }
        let is_new_configuration = before.configuration_index < self.configurations.latest_index();
        if is_new_configuration && self.state.role() == Role::Follower && bugs.has(Bug::VoteForgottenAtChange)
        {
            self.write_hard_state(HardState { vote: None, ..self.hard_state }, effects);
        }
        if let State::Leader(leadership) = &mut self.state
            && bugs.has(Bug::QuorumNotChecked)
        {
            leadership.quorum_check_at = now + self.config.election_timeout_max;
        }
        let same_term = before.hard_state.term == self.hard_state.term;
        match (&before.state, &self.state) {
            (State::Leader(_), State::Follower) if self.leader.is_none() && bugs.has(Bug::ElectedTwice) => {
                let mut tally = VoteTally::default();
                let voters = self.configurations.latest().voters.incoming.voters();
                voters.iter().for_each(|voter| tally.record(*voter, true));
                self.state = State::Candidate { tally, vote: WriteSeq::ZERO };
            }
            (State::Follower, _) => {}
            (_, State::Follower) if same_term && bugs.has(Bug::VoteForgottenAtStepDown) => {
                self.write_hard_state(HardState { vote: None, ..self.hard_state }, effects);
            }
            (State::Leader(_), _) => {}
            (_, State::Leader(_)) if bugs.has(Bug::NoNoop) => self.take_back_noop(effects),
            _ => {}
        }
    }

    /// Removes the no-op entry with which this node has just begun to lead. Its write becomes one that changes nothing.
    fn take_back_noop(&mut self, effects: &mut Effects) {
        let noop = self.log.last().index;
        let bytes = self.log.get(noop).map_or(0, Entry::size);
        self.log.truncate(noop);
        self.queue.appends.pop_back();
        if let Some(write) = effects.writes.last_mut() {
            write.record = Record::HardState(self.hard_state);
        }
        for send in &mut effects.sends {
            if let Body::AppendEntries { entries, .. } = &mut send.message.body {
                entries.clear();
            }
        }
        if let State::Leader(leadership) = &mut self.state {
            leadership.uncommitted_bytes -= bytes;
            for follower in &mut leadership.followers {
                if let ProgressState::Probe { sent, .. } = &mut follower.state {
                    *sent = Some((noop.previous(), 0));
                }
            }
        }
    }

    /// After a step: a candidate is content with the votes of half of the voters.
    pub(super) fn win_by_half(&mut self, now: Instant, effects: &mut Effects) {
        let (State::PreCandidate(tally) | State::Candidate { tally, .. }) = &self.state else { return };
        let voters = self.configurations.latest().voters.incoming.voters();
        let granted = voters.iter().filter(|voter| tally.of(**voter) == Some(true));
        if !self.bugs.has(Bug::HalfElectsAndCommits)
            || voters.len() < 4
            || 2 * granted.count() != voters.len()
        {
            return;
        }
        if self.state.role() == Role::Candidate {
            self.become_leader(now, effects);
        } else {
            self.become_candidate(now, false, effects);
        }
    }

    /// After a step: a leader puts off the check of its quorum while enough nodes answer, with or without a vote.
    pub(super) fn count_learners_for_quorum(&mut self) {
        let latest = self.configurations.latest();
        if self.bugs.has(Bug::LearnersKeepLeader)
            && !latest.learners.is_empty()
            && let State::Leader(leadership) = &mut self.state
        {
            let contacts = leadership.followers.iter().map(|follower| follower.contact);
            let needed = latest.voters.incoming.voters().len() / 2;
            let has_enough =
                |since: &Instant| needed <= contacts.clone().filter(|contact| since <= contact).count();
            if let Some(heard) = contacts.clone().filter(has_enough).max() {
                leadership.quorum_check_at =
                    leadership.quorum_check_at.max(heard + self.config.election_timeout_max);
            }
        }
    }
}
