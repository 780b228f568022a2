//! Decides whether a complete history is linearizable.

pub(crate) mod split_by_key;
mod sequential_order;
pub(crate) mod part_checker;
pub(crate) mod linearization;

use crate::model::Model;
use crate::operation::Operation;
use crate::part::selected_operations::{Role, Selection};
use crate::search::Found;
use linearization::Linearization;
use part_checker::PartChecker;
use sequential_order::sequential_order;
use split_by_key::{InvalidHistory, Parts};
use std::collections::VecDeque;

/// Limits how much work a check may do. Work is counted rather than timed, so the verdict is the same on every machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Budget {
    /// The number of steps allowed for each [part](Model::key) of the system. A step examines one operation or stores
    /// one byte, so this bounds both time and memory.
    pub steps: u64,
}

impl Default for Budget {
    /// Enough for about ten seconds and a gigabyte per part.
    fn default() -> Self {
        Self { steps: 1_000_000_000 }
    }
}

/// The first attempt on a part gets this many steps, and `FIRST_STEPS_PER_OPERATION` more for each operation.
const FIRST_STEPS: u64 = 20_000;
const FIRST_STEPS_PER_OPERATION: u64 = 1_000;

/// Each attempt gets this many times the steps of the previous one.
const ATTEMPT_GROWTH: u64 = 16;

impl Budget {
    /// The steps for attempt `number` (from 0) on a part with this many operations. The last attempt gets the
    /// whole budget. Short attempts come first, so that a hard part does not delay the result of an easy one.
    #[doc(hidden)]
    pub fn attempt(self, number: u32, operations: usize) -> u64 {
        let first = FIRST_STEPS + FIRST_STEPS_PER_OPERATION * operations as u64;
        first.saturating_mul(ATTEMPT_GROWTH.saturating_pow(number)).min(self.steps)
    }
}

/// Whether a history is linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Some order of the operations explains every answer.
    Linearizable(Linearization),
    /// No order of the operations explains every answer.
    NotLinearizable(Violation),
    /// The budget ran out for some parts, and no violation was found in the others.
    Undecided(Undecided),
}

/// Shows that no order explains every answer. Call [`Violation::explain`] to find out why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The number of a part whose operations cannot be ordered.
    pub(crate) part: usize,
    #[doc(hidden)]
    pub budget: Budget,
}

/// The parts for which the budget ran out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Undecided {
    /// The index of the first operation in each undecided part.
    pub parts: Vec<usize>,
}

/// Decides whether a history is linearizable (Herlihy & Wing 1990): whether each operation can take effect at one moment
/// between its call and its end, so that the model gives the same answers.
///
/// The order of the operations in `history` does not matter, but checking is faster if they are sorted by their call.
///
/// # Errors
/// If an operation ends before its call.
pub fn check<M: Model>(
    model: &M,
    history: &[Operation<M::Command, M::Answer>],
    budget: Budget,
) -> Result<Verdict, InvalidHistory> {
    let mut parts = Parts::new(model, history)?;
    let mut checker = PartChecker::new();
    let start = &model.initial();
    let mut attempts: VecDeque<Attempt> = (0..parts.len()).map(|part| Attempt { part, number: 0 }).collect();
    let mut undecided = Vec::new();
    while let Some(Attempt { part, number }) = attempts.pop_front() {
        let indices = parts.get(part);
        let steps = budget.attempt(number, indices.len());
        let selection = Selection { model, history, indices, start };
        let found = checker.decide(&selection, &|_| Role::Recorded, steps);
        // The sequential orders are tried only after a short search, so they cost nothing when that search
        // succeeds.
        let has_first_attempt_given_up = found == Found::Undecided && number == 0;
        let has_step_for_each_operation = indices.len() as u64 <= steps;
        if has_first_attempt_given_up
            && has_step_for_each_operation
            && let Some(order) = sequential_order(&selection)
        {
            parts.set_order(part, order.into_iter());
            continue;
        }
        match found {
            Found::Order => parts.set_order(part, checker.order()),
            Found::NoOrder => return Ok(Verdict::NotLinearizable(Violation { part, budget })),
            Found::Undecided if steps < budget.steps => {
                attempts.push_back(Attempt { part, number: number + 1 })
            }
            Found::Undecided => undecided.push(part),
        }
    }
    if undecided.is_empty() {
        return Ok(Verdict::Linearizable(Linearization::new(parts)));
    }
    let first_operations = undecided.into_iter().map(|part| parts.get(part)[0] as usize).collect();
    Ok(Verdict::Undecided(Undecided { parts: first_operations }))
}

/// A search that is still to be run. See [`Budget::attempt`].
struct Attempt {
    part: usize,
    number: u32,
}
