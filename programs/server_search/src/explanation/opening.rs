//! Writes the notes that open the explanation of a server's failure: what happened, what the control runs show, and
//! what a test printed.

use super::{blame, client_errors, lasting_errors, narrative};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::{Recording, TraceLine};
use seaworthy_search::output::explanation::{LEAD, omission, with_names};
use seaworthy_server_run::recording::{Needs, ServerRecording};
use seaworthy_shared_types::ADVICE_ON_MARKS;

/// The opening notes. `sentences` say what became of the server's data. If there are none, the notes describe the
/// decisive fault in steps.
pub(super) fn notes(
    sentences: &[String],
    report: &RunReport,
    recording: &Recording,
    trace: &[TraceLine],
) -> Vec<String> {
    let needs = &ServerRecording::of(recording).needs;
    let conclusion = blame::conclusion(needs);
    let steps = || match (needs, &report.violation) {
        (Needs::Faults(faults), Some(found)) => narrative::steps(found, recording, trace, faults),
        _ => None,
    };
    let mut notes = if !sentences.is_empty() {
        let diagnosis = format!("{LEAD}{}", with_names(&sentences.join(" "), &recording.services));
        [diagnosis].into_iter().chain(conclusion).collect()
    } else if let Some(steps) = steps() {
        vec![Vec::from_iter([LEAD.to_owned()].into_iter().chain(steps).chain(conclusion)).join("\n")]
    } else {
        Vec::from_iter(conclusion)
    };
    let output = &report.evidence().output;
    if !output.is_empty() {
        let quoted = String::from_iter(output.iter().map(|line| format!("\n> {line}")));
        notes.push(format!("The end of the test's output:{quoted}"));
    }
    notes
}

/// The notes about the whole run, which follow the opening ones.
pub(super) fn circumstances(report: &RunReport, recording: &Recording) -> Vec<String> {
    let advised = ADVICE_ON_MARKS.iter().filter(|(mark, ..)| report.reached.marks.contains_key(*mark));
    let mut notes = Vec::from_iter(advised.map(|(.., advice)| (*advice).to_owned()));
    let settings = recording.settings.join(", ");
    if !settings.is_empty() {
        notes.push(format!("Settings for this run: {settings}."));
    }
    notes.extend(lasting_errors::notes(report.evidence()));
    notes.extend(client_errors::note(report, recording));
    notes.extend(recording.needed_faults.iter().cloned().chain(omission(recording)));
    notes
}
