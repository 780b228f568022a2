//! The properties that checkers verify, and their violations.
//!
//! Programs match on all variants of [`Property`], so it gets no more of them. Further built-in properties are constants,
//! such as [`Property::CATCH_UP`]. They hold a reserved name in [`Property::Custom`], and are written like the variants.

mod names;

use seaworthy_core::types::NodeId;
use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Mutex, PoisonError};

/// The properties that checkers verify, by their names in files and reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, schemars::JsonSchema)]
#[schemars(rename_all = "snake_case", transform = names::describe_constants)]
pub enum Property {
    /// At most one leader is ever elected in a term (Raft §5.2).
    ElectionSafety,
    /// A node grants at most one vote in a term (Raft §5.2).
    VoteOnce,
    /// A node becomes leader only with votes that a quorum has sent it (Raft §5.2).
    LeaderQuorum,
    /// A leader never overwrites or deletes entries of its log (Raft §5.3).
    LeaderAppendOnly,
    /// If two logs hold an entry with the same index and term, they are identical up to that entry (Raft §5.3).
    LogMatching,
    /// A leader's log holds every entry committed in an earlier term (Raft §5.4).
    LeaderCompleteness,
    /// No two nodes commit or apply different entries at one index (Raft §5.4.3).
    StateMachineSafety,
    /// A leader advances its commit index only to an entry of its own term that is durable on a quorum (Raft §5.4.2).
    CommitJustified,
    /// Term, commit index, applied index and match index never decrease, and a vote does not change within its term.
    Monotonicity,
    /// On each node snapshot ≤ applied ≤ commit ≤ last index, and match < next for each follower (Raft Figure 2).
    Order,
    /// Votes and acknowledgements are sent only after the state behind them is durable (thesis §3.8).
    PersistBeforeSend,
    /// A leader's match index covers only entries that are on the follower's disk (Raft Figure 2).
    MatchSoundness,
    /// A node restarts from a prefix of its writes that includes all writes that were reported durable.
    CrashConsistency,
    /// Committed entries are never lost, and only committed requests are acknowledged to clients (Raft §5.4).
    Durability,
    /// Each client request is executed at most once (thesis §6.3).
    ExactlyOnce,
    /// A session is open until the limits end it. While it is open each new request in it runs, and afterwards none does
    /// (thesis §6.3).
    SessionLifetime,
    /// Replicas that have applied the same entries are in the same state (Raft §2).
    ReplicasAgree,
    /// A leader gives up a follower only if that has lost its disk (Protocol-Aware Recovery, FAST'18).
    LostDisks,
    /// Configurations change one at a time, and the quorums of one and the next always overlap (thesis §4; Ongaro,
    /// raft-dev, 2015).
    MembershipSafety,
    /// A snapshot equals the result of the committed log up to its last entry (Raft §7, thesis §5).
    SnapshotMatchesLog,
    /// No node is elected while another holds a lease, and lease reads are answered only under one (thesis §6.4.1).
    LeaseExclusivity,
    /// The log, messages in flight and pending reads of a node stay within the configured limits. Recovery deletes the
    /// files that it has replaced.
    BoundedResources,
    /// All answers are consistent with one order of the operations that respects real time (Herlihy & Wing 1990).
    Linearizability,
    /// A stale read may return an old value, but never one that the key has not had.
    StaleReads,
    /// After the last fault there is soon a leader, every operation ends, and all members catch up.
    Liveness,
    /// While faults last, requests are still answered if a majority of the voters works and its members reach each other
    /// (Raft §2). Without CheckQuorum Raft cannot keep this, so it is checked only with it.
    Availability,
    /// A leader keeps its leadership if no fault, no operator and no change of the membership has disturbed any node for
    /// a while, however busy the nodes and however slow their disks are.
    LeaderStability,
    /// No code panics during a run, and no process under test ends.
    NoPanic,
    /// A process under test answers each input in time, with one valid line.
    ProcessProtocol,
    /// In equal states, a command gives the same answer and the same next state, on every node and at any time.
    DeterministicApplication,
    /// The state of an application is restored from its snapshot, and its commands and answers from their bytes.
    CompleteEncoding,
    /// A property that the program under test defines, by its name.
    Custom(#[schemars(with = "String")] PropertyName),
}

/// The name of a custom property. Each name is stored once for the whole process, so that a [`Property`] is `Copy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize)]
pub struct PropertyName(pub &'static str);

impl PropertyName {
    fn new(name: &str) -> Self {
        static NAMES: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
        let mut names = NAMES.lock().unwrap_or_else(PoisonError::into_inner);
        let name = names.get(name).copied().unwrap_or_else(|| name.to_owned().leak());
        names.insert(name);
        Self(name)
    }
}

impl<'de> serde::Deserialize<'de> for PropertyName {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self::new(&String::deserialize(deserializer)?))
    }
}

