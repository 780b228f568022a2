//! The goals that runs have reached. For each, the search keeps how much work has gone into it, and a run that reaches it.

use crate::generators::language::draw::Draw;
use crate::output::artifact::FuzzInput;
use std::sync::Arc;

/// The effort that a run adds to each goal that it reaches independently. A goal that many runs reach needs no iteration.
const EFFORT_PER_RUN: u64 = 1_500;

/// How many goals are compared to find a rare one.
const SAMPLE_SIZES: [u64; 2] = [32, 256];

/// The goals of one kind, each of which has a number.
pub(super) struct Goals {
    /// Maps a goal's number to its position in `goals` plus one, or to 0 if no run has reached it.
    positions: Vec<u32>,
    goals: Vec<Goal>,
}

struct Goal {
    number: usize,
    /// Roughly the steps of all runs that have reached it.
    effort: u64,
    /// The last run that has reached it.
    last_run: u64,
    /// The last iteration whose parent run reaches this goal.
    last_iteration: Option<u64>,
    /// The shortest run that has reached it since it was last chosen, or else the one that was chosen.
    input: Arc<FuzzInput>,
    /// The steps of that run. Once it is chosen, this is `u64::MAX`, so that any other run replaces it.
    steps: u64,
}

/// A run that has passed.
pub(super) struct PassedRun<'a> {
    /// The number of this run among all that have passed, counted from 1.
    pub(super) number: u64,
    pub(super) input: &'a Arc<FuzzInput>,
    pub(super) steps: u64,
    /// The iteration that made this run as a mutant, if any.
    pub(super) iteration: Option<u64>,
}

impl Goals {
    /// Makes room for goals whose numbers are below `count`.
    pub(super) fn new(count: usize) -> Self {
        Self { positions: vec![0; count], goals: Vec::new() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.goals.is_empty()
    }

    /// Notes that a run has reached a goal. Returns whether that is the first time in this run.
    #[inline]
    pub(super) fn reach(&mut self, number: usize, run: &PassedRun<'_>) -> bool {
        let position = &mut self.positions[number];
        if *position == 0 {
            let input = Arc::clone(run.input);
            self.goals.push(Goal {
                number,
                effort: 0,
                last_run: 0,
                last_iteration: None,
                input,
                steps: run.steps,
            });
            *position = self.goals.len() as u32;
        }
        let goal = &mut self.goals[*position as usize - 1];
        if goal.last_run == run.number {
            return false;
        }
        goal.last_run = run.number;
        // An inherited goal is charged by the run's steps, and keeps its input. A mutant reaches its parent's goals in the same
        // way as the parent did, and mostly changes the run far from them.
        let is_inherited = run.iteration.is_some() && run.iteration == goal.last_iteration;
        goal.effort = goal.effort.saturating_add(if is_inherited { run.steps / 4 } else { EFFORT_PER_RUN });
        if !is_inherited && run.steps < goal.steps {
            goal.input = Arc::clone(run.input);
            goal.steps = run.steps;
        }
        true
    }

    /// Chooses the goal with the least effort in a random sample. Returns its number, and a run that reaches it.
    pub(super) fn choose(&mut self, draw: &mut Draw) -> Option<(usize, Arc<FuzzInput>)> {
        let count = self.goals.len() as u64;
        let sample_size = draw.any_of(&SAMPLE_SIZES).min(count);
        let sample = (0..sample_size).map(|_| draw.below(count) as usize);
        let position = sample.min_by_key(|position| self.goals[*position].effort)?;
        let goal = &mut self.goals[position];
        goal.steps = u64::MAX;
        Some((goal.number, Arc::clone(&goal.input)))
    }

    /// Adds to the effort of a goal, which makes it less likely to be chosen.
    pub(super) fn charge(&mut self, number: usize, effort: u64) {
        if let Some(goal) = self.goal(number) {
            goal.effort = goal.effort.saturating_add(effort);
        }
    }

    /// Notes that the parent run of an `iteration` reaches a goal.
    pub(super) fn inherit(&mut self, number: usize, iteration: u64) {
        if let Some(goal) = self.goal(number) {
            goal.last_iteration = Some(iteration);
        }
    }

    fn goal(&mut self, number: usize) -> Option<&mut Goal> {
        let position = (self.positions[number] as usize).checked_sub(1)?;
        self.goals.get_mut(position)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rarest_goal_is_chosen_with_its_shortest_run_that_is_no_mutant_of_the_last_one() {
        let mut goals = Goals::new(64);
        let mut draw = Draw::seeded(1);
        let mut number = 0;
        let mut pass = |goals: &mut Goals, reached: std::ops::Range<usize>, steps, iteration| {
            let input = Arc::new(FuzzInput { scenario: crate::built_in::generate("swarm", 1), seed: steps });
            number += 1;
            reached.for_each(|goal| {
                assert!(goals.reach(goal, &PassedRun { number, input: &input, steps, iteration }))
            });
        };
        let mut chosen =
            |goals: &mut Goals| goals.choose(&mut draw).map(|(goal, input)| (goal < 32, input.seed));
        assert_eq!(chosen(&mut goals), None);
        (0..20).for_each(|_| pass(&mut goals, 32..64, 100, None));
        [900, 700, 800].into_iter().for_each(|steps| pass(&mut goals, 0..32, steps, None));
        (0..32).for_each(|goal| goals.inherit(goal, 5));
        pass(&mut goals, 0..32, 200, Some(5));
        assert_eq!(chosen(&mut goals), Some((true, 700)));
        pass(&mut goals, 0..32, 300, Some(6));
        assert_eq!(chosen(&mut goals), Some((true, 300)));
        (0..32).for_each(|goal| goals.charge(goal, u64::MAX));
        assert_eq!(chosen(&mut goals), Some((false, 100)));
    }
}
