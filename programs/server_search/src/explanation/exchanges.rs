//! Finds the request that a fault interrupted, and describes exchanges between services in words.

use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::trace::{Record, Recording, TraceLine};
use seaworthy_engine::scenarios::exchange::{Effect, Exchange, words};
use seaworthy_server_run::readable;

/// The most characters of a call together with its reply, and of the reply.
const CALL_MAX: usize = 82;
const REPLY_MAX: usize = 24;

/// Long names of services leave at least this many characters for a request.
const REQUEST_MIN: usize = 30;

/// An exchange that began longer ago than this belongs to other work.
const NEAR: Span = Span::seconds(40);

/// A service counts as busy for this long after it has sent a request or received a reply.
const BUSY: Span = Span::millis(100);

/// Background calls within this time before or after a fault count as one piece of work.
const BACKGROUND_WORK: Span = Span::seconds(2);

/// The exchanges of an application. Any other system has none.
pub(super) struct Exchanges<'a> {
    pub(super) all: &'a [Exchange],
    names: &'a [String],
}

/// What a service was doing when a fault hit it.
#[derive(Clone, Copy)]
pub(super) struct Work<'a> {
    pub(super) node: NodeId,
    /// The request that it was handling. `None` for background work.
    pub(super) request: Option<&'a Exchange>,
    /// The service's own call that the fault hit.
    pub(super) call: Option<&'a Exchange>,
}

impl<'a> Exchanges<'a> {
    pub(super) fn of(recording: &'a Recording) -> Self {
        let all = if recording.services.is_empty() { &[] } else { &recording.exchanges[..] };
        Self { all, names: &recording.services }
    }

    /// The work that a fault interrupted. `lines` are the fault's lines, which all have the time `at`.
    pub(super) fn interrupted_work(&self, at: Time, lines: &[&TraceLine]) -> Option<Work<'a>> {
        match self.all.iter().find(|call| call.interruption.is_some_and(|(time, _)| time == at)) {
            Some(interrupted) => Some(self.work_of(interrupted)),
            None => lines.iter().find_map(|line| self.hit_by_chance(line)),
        }
    }

    /// For a fault that was not aimed at an exchange, finds the work of the service that it hit, or the call whose
    /// reply was due on a link that it cut.
    fn hit_by_chance(&self, line: &TraceLine) -> Option<Work<'a>> {
        let at = line.at;
        let node = line.node?;
        if let Some(Record::Cut { from, to, .. }) = line.record {
            let due = self.all.iter().rfind(|it| (it.callee, it.caller) == (from, to) && is_open(it, at));
            return due.map(|call| self.work_of(call));
        }
        let own_calls = || self.all.iter().rev().filter(|call| call.caller == node && call.at <= at);

        // The service has made calls for a request that it has not answered yet.
        let recent_calls = own_calls().take_while(|call| at <= call.at + NEAR);
        let mut causes = recent_calls.filter_map(|call| self.cause_of(call));
        if let Some(request) = causes.find(|request| is_open(request, at)) {
            return Some(Work { node, request: Some(request), call: None });
        }

        // The service owes a reply. If that call serves another request, the interrupted work is the caller's.
        if let Some(open) = self.all.iter().rfind(|exchange| exchange.callee == node && is_open(exchange, at))
        {
            return Some(if open.cause.is_some() {
                self.work_of(open)
            } else {
                Work { node, request: Some(open), call: None }
            });
        }

        // The service has just sent a request or received a reply.
        let is_recent = |time: Time| time <= at && at <= time + BUSY;
        let last = own_calls()
            .find(|call| is_recent(call.at) || call.replied.is_some_and(|(time, _)| is_recent(time)))?;
        Some(Work { call: None, ..self.work_of(last) })
    }

    fn work_of(&self, call: &'a Exchange) -> Work<'a> {
        Work { node: call.caller, request: self.cause_of(call), call: Some(call) }
    }

    fn cause_of(&self, exchange: &Exchange) -> Option<&'a Exchange> {
        let number = exchange.cause.as_ref()?.exchange;
        Some(&self.all[self.all.binary_search_by_key(&number, |it| it.number).ok()?])
    }

    /// The calls that belong to `work`, except those that only prepare a statement. Background work is limited to the
    /// time around `at`.
    pub(super) fn calls_of(&self, work: Work<'_>, at: Time) -> Vec<&'a Exchange> {
        let belongs = |it: &&Exchange| match (work.request, &it.cause) {
            (Some(request), Some(cause)) => cause.exchange == request.number,
            (None, None) => at <= it.at + BACKGROUND_WORK && it.at <= at + BACKGROUND_WORK,
            _ => false,
        };
        let calls = self.all.iter().filter(|it| it.caller == work.node && it.effect != Effect::Preparation);
        calls.filter(belongs).collect()
    }

    /// Describes a call, such as `api → db  INSERT INTO orders VALUES (7) ⇨ INSERT 0 1`.
    pub(super) fn call_text(&self, call: &Exchange) -> String {
        let way = format!("{} → {}  ", self.name(call.caller), self.name(call.callee));
        let reply = match readable(&call.reply, REPLY_MAX) {
            text if text.is_empty() => text,
            text => format!(" ⇨ {text}"),
        };
        let room = CALL_MAX.saturating_sub(way.chars().count() + reply.chars().count());
        format!("{way}{}{reply}", request_text(call, room))
    }

    /// Describes the arrival of a request, such as `api handles POST /orders`.
    pub(super) fn arrival_text(&self, request: &Exchange) -> String {
        let start = format!("{} handles ", self.name(request.callee));
        format!("{start}{}", request_text(request, CALL_MAX.saturating_sub(start.chars().count())))
    }

    /// Describes the answer to a request, such as `api answers 409 Conflict`.
    pub(super) fn answer_text(&self, request: &Exchange) -> String {
        let start = format!("{} answers ", self.name(request.callee));
        format!("{start}{}", readable(&request.reply, CALL_MAX.saturating_sub(start.chars().count())))
    }

    pub(super) fn name(&self, node: NodeId) -> &str {
        &self.names[position(node)]
    }
}

fn request_text(exchange: &Exchange, room: usize) -> String {
    // The bytes that execute a prepared statement do not say which one it is, and long headers push out a body.
    let has_better_text = match exchange.is_decoded {
        true => !shows_statement(exchange),
        false => exchange.request.len() < exchange.text.len(),
    };
    let data = if has_better_text { &exchange.text } else { &exchange.request };
    match readable(data, room.max(REQUEST_MIN)) {
        text if text.is_empty() => "a request without text".to_owned(),
        text => text,
    }
}

fn shows_statement(exchange: &Exchange) -> bool {
    let mut beginning = words(&exchange.text).take(2);
    beginning.all(|word| words(&exchange.request).any(|it| it.eq_ignore_ascii_case(word)))
}

/// Whether the exchange's request had arrived shortly before `at`, and was still waiting for its reply.
fn is_open(exchange: &Exchange, at: Time) -> bool {
    let ends =
        [exchange.replied.map(|(at, _)| at), exchange.closed_at, exchange.interruption.map(|(at, _)| at)];
    exchange.at <= at && at <= exchange.at + NEAR && ends.into_iter().flatten().all(|end| at < end)
}
