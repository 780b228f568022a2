//! What the nodes of a server answer. A standby is meant to refuse some requests, or all, and nothing in a system declares that. So a
//! run without faults shows which requests every node serves, and only these are demanded of each node after faults.

use crate::base::collections::sorted_map::SortedMap;
use crate::base::time::Span;
use crate::base::workloads::Kind;
use seaworthy_core::types::NodeId;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

/// The reads or the updates of one workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Service {
    /// `None` for a server with commands of its own.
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

/// All that the result of a run without faults depends on: the number of founders, and the injected bugs.
pub type CalmCluster = (u64, Vec<String>);

/// A node that ends with 0 within this time in a run without faults is meant to end.
pub const ONE_SHOT_TIME: Span = Span::seconds(300);

/// The services that every node has given in a run without faults.
pub type CalmServices = CalmFindings<CalmCluster, Vec<Service>>;

/// Whether a node is meant to end.
pub type CalmEnds = CalmFindings<(CalmCluster, NodeId), bool>;

/// What runs without faults have shown. Clones share what is known.
#[derive(Clone, Debug)]
pub struct CalmFindings<Q, A>(Arc<Mutex<SortedMap<Q, A>>>);

impl<Q, A> Default for CalmFindings<Q, A> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<Q: Ord, A: Clone> CalmFindings<Q, A> {
    /// `None` until that run was made.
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
    /// Whether every stage has been made.
    pub is_complete: bool,
    /// The services for which a node was found silent, also if it has answered later.
    pub doubted: Vec<Service>,
    /// The services whose last request a node has not answered.
    pub silent: Vec<(NodeId, Service)>,
    /// The nodes that were asked, and have answered nothing.
    pub absent: Vec<NodeId>,
    /// The requests that nodes have had after their first answer of that service, and the answers to these.
    pub(crate) later_requests: u64,
    pub(crate) later_answers: u64,
}

/// How often something was tried, and how often that has succeeded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tries {
    pub tried: u64,
    pub succeeded: u64,
}

impl Tries {
    pub fn count(&mut self, has_succeeded: bool) {
        self.add(Self { tried: 1, succeeded: has_succeeded.into() });
    }

    pub(crate) fn add(&mut self, other: Self) {
        self.tried += other.tried;
        self.succeeded += other.succeeded;
    }
}
