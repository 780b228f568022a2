//! What a system under test shows to the checkers, assumes of its links, and supports.

use crate::base::fault::{FaultKind, ProtocolNeeds};
use crate::base::property::Property;

/// Declares what a [`Replica`](crate::interface::replica::Replica) exposes, assumes and supports. Random scenarios stay
/// within these capabilities, and a scenario file that needs more is rejected.
///
/// ```
/// # mod seaworthy_sim { pub use seaworthy_engine::base::declarations::capabilities::*; }
/// use seaworthy_sim::{Capabilities, Feature};
///
/// const OVER_TCP: Capabilities = Capabilities {
///     assumes_ordered_links: true,
///     assumes_no_duplicates: true,
///     features: &[Feature::MinorityDown],
///     ..Capabilities::BASIC
/// };
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Capabilities {
    /// How much of a node's state the checkers can see.
    pub shows: Shows,
    /// Whether the system requires messages between two nodes to arrive in the order they were sent. They may still be
    /// lost.
    pub assumes_ordered_links: bool,
    /// Whether the system requires that messages are never duplicated.
    pub assumes_no_duplicates: bool,
    /// The smallest number of voters that the system supports.
    pub min_voters: u64,
    /// When a Raft switches to a new configuration.
    pub activation: Activation,
    /// The features that the system supports.
    pub features: &'static [Feature],
    /// The faults that the system isn't designed to survive. You don't need to list faults that require an unsupported
    /// feature.
    ///
    /// Each name rules out only that fault, so list the related ones too. Whatever you list, a message to a crashed node
    /// is lost, and a crashed node restarts when the faults end.
    pub unsupported_faults: &'static [FaultKind],
    /// The properties that the system doesn't promise, and that shouldn't be checked. See `System::without`.
    pub unchecked: &'static [Property],
}

/// How much of a node's state the checkers can see. Each level enables more properties than the one before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shows {
    /// Only the node's answers are visible, as in a system that doesn't put all commands in one order. This enables
    /// `linearizability`, `stale_reads`, `liveness` and `no_panic`, and `bounded_resources` for any usage that the node
    /// reports.
    Answers,
    /// The applied entries are visible too, as reported by a [`Service`](crate::interface::replica::Service). This adds
    /// `durability`, `state_machine_safety`, `replicas_agree`, `exactly_once`, `order` and `node_availability`.
    AppliedEntries,
    /// The role, term, vote, log, commit index and followers are visible too, through the `view` and `describe_…`
    /// methods of [`Replica`](crate::interface::replica::Replica). This enables every property. See
    /// `docs/declarations.md` for a guide.
    RaftState,
}

/// When a Raft switches to the configuration in a log entry. This determines which rules `membership_safety` checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Activation {
    /// As soon as the node appends the entry (thesis §4.1).
    WhenAppended,
    /// When the node applies the entry, as in etcd and raft-rs. If a leader goes on to commit more entries under the
    /// new configuration in the same step, it must [show](crate::interface::replica::Effects::show) the intermediate
    /// state.
    WhenApplied,
}

/// A capability that only some systems provide.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Feature {
    /// The system makes progress while a minority of its nodes stays down.
    MinorityDown,
    /// The system respects `cluster.pre_vote`.
    PreVote,
    /// The system respects `cluster.check_quorum`.
    CheckQuorum,
    /// Followers can answer linearizable reads.
    FollowerReads,
    /// The cluster can include members that do not vote.
    Learners,
    /// The cluster can add and remove members.
    MembershipChanges,
    /// The leader transfers leadership on request.
    LeadershipTransfer,
    /// The leader steps down on request.
    StepDown,
    /// Nodes take a snapshot every `snapshot_interval` entries, and on request.
    Snapshots,
    /// Nodes also take a snapshot once they reach `snapshot_bytes`.
    SnapshotsBySize,
    /// The leader can answer reads under a lease.
    Leases,
    /// The system stays safe if a node starts from a blank disk. Scenarios may then also use `restore_backup`, which random runs
    /// never do. A node can't tell an old backup from its own disk, so that action breaks most Rafts, including ours.
    LostDisks,
    /// The system provides a `StorageFormat`, so file faults apply to it.
    Files,
    /// Nodes can start from the terms, votes and logs in `cluster.initial`.
    InitialLogs,
}

impl Shows {
    pub(crate) const fn is_raft_state(self) -> bool {
        matches!(self, Self::RaftState)
    }
}

impl Capabilities {
    /// A fixed set of nodes that apply entries in a single order, and tolerate all network, clock and host faults.
    pub const BASIC: Self = Self {
        shows: Shows::AppliedEntries,
        assumes_ordered_links: false,
        assumes_no_duplicates: false,
        min_voters: 1,
        activation: Activation::WhenAppended,
        features: &[],
        unsupported_faults: &[],
        unchecked: &[],
    };

    /// A Raft that supports every feature.
    pub const FULL_RAFT: Self = Self {
        shows: Shows::RaftState,
        features: &[
            Feature::MinorityDown,
            Feature::PreVote,
            Feature::CheckQuorum,
            Feature::FollowerReads,
            Feature::Learners,
            Feature::MembershipChanges,
            Feature::LeadershipTransfer,
            Feature::StepDown,
            Feature::Snapshots,
            Feature::SnapshotsBySize,
            Feature::Leases,
            Feature::LostDisks,
            Feature::Files,
            Feature::InitialLogs,
        ],
        ..Self::BASIC
    };

    /// A Raft that shows its state and supports these features.
    pub const fn raft(features: &'static [Feature]) -> Self {
        Self { shows: Shows::RaftState, features, ..Self::BASIC }
    }

    /// Returns whether the system supports a feature.
    pub fn has(&self, feature: Feature) -> bool {
        self.features.contains(&feature)
    }

    /// Returns whether the system's scenarios may include this kind of fault. For a server, its design decides too.
    pub fn supports(&self, fault: FaultKind) -> bool {
        let is_possible = match fault.facts().of_protocol {
            // The design decides about versions.
            ProtocolNeeds::Nothing | ProtocolNeeds::Upgrades | ProtocolNeeds::Downgrades => {
                !fault.facts().needs_server()
            }
            ProtocolNeeds::Members => self.has(Feature::MembershipChanges),
            ProtocolNeeds::Transfers => self.has(Feature::LeadershipTransfer),
            ProtocolNeeds::StepDown => self.has(Feature::StepDown),
            ProtocolNeeds::Snapshots => self.has(Feature::Snapshots),
            ProtocolNeeds::LostDisks => self.has(Feature::LostDisks),
            ProtocolNeeds::Files => self.has(Feature::Files),
            ProtocolNeeds::Duplicates => !self.assumes_no_duplicates,
            ProtocolNeeds::Never => false,
        };
        is_possible && !self.rules_out(fault)
    }

    pub(crate) fn rules_out(&self, fault: FaultKind) -> bool {
        self.unsupported_faults.contains(&fault)
    }
}

#[doc(hidden)]
impl Capabilities {
    #[inline]
    pub fn shows_raft_state(&self) -> bool {
        self.shows.is_raft_state()
    }
}
