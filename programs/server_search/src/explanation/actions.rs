//! Adds a step to the explanation for each action that changes the links or the speed of a disk. The trace's own lines
//! about these actions say too little or too much.

use seaworthy_engine::engine::trace::{Detail, Recording};
use seaworthy_engine::scenarios::model::Action;
use seaworthy_search::output::explanation::{ShownStep, with_names};

const ACTIONS_MAX: usize = 12;

/// The steps for the last `ACTIONS_MAX` such actions.
pub(super) fn actions(recording: &Recording) -> Vec<ShownStep> {
    let places = recording.details.iter().filter(|placed| matches!(placed.detail, Detail::Action));
    let steps = places.zip(&recording.applied).filter_map(|(placed, applied)| {
        use Action::*;
        let is_wanted = matches!(
            applied.action,
            Partition { .. }
                | Cut { .. }
                | Sever { .. }
                | Isolate(_)
                | Clog(_)
                | Loss(_)
                | Duplicate(_)
                | Latency(_)
                | SlowDisk { .. }
        );
        if !is_wanted {
            return None;
        }
        Some(ShownStep {
            at: placed.at,
            number: placed.step,
            node: None,
            is_fact: false,
            text: with_names(&applied.action.text()?, &recording.services),
            message: None,
            logged: Vec::new(),
            line: placed.lines_before.min(recording.trace.len().saturating_sub(1)),
            lines: Vec::new(),
        })
    });
    let mut steps = Vec::from_iter(steps);
    steps.split_off(steps.len().saturating_sub(ACTIONS_MAX))
}
