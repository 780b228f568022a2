//! Follows the requests that the services of an application handle, and the writes that they make to other services and to files.
//!
//! It watches the programs rather than the network, so it also knows the outcome of a write whose reply was lost. It never changes
//! a run.

mod attribution;
mod link;
mod protocols;
mod keys;
mod write;
mod stores;
mod exchange_names;
mod files;
mod durability;
pub(crate) mod deviations;

#[cfg(test)]
mod tests;

use attribution::Step;
pub(crate) use files::FileCall;
use files::FileUse;
use link::Link;
pub(crate) use link::Party;
use protocols::plain_text::Answer;
pub(crate) use protocols::wording;
use protocols::{Decoded, Endpoint, Outcome};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::scenarios::exchange::{Cause, Exchange};
use seaworthy_shared_types::HostId;
use seaworthy_shared_types::server_counts::ExchangeCounts;
use seaworthy_wire::host::HostEvent;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;
use std::rc::Rc;
use stores::Stores;
use write::Write;

/// How long an application gets to repair what a fault has left behind. That is enough for a timer of five minutes.
pub(crate) const REPAIR_TIME: Span = Span::seconds(360);

#[derive(Debug, Default)]
pub(crate) struct Requests {
    /// The connections that programs have opened, by number.
    links: BTreeMap<usize, Link>,
    /// The connection of each stream that a program has opened or accepted.
    streams: BTreeMap<(HostId, u64), usize>,
    /// All requests, in the order in which the services received them.
    requests: Vec<Request>,
    /// The positions of the requests that may still get an answer.
    open: Vec<usize>,
    /// All writes, in the order in which they were sent.
    writes: Vec<Write>,
    step: Step,
    /// The labels of the calls that each host has made for no request.
    background_calls: BTreeSet<(HostId, String)>,
    /// The calls that are known to be made for requests, such as ``api → db `INSERT INTO items` ``.
    calls_of_requests: BTreeSet<String>,
    /// The number of the first write in each round of tests. A round begins when a test command starts while no other is running.
    /// A client retries only within one round.
    rounds: Vec<usize>,
    /// How many writes had been sent when the first fault struck. They show how the application normally behaves.
    calm_writes: Option<usize>,
    /// The numbers of the writes in each round that had ended by then.
    calm_rounds: Vec<Range<usize>>,
    /// The latest lifetime of each key that expires, by its store and its name.
    lifetimes: BTreeMap<(Rc<str>, String), Span>,
    /// The nodes of services that have ended since the first test, and have not started again.
    down: BTreeMap<HostId, Rc<str>>,
    /// When services have ended since the first test, in order.
    ends: Vec<(Time, Rc<str>)>,
    stores: Stores,
    files: FileUse,
    /// The writes that a power loss may still destroy.
    at_risk: VecDeque<usize>,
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
    endpoint: Option<Endpoint>,
    is_read: bool,
    /// See [`Turn::is_acknowledged`](link::Turn::is_acknowledged).
    is_acknowledged: bool,
    /// Its text without the headers, which a retry shares.
    content: String,
    round: usize,
    began_at: Time,
    /// When the service last sent or received something for it.
    active_at: Time,
    /// The connection on which the service waits for a reply.
    awaited_link: Option<usize>,
    /// How many writes the run had seen when one of its calls first failed.
    broken_after: Option<usize>,
    /// The services that were down at some time while it was open. Their names may not have resolved, which no call shows.
    absent: BTreeSet<Rc<str>>,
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
pub(crate) struct Owner {
    request: usize,
    /// Whether no chain of packets leads from the request to this work.
    is_guess: bool,
}

impl Requests {
    pub(crate) fn begin_round(&mut self) {
        self.rounds.push(self.writes.len());
    }

    /// Whether a host answers the protocol of PostgreSQL or Redis.
    pub(crate) fn is_database(&self, host: HostId) -> bool {
        self.stores.databases.contains(&host)
    }

    pub(crate) fn is_calm(&self) -> bool {
        self.calm_writes.is_none()
    }

    /// The number of the first write after the first test has begun.
    fn end_of_setup(&self) -> usize {
        self.rounds.first().copied().unwrap_or(usize::MAX)
    }

    /// The number of the first write after the first fault.
    fn end_of_calm(&self) -> usize {
        self.calm_writes.unwrap_or(usize::MAX)
    }

