//! Says which request a fault has interrupted, and where: with the exchanges of the same service before and after it.

use super::lines::seconds;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::shared_sort::SharedSort;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::trace::{Ending, HostFaultEvent, Record, Recording, TraceEvent, TraceLine};
use seaworthy_engine::scenarios::exchange::{Effect, Exchange, words};
use seaworthy_engine::scenarios::model::ExchangeFault;
use seaworthy_servers::readable;

/// Of more interruptions, the report tells only the one that control runs point to.
pub(crate) const TOLD_INTERRUPTIONS_MAX: usize = 2;

/// The most characters of a request and of a reply.
const REQUEST_MAX: usize = 120;
const REPLY_MAX: usize = 40;

/// An exchange that is further away belongs to other work.
const NEAR: Span = Span::seconds(40);

/// A service counts as busy for so long after it has sent a request or got a reply.
const BUSY: Span = Span::millis(100);

/// A fault that has met a service at work.
pub(crate) struct Interruption {
    pub(crate) at: Time,
    pub(crate) note: String,
}

impl Interruption {
    pub(crate) fn time_text(&self) -> String {
        seconds(self.at)
    }
}

pub(super) fn notes(recording: &Recording) -> Vec<String> {
    let all = interruptions(recording);
    if TOLD_INTERRUPTIONS_MAX < all.len() {
        return vec![format!(
            "Faults interrupted {} requests. `shrink` keeps only the ones that matter.",
            all.len()
        )];
    }
    all.into_iter().map(|it| it.note).collect()
}

/// The aimed ones, or else those by chance, in the order of the run. Only an application has any.
pub(crate) fn interruptions(recording: &Recording) -> Vec<Interruption> {
    let all = &recording.exchanges[..];
    let names = &recording.services[..];
    if names.is_empty() {
        return Vec::new();
    }
    let teller = Teller { all, names };
    let mut found = Vec::from_iter(all.iter().filter_map(|exchange| teller.aimed(exchange)));
    if found.is_empty() {
        found.extend(recording.trace.iter().filter_map(|line| teller.by_chance(line)));
    }
    found.sort_shared_by_key(|it| it.at);
    // One fault can end several services, or cut several links.
    found.dedup_by(|later, first| {
        let is_same_fault = later.at == first.at;
        if is_same_fault {
            first.note = format!("{} {}", first.note, later.note);
        }
        is_same_fault
    });
    found
}

struct Teller<'a> {
    all: &'a [Exchange],
    names: &'a [String],
}

