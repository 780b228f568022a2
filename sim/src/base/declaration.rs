//! The one record of what a system shows, assumes, supports and promises.

use crate::base::capabilities::{Capabilities, Feature, Shows};
use crate::base::node_role::NodeRoles;
use crate::base::property::{Need, Property, Unchecked};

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

/// What a system declares. The constants and [`Guarantees`](crate::Guarantees) of a replica convert into it, and so does the
/// `hello` of a process. Generators, validation, the world and the checkers read it. It is private, so it can get new fields.
#[derive(Clone, Debug)]
pub(crate) struct Declaration {
    pub(crate) capabilities: Capabilities,
    /// Whether it promises convergence instead of linearizability.
    pub(crate) converges: bool,
    pub(crate) read_your_writes: bool,
    pub(crate) monotonic_reads: bool,
    pub(crate) requests: Requests,
    pub(crate) has_clients: bool,
    pub(crate) roles: NodeRoles,
    pub(crate) unchecked: Unchecked,
}

impl Declaration {
    /// A linearizable system with sessions, whose nodes are all alike.
    pub(crate) fn new(capabilities: Capabilities) -> Self {
        Self {
            capabilities,
            converges: false,
            read_your_writes: false,
            monotonic_reads: false,
            requests: Requests::InSessions,
            has_clients: true,
            roles: NodeRoles::default(),
            unchecked: Unchecked { by_system: capabilities.unchecked, ..Unchecked::default() },
        }
    }

    /// Adds the capabilities that follow from the guarantees and the roles. The error says what is wrong with the roles, or
    /// does not go with them.
    pub(crate) fn completed(mut self) -> Result<Self, String> {
        self.roles.validate()?;
        for feature in [Feature::MinorityDown, Feature::MembershipChanges] {
            if !self.roles.0.is_empty() && self.capabilities.has(feature) {
                return Err(format!(
                    "a system with roles cannot have the feature {feature:?}, whose scenarios treat all nodes alike"
                ));
            }
        }
        if self.converges || !self.has_clients && !self.capabilities.shows_raft_state() {
            self.capabilities.shows = Shows::Answers;
        }
        self.capabilities.min_voters = self.capabilities.min_voters.max(self.roles.min_nodes());
        Ok(self)
    }

    /// Whether a property applies to the system, and is not switched off.
    pub(crate) fn checks(&self, property: Property) -> bool {
        let has = |need: &Need| match need {
            Need::AppliedEntries => self.capabilities.shows != Shows::Answers,
            Need::RaftState => self.capabilities.shows_raft_state(),
            Need::FollowerReads => self.capabilities.has(Feature::FollowerReads),
            Need::Linearizability => !self.converges && self.has_clients,
            Need::Clients => self.has_clients,
            Need::Convergence => self.converges,
            Need::ReadYourWrites => self.read_your_writes,
            Need::MonotonicReads => self.monotonic_reads,
        };
        property.definition().is_none_or(|row| row.needs.iter().all(has))
            && !self.unchecked.contains(property)
    }

    pub(crate) fn has_sessions(&self) -> bool {
        self.has_clients
            && (self.requests == Requests::InSessions || self.capabilities.shows != Shows::Answers)
    }
}
