//! Follows the requests that the services of an application handle, and the writes that each request makes.
//!
//! It watches the programs rather than the network, so it also knows the outcome of a write whose reply was lost. It never changes
//! a run.

mod attribution;
mod link;
pub(crate) mod half_done;
mod protocols;

#[cfg(test)]
mod tests;

use attribution::Step;
use link::Link;
pub(crate) use link::Party;
use protocols::plain_text::Answer;
pub(crate) use protocols::wording;
use protocols::{Change, Decoded, Outcome};
use seaworthy_engine::base::short_text::printable;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::{ExchangeCounts, ExchangeKind};
use seaworthy_engine::engine::trace::FingerprintHasher;
use seaworthy_engine::scenarios::exchange::{Cause, Effect, Exchange, REPETITIONS_MAX};
use seaworthy_terms::HostId;
use seaworthy_wire::host::HostEvent;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// The most characters in the name of an exchange.
const NAME_MAX: usize = 200;

#[derive(Debug, Default)]
pub(crate) struct Requests {
    /// By the number of their connection.
    links: BTreeMap<usize, Link>,
    /// The connection of each stream that a program has opened or accepted.
    streams: BTreeMap<(HostId, u64), usize>,
    /// In the order in which the services received them.
    requests: Vec<Request>,
    /// The positions of those that may still get an answer.
    open: Vec<usize>,
    /// In the order in which they were sent.
    writes: Vec<Write>,
    step: Step,
    /// The labels of the calls that each host has made for no request.
    background_calls: BTreeSet<(HostId, String)>,
    /// How many test commands have started while no other was running. A client retries only within one such round.
    round: u64,
    /// How many writes the run had seen when its first test command started.
    writes_of_setup: Option<usize>,
    pub(crate) counts: ExchangeCounts,
}

/// A request that a service has received.
#[derive(Debug)]
struct Request {
    host: HostId,
    service: Rc<str>,
    /// The connection on which it came.
    link: usize,
    /// The number of its [`Exchange`]. `None` if it comes from a client.
    exchange: Option<u64>,
    /// Such as `POST /orders`. `None` if it is not text.
    kind: Option<String>,
    /// A hash of its content, which a retry shares.
    content: u64,
    round: u64,
    began_at: Time,
    /// When the service last sent or received something for it.
    active_at: Time,
    /// The connection on which the service waits for a reply.
    awaited_link: Option<usize>,
    /// How many writes the run had seen when one of its calls first failed.
    broken_after: Option<usize>,
    /// How it ended, and how many writes the run had seen by then.
    end: Option<(End, usize)>,
    /// How often the request has made each call.
    calls: BTreeMap<String, u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    Answered(Answer),
    /// The request's connection ended without a reply.
    Dropped,
    ServiceEnded,
}

/// The request for which a service does something.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Owner {
    request: usize,
    /// Whether no chain of packets leads from the request to this work.
    is_guess: bool,
}

#[derive(Debug)]
struct Write {
    change: Change,
    caller: Rc<str>,
    callee: Rc<str>,
    /// `None` for background work.
    owner: Option<Owner>,
    outcome: Outcome,
}

impl Requests {
    pub(crate) fn begin_round(&mut self) {
        self.round += 1;
        self.writes_of_setup.get_or_insert(self.writes.len());
    }

    /// A program opens a connection.
    pub(crate) fn on_connect(&mut self, now: Time, link: usize, stream: u64, ends: [Party; 2], port: u16) {
        let [caller, callee] = ends;
        self.streams.insert((caller.host, stream), link);
        let owner = self.attribute_call(now, caller.host, link);
        self.links.insert(link, Link::new(caller, callee, port, owner));
    }

    /// A program accepts the connection `link`.
    pub(crate) fn on_accept(&mut self, host: HostId, stream: u64, link: usize) {
        self.streams.insert((host, stream), link);
    }

