//! Builds the viewer's data for a counterexample from a recorded history, as opposed to a simulated run.

use super::cycle::cycle;
use super::line_kinds::Kind;
use super::page_data::{Line, Operation, PageData, Source};
use crate::output::artifact::HistoryKind;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::engine::report::{Conclusion, Fingerprint, SCHEMA_VERSION, VERSION, Verdict};
use seaworthy_history::CycleStep;
use seaworthy_history::formats::{Place, Quotation};
use seaworthy_history::report::{Counterexample, ShownOperation};
use std::collections::BTreeMap;

/// The time between two events on the page. Only the order of events is shown, since the unit of their times is not known.
const EVENT_SPACING: u64 = 1_000_000;

/// A recorded history that violates a rule, assuming that its file was interpreted correctly.
pub struct BrokenHistory<'a> {
    /// The name of its file.
    pub name: &'a str,
    pub conclusion: Conclusion,
    /// The verdict as the terminal prints it, followed by its reasons on further lines.
    pub headline: &'a str,
    pub counterexample: &'a Counterexample,
    /// The counterexample's cycle of transactions, or an empty list if it isn't a cycle.
    pub cycle: &'a [CycleStep],
    /// The quotations for each of the counterexample's operations, or an empty list if there are none.
    pub quotations: &'a [Vec<Quotation>],
}

fn place_name(Place { file, line, .. }: &Place) -> String {
    if file.is_empty() { format!("line {line}") } else { format!("{file}:{line}") }
}

impl BrokenHistory<'_> {
    /// Quotes the start or the end of an operation from the history's file.
    fn source(&self, operation: usize, is_end: bool) -> Option<Source> {
        let Quotation { place, text, time, .. } = self.quotations.get(operation)?.get(usize::from(is_end))?;
        Some(Source { place: place_name(place), time: time.clone(), text: text.clone() })
    }
}

impl PageData {
    pub(super) fn of_history(history: &BrokenHistory<'_>) -> Self {
        let BrokenHistory { name, conclusion, headline, counterexample, .. } = *history;
        let shown = &counterexample.operations;
        let events = events_in_order(shown);
        let end = events.len() as u64 * EVENT_SPACING;
        let mut processes: Vec<String> = Vec::new();
        let mut numbers: BTreeMap<&str, u32> = BTreeMap::new();
        let mut lines = Vec::new();
        let mut operations = Vec::new();
        let mut positions = BTreeMap::new();
        for (number, Event { is_end, operation: index, .. }) in events.iter().enumerate() {
            let at = number as u64 * EVENT_SPACING;
            let line = lines.len();
            let operation = &shown[*index];
            lines.push(Line(at, number as u64, None, Kind::Client, event_text(operation, *is_end)));
            if *is_end {
                let ended: &mut Operation = &mut operations[positions[index]];
                ended.until = at;
                ended.end = Some(line);
                ended.outcome = Some(HistoryKind::Ok);
                continue;
            }
            let client = *numbers.entry(&operation.process).or_insert_with(|| {
                processes.push(operation.process.clone());
                processes.len() as u32
            });
            positions.insert(*index, operations.len());
            operations.push(started(operation, client, at..end, line));
        }
        let position = |index| positions.get(&index).copied();
        let orders = counterexample.orders.iter().filter_map(|order| order.renamed(position));
        let wrong = counterexample.wrong.and_then(position);
        Self {
            schema_version: SCHEMA_VERSION,
            version: VERSION,
            scenario: name.to_owned(),
            claim: String::new(),
            remarks: Vec::new(),
            start: None,
            seed: String::new(),
            fingerprint: Fingerprint(0),
            verdict: Verdict::Violation,
            conclusion,
            is_of_suspect: false,
            headline: headline.to_owned(),
            end,
            nodes: 0,
            clients: processes.len() as u32,
            focus: line_of_failure(&operations, wrong),
            lines,
            bands: Vec::new(),
            logs: Vec::new(),
            named_indexes: Vec::new(),
            progress: Vec::new(),
            states: Vec::new(),
            has_own_words: false,
            is_of_server: false,
            services: Vec::new(),
            fault: None,
            packets: Vec::new(),
            absences: Vec::new(),
            cuts: Vec::new(),
            arrows: Vec::new(),
            calls: Vec::new(),
            client_lines: Vec::new(),
            operations,
            wrong,
            orders: orders.map(Into::into).collect(),
            cycle: cycle(history.cycle, &position),
            why: None,
            processes: Some(processes),
            sources: events.iter().map(|event| history.source(event.operation, event.is_end)).collect(),
        }
    }
}

/// An operation that starts on `line`. It lasts for all of `times` unless its end is found later.
fn started(operation: &ShownOperation, client: u32, times: std::ops::Range<u64>, line: usize) -> Operation {
    Operation {
        client,
        from: times.start,
        until: times.end,
        line,
        end: None,
        outcome: None,
        key: String::new(),
        command: operation.text.clone(),
        answer: None,
        is_involved: operation.is_involved,
    }
}

fn event_text(operation: &ShownOperation, is_end: bool) -> String {
    let word = if is_end { "ends:  " } else { "starts:" };
    format!("{} {word} {}", operation.process, operation.text)
}

/// The line on which the wrong operation ends, or else the last line on which an involved operation ends.
fn line_of_failure(operations: &[Operation], wrong: Option<usize>) -> Option<usize> {
    let involved = operations.iter().filter(|operation| operation.is_involved);
    wrong.and_then(|wrong| operations[wrong].end).or(involved.filter_map(|operation| operation.end).max())
}

/// The start or the end of an operation. The fields are in the order in which events are compared.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Event {
    time: u64,
    is_end: bool,
    /// The operation's index in the counterexample.
    operation: usize,
}

fn events_in_order(operations: &[ShownOperation]) -> Vec<Event> {
    let mut events = Vec::new();
    for (index, operation) in operations.iter().enumerate() {
        events.push(Event { time: operation.start, is_end: false, operation: index });
        if let Some(end) = operation.end {
            events.push(Event { time: end, is_end: true, operation: index });
        }
    }
    // An operation that starts when another one ends is concurrent with it: starts come first.
    events.sort_shared();
    events
}
