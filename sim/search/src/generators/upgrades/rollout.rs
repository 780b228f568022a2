//! The moves by which an operator brings a new version into a cluster.

mod tasks;

use crate::generators::language::draw::Odds::{self, AllButOneIn, OneIn};
use crate::generators::language::draw::Weighted;
use crate::generators::language::schedule::REGULAR_CLIENT;
use crate::generators::language::script::Script;
use crate::generators::language::settings::Setting::SurvivingQuorum;
use seaworthy_engine::base::cluster::version::Version;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, CRASH_POINTS, Distribution, FileFault};
use seaworthy_engine::scenarios::random_operations::COLD_KEY;
use seaworthy_engine::scenarios::scalar::{Target, targets};
use std::ops::RangeInclusive;

/// How long a sync hangs. This outlasts the 5 s after which ext4 has committed all names, but not the 30 s after which Linux writes
/// data back.
pub const HUNG_SYNC_TIME: Span = Span::seconds(6);

/// The commands for cold keys, which the workload never uses. Each pair is a write without its value, and the read that shows it.
const COLD_COMMANDS: [(&str, &str); 4] =
    [("SET KEY", "GET"), ("APPEND KEY", "GET"), ("HSET KEY field", "HGETALL"), ("SSET KEY", "SMEMBERS")];

/// This many reads are likely to cover each of a few keys, even if the system draws its own commands.
const COLD_READS: usize = 8;

// The whole rollout.
const PLANS: Weighted<Plan> = &[
    (Plan::Rolling, 5),
    (Plan::FullStop, 3),
    (Plan::LongMixedPhase, 4),
    (Plan::OldNodeLags, 3),
    (Plan::NewNodeLags, 3),
    (Plan::NewMember, 2),
];
// The least and the most units of time for which the old version works.
const SHORT_WORK: (u64, u64) = (1, 2);
const MEDIUM_WORK: (u64, u64) = (3, 5);
const LONG_WORK: (u64, u64) = (10, 12);
/// A cold value has up to 2 to the power of this many bytes.
const COLD_VALUE_LENGTH_BITS: u64 = 8;
const COLD_KEYS: RangeInclusive<u64> = 3..=6;
const STOP_CLIENTS_BEFORE_INTERRUPTED_STARTS: Odds = AllButOneIn(8);
const STOP_CLIENTS_BEFORE_UPGRADE: Odds = OneIn(2);
const LEAD_AFTER_CATCH_UP: Odds = AllButOneIn(4);
const STAY_MIXED: Odds = OneIn(2);
const DOWNGRADE: Odds = OneIn(3);
const RESTART_ALL_AT_END: Odds = OneIn(4);

// A downgrade.
const DOWNGRADE_ALL_AT_ONCE: Odds = OneIn(3);
const UPGRADE_AGAIN: Odds = OneIn(3);

// Each change of version.
const STOP_BEFORE_CHANGE: Odds = AllButOneIn(3);
const CONTINUE_WITHOUT_RECOVERY: Odds = OneIn(8);
const WAYS_TO_END: Weighted<FaultKind> = &[(FaultKind::Stop, 3), (FaultKind::Kill, 2), (FaultKind::Crash, 1)];

// An interrupted start.
const INTERRUPT_START: Odds = OneIn(4);
const INTERRUPTIONS: Weighted<u64> = &[(1, 3), (2, 1)];
const SYNCS_BEFORE_INTERRUPTION: [u64; 3] = [0, 1, 2];
const SYNCS_BEFORE_SERVER_IS_INTERRUPTED: [u64; 3] = [1, 4, 16];
const INTERRUPT_AT_CRASH_POINT: Odds = OneIn(3);
const CRASH_AT_POINT_INSTEAD_OF_KILL: Odds = OneIn(2);
const KILL_INSTEAD_OF_CRASH: Odds = OneIn(3);

