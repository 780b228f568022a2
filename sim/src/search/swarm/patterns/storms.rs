//! Small clusters under heavy loss, with partitions and crashes that overlap for many election timeouts.
//!
//! No recovery has the time to finish, so that each one begins with what the one before has left half done.

use crate::base::capabilities::Capabilities;
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::scenario::Scenario;
use crate::scenario::model::{Disks, Distribution, Fault, Liveness, Nemesis, Network, Workload};
use crate::scenario::scalar::Ppm;
use crate::search::swarm::{Generator, describe, liveness_limit};

pub(crate) const NAME: &str = "storms";

const TIMEOUT: Span = Span::millis(150);

const OF_LINKS: [(Fault, u32); 4] =
    [(Fault::Partition, 4), (Fault::IsolateLeader, 1), (Fault::OneWay, 1), (Fault::Clog, 1)];

const OF_HOSTS: [(Fault, u32); 4] =
    [(Fault::Crash, 4), (Fault::CrashMidStep, 1), (Fault::CrashLeader, 1), (Fault::CrashMajority, 1)];

/// The scenario of `seed`, named `storms-<seed>`.
pub(crate) fn generate(seed: u64, system: &Capabilities) -> Scenario {
    let mut draw = Generator::seeded(seed);
    let nodes = draw.of(&[(3, 8), (4, 1), (5, 1)]);
    let cluster = draw.cluster_for(system, nodes, TIMEOUT);
    let duration = Span(draw.between(40, 120) * TIMEOUT.0);
    let loss = Ppm::new(draw.between(10, 40) as u32 * 10_000);
    let loss = if system.supports(FaultKind::Drop) { loss } else { Ppm::ZERO };
    // With slow syncs, more crashes happen while a write is not durable.
    let sync = up_to(Span::millis(draw.of(&[(2, 2), (25, 1)])));
    let workload =
        Workload { clients: 2, keys: 1, think_time: up_to(Span(TIMEOUT.0 / 2)), ..Workload::default() };
    let nemesis =
        [OF_LINKS, OF_HOSTS].iter().filter_map(|faults| overlapping(&mut draw, system, faults)).collect();
    let within = liveness_limit(&cluster, duration, &workload);
    let scenario = Scenario {
        duration,
        cluster,
        network: Network { loss, fifo: system.assumes_ordered_links, ..Network::default() },
        disk: Disks { sync, files: false, ..Disks::default() },
        workload: Some(workload),
        nemesis,
        liveness: Liveness { check: true, within, surviving_quorum: false, recovery_check: false },
        ..Scenario::named(&format!("{NAME}-{seed}"), "")
    };
    Scenario { claim: format!("All properties hold with {}.", describe(&scenario)), ..scenario }
}

/// One of the faults that the system supports, for more than half of the time.
fn overlapping(draw: &mut Generator, system: &Capabilities, faults: &[(Fault, u32)]) -> Option<Nemesis> {
    let is_supported = |fault: Fault| fault.properties().counted_as.iter().all(|kind| system.supports(*kind));
    let supported = Vec::from_iter(faults.iter().copied().filter(|(fault, _)| is_supported(*fault)));
    let fault = (!supported.is_empty()).then(|| draw.of(&supported))?;
    let [pause, length] = [(2, 4), (4, 6)].map(|(min, max)| up_to(Span(draw.between(min, max) * TIMEOUT.0)));
    Some(Nemesis { fault, every: pause, duration: length })
}

fn up_to(max: Span) -> Distribution {
    Distribution::Uniform { min: Span(max.0 / 20), max }
}
