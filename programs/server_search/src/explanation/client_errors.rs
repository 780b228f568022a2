//! Quotes what a server's client printed about an operation that was never answered. Without this, a broken client
//! looks like a dead server.

use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::{ClientId, Completion, HistoryEvent, command_name};
use seaworthy_engine::base::property::rule;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::{Recording, TraceEvent};
use seaworthy_log_parsers::printable;
use std::collections::BTreeSet;

/// The most lines that are quoted, and the most characters of each.
const LINES_MAX: usize = 4;
const LENGTH_MAX: usize = 200;

/// Returns the note, if operations went unanswered and a client printed something about them.
pub(super) fn note(report: &RunReport, recording: &Recording) -> Option<String> {
    if report.evidence().rule != Some(rule::OPERATIONS_END) {
        return None;
    }
    let mut waiting = SortedMap::new();
    let mut answered = BTreeSet::new();
    for event in &recording.history {
        match event {
            HistoryEvent::Invoked { client, command, .. } => {
                waiting.insert(*client, command_name(&command.text));
            }
            HistoryEvent::Completed { client, completion: Completion::Ok(_), .. } => {
                answered.extend(waiting.remove(client));
            }
            HistoryEvent::Completed { .. } => {}
        }
    }
    let with_error =
        waiting.iter().filter_map(|(client, name)| Some((client, name, last_error(recording, *client)?)));
    // Prefer a kind of command that was never answered.
    let (client, name, error) = with_error.min_by_key(|(_, name, _)| answered.contains(*name))?;
    let was_never_answered = !answered.contains(name) && recording.omitted.until.is_none();
    let doubt = if was_never_answered {
        format!(
            " No `{}` was ever answered, so the client itself may be broken.",
            printable(name, LENGTH_MAX)
        )
    } else {
        String::new()
    };
    Some(format!("The last error from c{} was {error}.{doubt}", client.0))
}

/// The last lines that a client has printed during one attempt, since it last had an answer.
fn last_error(recording: &Recording, client: ClientId) -> Option<String> {
    let answered_at = recording.history.iter().rev().find_map(|event| match event {
        HistoryEvent::Completed { client: own, completion: Completion::Ok(_), at, .. } if *own == client => {
            Some(*at)
        }
        _ => None,
    });
    let mut lines = Vec::new();
    let events = recording
        .trace
        .iter()
        .rev()
        .take_while(|line| answered_at < Some(line.at))
        .filter_map(|line| line.event());
    for event in events.filter(|event| event.client() == Some(client.0)) {
        match event {
            TraceEvent::ClientPrint { text, .. } if !text.is_empty() => lines.push(text),
            TraceEvent::Asked(_) if !lines.is_empty() => break,
            _ => {}
        }
    }
    let quoted =
        lines.iter().take(LINES_MAX).rev().map(|line| format!("\"{}\"", printable(line, LENGTH_MAX)));
    (!lines.is_empty()).then(|| Vec::from_iter(quoted).join(", then "))
}
