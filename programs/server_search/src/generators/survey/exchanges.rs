//! Lists the exchanges between services that each driver causes.
//!
//! A driver runs twice, and an exchange is named by the words that both runs have in common, which leaves out its ids.
//! Exchanges that also happen while the services are idle are listed separately, as polls. A poll also counts for the
//! driver if its reply is longer than usual, as when it finds work.

use super::exchange_names::{Name, Names};
use super::moments::moments_of_driver;
use super::start::start_until;
use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::survey_results::{ExchangePoint, ReadySuite, Urgency};
use crate::scenarios::suite::TestCommand;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::exchange::{Effect, Exchange, REPETITIONS_MAX, words};
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_engine::scenarios::survey_event::{SurveyEvent, SurveyEventKind};
use seaworthy_search::scenarios::surveyor::Surveyor;
use seaworthy_shared_types::TestKind;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Range, RangeBounds};

/// If a driver repeats a request, the calls of this many of the repetitions are listed.
const REQUESTS_MAX: usize = 2;

/// The most exchanges of one driver. Writes are kept first.
const POINTS_MAX: usize = 250;

/// A worker counts as idle once it has done nothing new for this many election timeouts.
const QUIET_TIMEOUTS: u64 = 10;

/// The survey follows a worker for at most this many election timeouts after a driver, and after the suite.
const FOLLOWED_TIMEOUTS: u64 = 160;
const SUITE_WORKER_TIMEOUTS: u64 = 30;

/// A write counts as common if this many kinds of requests make it.
const KINDS_OF_COMMON_WRITE: usize = 3;

/// What the services have exchanged around two runs of a driver.
struct Watch {
    events: Vec<SurveyEvent>,
    /// The run whose exchanges are listed, and the other one. Each includes the work that follows it.
    own: Range<Span>,
    other: Range<Span>,
    /// A time without any driver.
    idle: Range<Span>,
}

/// Fills in the exchanges, the polls and the moments of `ready`. `start_events` includes the trial run of an ordinary
/// suite.
pub(super) fn list_exchanges(
    builder: &ScenarioBuilder<'_>,
    surveyor: &Surveyor,
    ready: &mut ReadySuite,
    start_events: &[SurveyEvent],
) {
    if !builder.system.declaration.has_services() {
        return;
    }
    for (driver, (command, pace)) in ready.drivers.iter().enumerate() {
        if pace.packets.is_empty() {
            continue;
        }
        let length = pace.length.unwrap_or(builder.election_timeouts(1));
        let watch = match command.kind {
            TestKind::Suite => watch_suite(builder, surveyor, ready.end, start_events),
            _ => watch_driver(builder, surveyor, ready.end, command, length),
        };
        let (mut points, repetitions) = points_of(builder, driver, &watch);
        ready.unlisted_exchanges += repetitions + points.len().saturating_sub(POINTS_MAX);
        points.sort_shared_by_key(|point| point.urgency);
        points.truncate(POINTS_MAX);
        ready.exchanges.extend(points);
        if ready.polls.is_empty() {
            ready.polls = polls_of(builder, driver, &watch);
        }
        ready.moments.extend(moments_of_driver(builder, driver, &watch.events, &watch.own));
    }
}

/// Runs a driver twice, with longer and longer pauses, until the services are idle at the end of a pause.
fn watch_driver(
    builder: &ScenarioBuilder<'_>,
    surveyor: &Surveyor,
    begin: Span,
    command: &TestCommand,
    length: Span,
) -> Watch {
    let quiet = builder.election_timeouts(QUIET_TIMEOUTS);
    let mut pause = builder.election_timeouts(1);
    loop {
        let first = begin + pause;
        let second = first + length + pause;
        let end = second + length + pause;
        let mut scenario = start_until(builder, begin);
        scenario.timeline.extend([first, second].map(|at| command.start(at, None)));
        scenario.duration = end + quiet;
        // A singleton runs only once.
        let own = if command.kind == TestKind::SingletonDriver { first..end } else { second..end };
        let watch =
            Watch { events: surveyor.run(&scenario).events, own, other: first..second, idle: begin..first };
        let before_driver = between(&watch.events, watch.idle.clone());
        let after_pause = between(&watch.events, end..);
        if !is_busy(&before_driver, &after_pause) || builder.election_timeouts(FOLLOWED_TIMEOUTS) <= pause {
            return watch;
        }
        pause = quiet.max(pause * 4).min(builder.election_timeouts(FOLLOWED_TIMEOUTS));
    }
}

