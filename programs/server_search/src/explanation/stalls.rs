//! Finds the stalls and yields of threads in a trace, from the notes that the runtime left there.

use super::lines::{ending, ends_process, time};
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::trace::{Note, Stall, TraceEvent, TraceLine};
use seaworthy_server_run::recording::Needs;

/// If a process ended at the time `at` while a thread was still stalled, returns the trace lines of the last such stall
/// and of that end.
pub(super) fn cut_short_at(trace: &[TraceLine], at: Time) -> Option<(usize, usize)> {
    (0..trace.len()).rev().filter(|end| trace[*end].at == at).find_map(|end| {
        let node = trace[end].node.filter(|node| ends_process(&trace[end], *node))?;
        let start = trace[..end].iter().rposition(|line| ends_process(line, node)).unwrap_or(0);
        let mut stalls = Vec::from_iter(
            (start..end).filter(|line| trace[*line].node == Some(node) && is_stall(&trace[*line])),
        );
        remove_ended_stalls(trace, &mut stalls);
        Some((*stalls.last()?, end))
    })
}

/// Describes a stall that was cut short by the end of its process, if the failure needs both. The thread never finished
/// what it had begun.
pub(super) fn cut_short(trace: &[TraceLine], needs: &Needs) -> Option<String> {
    let Needs::Faults(faults) = needs else { return None };
    let (stall, end) = cut_short_at(trace, faults.last)?;
    let stall = &trace[stall];
    let end = &trace[end];
    let node = end.node?;
    let is_stall_needed = faults.earlier.contains(&stall.at);
    if !is_stall_needed {
        return None;
    }
    let place = &begun(stall)?.place;
    Some(format!(
        "When the process of {node} ended at {} ({}), one of its threads had been stalled since {} at \
         {place}, while the others kept running.",
        time(end),
        ending(end, node)?.short_text(),
        time(stall)
    ))
}

/// The stall that begins at this line, if any.
fn begun(line: &TraceLine) -> Option<&Stall> {
    if let Some(TraceEvent::Note(Note::StallBegins { stall, .. })) = line.event() {
        Some(stall)
    } else {
        None
    }
}

pub(super) fn is_yield(line: &TraceLine) -> bool {
    matches!(line.event(), Some(TraceEvent::Note(Note::Reordering(_))))
}

/// Removes each stall that has ended from `notes`, together with the note of its end.
pub(super) fn remove_ended_stalls(trace: &[TraceLine], notes: &mut Vec<usize>) {
    for line in std::mem::take(notes) {
        let Some(TraceEvent::Note(Note::StallEnds(stall))) = trace[line].event() else {
            notes.push(line);
            continue;
        };
        if let Some(start) = notes.iter().rposition(|start| begun(&trace[*start]) == Some(stall)) {
            notes.remove(start);
        }
    }
}

pub(super) fn is_stall(line: &TraceLine) -> bool {
    matches!(line.event(), Some(TraceEvent::Note(note)) if note.is_of_stall())
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_core::types::NodeId;
    use seaworthy_engine::engine::trace::{Ending, Record, TraceLine};
    use seaworthy_server_run::recording::NeededFaults;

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
        let line = seaworthy_engine::testing::line(0, Some(1), "");
        let with_event = |event| TraceLine { event: Some(Box::new(event)), ..line.clone() };
        let trace = notes.map(|note| with_event(TraceEvent::Note(Note::read(note.into()))));
        let mut lines = Vec::from_iter(0..trace.len());
        remove_ended_stalls(&trace, &mut lines);
        assert_eq!(lines, [0, 2, 4]);
        let needs = |earlier| Needs::Faults(NeededFaults { earlier, ..NeededFaults::default() });
        assert_eq!(cut_short(&trace, &needs(vec![line.at])), None);
        let record = Some(Record::Crashed { node: NodeId::new(1), pending: 0 });
        let kill = TraceLine { record, ..with_event(TraceEvent::Ended(Ending::Killed)) };
        let trace = [&trace[..], &[kill]].concat();
        assert_eq!(cut_short(&trace, &needs(Vec::new())), None, "no control run has blamed the stall");
        let text = cut_short(&trace, &needs(vec![line.at])).unwrap();
        assert!(
            text.contains("(killed), one of its threads had been stalled since 0.000s at b.go:2,"),
            "{text}"
        );
    }
}
