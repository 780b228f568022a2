//! TCP keep-alive (RFC 1122 §4.2.3.6): an idle end of a connection probes its peer, and gives up if it gets no answer.

use super::packet::EndId;
use super::{Alarm, Output, State, Streams};
use seaworthy_engine::base::fault::host_fault::HostFault;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_wire::host::StreamError;

/// Linux's `tcp_keepalive_intvl` and `tcp_keepalive_probes`.
const INTERVAL: Span = Span::seconds(75);
const PROBES: u32 = 9;

/// The keep-alive state of one end. Without the host fault `keep_alive_probes`, it simply sends nine probes, each after
/// the idle time.
#[derive(Debug)]
pub(super) struct KeepAlive {
    /// The time before the first probe; 0 if keep-alive is off.
    pub(super) idle: Span,
    pub(super) interval: Span,
    pub(super) count: u32,
    pub(super) unanswered: u32,
    /// The time of the current alarm. An alarm at any other time is outdated.
    due: Option<Time>,
}

impl Default for KeepAlive {
    fn default() -> Self {
        Self { idle: Span::ZERO, interval: INTERVAL, count: PROBES, unanswered: 0, due: None }
    }
}

impl Streams {
    /// Sets the alarm for an end that has been idle `since` that time.
    pub(super) fn await_keep_alive(&mut self, id: EndId, since: Time) {
        self.await_probe(id, since + self.ends[id.0].keep_alive.idle);
    }

    /// Shortens the idle time of an end to at most `idle`. That has no effect if its keep-alive is off.
    pub(super) fn hasten_keep_alive(&mut self, now: Time, id: EndId, idle: Span) {
        let keep_alive = &mut self.ends[id.0].keep_alive;
        if Span::ZERO < idle && idle < keep_alive.idle {
            keep_alive.idle = idle;
            keep_alive.due = None;
            self.await_keep_alive(id, now);
        }
    }

    fn await_probe(&mut self, id: EndId, at: Time) {
        let end = &mut self.ends[id.0];
        let may_advance = self.faults.contains(&HostFault::KeepAliveProbes);
        let is_needed = end.keep_alive.due.is_none_or(|due| may_advance && at < due);
        if is_needed && Span::ZERO < end.keep_alive.idle && end.state == State::Open {
            end.keep_alive.due = Some(at);
            self.outputs.push_back(Output::Wake(at, Alarm::KeepAlive(id)));
        }
    }

    /// Handles an end's keep-alive alarm. A probe takes no time, and is never lost by chance, because only many losses
    /// in a row would matter.
    pub(super) fn keep_alive(&mut self, now: Time, id: EndId, is_reachable: bool) {
        let is_forgotten = self.ends[id.peer().0].state == State::Gone;
        let end = &mut self.ends[id.0];
        let KeepAlive { idle, interval, count, unanswered, .. } = end.keep_alive;
        let is_due = end.keep_alive.due.take_if(|due| *due <= now).is_some();
        if !is_due || end.state != State::Open || idle == Span::ZERO {
            return;
        }
        let heard_at = end.heard_at;
        let is_exact = self.faults.contains(&HostFault::KeepAliveProbes);
        let gives_up = match end.user_timeout {
            Span::ZERO if is_exact => count <= unanswered,
            Span::ZERO => heard_at + Span(idle.0 * u64::from(PROBES + 1)) <= now,
            limit => heard_at + limit <= now && (0 < unanswered || !is_exact),
        };
        if now < heard_at + idle {
            self.await_keep_alive(id, heard_at);
        } else if is_reachable && is_forgotten {
            self.fail(id, StreamError::Reset);
        } else if is_reachable {
            end.note_sign_of_life(now);
            self.await_keep_alive(id, now);
        } else if gives_up && end.stall.is_none() {
            self.fail(id, StreamError::TimedOut);
        } else {
            end.keep_alive.unanswered += 1;
            self.outputs.extend(is_exact.then_some(Output::Count(HostFault::KeepAliveProbes)));
            self.await_probe(id, now + if is_exact { interval } else { idle });
        }
    }
}
