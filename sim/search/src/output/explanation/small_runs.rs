//! Adds steps to the explanation of a shrunk run. Everything that survived shrinking is needed for the failure, so it
//! is shown regardless of its rank.

use super::steps::{Effect, Fate, Input, Step, Steps};
use seaworthy_engine::engine::network::LossCause;

/// Up to this many operations are all shown. More would bury the nodes' steps.
const OPERATIONS_MAX: usize = 8;

/// Replaces `OPERATIONS_MAX` if the failure is a wrong answer. A run with more operations stopped shrinking far short
/// of its goal.
const CONTRADICTING_OPERATIONS_MAX: usize = 200;

/// The steps of any other kind are all shown if there are at most this many.
const OTHERS_MAX: usize = 20;

/// The positions of the steps that the explanation of a shrunk run needs in addition to `shown`.
pub(super) fn required_steps(run: &Steps, shown: &[usize], is_wrong_answer: bool) -> Vec<usize> {
    // A request's command appears only in the client's line, so that line must be shown too.
    let client_step = |step: &usize| {
        let Input::Request(Some((caller, _))) = run.steps[*step].input else { return None };
        Some(run.operations.get(&caller.operation?)?.began)
    };
    let mut required = Vec::from_iter(shown.iter().filter_map(client_step));
    let operations_max = if is_wrong_answer { CONTRADICTING_OPERATIONS_MAX } else { OPERATIONS_MAX };
    if run.operations.len() <= operations_max {
        for steps in run.operations.values() {
            required.push(steps.began);
            required.extend(steps.served.map(|served| served.replied).into_iter().chain(steps.ended));
        }
    }
    let is_fault = |step: &Step| step.is_disturbance();
    let is_operator_action = |step: &Step| {
        step.early_by.is_some() || (matches!(step.input, Input::Local) && !step.effects.is_empty())
    };
    let loses_message_by_rule = |step: &Step| {
        step.effects
            .iter()
            .any(|effect| matches!(effect, Effect::Sent { fate: Fate::Lost(LossCause::Rule), .. }))
    };
    let kinds: [fn(&Step) -> bool; 3] = [is_fault, is_operator_action, loses_message_by_rule];
    for is_of_kind in kinds {
        let steps = Vec::from_iter((0..run.steps.len()).filter(|step| is_of_kind(&run.steps[*step])));
        if steps.len() <= OTHERS_MAX {
            required.extend(steps);
        }
    }
    required
}
