//! Small clusters under heavy loss, with partitions and crashes that overlap for many election timeouts.
//!
//! No recovery has the time to finish, so that each one begins with what the one before has left half done.

use super::language::claim::describe;
use super::language::draw::Draw;
use super::language::schedule::Schedule;
use super::swarm::liveness_limit;
use crate::base::capabilities::{Capabilities, Feature};
use crate::base::fault::FaultKind;
use crate::base::shared_sort::tree_of;
use crate::base::time::Span;
use crate::scenario::Scenario;
use crate::scenario::model::{
    Action, Cluster, CommandName, Disks, Distribution, Fault, Liveness, Nemesis, Network, ReadModeName,
    Workload,
};
use crate::scenario::scalar::{Ppm, Target};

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

pub(super) fn generate(name: &str, seed: u64, system: &Capabilities) -> Scenario {
    let mut draw = Draw::seeded(seed);
    let nodes = draw.of(&[(3, 8), (4, 1), (5, 1)]);
    let cluster = Cluster { lease_drift: None, ..draw.cluster_for(system, nodes, TIMEOUT) };
    // In a fast storm, faults follow each other within a few round trips, and campaigns do not wait for timeouts.
    let is_fast = draw.one_in(2);
    let unit = if is_fast { Span(TIMEOUT.0 / 4) } else { TIMEOUT };
    let duration = Span(draw.between(40, 120) * unit.0);
    let loss = Ppm::new(draw.between(10, 40) as u32 * 10_000);
    let loss = if system.supports(FaultKind::Drop) { loss } else { Ppm::ZERO };
    // With slow syncs, more crashes happen while a write is not durable.
    let sync = up_to(Span::millis(draw.of(&[(2, 1), (25, 1)])));
    let think_time = up_to(Span(unit.0 / 2));
    let mut workload = Workload {
        clients: 2,
        keys: 1,
        think_time,
        attempt_timeout: Span(2 * unit.0),
        ..Workload::default()
    };
    // With a single value, each read can be stale.
    if draw.one_in(2) {
        workload.commands = tree_of([(CommandName::Set, 1), (CommandName::Get, 1)]);
        workload.reads.insert(ReadModeName::Follower, 1);
        workload.sticky_readers = draw.any_of(&[0, 1]);
    }
    let campaigns: &[(Fault, u32)] = if is_fast { &[(Fault::Campaign, 1)] } else { &[] };
    let files = system.has(Feature::Files) && draw.one_in(2);
    let nemesis: [&[_]; 3] = [&OF_LINKS, if files { &OF_FILES } else { &OF_HOSTS }, campaigns];
    let nemesis = nemesis.iter().filter_map(|faults| overlapping(&mut draw, system, faults, unit)).collect();
    let (timeline, ..) = slow_environment(&mut draw, system).finish();
    let within = liveness_limit(&cluster, duration, &workload);
    let scenario = Scenario {
        duration,
        cluster,
        network: Network { loss, fifo: system.assumes_ordered_links, ..Network::default() },
        disk: Disks { sync, files, segment_size: 300, ..Disks::default() },
        workload: Some(workload),
        timeline,
        nemesis,
        liveness: Liveness { check: true, within, surviving_quorum: false, recovery_check: false },
        ..Scenario::named(&format!("{name}-{seed}"), "")
    };
    Scenario { claim: format!("All properties hold with {}.", describe(&scenario)), ..scenario }
}

/// Until the faults end, some messages may take several timeouts or arrive twice, and disks may be slower than the network.
fn slow_environment<'a>(draw: &mut Draw, system: &'a Capabilities) -> Schedule<'a> {
    let mut schedule = Schedule::new(system);
    if !system.assumes_ordered_links && draw.one_in(2) {
        let (min, max, tail) = (Span::millis(1), Span::millis(10), Span(draw.between(1, 8) * TIMEOUT.0));
        let probability = Ppm::new(draw.of(&[(50_000, 1), (200_000, 1)]));
        schedule.act(Action::Latency(Distribution::HeavyTail { min, max, tail, probability }));
    }
    if draw.one_in(4) {
        schedule.act(Action::Duplicate(Ppm::new(200_000)));
    }
    if draw.one_in(4) {
        schedule.act(Action::SlowDisk { node: Target::All, sync: up_to(Span(TIMEOUT.0 / 2)) });
    }
    schedule
}

/// One of the faults that the system supports, for up to more than half of the time.
fn overlapping(
    draw: &mut Draw,
    system: &Capabilities,
    faults: &[(Fault, u32)],
    unit: Span,
) -> Option<Nemesis> {
    let is_supported = |fault: Fault| fault.properties().counted_as.iter().all(|kind| system.supports(*kind));
    let supported = Vec::from_iter(faults.iter().copied().filter(|(fault, _)| is_supported(*fault)));
    let fault = (!supported.is_empty()).then(|| draw.of(&supported))?;
    let longest = draw.of(&[(1, 1), (4, 1), (6, 1)]);
    Some(Nemesis {
        fault,
        every: up_to(Span(draw.between(2, 4) * unit.0)),
        duration: up_to(Span(longest * unit.0)),
    })
}

fn up_to(max: Span) -> Distribution {
    Distribution::Uniform { min: Span(max.0 / 20), max }
}
