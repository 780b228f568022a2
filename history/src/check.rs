//! The verdict about a history.

use crate::linearization::Linearization;
use crate::model::Model;
use crate::operation::Operation;
use crate::part::Role;
use crate::part_checker::PartChecker;
use crate::search::Found;
use crate::split_by_key::{InvalidHistory, Parts};

/// How much work a check may do. It is counted, not timed, so that the verdict is the same on every machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Budget {
    /// The number of steps for each [part](Model::key) of the system. A step looks at one operation.
    pub steps: u64,
}

impl Default for Budget {
    /// Enough for about ten seconds per part.
    fn default() -> Self {
        Self { steps: 1_000_000_000 }
    }
}

/// Whether a history is linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// There is an order of the operations that gives all answers.
    Linearizable(Linearization),
    /// There is none.
    NotLinearizable(Violation),
    /// The budget did not suffice for some parts. No violation was found in the others.
    Undecided(Undecided),
}

/// Operations without an order that gives all answers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The indices of all operations on the part of the system that shows the violation, sorted by call.
    pub operations: Vec<usize>,
}

/// The parts for which the budget did not suffice.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Undecided {
    /// For each of these parts the index of its first operation.
    pub parts: Vec<usize>,
}

/// The steps of the first search in each part. Later ones have sixteen times as many as the one before, so that a part
/// that is hard to decide does not hide a violation in another one.
const FIRST_STEPS: u64 = 10_000;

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
    let mut checker = PartChecker::new(model, history);
    let mut undecided: Vec<usize> = (0..parts.len()).collect();
    let mut steps_max = FIRST_STEPS;
    while !undecided.is_empty() {
        let mut next = Vec::new();
        for number in undecided {
            let steps = steps_max.min(budget.steps);
            match checker.decide(parts.get(number), |_| Role::Recorded, steps) {
                Found::Order => parts.set_order(number, checker.order()),
                Found::NoOrder => {
                    let operations = parts.get(number).iter().map(|index| *index as usize).collect();
                    return Ok(Verdict::NotLinearizable(Violation { operations }));
                }
                Found::OutOfSteps => next.push(number),
            }
        }
        undecided = next;
        if budget.steps <= steps_max {
            break;
        }
        steps_max = steps_max.saturating_mul(16);
    }
    if undecided.is_empty() {
        return Ok(Verdict::Linearizable(Linearization::new(parts)));
    }
    let parts = undecided.into_iter().map(|number| parts.get(number)[0] as usize).collect();
    Ok(Verdict::Undecided(Undecided { parts }))
}
