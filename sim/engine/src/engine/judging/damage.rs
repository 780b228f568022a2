//! What a server that declares `detects_damage` still promises once a disk is damaged.
//!
//! No server can tell a log whose end was cut off from a shorter one. So unless other nodes have all updates, some may be lost,
//! and only the rules against invented values stay in force.

use super::{Judge, WorldView};
use crate::base::cluster::quorums::Quorum;
use crate::base::excuse::Excuse;
use crate::base::property::Property;
use crate::engine::host::Host;
use crate::interface::replica::Replica;
use seaworthy_core::role::Role;
use seaworthy_history::workloads::Rule;

/// The rules that no loss of updates can break.
const AGAINST_INVENTION: [Rule; 6] = [
    Rule::RegisterPhantom,
    Rule::CounterAppliedTwice,
    Rule::TransactionsPhantom,
    Rule::TransactionsAbortedRead,
    Rule::LogPhantom,
    Rule::QueuePhantom,
];

fn waived_rules() -> impl Iterator<Item = Rule> {
    Rule::ALL.iter().copied().filter(|rule| !AGAINST_INVENTION.contains(rule))
}

impl<R: Replica> Judge<R> {
    /// Waives the rules against lost updates if the cluster cannot spare the disk that has just been damaged.
    pub(crate) fn on_damage(&mut self, run: &WorldView<'_, R>) {
        if run.declaration.detects_damage() && !tolerates_damaged_nodes(run) {
            self.has_lost_needed_data = true;
            waived_rules().for_each(|rule| self.operations.waive(rule));
        }
    }

    /// Whether the cluster depends on a node that may refuse to answer.
    pub fn is_held_up_by_damage(&self, run: &WorldView<'_, R>) -> bool {
        let leads = |host: &Host<R>| host.replica.is_some() && host.view.role == Role::Leader;
        let is_damaged_leader = |host: &Host<R>| host.disk.faults.is_damaged && leads(host);
        self.has_lost_needed_data
            || (run.declaration.detects_damage() && run.hosts.iter().any(is_damaged_leader))
    }

    /// The rules and properties that damage has waived.
    pub(super) fn excused_by_damage(
        &self,
        run: &WorldView<'_, R>,
    ) -> Vec<(&'static str, Result<(), Excuse>)> {
        if !self.has_lost_needed_data {
            return Vec::new();
        }
        let workloads = run.declaration.workloads();
        let rules =
            waived_rules().filter(|rule| workloads.iter().any(|workload| workload.kind == rule.workload()));
        let session_guarantees = [Property::READ_YOUR_WRITES, Property::MONOTONIC_READS]
            .into_iter()
            .filter(|property| run.declaration.checks(*property))
            .map(Property::name);
        rules.map(Rule::name).chain(session_guarantees).map(|name| (name, Err(Excuse::Damage))).collect()
    }
}

/// Whether the undamaged nodes hold every acknowledged update, and form a quorum. That is unknown if the nodes have roles.
fn tolerates_damaged_nodes<R: Replica>(run: &WorldView<'_, R>) -> bool {
    let system = run.declaration;
    let nodes = run.scenario.cluster.nodes as usize;
    let damaged = run.hosts.iter().filter(|host| host.disk.faults.is_damaged).count();
    !system.converges
        && !system.lacks_guarantee
        && system.roles.0.is_empty()
        && damaged < system.design.quorums.size(Quorum::Commit, nodes)
        && damaged + system.design.quorums.size(Quorum::Both, nodes) <= nodes
}
