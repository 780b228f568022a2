//! One iteration of the guided search. It chooses a rare goal, repeats a run to find the moment at which that run reaches the goal,
//! and makes mutants that differ from that moment on.

use super::cluster_summary::SummaryReader;
use super::mutation::{Change, Parent};
use super::{GuidedSearch, STEPS_PER_INPUT, run_with_records};
use crate::generators::language::draw::Odds::{self, AllButOneIn};
use crate::generators::language::draw::{Draw, Weighted};
use crate::output::artifact::FuzzInput;
use crate::scenarios::SystemDescription;
use seaworthy_engine::base::time::Time;

/// How many steps the mutants of one iteration may take together.
const STEPS_PER_ITERATION: u64 = 10_000;

/// A long run leaves time for few mutants. So each time its run takes this many steps, a goal is charged one more iteration.
const STEPS_OF_A_SHORT_RUN: u64 = 1_500;

const CHOOSE_BRANCH_AS_GOAL: Odds = AllButOneIn(4);
const CHANGES: Weighted<Change> = &[(Change::FaultBurst, 6), (Change::Splits, 3), (Change::FaultPoint, 1)];

pub(super) struct FuzzIteration {
    /// Identifies the iteration by the number of runs before it.
    pub(super) number: u64,
    /// The iteration ends when all iterations together have taken this many steps.
    pub(super) end: u64,
    parent: Parent,
    seed: u64,
}

impl GuidedSearch {
    /// Returns `None` if there is no goal yet, or if the chosen branch turns out not to be the system's.
    pub(super) fn begin_iteration(&mut self, draw: &mut Draw) -> Option<FuzzIteration> {
        let is_branch = !self.branch_goals.is_empty()
            && (self.other_goals.is_empty() || draw.happens(CHOOSE_BRANCH_AS_GOAL));
        let goals = if is_branch { &mut self.branch_goals } else { &mut self.other_goals };
        let (goal, input) = goals.choose(draw)?;
        let branch = is_branch.then_some(goal);
        let ((report, records), mut moments) = self
            .branches
            .watch(branch.as_slice(), |watch| run_with_records(&self.simulator, &input, Some(watch)));
        self.steps_of_iterations += report.steps + STEPS_PER_INPUT;
        if is_branch && moments.is_empty() {
            // The branch is not the system's, so it gets an effort with which any other goal is preferred.
            goals.charge(goal, u64::MAX);
            return None;
        }
        goals.charge(goal, STEPS_PER_ITERATION + STEPS_PER_ITERATION * report.steps / STEPS_OF_A_SHORT_RUN);

        let number = self.runs;
        for taken in self.branches.take().into_iter().chain(branch) {
            self.branch_goals.inherit(taken, number);
        }
        for mark in super::mark_goals(&report) {
            self.other_goals.inherit(mark, number);
        }

        // No action can be added after the faults have ended. Only a branch has a moment, so other goals get a random one.
        let end_of_faults = Time::ZERO + input.scenario.duration;
        moments.retain(|(at, _)| *at <= end_of_faults);
        let (at, node) = if !moments.is_empty() {
            let (at, node) = draw.any_of(&moments);
            (at, Some(node))
        } else if is_branch {
            (end_of_faults, None)
        } else {
            (Time(draw.below(end_of_faults.0 + 1)), None)
        };
        let summary = SummaryReader::new(&records, input.scenario.cluster.servers()).summary_at(at, node);
        let mut scenario = input.scenario.clone();
        scenario.name = "fuzzed".into();
        scenario.claim = "All properties hold.".into();
        let parent = Parent::new(scenario, summary);
        Some(FuzzIteration {
            number,
            end: self.steps_of_iterations + STEPS_PER_ITERATION,
            parent,
            seed: input.seed,
        })
    }
}

impl FuzzIteration {
    /// Returns `None` if the change that is drawn does not apply.
    pub(super) fn mutant(&self, system: &SystemDescription, draw: &mut Draw) -> Option<FuzzInput> {
        let change = draw.of(CHANGES);
        let scenario = self.parent.mutant(change, system, draw.below(u64::MAX))?;
        Some(FuzzInput { scenario, seed: self.seed })
    }
}
