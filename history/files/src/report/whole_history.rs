//! Checks a history that is entirely in memory, and explains a violation with a
//! [contradiction](super::contradiction).

use super::any_model::{Answer, AnyModel, Command};
use super::contradiction::{Contradiction, INVOLVED_MAX};
use super::few_reads::among_few_reads;
use super::{
    Counterexample, Detail, Report, ReportedVerdict, counterexample, operation_name, report_verdict,
};
use crate::formats::History;
use seaworthy_history::internal::Parts;
use seaworthy_history::internal::Selection;
use seaworthy_history::models::{CounterCommand, Keyed, KeyedCommand};
use seaworthy_history::{
    Budget, CycleStep, Explanation, InvalidHistory, Model, Operation, Outcome, Verdict, check,
};

type AnyHistory = History<KeyedCommand<Command>, Answer>;
type AnyOperation = Operation<KeyedCommand<Command>, Answer>;

/// The budget for the general explanation of transactions, whose steps are the slowest.
const EXPLANATION_STEPS: u64 = 50_000_000;

/// The search among few reads is only a shortcut, so it gets at most the budget divided by this.
const FEW_READS_DIVISOR: u64 = 8;

/// The general search tries every subset of the additions whose outcome is unknown. With more than this many,
/// it succeeds early or never, so its budget is divided by [`COUNTER_DIVISOR`].
const COUNTER_UNKNOWN_MAX: usize = 32;
const COUNTER_DIVISOR: u64 = 100;

/// Checks a history. If the violation is a cycle of transactions, its steps are added to `cycle`, by their
/// positions in the counterexample.
pub(super) fn report_whole(
    model: &Keyed<AnyModel>,
    history: &AnyHistory,
    mut budget: Budget,
    detail: Detail,
    cycle: &mut Vec<CycleStep>,
) -> Result<Report, InvalidHistory> {
    if matches!(model.0, AnyModel::Transactions(_)) {
        return report_transactions(model, history, budget, detail, cycle);
    }
    let mut unknown_additions = history.operations.iter().filter(|operation| {
        operation.outcome == Outcome::Unknown
            && matches!(operation.command.command, Command::Counter(CounterCommand::Add(_)))
    });
    let has_too_many_unknown = unknown_additions.nth(COUNTER_UNKNOWN_MAX).is_some();
    // A history with positions keeps the full budget, because only the general search finds its order.
    if has_too_many_unknown && history.operations.iter().all(|operation| operation.position.is_none()) {
        budget.steps /= COUNTER_DIVISOR;
    }
    let verdict = check(model, &history.operations, budget)?;
    if matches!(verdict, Verdict::NotLinearizable(_))
        && detail == Detail::Counterexample
        && let Some(found) =
            earliest_contradiction(model, history, &|part| model.0.contradiction(part), cycle)?
    {
        return Ok(Report::new(history, ReportedVerdict::NotLinearizable(found)));
    }
    Ok(report_verdict(model, history, verdict, detail))
}

/// Checks transactions on registers. To prove a violation, the general search must try all orders of the
/// earlier transactions, so the cheaper methods come first.
fn report_transactions(
    model: &Keyed<AnyModel>,
    history: &AnyHistory,
    budget: Budget,
    detail: Detail,
    cycle: &mut Vec<CycleStep>,
) -> Result<Report, InvalidHistory> {
    let violated = |found| Ok(Report::new(history, ReportedVerdict::NotLinearizable(found)));
    if let Some(found) = earliest_contradiction(model, history, &|part| model.0.contradiction(part), cycle)? {
        return violated(found);
    }
    let all = &history.operations;
    let first_budget = Budget { steps: budget.attempt(0, all.len()) };
    let mut verdict = check(model, all, first_budget)?;
    let needs_reads = match verdict {
        Verdict::Linearizable(_) => false,
        Verdict::NotLinearizable(_) => detail == Detail::Counterexample,
        Verdict::Undecided(_) => true,
    };
    let find = |part: &[&AnyOperation]| {
        among_few_reads(model, part, budget.attempt(1, part.len()).min(budget.steps / FEW_READS_DIVISOR))
    };
    if needs_reads && let Some(mut found) = earliest_contradiction(model, history, &find, cycle)? {
        abridge(&mut found);
        return violated(found);
    }
    if matches!(verdict, Verdict::Undecided(_)) && first_budget != budget {
        verdict = check(model, all, budget)?;
    }
    if let Verdict::NotLinearizable(violation) = &mut verdict {
        violation.budget.steps = budget.steps.min(EXPLANATION_STEPS);
    }
    let mut report = report_verdict(model, history, verdict, detail);
    if let ReportedVerdict::NotLinearizable(found) = &mut report.verdict {
        abridge(found);
    }
    Ok(report)
}

