//! Comparison with a simple checker that tries every order of the operations.

use super::super::key_specification::State;
use super::random_history::HistoryGenerator;
use super::{Ending, Event, first_refused};
use seaworthy_core::kv::Command;
use seaworthy_core::types::Bytes;
use seaworthy_test_support::test_size::plain_or_gate;
use std::collections::BTreeMap;

/// An operation of the history.
struct Operation {
    command: Command,
    /// The position of its invocation in the history.
    invoked: usize,
    /// The position and the kind of its end, if it took effect for certain.
    completed: Option<(usize, Ending)>,
}

/// Whether the history is linearizable. Tries all orders that respect real time, with and without the operations of
/// unknown outcome.
fn is_linearizable(history: &[Event]) -> bool {
    let mut operations: BTreeMap<u64, Operation> = BTreeMap::new();
    for (at, event) in history.iter().enumerate() {
        match event {
            Event::Invoke { operation, command, .. } => {
                let new = Operation { command: command.clone(), invoked: at, completed: None };
                operations.insert(*operation, new);
            }
            Event::End { operation, ending: Ending::Failed, .. } => {
                operations.remove(operation);
            }
            Event::End { ending: Ending::Unknown, .. } => {}
            Event::End { operation, ending, .. } => {
                let ended = operations.get_mut(operation).expect("invoked before");
                ended.completed = Some((at, ending.clone()));
            }
        }
    }
    let operations: Vec<Operation> = operations.into_values().collect();
    has_order(&operations, &mut vec![false; operations.len()], &BTreeMap::new())
}

/// Whether the operations that are not `done` can take effect in some order, starting from `store`.
fn has_order(operations: &[Operation], done: &mut Vec<bool>, store: &BTreeMap<Bytes, State>) -> bool {
    let first_completion = operations
        .iter()
        .zip(done.iter())
        .filter(|(_, done)| !**done)
        .filter_map(|(operation, _)| operation.completed.as_ref().map(|(at, _)| *at))
        .min();
    let Some(first_completion) = first_completion else { return true };
    for (position, operation) in operations.iter().enumerate() {
        if done[position] || operation.invoked > first_completion {
            continue;
        }
        let key = operation.command.key();
        let state = store.get(key).unwrap_or(&State::Missing);
        let step = state.apply(&operation.command);
        let fits = match &operation.completed {
            None | Some((_, Ending::AnswerNotRecorded)) => true,
            Some((_, Ending::Ok(answer))) => step.answer == *answer,
            Some((_, Ending::Failed | Ending::Unknown)) => unreachable!("these have no answer"),
        };
        if !fits {
            continue;
        }
        let changed = step.next.map(|next| {
            let mut after = store.clone();
            after.insert(key.clone(), next);
            after
        });
        done[position] = true;
        let is_possible = has_order(operations, done, changed.as_ref().unwrap_or(store));
        done[position] = false;
        if is_possible {
            return true;
        }
    }
    false
}

/// Whether `refused` is the position of the first event with which the history is not linearizable.
fn is_first_impossible(history: &[Event], refused: Option<usize>) -> bool {
    // Every prefix of a linearizable history is linearizable.
    match refused {
        None => is_linearizable(history),
        Some(position) => is_linearizable(&history[..position]) && !is_linearizable(&history[..=position]),
    }
}

/// Scales a number of histories per case up to a whole property test. `PROPTEST_CASES` raises the result, up to 2,500
/// cases.
fn histories(per_case: u32) -> u32 {
    plain_or_gate(per_case / 8, per_case) * proptest::test_runner::Config::default().cases.clamp(256, 2_500)
}

/// Both must accept the same histories, and refuse the others at the same answer.
#[test]
fn the_checker_agrees_with_brute_force() {
    let mut generator = HistoryGenerator::new(1);
    let rounds = histories(120);
    let mut refused = 0;
    for round in 0..rounds {
        let history = generator.history(6);
        let found = first_refused(&history).map(|(position, _)| position);
        assert!(is_first_impossible(&history, found), "history {round}, refused at {found:?}: {history:#?}");
        refused += u32::from(found.is_some());
    }
    assert!((rounds / 5..rounds / 5 * 4).contains(&refused), "{refused} histories are not linearizable");
}

/// The answer of a read that stays open while many other operations run must agree with all of them, and with other
/// long reads.
#[test]
fn the_checker_agrees_with_brute_force_about_long_reads() {
    let mut generator = HistoryGenerator::new(6);
    let rounds = histories(40);
    let mut refused = 0;
    for round in 0..rounds {
        let reads = 1 + generator.below(3);
        let history = generator.history_with_long_reads(6, reads);
        let found = first_refused(&history).map(|(position, _)| position);
        assert!(is_first_impossible(&history, found), "history {round}, refused at {found:?}: {history:#?}");
        refused += u32::from(found.is_some_and(|position| position + reads as usize >= history.len()));
    }
    assert!(rounds / 50 <= refused, "{refused} histories are refused at a long read");
}
