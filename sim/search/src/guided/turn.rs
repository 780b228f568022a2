//! A turn of the search: it chooses a rare goal, repeats a run to find the moment of that goal, and makes mutants from there.

use super::danger::DangerReader;
use super::mutation::{Change, Start};
use super::{GuidedSearch, STEPS_PER_INPUT, run_with_records};
use crate::base::time::Time;
use crate::generators::language::draw::Draw;
use crate::output::artifact::FuzzInput;
use crate::scenarios::SystemDescription;

/// The steps of the mutants of one turn.
const STEPS_PER_TURN: u64 = 10_000;

/// Each so many steps of its run count against a goal like one more turn. A long run leaves time for few mutants.
const STEPS_OF_A_SHORT_RUN: u64 = 1_500;

const CHANGES: [(Change, u32); 3] = [(Change::Commotion, 6), (Change::Splits, 3), (Change::FaultPoint, 1)];

pub(super) struct Turn {
    /// The number of runs before it.
    pub(super) number: u64,
    /// The steps of all turns at which it ends.
    pub(super) end: u64,
    start: Start,
    seed: u64,
}

impl GuidedSearch {
    /// `None` if there is no goal yet, or if the chosen branch turns out not to be the system's.
    pub(super) fn begin_turn(&mut self, draw: &mut Draw) -> Option<Turn> {
        let is_branch = !self.branch_goals.is_empty() && (self.other_goals.is_empty() || !draw.one_in(4));
        let goals = if is_branch { &mut self.branch_goals } else { &mut self.other_goals };
        let (goal, input) = goals.choose(draw)?;
        let branch = is_branch.then_some(goal);
        let ((report, records), mut moments) = self
            .branches
            .watch(branch.as_slice(), |watch| run_with_records(&self.simulator, &input, Some(watch)));
        self.steps_of_turns += report.steps + STEPS_PER_INPUT;
        if is_branch && moments.is_empty() {
            goals.charge(goal, u64::MAX);
            return None;
        }
        goals.charge(goal, STEPS_PER_TURN + STEPS_PER_TURN * report.steps / STEPS_OF_A_SHORT_RUN);

        let number = self.runs;
        let taken = self.branches.take().into_iter().chain(branch);
        taken.for_each(|branch| self.branch_goals.inherit(branch, number));
        super::mark_goals(&report).for_each(|mark| self.other_goals.inherit(mark, number));

        // No action can be added after the faults have ended. Only a branch has a moment, so other goals get any.
        let end_of_faults = Time::ZERO + input.scenario.duration;
        moments.retain(|(at, _)| *at <= end_of_faults);
        let moment = (!moments.is_empty()).then(|| draw.any_of(&moments));
        let otherwise = if is_branch { end_of_faults } else { Time(draw.below(end_of_faults.0 + 1)) };
        let (at, node) = moment.map_or((otherwise, None), |(at, node)| (at, Some(node)));
        let danger = DangerReader::new(&records, input.scenario.cluster.servers()).danger(at, node);
        let mut scenario = input.scenario.clone();
        scenario.name = "fuzzed".into();
        scenario.claim = "All properties hold.".into();
        let start = Start::new(scenario, danger);
        Some(Turn { number, end: self.steps_of_turns + STEPS_PER_TURN, start, seed: input.seed })
    }
}

impl Turn {
    /// `None` if the change that is drawn does not apply.
    pub(super) fn mutant(&self, system: &SystemDescription, draw: &mut Draw) -> Option<FuzzInput> {
        let scenario = self.start.mutant(draw.of(&CHANGES), system, draw.below(u64::MAX))?;
        Some(FuzzInput { scenario, seed: self.seed })
    }
}
