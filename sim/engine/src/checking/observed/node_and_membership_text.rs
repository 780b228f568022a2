//! Text forms of nodes and configurations in the details of violations.

use super::observed_cluster::ObservedCluster;
use crate::base::property::{About, Sentence, Subject, Subjects};
use crate::base::text::short_text::ordinal;
use seaworthy_core::membership::Membership;
use seaworthy_core::quorum::JointMajority;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};
use std::fmt;

/// A node in a term: `n1@3`.
pub(crate) struct NodeAtTerm(pub(crate) NodeId, pub(crate) Term);

/// The voters of a configuration: `n1, n2, n3`; of a joint configuration both majorities: `n1, n2 & n2, n3`.
pub(crate) struct Voters<'a>(pub(crate) &'a JointMajority);

/// A configuration: `voters n1, n2, learners n3`.
pub struct MembershipText<'a>(pub &'a Membership);

/// Names an entry by its position, as in `the 7th applied entry`. A system without Raft's state only counts what it applies, and
/// its own log may number the entries differently.
pub(crate) fn nth_applied(number: LogIndex) -> String {
    format!("the {} applied entry", ordinal(number.0))
}

/// Names an entry as `7@2`, or with [`nth_applied`] in a system without terms.
pub(crate) fn entry_text(id: EntryId) -> String {
    if id.term == Term::ZERO { nth_applied(id.index) } else { id.to_string() }
}

impl Subject for NodeAtTerm {
    fn add_to(&self, subjects: &mut Subjects) {
        (self.0, self.1).add_to(subjects);
    }
}

impl Subject for Voters<'_> {
    fn add_to(&self, subjects: &mut Subjects) {
        self.0.add_to(subjects);
    }
}

impl fmt::Display for NodeAtTerm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.0, self.1)
    }
}

impl fmt::Display for Voters<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let JointMajority { incoming, outgoing } = self.0;
        f.write_str(&list_nodes(incoming.voters().iter().copied()))?;
        match outgoing.voters() {
            [] => Ok(()),
            voters => write!(f, " & {}", list_nodes(voters.iter().copied())),
        }
    }
}

impl fmt::Display for MembershipText<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Membership { voters, learners, learners_next, .. } = self.0;
        write!(f, "voters {}", Voters(voters))?;
        for (title, nodes) in [("learners", learners), ("then learners", learners_next)] {
            if !nodes.is_empty() {
                write!(f, ", {title} {}", list_nodes(nodes.iter().copied()))?;
            }
        }
        Ok(())
    }
}

/// The voters for which `pick` returns true: `n1, n3`, or `none`.
pub(crate) fn list_voters(
    observed: &ObservedCluster,
    voters: &JointMajority,
    pick: impl Fn(NodeId) -> bool,
) -> Sentence {
    name_nodes(observed.nodes().map(|node| node.id).filter(|node| voters.contains(*node) && pick(*node)))
}

/// Like [`list_nodes`], but also notes the nodes as subjects of a violation.
pub(crate) fn name_nodes(nodes: impl Iterator<Item = NodeId>) -> Sentence {
    let nodes = Vec::from_iter(nodes);
    list_nodes(nodes.iter().copied()).about(&[&nodes.as_slice()])
}

/// Lists nodes as `n1, n3`, or as `none`.
pub fn list_nodes(nodes: impl Iterator<Item = NodeId>) -> String {
    let names: Vec<_> = nodes.map(|node| node.to_string()).collect();
    if names.is_empty() { "none".into() } else { names.join(", ") }
}
