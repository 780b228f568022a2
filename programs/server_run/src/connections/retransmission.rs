//! Retransmits what a connection has lost, after a timeout that doubles each time, until it arrives or the connection fails.

use super::packet::{EndId, Packet, Payload};
use super::{Alarm, Output, Stall, State, Streams};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_wire::host::StreamError;

/// Linux's timeouts before the first retransmission of data, and of a request to connect. Each further one doubles.
const FIRST_RETRY: Span = Span::millis(200);
const FIRST_CONNECT_RETRY: Span = Span::seconds(1);
const RETRY_MAX: Span = Span::seconds(120);

/// Linux's `tcp_retries2` and `tcp_syn_retries`.
const RETRIES: u32 = 15;
const CONNECT_RETRIES: u32 = 6;

impl Streams {
    /// Handles the loss of a packet or of its acknowledgement. A reset is not retransmitted.
    pub(crate) fn lose(&mut self, now: Time, packet: &Packet) {
        if let Payload::Items { sender, .. } = packet.payload {
            self.stall(now, sender);
        }
    }

    /// Holds back what an end sends, and schedules its next retransmission unless one is due already.
    pub(super) fn stall(&mut self, now: Time, id: EndId) {
        let end = &mut self.ends[id.0];
        let stall = end.stall.get_or_insert(Stall { since: now, retries: 0, is_retry_scheduled: false });
        if !stall.is_retry_scheduled {
            stall.is_retry_scheduled = true;
            let first = if end.state == State::Connecting { FIRST_CONNECT_RETRY } else { FIRST_RETRY };
            let mut at = now + Span(first.0 << stall.retries).min(RETRY_MAX);
            if Span::ZERO < end.user_timeout {
                at = at.min(now.max(stall.since + end.user_timeout));
            }
            self.outputs.push_back(Output::Wake(at, Alarm::Retry(id)));
        }
    }

    /// Sends all that is left again, or fails the connection if its time is up.
    pub(super) fn retry(&mut self, now: Time, id: EndId, is_reachable: bool) {
        let end = &mut self.ends[id.0];
        if end.state == State::Gone {
            return;
        }
        let Some(stall) = &mut end.stall else { return };
        stall.retries += 1;
        stall.is_retry_scheduled = false;
        let has_timed_out = match end.user_timeout {
            Span::ZERO if end.state == State::Connecting => CONNECT_RETRIES < stall.retries,
            Span::ZERO => RETRIES < stall.retries,
            limit => stall.since + limit <= now,
        };
        stall.retries = stall.retries.min(RETRIES);
        if has_timed_out {
            self.fail(id, StreamError::TimedOut);
        } else if !is_reachable {
            self.stall(now, id);
        } else if end.queue.is_empty() {
            end.stall = None;
        } else {
            self.send_from(id, self.ends[id.0].delivered);
        }
    }
}
