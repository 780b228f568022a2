//! Divides the traffic on the connections between nodes into exchanges, each of which is a request with its reply.

use super::Streams;
use super::arrivals::{Arrival, Content};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::scenarios::exchange::{Effect, Exchange, KEPT_BYTES, REQUEST_GAP};
use std::collections::{BTreeMap, VecDeque};

/// The most finished exchanges that are kept, besides those that were interrupted.
const FINISHED_MAX: usize = 50_000;

#[derive(Debug, Default)]
pub(crate) struct Exchanges {
    /// The latest exchange of each connection, with the time at which the last data of its request arrived.
    current: BTreeMap<usize, (Exchange, Time)>,
    finished: VecDeque<Exchange>,
    /// The interrupted exchanges that no longer fit into `finished`.
    old_interrupted: Vec<Exchange>,
    count: u64,
    /// Whether finished exchanges keep their whole text, which only a survey needs.
    pub(crate) keeps_text: bool,
}

/// What a packet brings to its exchange.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    Request,
    FirstOfReply,
}

impl Exchanges {
    /// Adds the parts of one packet, which has `bytes` in all. If a fault can aim at the packet, returns its connection
    /// and what it carries.
    pub(crate) fn follow(
        &mut self,
        now: Time,
        arrivals: &[Arrival<'_>],
        bytes: usize,
    ) -> Option<(usize, Part)> {
        let Arrival { from, to, sender, .. } = arrivals.first()?;
        let from = from.0.node()?;
        let to = to.0.node()?;
        let connection = sender / 2;
        // The end that accepted a connection has an odd number.
        let is_from_callee = sender % 2 == 1;
        let data =
            arrivals.iter().flat_map(|it| if let Content::Data(data) = it.content { data } else { &[] });
        let data = Vec::from_iter(data.copied().take(KEPT_BYTES));
        let ends_exchange = arrivals.iter().any(|arrival| match arrival.content {
            Content::Reset => true,
            Content::Close => is_from_callee,
            _ => false,
        });
        if ends_exchange && let Some((exchange, _)) = self.current.get_mut(&connection) {
            exchange.closed_at.get_or_insert(now);
        }
        let append = |kept: &mut Vec<u8>| kept.extend(data.iter().take(KEPT_BYTES - kept.len()));
        match self.current.get_mut(&connection) {
            _ if data.is_empty() => None,
            None if is_from_callee => None,
            Some((exchange, _)) if is_from_callee => {
                // A packet that a fault held back arrives again, and must not be appended twice.
                if exchange.interruption.is_none() {
                    append(&mut exchange.reply);
                }
                let is_first = exchange.replied.is_none();
                exchange.replied.get_or_insert((now, bytes));
                is_first.then_some((connection, Part::FirstOfReply))
            }
            // More data from the caller continues its request, unless it follows a reply or a pause.
            Some((exchange, last_data_at))
                if exchange.replied.is_none() && now <= *last_data_at + REQUEST_GAP =>
            {
                append(&mut exchange.request);
                *last_data_at = now;
                Some((connection, Part::Request))
            }
            before => {
                let previous = before.map(|(it, _)| it.request.clone()).unwrap_or_default();
                let exchange = Exchange {
                    number: self.count,
                    caller: from,
                    callee: to,
                    at: now,
                    request: data,
                    previous,
                    text: Vec::new(),
                    is_decoded: false,
                    effect: Effect::Unknown,
                    cause: None,
                    reply: Vec::new(),
                    replied: None,
                    closed_at: None,
                    interruption: None,
                };
                self.begin(connection, exchange);
                Some((connection, Part::Request))
            }
        }
    }

    fn begin(&mut self, connection: usize, exchange: Exchange) {
        let at = exchange.at;
        self.count += 1;
        if let Some((mut finished, _)) = self.current.insert(connection, (exchange, at)) {
            finished.closed_at.get_or_insert(at);
            if !self.keeps_text && finished.interruption.is_none() {
                finished.text.truncate(KEPT_BYTES);
                finished.text.shrink_to_fit();
            }
            self.finished.push_back(finished);
        }
        if FINISHED_MAX < self.finished.len()
            && let Some(oldest) = self.finished.pop_front()
            && oldest.interruption.is_some()
        {
            self.old_interrupted.push(oldest);
        }
    }

    pub(crate) fn of(&mut self, connection: usize) -> &mut Exchange {
        &mut self.current.get_mut(&connection).expect("`follow` has returned the connection").0
    }

    /// The number of the latest exchange on a connection.
    pub(crate) fn latest_on(&self, connection: usize) -> Option<u64> {
        self.current.get(&connection).map(|(exchange, _)| exchange.number)
    }

    /// Takes all exchanges, in the order of their requests.
    pub(crate) fn take_all(&mut self) -> Vec<Exchange> {
        let Self { current, finished, old_interrupted: mut all, .. } = std::mem::take(self);
        all.extend(finished.into_iter().chain(current.into_values().map(|(exchange, _)| exchange)));
        all.sort_shared_by_key(|exchange| exchange.number);
        all
    }
}

impl Streams {
    /// The number that the next connection will have.
    pub(crate) fn next_connection(&self) -> usize {
        self.ends.len() / 2
    }

    /// The number of the connection that a program has accepted as this stream.
    pub(crate) fn accepted_connection(stream: u64) -> usize {
        stream as usize / 2 - 1
    }
}
