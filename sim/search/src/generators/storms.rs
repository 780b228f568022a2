//! Small clusters under heavy loss, with partitions and crashes that overlap for many election timeouts.
//!
//! No recovery has the time to finish, so that each one begins with what the one before has left half done. In half of
//! the runs, there is only some loss instead, and many clients.

use super::language::draw::Odds::{self, AllButOneIn, Never, OneIn};
use super::language::draw::Weighted;
use super::language::script::Script;
use super::language::settings::Setting::*;
use super::language::timed_runs::SMALL_SEGMENT_BYTES;
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{
    Action, CommandName, Distribution, Fault, Link, Nemesis, ReadModeName, Workload,
};
use seaworthy_engine::scenarios::scalar::{Ppm, Target};
use std::ops::RangeInclusive;

const TIMEOUT: Span = Span::millis(150);

const LINK_FAULTS: Weighted<Fault> = &[
    (Fault::Partition, 4),
    (Fault::IsolateLeader, 1),
    (Fault::OneWay, 2),
    (Fault::Sever, 1),
    (Fault::Clog, 2),
];
const HOST_FAULTS: Weighted<Fault> =
    &[(Fault::Crash, 4), (Fault::CrashMidStep, 1), (Fault::CrashLeader, 1), (Fault::CrashMajority, 1)];
const FILE_FAULTS: Weighted<Fault> = &[(Fault::CrashAt, 1), (Fault::KillAt, 1)];

const BUSY_CLIENTS_PLOT: Odds = OneIn(2);

// A storm. Its unit of time is the election timeout, or a quarter of that in a fast storm.
const STORM_NODES: Weighted<u64> = &[(3, 8), (4, 1), (5, 1)];
const FAST_STORM: Odds = OneIn(2);
const LENGTHS_IN_UNITS: RangeInclusive<u64> = 40..=120;
const HEAVY_LOSS_PERCENT: RangeInclusive<u64> = 10..=40;

// Busy clients with some loss.
const BUSY_NODES: Weighted<u64> = &[(3, 8), (5, 1)];
const BUSY_LENGTH_IN_TIMEOUTS: u64 = 7;
const BUSY_CLIENTS: RangeInclusive<u64> = 6..=9;
const LOSS_ON_ALL_LINKS: Odds = OneIn(8);
const LIGHT_LOSS_PERCENT: RangeInclusive<u64> = 3..=12;
const ONE_NODE_LOSS_PERCENT: RangeInclusive<u64> = 20..=40;
const LOSE_INCOMING_MESSAGES: Odds = AllButOneIn(4);

// The clients and the environment of a storm.
const ONLY_SET_AND_GET: Odds = OneIn(2);
const STRAGGLERS: Odds = OneIn(2);
const STRAGGLER_PPM: [u32; 2] = [50_000, 200_000];
const DUPLICATES: Odds = OneIn(4);
const DUPLICATED_PERCENT: u64 = 20;
const LONGEST_SYNC_MILLIS: [u64; 2] = [2, 25];
const SLOW_DISKS: Odds = OneIn(4);

pub(super) fn write(script: &mut Script<'_>) {
    if script.system.supports(FaultKind::Drop) && script.chooses_variation(BUSY_CLIENTS_PLOT) {
        return busy_clients_and_some_loss(script);
    }
    let nodes = script.draw.of(STORM_NODES);
    script.cluster_of(nodes, TIMEOUT);
    // In a fast storm, faults follow each other within a few round trips, and campaigns do not wait for timeouts.
    let is_fast = script.draw.happens(FAST_STORM);
    let unit = if is_fast { TIMEOUT / 4 } else { TIMEOUT };
    let units = script.draw.count(LENGTHS_IN_UNITS);
    script.end_at(unit * units);
    let loss = percent(script.draw.in_range(HEAVY_LOSS_PERCENT));
    if script.system.supports(FaultKind::Drop) {
        script.scenario.network.loss = loss;
    }
    // With slow syncs, more crashes happen while a write is not durable.
    script.scenario.disk.sync = up_to(Span::millis(script.draw.any_of(&LONGEST_SYNC_MILLIS)));
    script.scenario.disk.segment_size = SMALL_SEGMENT_BYTES;
    script.two_busy_clients(unit);
    script.choose(&[Leases(Never), Files(OneIn(2).only_if(script.system.has(Feature::Files)))]);
    script.add_recurring_fault(LINK_FAULTS, unit);
    script.add_recurring_fault(if script.scenario.disk.files { FILE_FAULTS } else { HOST_FAULTS }, unit);
    if is_fast {
        script.add_recurring_fault(&[(Fault::Campaign, 1)], unit);
    }
    script.slow_environment();
    script.allow_long_recovery();
}

