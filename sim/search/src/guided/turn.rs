//! A turn of the search: it chooses a rare goal, repeats a run to find the moment of that goal, and makes mutants around it.

use super::danger::DangerReader;
use super::mutation::{Change, Start, mutate};
use super::{GuidedSearch, STEPS_PER_INPUT, facets, run_with_records};
use crate::base::property::Property;
use crate::base::time::Time;
use crate::generators::language::draw::Draw;
use crate::output::artifact::FuzzInput;
use crate::scenarios::SystemDescription;

/// The steps of the mutants of one turn.
const STEPS_PER_TURN: u64 = 10_000;

/// Each so many steps of its run count against a goal like one more turn. A long run leaves time for few mutants.
const STEPS_OF_A_SHORT_RUN: u64 = 1_500;

const CHANGES: [(Change, u32); 9] = [
    (Change::Splits, 8),
    (Change::Crashes, 3),
    (Change::LastingFault, 1),
    (Change::Moves, 2),
    (Change::Messages, 2),
    (Change::OldMessages, 3),
    (Change::LateMessages, 4),
    (Change::Events, 1),
    (Change::FaultPoint, 1),
];

pub(super) struct Turn {
    /// The number of runs before it.
    pub(super) number: u64,
    /// The steps of all mutants at which it ends.
    pub(super) end: u64,
    start: Start,
    seed: u64,
}

impl GuidedSearch {
    /// `None` if there is no goal yet, or if the chosen branch turns out not to be the system's.
    pub(super) fn begin_turn(&mut self, draw: &mut Draw) -> Option<Turn> {
        let is_branch = !self.branch_goals.is_empty() && !draw.one_in(4);
        let goals = if is_branch { &mut self.branch_goals } else { &mut self.facet_goals };
        let (goal, input) = goals.choose(draw)?;
        let branch = is_branch.then_some(goal);
        let ((report, records), steps) = self
            .branches
            .watch(branch.as_slice(), |watch| run_with_records(&self.simulator, &input, Some(watch)));
        self.steps_of_mutants += report.steps + STEPS_PER_INPUT;
        if is_branch && steps.is_empty() {
            goals.charge(goal, u64::MAX);
            return None;
        }
        goals.charge(goal, STEPS_PER_TURN + STEPS_PER_TURN * report.steps / STEPS_OF_A_SHORT_RUN);

        let (number, nodes) = (self.runs, input.scenario.cluster.servers());
        let mut moments = Vec::from_iter(steps.into_iter().map(|(at, node)| (at, Some(node))));
        let taken = self.branches.take().into_iter().chain(branch);
        taken.for_each(|branch| self.branch_goals.inherit(branch, number));
        facets::read(&report, &records, nodes, |facet, step| {
            self.facet_goals.inherit(facet, number);
            moments.extend(step.filter(|_| !is_branch && facet == goal).map(|(at, node)| (at, Some(node))));
        });
        // No action can be added after the faults have ended.
        let end_of_faults = Time::ZERO + input.scenario.duration;
        moments.retain(|(at, _)| *at <= end_of_faults);
        let (at, node) = if moments.is_empty() { (end_of_faults, None) } else { draw.any_of(&moments) };

        let mut scenario = input.scenario.clone();
        (scenario.name, scenario.claim) = ("fuzzed".into(), "All properties hold.".into());
        let start = Start::new(scenario, DangerReader::new(&records, nodes).danger(at, node), &records);
        Some(Turn { number, end: self.steps_of_mutants + STEPS_PER_TURN, start, seed: input.seed })
    }
}

impl Turn {
    /// `None` if the change that is drawn does not apply.
    pub(super) fn mutant(&self, system: &SystemDescription, draw: &mut Draw) -> Option<FuzzInput> {
        // Another seed changes the run from its start.
        if draw.one_in(32) {
            return Some(FuzzInput { scenario: self.start.scenario.clone(), seed: draw.below(1 << 32) });
        }
        let change = draw.of(&CHANGES);
        let mut scenario = mutate(&self.start, change, system, draw.below(u64::MAX))?.scenario;
        // The liveness phase takes long, but is the only test of convergence, and of what these two changes have done.
        let needs_phase = [Change::Crashes, Change::LastingFault].contains(&change)
            || system.declaration.checks(Property::CONVERGENCE);
        if !needs_phase && draw.one_in(2) {
            (scenario.liveness.check, scenario.liveness.surviving_quorum) = (false, false);
        }
        Some(FuzzInput { scenario, seed: self.seed })
    }
}
