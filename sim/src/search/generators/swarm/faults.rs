//! Draws the faults that happen at random, their frequency and their duration.

use crate::base::fault::{FAULTS, FaultProperties};
use crate::base::time::Span;
use crate::scenario::Scenario;
use crate::scenario::model::{Cluster, Distribution, Fault, Nemesis};
use crate::search::generators::language::draw::Draw;

/// How often a fault happens.
#[derive(Clone, Copy)]
pub(super) enum Intensity {
    /// Rarely enough that the cluster recovers in between.
    Light,
    /// Often enough that several faults overlap.
    Medium,
    /// Again shortly after it has ended.
    Heavy,
}

impl Draw {
    /// In 10 % of the draws no fault, in 20 % a single one at high frequency, and otherwise one to five that may
    /// overlap.
    pub(super) fn nemeses(&mut self, cluster: &Cluster) -> Vec<Nemesis> {
        let (count, alone) = match self.of(&[(0, 2), (1, 4), (2, 14)]) {
            0 => (0, false),
            1 => (1, true),
            _ => (self.of(&[(1, 2), (2, 4), (3, 4), (4, 2), (5, 1)]), false),
        };
        let mut faults = FAULTS.to_vec();
        faults.retain(|fault| {
            let FaultProperties { min_nodes, needs_files, .. } = fault.properties();
            !needs_files && min_nodes <= cluster.nodes
        });
        let mut nemeses = Vec::new();
        for _ in 0..count {
            let weights: Vec<(usize, u32)> = faults
                .iter()
                .enumerate()
                .map(|(place, fault)| (place, fault.properties().swarm_weight))
                .collect();
            let fault = faults.swap_remove(self.of(&weights));
            let intensity = if alone {
                Intensity::Heavy
            } else {
                self.of(&[(Intensity::Light, 2), (Intensity::Medium, 2), (Intensity::Heavy, 1)])
            };
            nemeses.push(nemesis_of(fault, intensity, cluster.election_timeout_min));
        }
        nemeses
    }

    /// Draws the format of disks and their faults, after everything else, so that the rest of the scenario of a seed
    /// stays the same. Three of four draws have files, whose size ranges from one batch to that of real servers. If the
    /// scenario has faults, most of these draws add one or two faults of disks.
    pub(super) fn extend_disks(&mut self, scenario: &mut Scenario) {
        let Scenario { disk, cluster, nemesis, .. } = scenario;
        disk.files = !self.one_in(4);
        disk.sector_size = self.of(&[(512, 3), (4_096, 1)]);
        disk.segment_size = self.of(&[(64 << 20, 3), (300, 2), (2_000, 2), (20_000, 1)]);
        disk.torn_sectors = self.one_in(2);
        if !disk.files || nemesis.is_empty() {
            return;
        }
        let mut faults = FAULTS.to_vec();
        faults.retain(|fault| {
            let FaultProperties { min_nodes, needs_files, .. } = fault.properties();
            needs_files && min_nodes <= cluster.nodes
        });
        for _ in 0..self.of(&[(0, 2), (1, 2), (2, 1)]) {
            let fault = faults.swap_remove(self.below(faults.len() as u64) as usize);
            let intensity = self.of(&[(Intensity::Light, 2), (Intensity::Medium, 2), (Intensity::Heavy, 1)]);
            nemesis.push(nemesis_of(fault, intensity, cluster.election_timeout_min));
        }
    }
}

/// A nemesis for `fault` whose durations are relative to the election timeout: a shorter fault is hardly noticed, and a
/// fault of several timeouts leads to a new leader.
pub(super) fn nemesis_of(fault: Fault, intensity: Intensity, timeout: Span) -> Nemesis {
    let halves = |min: u64, max: u64| Distribution::Uniform {
        min: Span(timeout.0 * min / 2),
        max: Span(timeout.0 * max / 2),
    };
    let (every, duration) = match intensity {
        Intensity::Light => (halves(10, 40), halves(2, 12)),
        Intensity::Medium => (halves(4, 16), halves(2, 12)),
        Intensity::Heavy => (halves(0, 4), halves(1, 8)),
    };
    Nemesis { fault, every, duration }
}
