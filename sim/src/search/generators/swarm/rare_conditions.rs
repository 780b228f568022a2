//! Draws conditions that rare bugs need and that other faults hardly cause: diverged logs, single messages that arrive
//! terms too late, and clients that keep writing to a leader without a quorum.

use super::faults::{Intensity, nemesis_of};
use crate::base::time::Span;
use crate::interface::replica::MessageKind;
use crate::scenario::Scenario;
use crate::scenario::model::{Action, Cluster, Fault, InitialDisk, Rule, TimelineEvent, Verdict};
use crate::scenario::scalar::Target;
use crate::search::generators::language::draw::Draw;
use std::iter::repeat_n;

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

impl Draw {
    /// These draws follow all others, so that the rest of the scenario of a seed stays the same.
    pub(super) fn add_rare_conditions(&mut self, scenario: &mut Scenario) {
        let Scenario { cluster, workload, timeline, rules, nemesis, duration, .. } = scenario;
        if 1 < cluster.nodes && self.one_in(4) {
            cluster.initial = self.diverged_logs(cluster);
            if self.one_in(2) {
                *timeline = self.initial_isolation(cluster, *duration);
            }
        }
        if 1 < cluster.nodes && self.one_in(3) {
            let count = self.between(1, 3);
            for _ in 0..count {
                let rule = self.late_messages(cluster, *duration);
                // Of two rules for the same kind, the second might never apply.
                if rules.iter().all(|other| other.kind != rule.kind) {
                    rules.push(rule);
                }
            }
            // `TimeoutNow` is only sent in a leadership transfer.
            let transfer = Fault::TransferLeadership;
            if rules.iter().any(|rule| rule.kind == Some(MessageKind::TimeoutNow))
                && nemesis.iter().all(|nemesis| nemesis.fault != transfer)
            {
                nemesis.push(nemesis_of(transfer, Intensity::Medium, cluster.election_timeout_min));
            }
        }
        if let Some(workload) = workload {
            let rest = workload.clients - workload.sticky_readers;
            workload.sticky_writers = self.of(&[(0, 3), (1, 2), (2, 1)]).min(rest.saturating_sub(1));
        }
    }

    /// Initial disks with logs as in Raft Figure 7, left behind by a sequence of leaders. In each term, a node that a
    /// majority could vote for leads, appends entries, and replicates some of them to a few others. All nodes know the
    /// last of these terms, so that it cannot be won again.
    pub(crate) fn diverged_logs(&mut self, cluster: &Cluster) -> Vec<InitialDisk> {
        let nodes = cluster.nodes as usize;
        let mut logs: Vec<Vec<u64>> = vec![Vec::new(); nodes];
        let terms = self.between(1, 4);
        let sharing = self.of(&[(2, 1), (3, 2), (6, 1)]);
        for term in 1..=terms {
            let standing = |log: &Vec<u64>| (log.last().copied(), log.len());
            let electable = |log: &Vec<u64>| {
                logs.iter().filter(|other| standing(other) <= standing(log)).count() > nodes / 2
            };
            let candidates: Vec<usize> = (0..nodes).filter(|node| electable(&logs[*node])).collect();
            let leader = candidates[self.below(candidates.len() as u64) as usize];
            let burst = if self.one_in(3) { 12 } else { 3 };
            let count = self.between(1, burst) as usize;
            logs[leader].extend(repeat_n(term, count));
            for node in (0..nodes).filter(|node| *node != leader) {
                if self.one_in(sharing) {
                    let end = self.between(1, logs[leader].len() as u64) as usize;
                    let held = logs[leader][..end].to_vec();
                    if !logs[node].starts_with(&held) {
                        logs[node] = held;
                    }
                }
            }
        }
        let mut disks = Vec::new();
        for (log, node) in logs.into_iter().zip(1..) {
            let term = terms + self.of(&[(0, 3), (1, 2), (2, 1)]);
            disks.push(InitialDisk { node, term, vote: None, log });
        }
        disks
    }

    /// Isolates one node or all nodes at the start. A single one returns with its old log when the others have appended
    /// more, and may need a snapshot. If all are isolated, the diverged logs are what the first election starts from.
    fn initial_isolation(&mut self, cluster: &Cluster, duration: Span) -> Vec<TimelineEvent> {
        let count = if self.one_in(3) { cluster.nodes } else { 1 };
        let first = self.below(cluster.nodes);
        let back = Span::millis(self.between(1, duration.0 / 1_000_000 - 1));
        let isolate = |place| Action::Isolate(Target::Node((first + place) % cluster.nodes + 1));
        let mut timeline: Vec<TimelineEvent> =
            (0..count).map(|place| TimelineEvent { at: Span::ZERO, action: isolate(place) }).collect();
        timeline.push(TimelineEvent { at: back, action: Action::Heal {} });
        timeline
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
        Rule {
            from,
            to: None,
            kind: Some(kind),
            term: None,
            with_entries: None,
            nth,
            after: None,
            before: Some(duration),
            verdict,
        }
    }
}
