//! Says which request a fault has interrupted, and where: with the exchanges of the same service before and after it.

use super::lines::seconds;
use crate::base::time::{Span, Time};
use crate::engine::host::position;
use crate::engine::trace::{
    Ending, EventLine, HostFaultEvent, Recording, RecordingExt, TraceEvent, readable,
};
use crate::scenarios::exchange::Exchange;
use crate::scenarios::model::ExchangeFault;
use seaworthy_core::types::NodeId;

/// The last so many interruptions are told.
const INTERRUPTIONS_MAX: usize = 6;

/// The most characters of a request and of a reply.
const REQUEST_MAX: usize = 120;
const REPLY_MAX: usize = 40;

/// An exchange that is further away belongs to other work.
const NEAR: Span = Span::seconds(40);

/// One note for each interruption, in the order of the run.
pub(super) fn notes(recording: &Recording, trace: &[EventLine]) -> Vec<String> {
    let (all, names) = (&recording.internal().exchanges[..], &recording.internal().services[..]);
    if names.is_empty() {
        return Vec::new();
    }
    let teller = Teller { all, names };
    let mut notes = Vec::from_iter(all.iter().filter_map(|exchange| teller.aimed(exchange)));
    if notes.is_empty() {
        notes.extend(trace.iter().filter_map(|line| teller.by_chance(line)));
    }
    notes.split_off(notes.len().saturating_sub(INTERRUPTIONS_MAX))
}

struct Teller<'a> {
    all: &'a [Exchange],
    names: &'a [String],
}

impl Teller<'_> {
    fn aimed(&self, exchange: &Exchange) -> Option<String> {
        let (at, fault) = exchange.interruption?;
        let what = match fault {
            ExchangeFault::LoseReply => "the request had arrived, and its reply was lost",
            ExchangeFault::KillCaller => {
                "the request had arrived, and the caller was killed before the reply"
            }
            ExchangeFault::DelayReply => "the request had arrived, and its reply was held back",
            ExchangeFault::LoseRequest => "the request was lost",
        };
        let place = self.place(exchange.caller, at, Some(exchange.number));
        Some(format!("Interrupted at {}: {}; {what}.{place}", seconds(at), self.text(exchange)))
    }

    /// A fault that has met a service while that had not answered a request.
    fn by_chance(&self, line: &EventLine) -> Option<String> {
        let what = match line.event? {
            TraceEvent::Ended(Ending::PowerLoss) => "lost power",
            TraceEvent::Ended(Ending::Killed) => "was killed",
            TraceEvent::Fault(HostFaultEvent::Reset(_)) => "lost its connections",
            _ => return None,
        };
        let (node, at) = (line.node?, line.at);
        self.open_at(node, at)?;
        Some(format!(
            "Interrupted at {}: {} {what}.{}",
            seconds(at),
            self.name(node),
            self.place(node, at, None)
        ))
    }

    /// The newest request that a node has not answered at this time.
    fn open_at(&self, node: NodeId, at: Time) -> Option<&Exchange> {
        let is_open = |it: &&Exchange| {
            let ends = [it.replied.map(|(at, _)| at), it.closed_at, it.interruption.map(|(at, _)| at)];
            it.callee == node
                && it.at <= at
                && at <= it.at + NEAR
                && ends.into_iter().flatten().all(|end| at < end)
        };
        self.all.iter().rfind(is_open)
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
