//! Bugs of linearizable reads and of leases.

use super::super::Node;
use super::super::role_state::{Reader, State};
use super::Before;
use crate::effect::Effects;
use crate::injected_bug::{Bug, Bugs};
use crate::input::Input;
use crate::message::{Body, Message};
use crate::types::{Instant, LogIndex, Round};
use core::ops::ControlFlow::{self, Break, Continue};

impl<B: Bugs> Node<B> {
    /// A client of this node wants to read.
    pub(super) fn distort_read(
        &mut self,
        now: Instant,
        input: &Input,
        effects: &mut Effects,
    ) -> ControlFlow<()> {
        let Input::Read { token, .. } = input else { return Continue(()) };
        self.read_wrongly(Reader::Own(*token), effects)?;
        self.without_term_start(|node| node.react(now, input.clone(), effects))
    }

    /// A client of another node wants to read, or the leader has answered such a read.
    pub(super) fn distort_read_index(
        &mut self,
        now: Instant,
        message: &Message,
        effects: &mut Effects,
    ) -> ControlFlow<()> {
        if let Body::ReadIndexReply { index, .. } = message.body
            && !matches!(self.state, State::Leader(_))
            && self.bugs.has(Bug::ReadIndexRaisesCommit)
        {
            self.raise_commit(index.min(self.log.last().index), effects);
        }
        let Message { from, body: Body::ReadIndex { id }, .. } = *message else { return Continue(()) };
        let voters = &self.configurations.latest().voters;
        if self.bugs.has(Bug::SoleVoterIgnoresReadIndex)
            && voters.incoming.voters() == [self.config.id]
            && voters.outgoing.voters().is_empty()
        {
            return Break(());
        }
        self.read_wrongly(Reader::Peer(from, id), effects)?;
        self.without_term_start(|node| node.on_read_index(now, from, id, effects))
    }

    fn read_wrongly(&mut self, reader: Reader, effects: &mut Effects) -> ControlFlow<()> {
        if self.bugs.has(Bug::NewLeaderDropsReads) && self.commit < self.read_index() {
            return Break(());
        }
        if matches!(self.state, State::Leader(_)) && self.bugs.has(Bug::ReadUnconfirmed) {
            self.answer_read(reader, self.read_index(), effects);
            return Break(());
        }
        Continue(())
    }

    /// A leader takes the answer of its nth learner for that of its nth voter.
    pub(super) fn count_learner_for_reads(&mut self, message: &Message) {
        let latest = self.configurations.latest();
        if self.bugs.has(Bug::LearnerConfirmsRead)
            && let (State::Leader(leadership), Body::AppendReply { round, .. }) =
                (&mut self.state, &message.body)
            && let Some(nth) = latest.learners.iter().position(|learner| *learner == message.from)
            && let Some(voter) =
                leadership.followers.iter_mut().filter(|it| latest.voters.contains(it.node)).nth(nth)
        {
            voter.answered = voter.answered.max(*round);
        }
    }

    /// Runs `read` as if this leader had committed an entry of its term already.
    fn without_term_start(&mut self, read: impl FnOnce(&mut Self)) -> ControlFlow<()> {
        if !self.bugs.has(Bug::ReadBeforeOwnCommit) {
            return Continue(());
        }
        let State::Leader(leadership) = &mut self.state else { return Continue(()) };
        let term_start = core::mem::replace(&mut leadership.term_start, LogIndex::ZERO);
        read(self);
        if let State::Leader(leadership) = &mut self.state {
            leadership.term_start = term_start;
        }
        Break(())
    }

    /// After a step: how long the lease of a leader lasts, and the id of the next read that is forwarded.
    pub(super) fn distort_reads(&mut self, now: Instant, before: &Before) {
        let bugs = self.bugs;
        if bugs.has(Bug::ForwardedReadsShareId) {
            self.forwarded_reads.next_id = before.next_read_id;
        }
        let (State::Leader(old), State::Leader(leadership)) = (&before.state, &mut self.state) else {
            return;
        };
        let Some(length) = self.config.lease_duration() else { return };
        let voters = &self.configurations.latest().voters;
        if bugs.has(Bug::LeaseIgnoresOutgoingVoters) && !voters.outgoing.voters().is_empty() {
            let me = self.config.id;
            let own = leadership.round.0;
            let answered = |voter| leadership.value_of(voter, me, own, |follower| follower.answered.0);
            let round = Round(voters.incoming.reached_by_quorum(answered));
            leadership.lease.extend(round, length);
        }
        let lease = &mut leadership.lease;
        if old.lease.until < lease.until && bugs.has(Bug::LeaseOutlastsGrant) {
            lease.until = lease.until + 2 * self.config.election_timeout_max - length;
        }
        if old.confirmed < leadership.confirmed && bugs.has(Bug::LeaseFromReceipt) {
            lease.until = now + length;
        }
        if bugs.has(Bug::LeaseSurvivesTransfer) {
            lease.revoked = false;
        }
    }
}
