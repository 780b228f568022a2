//! Lists the moments, other than exchanges, at which killing a service can leave its work half done. They lie around
//! each write to its own files, and wherever it holds accepted work only in memory. This file also lists the writes of
//! a service's first start.

use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::survey_results::{ExchangePoint, FirstStart, Moment};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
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
        let at_files = around_writes(own).concat().into_iter().map(|(nth, at)| (Some(nth), at));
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
    let setup = &events[..events.iter().position(|it| it.kind == SurveyEventKind::TestBegan).unwrap_or(0)];
    let exchanges = Vec::from_iter(setup.iter().filter_map(exchange_in).filter(|it| it.is_decoded));
    let mut start = FirstStart {
        length: setup.last().map_or(Span::ZERO, |it| it.at.since_start()),
        ..FirstStart::default()
    };
    // A database is not the application's own code, and its first start is often not meant to be interrupted.
    let is_database =
        |node| events.iter().filter_map(exchange_in).any(|it| it.is_decoded && it.callee == node);
    for node in storing_nodes(setup).into_iter().filter(|node| !is_database(*node)) {
        let installed = setup.iter().rposition(|it| it.node == node && it.kind == SurveyEventKind::Installed);
        let own = setup[installed.unwrap_or(0)..].iter().filter(|it| it.node == node);
        start.moments.extend(latest_first(around_writes(own)).into_iter().map(|(nth, delay)| Moment {
            driver: 0,
            nodes: vec![node.into()],
            file_operation: Some(nth),
            delay,
        }));
    }
    let is_migration = |it: &Exchange| {
        let verb = String::from_utf8_lossy(words(&it.text).next().unwrap_or_default()).into_owned();
        it.effect == Effect::Write || is_among(&verb, MIGRATION_VERBS)
    };
    let mut repetitions = BTreeMap::<String, usize>::new();
    let mut statements = Vec::new();
    for (position, exchange) in exchanges.iter().enumerate().rev().filter(|(_, it)| is_migration(it)) {
        let name = Vec::from_iter(words(&exchange.text).take(NAME_WORDS)).join(&b' ');
        let text = String::from_utf8_lossy(&name).into_owned();
        let count = repetitions.entry(text.clone()).or_default();
        *count += 1;
        statements.push((EARLY_REPETITIONS < *count, position, text));
    }
    statements.sort_shared_by_key(|(is_repetition, ..)| *is_repetition);
    for (_, position, text) in statements.into_iter().take(STATEMENTS_MAX) {
        let exchange = exchanges[position];
        let is_alike = |it: &&&Exchange| it.caller == exchange.caller && it.has_words("", "", &text);
        start.exchanges.push(ExchangePoint {
            callers: builder.service_of(exchange.caller.into()),
            callees: builder.service_of(exchange.callee.into()),
            nth: exchanges[..=position].iter().filter(is_alike).count() as u32,
            text,
            has_reply: true,
            ..ExchangePoint::default()
        });
    }
    start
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

/// Orders the result of `around_writes`, latest first. The end of the last write comes after all others, because a kill
/// there leaves nothing half done.
fn latest_first([ends, last_end, beginnings]: [Vec<FileOperation>; 3]) -> Vec<FileOperation> {
    ends.into_iter().rev().chain(beginnings.into_iter().rev()).chain(last_end).collect()
}

/// Returns three lists for one node: the ends of all its writes but the last, the end of the last write, and the
/// beginnings of all writes.
fn around_writes<'a>(events: impl Iterator<Item = &'a SurveyEvent>) -> [Vec<FileOperation>; 3] {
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
    // A write without a sync ends where the next one begins, and the last one may have no point after it.
    let mut known = BTreeSet::new();
    let last_end = Vec::from_iter(ends.pop());
    [ends, last_end, beginnings].map(|mut operations| {
        operations.retain(|(nth, _)| *nth <= countdown.count && known.insert(*nth));
        operations
    })
}

/// The middle of each pause between a node's answer to a test's write and the node's own next write.
fn gaps_before_writes(builder: &ScenarioBuilder<'_>, node: NodeId, events: &[&SurveyEvent]) -> Vec<Span> {
    let is_accepted = |it: &&Exchange| {
        it.callee == node
            && it.effect == Effect::Write
            && builder.has_test_commands_at(Target::from(it.caller))
    };
    let answers =
        events.iter().filter_map(|it| exchange_in(it)).filter(is_accepted).filter_map(|it| it.replied);
    let middle = |(answered_at, _)| {
        let write = events.iter().find(|it| it.node == node && answered_at < it.at && is_write(it))?;
        let gap = write.at - answered_at;
        let is_for_request = |it: &Exchange| is_accepted(&it) && (answered_at..=write.at).contains(&it.at);
        let is_deferred = !events.iter().filter_map(|it| exchange_in(it)).any(is_for_request);
        (GAP_MIN <= gap && is_deferred).then(|| (answered_at + gap / 2).since_start())
    };
    answers.filter_map(middle).collect()
}