/// Observes the services after the suite, which the start has already run twice. If they still make exchanges that they
/// did not make before the suite, this waits longer, and treats whatever remains as idle work.
fn watch_suite(
    builder: &ScenarioBuilder<'_>,
    surveyor: &Surveyor,
    begin: Span,
    start_events: &[SurveyEvent],
) -> Watch {
    let mut starts = start_events.iter().rev().filter(|it| it.kind == SurveyEventKind::TestBegan);
    let mut previous_start = || starts.next().map_or(Span::ZERO, |it| it.at.since_start());
    let second = previous_start();
    let first = previous_start();
    let watch_for = |busy_timeouts: u64, idle_timeouts: u64| {
        let end = begin + builder.election_timeouts(busy_timeouts);
        let quiet = builder.election_timeouts(idle_timeouts);
        let mut scenario = start_until(builder, begin);
        scenario.duration = end + quiet;
        let events = surveyor.run(&scenario).events;
        Watch { events, own: second..end, other: first..second, idle: end..end + quiet }
    };
    let watch = watch_for(1, QUIET_TIMEOUTS);
    let before_suite = between(&watch.events, ..first);
    let after_suite = between(&watch.events, watch.idle.clone());
    if is_busy(&before_suite, &after_suite) {
        watch_for(SUITE_WORKER_TIMEOUTS, SUITE_WORKER_TIMEOUTS)
    } else {
        watch
    }
}

/// Whether the `later` exchanges include one that the services do not make while they are `idle`.
fn is_busy(idle: &[&Exchange], later: &[&Exchange]) -> bool {
    // Exchanges are compared without the words that only one of them contains, which are probably random ids.
    let mut counts = BTreeMap::<&[u8], u32>::new();
    for word in idle.iter().chain(later).flat_map(|exchange| names_in(exchange)) {
        *counts.entry(word).or_default() += 1;
    }
    let form = |exchange: &Exchange| {
        let names = names_in(exchange).into_iter().filter(|word| 1 < counts[word]);
        (exchange.callee, Vec::from_iter(names.map(<[u8]>::to_vec)))
    };
    let usual = BTreeSet::from_iter(idle.iter().map(|it| form(it)));
    later.iter().any(|exchange| !usual.contains(&form(exchange)))
}

/// The words without digits in a request that is text.
fn names_in(exchange: &Exchange) -> BTreeSet<&[u8]> {
    let is_text = str::from_utf8(&exchange.text).is_ok();
    let is_name = |word: &&[u8]| is_text && 1 < word.len() && !word.iter().any(u8::is_ascii_digit);
    words(&exchange.text).filter(is_name).collect()
}

/// The exchanges whose request or reply arrives at one of these times. A caller may have waited for its reply since long before.
///
/// A step that only prepares a statement is left out, because the step that executes the statement stands for both.
fn between(events: &[SurveyEvent], times: impl RangeBounds<Span>) -> Vec<&Exchange> {
    let all = events.iter().filter_map(|it| match &it.kind {
        SurveyEventKind::Exchange(exchange) => Some(&**exchange),
        _ => None,
    });
    all.filter(|it| it.effect != Effect::Preparation && times.contains(&time_of(it))).collect()
}

