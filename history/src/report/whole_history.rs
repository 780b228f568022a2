//! Checks a history that is in memory as a whole, and explains a violation by a [contradiction](super::contradiction).

use super::any_model::{Answer, AnyModel, Command};
use super::contradiction::Contradiction;
use super::timeline::shortened;
use super::{Counterexample, Detail, Report, ReportedVerdict, TEXT_MAX, counterexample, report_verdict};
use crate::formats::History;
use crate::models::{CounterCommand, Keyed, KeyedCommand};
use crate::selected_operations::Selection;
use crate::split_by_key::Parts;
use crate::{Budget, Explanation, InvalidHistory, Model, Outcome, Verdict, check};

type AnyHistory = History<KeyedCommand<Command>, Answer>;

/// The budget of the general explanation for transactions, whose steps take longest.
const EXPLANATION_STEPS: u64 = 200_000_000;

/// The general search tries each subset of the additions to a counter whose outcome is unknown. With more than these it
/// succeeds early or never, so it gets only one of [`COUNTER_SHARE`] steps.
const COUNTER_UNKNOWN_MAX: usize = 32;
const COUNTER_SHARE: u64 = 100;

pub(super) fn report_whole(
    model: &Keyed<AnyModel>,
    history: &AnyHistory,
    mut budget: Budget,
    detail: Detail,
) -> Result<Report, InvalidHistory> {
    let violated = |found| Ok(Report::new(history, ReportedVerdict::NotLinearizable(found)));
    // Before the search gives up at a cycle of these, it tries all orders of the earlier transactions.
    let needs_search = matches!(model.0, AnyModel::Transactions(_));
    if needs_search && let Some(found) = earliest_contradiction(model, history)? {
        return violated(found);
    }
    let mut unknown = history.operations.iter().filter(|operation| {
        operation.outcome == Outcome::Unknown
            && matches!(operation.command.command, Command::Counter(CounterCommand::Add(_)))
    });
    // With positions, only the general search finds an order.
    if unknown.nth(COUNTER_UNKNOWN_MAX).is_some()
        && history.operations.iter().all(|operation| operation.position.is_none())
    {
        budget.steps /= COUNTER_SHARE;
    }
    let mut verdict = check(model, &history.operations, budget)?;
    if let Verdict::NotLinearizable(violation) = &mut verdict {
        if needs_search {
            violation.budget.steps = budget.steps.min(EXPLANATION_STEPS);
        } else if detail == Detail::Counterexample
            && let Some(found) = earliest_contradiction(model, history)?
        {
            return violated(found);
        }
    }
    Ok(report_verdict(model, history, verdict, detail))
}

fn earliest_contradiction(
    model: &Keyed<AnyModel>,
    history: &AnyHistory,
) -> Result<Option<Counterexample>, InvalidHistory> {
    let all = &history.operations;
    let parts = Parts::new(model, all)?;
    let found = parts.iter().filter_map(|part| {
        let indices: Vec<u32> =
            part.iter().copied().filter(|index| all[*index as usize].outcome != Outcome::Failed).collect();
        let mut found =
            model.0.contradiction(&Vec::from_iter(indices.iter().map(|index| &all[*index as usize])))?;
        found.operations.iter_mut().for_each(|number| *number = indices[*number as usize]);
        Some((part, found))
    });
    let earliest = found.min_by_key(|(_, found)| all[found.operations[0] as usize].end);
    Ok(earliest.map(|(indices, found)| {
        let selection = Selection { model, history: all, indices, start: &model.initial() };
        let explanation =
            Explanation::of_known(selection, found.operations.iter().map(|index| *index as usize).collect());
        let started = all.iter().filter(|operation| operation.call <= explanation.prefix_end).count();
        Counterexample {
            reason: reason(model, history, &found),
            ..counterexample(model, history, all, &explanation, started)
        }
    }))
}

fn reason(model: &Keyed<AnyModel>, history: &AnyHistory, found: &Contradiction) -> String {
    let name = |index: u32| {
        let operation = &history.operations[index as usize];
        let text = model.describe(&operation.command, operation.outcome.answer());
        format!("{} of process {}", shortened(&text, TEXT_MAX), history.process_name(operation.process))
    };
    let mut reason = format!("{} is impossible: {}", name(found.operations[0]), found.reason);
    if found.has_labels {
        for (label, index) in (1..).zip(&found.operations).skip(1) {
            reason += &format!("\nT{label} is {}.", name(*index));
        }
    }
    reason
}
