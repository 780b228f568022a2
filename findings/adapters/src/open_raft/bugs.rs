//! Mistakes in the use of the library that a scenario can inject. Most of them leave out the workaround for a defect.

/// The storage reports votes and entries as durable before they are, so votes and acknowledgements leave early.
pub const SENDS_EARLY: &str = "sends_early";
/// A restarted leader continues its term, as it does by default.
pub const RESTORES_LEADER: &str = "restores_leader";
/// The library gets the heartbeat interval of the scenario, even if a round trip takes longer.
pub const SHORT_HEARTBEAT_INTERVAL: &str = "short_heartbeat_interval";
/// A stream reports each acknowledgement, even if a later request with the same last entry is in flight.
pub const REPORTS_EVERY_ACKNOWLEDGEMENT: &str = "reports_every_acknowledgement";
/// A node takes a snapshot even if its last applied entry is of an earlier term.
pub const SNAPSHOTS_EARLIER_TERM: &str = "snapshots_earlier_term";
/// The answer to a snapshot leaves as soon as the library gives it.
pub const ACKNOWLEDGES_SNAPSHOT_EARLY: &str = "acknowledges_snapshot_early";
/// A leader whose transfer has failed is not made to step down.
pub const TRANSFER_NEVER_EXPIRES: &str = "transfer_never_expires";
/// A leader that hears no quorum is not made to step down.
pub const LEADS_WITHOUT_QUORUM: &str = "leads_without_quorum";
/// A node that grants a vote does not draw a new election timeout.
pub const KEEPS_ELECTION_TIMEOUT: &str = "keeps_election_timeout";
/// A received snapshot is installed even if the log has its last entry.
pub const INSTALLS_SNAPSHOT_INSIDE_LOG: &str = "installs_snapshot_inside_log";

pub(super) const ALL: &[&str] = &[
    SENDS_EARLY,
    RESTORES_LEADER,
    SHORT_HEARTBEAT_INTERVAL,
    REPORTS_EVERY_ACKNOWLEDGEMENT,
    SNAPSHOTS_EARLIER_TERM,
    ACKNOWLEDGES_SNAPSHOT_EARLY,
    TRANSFER_NEVER_EXPIRES,
    LEADS_WITHOUT_QUORUM,
    KEEPS_ELECTION_TIMEOUT,
    INSTALLS_SNAPSHOT_INSIDE_LOG,
];
