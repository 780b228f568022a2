//! What must hold in a run.

use crate::base::property::Property;
use crate::base::time::Span;
use crate::interface::replica::MessageKind;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The second phase of a run: all faults are healed, and the cluster must make progress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Liveness {
    /// Whether the run has this phase.
    pub check: bool,
    /// The time within which there must be a leader, every operation must be answered, and all replicas must have
    /// converged.
    pub within: Span,
    /// Whether only a quorum comes back: random nodes, as many as every known configuration needs. The others stay
    /// down. If not, all nodes come back.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub surviving_quorum: bool,
    /// Whether operator requests must succeed after the cluster has recovered: the leader transfers its leadership to
    /// another voter; the leader steps down; a spare node replaces the leader, and the leader is added again. Each must
    /// succeed `within` the same time. Has no effect with `surviving_quorum`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub recovery_check: bool,
}

/// Something that must hold at a given time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Expectation {
    /// The time since the start of the run; by default the end of the run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<Span>,
    /// The statement that must hold.
    pub that: Predicate,
}

impl Expectation {
    /// Whether it limits how long something takes. Then it is checked at every step until `at`.
    pub fn is_time_limit(&self) -> bool {
        matches!(self.that, Predicate::AnsweredWithin(_) | Predicate::LeaderlessAtMost(_))
    }

    /// Whether it expects a violation, which ends the run when it is found.
    pub fn is_violation(&self) -> bool {
        matches!(self.that, Predicate::Violated(_))
    }
}

#[doc(hidden)]
#[easy_ext::ext(ExpectationExt)]
pub impl Expectation {
    /// Whether it expects a mark, a message or the installation of a snapshot.
    fn is_occurrence(&self) -> bool {
        matches!(self.that, Predicate::Marked(_) | Predicate::Delivered(_) | Predicate::InstalledSnapshot(_))
    }
}

/// A statement about a run at a given time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "snake_case")]
pub enum Predicate {
    /// Whether a running node leads in the newest term of all running nodes.
    LeaderExists(bool),
    /// This node is a leader.
    Leads(u64),
    /// This node is no leader.
    DoesNotLead(u64),
    /// In its current term, this node has voted for this candidate.
    VotedFor {
        /// The node that voted.
        #[schemars(range(min = 1))]
        node: u64,
        /// The node that got the vote.
        #[schemars(range(min = 1))]
        candidate: u64,
    },
    /// No running node is in a higher term.
    TermAtMost(u64),
    /// A running node is in this term or a higher one.
    TermAtLeast(u64),
    /// At most this many elections have been won so far.
    ElectionsAtMost(u64),
    /// At least this many elections have been won so far.
    ElectionsAtLeast(u64),
    /// The entries in the log of this node have exactly these terms.
    Log {
        /// The number of the node.
        #[schemars(range(min = 1))]
        node: u64,
        /// The terms, from index 1 or from the end of its snapshot.
        terms: Vec<u64>,
    },
    /// Whether all running members have equal logs, and have applied all entries.
    Converged(bool),
    /// Exactly these nodes are voters, in a configuration of the leader that is committed and not joint.
    Voters(Vec<u64>),
    /// Exactly these nodes are learners, in a configuration of the leader that is committed and not joint.
    Learners(Vec<u64>),
    /// The last snapshot of this node covers at least this many entries.
    SnapshotAtLeast {
        /// The number of the node.
        #[schemars(range(min = 1))]
        node: u64,
        /// The number of entries.
        entries: u64,
    },
    /// The highest commit index of any running node is at least this.
    CommitAtLeast(u64),
    /// The highest commit index of any running node is at most this.
    CommitAtMost(u64),
    /// At least this many operations have been answered so far.
    AnsweredAtLeast(u64),
    /// At most this many operations have been answered so far.
    AnsweredAtMost(u64),
    /// The last completed operation of this client got this answer.
    Answered {
        /// The number of the client.
        #[schemars(range(min = 1, max = 200))]
        client: u32,
        /// The answer, as at the prompt: `OK`, `"value"`, `(nil)`, `(integer) 1`; `(unknown)` if the client gave up.
        /// For another application, its answer as JSON.
        #[serde(with = "crate::scenarios::json_text")]
        #[schemars(schema_with = "crate::scenarios::json_text::schema")]
        with: String,
    },
    /// No operation so far has waited longer than this for its answer, or has ended without one. The run stops as soon as
    /// one does. An operation that is still within its time when the run ends does not count.
    AnsweredWithin(Span),
    /// The cluster has so far never been without a leader for longer than this, the first election included. A leader
    /// counts while it runs, and is connected to a majority of its voters that run and know no higher term.
    /// A link that loses only some messages is connected. The run stops as soon as the time is over.
    LeaderlessAtMost(Span),
    /// The run must violate this property. A run that does not is a failure.
    Violated(Property),
    /// A node has reached this mark so far.
    Marked(String),
    /// A message of this kind has arrived at a running node so far.
    Delivered(MessageKind),
    /// This node has so far installed a snapshot from another node. Those that it takes itself do not count.
    InstalledSnapshot(u64),
}

impl Default for Liveness {
    fn default() -> Self {
        Self { check: true, within: Span::seconds(5), surviving_quorum: false, recovery_check: false }
    }
}