/// Most requests succeed at once. So while one waits for its retry, other clients change and read the same key several times.
fn busy_clients_and_some_loss(script: &mut Script<'_>) {
    let nodes = script.draw.of(BUSY_NODES);
    script.cluster_of(nodes, TIMEOUT);
    let timeouts = script.draw.rarely_stretch(BUSY_LENGTH_IN_TIMEOUTS);
    script.end_at(TIMEOUT * timeouts);
    if script.draw.happens(LOSS_ON_ALL_LINKS) {
        script.scenario.network.loss = percent(script.draw.in_range(LIGHT_LOSS_PERCENT));
    } else {
        // The requests of one node arrive and their replies do not, or the other way round.
        let victim = script.any_node();
        let is_receiver = script.draw.happens(LOSE_INCOMING_MESSAGES);
        let loss = Some(percent(script.draw.in_range(ONE_NODE_LOSS_PERCENT)));
        let lossy = |from, to| Link { from, to, loss, latency: None, duplicate: None };
        let link = |other| if is_receiver { lossy(other, victim) } else { lossy(victim, other) };
        let others = (1..=script.scenario.cluster.nodes).filter(|node| *node != victim);
        script.scenario.network.links = others.map(link).collect();
    }
    script.choose(&[Leases(Never)]);
    script.scenario.workload = Some(Workload {
        clients: script.draw.in_range(BUSY_CLIENTS) as u32,
        keys: 1,
        think_time: up_to(TIMEOUT / 4),
        attempt_timeout: TIMEOUT * script.draw.any_of(&[2, 4]),
        commands: tree_of([(CommandName::Set, 1), (CommandName::Get, 2)]),
        ..Workload::default()
    });
    script.allow_long_recovery();
}

impl Script<'_> {
    fn two_busy_clients(&mut self, unit: Span) {
        let think_time = up_to(unit / 2);
        let attempt_timeout = unit * 2;
        let mut workload =
            Workload { clients: 2, keys: 1, think_time, attempt_timeout, ..Workload::default() };
        // With a single value, each read can be stale.
        if self.draw.happens(ONLY_SET_AND_GET) {
            workload.commands = tree_of([(CommandName::Set, 1), (CommandName::Get, 1)]);
            workload.reads.insert(ReadModeName::Follower, 1);
            workload.sticky_readers = self.draw.any_of(&[0, 1]);
        }
        self.scenario.workload = Some(workload);
    }

    /// Adds one of these faults that the system supports. It recurs at random, and may be in force for more than half of the time.
    fn add_recurring_fault(&mut self, faults: &[(Fault, u32)], unit: Span) {
        let mut supported = faults.to_vec();
        supported.retain(|(fault, _)| self.system.declaration.supports_nemesis(*fault));
        if !supported.is_empty() {
            let fault = self.draw.of(&supported);
            let duration = up_to(unit * self.draw.any_of(&[1, 4, 6]));
            let every = up_to(unit * self.draw.between(2, 4));
            self.add_nemesis(Nemesis { fault, every, duration });
        }
    }

    /// Until the faults end, some messages may take several timeouts or arrive twice, and disks may be slower than the network.
    fn slow_environment(&mut self) {
        if self.allows_stragglers() && self.draw.happens(STRAGGLERS) {
            let min = Span::millis(1);
            let max = Span::millis(10);
            let tail = TIMEOUT * self.draw.between(1, 8);
            let probability = Ppm::new(self.draw.any_of(&STRAGGLER_PPM));
            self.schedule.act(Action::Latency(Distribution::HeavyTail { min, max, tail, probability }));
        }
        if self.draw.happens(DUPLICATES) {
            self.schedule.act(Action::Duplicate(percent(DUPLICATED_PERCENT)));
        }
        if self.draw.happens(SLOW_DISKS) {
            self.schedule.act(Action::SlowDisk { node: Target::All, sync: up_to(TIMEOUT / 2) });
        }
    }
}

fn percent(percent: u64) -> Ppm {
    Ppm::new(percent as u32 * 10_000)
}

/// A random time from a twentieth of `max` up to `max`.
fn up_to(max: Span) -> Distribution {
    Distribution::Uniform { min: max / 20, max }
}