    /// A program receives an event. `exchange_of` returns the number of a connection's latest exchange.
    pub(crate) fn on_event(
        &mut self,
        now: Time,
        host: HostId,
        event: &HostEvent,
        exchange_of: &dyn Fn(usize) -> Option<u64>,
    ) {
        let (HostEvent::Connected { stream }
        | HostEvent::Received { stream, .. }
        | HostEvent::Writable { stream, .. }
        | HostEvent::Ended { stream }
        | HostEvent::Failed { stream, .. }) = event
        else {
            return;
        };
        let Some((link, is_caller)) = self.link_of(host, *stream) else { return };
        match event {
            HostEvent::Writable { .. } => {}
            HostEvent::Connected { .. } | HostEvent::Received { .. } if is_caller => {
                self.on_news_of_call(now, link, false);
            }
            _ if is_caller => self.on_news_of_call(now, link, true),
            HostEvent::Received { .. } => self.receive_request(now, link, exchange_of(link)),
            HostEvent::Failed { .. } => self.end_request_on(link, End::Dropped),
            // A client may close its half of the connection and still wait for the reply.
            _ => {}
        }
    }

    /// A program sends data. `is_exposed` says whether a fault could interrupt the exchange.
    pub(crate) fn on_send(&mut self, now: Time, host: HostId, stream: u64, data: &[u8], is_exposed: bool) {
        let Some((number, is_caller)) = self.link_of(host, stream) else { return };
        let mut decoded = Decoded { first_number: self.writes.len(), ..Decoded::default() };
        if is_caller && self.links[&number].is_goodbye(data) {
            return;
        }
        if is_caller {
            let owner = self.attribute_call(now, host, number);
            let link = self.link(number);
            link.owner = owner;
            link.read_request(now, data, &mut decoded);
            self.recognize_background_work(now, number);
            self.note_writes(number, decoded);
            return;
        }
        let link = self.links.get_mut(&number).expect("`link_of` has found it");
        link.read_reply(data, &mut decoded);
        let request = link.turn.request;
        let is_for_request = |write: &Write| {
            write.outcome == Outcome::Done
                && write.owner.is_some_and(|it| Some(it.request) == request && !it.is_guess)
        };
        link.turn.correct_read(|| self.writes.iter().rev().any(is_for_request), &mut decoded);
        self.note_writes(number, decoded);
        let Some(answer) = self.links[&number].turn.answer else { return };
        self.end_request_on(number, End::Answered(answer));
        if self.links[&number].turn.name.is_none() {
            self.note_unreadable(number);
            let name = self.name_of_turn(number);
            // No sweep aims at the calls with which a request recovers from another fault.
            let owner = self.links[&number].owner;
            let is_recovery = owner.is_some_and(|owner| self.requests[owner.request].broken_after.is_some());
            self.count_exchange(number, name.filter(|_| is_exposed && !is_recovery), false);
        }
        if let Some(owner) = self.links[&number].owner.filter(|_| answer == Answer::Error) {
            self.requests[owner.request].broken_after.get_or_insert(self.writes.len());
        }
    }

    /// A program closes a stream.
    pub(crate) fn on_close(&mut self, now: Time, host: HostId, stream: u64) {
        match self.link_of(host, stream) {
            Some((link, true)) => self.hang_up(now, link),
            Some((link, false)) => self.end_request_on(link, End::Dropped),
            None => {}
        }
        self.streams.remove(&(host, stream));
    }

    /// The processes of a node have ended.
    pub(crate) fn on_end_of(&mut self, host: HostId) {
        let ended = Vec::from_iter(self.open.extract_if(.., |it| self.requests[*it].host == host));
        for position in ended {
            self.requests[position].end = Some((End::ServiceEnded, self.writes.len()));
        }
        self.streams.retain(|(other, _), _| *other != host);
    }

    /// A fault interrupts the latest exchange of a connection.
    pub(crate) fn on_interruption(&mut self, link: usize) {
        if self.links.contains_key(&link) {
            let name = self.name_of_turn(link);
            self.count_exchange(link, name, true);
        }
    }

    /// Adds what is known about the request that is arriving on a connection.
    pub(crate) fn describe(&self, link: usize, exchange: &mut Exchange) {
        let Some(link) = self.links.get(&link) else { return };
        if exchange.text.len() != link.turn.text.len() {
            exchange.text.clone_from(&link.turn.text);
        }
        exchange.is_decoded = link.is_to_database();
        exchange.effect = link.turn.effect;
        let request = link.owner.map(|owner| &self.requests[owner.request]);
        exchange.cause = request.and_then(|it| Some(Cause { exchange: it.exchange?, kind: it.kind.clone() }));
    }

    /// The connection of a stream, and whether this host has opened it.
    fn link_of(&self, host: HostId, stream: u64) -> Option<(usize, bool)> {
        let link = *self.streams.get(&(host, stream))?;
        Some((link, self.links.get(&link)?.caller.host == host))
    }

