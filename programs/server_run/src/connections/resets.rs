//! Resets connections at both ends, as a firewall can.

use super::packet::{EndId, Packet};
use super::{Item, State, Streams};
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::StreamError;

impl Streams {
    /// Resets the established connections of a host. Returns their number.
    pub(crate) fn reset_all(&mut self, host: HostId) -> usize {
        self.reset_in_state(host, State::Open)
    }

    /// Resets the connections that a host is still opening. Returns their number.
    pub(crate) fn reset_connecting(&mut self, host: HostId) -> usize {
        self.reset_in_state(host, State::Connecting)
    }

    fn reset_in_state(&mut self, host: HostId, state: State) -> usize {
        let mut ends = self.open_at(host);
        ends.retain(|id| self.ends[id.0].state == state);
        ends.iter().for_each(|id| self.reset_both_ends(*id));
        ends.len()
    }

    /// Resets one connection between `host` and its `peers`: the `nth`, or else one with the most data under way.
    /// Returns the host and port of both ends, starting with `host`'s.
    pub(crate) fn reset_one(
        &mut self,
        host: HostId,
        peers: &[HostId],
        nth: Option<u32>,
        draw: &mut dyn FnMut(u64) -> u64,
    ) -> Option<[(HostId, u16); 2]> {
        let is_candidate = |id: &EndId| {
            let end = &self.ends[id.0];
            let peer = &self.ends[id.peer().0];
            // A program may close its socket long before its transfer has arrived.
            let is_alive =
                end.is_open() || end.state == State::Closed && peer.is_open() && 0 < self.bytes_on_way(*id);
            end.host == host && peers.contains(&peer.host) && is_alive
        };
        let mut ends = Vec::from_iter((0..self.ends.len()).map(EndId).filter(is_candidate));
        let most = ends.iter().map(|id| self.bytes_on_way(*id)).max()?;
        let id = match nth {
            Some(nth) => ends[(nth as usize - 1) % ends.len()],
            None => {
                ends.retain(|id| self.bytes_on_way(*id) == most);
                ends[draw(ends.len() as u64) as usize]
            }
        };
        self.reset_both_ends(id);
        Some([id, id.peer()].map(|id| (self.ends[id.0].host, self.ends[id.0].port)))
    }

    /// Resets the connection of a packet, if it has one.
    pub(crate) fn reset_instead_of(&mut self, packet: &Packet) {
        if let Some(sender) = packet.sender() {
            self.reset_both_ends(sender.peer());
        }
    }

    /// The undelivered bytes of a connection, in both directions.
    fn bytes_on_way(&self, id: EndId) -> usize {
        [id, id.peer()].iter().flat_map(|id| self.ends[id.0].undelivered()).map(Item::bytes).sum()
    }

    fn reset_both_ends(&mut self, id: EndId) {
        self.take_reset(id);
        self.reset(id);
    }

    /// Handles a reset that reaches this end.
    pub(super) fn take_reset(&mut self, id: EndId) {
        let is_new = self.ends[id.0].state == State::Connecting;
        self.fail(id, if is_new { StreamError::Refused } else { StreamError::Reset });
    }
}
