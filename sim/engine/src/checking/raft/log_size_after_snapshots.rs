//! Tracks how nodes compact their logs, for the checker of bounded resources. It knows when a node may be busy with a snapshot, and
//! how much of the log each snapshot leaves.

use crate::base::collections::sorted_map::{SortedMap, SortedSet};
use crate::base::observation::{LogFacts, SnapshotFact, View};
use crate::base::property::{About, Violation, rule};
use crate::checking::general::bounded_resources::Limits;
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;
use seaworthy_core::types::{LogIndex, NodeId};

/// The state of compaction at all nodes.
#[derive(Clone, Debug, Default)]
pub(crate) struct LogCompaction {
    /// The nodes that have background work, and so may be encoding their state.
    nodes_at_work: SortedSet<NodeId>,
    /// The snapshots that left more of the log than usual, by node and last index, with the last entry that they removed.
    long_logs: SortedMap<(NodeId, LogIndex), LogIndex>,
    /// The nodes whose last snapshot has removed nothing from a long log. Many designs trim it only once the snapshot is durable.
    owing_trim: SortedSet<NodeId>,
}

impl LogCompaction {
    pub(crate) fn on_background_work(&mut self, node: NodeId, count: usize) {
        if count == 0 {
            self.nodes_at_work.remove(&node);
        } else {
            self.nodes_at_work.insert(node);
        }
    }

    /// A node started. Its log may still be as long as a snapshot has left it.
    pub(crate) fn on_boot(
        &mut self,
        limits: &Limits,
        node: NodeId,
        snapshot: Option<&SnapshotFact<'_>>,
        log: &LogFacts,
    ) {
        self.nodes_at_work.remove(&node);
        self.owing_trim.remove(&node);
        self.long_logs.retain(|(owner, _), _| *owner != node);
        let Some(snapshot) = snapshot else { return };
        let last = snapshot.last.index;
        let covered = log.entries.iter().take_while(|entry| entry.id.index <= last);
        if is_long(limits, last.0 - log.base.index.0, covered.map(|entry| entry.bytes).sum()) {
            self.long_logs.insert((node, last), log.base.index);
        }
    }

    /// A node takes a snapshot that removes its log up to `compacted`. It may keep more of the log than usual in two cases. A leader
    /// may keep entries for a follower that lacks them, up to a limit. And any node may keep its whole log, if its next such write
    /// trims it.
    pub(crate) fn on_snapshot(
        &mut self,
        observed: &ObservedCluster,
        limits: &Limits,
        node: NodeId,
        last: LogIndex,
        compacted: LogIndex,
    ) -> Result<(), Violation> {
        let kept = last.0.saturating_sub(compacted.0);
        let leader = observed.node(node);
        let bytes = leader.log.bytes(compacted, last).unwrap_or(0);
        let owed_trim = self.owing_trim.contains(&node);
        self.owing_trim.remove(&node);
        if !is_long(limits, kept, bytes) {
            return Ok(());
        }
        let lacks = |follower: NodeId| follower != node && leader.matched(follower) <= compacted;
        let is_needed = leader.leads() && leader.membership.nodes().any(lacks);
        if is_needed && bytes <= limits.transfer_log_bytes {
            self.long_logs.insert((node, last), compacted);
            return Ok(());
        }
        if kept <= limits.trailing_entries {
            // Only the bytes are too many. Leave them to `bounded_resources`, which judges what the node reports to hold.
            return Ok(());
        }
        if !owed_trim && compacted <= leader.log.base() {
            self.owing_trim.insert(node);
            self.long_logs.insert((node, last), compacted);
            return Ok(());
        }
        let me = NodeAtTerm(node, leader.last_view.term);
        let detail =
            format!("{me} keeps {kept} entries ({bytes} bytes) that its snapshot up to index {last} covers")
                .about(&[&me, &last]);
        Err(rule::LOG_SIZE.violation(node, detail))
    }

    /// Whether the node may be encoding its state.
    #[inline]
    pub(crate) fn may_be_under_way(&self, node: NodeId) -> bool {
        self.nodes_at_work.contains(&node)
    }

    /// The last entry that the node's current snapshot has removed from its log, if it left more than usual.
    pub(crate) fn long_log_base(&self, view: &View) -> Option<LogIndex> {
        self.long_logs.get(&(view.node, view.snapshot?.index)).copied()
    }

    /// A node has taken a step: older snapshots do not matter any more.
    pub(crate) fn on_step(&mut self, view: &View) {
        let current = view.snapshot.map_or(LogIndex::ZERO, |snapshot| snapshot.index);
        if !self.long_logs.is_empty() {
            self.long_logs.retain(|(node, last), _| *node != view.node || current <= *last);
        }
    }
}

/// Whether a log that keeps this many of the `entries` and `bytes` that its snapshot covers is longer than usual.
fn is_long(limits: &Limits, entries: u64, bytes: u64) -> bool {
    limits.trailing_entries < entries || limits.snapshot_bytes.is_some_and(|limit| limit.get() < bytes)
}
