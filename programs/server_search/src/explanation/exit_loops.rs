//! Detects a node that exits in the same way each time its supervisor starts it. The first exit shows the cause, so the
//! report leaves out the repetitions.

use super::lines::{ending, ends_process, nodes_in, time};
use seaworthy_core::types::NodeId;
use seaworthy_engine::engine::trace::{Detail, Ending, Record, Recording, TraceEvent, TraceLine};
use seaworthy_log_parsers::log_template::template;

/// The fewest identical exits that count as a loop. Fewer are shown one by one.
const EXITS_MIN: usize = 3;

pub(super) struct ExitLoop {
    pub(super) node: NodeId,
    /// The lines of the first exit and of the last one.
    pub(super) first: usize,
    last: usize,
    exits: usize,
    /// Whether the node is still in the loop when the run ends.
    pub(super) lasts: bool,
}

pub(super) fn exit_loops(recording: &Recording, trace: &[TraceLine]) -> Vec<ExitLoop> {
    // The lines of the exits after which a supervisor starts the node again.
    let supervised = Vec::from_iter(recording.details.iter().filter_map(|placed| {
        let Detail::SupervisedExit(node) = placed.detail else { return None };
        (placed.lines_before..trace.len()).find(|line| ends_process(&trace[*line], node))
    }));
    let exit_pattern = |line: usize| match ending(&trace[line], trace[line].node?)? {
        Ending::Exit { excuse, reason } => Some((excuse, template(reason))),
        _ => None,
    };
    let is_repeated =
        |one: &usize, next: &usize| supervised.contains(one) && exit_pattern(*one) == exit_pattern(*next);
    let mut loops = Vec::new();
    for node in nodes_in(trace) {
        let ends = Vec::from_iter((0..trace.len()).filter(|line| ends_process(&trace[*line], node)));
        for series in ends.chunk_by(is_repeated).filter(|series| EXITS_MIN <= series.len()) {
            let before = series[series.len() - 2];
            let last = series[series.len() - 1];
            let interval = trace[last].at - trace[before].at;
            let time_since_last = trace[trace.len() - 1].at - trace[last].at;
            // A supervisor doubles its delay, so the next exit may take twice the last interval.
            let lasts = ends.last() == Some(&last) && time_since_last.0 <= 2 * interval.0;
            loops.push(ExitLoop { node, first: series[0], last, exits: series.len(), lasts });
        }
    }
    loops
}

impl ExitLoop {
    /// Whether a line is a start, an exit or a log line between the first exit and the last one.
    pub(super) fn repeats(&self, trace: &[TraceLine], position: usize) -> bool {
        let line = &trace[position];
        (self.first + 1..self.last).contains(&position)
            && line.node == Some(self.node)
            && (matches!(line.record, Some(Record::Booted { .. } | Record::Crashed { .. }))
                || matches!(line.event(), Some(TraceEvent::Print(_) | TraceEvent::Note(_))))
    }

    pub(super) fn note(&self, trace: &[TraceLine]) -> String {
        let first = time(&trace[self.first]);
        let last = time(&trace[self.last]);
        format!(
            "{} exited the same way {} times, from {first} to {last}. The exits in between are not shown.",
            self.node, self.exits
        )
    }
}
