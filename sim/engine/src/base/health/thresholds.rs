//! The limits above which a link, a disk or a host counts as slow.

use crate::base::time::Span;

/// The limits for a cluster, as fractions of its shortest election timeout and its heartbeat interval.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Thresholds {
    /// The limit on a link's usual latency. An election takes four messages and two syncs, which must end well before the next
    /// election timeout.
    pub(crate) usual_latency: Span,
    /// The limit on a disk's usual sync time, which must leave room for an election too.
    pub(crate) usual_sync: Span,
    /// The limit on a single message or sync.
    pub(crate) delay: Span,
    /// The longest delay that can't disturb a leader. A heartbeat still arrives within an election timeout, even
    /// if one clock is fast and the other one slow by [`Thresholds::DRIFT_PPM`].
    pub(crate) heartbeat_delay: Span,
    /// The limit on a message, sync or step that custom properties use. A round trip with a sync at each end then fits into
    /// an election timeout.
    pub(crate) custom_delay: Span,
    /// The limit on a step that does no work. A hundred such steps fit into a heartbeat interval.
    pub(crate) step: Span,
    /// The limit on encoding or decoding a state.
    pub(crate) work: Span,
}

impl Thresholds {
    /// The greatest probability of loss at which a message arrives after a few attempts.
    pub(crate) const LOSS_PPM: u32 = 200_000;
    /// The greatest drift of a clock that disturbs no leader.
    pub(crate) const DRIFT_PPM: i64 = 100_000;

    pub(crate) fn new(Span(election_timeout): Span, Span(heartbeat_interval): Span) -> Self {
        // The timeout of a follower whose clock is 10% fast, as a leader whose clock is 10% slow measures it.
        let drifted_timeout = election_timeout * 9 / 11;
        Self {
            usual_latency: Span(election_timeout / 8),
            usual_sync: Span(election_timeout / 5),
            delay: Span(election_timeout / 2),
            heartbeat_delay: Span(drifted_timeout.saturating_sub(heartbeat_interval) / 2),
            custom_delay: Span(election_timeout / 4),
            step: Span(heartbeat_interval / 100),
            work: Span(election_timeout),
        }
    }
}