/// The order in which nodes get the new version.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Plan {
    Rolling,
    FullStop,
    /// A full stop of a server, after which the power fails during the first starts.
    InterruptedStarts,
    /// Some nodes stay old for long, or to the end.
    LongMixedPhase,
    /// An old node falls behind new ones.
    OldNodeLags,
    /// A node falls behind old ones, and returns as the new version.
    NewNodeLags,
    /// A node with the new version and a blank disk joins old ones.
    NewMember,
}

pub(super) struct Rollout<'s, 'a> {
    script: &'s mut Script<'a>,
    /// The unit of all waits, which is about the time of an election.
    unit: Span,
    /// The nodes that have the old version, in the order of their upgrades.
    old: Vec<u64>,
    new: Vec<u64>,
    /// The node that is meant to be down, so that no task may restart it.
    absent: Option<u64>,
    /// A command that reads each key that only the old version has written.
    cold_reads: Vec<String>,
    /// The time from which no client writes, if any.
    quiet_since: Option<Span>,
}

impl<'s, 'a> Rollout<'s, 'a> {
    pub(super) fn new(script: &'s mut Script<'a>, unit: Span) -> Self {
        // Shuffle the nodes.
        let mut old = Vec::new();
        for node in 1..=script.scenario.cluster.nodes {
            old.insert(script.draw.between(0, old.len() as u64) as usize, node);
        }
        Self { script, unit, old, new: Vec::new(), absent: None, cold_reads: Vec::new(), quiet_since: None }
    }

    /// Makes all moves. Returns the time at which the workload must stop, if any.
    pub(super) fn write(mut self) -> Option<Span> {
        let plan = self.begin();
        // The clients often stop, because they would replace the old data before all nodes have had to read it. In the
        // remaining plans they go on, because those need writes.
        let stops_clients = match plan {
            Plan::InterruptedStarts => self.script.draw.happens(STOP_CLIENTS_BEFORE_INTERRUPTED_STARTS),
            Plan::Rolling | Plan::FullStop | Plan::NewMember => {
                self.script.draw.happens(STOP_CLIENTS_BEFORE_UPGRADE)
            }
            _ => false,
        };
        if stops_clients {
            self.quiet_since = Some(self.script.schedule.now);
            self.wait_tenths_of_unit(2..=4);
        }
        match plan {
            Plan::Rolling => {}
            Plan::FullStop => self.change_version(self.old.clone(), Version::New),
            Plan::InterruptedStarts => self.interrupt_all_starts(),
            Plan::LongMixedPhase => {
                let remaining = self.script.draw.between(1, self.old.len().max(2) as u64 - 1);
                self.upgrade_until_old_nodes_left(remaining as usize);
                self.mixed_phase();
            }
            Plan::OldNodeLags => {
                self.upgrade_until_old_nodes_left(1);
                let node = self.old[0];
                self.fall_behind(node);
                self.script.schedule.act(Action::Restart(vec![Target::Node(node)]));
                self.catch_up_and_lead(node);
            }
            Plan::NewNodeLags => {
                let node = self.old[0];
                self.fall_behind(node);
                self.start_as(vec![node], Version::New);
                self.catch_up_and_lead(node);
            }
            Plan::NewMember => self.add_new_member(),
        }
        let may_downgrade = self.script.system.supports(FaultKind::Downgrade);
        let stays_mixed =
            plan != Plan::Rolling && !self.new.is_empty() && self.script.draw.happens(STAY_MIXED);
        if !stays_mixed {
            self.upgrade_until_old_nodes_left(0);
        }
        if may_downgrade && self.script.draw.happens(DOWNGRADE) {
            self.downgrade();
        }
        self.work_for_units(1..=2);
        if self.script.draw.happens(RESTART_ALL_AT_END) {
            // Only now does the new version read what it has made of the old data.
            self.restart(Target::All);
            self.work_for_units(2..=2);
        }
        self.read_cold_data();
        if !self.old.is_empty() && !self.new.is_empty() {
            // A quorum may then need both versions.
            self.script.choose(&[SurvivingQuorum(AllButOneIn(4))]);
        }
        self.quiet_since
    }

