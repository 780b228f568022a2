//! Lists the exchanges between services that each driver causes.
//!
//! A driver runs twice. The words that both runs have name an exchange, whatever its ids. What the services also exchange while they
//! are idle is left out, unless its reply is longer, as when a poll finds work.

use super::start::start_until;
use crate::base::time::Span;
use crate::scenarios::exchange::{Exchange, words};
use crate::scenarios::scalar::Target;
use crate::scenarios::survey_event::{SurveyEvent, SurveyEventKind};
use crate::scenarios::surveyor::Surveyor;
use crate::search::generators::servers::parts::ServerRun;
use crate::search::generators::servers::parts::survey_results::{ExchangePoint, ReadySuite};
use seaworthy_protocol::test_commands::TestKind;
use std::collections::BTreeSet;
use std::ops::RangeBounds;

/// The most words that name a request.
const WORDS_MAX: usize = 6;

/// Of exchanges with the same words, so many are listed.
const REPETITIONS_MAX: u32 = 2;

/// The most exchanges of one driver.
const POINTS_MAX: usize = 250;

/// `of_start` has the trial of an ordinary suite, which needs no further run.
pub(super) fn list_exchanges(
    run: &ServerRun<'_>,
    surveyor: &Surveyor,
    ready: &ReadySuite,
    of_start: &[SurveyEvent],
) -> Vec<ExchangePoint> {
    let mut points = Vec::new();
    let drivers = ready.drivers.iter().enumerate().filter(|(_, (_, pace))| !pace.packets.is_empty());
    for (driver, (command, pace)) in drivers.filter(|_| run.system.declaration.has_services()) {
        let rest = run.election_timeouts(1);
        let length = pace.length.unwrap_or(rest) + rest;
        let (mut first, mut second) = (ready.end + rest, ready.end + rest + length);
        let (events, idle) = if command.kind == TestKind::Suite {
            let mut starts = of_start.iter().rev().filter(|it| it.kind == SurveyEventKind::TestBegan);
            [second, first] = [(); 2].map(|()| starts.next().map_or(Span::ZERO, |it| it.at.since_start()));
            (of_start.to_vec(), second + pace.length.unwrap_or_default() + rest / 4..ready.end)
        } else {
            let mut scenario = start_until(run, ready.end);
            scenario.timeline.extend([first, second].map(|at| command.start(at, None)));
            scenario.duration = second + length;
            (surveyor.run(&scenario).events, ready.end..first)
        };
        let other = between(&events, first..second);
        // A singleton runs only once.
        let (own, begin) = match command.kind {
            TestKind::SingletonDriver => (other.clone(), first),
            _ => (between(&events, second..), second),
        };
        points.extend(points_of(run, (driver, begin), &own, &other, &between(&events, idle)));
    }
    points
}

/// Those whose request or reply arrives at one of these times. A caller may have waited for its reply since long before.
fn between(events: &[SurveyEvent], times: impl RangeBounds<Span>) -> Vec<&Exchange> {
    let all = events.iter().filter_map(|it| match &it.kind {
        SurveyEventKind::Exchange(exchange) => Some(&**exchange),
        _ => None,
    });
    all.filter(|it| times.contains(&time_of(it))).collect()
}

fn time_of(exchange: &Exchange) -> Span {
    exchange.replied.map_or(exchange.at, |(at, _)| at).since_start()
}

/// `own` and `other` are the exchanges of two runs of a driver, and `idle` those of a time without any.
fn points_of(
    run: &ServerRun<'_>,
    (driver, begin): (usize, Span),
    own: &[&Exchange],
    other: &[&Exchange],
    idle: &[&Exchange],
) -> Vec<ExchangePoint> {
    let known =
        BTreeSet::from_iter(other.iter().flat_map(|it| words(&it.request).chain(words(&it.previous))));
    // A single letter is often a byte of a length, and a digit is part of an id or a time.
    let name = |data: &[u8]| {
        let is_stable =
            |word: &&[u8]| 1 < word.len() && !word.iter().any(u8::is_ascii_digit) && known.contains(word);
        Vec::from_iter(words(data).filter(is_stable).take(WORDS_MAX).map(String::from_utf8_lossy)).join(" ")
    };
    let reply_bytes = |it: &Exchange| it.replied.map_or(0, |(_, bytes)| bytes as u32);
    let mut points = Vec::new();
    for (position, exchange) in own.iter().enumerate() {
        let [callers, callees] =
            [exchange.caller, exchange.callee].map(|node| run.service_of(Target::from(node)));
        // What a connection of a pool has carried before the driver began is chance.
        let follows_own = own[..position].iter().any(|it| it.request == exchange.previous);
        let (request, previous) =
            (name(&exchange.request), name(if follows_own { &exchange.previous } else { &[] }));
        let is_alike = |it: &&&Exchange| {
            callers.contains(&it.caller.into())
                && callees.contains(&it.callee.into())
                && it.has_words(&request, &previous)
        };
        // Without words, as with TLS, only their order tells exchanges apart.
        let of_idle =
            idle.iter().filter(is_alike).map(|it| reply_bytes(it)).max().filter(|_| !request.is_empty());
        let min_reply_bytes = of_idle.map(|bytes| bytes + 1);
        let is_long = |it: &Exchange| min_reply_bytes.unwrap_or(0) <= reply_bytes(it);
        let nth = own[..=position].iter().filter(is_alike).filter(|it| is_long(it)).count() as u32;
        let is_same = |it: &&ExchangePoint| {
            (&it.callers, &it.callees, &it.request, &it.previous) == (&callers, &callees, &request, &previous)
        };
        if is_long(exchange)
            && (request.is_empty() || (points.iter().filter(is_same).count() as u32) < REPETITIONS_MAX)
        {
            let (has_reply, delay) = (exchange.replied.is_some(), time_of(exchange) - begin);
            points.push(ExchangePoint {
                driver,
                callers,
                callees,
                request,
                previous,
                min_reply_bytes,
                nth,
                has_reply,
                delay,
            });
        }
        if POINTS_MAX <= points.len() {
            break;
        }
    }
    points
}
