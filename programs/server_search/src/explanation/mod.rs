//! Explains the failure of a server, by choosing the trace lines that matter and writing the opening sentences.
//!
//! The report follows the data. `operations` finds the operations that contradict each other, and `trail` finds their
//! values in packets and files. `diagnosis` and `loss` say what became of those values, and `data_path` lists their path.
//! `story` adds the faults, the stalls, and the rare lines from the server's `logs`. If the data reveals no cause,
//! `narrative` describes the fault that the control runs found to be decisive.

mod lines;
mod operations;
mod trail;
mod case;
mod lost_files;
mod loss;
mod disk_faults;
mod duplicates;
mod diagnosis;
mod hidden_errors;
mod exit_loops;
mod lasting_errors;
mod repeated_lines;
mod failed_start;
mod data_path;
mod stalls;
mod actions;
mod blame;
mod exchanges;
mod narrative;
mod opening;
mod logs;
mod client_errors;
mod debugging;
mod story;

#[cfg(test)]
mod tests;

pub(crate) use blame::Candidates;

use actions::actions;
use diagnosis::Diagnosis;
use exit_loops::exit_loops;
use lines::lines_until_failure;
use operations::{Operation, operations};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::property::Subjects;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::{Recording, TraceEvent, TraceLine};
use seaworthy_search::output::explanation::{Explanation, subjects_of, with_names};
use seaworthy_server_run::recording::{Needs, ServerRecording};
use seaworthy_shared_types::TestKind;
use story::{Story, is_fault};

/// The most contradicting operations that are followed, and the most loops of exits that get a note.
const OPERATIONS_MAX: usize = 6;
const LOOPS_MAX: usize = 3;

/// The operations that contradict each other, and what became of their data.
fn diagnose_conflict<'a>(
    report: &RunReport,
    recording: &'a Recording,
    subjects: &Subjects,
) -> (Vec<Operation>, Option<Diagnosis<'a>>) {
    let mut operations =
        operations(recording, &subjects.operations[..subjects.operations.len().min(OPERATIONS_MAX)]);
    let client_mistake = report
        .violation
        .as_ref()
        .and_then(|found| hidden_errors::diagnosis(found, recording, &mut operations));
    let diagnosis = client_mistake.or_else(|| diagnosis::diagnosis(report, recording, &operations));
    (operations, diagnosis)
}

/// Whether the recording alone shows which fault destroyed the update that an answer lacks.
pub(crate) fn shows_destroying_fault(report: &RunReport, recording: &Recording) -> bool {
    let (_, diagnosis) = diagnose_conflict(report, recording, &subjects_of(report, recording));
    diagnosis.is_some_and(|diagnosis| diagnosis.shows_destroying_fault)
}

/// The line of the trace at which the failure first showed. A later fault did not cause it, unless shrinking has kept that fault.
fn end_of_causes(report: &RunReport, recording: &Recording) -> usize {
    let signs = operations(recording, &report.evidence().first_signs);
    let last_answer = signs.iter().filter_map(|operation| operation.ended).max();
    match last_answer {
        Some(line) if !recording.is_shrunk => line,
        _ => recording.trace.len(),
    }
}

/// Explains a server's failed run. It keeps the `statement` and the `notes` of the general explanation that every
/// system gets.
pub(super) fn explain(
    Explanation { statement, mut notes, .. }: Explanation,
    report: &RunReport,
    recording: &Recording,
    subjects: &Subjects,
) -> Explanation {
    notes.extend(opening::circumstances(report, recording));
    let trace = lines_until_failure(report, recording);
    let names = &recording.services;
    let needs = &ServerRecording::of(recording).needs;
    let loops = exit_loops(recording, trace);
    let last_loops = &loops[loops.len().saturating_sub(LOOPS_MAX)..];
    notes.extend(last_loops.iter().map(|exit_loop| with_names(&exit_loop.note(trace), names)));
    notes.extend(repeated_lines::notes(report.evidence(), trace, names));

    let (operations, diagnosis) = diagnose_conflict(report, recording, subjects);
    let trails = diagnosis.as_ref().map_or(&[][..], |diagnosis| &diagnosis.trails);
    let (path, _) = data_path::data_path(&recording.trace, trails, &operations);
    let diagnose_failed_start =
        || failed_start::diagnosis(report.violation.as_ref()?, recording, trace, &loops);
    let mut diagnosis = diagnosis.or_else(diagnose_failed_start).unwrap_or_default();
    if !diagnosis.tells_loss {
        diagnosis.sentences.extend(stalls::cut_short(trace, needs));
    }
    notes.splice(..0, opening::notes(&diagnosis.sentences, report, recording, trace));

    let mut story = Story::new(trace, subjects.nodes.iter().copied().collect(), loops);
    story.add_evidence(report, recording, &diagnosis, &operations);
    if let Some((command, end)) = story.add_failed_command() {
        notes.extend(advice_on_driver(command, &trace[..end]));
    }
    story.add_circumstances(report, recording, &diagnosis, &operations, end_of_causes(report, recording));
    story.leave_out_setup(recording);
    if !names.is_empty() {
        story.leave_out_quoted_output(report);
    }
    let mut steps = story.steps(names);
    let left_out = trace.len() - steps.len();
    steps.extend(actions(recording).into_iter().filter(|step| step.line <= trace.len()));
    // An action has no line of its own, and comes before the line that follows it.
    steps.sort_shared_by_key(|step| (step.line, !step.lines.is_empty()));
    notes.extend(note_of_names(names));
    Explanation {
        statement,
        notes,
        left_out,
        debug_options: debugging::debug_options(&steps, report, recording),
        decisive_fault: match needs {
            Needs::Faults(faults) => narrative::strikes(trace, faults.last).next(),
            Needs::Unknown | Needs::NoFault | Needs::RandomFaults { .. } => None,
        },
        steps,
        path,
        states: final_states(trace, names),
        lacks_leader: false,
        operations: subjects.operations.clone(),
        causes: Vec::new(),
    }
}

/// What the trace says about each node at the end.
fn final_states(trace: &[TraceLine], names: &[String]) -> Vec<String> {
    let state = |line: &TraceLine| match line.event()? {
        TraceEvent::End(text) => Some(format!("{}: {text}", with_names(&line.node?.to_string(), names))),
        _ => None,
    };
    trace.iter().filter_map(state).collect()
}

/// A sentence that gives each service's node number, or `None` if the nodes have no names.
fn note_of_names(names: &[String]) -> Option<String> {
    use seaworthy_search::output::explanation::NODES_OF_SERVICES;
    let named = Vec::from_iter(names.iter().zip(1..).map(|(name, node)| format!("{name} is n{node}")));
    (!named.is_empty()).then(|| format!("{NODES_OF_SERVICES}{}.", named.join(", ")))
}

/// Advice for a driver that failed during a fault, because a newcomer may have named an ordinary test like a driver.
fn advice_on_driver(command: &str, before_end: &[TraceLine]) -> Option<String> {
    let advice =
        "If this driver expects an answer even during a fault, make it a `suite` (see `explain suites`).";
    let kind = TestKind::of(command)?;
    (kind.is_driver() && before_end.iter().any(is_fault)).then(|| advice.to_owned())
}
