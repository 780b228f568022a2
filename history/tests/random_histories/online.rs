//! A history gets the same verdict while it happens as afterwards.

use crate::explanation::assert_is_shortest_prefix;
use crate::generator::{History, Workload, history};
use crate::random::Random;
use crate::{is_linearizable, register_command};
use seaworthy_history::models::Register;
use seaworthy_history::{Budget, Model, OnlineChecker};
use seaworthy_test_support::test_size::plain_or_gate;

/// Passes a history to a checker, and checks after this many events. Returns the end of the shortest prefix without an order.
fn first_violation<M: Model>(
    checker: &mut OnlineChecker<M>,
    history: &History<M>,
    batch: usize,
) -> Option<u64> {
    let events = history
        .iter()
        .enumerate()
        .flat_map(|(index, one)| [(one.call, false, index), (one.end, true, index)]);
    let mut events: Vec<_> = events.collect();
    events.sort_unstable();
    let mut open: Vec<_> = history.iter().map(|_| None).collect();
    events.chunks(batch).find_map(|events| {
        for (time, _, index) in events {
            let operation = history[*index].clone();
            match open[*index].take() {
                None => open[*index] = Some(checker.call(operation.process, operation.command, *time)),
                Some(open) => checker.end_with_position(open, operation.outcome, *time, operation.position),
            }
        }
        checker.check().err().map(|violation| violation.explanation.prefix_end)
    })
}

/// Asserts that a violation is found at the first moment, and that forgetting leads to no wrong verdict.
pub(crate) fn check_online<M: Model + Clone>(model: &M, history: &History<M>, is_linearizable: bool) {
    let batch = [1, 1, 5][history[0].end as usize % 3];
    let mut checker = OnlineChecker::new(model.clone(), Budget::default());
    let end = first_violation(&mut checker, history, batch);
    assert_eq!((end.is_none(), checker.undecided()), (is_linearizable, 0), "{history:#?}");
    if let Some(end) = end {
        assert_is_shortest_prefix(model, history, end);
    }
    let mut checker = OnlineChecker::new(model.clone(), Budget::default()).keeping(0);
    match first_violation(&mut checker, history, batch) {
        Some(_) => assert!(!is_linearizable, "{history:#?}"),
        None => assert!(is_linearizable || 0 < checker.undecided(), "{history:#?}"),
    }
}

#[test]
fn forgetting_old_operations_rarely_costs_a_verdict_and_never_changes_one() {
    let model = Register::new(0.into());
    let mut undecided = 0;
    let mut forgetting = 0;
    let seeds = plain_or_gate(300, 2_000);
    for seed in 0..seeds as u64 {
        let workload =
            Workload { processes: 3, operations: 100, command: &|random, _, _| register_command(random) };
        let history = history(&model, &mut Random(seed), &workload);
        let mut checker = OnlineChecker::new(model.clone(), Budget::default()).keeping(8);
        let is_accepted = first_violation(&mut checker, &history, 1).is_none();
        if 0 < checker.undecided() {
            undecided += 1;
            continue;
        }
        assert_eq!(is_accepted, is_linearizable(&model, &history), "seed {seed}");
        forgetting += usize::from(is_accepted && checker.operations() < 70);
    }
    assert!(
        undecided < seeds / 5 && seeds / 5 < forgetting,
        "{undecided} are undecided, {forgetting} forgot much"
    );
}