    /// Chooses the plan and the first versions, and lets the old version work.
    fn begin(&mut self) -> Plan {
        use Plan::*;
        let system = self.script.system;
        let nodes = self.script.scenario.cluster.nodes;
        let servers = self.script.scenario.cluster.servers();
        let can_upgrade = system.supports(FaultKind::Upgrade);
        let plan = self.choose_plan();
        let mut spares = Vec::from_iter(nodes + 1..=servers);
        if plan == NewMember && spares.is_empty() {
            // Without a spare, a founding member that starts late plays the new member.
            self.absent = self.old.pop();
            self.script.scenario.late_nodes.extend(self.absent);
        } else if !can_upgrade {
            // Such a system can have both versions only from the beginning.
            self.new = self.old.split_off(self.old.len().div_ceil(2));
        } else if plan == Rolling {
            // The spares start old too, and are upgraded first. In the other plans, an old spare could join a cluster that has
            // no old member left.
            self.old.splice(..0, spares.drain(..));
        }
        if system.declaration.design.upgrades {
            self.script.scenario.old_nodes = if self.old.len() as u64 == servers {
                vec![Target::All]
            } else {
                (1..=servers).filter(|node| self.old.contains(node)).map(Target::Node).collect()
            };
        }
        self.wait_tenths_of_unit(20..=20);
        // A large cluster mostly works for long, because it may still be taking in its members.
        let weight_of_long = if 3 < nodes { 7 } else { 1 };
        let (least, most) =
            self.script.draw.of(&[(SHORT_WORK, 4), (MEDIUM_WORK, 3), (LONG_WORK, weight_of_long)]);
        self.write_cold_data();
        self.work_for_units(least..=most);
        plan
    }

    fn choose_plan(&mut self) -> Plan {
        let system = self.script.system;
        let has_several_nodes = 1 < self.script.scenario.cluster.nodes;
        let mut plans = PLANS.to_vec();
        plans.retain(|(plan, _)| match plan {
            Plan::Rolling | Plan::FullStop | Plan::InterruptedStarts => true,
            Plan::LongMixedPhase | Plan::NewMember => has_several_nodes,
            Plan::OldNodeLags | Plan::NewNodeLags => has_several_nodes && system.supports(FaultKind::Upgrade),
        });
        let plan = self.script.draw.of(&plans);
        let can_interrupt = system.declaration.server.is_some()
            && [FaultKind::Upgrade, FaultKind::Crash, FaultKind::SlowDisk]
                .iter()
                .all(|kind| system.supports(*kind));
        // Every fourth seed has this plan, so that even a short sweep includes it.
        if can_interrupt && self.script.seed % 4 == 3 { Plan::InterruptedStarts } else { plan }
    }

    /// One client writes keys that the workload does not use. A system with commands of its own gets any writes instead.
    fn write_cold_data(&mut self) {
        for number in 0..self.script.draw.in_range(COLD_KEYS) {
            let (write, read) = self.script.draw.any_of(&COLD_COMMANDS);
            let key = format!("{COLD_KEY}{number}");
            let value = "v".repeat(self.script.draw.any_magnitude(COLD_VALUE_LENGTH_BITS) as usize);
            let node = Target::Node(self.script.any_node());
            self.script.schedule.ask_as(
                REGULAR_CLIENT,
                format!("{} {value}", write.replace("KEY", &key)),
                node,
            );
            self.cold_reads.push(format!("{read} {key}"));
        }
    }

    fn read_cold_data(&mut self) {
        for read in self.cold_reads.iter().cycle().take(COLD_READS) {
            let node = Target::Node(self.script.any_node());
            self.script.schedule.ask_as(REGULAR_CLIENT, read.clone(), node);
        }
        self.wait_tenths_of_unit(5..=5);
    }

    /// Upgrades one node after the other, until only `remaining` old ones are left.
    fn upgrade_until_old_nodes_left(&mut self, remaining: usize) {
        while remaining < self.old.len() {
            self.change_version(vec![self.old[0]], Version::New);
        }
    }