fn time_of(exchange: &Exchange) -> Span {
    exchange.replied.map_or(exchange.at, |(at, _)| at).since_start()
}

/// Returns the points of a driver, and the number of repetitions that were left out.
fn points_of(builder: &ScenarioBuilder<'_>, driver: usize, watch: &Watch) -> (Vec<ExchangePoint>, usize) {
    let [own, other, idle] =
        [&watch.own, &watch.other, &watch.idle].map(|times| between(&watch.events, times.clone()));
    let names = Names::new(&own, &other, &idle);
    let mut listed = Vec::<(&Exchange, ExchangePoint)>::new();
    let mut unlisted = 0;
    for (position, exchange) in own.iter().enumerate() {
        let [callers, callees] =
            [exchange.caller, exchange.callee].map(|node| builder.service_of(Target::from(node)));
        let earlier = &own[..position];
        let later = &own[position + 1..];
        let has_same_services = |other: &Exchange| {
            callers.contains(&other.caller.into()) && callees.contains(&other.callee.into())
        };
        // What a pooled connection carried before the driver began is a coincidence, so it can't be part of a name.
        let follows_own = earlier.iter().any(|other| other.request == exchange.previous);
        let name = names.of(exchange, if follows_own { &exchange.previous } else { &[] }, has_same_services);
        let is_alike = |other: &Exchange| has_same_services(other) && name.matches(other);

        // A call that is also made while idle is a poll, and counts only with a reply that is longer than all idle ones.
        // That doesn't apply without words, as with TLS, where only their order tells exchanges apart.
        let longest_idle_reply =
            idle.iter().filter(|other| is_alike(other)).map(|other| reply_bytes(other)).max();
        let min_reply_bytes = if name.is_empty() { None } else { longest_idle_reply.map(|bytes| bytes + 1) };
        let has_long_reply = |other: &Exchange| min_reply_bytes.unwrap_or(0) <= reply_bytes(other);
        if !has_long_reply(exchange) {
            continue;
        }
        let nth =
            own[..=position].iter().filter(|other| is_alike(other) && has_long_reply(other)).count() as u32;
        let depth = listed
            .iter()
            .filter(|(other, point)| point.urgency == Urgency::Write && kind_of(other) == kind_of(exchange))
            .count();
        let Name { request, previous, text } = name;
        let mut point = ExchangePoint {
            driver,
            callers,
            callees,
            request,
            previous,
            text,
            min_reply_bytes,
            nth,
            has_reply: exchange.replied.is_some(),
            is_background_work: exchange.cause.is_none(),
            delay: time_of(exchange) - watch.own.start,
            urgency: urgency_of(exchange, &own),
            follows_write: earlier.iter().any(|other| is_write_for_same_request(other, exchange)),
            precedes_write: later.iter().any(|other| is_write_for_same_request(other, exchange)),
            depth,
        };
        match novelty(builder, exchange, &point, &listed) {
            Novelty::New => listed.push((exchange, point)),
            Novelty::Repeated => {
                point.urgency = Urgency::Other;
                listed.push((exchange, point));
            }
            Novelty::TooOften => unlisted += 1,
        }
    }
    (listed.into_iter().map(|(_, point)| point).collect(), unlisted)
}

fn reply_bytes(exchange: &Exchange) -> u32 {
    exchange.replied.map_or(0, |(_, bytes)| bytes as u32)
}

