//! A node with injected bugs, for tests of the simulator ([`crate::injected_bug`] says why they exist).
//!
//! The files of the protocol hold the right protocol alone. A node with bugs runs the same code and deviates around it.
//! Before the right code runs, a bug may change what that code is about to see: the message, or a part of the state.
//! Afterwards it may change what that code has done: its effects, or the state. Where neither is enough, the bug
//! handles the message in its own way, and the right code is skipped ([`ControlFlow::Break`]).
//!
//! `CONTRIBUTING.md` in the repository has the steps to add a bug.

mod elections;
mod replication;
mod reads;
mod membership_and_transfers;
mod snapshots;
mod slow_followers;

pub(super) use slow_followers::SlowFollowers;

use super::Node;
use super::role_state::State;
use crate::config::{Config, StartError};
use crate::durable_state::DurableState;
use crate::effect::{Effects, HardState};
use crate::injected_bug::{Bug, Bugs};
use crate::input::Input;
use crate::message::Message;
use crate::types::{Instant, LogIndex, WriteSeq};
use alloc::collections::VecDeque;
use core::ops::ControlFlow::{self, Break, Continue};

/// The state before a step, as far as bugs compare with it or return to it.
struct Before {
    state: State,
    hard_state: HardState,
    commit: LogIndex,
    election_at: Instant,
    next_read_id: u64,
    durable_index: LogIndex,
    appends: VecDeque<(WriteSeq, LogIndex)>,
    configuration_index: LogIndex,
}

impl<B: Bugs> Node<B> {
    /// Like [`Node::new`], but with injected bugs.
    ///
    /// # Errors
    /// Fails in the same cases as [`Node::new`].
    pub fn with_bugs(
        config: Config,
        durable: &DurableState,
        now: Instant,
        bugs: B,
    ) -> Result<Self, StartError> {
        let mut node = Self::start(config, durable, now, bugs)?;
        if bugs.has(Bug::VoteForgottenAtRestart) {
            node.hard_state.vote = None;
        }
        if bugs.has(Bug::LeaseGrantForgottenAtRestart) {
            node.lease_grant.until = now;
        }
        if bugs.has(Bug::JointDroppedAtRestart) && node.configurations.latest().is_joint() {
            node.configurations.truncate(node.configurations.latest_index());
        }
        if bugs.has(Bug::ConfigurationForgottenAtRestart) {
            node.configurations.truncate(node.commit.next());
        }
        if bugs.has(Bug::NoJitter) {
            node.election_timer.expires_at = now + node.config.election_timeout_min;
        }
        if bugs.has(Bug::AcceptsWithoutLimit) {
            node.config.max_uncommitted_bytes = usize::MAX;
        }
        if bugs.has(Bug::CompactsPastSentSnapshot) {
            node.config.max_transfer_log_bytes = 0;
        }
        Ok(node)
    }

    pub(super) fn step_with_bugs(&mut self, now: Instant, input: Input, effects: &mut Effects) {
        self.step_down_late(now, effects);
        let before = Before {
            state: self.state.clone(),
            hard_state: self.hard_state,
            commit: self.commit,
            election_at: self.election_timer.expires_at,
            next_read_id: self.forwarded_reads.next_id,
            durable_index: self.queue.durable_index,
            appends: self.queue.appends.clone(),
            configuration_index: self.configurations.latest_index(),
        };
        let mut step = Effects::default();
        let rest = match input {
            Input::Message(message) => self.message_with_bugs(now, message, &mut step),
            input => self.input_with_bugs(now, input, &mut step),
        };
        match rest {
            Continue(input) => self.react(now, input, &mut step),
            // What `react` does after every input.
            Break(()) => self.election_timer.measure_writes(now, &self.queue),
        }
        self.win_by_half(now, &mut step);
        self.count_learners_for_quorum();
        self.distort_votes(now, &before, &mut step);
        self.distort_replication(now, &before, &mut step);
        self.slow_down_followers(now, &mut step);
        self.distort_reads(now, &before);
        self.distort_membership(now, &before, &mut step);
        effects.writes.append(&mut step.writes);
        effects.sends.append(&mut step.sends);
        effects.events.append(&mut step.events);
    }

    /// All that can go wrong with an input other than a message, before the right code sees it.
    fn input_with_bugs(
        &mut self,
        now: Instant,
        input: Input,
        effects: &mut Effects,
    ) -> ControlFlow<(), Input> {
        self.distort_read(now, &input, effects)?;
        self.distort_operator_request(now, &input, effects)?;
        self.distort_snapshot_input(now, &input, effects)?;
        Continue(input)
    }

    /// All that can go wrong with a message. The right code handles it in the end, unless a bug has done so.
    fn message_with_bugs(
        &mut self,
        now: Instant,
        mut message: Message,
        effects: &mut Effects,
    ) -> ControlFlow<(), Input> {
        self.lead_in_foreign_term(now, &message, effects)?;
        self.continue_catch_up(now, &message, effects)?;
        self.continue_replication(&message, effects);
        self.distort_term(&mut message, effects)?;
        let term = self.hard_state.term;
        if !self.apply_term_rules(now, &message, effects) {
            return Break(());
        }
        if term < self.hard_state.term && self.bugs.has(Bug::LeaseGrantForgottenAtTerm) {
            self.lease_grant.until = now;
        }
        self.distort_vote_message(now, &mut message, effects)?;
        self.distort_append(now, &mut message, effects)?;
        self.count_learner_for_reads(&message);
        self.ignore_slow_installation(now, &mut message, effects)?;
        self.distort_append_reply(now, &mut message, effects)?;
        self.distort_read_index(now, &message, effects)?;
        self.distort_timeout_now(now, &message, effects)?;
        self.distort_snapshot_message(now, &mut message, effects)?;
        self.on_current_message(now, message, effects);
        Break(())
    }
}
