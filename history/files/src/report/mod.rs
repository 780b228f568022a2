//! Checks a recorded history, and presents the result in a readable form.

mod file;
mod standard_model;
mod any_model;
mod whole_history;
mod contradiction;
mod few_reads;
mod long_history;
mod unknown_initial;
mod rules;
mod by_rules;
mod recordings;
mod timeline;

pub use file::dependence::Dependence;
pub use file::several_files::{NamedFile, check_joined, notice_shared_runs};
pub use file::{CheckCommands, Convention, FileError, FileOptions, FileReport, KEPT_MAX, check_file};
pub use long_history::{check_while_reading, check_with_interpreter};
pub use rules::Rules;
pub use seaworthy_history::report::{Counterexample, SHOWN_MAX, ShownOperation};
pub use standard_model::{CheckOptions, StandardModel, Workload, check_events};
pub use timeline::timeline;

use crate::formats::{FormatError, History};
use seaworthy_history::safe_text::shortened;
use seaworthy_history::{
    Budget, Effect, Explanation, InvalidHistory, Model, Operation, Outcome, Verdict, check,
};

/// The result for one history. It does not depend on the model.
#[derive(Clone, Debug)]
pub struct Report {
    /// The number of operations in the history.
    pub operations: usize,
    /// See [`History::abandoned`].
    pub abandoned: usize,
    /// See [`History::cut_off`].
    pub cut_off: Option<FormatError>,
    /// The verdict.
    pub verdict: ReportedVerdict,
}

/// Whether a history is linearizable, in a form that can be shown.
#[derive(Clone, Debug)]
pub enum ReportedVerdict {
    /// Some order of the operations explains every answer.
    Linearizable,
    /// No order of the operations explains every answer.
    NotLinearizable(Counterexample),
    /// The budget ran out for this many keys, and no violation was found for the others.
    Undecided(usize),
    /// [`check_while_reading`] couldn't decide, because the file isn't in chronological order or its recent operations
    /// weren't enough. A check that keeps every operation in memory may succeed.
    NeedsWholeHistory,
}

/// The maximum number of characters of an operation in [`Counterexample::reason`].
const TEXT_MAX: usize = 100;

impl Report {
    fn new<C, A>(history: &History<C, A>, verdict: ReportedVerdict) -> Self {
        Self {
            operations: history.operations.len(),
            abandoned: history.abandoned,
            cut_off: history.cut_off.as_deref().cloned(),
            verdict,
        }
    }
}

/// How much to find out about a violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Detail {
    /// Only the fact that there is a violation, with an empty counterexample.
    Verdict,
    Counterexample,
}

/// Checks a history.
fn report<M: Model>(
    model: &M,
    history: &History<M::Command, M::Answer>,
    budget: Budget,
    detail: Detail,
) -> Result<Report, InvalidHistory> {
    Ok(report_verdict(model, history, check(model, &history.operations, budget)?, detail))
}

/// Proves or explains the verdict about a history.
fn report_verdict<M: Model>(
    model: &M,
    history: &History<M::Command, M::Answer>,
    verdict: Verdict,
    detail: Detail,
) -> Report {
    let operations = &history.operations;
    let verdict = match verdict {
        Verdict::Linearizable(order) => {
            let proof = order.verify(model, operations);
            proof.expect("the order that the checker found gives all answers");
            ReportedVerdict::Linearizable
        }
        Verdict::Undecided(undecided) => ReportedVerdict::Undecided(undecided.parts.len()),
        Verdict::NotLinearizable(_) if detail == Detail::Verdict => {
            ReportedVerdict::NotLinearizable(Counterexample {
                reason: String::new(),
                started: 0,
                operations: Vec::new(),
                wrong: None,
                orders: Vec::new(),
            })
        }
        Verdict::NotLinearizable(violation) => {
            let explanation = violation.explain(model, operations);
            let started =
                operations.iter().filter(|operation| operation.call <= explanation.prefix_end).count();
            ReportedVerdict::NotLinearizable(counterexample(
                model,
                history,
                operations,
                &explanation,
                started,
            ))
        }
    };
    Report::new(history, verdict)
}

