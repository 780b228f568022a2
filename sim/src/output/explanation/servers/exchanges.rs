//! Says which request a fault has interrupted, and where: with the exchanges of the same service before and after it.

use super::lines::seconds;
use crate::base::shared_sort::SharedSort;
use crate::base::time::{Span, Time};
use crate::engine::host::position;
use crate::engine::trace::{
    Ending, EventLine, HostFaultEvent, Record, Recording, RecordingExt, TraceEvent, readable,
};
use crate::scenarios::exchange::Exchange;
use crate::scenarios::model::ExchangeFault;
use seaworthy_core::types::NodeId;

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
            "Faults have interrupted {} requests. `shrink` keeps those that matter.",
            all.len()
        )];
    }
    all.into_iter().map(|it| it.note).collect()
}

/// The aimed ones, or else those by chance, in the order of the run. Only an application has any.
pub(crate) fn interruptions(recording: &Recording) -> Vec<Interruption> {
    let (all, names) = (&recording.internal().exchanges[..], &recording.internal().services[..]);
    if names.is_empty() {
        return Vec::new();
    }
    let teller = Teller { all, names };
    let mut found = Vec::from_iter(all.iter().filter_map(|exchange| teller.aimed(exchange)));
    if found.is_empty() {
        found.extend(recording.lines().filter_map(|line| teller.by_chance(&line)));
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
            ExchangeFault::LoseReply => "the request had arrived, and its reply was lost",
            ExchangeFault::KillCaller => {
                "the request had arrived, and the caller was killed before the reply"
            }
            ExchangeFault::DelayReply => "the request had arrived, and its reply was held back",
            ExchangeFault::LoseRequest => "the request was lost",
        };
        Some(self.of_exchange(exchange, at, what))
    }

    /// A fault that has met a service at work, or a link on which a reply was due.
    fn by_chance(&self, line: &EventLine) -> Option<Interruption> {
        let (at, is_open) = (line.at, |it: &&Exchange| is_open(it, line.at));
        let what = match (line.event, &line.record) {
            (Some(TraceEvent::Ended(Ending::PowerLoss)), _) => "lost power",
            (Some(TraceEvent::Ended(Ending::Killed)), _) => "was killed",
            (Some(TraceEvent::Fault(HostFaultEvent::Reset(_))), _) => "lost its connections",
            (_, Some(Record::Paused { .. })) => "was paused",
            (_, Some(Record::Cut { from, to, .. })) => {
                let due =
                    self.all.iter().filter(is_open).rfind(|it| (it.callee, it.caller) == (*from, *to))?;
                return Some(self.of_exchange(due, at, "the request had arrived, and the link was cut"));
            }
            _ => return None,
        };
        let node = line.node?;
        let has_just_called = |it: &Exchange| {
            let mut times = [it.at].into_iter().chain(it.replied.map(|(at, _)| at));
            it.caller == node && times.any(|time| time <= at && at <= time + BUSY)
        };
        let is_busy = self.open_at(node, at).is_some() || self.all.iter().any(has_just_called);
        is_busy.then(|| {
            let (name, place) = (self.name(node), self.place(node, at, None));
            Interruption { at, note: format!("Interrupted at {}: {name} {what}.{place}", seconds(at)) }
        })
    }

    fn of_exchange(&self, exchange: &Exchange, at: Time, what: &str) -> Interruption {
        let (text, place) = (self.text(exchange), self.place(exchange.caller, at, Some(exchange.number)));
        Interruption { at, note: format!("Interrupted at {}: {text}; {what}.{place}", seconds(at)) }
    }

    /// The newest request that a node has not answered at this time.
    fn open_at(&self, node: NodeId, at: Time) -> Option<&Exchange> {
        self.all.iter().rfind(|it| it.callee == node && is_open(it, at))
    }

    /// The sentences about what a node was doing. `own` is the number of the interrupted exchange.
    fn place(&self, node: NodeId, at: Time, own: Option<u64>) -> String {
        let outer = self.open_at(node, at);
        let calls = || self.all.iter().filter(|it| it.caller == node && Some(it.number) != own);
        let is_earlier =
            |it: &&Exchange| it.at <= at && outer.map_or(at <= it.at + NEAR, |outer| outer.at <= it.at);
        let mut before = Vec::from_iter(calls().rev().filter(is_earlier).take(2).map(|it| self.text(it)));
        before.reverse();
        let after = calls().find(|it| at < it.at && it.at <= at + NEAR);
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
        format!(
            "{} → {} {}{reply}",
            self.name(exchange.caller),
            self.name(exchange.callee),
            quoted(&exchange.request, REQUEST_MAX)
        )
    }

    fn name(&self, node: NodeId) -> &str {
        &self.names[position(node)]
    }
}

/// Whether its request has arrived at this time, and has no reply yet.
fn is_open(exchange: &Exchange, at: Time) -> bool {
    let ends =
        [exchange.replied.map(|(at, _)| at), exchange.closed_at, exchange.interruption.map(|(at, _)| at)];
    exchange.at <= at && at <= exchange.at + NEAR && ends.into_iter().flatten().all(|end| at < end)
}
