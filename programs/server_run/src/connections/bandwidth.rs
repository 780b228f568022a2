//! Limits the rate of the connections between nodes.
//!
//! Data waits at its sender, and leaves segment by segment. So a reset or a power loss destroys the rest of a transfer.

use super::packet::{EndId, SEGMENT};
use super::{Alarm, Item, Output, State, Streams};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_shared_types::HostId;

/// A fast connection sends several segments in a packet, because each packet costs a step of its receiver.
const PACKETS_PER_SECOND: u64 = 50;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Limit {
    pub(crate) bytes_per_second: u64,
    pub(crate) until: Time,
}

impl Limit {
    fn packet_size(self) -> usize {
        ((self.bytes_per_second / PACKETS_PER_SECOND) as usize).next_multiple_of(SEGMENT)
    }

    fn time_for(self, bytes: usize) -> Span {
        Span::micros((bytes as u64 * 1_000_000).div_ceil(self.bytes_per_second))
    }
}

impl Streams {
    pub(crate) fn limit_bandwidth(&mut self, host: HostId, limit: Limit) {
        self.limits.insert(host, limit);
    }

    /// Lifts all limits, and sends all data that is waiting.
    pub(crate) fn end_limits(&mut self, now: Time) {
        self.limits.clear();
        (0..self.ends.len()).for_each(|place| self.send_waiting(now, EndId(place)));
    }

    /// The lower of the limits of a connection's two nodes. Connections with clients have no limit.
    fn limit_of(&self, now: Time, id: EndId) -> Option<Limit> {
        let hosts = [id, id.peer()].map(|id| self.ends[id.0].host);
        let limits = hosts.iter().filter_map(|host| self.limits.get(host)).filter(|limit| now < limit.until);
        let lowest = limits.min_by_key(|limit| limit.bytes_per_second).copied();
        lowest.filter(|_| hosts.iter().all(|host| host.node().is_some()))
    }

    /// Sends data, or the end of the stream, as soon as the limit allows.
    pub(super) fn send_in_turn(&mut self, now: Time, id: EndId, item: Item) {
        let limit = self.limit_of(now, id);
        let waiting = &mut self.ends[id.0].waiting;
        let is_first = waiting.is_empty();
        match (limit, item) {
            (None, item) if is_first => return self.send(id, item),
            (Some(limit), Item::Data(data)) => {
                waiting.extend(data.chunks(limit.packet_size()).map(|part| Item::Data(part.to_vec())));
            }
            (_, item) => waiting.push_back(item),
        }
        if let Some(limit) = limit.filter(|_| is_first) {
            self.await_turn(now, id, limit);
        }
    }

    fn await_turn(&mut self, now: Time, id: EndId, limit: Limit) {
        let end = &self.ends[id.0];
        let Some(next) = end.waiting.front() else { return };
        let bytes = if end.stall.is_some() { limit.packet_size() } else { next.bytes() };
        self.outputs.push_back(Output::Wake(limit.until.min(now + limit.time_for(bytes)), Alarm::Turn(id)));
    }

    /// Sends the first waiting item, whose turn has come, or all of them if the limit has ended.
    pub(super) fn send_waiting(&mut self, now: Time, id: EndId) {
        let limit = self.limit_of(now, id);
        let end = &mut self.ends[id.0];
        if end.state == State::Gone {
            return end.waiting.clear();
        }
        let Some(limit) = limit else {
            return std::mem::take(&mut end.waiting).into_iter().for_each(|item| self.send(id, item));
        };
        // Nothing is sent during a stall, or the retransmission of a lost packet would deliver all of it at once.
        if let Some(item) = end.waiting.pop_front_if(|_| end.stall.is_none()) {
            self.send(id, item);
        }
        self.await_turn(now, id, limit);
    }
}
