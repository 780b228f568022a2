//! Draws the faults that happen at random, their frequency and their duration.

use crate::base::fault::{FaultProperties, SWARM_FAULTS};
use crate::base::time::Span;
use crate::generators::language::draw::Draw;
use crate::generators::language::draw::Odds::AllButOneIn;
use crate::generators::language::script::Script;
use crate::generators::language::settings::Setting::*;
use crate::scenarios::Scenario;
use crate::scenarios::model::{Action, Cluster, Distribution, Fault, Nemesis, Rule};

/// The faults of a run, unless it gets one lasting fault instead.
#[derive(Default)]
pub(super) struct ShortFaults {
    pub(super) nemeses: Vec<Nemesis>,
    pub(super) rules: Vec<Rule>,
    /// Each with its time in milliseconds.
    pub(super) actions: Vec<(u64, Action)>,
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

impl Draw {
    /// In 10 % of the draws no fault, in 20 % a single one at high frequency, and otherwise one to five that may
    /// overlap.
    pub(super) fn nemeses(&mut self, cluster: &Cluster) -> Vec<Nemesis> {
        let (count, alone) = match self.of(&[(0, 2), (1, 4), (2, 14)]) {
            0 => (0, false),
            1 => (1, true),
            _ => (self.of(&[(1, 2), (2, 4), (3, 4), (4, 2), (5, 1)]), false),
        };
        let mut faults = SWARM_FAULTS.to_vec();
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
}

impl Script<'_> {
    /// The format of disks and their faults. Three of four draws have files, whose size ranges from one batch to that of real
    /// servers. If the scenario has faults, most of these draws add one or two faults of disks.
    pub(super) fn any_files(&mut self, ShortFaults { nemeses, .. }: &mut ShortFaults) {
        self.choose(&[Files(AllButOneIn(4))]);
        let Scenario { disk, cluster, .. } = &mut self.scenario;
        disk.sector_size = self.draw.of(&[(512, 3), (4_096, 1)]);
        disk.segment_size = self.draw.of(&[(64 << 20, 3), (300, 2), (2_000, 2), (20_000, 1)]);
        disk.torn_sectors = self.draw.one_in(2);
        if !self.wanted.files || nemeses.is_empty() {
            return;
        }
        let mut faults = SWARM_FAULTS.to_vec();
        faults.retain(|fault| {
            let FaultProperties { min_nodes, needs_files, .. } = fault.properties();
            needs_files && min_nodes <= cluster.nodes
        });
        for _ in 0..self.draw.of(&[(0, 2), (1, 2), (2, 1)]) {
            let fault = faults.swap_remove(self.draw.below(faults.len() as u64) as usize);
            let intensity =
                self.draw.of(&[(Intensity::Light, 2), (Intensity::Medium, 2), (Intensity::Heavy, 1)]);
            nemeses.push(nemesis_of(fault, intensity, cluster.election_timeout_min));
        }
    }

    pub(super) fn add_short_faults(&mut self, ShortFaults { nemeses, rules, actions }: ShortFaults) {
        nemeses.into_iter().for_each(|nemesis| self.add_nemesis(nemesis));
        rules.into_iter().for_each(|rule| self.schedule.add_rule(rule));
        actions.into_iter().for_each(|(millis, action)| self.schedule.at(millis).act(action));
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
