//! Chooses where a debugger should stop in the failing run of a server.

use super::operations::operations;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_search::output::explanation::{ShownStep, break_options, subjects_of, telling_step};
use seaworthy_server_run::recording::ServerRecording;

/// The options that stop a debugger near the failure: `--gdb` for a Linux program, and `--break` for any other server.
pub(super) fn debug_options(
    steps: &[ShownStep],
    report: &RunReport,
    recording: &Recording,
) -> Option<String> {
    // Only the hosts of Linux programs look up real files.
    if ServerRecording::of(recording).lookups.is_empty() {
        return break_options(steps);
    }
    let step = telling_step(steps);
    let found = report.violation.as_ref();
    let place = match (found.map(|found| found.property), found.and_then(|found| found.node)) {
        // A panic without a node comes from a client's command, which can't be debugged this way.
        (Some(Property::NoPanic), None) => return None,
        // A node's panic stops the debugger by itself.
        (Some(Property::NoPanic), Some(_)) => None,
        (Some(property), Some(node)) if property.custom_name().is_some() => Some((report.steps, node)),
        _ => place_of_wrong_answer(report, recording).or_else(|| Some((step?.number, step?.node?))),
    };
    let options = place.map(|(step, node)| format!(" --at {step} --on {node}")).unwrap_or_default();
    Some(format!("--gdb{options}"))
}

/// The node that gave the wrong answer, and a step shortly before the answer left it.
fn place_of_wrong_answer(report: &RunReport, recording: &Recording) -> Option<(u64, NodeId)> {
    let wrong = operations(recording, subjects_of(report, recording).operations.get(..1)?).pop()?;
    let (_, node) = wrong.answered()?;
    Some((recording.trace[wrong.answer_left?.checked_sub(1)?].step, node))
}
