//! Lists the moments, other than exchanges, at which killing a service can leave its work half done. They lie around
//! each write to its own files, and wherever it holds accepted work only in memory. This file also lists the writes of
//! a service's first start.

use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::survey_results::{ExchangePoint, FirstStart, Moment};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::exchange::{Effect, Exchange, words};
use seaworthy_engine::scenarios::model::{CrashPoint, FileFault};
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_engine::scenarios::survey_event::{SurveyEvent, SurveyEventKind};
use seaworthy_log_parsers::log_template::is_among;
use seaworthy_server_run::machine::countdown::Countdown;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// The most statements of a first start that are listed.
const STATEMENTS_MAX: usize = 240;

/// A statement that a first start repeats usually loads data, so all but this many of its repetitions come after the other statements.
const EARLY_REPETITIONS: usize = 2;

/// The shortest gap that a kill at a fixed time is likely to hit.
const GAP_MIN: Span = Span::millis(20);

/// The first words of the statements that change a schema, or end a transaction that may have.
const MIGRATION_VERBS: &str = "CREATE ALTER DROP COMMIT END";

/// How many words name a statement of a migration.
const NAME_WORDS: usize = 6;

/// The moments of a driver that starts at the beginning of `times`.
pub(super) fn moments_of_driver(
    builder: &ScenarioBuilder<'_>,
    driver: usize,
    events: &[SurveyEvent],
    times: &Range<Span>,
) -> Vec<Moment> {
    let events = Vec::from_iter(events.iter().filter(|it| times.contains(&it.at.since_start())));
    let mut moments = Vec::new();
    for node in storing_nodes(events.iter().copied()) {
        let own = events.iter().copied().filter(|it| it.node == node);
        let in_memory = gaps_before_writes(builder, node, &events).into_iter().map(|at| (None, at));
        let at_files = around_writes(own).ends_first().into_iter().map(|(nth, at)| (Some(nth), at));
        moments.extend(in_memory.chain(at_files).map(|(file_operation, at)| Moment {
            driver,
            nodes: builder.service_of(node.into()),
            file_operation,
            delay: at - times.start,
        }));
    }
    moments
}

/// Lists the writes among a start's `events` that come before its first test. The latest writes come first, because the
/// newest migration is the only one that has not run in production yet.
pub(super) fn first_start(builder: &ScenarioBuilder<'_>, events: &[SurveyEvent]) -> FirstStart {
    let first_test = events.iter().position(|event| event.kind == SurveyEventKind::TestBegan);
    let setup = &events[..first_test.unwrap_or(0)];
    let mut start = FirstStart {
        exchanges: migration_statements(builder, setup),
        length: setup.last().map_or(Span::ZERO, |it| it.at.since_start()),
        ..FirstStart::default()
    };
    // A database is not the application's own code, and its first start is often not meant to be interrupted.
    let is_database =
        |node| events.iter().filter_map(exchange_in).any(|it| it.is_decoded && it.callee == node);
    for node in storing_nodes(setup).into_iter().filter(|node| !is_database(*node)) {
        let installed = setup.iter().rposition(|it| it.node == node && it.kind == SurveyEventKind::Installed);
        let own = setup[installed.unwrap_or(0)..].iter().filter(|it| it.node == node);
        start.moments.extend(around_writes(own).latest_first().into_iter().map(|(nth, delay)| Moment {
            driver: 0,
            nodes: vec![node.into()],
            file_operation: Some(nth),
            delay,
        }));
    }
    start
}

/// The statements among the events of a `setup` that change data or a schema, latest first.
fn migration_statements(builder: &ScenarioBuilder<'_>, setup: &[SurveyEvent]) -> Vec<ExchangePoint> {
    let exchanges =
        Vec::from_iter(setup.iter().filter_map(exchange_in).filter(|exchange| exchange.is_decoded));
    let mut occurrences = BTreeMap::<String, usize>::new();
    let mut statements = Vec::new();
    let mut repetitions = Vec::new();
    for (position, exchange) in exchanges.iter().enumerate().rev() {
        if !is_migration(exchange) {
            continue;
        }
        let first_words = Vec::from_iter(words(&exchange.text).take(NAME_WORDS)).join(&b' ');
        let text = String::from_utf8_lossy(&first_words).into_owned();
        let count = occurrences.entry(text.clone()).or_default();
        *count += 1;
        if *count <= EARLY_REPETITIONS {
            statements.push((position, text));
        } else {
            repetitions.push((position, text));
        }
    }
    let mut points = Vec::new();
    for (position, text) in statements.into_iter().chain(repetitions).take(STATEMENTS_MAX) {
        let exchange = exchanges[position];
        let is_alike = |other: &Exchange| other.caller == exchange.caller && other.has_words("", "", &text);
        points.push(ExchangePoint {
            callers: builder.service_of(exchange.caller.into()),
            callees: builder.service_of(exchange.callee.into()),
            nth: exchanges[..=position].iter().filter(|other| is_alike(other)).count() as u32,
            text,
            has_reply: true,
            ..ExchangePoint::default()
        });
    }
    points
}

