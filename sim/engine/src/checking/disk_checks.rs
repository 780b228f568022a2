//! Runs the checks when a write becomes durable, and when a node starts from its disk.

use super::Checkers;
use super::general::crash_consistency::{self, DiskState};
use super::observed::observed_cluster::BootState;
use super::raft::{durability, leader_completeness, monotonicity, snapshot_matches_log, vote_once};
use crate::base::observation::{HardStateFact, LogFacts, SnapshotFact};
use crate::base::property::Violation;
use seaworthy_core::types::{EntryId, LogIndex, NodeId};

/// Old entries are forgotten only when there are at least this many.
const FORGET_MIN: u64 = 256;

impl Checkers {
    pub(super) fn on_boot(
        &mut self,
        node: NodeId,
        hard_state: HardStateFact,
        snapshot: Option<SnapshotFact<'_>>,
        log: &LogFacts,
        initial: bool,
    ) -> Result<(), Violation> {
        let last_reported = DiskState::of(self.observed.node(node));
        let committed_before = durability::committed_on_disk(&self.observed, node);
        let base = snapshot_matches_log::committed_base(&self.observed, node, log.base)?;
        self.log_compaction.on_boot(&self.limits, node, snapshot.as_ref(), log);
        if let Some(snapshot) = &snapshot {
            let link = snapshot_matches_log::on_boot(&self.observed, node, snapshot)?;
            self.observed.snapshots.insert(node, snapshot, link);
        }
        let booted = self.observed.boot(node, &BootState { hard_state, snapshot, log, base });
        booted.map_err(|gap| crash_consistency::gap(node, gap))?;
        for term in self.observed.undo_provisional_elections(node) {
            self.log_matching.forget_lost_entries(term, &self.observed.node(node).disk_log);
        }
        if initial {
            self.observed.record_initial_terms(log);
            return self.log_matching.on_initial(&self.observed, node);
        }
        let consistency = self.crash_consistency.on_boot(&self.observed, node, last_reported);
        self.if_disks_are_visible(consistency)?;
        self.if_disks_are_visible(leader_completeness::on_disk(&self.observed, node))?;
        self.if_disks_are_visible(durability::on_loss(&self.observed, node, committed_before))
    }

    pub(super) fn on_durable_hard_state(
        &mut self,
        node: NodeId,
        hard_state: HardStateFact,
    ) -> Result<(), Violation> {
        self.if_disks_are_visible(monotonicity::on_durable(&self.observed, node, hard_state))?;
        self.if_disks_are_visible(vote_once::on_durable(&self.observed, node, hard_state))?;
        self.observed.persist_hard_state(node, hard_state);
        let consistency = self.crash_consistency.on_durable(&self.observed, node);
        self.if_disks_are_visible(consistency)
    }

    pub(super) fn on_durable_append(&mut self, node: NodeId, log: &LogFacts) -> Result<(), Violation> {
        let end = self.observed.node(node).disk_log.end().min(self.observed.committed_log.end());
        let may_replace_committed = log.first_index() <= end;
        let committed_before =
            if may_replace_committed { durability::committed_on_disk(&self.observed, node) } else { None };
        self.observed.persist_append(node, log).map_err(|gap| crash_consistency::gap(node, gap))?;
        let consistency = self.crash_consistency.on_durable(&self.observed, node);
        self.if_disks_are_visible(consistency)?;
        self.if_disks_are_visible(leader_completeness::on_disk(&self.observed, node))?;
        if may_replace_committed {
            self.if_disks_are_visible(durability::on_loss(&self.observed, node, committed_before))?;
        }
        Ok(())
    }

    pub(super) fn on_durable_snapshot(
        &mut self,
        node: NodeId,
        last: EntryId,
        compacted: LogIndex,
    ) -> Result<(), Violation> {
        self.if_disks_are_visible(monotonicity::on_durable_snapshot(&self.observed, node, last))?;
        let link = snapshot_matches_log::committed_base(&self.observed, node, last)?;
        let committed_before = durability::committed_on_disk(&self.observed, node);
        let replaced = self.observed.persist_snapshot(node, last, compacted, link);
        let consistency = self.crash_consistency.on_durable(&self.observed, node);
        self.if_disks_are_visible(consistency)?;
        if replaced {
            self.if_disks_are_visible(leader_completeness::on_disk(&self.observed, node))?;
            self.if_disks_are_visible(durability::on_loss(&self.observed, node, committed_before))?;
        }
        self.forget_compacted_entries();
        Ok(())
    }

    /// Forgets the entries that no log contains any more. It waits until they outnumber the rest, so that each entry is moved only
    /// once on average.
    fn forget_compacted_entries(&mut self) {
        let committed = &self.observed.committed_log;
        let floor = self.observed.compacted_everywhere();
        let remaining = committed.end().0.saturating_sub(floor.0);
        if floor.0 < committed.base().0 + FORGET_MIN.max(remaining) {
            return;
        }
        self.observed.snapshots.forget_before(floor, |index| self.replicas_agree.at(index));
        self.observed.forget_before(floor);
        self.log_matching.forget_before(floor);
        self.state_machine_safety.forget_before(floor);
        self.replicas_agree.forget_before(floor);
        self.exactly_once.forget_before(floor);
        self.session_lifetime.forget_before(floor);
    }
}