    fn downgrade(&mut self) {
        self.work_for_units(1..=2);
        if self.script.draw.happens(DOWNGRADE_ALL_AT_ONCE) {
            self.change_version(self.new.clone(), Version::Old);
        }
        while let Some(node) = self.new.last() {
            self.change_version(vec![*node], Version::Old);
        }
        if self.script.draw.happens(UPGRADE_AGAIN) {
            self.work_for_units(1..=2);
            self.upgrade_until_old_nodes_left(0);
        }
    }

    /// Restarts nodes with `version`. Like an operator, it then mostly gives the cluster time to answer again.
    fn change_version(&mut self, nodes: Vec<u64>, version: Version) {
        if self.script.draw.happens(STOP_BEFORE_CHANGE) {
            self.take_down(targets(&nodes));
            let longest = self.script.draw.any_of(&[1, 10]);
            self.wait_tenths_of_unit(1..=longest);
        }
        self.start_as(nodes, version);
        if self.script.draw.happens(CONTINUE_WITHOUT_RECOVERY) {
            self.wait_tenths_of_unit(1..=5)
        } else {
            self.work_for_units(1..=2)
        }
    }

    fn start_as(&mut self, nodes: Vec<u64>, version: Version) {
        let targets = targets(&nodes);
        let (from, to) = match version {
            Version::Old => (&mut self.new, &mut self.old),
            Version::New => (&mut self.old, &mut self.new),
        };
        from.retain(|node| !nodes.contains(node));
        to.extend(&nodes);
        self.script.schedule.act(match version {
            Version::Old => Action::Downgrade(targets.clone()),
            Version::New => Action::Upgrade(targets.clone()),
        });
        if self.script.draw.happens(INTERRUPT_START) {
            let node = self.script.draw.any_of(&targets);
            for _ in 0..self.script.draw.of(INTERRUPTIONS) {
                self.interrupt_start(node);
            }
        }
    }

    /// A node that has just started goes down within its first syncs, when it may be converting its data, and starts again.
    fn interrupt_start(&mut self, node: Target) {
        let script = &mut *self.script;
        let sync = match script.scenario.disk.sync {
            Distribution::Uniform { max, .. } => max,
            _ => Span::millis(1),
        };
        let is_server = script.system.declaration.server.is_some();
        let syncs = script.draw.any_of(if is_server {
            &SYNCS_BEFORE_SERVER_IS_INTERRUPTED
        } else {
            &SYNCS_BEFORE_INTERRUPTION
        });
        let longest_wait_micros = syncs * sync.0 / 1_000;
        script.schedule.wait(Span::micros(script.draw.between(0, longest_wait_micros)));
        if script.scenario.disk.files && script.draw.happens(INTERRUPT_AT_CRASH_POINT) {
            let point = script.draw.any_of(&CRASH_POINTS);
            let crashes = script.draw.happens(CRASH_AT_POINT_INSTEAD_OF_KILL);
            script.schedule.act(if crashes {
                Action::CrashAt { node, point }
            } else {
                Action::KillAt { node, point }
            });
            self.wait_tenths_of_unit(2..=2);
        } else {
            let kills = script.system.supports(FaultKind::Kill)
                && (!script.system.supports(FaultKind::Crash) || script.draw.happens(KILL_INSTEAD_OF_CRASH));
            script.schedule.act(if kills { Action::Kill(vec![node]) } else { Action::Crash(vec![node]) });
        }
        self.script.schedule.act(Action::Restart(vec![node]));
    }

    /// The first start of the new version may convert the data, and no other node can repair what all of them lose. So on each node
    /// the first sync hangs until the power fails. In the next start it is the second sync, and so on.
    fn interrupt_all_starts(&mut self) {
        let nodes = targets(&self.old);
        self.new.append(&mut self.old);
        self.take_down(nodes.clone());
        self.wait_tenths_of_unit(5..=10);
        let interrupted_starts = self.script.draw.any_of(&[1, 2, 4]);
        for nth in 1..=interrupted_starts {
            let schedule = &mut self.script.schedule;
            for node in &nodes {
                schedule.act(Action::FileFault {
                    after_growth: false,
                    node: *node,
                    fault: FileFault::HangSync,
                    nth,
                    counts_all: false,
                });
            }
            schedule.act(if nth == 1 {
                Action::Upgrade(nodes.clone())
            } else {
                Action::Restart(nodes.clone())
            });
            schedule.wait(self.unit + HUNG_SYNC_TIME);
            schedule.act(Action::Crash(nodes.clone()));
        }
        self.script.schedule.act(Action::Restart(nodes));
        self.work_for_units(1..=2);
    }