fn is_migration(exchange: &Exchange) -> bool {
    let verb = String::from_utf8_lossy(words(&exchange.text).next().unwrap_or_default());
    exchange.effect == Effect::Write || is_among(&verb, MIGRATION_VERBS)
}

fn exchange_in(event: &SurveyEvent) -> Option<&Exchange> {
    if let SurveyEventKind::Exchange(exchange) = &event.kind { Some(exchange) } else { None }
}

fn is_write(event: &SurveyEvent) -> bool {
    event.kind == SurveyEventKind::Stored || exchange_in(event).is_some_and(|it| it.effect == Effect::Write)
}

fn storing_nodes<'a>(events: impl IntoIterator<Item = &'a SurveyEvent>) -> BTreeSet<NodeId> {
    events.into_iter().filter(|it| is_write(it)).map(|it| it.node).collect()
}

/// The number by which a `file_fault` finds a file operation, and its time.
type FileOperation = (u32, Span);

/// The file operations at which the writes of one node begin and end.
struct AroundWrites {
    /// The ends of all writes but the last.
    ends: Vec<FileOperation>,
    /// The end of the last write, unless no fault can hit it.
    last_end: Vec<FileOperation>,
    beginnings: Vec<FileOperation>,
}

impl AroundWrites {
    fn ends_first(self) -> Vec<FileOperation> {
        [self.ends, self.last_end, self.beginnings].concat()
    }

    /// The end of the last write comes after all others, because a kill there leaves nothing half done.
    fn latest_first(self) -> Vec<FileOperation> {
        self.ends.into_iter().rev().chain(self.beginnings.into_iter().rev()).chain(self.last_end).collect()
    }
}

/// Finds the writes among the `events` of one node.
fn around_writes<'a>(events: impl Iterator<Item = &'a SurveyEvent>) -> AroundWrites {
    // This countdown never fires. It only numbers the operations as a `file_fault` would.
    let mut countdown = Countdown::new(FileFault::Kill, u32::MAX, true);
    let mut ends = Vec::new();
    let mut beginnings = Vec::new();
    let mut before_last_point = 0;
    let mut beginning = None;
    for event in events {
        match &event.kind {
            SurveyEventKind::FilePoint(point, path) => {
                before_last_point = countdown.count;
                countdown.reach(*point, path);
                if matches!(point, CrashPoint::AfterCreate | CrashPoint::BeforeAppend) {
                    beginning.get_or_insert((countdown.count, event.at.since_start()));
                }
            }
            SurveyEventKind::Stored => {
                ends.push((before_last_point + 1, event.at.since_start()));
                beginnings.extend(beginning.take());
            }
            _ => {}
        }
    }
    let mut last_end = Vec::from_iter(ends.pop());
    // Drop duplicates, since a write without a sync ends where the next one begins. Also drop numbers beyond the count,
    // since the last write may have no point after it.
    let mut known = BTreeSet::new();
    for operations in [&mut ends, &mut last_end, &mut beginnings] {
        operations.retain(|(nth, _)| *nth <= countdown.count && known.insert(*nth));
    }
    AroundWrites { ends, last_end, beginnings }
}

/// The middle of each pause between a node's answer to a test's write and the node's own next write.
fn gaps_before_writes(builder: &ScenarioBuilder<'_>, node: NodeId, events: &[&SurveyEvent]) -> Vec<Span> {
    let is_write_by_test = |exchange: &&Exchange| {
        exchange.callee == node
            && exchange.effect == Effect::Write
            && builder.has_test_commands_at(Target::from(exchange.caller))
    };
    let test_writes =
        Vec::from_iter(events.iter().filter_map(|event| exchange_in(event)).filter(is_write_by_test));
    let mut middles = Vec::new();
    for (answered_at, _) in test_writes.iter().filter_map(|exchange| exchange.replied) {
        let next_write =
            events.iter().find(|event| event.node == node && answered_at < event.at && is_write(event));
        let Some(write) = next_write else { continue };
        let gap = write.at - answered_at;
        // If another request arrived meanwhile, the write probably belongs to that one.
        let has_later_request = test_writes.iter().any(|other| (answered_at..=write.at).contains(&other.at));
        if GAP_MIN <= gap && !has_later_request {
            middles.push((answered_at + gap / 2).since_start());
        }
    }
    middles
}
