//! Histories that are too long for brute force: the shortcuts that a model allows, and a small budget, change no verdict.

use crate::generator::{History, Workload, history};
use crate::is_linearizable;
use crate::random::Random;
use seaworthy_history::{Budget, Key, Model, Verdict, check};

/// A model without the methods that make checking faster.
struct Plain<'a, M>(&'a M);

impl<M: Model> Model for Plain<'_, M> {
    type State = M::State;
    type Command = M::Command;
    type Answer = M::Answer;

    fn initial(&self) -> M::State {
        self.0.initial()
    }

    fn step(&self, state: &M::State, command: &M::Command) -> (M::Answer, Option<M::State>) {
        self.0.step(state, command)
    }

    fn key<'a>(&self, command: &'a M::Command) -> Key<'a> {
        self.0.key(command)
    }
}

/// Draws a history, and compares its verdicts.
pub(crate) fn check_longer_history<M: Model>(
    whole: &M,
    split: impl Fn(&History<M>) -> M,
    random: &mut Random,
    command: &dyn Fn(&mut Random, usize, usize) -> M::Command,
) {
    let workload = Workload { processes: 3 + random.below(3), operations: 12 + random.below(10), command };
    let history = history(whole, random, &workload);
    let model = split(&history);
    let decided = |verdict: Verdict| match verdict {
        Verdict::Undecided(_) => None,
        verdict => Some(matches!(verdict, Verdict::Linearizable(_))),
    };
    let Some(expected) = decided(check(&Plain(&model), &history, Budget { steps: 100_000 }).unwrap()) else {
        return;
    };
    assert_eq!(is_linearizable(&model, &history), expected, "{history:#?}");
    for steps in [100, 400, 1_600] {
        let verdict = check(&model, &history, Budget { steps }).unwrap();
        if let Verdict::NotLinearizable(violation) = &verdict {
            let explanation = violation.explain(&model, &history);
            let alone: History<M> =
                explanation.operations.iter().map(|index| history[*index].clone()).collect();
            assert!(!is_linearizable(&model, &alone), "{explanation:?}: {history:#?}");
        }
        assert_ne!(decided(verdict), Some(!expected), "{steps} steps: {history:#?}");
    }
}