    fn link(&mut self, number: usize) -> &mut Link {
        self.links.get_mut(&number).expect("`link_of` has found it")
    }

    fn receive_request(&mut self, now: Time, number: usize, exchange: Option<u64>) {
        let link = self.links.get_mut(&number).expect("`link_of` has found it");
        for write in link.committing.drain(..) {
            if self.writes[write].outcome == Outcome::Sent {
                self.writes[write].outcome = Outcome::Possible;
            }
        }
        let Some(service) = link.callee.service.clone().filter(|_| !link.is_to_database()) else { return };
        let position = *link.turn.request.get_or_insert(self.requests.len());
        if position == self.requests.len() {
            // Nobody answers the earlier messages of a stream that flows in one direction.
            self.open.retain(|it| self.requests[*it].link != number);
            self.open.push(position);
            self.requests.push(Request {
                host: link.callee.host,
                service,
                link: number,
                exchange,
                kind: None,
                content: 0,
                round: self.round,
                began_at: now,
                active_at: now,
                awaited_link: None,
                broken_after: None,
                end: None,
                calls: BTreeMap::new(),
            });
        }
        let request = &mut self.requests[position];
        if let Some(text) = &link.turn.request_text {
            let mut hasher = FingerprintHasher::default();
            hasher.bytes(text.content.as_bytes());
            request.content = hasher.value();
            request.kind = Some(text.kind.clone());
        }
        self.step.follow(Some(Owner { request: position, is_guess: false }));
    }

    /// A later part of a reply may still show that it is an error.
    fn end_request_on(&mut self, link: usize, end: End) {
        let Some(position) = self.links[&link].turn.request else { return };
        let known = &mut self.requests[position].end;
        match known {
            None => *known = Some((end, self.writes.len())),
            Some((End::Answered(answer), _)) => {
                if let End::Answered(later) = end {
                    *answer = later;
                }
            }
            Some(_) => {}
        }
        self.open.retain(|it| *it != position);
    }

    fn note_writes(&mut self, link: usize, decoded: Decoded) {
        let link = &self.links[&link];
        // The writes of tests keep their numbers, and belong to no service.
        let name = |party: &Party| party.service.clone().unwrap_or_default();
        self.writes.extend(decoded.changes.into_iter().map(|change| Write {
            change,
            caller: name(&link.caller),
            callee: name(&link.callee),
            owner: link.owner,
            outcome: Outcome::Sent,
        }));
        for (number, outcome) in decoded.outcomes {
            self.writes[number].outcome = outcome;
        }
    }

    fn count_exchange(&mut self, link: usize, name: Option<String>, was_interrupted: bool) {
        if let Some(name) = name {
            let writes = self.links[&link].turn.effect == Effect::Write;
            self.counts.note_exchange(name, ExchangeKind { writes, was_interrupted });
        }
    }

    /// Counts a call whose writes cannot be recognized, if a service makes it for a request.
    fn note_unreadable(&mut self, link: usize) {
        let link = &self.links[&link];
        if let (Some(caller), Some(callee)) = (&link.caller.service, &link.callee.service)
            && link.hides_writes()
            && link.owner.is_some()
        {
            self.counts.note_unreadable(format!("{caller} → {callee}"));
        }
    }

    /// Such as ``api → db `INSERT INTO items` (call 2) for `POST /orders` ``. `None` for housekeeping and for the calls of tests.
    fn name_of_turn(&mut self, link: usize) -> Option<String> {
        let Link { caller, callee, turn, owner, .. } = self.links.get_mut(&link)?;
        let (caller, callee) = (caller.service.as_ref()?, callee.service.as_ref()?);
        let label = turn.label.as_ref()?;
        let name = turn.name.get_or_insert_with(|| {
            let mut name = format!("{caller} → {callee}");
            if !label.is_empty() {
                name += &format!(" `{}`", printable(label, NAME_MAX));
            }
            let Some(request) = owner.map(|owner| &mut self.requests[owner.request]) else { return name };
            let count = request.calls.entry(name.clone()).or_default();
            *count += 1;
            match *count {
                1 => {}
                count if count <= REPETITIONS_MAX => name += &format!(" (call {count})"),
                _ => name += &format!(" (after call {REPETITIONS_MAX})"),
            }
            match request.kind.as_deref() {
                None | Some("") => name,
                Some(kind) => format!("{name} for `{}`", printable(kind, NAME_MAX)),
            }
        });
        Some(name.clone())
    }
}
