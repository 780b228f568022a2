//! Runs with two versions of a system. The old one works for a while, then nodes become the new one, and the cluster goes on.
//!
//! Most failed upgrades need no rare timing, but data that the old version has written or sent (Zhang et al., SOSP 2021). So the
//! runs vary what clients and operators do, and most have no other fault.

mod rollout;

use super::language::draw::Odds::{self, AllButOneIn, OneIn};
use super::language::draw::whole_micros;
use super::language::schedule::millis;
use super::language::script::Script;
use super::language::settings::Setting::*;
use super::language::timed_runs::Operations;
use super::{handovers, leader_changes, reconfigurations, staged, storage_histories};
pub use rollout::HUNG_SYNC_TIME;
use rollout::Rollout;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Distribution, Fault, Nemesis};
use seaworthy_engine::scenarios::scalar::Target;

/// A run may have one of these faults beside its upgrades.
const FAULTS: [Fault; 8] = [
    Fault::Partition,
    Fault::IsolateLeader,
    Fault::IsolateAny,
    Fault::Crash,
    Fault::Kill,
    Fault::Pause,
    Fault::SlowDisk,
    Fault::ResetConnections,
];

const PLOT_OF_OTHER_GENERATOR: Odds = OneIn(4);
const EXTRA_FAULT: Odds = OneIn(4);
const OPERATION_COUNTS: [u64; 3] = [25, 60, 150];
const KEY_COUNTS: [u32; 4] = [1, 2, 4, 12];
const UPGRADE_EACH_NODE_DURING_PLOT: Odds = AllButOneIn(3);

pub(super) fn write(script: &mut Script<'_>) {
    if script.draw.happens(PLOT_OF_OTHER_GENERATOR) {
        return script.other_plot_with_two_versions();
    }
    let unit = script.cluster_to_upgrade();
    write_rollout(script, unit, Script::clients_with_varied_data);
}

/// Upgrades the cluster that the script has chosen. `unit` is about the time of an election.
pub fn write_rollout<'a>(script: &mut Script<'a>, unit: Span, add_clients: fn(&mut Script<'a>)) {
    let stop = Rollout::new(script, unit).write();
    script.end_at(script.schedule.now);
    add_clients(script);
    if let Some(workload) = &mut script.scenario.workload {
        workload.stop = stop;
    }
    if script.draw.happens(EXTRA_FAULT) {
        let fault = script.draw.any_of(&FAULTS);
        let between = |min, max| Distribution::Uniform { min: unit * min, max: unit * max };
        script.add_nemesis(Nemesis { fault, every: between(2, 6), duration: between(0, 2) });
    }
}

impl Script<'_> {
    /// Chooses the cluster, and returns the unit of time. Its limits are so small that a short run has
    /// snapshots of several chunks.
    fn cluster_to_upgrade(&mut self) -> Span {
        self.choose(&[
            Nodes(&[(3, 6), (5, 1)]),
            Learner(OneIn(6)),
            Spares(&[(0, 2), (1, 2), (2, 1)]),
            TimeoutMillis(100),
            HeartbeatsPerTimeout(&[(2, 1), (3, 1)]),
            PreVote(OneIn(2)),
            CheckQuorum(OneIn(2)),
            Leases(OneIn(3)),
            BatchEntries(&[(1, 1), (64, 3)]),
            SnapshotInterval(&[(1_000, 2), (3, 1), (10, 2)]),
            TrailingEntries(&[(0, 3), (3, 1)]),
            ChunkBytes(&[(65_536, 3), (200, 1)]),
        ]);
        self.fast_network();
        self.small_disks();
        self.scenario.cluster.election_timeout_max
    }

    /// With few operations on many keys, old data stays until a new node reads it. With many, each kind of message crosses
    /// between the versions.
    fn clients_with_varied_data(&mut self) {
        self.few_clients(Operations::Many);
        let operations = self.draw.any_of(&OPERATION_COUNTS);
        let keys = self.draw.any_of(&KEY_COUNTS);
        let duration = self.scenario.duration;
        let workload = self.workload();
        let max = whole_micros(duration * 2 * u64::from(workload.clients) / operations);
        workload.think_time = Distribution::Uniform { min: Span::ZERO, max };
        workload.keys = keys;
    }

    /// Makes the moves of another generator, which reach the rare paths of a protocol. Meanwhile, all nodes but one may be upgraded.
    fn other_plot_with_two_versions(&mut self) {
        let weight_of_reconfigurations = if self.system.has(Feature::MembershipChanges) { 1 } else { 0 };
        let write: fn(&mut Script<'_>) = self.draw.of(&[
            (staged::write as fn(&mut Script<'_>), 2),
            (leader_changes::write, 2),
            (storage_histories::write, 2),
            (handovers::write, 1),
            (reconfigurations::write, weight_of_reconfigurations),
        ]);
        write(self);
        let end = self.schedule.now;
        let spared = self.any_node();
        if !self.system.declaration.design.upgrades {
            return;
        }
        for node in 1..=self.scenario.cluster.nodes {
            let is_upgraded = node != spared && self.draw.happens(UPGRADE_EACH_NODE_DURING_PLOT);
            // If the system cannot be upgraded during a run, the node has the new version from the start instead.
            let starts_as_new = is_upgraded && !self.system.supports(FaultKind::Upgrade);
            if !starts_as_new {
                self.scenario.old_nodes.push(Target::Node(node));
            }
            if is_upgraded {
                // Half of the upgrades come at time 0, where their restart doesn't disturb the plot.
                let latest = self.draw.any_of(&[0, millis(end).saturating_sub(1)]);
                self.at_any(0, latest).schedule.act(Action::Upgrade(vec![Target::Node(node)]));
            }
        }
        self.schedule.now = end;
    }
}
