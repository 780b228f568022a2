//! The moves by which an operator brings a new version into a cluster.

use crate::base::capabilities::Feature;
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::base::version::Version;
use crate::generators::language::draw::Odds::AllButOneIn;
use crate::generators::language::script::Script;
use crate::generators::language::settings::Setting::SurvivingQuorum;
use crate::scenarios::model::{Action, CRASH_POINTS, Distribution, FileFault};
use crate::scenarios::random_operations::COLD_KEY;
use crate::scenarios::scalar::{Target, targets};

/// Outlasts the 5 s after which ext4 has committed all names, but not the 30 s after which Linux writes data back.
pub const HUNG_SYNC_TIME: Span = Span::seconds(6);

/// A write without its value, and the read that shows it.
const COLD_COMMANDS: [(&str, &str); 4] =
    [("SET KEY", "GET"), ("APPEND KEY", "GET"), ("HSET KEY field", "HGETALL"), ("SSET KEY", "SMEMBERS")];

/// Enough to meet each of a few keys, if the system draws the commands.
const COLD_READS: usize = 8;

/// The order in which nodes get the new version.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Plan {
    Rolling,
    FullStop,
    /// The same for a server, but the power fails during the first starts.
    InterruptedStarts,
    /// Some nodes stay old for long, or to the end.
    LongMixedPhase,
    /// An old node falls behind new ones.
    OldNodeLags,
    /// A node falls behind old ones, and returns as the new version.
    NewNodeLags,
    /// A new node with a blank disk comes to old ones.
    NewMember,
}

pub(super) struct Rollout<'s, 'a> {
    script: &'s mut Script<'a>,
    /// About the time of an election.
    unit: Span,
    /// The nodes that have the old version, in the order of their upgrades.
    old: Vec<u64>,
    new: Vec<u64>,
    /// The node that is meant to be down, which no chore may start.
    absent: Option<u64>,
    /// A command that reads each key that only the old version has written.
    cold_reads: Vec<String>,
    /// The time from which no client writes, if any.
    quiet_since: Option<Span>,
}

impl<'s, 'a> Rollout<'s, 'a> {
    pub(super) fn new(script: &'s mut Script<'a>, unit: Span) -> Self {
        let mut old = Vec::new();
        for node in 1..=script.scenario.cluster.nodes {
            old.insert(script.draw.between(0, old.len() as u64) as usize, node);
        }
        Self { script, unit, old, new: Vec::new(), absent: None, cold_reads: Vec::new(), quiet_since: None }
    }