/// One point for each call that the services still make once the work of a driver is done.
fn polls_of(builder: &ScenarioBuilder<'_>, driver: usize, watch: &Watch) -> Vec<ExchangePoint> {
    let mut idle = between(&watch.events, watch.own.end..);
    idle.retain(|it| it.replied.is_some() && !builder.has_test_commands_at(it.caller.into()));
    let names = Names::new(&idle, &between(&watch.events, ..watch.own.end), &[]);
    let mut polls = Vec::<(ExchangePoint, Vec<Span>)>::new();
    for exchange in &idle {
        let is_rival = |it: &Exchange| (it.caller, it.callee) == (exchange.caller, exchange.callee);
        let Name { request, previous, text } = names.of(exchange, &[], is_rival);
        let point = ExchangePoint {
            driver,
            callers: builder.service_of(exchange.caller.into()),
            callees: builder.service_of(exchange.callee.into()),
            request,
            previous,
            text,
            nth: 1,
            has_reply: true,
            is_background_work: true,
            urgency: Urgency::Other,
            ..ExchangePoint::default()
        };
        match polls.iter_mut().find(|(known, _)| known.is_same_call(&point)) {
            Some((_, times)) => times.push(time_of(exchange)),
            None => polls.push((point, vec![time_of(exchange)])),
        }
    }
    let with_interval = |(point, times): (ExchangePoint, Vec<Span>)| {
        let longest = times.array_windows().map(|[one, next]| *next - *one).max();
        ExchangePoint { delay: longest.unwrap_or(builder.election_timeouts(QUIET_TIMEOUTS)), ..point }
    };
    polls.into_iter().map(with_interval).collect()
}

/// Whether an exchange is worth listing, given the similar ones that are already listed.
enum Novelty {
    New,
    Repeated,
    TooOften,
}

/// Compares an exchange with the listed ones that have the same words and serve the same kind of request.
fn novelty(
    builder: &ScenarioBuilder<'_>,
    exchange: &Exchange,
    point: &ExchangePoint,
    listed: &[(&Exchange, ExchangePoint)],
) -> Novelty {
    if point.request.is_empty() && point.text.is_empty() {
        return Novelty::New;
    }
    let similar = listed.iter().filter(|(other, other_point)| {
        other_point.is_same_call(point) && kind_of(other) == kind_of(exchange)
    });
    let own_cause = cause_of(exchange);
    let causes = Vec::from_iter(similar.map(|(other, _)| cause_of(other)));
    // How often this very request has already made the call, and how many other requests have made it.
    let calls = causes.iter().filter(|cause| **cause == own_cause).count();
    let other_requests = BTreeSet::from_iter(causes.iter().filter(|cause| **cause != own_cause)).len();
    // A test's own requests have no cause, and each is a repetition of the first.
    let calls_max =
        if builder.has_test_commands_at(point.callers[0]) { REQUESTS_MAX } else { REPETITIONS_MAX as usize };
    if REQUESTS_MAX <= other_requests || calls_max <= calls {
        Novelty::TooOften
    } else if 0 < other_requests || 2 <= calls {
        Novelty::Repeated
    } else {
        Novelty::New
    }
}

/// Decides how early to interrupt an exchange. `all` are the exchanges of the driver's run.
fn urgency_of(exchange: &Exchange, all: &[&Exchange]) -> Urgency {
    match exchange.effect {
        Effect::Write => {
            let same = all.iter().filter(|it| it.callee == exchange.callee && it.text == exchange.text);
            let kinds = BTreeSet::from_iter(same.filter_map(|it| kind_of(it)));
            if kinds.len() < KINDS_OF_COMMON_WRITE { Urgency::Write } else { Urgency::CommonWrite }
        }
        Effect::Unknown => Urgency::Unknown,
        Effect::Preparation | Effect::Read | Effect::Uncommitted => Urgency::Other,
    }
}

fn is_write_for_same_request(other: &Exchange, exchange: &Exchange) -> bool {
    other.effect == Effect::Write && other.cause.is_some() && cause_of(other) == cause_of(exchange)
}

/// The id of the request that the caller is handling when it makes this exchange.
fn cause_of(exchange: &Exchange) -> Option<u64> {
    exchange.cause.as_ref().map(|cause| cause.exchange)
}

/// The kind of request for which the caller makes this exchange.
fn kind_of(exchange: &Exchange) -> Option<&str> {
    exchange.cause.as_ref()?.kind.as_deref()
}
