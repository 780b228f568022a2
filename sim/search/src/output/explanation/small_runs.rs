//! What is left of a run after shrinking is needed for its failure. So its explanation has all of that, whatever the ranks are.

use super::steps::{Effect, Fate, Input, Step, Steps};
use seaworthy_engine::engine::network::LossCause;

/// The most operations that are all shown. More would hide the steps of the nodes.
const OPERATIONS_MAX: usize = 8;

/// Replaces `OPERATIONS_MAX` if the failure is a wrong answer. A run with more operations stopped shrinking far short
/// of its goal.
const CONTRADICTING_OPERATIONS_MAX: usize = 200;

/// The most steps of any other kind that are all shown.
const OTHERS_MAX: usize = 20;

/// The positions of the steps that the explanation of a shrunk run shows besides those that are `shown`.
pub(super) fn required_steps(run: &Steps, shown: &[usize], is_wrong_answer: bool) -> Vec<usize> {
    // Only the line of the client has the command of a request.
    let command = |step: &usize| {
        let Input::Request(Some((caller, _))) = run.steps[*step].input else { return None };
        Some(run.operations.get(&caller.operation?)?.began)
    };
    let mut required = Vec::from_iter(shown.iter().filter_map(command));
    if run.operations.len() <= if is_wrong_answer { CONTRADICTING_OPERATIONS_MAX } else { OPERATIONS_MAX } {
        for steps in run.operations.values() {
            required.push(steps.began);
            required.extend(steps.served.map(|(_, replied)| replied).into_iter().chain(steps.ended));
        }
    }
    let kinds: [fn(&Step) -> bool; 3] = [
        |step| step.is_disturbance(),
        |step| step.early_by.is_some() || matches!(step.input, Input::Local) && !step.effects.is_empty(),
        |step| {
            step.effects.iter().any(|it| matches!(it, Effect::Sent { fate: Fate::Lost(LossCause::Rule), .. }))
        },
    ];
    for is_of_kind in kinds {
        let steps = Vec::from_iter((0..run.steps.len()).filter(|step| is_of_kind(&run.steps[*step])));
        if steps.len() <= OTHERS_MAX {
            required.extend(steps);
        }
    }
    required
}