/// If only failed operations could have led to the answer of `wrong`, finds the latest of them. An example is
/// a failed write whose value a read returned.
fn failed_source<M: Model>(
    model: &M,
    operations: &[Operation<M::Command, M::Answer>],
    wrong: &Operation<M::Command, M::Answer>,
) -> Option<usize> {
    let seen = wrong.outcome.answer()?;
    let initial = model.initial();
    let gives_answer = |state: &M::State| {
        let (answer, _) = model.step(state, &wrong.command);
        model.fits(seen, &answer)
    };
    let is_source = |operation: &Operation<M::Command, M::Answer>| {
        let state = match model.effect(&operation.command, None) {
            Effect::Write(state) | Effect::ConditionalWrite(state) | Effect::Replace(_, state) => Some(state),
            _ => model.step(&initial, &operation.command).1,
        };
        state.is_some_and(|state| gives_answer(&state))
    };
    let is_candidate = |operation: &Operation<_, _>| {
        operation.call <= wrong.end && model.key(&operation.command) == model.key(&wrong.command)
    };
    let sources = operations
        .iter()
        .enumerate()
        .filter(|(_, operation)| is_candidate(operation) && is_source(operation));
    let sources = Vec::from_iter(sources);
    let (latest, _) = sources.last()?;
    let have_all_failed = sources.iter().all(|(_, source)| source.outcome == Outcome::Failed);
    (have_all_failed && !gives_answer(&initial)).then_some(*latest)
}

/// Names an operation in a sentence. `process` is empty if the file doesn't name its processes.
fn operation_name(text: &str, process: &str) -> String {
    let text = shortened(text, TEXT_MAX);
    if process.is_empty() { text.to_string() } else { format!("{text} of process {process}") }
}

/// Turns an explanation of `operations` into text. `history` provides the names of their processes.
fn counterexample<M: Model>(
    model: &M,
    history: &History<M::Command, M::Answer>,
    operations: &[Operation<M::Command, M::Answer>],
    explanation: &Explanation,
    started: usize,
) -> Counterexample {
    let shows_revisions = explanation.depends_on_positions(operations);
    let describe = |operation: &Operation<_, _>| {
        let text = model.describe(&operation.command, operation.outcome.answer());
        match operation.position {
            _ if operation.outcome == Outcome::Failed => format!("{text} (failed)"),
            Some(position) if shows_revisions => format!("{text} (revision {position})"),
            _ => text,
        }
    };
    let shown = |operation: &Operation<_, _>, is_involved| ShownOperation {
        process: history.process_name(operation.process),
        text: describe(operation),
        start: operation.call,
        end: (operation.outcome != Outcome::Unknown).then_some(operation.end),
        is_involved,
    };
    let reason = explanation.reason(operations, |operation| {
        let ShownOperation { process, text, .. } = shown(operation, true);
        operation_name(&text, &process)
    });
    let last = &operations[explanation.last];
    let until = explanation.operations.iter().map(|index| operations[*index].call).fold(last.end, u64::max);
    let failed_source = failed_source(model, operations, last);
    let is_context = |index: &usize| {
        let operation = &operations[*index];
        operation.call <= until
            && (operation.outcome != Outcome::Failed || failed_source == Some(*index))
            && model.key(&operation.command) == model.key(&last.command)
    };
    let mut context: Vec<usize> = (0..operations.len()).filter(is_context).collect();
    context.sort_by_cached_key(|index| operations[*index].call);
    // Show all involved operations, and the most recent ones of the rest.
    let first_recent = context.len().saturating_sub(SHOWN_MAX);
    let mut involved = explanation.operations.iter().peekable();
    let mut indices = Vec::new();
    let mut shown_operations = Vec::new();
    for (number, index) in context.iter().enumerate() {
        let is_involved = involved.next_if_eq(&index).is_some() || failed_source == Some(*index);
        if is_involved || first_recent <= number {
            indices.push(*index);
            shown_operations.push(shown(&operations[*index], is_involved));
        }
    }
    let position = |index| indices.iter().position(|other| *other == index);
    let orders = explanation.orders.iter().filter_map(|order| order.renamed(position)).collect();
    Counterexample {
        reason,
        started,
        operations: shown_operations,
        wrong: position(explanation.last),
        orders,
    }
}
