//! Changes a scenario from one moment of its run on. Until then, the run stays the same.

use super::cluster_summary::ClusterSummary;
use super::splits::splits;
use crate::generators::language::amendments::{JUST_AFTER, StartingPoint, truncate};
use crate::generators::language::draw::Draw;
use crate::generators::language::draw::Odds::{self, AllButOneIn, OneIn};
use crate::generators::language::script::Script;
use crate::generators::mutants::add_fault_burst;
use crate::scenarios::SystemDescription;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::FaultPointRule;

/// The most events on a timeline, so that inputs stay small and their runs short.
const EVENTS_MAX: usize = 400;

const END_EARLIER_RULES: Odds = AllButOneIn(8);
const STOP_WORKLOAD: Odds = OneIn(2);
const FIRE_FOR_A_WHILE: Odds = OneIn(3);

/// Such a while lasts up to 2 to the power of this many milliseconds.
const FIRING_MILLIS_BITS: u64 = 9;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    /// Adds many small faults to the rest of the scenario.
    FaultBurst,
    /// Replaces the rest of the scenario with splits of the cluster, elections and requests.
    Splits,
    FaultPoint,
}

/// A scenario, and the moment of its run from which its mutants differ.
pub(super) struct Parent {
    /// The scenario without its expectations, which a mutant need not meet.
    scenario: Scenario,
    summary: ClusterSummary,
}

impl Parent {
    pub(super) fn new(scenario: Scenario, summary: ClusterSummary) -> Self {
        Self { scenario: Scenario { expect: Vec::new(), ..scenario }, summary }
    }

    /// Returns the changed scenario, or `None` if the change does not apply or is not valid for the system.
    pub(super) fn mutant(&self, change: Change, system: &SystemDescription, seed: u64) -> Option<Scenario> {
        let mut scenario = self.scenario.clone();
        let mut draw = Draw::seeded(seed);
        match change {
            Change::FaultBurst => {
                add_fault_burst(
                    Script::resuming(seed, system, &scenario, self.summary.starting_point),
                    &mut scenario,
                );
            }
            Change::Splits => self.split(&mut scenario, system, &mut draw),
            Change::FaultPoint if system.fault_points.is_empty() => return None,
            Change::FaultPoint => scenario.fault_points.push(self.fault_point(system, &mut draw)),
        }
        (scenario.timeline.len() <= EVENTS_MAX && system.validate(&scenario).is_ok()).then_some(scenario)
    }

    fn split(&self, scenario: &mut Scenario, system: &SystemDescription, draw: &mut Draw) {
        let at = self.summary.starting_point.at;
        let after = at + JUST_AFTER;
        truncate(scenario, at);
        if draw.happens(END_EARLIER_RULES) {
            for rule in &mut scenario.rules {
                rule.before = Some(rule.before.map_or(after, |before| before.min(after)));
            }
        }
        splits(draw.below(u64::MAX), system, scenario, &self.summary).add_to(scenario, after);
        if let Some(workload) = &mut scenario.workload {
            if at < workload.start {
                workload.stop = None;
            } else if draw.happens(STOP_WORKLOAD) {
                // The workload would make the run longer, and the logs of the nodes less alike.
                workload.stop = Some(workload.stop.map_or(after, |stop| stop.min(after)));
            }
        }
    }

    /// Draws a fault point that fires the next time the node passes it, or every time for a while.
    fn fault_point(&self, system: &SystemDescription, draw: &mut Draw) -> FaultPointRule {
        let StartingPoint { at, node, .. } = self.summary.starting_point;
        let mut rule = FaultPointRule::named(draw.any_of(system.fault_points));
        rule.node = Some(node);
        rule.after = Some(at);
        if draw.happens(FIRE_FOR_A_WHILE) {
            rule.before = Some(at + Span::millis(draw.any_magnitude(FIRING_MILLIS_BITS)));
        } else {
            rule.nth = Some(1);
        }
        rule
    }
}
