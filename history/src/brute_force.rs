//! A simple checker that tries every order of the operations. We use it to test the fast one.

use crate::{Key, Model, Operation, Outcome};

/// Decides whether a history is linearizable by brute force. This takes exponential time, and is only fast for up to
/// about ten operations.
pub fn is_linearizable<M: Model>(model: &M, history: &[Operation<M::Command, M::Answer>]) -> bool {
    has_order_from(model, history, &model.initial(), u64::MAX).expect("there is no limit")
}

/// Like [`is_linearizable`], but every part begins in the state `start`. Returns `None` if the search needs more than
/// `steps` steps.
pub(crate) fn has_order_from<M: Model>(
    model: &M,
    history: &[Operation<M::Command, M::Answer>],
    start: &M::State,
    mut steps: u64,
) -> Option<bool> {
    let mut remaining: Vec<&Operation<_, _>> =
        history.iter().filter(|operation| operation.outcome != Outcome::Failed).collect();
    let found = has_order(model, start, &mut remaining, &mut Vec::new(), &mut steps);
    let has_given_up = !found && steps == 0;
    if has_given_up { None } else { Some(found) }
}

/// Whether the `remaining` operations can be ordered, starting from `states`. A part that is not in `states`
/// yet is in the state `start`. Both lists are restored before this returns.
fn has_order<'a, M: Model>(
    model: &M,
    start: &M::State,
    remaining: &mut Vec<&'a Operation<M::Command, M::Answer>>,
    states: &mut Vec<(Key<'a>, M::State)>,
    steps: &mut u64,
) -> bool {
    // The loop below compares each pair of operations.
    *steps = steps.saturating_sub((remaining.len() as u64).pow(2));
    if remaining.iter().all(|operation| operation.outcome == Outcome::Unknown) {
        return true;
    }
    for chosen in 0..remaining.len() {
        let operation = remaining[chosen];
        if *steps == 0 || remaining.iter().any(|other| happened_before(model, other, operation)) {
            continue;
        }
        let key = model.key(&operation.command);
        let part = states.iter().position(|(other, _)| *other == key).unwrap_or_else(|| {
            states.push((key, start.clone()));
            states.len() - 1
        });
        let (given, next) = model.step(&states[part].1, &operation.command);
        if let Outcome::Ok(seen) = &operation.outcome
            && !model.fits(seen, &given)
        {
            continue;
        }
        // Let the operation take effect, try to order the others, and then undo it.
        let before = next.map(|next| std::mem::replace(&mut states[part].1, next));
        remaining.remove(chosen);
        let found = has_order(model, start, remaining, states, steps);
        remaining.insert(chosen, operation);
        if let Some(before) = before {
            states[part].1 = before;
        }
        if found {
            return true;
        }
    }
    false
}

/// Whether `first` must take effect before `second`.
fn happened_before<M: Model>(
    model: &M,
    first: &Operation<M::Command, M::Answer>,
    second: &Operation<M::Command, M::Answer>,
) -> bool {
    let is_certain = |operation: &Operation<_, _>| operation.outcome != Outcome::Unknown;
    let has_smaller_position = || match (first.position, second.position) {
        (Some(first_position), Some(second_position)) => {
            first_position < second_position
                && is_certain(second)
                && model.key(&first.command) == model.key(&second.command)
        }
        _ => false,
    };
    is_certain(first) && (first.end < second.call || has_smaller_position())
}
