//! Bugs after which a leader serves a follower slowly.

use super::super::Node;
use super::super::progress::ProgressState;
use super::super::role_state::State;
use crate::effect::{Effects, Send};
use crate::injected_bug::{Bug, Bugs};
use crate::message::{AppendOutcome, Body, Message};
use crate::types::{EntryId, Instant, LogIndex, NodeId, Term};
use alloc::collections::BTreeMap;
use core::ops::ControlFlow::{self, Break, Continue};
use core::time::Duration;

const BACKOFF: Duration = Duration::from_millis(200);

/// The heartbeats for which a leader waits for the installation of a snapshot.
const INSTALLATION_HEARTBEATS: u32 = 20;

/// What these bugs remember of the followers in one term.
#[derive(Clone, Debug, Default)]
pub(in crate::node) struct SlowFollowers {
    term: Term,
    /// When a follower that was silent gets entries again.
    backoffs: BTreeMap<NodeId, Instant>,
    /// When the transfer of a snapshot began; `None` once the leader searches instead.
    transfers: BTreeMap<NodeId, Option<Instant>>,
}

impl<B: Bugs> Node<B> {
    /// After a step of a leader.
    pub(super) fn slow_down_followers(&mut self, now: Instant, effects: &mut Effects) {
        let backs_off = self.bugs.has(Bug::BackoffNeverCleared);
        let State::Leader(leadership) = &mut self.state else { return };
        if !backs_off && !self.bugs.has(Bug::SlowInstallationIgnored) {
            return;
        }
        let slow = self.slow_followers.get_or_insert_default();
        if slow.term != self.hard_state.term {
            **slow = SlowFollowers { term: self.hard_state.term, ..SlowFollowers::default() };
        }
        for follower in &leadership.followers {
            if backs_off && self.config.election_timeout_min < now.since(follower.contact) {
                slow.backoffs.entry(follower.node).or_insert(now);
            }
            if follower.is_receiving_snapshot() {
                slow.transfers.entry(follower.node).or_default().get_or_insert(now);
            } else if slow.transfers.get(&follower.node).is_some_and(Option::is_some) {
                slow.transfers.remove(&follower.node);
            }
        }
        effects.sends.retain(|Send { message, .. }| {
            let (Body::AppendEntries { prev, entries, .. }, Some(due_at), Some(follower)) =
                (&message.body, slow.backoffs.get_mut(&message.to), leadership.follower_mut(message.to))
            else {
                return true;
            };
            if entries.is_empty() {
                return true;
            }
            if *due_at <= now {
                *due_at = now + BACKOFF;
                return true;
            }
            // As if the leader had not tried to send it.
            follower.next = follower.next.min(prev.index.next());
            match &mut follower.state {
                ProgressState::Replicate { inflight } => inflight.take_back(prev.index),
                ProgressState::Probe { sent, .. } => *sent = None,
                ProgressState::Snapshot(_) | ProgressState::LostState => {}
            }
            false
        });
    }

    /// A leader gets the answer of a follower to which it has sent a snapshot.
    pub(super) fn ignore_slow_installation(
        &mut self,
        now: Instant,
        message: &mut Message,
        effects: &mut Effects,
    ) -> ControlFlow<()> {
        let from = message.from;
        let is_injected = self.bugs.has(Bug::SlowInstallationIgnored);
        let (State::Leader(leadership), Some(slow), Body::AppendReply { round, outcome }, true) =
            (&mut self.state, &mut self.slow_followers, &mut message.body, is_injected)
        else {
            return Continue(());
        };
        let (Some(follower), Some(began)) = (leadership.follower_mut(from), slow.transfers.get_mut(&from))
        else {
            return Continue(());
        };
        let offered = follower.next.previous();
        match (*began, outcome) {
            (Some(at), AppendOutcome::Accepted { matched })
                if offered <= *matched
                    && self.config.heartbeat_interval * INSTALLATION_HEARTBEATS < now.since(at) =>
            {
                *began = None;
                follower.next = self.log.last().index.next();
                follower.state = ProgressState::Probe { sent: None, until: LogIndex::ZERO };
            }
            (None, AppendOutcome::Accepted { matched }) if *matched < offered => {}
            (None, AppendOutcome::Accepted { .. }) => {
                slow.transfers.remove(&from);
                return Continue(());
            }
            (None, AppendOutcome::Rejected { hint, .. }) => {
                let index = LogIndex(offered.0.saturating_sub(1));
                *hint = self.log.term(index).map_or(*hint, |term| EntryId { term, index });
                return Continue(());
            }
            (Some(_), _) => return Continue(()),
        }
        self.record_contact(now, from, *round);
        self.replicate_to_node(from, effects);
        Break(())
    }
}
