//! Tracks which kinds of request the nodes of a server answer.
//!
//! A standby node is meant to refuse some or all requests, but a system doesn't declare that. Seaworthy therefore learns
//! from a fault-free run which requests every node serves, and requires only those after faults.

use crate::base::collections::sorted_map::SortedMap;
use crate::base::time::Span;
use crate::base::workloads::Kind;
use seaworthy_core::types::NodeId;
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

/// The reads or the updates of one workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Service {
    /// The workload, or `None` for a server with commands of its own.
    pub workload: Option<Kind>,
    pub is_update: bool,
}

impl Service {
    /// Every service that any server can have.
    pub fn all() -> Vec<Self> {
        Kind::ALL.into_iter().map(Some).chain([None]).flat_map(Self::both_of).collect()
    }

    pub fn both_of(workload: Option<Kind>) -> [Self; 2] {
        [false, true].map(|is_update| Self { workload, is_update })
    }
}

/// The name of one request, such as `write`.
impl fmt::Display for Service {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match (self.workload.map(Kind::row), self.is_update) {
            (None, false) => "read",
            (None, true) => "update",
            (Some(row), false) => row.read_name.unwrap_or(row.update_name),
            (Some(row), true) => row.update_name,
        })
    }
}

/// The inputs that determine the result of a fault-free run: the number of initial nodes, and the injected bugs.
pub type FaultFreeCluster = (u64, Vec<String>);

/// If a node exits with status 0 within this time in a fault-free run, it is meant to exit.
pub const ONE_SHOT_TIME: Span = Span::seconds(300);

/// The kinds of request that every node answered in a fault-free run.
pub type FaultFreeServices = FaultFreeFindings<FaultFreeCluster, Vec<Service>>;

/// Whether each node is meant to exit.
pub type FaultFreeEnds = FaultFreeFindings<(FaultFreeCluster, NodeId), bool>;

/// A cache of results from fault-free runs, which maps a question `Q` to its answer `A`. Clones share the cache.
#[derive(Clone, Debug)]
pub struct FaultFreeFindings<Q, A>(Arc<Mutex<SortedMap<Q, A>>>);

impl<Q, A> Default for FaultFreeFindings<Q, A> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<Q: Ord, A: Clone> FaultFreeFindings<Q, A> {
    /// Returns the cached answer, or `None` if no run has answered the question yet.
    pub fn of(&self, question: &Q) -> Option<A> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).get(question).cloned()
    }

    pub fn note(&self, question: Q, answer: A) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(question, answer);
    }
}

/// What the nodes of a run have answered after its last fault.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FinalAnswers {
    /// Whether the final check completed all of its stages.
    pub is_complete: bool,
    /// The kinds of request that some node failed to answer, even if it answered later.
    pub doubted: Vec<Service>,
    /// Each node and kind of request whose last attempt went unanswered.
    pub silent: Vec<(NodeId, Service)>,
    /// The nodes that were asked, and have answered nothing.
    pub absent: Vec<NodeId>,
    /// How many requests nodes received after first answering that kind of request, and how many of those they answered.
    pub later_requests: u64,
    pub later_answers: u64,
}