impl Property {
    /// A healthy follower or learner answers reads, if the system has reads at followers.
    pub const NODE_AVAILABILITY: Self = Self::Custom(PropertyName("seaworthy::node_availability"));
    /// A healthy member catches up with its leader while clients write.
    pub const CATCH_UP: Self = Self::Custom(PropertyName("seaworthy::catch_up"));
    /// A healthy majority of the committed configuration elects a leader.
    pub const ELECTION_PROGRESS: Self = Self::Custom(PropertyName("seaworthy::election_progress"));
    /// A node stops replicating in a term when it leaves that term.
    pub const APPENDS_IN_TERM: Self = Self::Custom(PropertyName("seaworthy::appends_in_term"));
    /// After the last fault, all nodes of a convergent system get the same value.
    pub const CONVERGENCE: Self = Self::Custom(PropertyName("seaworthy::convergence"));
    /// A convergent system keeps each update that it has acknowledged.
    pub const NO_LOST_UPDATES: Self = Self::Custom(PropertyName("seaworthy::no_lost_updates"));
    /// A read reflects the earlier updates of its client.
    pub const READ_YOUR_WRITES: Self = Self::Custom(PropertyName("seaworthy::read_your_writes"));
    /// A read reflects the updates that earlier reads of its client have reflected.
    pub const MONOTONIC_READS: Self = Self::Custom(PropertyName("seaworthy::monotonic_reads"));

    /// The custom property with this name.
    pub fn custom(name: &str) -> Self {
        Self::Custom(PropertyName::new(name))
    }

    /// The name of a property that the program under test defines; `None` for a built-in one.
    pub fn custom_name(self) -> Option<&'static str> {
        names::name(self).err()
    }

    /// Whether the other checkers can go on after a violation.
    pub(crate) fn can_be_switched_off(self) -> bool {
        !matches!(self, Self::Order | Self::StateMachineSafety | Self::NoPanic | Self::ProcessProtocol)
    }
}

impl fmt::Display for Property {
    /// The name in reports, as in `election_safety`. That of a custom property is quoted.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match names::name(*self) {
            Ok(built_in) => f.write_str(built_in),
            Err(custom) => write!(f, "{custom:?}"),
        }
    }
}

/// The properties that are switched off.
#[derive(Clone, Debug, Default)]
pub(crate) struct Unchecked(pub(crate) Vec<Property>);

impl Unchecked {
    pub(crate) fn contains(&self, property: Property) -> bool {
        self.0.contains(&property) && property.can_be_switched_off()
    }

    /// Drops a violation of one of them.
    #[inline(always)]
    pub(crate) fn filter(&self, verdict: Result<(), Violation>) -> Result<(), Violation> {
        match verdict {
            Ok(()) => Ok(()),
            Err(violation) => self.filter_violation(violation),
        }
    }

    #[cold]
    #[inline(never)]
    fn filter_violation(&self, violation: Violation) -> Result<(), Violation> {
        if self.contains(violation.property) { Ok(()) } else { Err(violation) }
    }
}

/// The violation of a property, as a checker reports it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The property that does not hold.
    pub property: Property,
    /// The node that broke it; `None` if it was not a single one.
    pub node: Option<NodeId>,
    /// The facts that contradict each other, in one or two sentences in the notation (`n1@3`, `7@2`).
    pub detail: String,
}

impl Violation {
    /// A violation that is not that of a single node.
    pub(crate) fn new(property: Property, detail: String) -> Self {
        Self { property, node: None, detail }
    }
}
