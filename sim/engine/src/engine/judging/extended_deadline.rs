//! Gives a cluster more time to recover while it is catching up. A deadline that the scenario states is never extended.
//!
//! Progress is an answer to a client, or an index of a node that rises towards the end of the longest log. Entries that were
//! appended after the last answer don't count, because a cluster that elects one leader after another appends them for ever.

use super::{Judge, WorldView};
use crate::base::time::{Span, Time};
use crate::checking::Checkers;
use crate::engine::host::Host;
use crate::interface::replica::Replica;
use crate::scenarios::scalar::MAX_SPAN;
use seaworthy_core::types::LogIndex;

/// With all its extensions, a cluster gets at most this many times its time to recover.
const FACTOR_MAX: u64 = 200;

/// The progress of a cluster since its faults have ended.
pub(super) struct RecoveryProgress {
    healed_at: Time,
    /// When the latest progress was noticed.
    advanced_at: Time,
    /// The latest deadline, if it was extended.
    extended_to: Option<Time>,
    answers: u64,
    /// The highest index of any node at the last answer, or at the end of the faults.
    target: LogIndex,
    nodes: Vec<Indexes>,
}

#[derive(Clone, Copy)]
struct Indexes {
    applied: LogIndex,
    /// The highest match index that a leader has for the node.
    matched: LogIndex,
    /// The end of the node's log, which shows its progress if leaders don't report their match indexes.
    last: LogIndex,
}

impl Indexes {
    fn of<R: Replica>(host: &Host<R>, run: &WorldView<'_, R>) -> Self {
        let followers = run.hosts.iter().flat_map(|leader| &leader.view.followers);
        let matched = followers.filter(|follower| follower.node == host.id).map(|follower| follower.matched);
        Self {
            applied: host.view.applied,
            matched: matched.max().unwrap_or(LogIndex::ZERO),
            last: host.view.last.index,
        }
    }

    /// Adopts the present indexes, and returns whether one of them has come closer to `target`.
    fn advance(&mut self, new: Self, target: LogIndex) -> bool {
        let pairs = [(self.applied, new.applied), (self.matched, new.matched), (self.last, new.last)];
        // Keep the highest match index: every new leader raises its own from zero, which is no progress.
        *self = Self { matched: self.matched.max(new.matched), ..new };
        pairs.into_iter().any(|(before, after)| before < after.min(target))
    }
}

impl<R: Replica> Judge<R> {
    /// Begins to follow the progress of a cluster whose faults have just ended, unless its deadline is exact.
    pub(crate) fn watch_progress(&mut self, run: &WorldView<'_, R>) {
        self.recovery_progress = run.scenario.liveness.within.is_none().then(|| RecoveryProgress {
            healed_at: run.now,
            advanced_at: run.now,
            extended_to: None,
            answers: run.counts.operations.ok,
            target: run.highest_index(),
            nodes: run.hosts.iter().map(|host| Indexes::of(host, run)).collect(),
        });
    }

    /// Notes the progress since the last call.
    pub(crate) fn look_for_progress(&mut self, run: &WorldView<'_, R>) {
        let Some(progress) = &mut self.recovery_progress else { return };
        if progress.answers < run.counts.operations.ok {
            progress.answers = run.counts.operations.ok;
            progress.target = run.highest_index();
            progress.advanced_at = run.now;
        }
        for (indexes, host) in progress.nodes.iter_mut().zip(run.hosts) {
            if indexes.advance(Indexes::of(host, run), progress.target) {
                progress.advanced_at = run.now;
            }
        }
    }

    /// Returns a later deadline for a cluster that has missed its deadline, if it has made progress recently.
    pub(crate) fn extend_deadline(&mut self, run: &WorldView<'_, R>) -> Option<Time> {
        self.look_for_progress(run);
        let within = run.scenario.time_to_recover();
        let patience = within / 2 + self.time_for_snapshot(run);
        let progress = self.recovery_progress.as_mut()?;
        let deadline = (progress.advanced_at + patience).min(progress.healed_at + within * FACTOR_MAX);
        if deadline <= run.now {
            return None;
        }
        progress.extended_to = Some(deadline);
        Some(deadline)
    }

    /// The time to recover, with its extensions.
    pub(crate) fn time_given(&self, run: &WorldView<'_, R>) -> Span {
        match self.recovery_progress {
            Some(RecoveryProgress { healed_at, extended_to: Some(deadline), .. }) => deadline - healed_at,
            _ => run.scenario.time_to_recover(),
        }
    }

    /// How long it may take to encode, send and decode the largest snapshot so far. No index rises in that time.
    fn time_for_snapshot(&self, run: &WorldView<'_, R>) -> Span {
        let bytes = self.checkers.as_ref().map_or(0, Checkers::largest_snapshot);
        let chunks = bytes / u64::from(run.scenario.cluster.max_chunk_bytes);
        let work = run.hosts.iter().map(|host| host.cpu.state_duration(bytes)).max().unwrap_or_default();
        let one_way = run.scenario.slowest_hop().0.saturating_mul(chunks).saturating_add(work.0);
        Span(one_way.saturating_mul(2)).min(MAX_SPAN)
    }
}

impl<R: Replica> WorldView<'_, R> {
    fn highest_index(&self) -> LogIndex {
        let highest = self.hosts.iter().map(|host| host.view.last.index.max(host.view.applied));
        highest.max().expect("a cluster has a node")
    }
}
