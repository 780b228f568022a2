//! Detects answers that no node gave. A client that hides its errors can report such an answer, and the server would
//! get the blame.

use super::diagnosis::Diagnosis;
use super::lines::ends_process;
use super::operations::Operation;
use seaworthy_engine::base::workloads::{Kind, KindExt};
use seaworthy_engine::engine::report::FoundViolation;
use seaworthy_engine::engine::trace::{Note, Record, Recording, TraceEvent, TraceLine};
use seaworthy_log_parsers::printable;
use std::ops::Range;

/// The most lines of a client that are quoted, and the most characters of each.
const LINES_MAX: usize = 2;
const LENGTH_MAX: usize = 200;

/// Describes the first of the `operations` whose client reported an answer without receiving anything. It also clears
/// the `node` of all such operations.
pub(super) fn diagnosis(
    found: &FoundViolation,
    recording: &Recording,
    operations: &mut [Operation],
) -> Option<Diagnosis<'static>> {
    let trace = &recording.trace;
    // If no client ever receives data, the clients get their answers in a way that the trace does not show.
    if !trace.iter().any(brings_data) {
        return None;
    }
    // A subscriber or a consumer may have received its entries before the operation began.
    let may_be_ahead = Kind::of(found.property).is_some_and(|kind| kind.row().delivers);
    let mut first = None;
    for operation in operations {
        let during = operation.began..operation.ended.unwrap_or(0);
        let receives_entries = !operation.is_update || (operation.is_take && !operation.returned.is_empty());
        let is_ahead = may_be_ahead && receives_entries;
        if operation.answer.is_some() && !is_ahead && is_silent(trace, operation, during.clone()) {
            first = first.or_else(|| describe(trace, operation, during));
            operation.node = None;
        }
    }
    first
}

fn brings_data(line: &TraceLine) -> bool {
    matches!(
        line.event(),
        Some(TraceEvent::ClientPacket { is_to_client: true, kind: "Data" | "Datagram", loss: None, .. })
    )
}

fn is_about_client(operation: &Operation, line: &TraceLine) -> bool {
    line.event().is_some_and(|event| event.client() == Some(operation.client.0))
}

/// Whether the client sent a request, but certainly received nothing at the lines `during`.
fn is_silent(trace: &[TraceLine], operation: &Operation, during: Range<usize>) -> bool {
    let may_be_data = |line: &TraceLine| {
        // A trace that has reached its limit of lines says so in a note, and may then have omitted the data.
        let may_hide_lines = matches!(line.event(), Some(TraceEvent::Note(Note::Other(_))));
        may_hide_lines || (is_about_client(operation, line) && brings_data(line))
    };
    operation.asked.is_some() && !trace[during].iter().any(may_be_data)
}

/// Describes an operation that its client reported as successful. `during` are its lines in the trace.
fn describe(trace: &[TraceLine], operation: &Operation, during: Range<usize>) -> Option<Diagnosis<'static>> {
    let (asked, node) = operation.asked?;
    let client = operation.client.0;
    let is_start_of_node =
        |line: &TraceLine| matches!(line.record, Some(Record::Booted { node: at, .. }) if at == node);
    let end = trace[..asked].iter().rposition(|line| ends_process(line, node));
    let was_down = end.is_some_and(|end| !trace[end..during.end].iter().any(is_start_of_node));
    let prints = during.rev().filter_map(|line| match trace[line].event()? {
        TraceEvent::ClientPrint { text, .. }
            if is_about_client(operation, &trace[line]) && !text.is_empty() =>
        {
            Some((line, text))
        }
        _ => None,
    });
    let prints = Vec::from_iter(prints.take(LINES_MAX));
    let quoted =
        Vec::from_iter(prints.iter().rev().map(|(_, text)| format!("\"{}\"", printable(text, LENGTH_MAX))));
    let mut sentences = vec![format!(
        "No node answered `{}`: c{client} received nothing during the operation{}.",
        operation.command,
        if was_down { format!(", and {node} was down") } else { String::new() }
    )];
    sentences.push(match quoted.is_empty() {
        true => "The client still reported success.".into(),
        false => {
            format!("The client printed {}, but still reported success.", quoted.join(", then "))
        }
    });
    sentences
        .push("If the client hides its errors, as a shell pipeline can, the server is not at fault.".into());
    Some(Diagnosis {
        sentences,
        lines: prints.iter().map(|(line, _)| *line).collect(),
        ..Diagnosis::default()
    })
}
