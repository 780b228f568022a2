//! Leaves only a quorum running after the faults, to test that the cluster recovers without the other nodes.

use super::{Nodes, Stop, World};
use crate::base::cluster::quorums::Quorum;
use crate::base::declarations::capabilities::Activation;
use crate::base::observation::LogFacts;
use crate::base::randomness::Stream;
use crate::engine::host::position;
use crate::interface::replica::Replica;
use crate::scenarios::model::Action;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{EntryId, LogIndex, NodeId};

/// The chance that a node which the surviving quorum can spare is shut down.
const SHUT_DOWN_PPM: u32 = 700_000;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Shuts down servers permanently, in random order, as long as the others form a quorum of every configuration that
    /// may be in force.
    pub fn shut_down_all_but_a_quorum(&mut self) -> Result<(), Stop> {
        let configurations = self.possible_configurations();
        let keeps_quorum = |survivors: &[NodeId]| {
            // A server that has lost its disk may run, but may still need the others.
            let can_vote = |voter| survivors.contains(&voter) && !self.hosts[position(voter)].wiped;
            let quorums = &self.declaration.design.quorums;
            configurations
                .iter()
                .all(|membership| quorums.is_reached(Quorum::Both, &membership.voters, can_vote))
        };
        let usable = self.hosts.iter().filter(|host| !host.is_unusable()).map(|host| host.id);
        let mut survivors: Vec<NodeId> = usable.collect();
        let mut undecided = survivors.clone();
        while !undecided.is_empty() {
            let chosen = self.random.below(Stream::Timeline, undecided.len() as u64) as usize;
            let node = undecided.swap_remove(chosen);
            let without: Vec<NodeId> = survivors.iter().copied().filter(|other| *other != node).collect();
            if keeps_quorum(&without) && self.random.chance(Stream::Timeline, SHUT_DOWN_PPM) {
                survivors = without;
            }
        }
        for node in self.all_nodes_except(&survivors) {
            let may_crash = !N::admit(self, vec![Action::Crash(vec![node.into()])]).actions.is_empty();
            if may_crash {
                self.shut_down(node)?;
            }
        }
        Ok(())
    }

    /// The configurations that may be in force: those that a server uses now, those to which it returns when it restarts
    /// from its disk, and those that a message or an accepted request may still bring.
    fn possible_configurations(&self) -> Vec<Membership> {
        let shown = self.hosts.iter().map(|host| Membership::clone(&host.view.membership));
        let on_disks = self.hosts.iter().filter_map(|host| membership_on::<R>(host.disk.durable()));
        let mut configurations: Vec<Membership> = shown.chain(on_disks).collect();
        // A leader sends a configuration before it is durable, and may have lost it since.
        let commit = self.hosts.iter().map(|host| host.view.commit).max();
        let uncommitted =
            self.operators.written_configurations.iter().filter(|(index, _)| commit < Some(*index));
        configurations.extend(uncommitted.map(|(_, membership)| membership.clone()));
        let running = self.hosts.iter().filter(|host| host.replica.is_some());
        configurations.extend(running.flat_map(|host| self.operators.unwritten_changes.results(&host.view)));
        // A node that activates configurations when it applies them does not show one that it is still writing, but may
        // commit it later.
        if self.declaration.capabilities.activation == Activation::WhenApplied {
            let pending = self.hosts.iter().flat_map(|host| host.disk.pending());
            configurations.extend(pending.flat_map(memberships_in::<R>).map(|(_, membership)| membership));
        }
        configurations
    }

    /// The last configuration that a node has written, durable or not.
    pub(in crate::engine::world) fn last_written_membership(&self, node: NodeId) -> Option<Membership> {
        let disk = &self.hosts[position(node)].disk;
        let pending = disk.pending().flat_map(memberships_in::<R>).last();
        pending.map(|(_, membership)| membership).or_else(|| membership_on::<R>(disk.durable()))
    }
}

/// The configurations that a write appends to the log, with their indexes.
pub(in crate::engine::world) fn memberships_in<R: Replica>(write: &R::Write) -> Vec<(LogIndex, Membership)> {
    let mut log = LogFacts::default();
    R::describe_write(write, &mut log);
    log.memberships.into_iter().map(|(id, membership)| (id.index, membership)).collect()
}

/// The configuration that a node uses when it starts from this disk; `None` if the disk is blank.
fn membership_on<R: Replica>(disk: &R::DurableState) -> Option<Membership> {
    let mut log = LogFacts::default();
    let (_, snapshot) = R::describe_durable(disk, &mut log);
    let covered = snapshot.map_or(EntryId::ZERO, |snapshot| snapshot.last);
    match log.memberships.pop() {
        Some((id, membership)) if covered.index < id.index => Some(membership),
        _ => snapshot.map(|snapshot| snapshot.membership.clone()),
    }
}
