//! What a system promises its clients, and how they may send their requests.

use crate::base::capabilities::{Capabilities, Feature, Shows};
use crate::base::node_role::NodeRoles;
use crate::base::property::{Need, Property};

/// How clients send a request that changes the state. They repeat a read in every case.
///
/// Without sessions, `request.session` is the number of the client, and `request.sequence` counts its operations from 1.
/// A system that shows its applied entries always gets sessions, because its [`Service`](crate::Service) needs them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Requests {
    /// A client opens a session first, and sends the request until it has an answer, to any node.
    #[default]
    InSessions,
    /// The same without sessions, for a system that recognizes a repeated request, or can run it twice.
    Retried,
    /// A client sends the request once, without a session. Without an answer, the outcome stays unknown. Only a refusal,
    /// which promises that the request has no effect, makes the client send it again.
    AtMostOnce,
}

/// The guarantees and the roles of a system, without its types. The default is that of a Raft.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Contract {
    /// Whether it promises convergence instead of linearizability.
    pub(crate) converges: bool,
    pub(crate) read_your_writes: bool,
    pub(crate) monotonic_reads: bool,
    pub(crate) requests: Requests,
    pub(crate) roles: NodeRoles,
}

impl Contract {
    /// Whether a property can be checked for a system with this contract and these capabilities.
    pub(crate) fn applies(&self, capabilities: &Capabilities, property: Property) -> bool {
        let has = |need: &Need| match need {
            Need::AppliedEntries => capabilities.shows != Shows::Answers,
            Need::RaftState => capabilities.shows_raft_state(),
            Need::FollowerReads => capabilities.has(Feature::FollowerReads),
            Need::Linearizability => !self.converges,
            Need::Convergence => self.converges,
            Need::ReadYourWrites => self.read_your_writes,
            Need::MonotonicReads => self.monotonic_reads,
        };
        property.definition().is_none_or(|row| row.needs.iter().all(has))
    }

    pub(crate) fn has_sessions(&self, shows: Shows) -> bool {
        self.requests == Requests::InSessions || shows != Shows::Answers
    }

    /// The declared capabilities, with those that follow from the guarantees and the roles.
    pub(crate) fn capabilities(&self, declared: Capabilities) -> Capabilities {
        Capabilities {
            shows: if self.converges { Shows::Answers } else { declared.shows },
            min_voters: declared.min_voters.max(self.roles.min_nodes()),
            ..declared
        }
    }

    /// Says what is wrong with the roles, or does not go with them.
    pub(crate) fn validate(&self, capabilities: &Capabilities) -> Result<(), String> {
        self.roles.validate()?;
        let mut of_equal_nodes = [Feature::MinorityDown, Feature::MembershipChanges].into_iter();
        match of_equal_nodes.find(|feature| !self.roles.0.is_empty() && capabilities.has(*feature)) {
            Some(feature) => Err(format!(
                "a system with roles cannot have the feature {feature:?}, whose scenarios treat all nodes alike"
            )),
            None => Ok(()),
        }
    }
}
