//! The notes of a runtime about the threads that it holds up.

use super::lines::{ends_process, remark, time};
use crate::engine::trace::{Description, TraceLine, TraceLineExt};
use seaworthy_core::types::NodeId;
use std::collections::BTreeSet;

/// How the notes of a runtime begin when a stall starts, and when it ends.
const STALL_STARTS: [&str; 2] = ["a goroutine stalls for ", "a thread stalls for "];
const STALL_ENDS: [&str; 2] = ["the stalled goroutine goes on at ", "the stalled thread goes on at "];

/// The last stall of one of these nodes that its process has not outlived, in words. What that thread had begun was never finished.
pub(super) fn cut_short(trace: &[TraceLine], nodes: &BTreeSet<NodeId>) -> Option<String> {
    (0..trace.len()).rev().find_map(|end| {
        let node = trace[end].node.filter(|node| nodes.contains(node) && ends_process(&trace[end], *node))?;
        let start = trace[..end].iter().rposition(|line| ends_process(line, node)).unwrap_or(0);
        let mut stalls = Vec::from_iter((start..end).filter(|line| trace[*line].node == Some(node) && is_stall(&trace[*line])));
        remove_ended_stalls(trace, &mut stalls);
        let stall = &trace[*stalls.last()?];
        let place = stall.text.split_once(" at ")?.1;
        let how = remark(&trace[end]).split(':').next()?;
        Some(format!(
            "When the process of {node} ended at {} ({how}), one of its threads had been stalled since {} at {place}, while the others went on.",
            time(&trace[end]),
            time(stall)
        ))
    })
}

/// The rest of a note that begins with these words.
fn note_after<'a>(line: &'a TraceLine, words: &str) -> Option<&'a str> {
    line.description().filter(|(kind, _)| *kind == Description::Note)?.1.strip_prefix(words)
}

/// Whether a line is the note of the Go runtime that it has changed the order of goroutines or of a map. A run can have thousands.
pub(super) fn is_yield(line: &TraceLine) -> bool {
    ["a goroutine lets others go first", "from here on, the order of maps"]
        .iter()
        .any(|words| note_after(line, words).is_some())
}

/// Removes the notes of the beginning and the end of each stall that has both.
pub(super) fn remove_ended_stalls(trace: &[TraceLine], notes: &mut Vec<usize>) {
    for line in std::mem::take(notes) {
        let Some(place) = STALL_ENDS.iter().find_map(|words| note_after(&trace[line], words)) else {
            notes.push(line);
            continue;
        };
        let is_start = |start: &usize| {
            STALL_STARTS
                .iter()
                .filter_map(|words| note_after(&trace[*start], words))
                .any(|text| text.ends_with(place))
        };
        notes.iter().rposition(is_start).map(|start| notes.remove(start));
    }
}

pub(super) fn is_stall(line: &TraceLine) -> bool {
    STALL_STARTS.iter().chain(&STALL_ENDS).any(|words| note_after(line, words).is_some())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::time::Time;
    use crate::engine::trace::Record;

    #[test]
    fn a_stall_that_has_not_ended_stays() {
        let notes = [
            "a goroutine stalls for 1s at a.go:1",
            "a goroutine stalls for 2ms at b.go:2",
            "my own note",
            "the stalled goroutine goes on at b.go:2",
            "a goroutine stalls for 1s at b.go:2",
            "a thread stalls for 1s at add (c.c:3)",
            "the stalled thread goes on at add (c.c:3)",
        ];
        let node = Some(NodeId::new(1));
        let trace = notes.map(|note| TraceLine {
            at: Time::ZERO,
            step: 0,
            node,
            text: format!("n1 logs: {note}"),
            record: None,
        });
        let mut lines = Vec::from_iter(0..trace.len());
        remove_ended_stalls(&trace, &mut lines);
        assert_eq!(lines, [0, 2, 4]);
        let nodes = BTreeSet::from_iter(node);
        assert_eq!(cut_short(&trace, &nodes), None);
        let record = Some(Record::Crashed { node: NodeId::new(1), pending: 0 });
        let kill = TraceLine { text: "n1 crashed: killed".into(), record, ..trace[0].clone() };
        let text = cut_short(&[&trace[..], &[kill]].concat(), &nodes).unwrap();
        assert!(
            text.contains("(killed), one of its threads had been stalled since 0.000s at b.go:2,"),
            "{text}"
        );
    }
}
