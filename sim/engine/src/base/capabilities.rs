//! What a system under test shows to the checkers, assumes of its links, and supports.

use crate::base::fault::{FaultKind, frozen};
use crate::base::property::Property;

/// The declaration of a [`Replica`](crate::interface::replica::Replica). Random scenarios keep to it, and a scenario file that needs more is
/// refused.
///
/// ```
/// # mod seaworthy_sim { pub use seaworthy_engine::base::capabilities::*; }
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
    /// What the checkers see of a node.
    pub shows: Shows,
    /// Whether messages from one node to another must arrive in the order in which they were sent. Some may be lost.
    pub assumes_ordered_links: bool,
    /// Whether a message must arrive at most once.
    pub assumes_no_duplicates: bool,
    /// The smallest number of voters with which a cluster works.
    pub min_voters: u64,
    /// When a Raft begins to use a new configuration.
    pub activation: Activation,
    /// The features that the system has.
    pub features: &'static [Feature],
    /// Faults that the system is not meant to survive, besides those that need a feature which it lacks.
    pub unsupported_faults: &'static [frozen::FaultKind],
    /// Properties that the system is not meant to have: see `System::without`.
    pub unchecked: &'static [Property],
}

/// What the checkers see of a node. Each level adds properties to those of the levels before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shows {
    /// Only its answers, as in a system without one order of all commands: `linearizability`, `stale_reads`,
    /// `liveness`, `no_panic`, and `bounded_resources` for the figures that it reports.
    Answers,
    /// Also the entries that it applies, which a [`Service`](crate::interface::replica::Service) reports: `durability`,
    /// `state_machine_safety`, `replicas_agree`, `exactly_once`, `order` and `node_availability`.
    AppliedEntries,
    /// Also role, term, vote, log, commit index and followers, through the `view` and `describe_…` methods of
    /// [`Replica`](crate::interface::replica::Replica): all properties. `docs/your-raft.md` is the guide.
    RaftState,
}

/// When a Raft begins to use the configuration in a log entry. `membership_safety` checks the rules that go with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Activation {
    /// When it appends the entry (thesis §4.1).
    WhenAppended,
    /// When it applies the entry, as etcd and raft-rs do. If a leader commits more entries by the new configuration in the
    /// same step, it must [show](crate::interface::replica::Effects::show) the state in between.
    WhenApplied,
}

/// A capability that only some systems provide.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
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
    /// The system stays safe if a node starts from a blank disk or an old backup.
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
    /// A fixed set of nodes that apply entries in one order, and survive all faults of links, clocks and hosts.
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

    /// A Raft with all features.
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

    /// Whether the system has a feature.
    pub fn has(&self, feature: Feature) -> bool {
        self.features.contains(&feature)
    }

    /// Whether scenarios for the system may have this kind of fault.
    pub fn supports(&self, fault: frozen::FaultKind) -> bool {
        self.allows(FaultKind::of_frozen(fault))
    }

    pub(super) fn rules_out(&self, fault: FaultKind) -> bool {
        fault.frozen().is_some_and(|fault| self.unsupported_faults.contains(&fault))
    }
}

#[doc(hidden)]
#[easy_ext::ext(CapabilitiesExt)]
pub impl Capabilities {
    /// The same for every kind, unless the system is a server. `Declaration::supports` answers for all systems.
    fn allows(&self, fault: FaultKind) -> bool {
        let is_possible = match fault {
            FaultKind::ChangeMembership => self.has(Feature::MembershipChanges),
            FaultKind::TransferLeadership => self.has(Feature::LeadershipTransfer),
            FaultKind::StepDown => self.has(Feature::StepDown),
            FaultKind::TakeSnapshot => self.has(Feature::Snapshots),
            FaultKind::Wipe | FaultKind::RestoreBackup => self.has(Feature::LostDisks),
            FaultKind::CrashAt
            | FaultKind::KillAt
            | FaultKind::FailSync
            | FaultKind::FillDisk
            | FaultKind::CorruptDisk => self.has(Feature::Files),
            FaultKind::Duplicate | FaultKind::Duplication => !self.assumes_no_duplicates,
            _ => !fault.needs_server(),
        };
        is_possible && !self.rules_out(fault)
    }

    #[inline]
    fn shows_raft_state(&self) -> bool {
        self.shows.is_raft_state()
    }
}