    /// Returns the time at which the workload must stop, if any.
    pub(super) fn write(mut self) -> Option<Span> {
        let plan = self.begin();
        // Busy clients replace the old data before all nodes have had to read it. The other plans need writes.
        let is_quiet = match plan {
            Plan::InterruptedStarts => !self.script.draw.one_in(8),
            Plan::Rolling | Plan::FullStop | Plan::NewMember => self.script.draw.one_in(2),
            _ => false,
        };
        if is_quiet {
            self.quiet_since = Some(self.script.schedule.now);
            self.wait(2, 4);
        }
        match plan {
            Plan::Rolling => {}
            Plan::FullStop => self.change(self.old.clone(), Version::New),
            Plan::InterruptedStarts => self.interrupt_all_starts(),
            Plan::LongMixedPhase => {
                let remaining = self.script.draw.between(1, self.old.len().max(2) as u64 - 1);
                self.roll_until(remaining as usize);
                self.mixed_phase();
            }
            Plan::OldNodeLags => {
                self.roll_until(1);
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
        let may_go_back = self.script.system.supports(FaultKind::Downgrade);
        let stays_mixed = plan != Plan::Rolling && !self.new.is_empty() && self.script.draw.one_in(2);
        if !stays_mixed {
            self.roll_until(0);
        }
        if may_go_back && self.script.draw.one_in(3) {
            self.go_back();
        }
        self.work(1, 2);
        if self.script.draw.one_in(4) {
            // Only now does the new version read what it has made of the old data.
            self.restart(Target::All);
            self.work(2, 2);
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
        let (system, nodes) = (self.script.system, self.script.scenario.cluster.nodes);
        let (several, can_restart) = (u32::from(1 < nodes), system.supports(FaultKind::Upgrade));
        let lag = several * u32::from(can_restart) * 3;
        let plans = [
            (Rolling, 5),
            (FullStop, 3),
            (LongMixedPhase, 4 * several),
            (OldNodeLags, lag),
            (NewNodeLags, lag),
        ];
        let plan = self.script.draw.of(&[&plans[..], &[(NewMember, 2 * several)]].concat());
        let can_interrupt = system.declaration.server.is_some()
            && [FaultKind::Upgrade, FaultKind::Crash, FaultKind::SlowDisk]
                .iter()
                .all(|kind| system.supports(*kind));
        // The seed decides, and no draw, so that each short sweep has this plan.
        let plan = if can_interrupt && self.script.seed % 4 == 3 { InterruptedStarts } else { plan };
        let mut spares = Vec::from_iter(nodes + 1..=self.script.scenario.cluster.servers());
        if plan == NewMember && spares.is_empty() {
            self.absent = self.old.pop();
            self.script.scenario.late_nodes.extend(self.absent);
        } else if !can_restart {
            // Such a system can have both versions only from the beginning.
            self.new = self.old.split_off(self.old.len().div_ceil(2));
        } else if plan == Rolling {
            // In the other plans, an old spare could join a cluster that has no old member left.
            self.old.splice(..0, spares.drain(..));
        }
        if system.declaration.design.upgrades {
            let old = (1..=self.script.scenario.cluster.servers()).filter(|node| self.old.contains(node));
            self.script.scenario.old_nodes =
                match self.old.len() as u64 == self.script.scenario.cluster.servers() {
                    true => vec![Target::All],
                    false => old.map(Target::Node).collect(),
                };
        }
        self.wait(20, 20);
        // A large cluster may still be taking in its members.
        let long = if 3 < nodes { 7 } else { 1 };
        let (least, most) = self.script.draw.of(&[((1, 2), 4), ((3, 5), 3), ((10, 12), long)]);
        self.write_cold_data();
        self.work(least, most);
        plan
    }

    /// One client writes keys that the workload does not use. A system with commands of its own gets any writes instead.
    fn write_cold_data(&mut self) {
        for number in 0..self.script.draw.between(3, 6) {
            let (write, read) = self.script.draw.any_of(&COLD_COMMANDS);
            let (key, value) =
                (format!("{COLD_KEY}{number}"), "v".repeat(self.script.draw.any_magnitude(8) as usize));
            let node = Target::Node(self.script.any_node());
            self.script.schedule.ask_as(0, format!("{} {value}", write.replace("KEY", &key)), node);
            self.cold_reads.push(format!("{read} {key}"));
        }
    }

    fn read_cold_data(&mut self) {
        for read in self.cold_reads.iter().cycle().take(COLD_READS) {
            let node = Target::Node(self.script.any_node());
            self.script.schedule.ask_as(0, read.clone(), node);
        }
        self.wait(5, 5);
    }

    /// Upgrades one node after the other, until so many are left.
    fn roll_until(&mut self, remaining: usize) {
        while remaining < self.old.len() {
            self.change(vec![self.old[0]], Version::New);
        }
    }

    fn go_back(&mut self) {
        self.work(1, 2);
        if self.script.draw.one_in(3) {
            self.change(self.new.clone(), Version::Old);
        }
        while let Some(node) = self.new.last() {
            self.change(vec![*node], Version::Old);
        }
        if self.script.draw.one_in(3) {
            self.work(1, 2);
            self.roll_until(0);
        }
    }

    /// Restarts nodes as a version, and mostly gives the cluster time to answer again, as an operator does.
    fn change(&mut self, nodes: Vec<u64>, version: Version) {
        if !self.script.draw.one_in(3) {
            self.take_down(targets(&nodes));
            let longest = self.script.draw.any_of(&[1, 10]);
            self.wait(1, longest);
        }
        self.start_as(nodes, version);
        if self.script.draw.one_in(8) { self.wait(1, 5) } else { self.work(1, 2) }
    }

    fn start_as(&mut self, nodes: Vec<u64>, version: Version) {
        let targets = targets(&nodes);
        let (from, to, action): (_, _, fn(_) -> _) = match version {
            Version::Old => (&mut self.new, &mut self.old, Action::Downgrade),
            Version::New => (&mut self.old, &mut self.new, Action::Upgrade),
        };
        from.retain(|node| !nodes.contains(node));
        to.extend(&nodes);
        self.script.schedule.act(action(targets.clone()));
        if self.script.draw.one_in(4) {
            let node = self.script.draw.any_of(&targets);
            (0..self.script.draw.of(&[(1, 3), (2, 1)])).for_each(|_| self.interrupt_start(node));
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
        let syncs = script.draw.any_of(if is_server { &[1, 4, 16] } else { &[0, 1, 2] });
        script.schedule.wait(Span::micros(script.draw.between(0, syncs * sync.0 / 1_000)));
        if script.scenario.disk.files && script.draw.one_in(3) {
            let point = script.draw.any_of(&CRASH_POINTS);
            script.schedule.act(match script.draw.one_in(2) {
                true => Action::CrashAt { node, point },
                false => Action::KillAt { node, point },
            });
            self.wait(2, 2);
        } else {
            let kills = script.system.supports(FaultKind::Kill)
                && (!script.system.supports(FaultKind::Crash) || script.draw.one_in(3));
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
        self.wait(5, 10);
        for nth in 1..=self.script.draw.any_of(&[1, 2, 4]) {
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
            schedule.wait(Span(self.unit.0 + HUNG_SYNC_TIME.0));
            schedule.act(Action::Crash(nodes.clone()));
        }
        self.script.schedule.act(Action::Restart(nodes));
        self.work(1, 2);
    }

    /// Stops nodes in any way that the system is meant to survive.
    fn take_down(&mut self, nodes: Vec<Target>) {
        let script = &mut *self.script;
        let ways = [(FaultKind::Stop, 3), (FaultKind::Kill, 2), (FaultKind::Crash, 1)];
        let ways = Vec::from_iter(ways.into_iter().filter(|(kind, _)| script.system.supports(*kind)));
        let how = if ways.is_empty() { FaultKind::Crash } else { script.draw.of(&ways) };
        Action::ending(how, nodes).into_iter().for_each(|action| script.schedule.act(action));
    }

    fn restart(&mut self, node: Target) {
        self.take_down(vec![node]);
        self.script.schedule.act(Action::Restart(vec![node]));
    }

    /// Each version leads the other.
    fn mixed_phase(&mut self) {
        for _ in 0..self.script.draw.between(1, 2) {
            for node in [self.new.first().copied(), self.old.first().copied()].into_iter().flatten() {
                self.lead(node);
            }
        }
    }

    /// A node is down while the others go on, and compact their logs.
    fn fall_behind(&mut self, node: u64) {
        self.take_down(vec![Target::Node(node)]);
        self.absent = Some(node);
        self.work(2, 4);
        self.compact();
    }

    fn compact(&mut self) {
        self.script.schedule.act(Action::TakeSnapshot(Target::All));
        self.operate();
        self.wait(1, 3);
    }

    /// What a node has made of the data that it was sent shows when it leads.
    fn catch_up_and_lead(&mut self, node: u64) {
        self.absent = None;
        self.work(1, 2);
        if !self.script.draw.one_in(4) {
            self.lead(node);
        }
    }

    fn add_new_member(&mut self) {
        self.compact();
        let cluster = &self.script.scenario.cluster;
        let node = self.absent.unwrap_or(cluster.servers());
        let (target, voters) = (Target::Node(node), &mut self.script.voters);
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
    fn lead(&mut self, node: u64) {
        let (script, target) = (&mut *self.script, Target::Node(node));
        if script.system.has(Feature::LeadershipTransfer) {
            script.schedule.act(Action::TransferLeadership(target));
        } else {
            script.schedule.act(Action::Isolate(Target::Leader));
            if script.system.declaration.server.is_none() {
                script.schedule.act(Action::Campaign(target));
            }
            self.wait(10, 15);
            self.script.schedule.act(Action::Heal {});
        }
        self.work(1, 2);
    }

    /// Lets some units pass, in each of which an operator may do a chore.
    fn work(&mut self, least: u64, most: u64) {
        for _ in 0..self.script.draw.between(least, most) {
            self.wait(5, 8);
            self.chore();
            self.wait(2, 5);
        }
    }

    fn chore(&mut self) {
        let node = self.script.any_node();
        let is_server = self.script.system.declaration.server.is_some();
        match self.script.draw.below(12) {
            0..4 if is_server => self.operate(),
            4 | 7 if self.can_replace_a_member() => {
                self.script.schedule.act(Action::Wipe(Target::Node(node)))
            }
            0 | 1 => self.script.schedule.act(Action::TakeSnapshot(Target::Node(node))),
            2 if self.quiet_since.is_none() => {
                let length = self.script.draw.any_magnitude(10);
                self.script.schedule.write_bytes(Target::Node(node), length);
            }
            3 | 4 if self.script.system.has(Feature::MembershipChanges) => {
                self.script.change_membership(false)
            }
            5 => self.script.schedule.act(Action::TransferLeadership(Target::Node(node))),
            6 if self.absent.is_none() && self.script.draw.one_in(2) => self.restart(Target::Node(node)),
            _ => {}
        }
    }

    /// A founder that starts late must find the members that it was founded with.
    fn can_replace_a_member(&self) -> bool {
        let system = &self.script.system.declaration;
        system.changes_members() && !system.survives_lost_disk() && self.script.scenario.late_nodes.is_empty()
    }

    fn operate(&mut self) {
        let commands = self.script.system.declaration.operator_commands();
        if !commands.is_empty() {
            let command = commands[self.script.draw.below(commands.len() as u64) as usize].clone();
            let node = self.script.draw.any_of(&[Target::Any, Target::Leader]);
            self.script.schedule.act(Action::Operate { command, node });
        }
    }

    /// Waits for some tenths of a unit, in whole milliseconds.
    fn wait(&mut self, least: u64, most: u64) {
        let nanos = self.script.draw.between(least * self.unit.0, most * self.unit.0) / 10;
        self.script.schedule.wait(Span::millis(nanos / 1_000_000));
    }
}
