//! A node that ends in the same way each time that its supervisor starts it. The first exit has the cause, and the others would
//! fill the report.

use super::lines::{ends_process, nodes_in, time};
use super::logs::pattern;
use crate::engine::trace::{Description, Detail, Record, Recording, RecordingExt, TraceLine, TraceLineExt};
use seaworthy_core::types::NodeId;

/// Fewer exits are shown one by one.
const EXITS_MIN: usize = 3;

pub(super) struct ExitLoop {
    pub(super) node: NodeId,
    /// The lines of the first exit and of the last one.
    pub(super) first: usize,
    last: usize,
    exits: usize,
    /// Whether the node is still in it when the run ends.
    pub(super) lasts: bool,
}

pub(super) fn exit_loops(recording: &Recording) -> Vec<ExitLoop> {
    let trace = &recording.trace[..];
    let supervised = Vec::from_iter(recording.internal().details.iter().filter_map(|placed| {
        let Detail::SupervisedExit(node) = placed.detail else { return None };
        (placed.lines_before..trace.len()).find(|line| ends_process(&trace[*line], node))
    }));
    let is_repeated = |one: &usize, next: &usize| {
        supervised.contains(one) && pattern(&trace[*one].text) == pattern(&trace[*next].text)
    };
    let mut loops = Vec::new();
    for node in nodes_in(trace) {
        let ends = Vec::from_iter((0..trace.len()).filter(|line| ends_process(&trace[*line], node)));
        for row in ends.chunk_by(is_repeated).filter(|row| EXITS_MIN <= row.len()) {
            let (before, last) = (row[row.len() - 2], row[row.len() - 1]);
            let (interval, rest) =
                (trace[last].at - trace[before].at, trace[trace.len() - 1].at - trace[last].at);
            // A supervisor doubles its delay.
            let lasts = ends.last() == Some(&last) && rest.0 <= 2 * interval.0;
            loops.push(ExitLoop { node, first: row[0], last, exits: row.len(), lasts });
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
                || matches!(line.description(), Some((Description::Print | Description::Note, _))))
    }

    pub(super) fn note(&self, trace: &[TraceLine]) -> String {
        let (first, last) = (time(&trace[self.first]), time(&trace[self.last]));
        format!(
            "{} ended {} times in the same way, from {first} to {last}. The exits between these are left out.",
            self.node, self.exits
        )
    }
}
