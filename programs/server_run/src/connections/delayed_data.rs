//! Implements the faults that hold data back from its receiver, and tells whether any data is still delayed.

use super::packet::{EndId, Packet};
use super::{Alarm, Output, Stall, State, Streams};
use seaworthy_engine::base::time::{Span, Time};

impl Streams {
    /// Holds a packet back. Its sender retransmits it only at the time `until`, together with all that it sends
    /// meanwhile.
    pub(crate) fn hold_back(&mut self, now: Time, packet: &Packet, until: Time) {
        let Some(sender) = packet.sender() else { return };
        self.ends[sender.0].stall = Some(Stall { since: now, retries: 0, is_retry_scheduled: true });
        self.outputs.push_back(Output::Wake(until, Alarm::Retry(sender)));
        self.held.push(sender);
    }

    /// Makes the sender of a packet lose its connection, without telling the peer.
    ///
    /// Keep-alive would reveal that, but by default only after two hours, which no run lasts. So a peer that has enabled it sends its
    /// next probe after the time `probe_after` at the latest.
    pub(crate) fn go_silent(&mut self, now: Time, packet: &Packet, probe_after: Span) {
        let Some(sender) = packet.sender() else { return };
        self.take_reset(sender);
        self.hasten_keep_alive(now, sender.peer(), probe_after);
    }

    /// Retransmits everything that is held back, at once.
    pub(crate) fn release_held(&mut self, now: Time) {
        self.outputs.extend(self.held.drain(..).map(|sender| Output::Wake(now, Alarm::Retry(sender))));
    }

    /// Whether something that was sent arrives only after this time, or a node has not heard that another has lost their connection.
    pub(crate) fn is_data_delayed(&self, time: Time) -> bool {
        self.ends.iter().enumerate().any(|(place, end)| {
            let peer = &self.ends[EndId(place).peer().0];
            match (end.state, peer.state) {
                (State::Open, State::Gone) => end.host.node().is_some(),
                (State::Gone, _) | (_, State::Gone) => false,
                _ if !end.waiting.is_empty() => true,
                _ => !end.queue.is_empty() && (end.stall.is_some() || time < end.last_arrival),
            }
        })
    }

    /// Whether data between two nodes is still on its way at this time.
    pub(crate) fn is_data_of_nodes_delayed(&self, time: Time) -> bool {
        let is_of_node = |place: usize| {
            self.ends[place].host.node().is_some() && !matches!(self.ends[place].state, State::Gone)
        };
        self.ends.iter().enumerate().any(|(place, end)| {
            let is_late = !end.queue.is_empty() && (end.stall.is_some() || time < end.last_arrival);
            (is_late || !end.waiting.is_empty()) && is_of_node(place) && is_of_node(EndId(place).peer().0)
        })
    }
}
