//! Whether a fault keeps data from its receiver.

use super::packet::EndId;
use super::{State, Streams};
use crate::base::time::Time;

impl Streams {
    /// Whether something that was sent arrives only after this time, or a node has not heard that another has lost their connection.
    pub(crate) fn are_held_up(&self, time: Time) -> bool {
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
    pub(crate) fn are_nodes_held_up(&self, time: Time) -> bool {
        let is_of_node = |place: usize| {
            self.ends[place].host.node().is_some() && !matches!(self.ends[place].state, State::Gone)
        };
        self.ends.iter().enumerate().any(|(place, end)| {
            let is_late = !end.queue.is_empty() && (end.stall.is_some() || time < end.last_arrival);
            (is_late || !end.waiting.is_empty()) && is_of_node(place) && is_of_node(EndId(place).peer().0)
        })
    }
}
