//! Crash consistency: after a crash, the disk of a node holds a prefix of its writes, which contains at least every
//! write that was reported durable. This is the contract between [`Replica`](crate::interface::replica::Replica) and its disk, on
//! which the durability of votes and entries depends (Raft Figure 2, "persistent state").
//!
//! Writes form one queue. Each write leads from one state of the disk to the next, so the queue is kept as the list of
//! these states. A write that becomes durable must lead to the next state in the list. After a restart, the disk must
//! be in one of the remaining states, or still in the last one reported.

use crate::base::collections::sorted_map::SortedSet;
use crate::base::observation::HardStateFact;
use crate::base::property::{About, Subject, Subjects, Violation, rule};
use crate::checking::observed::hash_chain::Gap;
use crate::checking::observed::observed_cluster::{ObservedCluster, ObservedNode, position};
use seaworthy_core::types::{EntryId, NodeId};
use std::collections::VecDeque;
use std::fmt;

/// The write queues of all nodes.
#[derive(Clone, Debug)]
pub(crate) struct CrashConsistency {
    /// For each node, the states to which its writes in flight lead. Node n is at position n - 1.
    queues: Vec<VecDeque<DiskState>>,
    /// The nodes whose disk was replaced by an old backup since they last ran.
    restored_backups: SortedSet<NodeId>,
}

/// An outline of the contents of a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DiskState {
    hard_state: HardStateFact,
    /// The last entry of the snapshot; `None` on a blank disk.
    snapshot: Option<EntryId>,
    last: EntryId,
    /// The chain hash at `last`.
    hash: u64,
}

impl CrashConsistency {
    pub(crate) fn new(observed: &ObservedCluster) -> Self {
        Self {
            queues: observed.nodes().map(|_| VecDeque::new()).collect(),
            restored_backups: SortedSet::new(),
        }
    }

    /// A node queues a term and vote.
    pub(crate) fn on_hard_state_written(
        &mut self,
        observed: &ObservedCluster,
        node: NodeId,
        hard_state: HardStateFact,
    ) {
        let queue = self.queue(node);
        let latest = queue.back().copied().unwrap_or_else(|| DiskState::of(observed.node(node)));
        queue.push_back(DiskState { hard_state, ..latest });
    }

    /// A node queues the entries that it just appended to its log.
    pub(crate) fn on_appended(&mut self, observed: &ObservedCluster, node: NodeId) {
        let log = &observed.node(node).log;
        let queue = self.queue(node);
        let latest = queue.back().copied().unwrap_or_else(|| DiskState::of(observed.node(node)));
        queue.push_back(DiskState { last: log.last(), hash: log.tip().hash, ..latest });
    }

    /// A node queues a snapshot, which has just replaced the beginning of its log, or all of it.
    pub(crate) fn on_snapshot_written(&mut self, observed: &ObservedCluster, node: NodeId, last: EntryId) {
        self.on_appended(observed, node);
        let state = self.queue(node).back_mut().expect("it was pushed above");
        state.snapshot = Some(last);
    }

    /// A disk lost everything, and with it the writes in flight.
    pub(crate) fn on_wiped(&mut self, node: NodeId) {
        self.queue(node).clear();
    }

    /// A disk was replaced by an old backup. Its contents are not a result of the node's writes, so the next start is
    /// not checked.
    pub(crate) fn on_restored(&mut self, node: NodeId) {
        self.on_wiped(node);
        self.restored_backups.insert(node);
    }

    /// A write became durable: it must be the next in the queue.
    pub(crate) fn on_durable(&mut self, observed: &ObservedCluster, node: NodeId) -> Result<(), Violation> {
        let state = DiskState::of(observed.node(node));
        match self.queue(node).pop_front() {
            Some(next) if next == state => Ok(()),
            Some(next) => {
                let detail =
                    format!("the disk of {node} now holds {state}, but its next write leads to {next}")
                        .about(&[&state, &next]);
                Err(rule::WRITES_IN_ORDER.violation(node, detail))
            }
            None => {
                let detail = format!("the disk of {node} now holds {state}, but {node} has written nothing")
                    .about(&[&state]);
                Err(rule::WRITES_IN_ORDER.violation(node, detail))
            }
        }
    }

    /// A node has started, and `observed` contains the state in which it found its disk. `known` is the last state that
    /// was reported durable.
    pub(crate) fn on_boot(
        &mut self,
        observed: &ObservedCluster,
        node: NodeId,
        known: DiskState,
    ) -> Result<(), Violation> {
        let found = DiskState::of(observed.node(node));
        if self.restored_backups.remove(&node) {
            return Ok(());
        }
        let queue = self.queue(node);
        if found != known && !queue.contains(&found) {
            let in_flight = queue.len();
            let detail = format!(
                "{node} started with {found}, but its disk had held {known}, \
                 and none of its {in_flight} writes in flight leads to that"
            )
            .about(&[&found, &known]);
            observed.unchecked.report(rule::RESTART_KEEPS_WRITES, node, detail)?;
        }
        queue.clear();
        Ok(())
    }

    fn queue(&mut self, node: NodeId) -> &mut VecDeque<DiskState> {
        &mut self.queues[position(node)]
    }
}

/// The violation for a write that does not continue the log on the disk.
pub(crate) fn gap(node: NodeId, gap: Gap) -> Violation {
    rule::DISK_WITHOUT_GAP.violation(node, format!("the disk of {node} {gap}").about(&[&gap]))
}

impl DiskState {
    /// The state of this node's disk.
    pub(crate) fn of(node: &ObservedNode) -> Self {
        Self {
            hard_state: node.disk_hard_state,
            snapshot: node.disk_snapshot,
            last: node.disk_log.last(),
            hash: node.disk_log.tip().hash,
        }
    }
}

impl Subject for DiskState {
    fn add_to(&self, subjects: &mut Subjects) {
        subjects.add(&[&self.hard_state.vote, &self.snapshot, &self.last]);
    }
}

impl fmt::Display for DiskState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "term {}, ", self.hard_state.term)?;
        match self.hard_state.vote {
            Some(vote) => write!(f, "a vote for {vote}")?,
            None => f.write_str("no vote")?,
        }
        if let Some(last) = self.snapshot.filter(|last| *last != EntryId::ZERO) {
            write!(f, ", a snapshot up to {last}")?;
        }
        write!(f, " and a log up to {}", self.last)
    }
}
