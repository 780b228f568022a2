//! Finds the two lines of a trace that the page singles out: the failure, and the fault that matters most.

use super::{Line, Operation};
use crate::output::artifact::HistoryKind;
use crate::output::explanation::Explanation;
use crate::output::viewer::line_kinds::Kind;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::{HostFaultEvent, Record, Recording, TraceEvent, TraceLine};

/// The line with the wrong answer, or else the last event of the step that failed. A checker may only be sure of a
/// wrong answer much later, when other operations have ended.
pub(super) fn line_of_failure(
    report: &RunReport,
    recording: &Recording,
    wrong: Option<&Operation>,
) -> Option<usize> {
    let answer = wrong.filter(|wrong| wrong.outcome == Some(HistoryKind::Ok)).and_then(|wrong| wrong.end);
    let last_step = report.violation.as_ref().map_or(u64::MAX, |found| found.step);
    let is_event = |line: &TraceLine| !matches!(line.event(), Some(TraceEvent::End(_)));
    answer.or_else(|| recording.trace.iter().rposition(|line| line.step <= last_step && is_event(line)))
}

/// Finds the decisive fault, or else the last interrupted exchange, or else the start of the last host or link fault.
pub(super) fn fault_that_matters(
    recording: &Recording,
    lines: &[Line],
    explanation: Option<&Explanation>,
) -> Option<usize> {
    let is_aimed = |line: &TraceLine| {
        matches!(line.event(), Some(TraceEvent::Fault(HostFaultEvent::ExchangeInterrupted { .. })))
    };
    // A change of the whole network may as well be a repair.
    let is_fault = |position: &usize| {
        let is_of_network = matches!(
            recording.trace[*position].record,
            Some(
                Record::LatencyChanged
                    | Record::LossChanged { .. }
                    | Record::DuplicateChanged { .. }
                    | Record::Unclogged
            )
        );
        matches!(lines[*position].3, Kind::Fault) && !is_of_network
    };
    let last = || {
        let at = lines[(0..lines.len()).rfind(is_fault)?].0;
        (0..lines.len()).filter(is_fault).find(|position| lines[*position].0 == at)
    };
    let decisive = explanation.and_then(|explanation| explanation.decisive_fault);
    decisive
        .or_else(|| recording.trace.iter().rposition(is_aimed))
        .or_else(last)
        .filter(|_| !recording.services.is_empty())
}
