//! What runs have reached, how much work has gone into each such goal, and a run that reaches it.

use crate::generators::language::draw::Draw;
use crate::output::artifact::FuzzInput;
use std::sync::Arc;

/// The effort that a run adds to each goal that it reaches in its own way. A goal that many runs reach needs no turn.
const EFFORT_PER_RUN: u64 = 1_500;

/// The goals of one kind, each of which has a number.
pub(super) struct Goals {
    /// For each number: 1 + the position of its goal, or 0 if no run has reached it.
    positions: Vec<u32>,
    goals: Vec<Goal>,
}

struct Goal {
    number: usize,
    /// Roughly the steps of all runs that have reached it.
    effort: u64,
    /// The last run that has reached it.
    last_run: u64,
    /// The last turn that began with a run that reaches it.
    last_turn: Option<u64>,
    /// The shortest run that has reached it since it was last chosen, or else the one that was chosen.
    input: Arc<FuzzInput>,
    /// The steps of that run; `u64::MAX` once it was chosen.
    steps: u64,
}

/// A run that has passed.
pub(super) struct Passed<'a> {
    /// Counts all such runs, from 1.
    pub(super) number: u64,
    pub(super) input: &'a Arc<FuzzInput>,
    pub(super) steps: u64,
    /// The turn of which it is a mutant.
    pub(super) turn: Option<u64>,
}

impl Goals {
    /// For numbers below `count`.
    pub(super) fn new(count: usize) -> Self {
        Self { positions: vec![0; count], goals: Vec::new() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.goals.is_empty()
    }

    /// Notes that a run has reached a goal. Returns whether that is the first time in this run.
    #[inline]
    pub(super) fn reach(&mut self, number: usize, run: &Passed<'_>) -> bool {
        let position = &mut self.positions[number];
        if *position == 0 {
            let input = Arc::clone(run.input);
            self.goals.push(Goal {
                number,
                effort: 0,
                last_run: 0,
                last_turn: None,
                input,
                steps: run.steps,
            });
            *position = self.goals.len() as u32;
        }
        let goal = &mut self.goals[*position as usize - 1];
        if std::mem::replace(&mut goal.last_run, run.number) == run.number {
            return false;
        }
        // A mutant is no other way to what its parent has reached, and mostly changes the run far from it.
        let is_inherited = run.turn.is_some() && run.turn == goal.last_turn;
        goal.effort = goal.effort.saturating_add(if is_inherited { run.steps / 4 } else { EFFORT_PER_RUN });
        if !is_inherited && run.steps < goal.steps {
            (goal.input, goal.steps) = (Arc::clone(run.input), run.steps);
        }
        true
    }

    /// Of some goals, the one with the least effort: its number, and a run that reaches it.
    pub(super) fn choose(&mut self, draw: &mut Draw) -> Option<(usize, Arc<FuzzInput>)> {
        let count = self.goals.len() as u64;
        let some = (0..draw.any_of(&[32, 256]).min(count)).map(|_| draw.below(count) as usize);
        let position = some.min_by_key(|position| self.goals[*position].effort)?;
        let goal = &mut self.goals[position];
        goal.steps = u64::MAX;
        Some((goal.number, Arc::clone(&goal.input)))
    }

    pub(super) fn charge(&mut self, number: usize, effort: u64) {
        if let Some(goal) = self.goal(number) {
            goal.effort = goal.effort.saturating_add(effort);
        }
    }

    /// Notes that a `turn` begins with a run that reaches a goal.
    pub(super) fn inherit(&mut self, number: usize, turn: u64) {
        if let Some(goal) = self.goal(number) {
            goal.last_turn = Some(turn);
        }
    }

    fn goal(&mut self, number: usize) -> Option<&mut Goal> {
        self.goals.get_mut((self.positions[number] as usize).checked_sub(1)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rarest_goal_is_chosen_with_its_shortest_run_that_is_no_mutant_of_the_last_one() {
        let (mut goals, mut draw, mut number) = (Goals::new(64), Draw::seeded(1), 0);
        let mut pass = |goals: &mut Goals, reached: std::ops::Range<usize>, steps, turn| {
            let input = Arc::new(FuzzInput { scenario: crate::built_in::generate("swarm", 1), seed: steps });
            number += 1;
            reached
                .for_each(|goal| assert!(goals.reach(goal, &Passed { number, input: &input, steps, turn })));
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
