//! A suite is retried many times after the faults. The report shows only two of these attempts, so that the faults stay visible.

use seaworthy_engine::engine::trace::{Record, TestEvent, TraceEvent, TraceLine};
use seaworthy_terms::SUITE;
use std::ops::Range;

/// The lines between the end of the first attempt and the start of the last one.
pub(super) fn crowding_lines(trace: &[TraceLine]) -> Range<usize> {
    let healed = trace.iter().rposition(|line| matches!(line.record, Some(Record::Healed)));
    let test_event = |line: usize| match trace[line].event()? {
        TraceEvent::Test(event) => Some(event),
        _ => None,
    };
    let is_start = |line: &usize| matches!(test_event(*line), Some(TestEvent::Began { command, .. }) if command == SUITE);
    let mut starts = (healed.unwrap_or(trace.len())..trace.len()).filter(is_start);
    starts.nth(1).zip(starts.next_back()).map_or(0..0, |(second, last)| second..last)
}
