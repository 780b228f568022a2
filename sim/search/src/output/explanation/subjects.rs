//! Determines which nodes, entries and operations a failure is about, so that the explanation can follow them.

use seaworthy_engine::base::history::HistoryEvent;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::property::Subjects;
use seaworthy_engine::base::workloads::{Kind, KindExt};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;

/// The subjects of a run's failure. For a wrong answer, these are the operations involved, with the wrong one first.
pub fn subjects_of(report: &RunReport, recording: &Recording) -> Subjects {
    let evidence = report.evidence();
    let Some(property) = report.violated() else {
        return evidence.subjects.clone();
    };
    let is_about_answers =
        matches!(property, Property::Linearizability | Property::StaleReads) || Kind::of(property).is_some();
    if !is_about_answers || evidence.can_be_followed() {
        return evidence.subjects.clone();
    }
    let mut operations = evidence.subjects.operations.clone();
    if let Some((wrong, others)) = evidence.operations.split_first() {
        operations = [wrong].into_iter().chain(others.iter().rev()).copied().collect();
    } else if operations.is_empty()
        && evidence.late_answer_at.is_none()
        && let Some(HistoryEvent::Completed { operation, .. }) = recording.history.last()
    {
        // The checker named no operation, so the one that just ended must be at fault.
        operations.push(*operation);
    }
    Subjects { operations, ..Subjects::default() }
}
