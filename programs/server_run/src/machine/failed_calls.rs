//! Tracks which calls of a process have failed, because only those can excuse its exit.
//!
//! A request to another service also fails without an error from the kernel: the service may answer with an error, close the connection
//! or stay silent.

use seaworthy_engine::base::time::{Span, Time};
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::{Call, HostEvent, StreamError};
use std::collections::BTreeMap;

/// A request that has waited for less than this has not timed out.
const TIMEOUT_MIN: Span = Span::millis(50);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CallError {
    FailedSync,
    FailedRead,
    FullDisk,
    Refused,
    Reset,
    TimedOut,
    FailedLookup,
    Interrupted,
    /// The system has no name for it, as for an error in a reply.
    Other,
}

impl CallError {
    /// The names and messages that the C library has for the error.
    pub(crate) fn names(self) -> &'static [&'static str] {
        match self {
            Self::FailedSync | Self::FailedRead => &["EIO", "Input/output error", "I/O error"],
            Self::FullDisk => &["ENOSPC", "No space left on device"],
            Self::Refused => &["ECONNREFUSED", "Connection refused"],
            Self::Reset => &["ECONNRESET", "Connection reset", "EPIPE", "Broken pipe"],
            Self::TimedOut => &["ETIMEDOUT", "timed out", "EHOSTUNREACH", "No route to host"],
            Self::FailedLookup => {
                &["EAI_NONAME", "Name or service not known", "EAI_AGAIN", "name resolution"]
            }
            Self::Interrupted => &["EINTR", "Interrupted system call"],
            Self::Other => &[],
        }
    }
}

/// The failed calls of one process. Their times are the process's running time, which leaves out its pauses.
#[derive(Debug, Default)]
pub(crate) struct FailedCalls {
    latest: BTreeMap<CallError, Span>,
    streams: BTreeMap<u64, Stream>,
}

#[derive(Debug)]
struct Stream {
    peer: HostId,
    /// Whether this process opened the stream, and so sends the requests.
    is_outgoing: bool,
    /// When the request that has no reply yet began. A pause counts here, because the process's timers keep running.
    unanswered_since: Option<Time>,
    has_ended: bool,
}

impl Stream {
    fn may_time_out(&self, now: Time) -> bool {
        self.is_outgoing && self.unanswered_since.is_some_and(|since| since + TIMEOUT_MIN <= now)
    }
}

impl FailedCalls {
    pub(crate) fn note(&mut self, error: CallError, running_time: Span) {
        self.latest.insert(error, running_time);
    }

    /// Each kind of error, with how long the process has run since it last occurred. A request that is still waiting
    /// may have timed out just now.
    pub(crate) fn ages(&self, now: Time, running_time: Span) -> Vec<(CallError, Span)> {
        let mut ages =
            Vec::from_iter(self.latest.iter().map(|(error, at)| (*error, Span(running_time.0 - at.0))));
        if self.streams.values().any(|stream| stream.may_time_out(now)) {
            ages.push((CallError::TimedOut, Span::ZERO));
        }
        ages
    }

    /// Follows a call of the process. Returns an error if the call shows that something has failed.
    pub(super) fn on_call(&mut self, call: &Call, now: Time) -> Option<CallError> {
        match *call {
            Call::Connect { stream, to, .. } => {
                let opened =
                    Stream { peer: to, is_outgoing: true, unanswered_since: Some(now), has_ended: false };
                self.streams.insert(stream, opened);
                None
            }
            Call::Send { stream, .. } => {
                let stream = self.streams.get_mut(&stream)?;
                if !stream.is_outgoing {
                    // This is the reply to the peer's request.
                    stream.unanswered_since = None;
                    return None;
                }
                stream.unanswered_since.get_or_insert(now);
                stream.has_ended.then_some(CallError::Reset)
            }
            Call::Close { stream } | Call::Reset { stream } => {
                self.streams.remove(&stream)?.may_time_out(now).then_some(CallError::TimedOut)
            }
            _ => None,
        }
    }

    /// Like [`Self::on_call`], for an event that the process receives. `is_gone` says whether a host is down or
    /// stopping.
    pub(super) fn on_event(
        &mut self,
        event: &HostEvent,
        now: Time,
        is_gone: &dyn Fn(HostId) -> bool,
    ) -> Option<CallError> {
        match event {
            HostEvent::Accepted { stream, from, .. } => {
                let accepted =
                    Stream { peer: *from, is_outgoing: false, unanswered_since: None, has_ended: false };
                self.streams.insert(*stream, accepted);
                None
            }
            HostEvent::Connected { stream } => {
                self.streams.get_mut(stream)?.unanswered_since = None;
                None
            }
            HostEvent::Received { stream, data } => {
                let stream = self.streams.get_mut(stream)?;
                if !stream.is_outgoing {
                    // This is a request of the peer.
                    stream.unanswered_since = Some(now);
                    return None;
                }
                stream.unanswered_since = None;
                is_server_error(data).then_some(CallError::Other)
            }
            HostEvent::Ended { stream } => {
                let stream = self.streams.get_mut(stream)?;
                stream.has_ended = true;
                let had_open_request = stream.unanswered_since.take().is_some();
                (had_open_request || is_gone(stream.peer)).then_some(CallError::Other)
            }
            HostEvent::Failed { stream, error } => {
                self.streams.remove(stream);
                Some(match error {
                    StreamError::Refused => CallError::Refused,
                    StreamError::Reset => CallError::Reset,
                    StreamError::TimedOut => CallError::TimedOut,
                    _ => CallError::Other,
                })
            }
            _ => None,
        }
    }
}

/// Whether the data begins like an error of an HTTP server, of Redis or of PostgreSQL.
fn is_server_error(data: &[u8]) -> bool {
    let is_http_5xx = matches!(data, [b'H', b'T', b'T', b'P', b'/', _, _, _, b' ', b'5', ..]);
    let is_redis_error = matches!(data, [b'-', b'A'..=b'Z', ..]);
    let is_postgres_error = matches!(data, [b'E', 0, 0, ..]);
    is_http_5xx || is_redis_error || is_postgres_error
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_core::types::NodeId;

    #[test]
    fn a_request_fails_unless_it_gets_a_good_reply_in_time() {
        let reply = |text: &str| HostEvent::Received { stream: 1, data: text.as_bytes().to_vec() };
        let end = HostEvent::Ended { stream: 1 };
        for (events, is_gone, expected) in [
            (vec![reply("HTTP/1.1 200 OK"), end.clone()], false, None),
            (vec![reply("HTTP/1.1 200 OK"), end.clone()], true, Some(CallError::Other)),
            (vec![reply("HTTP/1.1 503 Unavailable")], false, Some(CallError::Other)),
            (vec![reply("-LOADING")], false, Some(CallError::Other)),
            (vec![end], false, Some(CallError::Other)),
            (vec![], false, Some(CallError::TimedOut)),
        ] {
            let mut calls = FailedCalls::default();
            let later = Time::ZERO + Span::seconds(1);
            calls.on_call(
                &Call::Connect { stream: 1, to: NodeId::new(2).into(), port: 80, from_port: 9 },
                Time::ZERO,
            );
            let error = events.iter().filter_map(|event| calls.on_event(event, later, &|_| is_gone)).last();
            assert_eq!(error.or(calls.on_call(&Call::Close { stream: 1 }, later)), expected, "{events:?}");
        }
    }
}
