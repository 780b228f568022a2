//! Draws the faults that happen at random, their frequency and their duration.

use crate::generators::language::draw::Odds::{self, AllButOneIn, OneIn};
use crate::generators::language::draw::{Draw, Weighted};
use crate::generators::language::script::Script;
use crate::generators::language::settings::Setting::*;
use seaworthy_engine::base::fault::SWARM_FAULTS;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Cluster, Distribution, Fault, Nemesis, Rule, TimelineEvent};

const FAULT_MIXES: Weighted<FaultMix> =
    &[(FaultMix::NoFaults, 2), (FaultMix::OneHeavyFault, 4), (FaultMix::Varied, 14)];
const VARIED_FAULT_COUNTS: Weighted<u64> = &[(1, 2), (2, 4), (3, 4), (4, 2), (5, 1)];
const INTENSITIES: Weighted<Intensity> =
    &[(Intensity::Light, 2), (Intensity::Medium, 2), (Intensity::Heavy, 1)];

// Files.
const SECTOR_SIZES: Weighted<u32> = &[(512, 3), (4_096, 1)];
const SEGMENT_SIZES: Weighted<u64> = &[(64 << 20, 3), (300, 2), (2_000, 2), (20_000, 1)];
const TORN_SECTORS: Odds = OneIn(2);
const FILE_FAULT_COUNTS: Weighted<u64> = &[(0, 2), (1, 2), (2, 1)];

/// The faults of a run, unless it gets one lasting fault instead.
#[derive(Default)]
pub(super) struct ShortFaults {
    pub(super) nemeses: Vec<Nemesis>,
    pub(super) rules: Vec<Rule>,
    pub(super) events: Vec<TimelineEvent>,
}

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

#[derive(Clone, Copy, PartialEq, Eq)]
enum FaultMix {
    NoFaults,
    OneHeavyFault,
    /// There may be several faults, which can overlap.
    Varied,
}

impl Draw {
    /// Draws the faults that need no files.
    pub(super) fn nemeses(&mut self, cluster: &Cluster) -> Vec<Nemesis> {
        let mix = self.of(FAULT_MIXES);
        let count = match mix {
            FaultMix::NoFaults => 0,
            FaultMix::OneHeavyFault => 1,
            FaultMix::Varied => self.of(VARIED_FAULT_COUNTS),
        };
        let mut faults = faults_for(cluster);
        faults.retain(|fault| !fault.properties().needs_files);
        let mut nemeses = Vec::new();
        for _ in 0..count {
            let weights: Vec<(usize, u32)> = faults
                .iter()
                .enumerate()
                .map(|(position, fault)| (position, fault.properties().swarm_weight))
                .collect();
            let fault = faults.swap_remove(self.of(&weights));
            let intensity =
                if mix == FaultMix::OneHeavyFault { Intensity::Heavy } else { self.of(INTENSITIES) };
            nemeses.push(nemesis_of(fault, intensity, cluster.election_timeout_min));
        }
        nemeses
    }
}

impl Script<'_> {
    /// Draws the format of the disks. Most have files, whose size ranges from one batch to that of real servers. If the scenario
    /// has other faults, it may also get faults of those files.
    pub(super) fn any_files(&mut self, short_faults: &mut ShortFaults) {
        let nemeses = &mut short_faults.nemeses;
        self.choose(&[Files(AllButOneIn(4))]);
        let Scenario { disk, cluster, .. } = &mut self.scenario;
        disk.sector_size = self.draw.of(SECTOR_SIZES);
        disk.segment_size = self.draw.of(SEGMENT_SIZES);
        disk.torn_sectors = self.draw.happens(TORN_SECTORS);
        if !self.wanted.files || nemeses.is_empty() {
            return;
        }
        let mut faults = faults_for(cluster);
        faults.retain(|fault| fault.properties().needs_files);
        for _ in 0..self.draw.of(FILE_FAULT_COUNTS) {
            let fault = faults.swap_remove(self.draw.below(faults.len() as u64) as usize);
            let intensity = self.draw.of(INTENSITIES);
            nemeses.push(nemesis_of(fault, intensity, cluster.election_timeout_min));
        }
    }

    pub(super) fn add_short_faults(&mut self, faults: ShortFaults) {
        for nemesis in faults.nemeses {
            self.add_nemesis(nemesis);
        }
        for rule in faults.rules {
            self.schedule.add_rule(rule);
        }
        for TimelineEvent { at, action } in faults.events {
            self.schedule.now = at;
            self.schedule.act(action);
        }
    }
}

/// The faults for which the cluster has enough nodes.
fn faults_for(cluster: &Cluster) -> Vec<Fault> {
    let mut faults = SWARM_FAULTS.to_vec();
    faults.retain(|fault| fault.properties().min_nodes <= cluster.nodes);
    faults
}

/// A nemesis for `fault` whose durations are relative to the election timeout: a shorter fault is hardly noticed, and a
/// fault of several timeouts leads to a new leader.
pub(super) fn nemesis_of(fault: Fault, intensity: Intensity, timeout: Span) -> Nemesis {
    let half_timeouts =
        |min: u64, max: u64| Distribution::Uniform { min: timeout * min / 2, max: timeout * max / 2 };
    let (every, duration) = match intensity {
        Intensity::Light => (half_timeouts(10, 40), half_timeouts(2, 12)),
        Intensity::Medium => (half_timeouts(4, 16), half_timeouts(2, 12)),
        Intensity::Heavy => (half_timeouts(0, 4), half_timeouts(1, 8)),
    };
    Nemesis { fault, every, duration }
}