    /// Stops nodes in any way that the system is meant to survive.
    fn take_down(&mut self, nodes: Vec<Target>) {
        let script = &mut *self.script;
        let mut ways = WAYS_TO_END.to_vec();
        ways.retain(|(kind, _)| script.system.supports(*kind));
        let way = if ways.is_empty() { FaultKind::Crash } else { script.draw.of(&ways) };
        for action in Action::ending(way, nodes) {
            script.schedule.act(action);
        }
    }

    fn restart(&mut self, node: Target) {
        self.take_down(vec![node]);
        self.script.schedule.act(Action::Restart(vec![node]));
    }

    /// Nodes of the two versions take turns at leading.
    fn mixed_phase(&mut self) {
        for _ in 0..self.script.draw.between(1, 2) {
            for node in [self.new.first().copied(), self.old.first().copied()].into_iter().flatten() {
                self.let_lead(node);
            }
        }
    }

    /// A node is down while the others go on, and compact their logs.
    fn fall_behind(&mut self, node: u64) {
        self.take_down(vec![Target::Node(node)]);
        self.absent = Some(node);
        self.work_for_units(2..=4);
        self.compact();
    }

    fn compact(&mut self) {
        self.script.schedule.act(Action::TakeSnapshot(Target::All));
        self.run_operator_command();
        self.wait_tenths_of_unit(1..=3);
    }

    /// The node usually leads after it has caught up, because only that shows whether it has understood the data that it received.
    fn catch_up_and_lead(&mut self, node: u64) {
        self.absent = None;
        self.work_for_units(1..=2);
        if self.script.draw.happens(LEAD_AFTER_CATCH_UP) {
            self.let_lead(node);
        }
    }

    fn add_new_member(&mut self) {
        self.compact();
        let cluster = &self.script.scenario.cluster;
        let last_spare = cluster.servers();
        let node = self.absent.unwrap_or(last_spare);
        let target = Target::Node(node);
        let voters = &mut self.script.voters;
        if self.absent.is_some() {
            self.script.schedule.act(Action::Restart(vec![target]));
        } else if !voters.contains(&node)
            && self.script.system.declaration.supports_voters(voters.len() as u64 + 1)
        {
            voters.push(node);
            let add =
                Action::ChangeMembership { add: vec![target], learn: vec![], remove: vec![], node: None };
            self.script.schedule.act(add);
        }
        self.new.push(node);
        self.catch_up_and_lead(node);
    }

    /// Tries to make a node the leader, and lets it work. A server chooses its next leader itself.
    fn let_lead(&mut self, node: u64) {
        let script = &mut *self.script;
        let target = Target::Node(node);
        if script.system.has(Feature::LeadershipTransfer) {
            script.schedule.act(Action::TransferLeadership(target));
        } else {
            script.schedule.act(Action::Isolate(Target::Leader));
            if script.system.declaration.server.is_none() {
                script.schedule.act(Action::Campaign(target));
            }
            self.wait_tenths_of_unit(10..=15);
            self.script.schedule.act(Action::Heal {});
        }
        self.work_for_units(1..=2);
    }

    /// Waits for a random time in this range, which is given in tenths of a unit. The wait is rounded down to whole milliseconds.
    fn wait_tenths_of_unit(&mut self, tenths: RangeInclusive<u64>) {
        let (least, most) = tenths.into_inner();
        let nanos = self.script.draw.between(least * self.unit.0, most * self.unit.0) / 10;
        self.script.schedule.wait(Span::millis(nanos / 1_000_000));
    }
}
