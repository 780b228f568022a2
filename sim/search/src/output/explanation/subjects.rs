//! What the report of a failure is about.

use seaworthy_engine::base::history::HistoryEvent;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::property::Subjects;
use seaworthy_engine::base::workloads::{Kind, KindExt};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;

pub fn subjects_of(report: &RunReport, recording: &Recording) -> Subjects {
    let (Some(property), evidence) = (report.violated(), report.evidence()) else {
        return report.evidence().subjects.clone();
    };
    let is_of_answers =
        matches!(property, Property::Linearizability | Property::StaleReads) || Kind::of(property).is_some();
    if !is_of_answers || evidence.can_be_followed() {
        return evidence.subjects.clone();
    }
    let mut operations = evidence.subjects.operations.clone();
    if let Some((wrong, others)) = evidence.operations.split_first() {
        operations = [wrong].into_iter().chain(others.iter().rev()).copied().collect();
    } else if operations.is_empty()
        && evidence.late_answer_at.is_none()
        && let Some(HistoryEvent::Completed { operation, .. }) = recording.history.last()
    {
        operations.push(*operation);
    }
    Subjects { operations, ..Subjects::default() }
}