/// If too many transactions are involved, shows only the impossible one and the latest of the others.
fn abridge(found: &mut Counterexample) {
    let operations = found.operations.iter_mut().enumerate().rev();
    let others = operations.filter(|(place, operation)| operation.is_involved && Some(*place) != found.wrong);
    let mut hidden = 0;
    for (_, operation) in others.skip(INVOLVED_MAX - 1) {
        operation.is_involved = false;
        hidden += 1;
    }
    if 0 < hidden {
        found.reason += &format!("; only the last {INVOLVED_MAX} of {} are shown", INVOLVED_MAX + hidden);
    }
}

/// Runs `find` on each part of the history, and shows the contradiction whose impossible answer came first.
fn earliest_contradiction(
    model: &Keyed<AnyModel>,
    history: &AnyHistory,
    find: &dyn Fn(&[&AnyOperation]) -> Option<Contradiction>,
    cycle: &mut Vec<CycleStep>,
) -> Result<Option<Counterexample>, InvalidHistory> {
    let all = &history.operations;
    let parts = Parts::new(model, all)?;
    let found = parts.iter().filter_map(|part| {
        let indices: Vec<u32> =
            part.iter().copied().filter(|index| all[*index as usize].outcome != Outcome::Failed).collect();
        let mut found = find(&Vec::from_iter(indices.iter().map(|index| &all[*index as usize])))?;
        // Convert the positions in the part to indices in the history.
        for number in &mut found.operations {
            *number = indices[*number as usize];
        }
        Some((part, found))
    });
    let earliest = found.min_by_key(|(_, found)| all[found.operations[0] as usize].end);
    let Some((indices, found)) = earliest else { return Ok(None) };
    let selection = Selection { model, history: all, indices, start: &model.initial() };
    let explanation =
        Explanation::of_known(selection, found.operations.iter().map(|index| *index as usize).collect());
    let started = all.iter().filter(|operation| operation.call <= explanation.prefix_end).count();
    let shown = counterexample(model, history, all, &explanation, started);
    for step in &found.cycle {
        let member = &all[found.operations[step.operation] as usize];
        let process = history.process_name(member.process);
        let position = shown
            .operations
            .iter()
            .position(|other| other.is_involved && other.start == member.call && other.process == process);
        if let Some(operation) = position {
            cycle.push(CycleStep { operation, ..step.clone() });
        }
    }
    Ok(Some(Counterexample { reason: reason(model, history, &found), ..shown }))
}

fn reason(model: &Keyed<AnyModel>, history: &AnyHistory, found: &Contradiction) -> String {
    let name = |index: u32| {
        let operation = &history.operations[index as usize];
        let text = model.describe(&operation.command, operation.outcome.answer());
        operation_name(&text, &history.process_name(operation.process))
    };
    let mut reason = format!("{} is impossible: {}", name(found.operations[0]), found.reason);
    if found.has_labels {
        for (label, index) in (1..).zip(&found.operations).skip(1) {
            reason += &format!("\nT{label} is {}.", name(*index));
        }
    }
    reason
}
