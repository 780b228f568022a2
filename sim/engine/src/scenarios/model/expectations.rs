//! The scenario settings for what must hold in a run: the liveness phase and the expectations.

use crate::base::property::Property;
use crate::base::time::Span;
use crate::interface::replica::MessageKind;
use serde::{Deserialize, Serialize};

/// The second phase of a run, in which all faults are healed and the cluster must make progress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Liveness {
    /// Whether to run this phase.
    pub check: bool,
    /// How long the cluster may take to elect a leader, answer every operation, and bring all replicas to the same state. A time
    /// that you set is exact. Without it, the cluster gets at least 5s, and more if the scenario has long timeouts or delays, or a
    /// node is still catching up.
    pub within: Option<Span>,
    /// Whether to bring back only a quorum: a random set of nodes that is just large enough to form a quorum in every known
    /// membership configuration. The other nodes stay down. If `false`, all nodes come back.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub surviving_quorum: bool,
    /// Whether to check that operator requests succeed once the cluster has recovered. Seaworthy transfers leadership to another
    /// voter, asks the leader to step down, replaces the leader with a spare node, and adds the old leader back. Each request must
    /// succeed in the time that `within` allows. This has no effect with `surviving_quorum`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub recovery_check: bool,
}

/// A condition that must hold at a given time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Expectation {
    /// When to check the condition, measured from the start of the run. The default is the end of the run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<Span>,
    /// The condition that must hold.
    pub that: Predicate,
}

impl Expectation {
    /// Returns whether this expectation limits how long something takes, in which case it is checked at every step
    /// until `at`.
    pub fn is_time_limit(&self) -> bool {
        matches!(self.that, Predicate::AnsweredWithin(_) | Predicate::LeaderlessAtMost(_))
    }

    /// Returns whether this expectation is for a violation, which ends the run as soon as it is found.
    pub fn is_violation(&self) -> bool {
        matches!(self.that, Predicate::Violated(_))
    }
}

#[doc(hidden)]
impl Expectation {
    /// Whether this expects a mark, a message or the installation of a snapshot.
    pub fn is_occurrence(&self) -> bool {
        matches!(self.that, Predicate::Marked(_) | Predicate::Delivered(_) | Predicate::InstalledSnapshot(_))
    }
}

/// A condition on the state of a run at a given time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, rename_all = "snake_case")]
pub enum Predicate {
    /// Whether a running node is the leader of the highest term that any running node has reached.
    LeaderExists(bool),
    /// This node is a leader.
    Leads(u64),
    /// This node is not a leader.
    DoesNotLead(u64),
    /// This node voted for this candidate in its current term.
    VotedFor {
        /// The node that voted.
        #[cfg_attr(test, schemars(range(min = 1)))]
        node: u64,
        /// The node that received the vote.
        #[cfg_attr(test, schemars(range(min = 1)))]
        candidate: u64,
    },
    /// No running node is in a higher term.
    TermAtMost(u64),
    /// At least one running node is in this term or a higher one.
    TermAtLeast(u64),
    /// At most this many elections have been won so far.
    ElectionsAtMost(u64),
    /// At least this many elections have been won so far.
    ElectionsAtLeast(u64),
    /// The entries in this node's log have exactly these terms.
    Log {
        /// The node's number.
        #[cfg_attr(test, schemars(range(min = 1)))]
        node: u64,
        /// The terms, starting at index 1 or after the node's snapshot.
        terms: Vec<u64>,
    },
    /// Whether all running members agree. They must have identical logs, have applied every entry, and be in the same state. For
    /// a system with the `convergence` guarantee, the nodes' values must be equal.
    Converged(bool),
    /// The leader's configuration is committed, is not joint, and lists exactly these nodes as voters.
    Voters(Vec<u64>),
    /// The leader's configuration is committed, is not joint, and lists exactly these nodes as learners.
    Learners(Vec<u64>),
    /// This node's latest snapshot covers at least this many entries.
    SnapshotAtLeast {
        /// The node's number.
        #[cfg_attr(test, schemars(range(min = 1)))]
        node: u64,
        /// The number of entries.
        entries: u64,
    },
    /// The highest commit index among the running nodes is at least this value.
    CommitAtLeast(u64),
    /// The highest commit index among the running nodes is at most this value.
    CommitAtMost(u64),
    /// At least this many operations have been answered so far.
    AnsweredAtLeast(u64),
    /// At most this many operations have been answered so far.
    AnsweredAtMost(u64),
    /// This client's most recently completed operation returned this answer.
    Answered {
        /// The client's number.
        #[cfg_attr(test, schemars(range(min = 1, max = 200)))]
        client: u32,
        /// The answer as the prompt would print it, such as `OK`, `"value"`, `(nil)` or `(integer) 1`, or `(unknown)` if the
        /// client gave up. For your own application, give the answer as JSON.
        #[serde(with = "crate::scenarios::json_text")]
        #[cfg_attr(test, schemars(schema_with = "crate::scenarios::json_text::schema"))]
        with: String,
    },
    /// Every operation so far was answered within this time. The run stops as soon as an operation waits longer, or ends without
    /// an answer. Operations that still have time left when the run ends are ignored.
    AnsweredWithin(Span),
    /// The cluster has never been without a leader for longer than this, including before the first election. A leader counts
    /// only while it is running and connected to a majority of its voters. Those voters must be running too, and must not know of
    /// a higher term. A link that drops only some messages still counts as connected. The run stops as soon as the limit is
    /// exceeded.
    LeaderlessAtMost(Span),
    /// The run must violate this property, and fails if it does not.
    Violated(Property),
    /// Some node has reached this mark.
    Marked(String),
    /// A message of this kind has reached a running node.
    Delivered(MessageKind),
    /// This node has installed a snapshot from another node. Snapshots that it took itself do not count.
    InstalledSnapshot(u64),
}

impl Liveness {
    /// The time to recover that a scenario with the default settings gets.
    #[doc(hidden)]
    pub const USUAL_WITHIN: Span = Span::seconds(5);
}

impl Default for Liveness {
    fn default() -> Self {
        Self { check: true, within: None, surviving_quorum: false, recovery_check: false }
    }
}
