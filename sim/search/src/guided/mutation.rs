//! Changes a scenario from one moment of its run on. Until then, the run stays the same.

use super::danger::Danger;
use super::splits::splits;
use crate::base::time::Span;
use crate::generators::language::amendments::{AT_ONCE, Aim, cut};
use crate::generators::language::draw::Draw;
use crate::generators::language::script::Script;
use crate::generators::mutants::add_commotion;
use crate::scenarios::model::FaultPointRule;
use crate::scenarios::{Scenario, SystemDescription};

/// The most events on a timeline, so that inputs stay small and their runs short.
const EVENTS_MAX: usize = 400;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    /// Many small faults, beside all that follows.
    Commotion,
    /// Splits of the cluster, with elections and clients, instead of all that follows.
    Splits,
    FaultPoint,
}

/// The moment of a run from which mutants differ.
pub(super) struct Start {
    /// Without expectations.
    scenario: Scenario,
    danger: Danger,
}

impl Start {
    pub(super) fn new(scenario: Scenario, danger: Danger) -> Self {
        Self { scenario: Scenario { expect: Vec::new(), ..scenario }, danger }
    }

    /// The scenario with a change. `None` if the change does not apply, or is not valid for the system.
    pub(super) fn mutant(&self, change: Change, system: &SystemDescription, seed: u64) -> Option<Scenario> {
        let mut scenario = self.scenario.clone();
        let mut draw = Draw::seeded(seed);
        match change {
            Change::Commotion => {
                add_commotion(Script::within(seed, system, &scenario, self.danger.aim), &mut scenario);
            }
            Change::Splits => self.split(&mut scenario, system, &mut draw),
            Change::FaultPoint if system.fault_points.is_empty() => return None,
            Change::FaultPoint => scenario.fault_points.push(self.fault_point(system, &mut draw)),
        }
        (scenario.timeline.len() <= EVENTS_MAX && system.validate(&scenario).is_ok()).then_some(scenario)
    }

    fn split(&self, scenario: &mut Scenario, system: &SystemDescription, draw: &mut Draw) {
        let at = self.danger.aim.at;
        let after = Span(at.0 + AT_ONCE.0);
        cut(scenario, at);
        if !draw.one_in(8) {
            for rule in &mut scenario.rules {
                rule.before = Some(rule.before.map_or(after, |before| before.min(after)));
            }
        }
        splits(draw.below(u64::MAX), system, scenario, &self.danger).add_to(scenario, after);
        if let Some(workload) = &mut scenario.workload {
            if at < workload.start {
                workload.stop = None;
            } else if draw.one_in(2) {
                // Its clients make a run longer, and the logs of the nodes less alike.
                workload.stop = Some(workload.stop.map_or(after, |stop| stop.min(after)));
            }
        }
    }

    /// A fault point fires when the node asks next, or whenever it asks for a while.
    fn fault_point(&self, system: &SystemDescription, draw: &mut Draw) -> FaultPointRule {
        let Aim { at, node, .. } = self.danger.aim;
        let mut rule = FaultPointRule::named(draw.any_of(system.fault_points));
        rule.node = Some(node);
        rule.after = Some(at);
        match draw.one_in(3) {
            true => rule.before = Some(Span(at.0 + draw.any_magnitude(9) * 1_000_000)),
            false => rule.nth = Some(1),
        }
        rule
    }
}
