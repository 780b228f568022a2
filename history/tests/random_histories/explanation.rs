//! Explanations are true: compared with a checker that tries every order.

use crate::generator::{History, prefix};
use seaworthy_history::{Budget, Explanation, FailedOrder, Model, Verdict, brute_force, check};

/// Checks what the explanation of a history without an order says.
pub(crate) fn check_explanation<M: Model>(model: &M, history: &History<M>) {
    let verdict = check(model, history, Budget::default()).expect("a valid history");
    let Verdict::NotLinearizable(violation) = verdict else { panic!("{verdict:?}") };
    let Explanation { prefix_end, last, operations, counted, orders, .. } = violation.explain(model, history);
    assert!(operations.contains(&last) && history[last].end <= prefix_end);
    assert_is_shortest_prefix(model, history, prefix_end);
    orders.iter().for_each(|order| check_failed_order(model, history, order));

    // Whichever of the other operations are left out, there is no order.
    let others: Vec<usize> =
        (0..history.len()).filter(|index| !operations.contains(index) && !counted.contains(index)).collect();
    for chosen in 0..1_u32 << others.len() {
        let is_left_out = |index: usize| {
            let position = others.iter().position(|other| *other == index);
            position.is_some_and(|position| chosen >> position & 1 == 0)
        };
        let some: History<M> = (0..history.len())
            .filter(|index| !is_left_out(*index))
            .map(|index| history[index].clone())
            .collect();
        assert!(!brute_force::is_linearizable(model, &some), "{operations:?}: {history:#?}");
    }
}

/// An order respects real time. If it is shown from its start, it gives all answers but the last one.
fn check_failed_order<M: Model>(model: &M, history: &History<M>, order: &FailedOrder) {
    let mut state = model.initial();
    for (position, &index) in order.placed.iter().chain([&order.failing]).enumerate() {
        let operation = &history[index];
        let answer = operation.outcome.answer();
        let may_precede = |earlier: &usize| answer.is_none() || history[*earlier].call <= operation.end;
        assert!(order.placed[..position].iter().all(may_precede), "{order:?}: {history:#?}");
        let given = model.apply(&mut state, &operation.command);
        let fits = answer.is_none_or(|seen| model.fits(seen, &given));
        assert!(order.has_earlier || fits == (index != order.failing), "{order:?}: {history:#?}");
    }
}

/// Asserts that the history has no order up to this time, and has one before it.
pub(crate) fn assert_is_shortest_prefix<M: Model>(model: &M, history: &History<M>, end: u64) {
    assert!(!brute_force::is_linearizable(model, &prefix(history, end)), "{end}: {history:#?}");
    if let Some(before) = end.checked_sub(1) {
        assert!(brute_force::is_linearizable(model, &prefix(history, before)), "{end}: {history:#?}");
    }
}