    /// The first fault has struck. `is_in_round` says whether a test command is running.
    pub(crate) fn end_calm(&mut self, is_in_round: bool) {
        let writes = self.writes.len();
        self.calm_writes = Some(writes);
        let ends = self.rounds.iter().skip(1).chain((!is_in_round).then_some(&writes));
        self.calm_rounds = self.rounds.iter().zip(ends).map(|(start, end)| *start..*end).collect();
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
        if let HostEvent::Synced { id, .. } = event {
            return self.on_end_of_sync(host, *id);
        }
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
            _ if is_caller => {
                let has_ended = matches!(event, HostEvent::Ended { .. } | HostEvent::Failed { .. });
                if !has_ended {
                    self.confirm_writes(link);
                }
                self.on_outgoing_link_event(now, link, has_ended);
            }
            HostEvent::Received { .. } => self.receive_request(now, link, exchange_of(link)),
            HostEvent::Failed { .. } => self.end_request_on(link, End::Dropped),
            // A client may close its half of the connection and still wait for the reply.
            _ => {}
        }
        // A program never closes a stream that has failed.
        if let HostEvent::Failed { .. } = event {
            self.streams.remove(&(host, *stream));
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
            self.note_writes(now, number, decoded, data);
            return;
        }
        let link = self.links.get_mut(&number).expect("`link_of` has found it");
        link.read_reply(data, &mut decoded);
        self.stores.on_reply(now, link, self.calm_writes.is_none());
        self.note_writes(now, number, decoded, data);
        let Some(answer) = self.links[&number].turn.answer else { return };
        self.end_request_on(number, End::Answered(answer));
        if self.links[&number].turn.name.is_none() {
            self.count_answered_exchange(number, is_exposed);
        }
        if answer == Answer::Error
            && let Some(owner) = self.links[&number].owner
        {
            self.requests[owner.request].broken_after.get_or_insert(self.writes.len());
        }
    }

    /// A program closes a stream.
    pub(crate) fn on_close(&mut self, now: Time, host: HostId, stream: u64) {
        match self.link_of(host, stream) {
            Some((link, is_caller)) if is_caller => self.hang_up(now, link),
            Some((link, _)) => self.end_request_on(link, End::Dropped),
            None => {}
        }
        self.streams.remove(&(host, stream));
    }

    /// The processes of a node have ended.
    pub(crate) fn on_end_of(&mut self, now: Time, Party { host, service }: Party) {
        let have_tests_begun = !self.rounds.is_empty();
        if have_tests_begun && let Some(service) = service {
            for position in &self.open {
                self.requests[*position].absent.insert(service.clone());
            }
            self.ends.push((now, service.clone()));
            self.down.insert(host, service);
        }
        let ended = Vec::from_iter(self.open.extract_if(.., |it| self.requests[*it].host == host));
        for position in ended {
            self.requests[position].end = Some((End::ServiceEnded, self.writes.len()));
        }
        for (_, link) in Vec::from_iter(self.streams.extract_if(.., |(other, _), _| *other == host)) {
            self.doubt_unconfirmed_writes(link, host);
        }
        self.files.on_end_of(host);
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
        exchange.cause = request
            .and_then(|request| Some(Cause { exchange: request.exchange?, kind: request.kind.clone() }));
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
        let received = std::mem::take(&mut link.committing);
        for write in &received {
            if self.writes[*write].outcome == Outcome::Sent {
                self.writes[*write].outcome = Outcome::Possible;
            }
        }
        link.unconfirmed.extend(&received);
        link.turn.earlier_syncs = self.stores.syncs_of(link.callee.host);
        self.stores.on_request(link, self.calm_writes.is_none());
        self.step.received_links.push(number);
        if link.is_to_database() {
            for write in received {
                self.watch_durability(now, write);
            }
            return;
        }
        let link = self.links.get_mut(&number).expect("`link_of` has found it");
        let Some(service) = link.callee.service.clone() else { return };
        let position = *link.turn.request.get_or_insert(self.requests.len());
        for write in received {
            self.writes[write].handled_by = Some(position);
        }
        let is_new_request = position == self.requests.len();
        if is_new_request {
            // Stop waiting for the earlier requests on this connection: nobody answers those of a stream that flows in one direction.
            self.open.retain(|it| self.requests[*it].link != number);
            self.open.push(position);
            self.requests.push(Request {
                host: link.callee.host,
                service,
                link: number,
                exchange,
                kind: None,
                endpoint: None,
                is_read: false,
                is_acknowledged: false,
                content: String::new(),
                round: self.rounds.len(),
                began_at: now,
                active_at: now,
                awaited_link: None,
                broken_after: None,
                absent: self.down.values().cloned().collect(),
                end: None,
                calls: BTreeMap::new(),
            });
        }
        let request = &mut self.requests[position];
        if let Some(text) = &link.turn.request_text {
            request.content.clone_from(&text.content);
            request.kind = Some(text.kind.clone());
            request.endpoint = Some(text.endpoint.clone());
            request.is_read = text.is_read();
        }
        self.step.follow(Some(Owner { request: position, is_guess: false }));
    }

    /// Ends the request on a connection. An answer can be revised, because a later part of the reply may show that it is an error.
    fn end_request_on(&mut self, link: usize, end: End) {
        let Some(position) = self.links[&link].turn.request else { return };
        self.requests[position].is_acknowledged = self.links[&link].turn.is_acknowledged();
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
}