impl Teller<'_> {
    fn aimed(&self, exchange: &Exchange) -> Option<Interruption> {
        let (at, fault) = exchange.interruption?;
        let what = match fault {
            ExchangeFault::LoseReply => "the request arrived, but its reply was lost",
            ExchangeFault::KillCaller => "the request arrived, but the caller was killed before the reply",
            ExchangeFault::DelayReply => "the request arrived, but its reply was delayed",
            ExchangeFault::LoseRequest => "the request was lost",
        };
        Some(self.of_exchange(exchange, at, what))
    }

    /// A fault that has met a service at work, or a link on which a reply was due.
    fn by_chance(&self, line: &TraceLine) -> Option<Interruption> {
        let (at, is_open) = (line.at, |it: &&Exchange| is_open(it, line.at));
        let what = match (line.event(), &line.record) {
            (Some(TraceEvent::Ended(Ending::PowerLoss)), _) => "lost power",
            (Some(TraceEvent::Ended(Ending::Killed)), _) => "was killed",
            (Some(TraceEvent::Fault(HostFaultEvent::Reset(_))), _) => "lost its connections",
            (_, Some(Record::Paused { .. })) => "was paused",
            (_, Some(Record::Cut { from, to, .. })) => {
                let due =
                    self.all.iter().filter(is_open).rfind(|it| (it.callee, it.caller) == (*from, *to))?;
                return Some(self.of_exchange(due, at, "the request arrived, and then the link was cut"));
            }
            _ => return None,
        };
        let node = line.node?;
        let has_just_called = |it: &Exchange| {
            let mut times = [it.at].into_iter().chain(it.replied.map(|(at, _)| at));
            it.caller == node && times.any(|time| time <= at && at <= time + BUSY)
        };
        let is_busy = self.handled_at(node, at).is_some() || self.all.iter().any(has_just_called);
        is_busy.then(|| {
            let (name, place) = (self.name(node), self.place(node, at, None));
            Interruption { at, note: format!("Interrupted at {}: {name} {what}.{place}", seconds(at)) }
        })
    }

    fn of_exchange(&self, exchange: &Exchange, at: Time, what: &str) -> Interruption {
        let (text, place) = (self.text(exchange), self.place(exchange.caller, at, Some(exchange)));
        Interruption { at, note: format!("Interrupted at {}: {text}; {what}.{place}", seconds(at)) }
    }

    fn cause_of(&self, exchange: &Exchange) -> Option<&Exchange> {
        let number = exchange.cause.as_ref()?.exchange;
        Some(&self.all[self.all.binary_search_by_key(&number, |it| it.number).ok()?])
    }

    /// Among the requests that a node has not answered at this time, the one for which it has last made a call, or else the newest.
    fn handled_at(&self, node: NodeId, at: Time) -> Option<&Exchange> {
        let calls = self.all.iter().rev().filter(|it| it.caller == node && it.at <= at);
        let mut causes = calls.take_while(|it| at <= it.at + NEAR).filter_map(|it| self.cause_of(it));
        causes
            .find(|it| is_open(it, at))
            .or_else(|| self.all.iter().rfind(|it| it.callee == node && is_open(it, at)))
    }

    /// The sentences about what a node was doing. `own` is the interrupted exchange.
    fn place(&self, node: NodeId, at: Time, own: Option<&Exchange>) -> String {
        let outer = own.map_or_else(|| self.handled_at(node, at), |own| self.cause_of(own));
        let is_other = |it: &&Exchange| it.caller == node && own.is_none_or(|own| own.number != it.number);
        let calls = || self.all.iter().filter(is_other).filter(|it| it.effect != Effect::Preparation);
        let is_for_outer =
            |it: &&Exchange| it.cause.as_ref().map(|it| it.exchange) == outer.map(|it| it.number);
        let is_earlier = |it: &&Exchange| it.at <= at && (outer.is_some() || at <= it.at + NEAR);
        let earlier = calls().rev().filter(is_earlier).filter(is_for_outer);
        let mut before = Vec::from_iter(earlier.take(2).map(|it| self.text(it)));
        before.reverse();
        // If the request makes no further call, the next one may belong to a retry or to the service's recovery.
        let later = || calls().filter(|it| at < it.at && it.at <= at + NEAR);
        let after = later().find(is_for_outer).or_else(|| later().next());
        let sentences = [
            outer.map(|it| format!(" {} was handling {}.", self.name(node), self.text(it))),
            (!before.is_empty()).then(|| format!(" Before: {}.", before.join("; "))),
            after.map(|it| format!(" After, at {}: {}.", seconds(it.at), self.text(it))),
        ];
        sentences.into_iter().flatten().collect()
    }

    /// `api → db "INSERT INTO orders" (reply "INSERT 0 1")`
    fn text(&self, exchange: &Exchange) -> String {
        let quoted = |data: &[u8], most| match readable(data, most) {
            text if text.is_empty() => "without text".to_owned(),
            text => format!("\"{text}\""),
        };
        let reply = exchange
            .replied
            .map_or_else(String::new, |_| format!(" (reply {})", quoted(&exchange.reply, REPLY_MAX)));
        // The bytes that execute a prepared statement do not say which one it is.
        let request = if exchange.is_decoded && !shows_statement(exchange) {
            &exchange.text
        } else {
            &exchange.request
        };
        format!(
            "{} → {} {}{reply}",
            self.name(exchange.caller),
            self.name(exchange.callee),
            quoted(request, REQUEST_MAX)
        )
    }

    fn name(&self, node: NodeId) -> &str {
        &self.names[position(node)]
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
