//! Draws conditions that rare bugs need and that other faults hardly cause: diverged logs, single messages that arrive
//! terms too late, and clients that keep writing to a leader without a quorum.

use super::faults::{Intensity, ShortFaults, nemesis_of};
use crate::base::time::Span;
use crate::generators::language::draw::{Draw, Odds};
use crate::generators::language::schedule::{millis, rule_for_all};
use crate::generators::language::script::Script;
use crate::interface::replica::MessageKind;
use crate::scenarios::Scenario;
use crate::scenarios::model::{Action, Cluster, Fault, Rule, Verdict};
use crate::scenarios::scalar::Target;

/// The kinds of messages whose delay or duplication can reveal a bug, with the weights by which they are drawn.
const LATE_MESSAGE_KINDS: [(MessageKind, u32); 10] = [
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

impl Script<'_> {
    pub(super) fn rare_conditions(&mut self, ShortFaults { nemeses, rules, actions }: &mut ShortFaults) {
        if 1 < self.scenario.cluster.nodes && self.draw.one_in(4) {
            self.start_from_any_logs(Odds::Always);
            if self.draw.one_in(2) {
                *actions = self.draw.initial_isolation(&self.scenario.cluster, self.scenario.duration);
            }
        }
        let Scenario { cluster, workload, duration, .. } = &mut self.scenario;
        if 1 < cluster.nodes && self.draw.one_in(3) {
            let count = self.draw.between(1, 3);
            for _ in 0..count {
                let rule = self.draw.late_messages(cluster, *duration);
                // Of two rules for the same kind, the second might never apply.
                if rules.iter().all(|other| other.kind != rule.kind) {
                    rules.push(rule);
                }
            }
            // `TimeoutNow` is only sent in a leadership transfer.
            let transfer = Fault::TransferLeadership;
            if rules.iter().any(|rule| rule.kind == Some(MessageKind::TimeoutNow))
                && nemeses.iter().all(|nemesis| nemesis.fault != transfer)
            {
                nemeses.push(nemesis_of(transfer, Intensity::Medium, cluster.election_timeout_min));
            }
        }
        if let Some(workload) = workload {
            let rest = workload.clients - workload.sticky_readers;
            workload.sticky_writers = self.draw.of(&[(0, 3), (1, 2), (2, 1)]).min(rest.saturating_sub(1));
        }
    }
}

impl Draw {
    /// Isolates one node or all nodes at the start. A single one returns with its old log when the others have appended
    /// more, and may need a snapshot. If all are isolated, the diverged logs are what the first election starts from.
    fn initial_isolation(&mut self, cluster: &Cluster, duration: Span) -> Vec<(u64, Action)> {
        let count = if self.one_in(3) { cluster.nodes } else { 1 };
        let first = self.below(cluster.nodes);
        let back = self.between(1, millis(duration) - 1);
        let isolate = |place| Action::Isolate(Target::Node((first + place) % cluster.nodes + 1));
        (0..count).map(|place| (0, isolate(place))).chain([(back, Action::Heal {})]).collect()
    }

    /// A rule that delays or duplicates messages of one kind for so long that their sender may have lost the leadership
    /// and won it again.
    fn late_messages(&mut self, cluster: &Cluster, duration: Span) -> Rule {
        let kind = self.of(&LATE_MESSAGE_KINDS);
        let from = self.one_in(2).then(|| self.between(1, cluster.nodes));
        let late = Span(cluster.election_timeout_min.0 * self.between(1, 30) / 2);
        // Delaying all messages of a frequent kind would stop the cluster: of these, one is delayed or all are
        // duplicated.
        let rare = matches!(kind, MessageKind::TimeoutNow | MessageKind::Stale);
        let (nth, verdict) = match self.below(3) {
            0 if rare => (None, Verdict::Delay(late)),
            0 => (Some(self.between(1, 40)), Verdict::Delay(late)),
            _ => (None, Verdict::Duplicate(late)),
        };
        Rule { from: from.map(Target::Node), kind: Some(kind), nth, ..rule_for_all(duration, verdict) }
    }
}
