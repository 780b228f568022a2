//! Small clusters under heavy loss, with partitions and crashes that overlap for many election timeouts.
//!
//! No recovery has the time to finish, so that each one begins with what the one before has left half done. Half of
//! the runs have only some loss, and many clients.

use super::language::draw::Odds::{Never, OneIn};
use super::language::schedule::millis;
use super::language::script::Script;
use super::language::settings::Setting::*;
use crate::base::capabilities::Feature;
use crate::base::fault::FaultKind;
use crate::base::shared_sort::tree_of;
use crate::base::time::Span;
use crate::scenarios::model::{
    Action, CommandName, Distribution, Fault, Link, Nemesis, ReadModeName, Workload,
};
use crate::scenarios::scalar::{Ppm, Target};

const TIMEOUT: Span = Span::millis(150);

const OF_LINKS: [(Fault, u32); 5] = [
    (Fault::Partition, 4),
    (Fault::IsolateLeader, 1),
    (Fault::OneWay, 2),
    (Fault::Sever, 1),
    (Fault::Clog, 2),
];

const OF_HOSTS: [(Fault, u32); 4] =
    [(Fault::Crash, 4), (Fault::CrashMidStep, 1), (Fault::CrashLeader, 1), (Fault::CrashMajority, 1)];

const OF_FILES: [(Fault, u32); 2] = [(Fault::CrashAt, 1), (Fault::KillAt, 1)];

pub(super) fn write(script: &mut Script<'_>) {
    if script.system.supports(FaultKind::Drop) && script.varies(2) {
        return busy_clients_and_some_loss(script);
    }
    let nodes = script.draw.of(&[(3, 8), (4, 1), (5, 1)]);
    script.cluster_of(nodes, millis(TIMEOUT));
    // In a fast storm, faults follow each other within a few round trips, and campaigns do not wait for timeouts.
    let is_fast = script.draw.one_in(2);
    let unit = if is_fast { Span(TIMEOUT.0 / 4) } else { TIMEOUT };
    let units = script.draw.count(40, 120);
    script.end_at(Span(units * unit.0));
    let loss = Ppm::new(script.draw.between(10, 40) as u32 * 10_000);
    if script.system.supports(FaultKind::Drop) {
        script.scenario.network.loss = loss;
    }
    // With slow syncs, more crashes happen while a write is not durable.
    script.scenario.disk.sync = up_to(Span::millis(script.draw.any_of(&[2, 25])));
    script.scenario.disk.segment_size = 300;
    script.two_busy_clients(unit);
    script.choose(&[Leases(Never), Files(OneIn(2).only_if(script.system.has(Feature::Files)))]);
    script.overlapping(&OF_LINKS, unit);
    script.overlapping(if script.scenario.disk.files { &OF_FILES } else { &OF_HOSTS }, unit);
    if is_fast {
        script.overlapping(&[(Fault::Campaign, 1)], unit);
    }
    script.slow_environment();
    script.allow_long_recovery();
}

/// Most requests succeed at once. So while one waits for its retry, other clients change and read the same key several times.
fn busy_clients_and_some_loss(script: &mut Script<'_>) {
    let nodes = script.draw.of(&[(3, 8), (5, 1)]);
    script.cluster_of(nodes, millis(TIMEOUT));
    let timeouts = script.draw.stretched(7);
    script.end_at(TIMEOUT * timeouts);
    if script.draw.one_in(8) {
        script.scenario.network.loss = Ppm::new(script.draw.between(3, 12) as u32 * 10_000);
    } else {
        // The requests of one node arrive and their replies do not, or the other way round.
        let (victim, is_receiver) = (script.any_node(), !script.draw.one_in(4));
        let loss = Some(Ppm::new(script.draw.between(20, 40) as u32 * 10_000));
        let link = |other| {
            let (from, to) = if is_receiver { (other, victim) } else { (victim, other) };
            Link { from, to, loss, latency: None, duplicate: None }
        };
        let others = (1..=script.scenario.cluster.nodes).filter(|node| *node != victim);
        script.scenario.network.links = others.map(link).collect();
    }
    script.choose(&[Leases(Never)]);
    script.scenario.workload = Some(Workload {
        clients: script.draw.between(6, 9) as u32,
        keys: 1,
        think_time: up_to(Span(TIMEOUT.0 / 4)),
        attempt_timeout: Span(script.draw.any_of(&[2, 4]) * TIMEOUT.0),
        commands: tree_of([(CommandName::Set, 1), (CommandName::Get, 2)]),
        ..Workload::default()
    });
    script.allow_long_recovery();
}

impl Script<'_> {
    fn two_busy_clients(&mut self, unit: Span) {
        let (think_time, attempt_timeout) = (up_to(Span(unit.0 / 2)), Span(2 * unit.0));
        let mut workload =
            Workload { clients: 2, keys: 1, think_time, attempt_timeout, ..Workload::default() };
        // With a single value, each read can be stale.
        if self.draw.one_in(2) {
            workload.commands = tree_of([(CommandName::Set, 1), (CommandName::Get, 1)]);
            workload.reads.insert(ReadModeName::Follower, 1);
            workload.sticky_readers = self.draw.any_of(&[0, 1]);
        }
        self.scenario.workload = Some(workload);
    }

    /// One of the faults that the system supports, for up to more than half of the time.
    fn overlapping(&mut self, faults: &[(Fault, u32)], unit: Span) {
        let mut supported = faults.to_vec();
        supported.retain(|(fault, _)| self.system.declaration.supports_nemesis(*fault));
        if !supported.is_empty() {
            let fault = self.draw.of(&supported);
            let duration = up_to(Span(self.draw.any_of(&[1, 4, 6]) * unit.0));
            let every = up_to(Span(self.draw.between(2, 4) * unit.0));
            self.add_nemesis(Nemesis { fault, every, duration });
        }
    }

    /// Until the faults end, some messages may take several timeouts or arrive twice, and disks may be slower than the network.
    fn slow_environment(&mut self) {
        if self.allows_stragglers() && self.draw.one_in(2) {
            let (min, max, tail) =
                (Span::millis(1), Span::millis(10), Span(self.draw.between(1, 8) * TIMEOUT.0));
            let probability = Ppm::new(self.draw.any_of(&[50_000, 200_000]));
            self.schedule.act(Action::Latency(Distribution::HeavyTail { min, max, tail, probability }));
        }
        if self.draw.one_in(4) {
            self.schedule.act(Action::Duplicate(Ppm::new(200_000)));
        }
        if self.draw.one_in(4) {
            self.schedule.act(Action::SlowDisk { node: Target::All, sync: up_to(Span(TIMEOUT.0 / 2)) });
        }
    }
}

fn up_to(max: Span) -> Distribution {
    Distribution::Uniform { min: Span(max.0 / 20), max }
}
