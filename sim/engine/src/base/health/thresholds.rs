//! The one table that says what is slow.

use crate::base::time::Span;

/// The limits for a cluster, as parts of its shortest election timeout and its heartbeat interval.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Thresholds {
    /// For the usual latency of a link. An election takes four messages and two syncs, which must end well before the next
    /// election timeout.
    pub(crate) usual_latency: Span,
    /// For the usual sync of a disk, for the same reason.
    pub(crate) usual_sync: Span,
    /// For a single message or sync.
    pub(crate) delay: Span,
    /// For a message that must not disturb a leader. A heartbeat then arrives before an election timeout has passed, also
    /// if one clock is fast and the other one slow by [`Thresholds::DRIFT_PPM`].
    pub(crate) heartbeat_delay: Span,
    /// For a message, sync or step, as the properties of a user see it. A round trip with a sync at each end then fits into
    /// an election timeout.
    pub(crate) custom_delay: Span,
    /// For a step without work: a hundred of them fit into a heartbeat interval.
    pub(crate) step: Span,
    /// For encoding or decoding a state.
    pub(crate) work: Span,
}

impl Thresholds {
    /// The greatest probability of loss at which a message arrives after a few attempts.
    pub(crate) const LOSS_PPM: u32 = 200_000;
    /// The greatest drift of a clock that disturbs no leader.
    pub(crate) const DRIFT_PPM: i64 = 100_000;

    pub(crate) fn new(Span(election_timeout): Span, Span(heartbeat_interval): Span) -> Self {
        Self {
            usual_latency: Span(election_timeout / 8),
            usual_sync: Span(election_timeout / 5),
            delay: Span(election_timeout / 2),
            heartbeat_delay: Span((election_timeout * 9 / 11).saturating_sub(heartbeat_interval) / 2),
            custom_delay: Span(election_timeout / 4),
            step: Span(heartbeat_interval / 100),
            work: Span(election_timeout),
        }
    }
}
