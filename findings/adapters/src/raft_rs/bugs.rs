//! Mistakes in the use of the library that a scenario can inject. Most of them leave out the workaround for a defect.

/// Votes and acknowledgements leave before they are durable.
pub const SENDS_EARLY: &str = "sends_early";
/// Reads use `ReadOnlyOption::LeaseBased`, wherever the library accepts that.
pub const READS_ON_LEASE: &str = "reads_on_lease";
/// Checkers see the library's next index of each follower without a correction.
pub const SHOWS_RAW_NEXT_INDEX: &str = "shows_raw_next_index";
/// A node without a vote starts an election if it is told to.
pub const LEARNER_CAMPAIGNS: &str = "learner_campaigns";
/// A node may start an election while a received snapshot is being written.
pub const CAMPAIGNS_WHILE_INSTALLING: &str = "campaigns_while_installing";
/// The election of an only voter is left to the library.
pub const SOLE_VOTER_LEADS_AT_ONCE: &str = "sole_voter_leads_at_once";
/// A leader that has lost its vote is not made to step down.
pub const REMOVED_LEADER_STAYS: &str = "removed_leader_stays";
/// A leader whose disk hangs is not made to step down.
pub const LEADS_ON_HANGING_DISK: &str = "leads_on_hanging_disk";
/// Term and vote are not restored after `RawNode::new` has reset them.
pub const FORGETS_TERM_AT_START: &str = "forgets_term_at_start";
/// A leader handles a forwarded read again if it arrives twice.
pub const REPEATS_FORWARDED_READ: &str = "repeats_forwarded_read";
/// A candidate of an earlier term gets no reply.
pub const IGNORES_STALE_CANDIDATE: &str = "ignores_stale_candidate";
/// The commit index is not written before a membership change is applied.
pub const LOSES_COMMIT_OF_CHANGE: &str = "loses_commit_of_change";
/// Entries that change the configuration are written before the commit index that came with them, like all others.
pub const SEPARATES_COMMIT_FROM_CHANGE: &str = "separates_commit_from_change";
/// The library sees the context of a read in the answers of learners too.
pub const LEARNER_CONFIRMS_READ: &str = "learner_confirms_read";
