//! Draws conditions that rare bugs need and that other faults hardly cause: diverged logs, single messages that arrive
//! terms too late, and clients that keep writing to a leader without a quorum.

use super::faults::{Intensity, ShortFaults, nemesis_of};
use crate::generators::language::draw::Odds::{self, Always, OneIn};
use crate::generators::language::draw::{Draw, Weighted};
use crate::generators::language::schedule::{millis, rule_for_all};
use crate::generators::language::script::Script;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::interface::replica::MessageKind;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Action, Cluster, Fault, Rule, TimelineEvent, Verdict};
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::RangeInclusive;

/// The kinds of messages whose delay or duplication can reveal a bug, with the weights by which they are drawn.
const LATE_MESSAGE_KINDS: Weighted<MessageKind> = &[
    (MessageKind::AppendReply, 4),
    (MessageKind::AppendEntries, 4),
    (MessageKind::TimeoutNow, 4),
    (MessageKind::RequestVote, 2),
    (MessageKind::VoteReply, 2),
    (MessageKind::PreVoteReply, 1),
    (MessageKind::InstallSnapshot, 2),
    (MessageKind::SnapshotReply, 1),
    (MessageKind::ReadIndexReply, 1),
    (MessageKind::Stale, 1),
];

const DIVERGED_LOGS: Odds = OneIn(4);
const ISOLATION_AT_START: Odds = OneIn(2);
const LATE_MESSAGES: Odds = OneIn(3);
const LATE_KINDS_PER_RUN: RangeInclusive<u64> = 1..=3;
const STICKY_WRITERS: Weighted<u32> = &[(0, 3), (1, 2), (2, 1)];
const ISOLATE_ALL_NODES: Odds = OneIn(3);
const LATE_FROM_ONE_SENDER: Odds = OneIn(2);
const DELAY_IN_HALF_TIMEOUTS: RangeInclusive<u64> = 1..=30;
const NTH_MESSAGE_IS_DELAYED: RangeInclusive<u64> = 1..=40;
const DELAY_INSTEAD_OF_DUPLICATE: Weighted<bool> = &[(true, 1), (false, 2)];

impl Script<'_> {
    pub(super) fn rare_conditions(&mut self, faults: &mut ShortFaults) {
        let ShortFaults { nemeses, rules, events } = faults;
        if 1 < self.scenario.cluster.nodes && self.draw.happens(DIVERGED_LOGS) {
            self.start_from_any_logs(Always);
            if self.draw.happens(ISOLATION_AT_START) {
                *events = self.draw.initial_isolation(&self.scenario.cluster, self.scenario.duration);
            }
        }
        let Scenario { cluster, workload, duration, .. } = &mut self.scenario;
        if 1 < cluster.nodes && self.draw.happens(LATE_MESSAGES) {
            let count = self.draw.in_range(LATE_KINDS_PER_RUN);
            for _ in 0..count {
                let rule = self.draw.late_messages(cluster, *duration);
                // Of two rules for the same kind, the second might never apply.
                if rules.iter().all(|other| other.kind != rule.kind) {
                    rules.push(rule);
                }
            }
            // A rule for `TimeoutNow` needs leadership transfers, because only those send it.
            let transfer = Fault::TransferLeadership;
            if rules.iter().any(|rule| rule.kind == Some(MessageKind::TimeoutNow))
                && nemeses.iter().all(|nemesis| nemesis.fault != transfer)
            {
                nemeses.push(nemesis_of(transfer, Intensity::Medium, cluster.election_timeout_min));
            }
        }
        if let Some(workload) = workload {
            // At least one client stays free to move between the nodes.
            let free_clients = workload.clients - workload.sticky_readers;
            workload.sticky_writers = self.draw.of(STICKY_WRITERS).min(free_clients.saturating_sub(1));
        }
    }
}

impl Draw {
    /// Isolates one node or all nodes at the start. A single one returns with its old log when the others have appended
    /// more, and may need a snapshot. If all are isolated, the diverged logs are what the first election starts from.
    fn initial_isolation(&mut self, cluster: &Cluster, duration: Span) -> Vec<TimelineEvent> {
        let count = if self.happens(ISOLATE_ALL_NODES) { cluster.nodes } else { 1 };
        let first = self.below(cluster.nodes);
        let healing = self.between(1, millis(duration) - 1);
        let mut events = Vec::new();
        for offset in 0..count {
            let node = (first + offset) % cluster.nodes + 1;
            events.push(TimelineEvent { at: Span::ZERO, action: Action::Isolate(Target::Node(node)) });
        }
        events.push(TimelineEvent { at: Span::millis(healing), action: Action::Heal {} });
        events
    }

    /// A rule that delays or duplicates messages of one kind for so long that their sender may have lost the leadership
    /// and won it again.
    fn late_messages(&mut self, cluster: &Cluster, duration: Span) -> Rule {
        let kind = self.of(LATE_MESSAGE_KINDS);
        let from =
            if self.happens(LATE_FROM_ONE_SENDER) { Some(self.between(1, cluster.nodes)) } else { None };
        let late = cluster.election_timeout_min * self.in_range(DELAY_IN_HALF_TIMEOUTS) / 2;
        // Delaying all messages of a frequent kind would stop the cluster, so only one of them is delayed.
        let is_rare = matches!(kind, MessageKind::TimeoutNow | MessageKind::Stale);
        let is_delayed = self.of(DELAY_INSTEAD_OF_DUPLICATE);
        let verdict = if is_delayed { Verdict::Delay(late) } else { Verdict::Duplicate(late) };
        let nth = if is_delayed && !is_rare { Some(self.in_range(NTH_MESSAGE_IS_DELAYED)) } else { None };
        Rule { from: from.map(Target::Node), kind: Some(kind), nth, ..rule_for_all(duration, verdict) }
    }
}
