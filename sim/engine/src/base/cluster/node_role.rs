//! The parts that the nodes of a system play, such as proxy and storage.

use super::deployment::Deployment;
use super::node_sets::position;
use super::quorums::MAX_NODES;
use seaworthy_core::types::NodeId;
use seaworthy_shared_types::name_in_role;
use std::ops::Range;

/// How many nodes the fixed roles may use in total, unless the system is a server. Random scenarios have small clusters.
pub(crate) const FIXED_NODES_MAX: u64 = 4;

/// The names by which scenarios already choose nodes.
const RESERVED: [&str; 4] = ["leader", "followers", "any", "all"];

/// The most characters in the name of a role.
pub const NAME_MAX: usize = 40;

/// Whether a role can have this name.
pub fn is_name(name: &str) -> bool {
    is_well_formed(name) && !RESERVED.contains(&name)
}

/// Looks up a node in the result of [`NodeRoles::names_of_nodes`], and falls back to a name such as `n1`.
pub fn name_of_node(node: NodeId, names: &[String]) -> String {
    names.get(position(node)).cloned().unwrap_or_else(|| node.to_string())
}

/// Whether the name of a role can have this character.
pub fn is_plain(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_' || character == '-'
}

fn is_well_formed(name: &str) -> bool {
    (1..=NAME_MAX).contains(&name.len()) && name.chars().all(is_plain)
}

/// A job that some of the nodes do for a whole run. Roles are assigned in order, starting with node 1.
///
/// Every cluster includes at least one node of each role, and `min_voters` can require more. The fixed roles may use at most
/// four nodes in total, except in a system file. A system with roles can't declare `Feature::MinorityDown` or
/// `Feature::MembershipChanges`, because their scenarios treat all nodes alike.
///
/// In a scenario file, `"storage"` means all nodes with that role, and `"storage 2"` the second one. A message rule, or an
/// action that takes one node, is repeated for each node of the role. Seaworthy converts the names to numbers when it reads
/// the file, as `Sweep::file` does, so traces and shrunk scenarios show numbers. The JSON Schema doesn't know your roles, so
/// an editor may mark them as invalid.
///
/// ```
/// # mod seaworthy_sim { pub use seaworthy_engine::base::cluster::node_role::NodeRole; }
/// use seaworthy_sim::NodeRole;
///
/// const ROLES: &[NodeRole] = &[
///     NodeRole::fixed("proxy", 1).without_disk().without_state(),
///     NodeRole::rest("storage").without_clients(),
/// ];
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct NodeRole {
    pub name: &'static str,
    /// `None` for all remaining nodes.
    count: Option<u64>,
    pub has_disk: bool,
    pub has_state: bool,
    pub has_clients: bool,
    pub deployment: &'static Deployment,
}

impl NodeRole {
    /// Creates a role for the next `count` nodes.
    pub const fn fixed(name: &'static str, count: u64) -> Self {
        Self { count: Some(count), ..Self::rest(name) }
    }

    /// Creates a role for all the remaining nodes, of which there is at least one. It must come last in the list.
    pub const fn rest(name: &'static str) -> Self {
        Self {
            name,
            count: None,
            has_disk: true,
            has_state: true,
            has_clients: true,
            deployment: Deployment::PLAIN,
        }
    }

    /// Makes the role's nodes always boot from a blank disk, regardless of what they wrote.
    pub const fn without_disk(self) -> Self {
        Self { has_disk: false, ..self }
    }

    /// Declares that the role's nodes hold no copy of the replicated state, so they don't have to converge.
    /// They need not apply entries either. The convergence functions and `Cluster::members` leave them out.
    pub const fn without_state(self) -> Self {
        Self { has_state: false, ..self }
    }

    /// Stops clients from sending requests to the role's nodes. An `invoke` that names one goes to another node.
    pub const fn without_clients(self) -> Self {
        Self { has_clients: false, ..self }
    }
}

#[doc(hidden)]
impl NodeRole {
    pub fn name(&self) -> &'static str {
        self.name
    }
}

/// The roles of a system; none if all its nodes are alike.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NodeRoles(pub &'static [NodeRole]);

impl NodeRoles {
    /// The role of a node. Its name is empty in a system without roles.
    pub fn of(self, node: NodeId) -> NodeRole {
        // A node's role doesn't depend on the size of the cluster, so assume the smallest one that contains it.
        let cluster_size = node.get();
        let found = self.with_numbers(cluster_size).find(|(_, numbers)| numbers.contains(&node.get()));
        found.map_or(NodeRole::rest(""), |(role, _)| role)
    }

    pub fn has_clients_at(self, node: NodeId) -> bool {
        self.of(node).has_clients
    }

    pub fn deployment_of(self, node: NodeId) -> &'static Deployment {
        self.of(node).deployment
    }

    pub fn any_deployment(self, test: impl Fn(&Deployment) -> bool) -> bool {
        self.0.iter().any(|role| test(role.deployment))
    }

    /// The address of each role that has its own.
    pub fn chosen_addresses(self) -> Vec<std::net::Ipv4Addr> {
        self.0.iter().filter_map(|role| role.deployment.address).collect()
    }

    /// Applies `change` to every role's deployment. The result is leaked, so don't call this for each run.
    #[must_use]
    pub fn with_deployments(self, change: impl Fn(Deployment) -> Deployment) -> Self {
        let changed = |role: &NodeRole| NodeRole {
            deployment: Box::leak(Box::new(change(role.deployment.clone()))),
            ..*role
        };
        Self(Vec::from_iter(self.0.iter().map(changed)).leak())
    }

    /// The name of each node in a cluster of this size, such as `db` or `worker-2`. Empty without roles.
    pub fn names_of_nodes(self, nodes: u64) -> Vec<String> {
        let names = self.with_numbers(nodes).flat_map(|(role, numbers)| {
            let count = numbers.count() as u64;
            (0..count).map(move |position| name_in_role(role.name, position, count))
        });
        names.collect()
    }

    /// Each role with the numbers of its nodes, in a cluster of this size.
    pub fn with_numbers(self, nodes: u64) -> impl Iterator<Item = (NodeRole, Range<u64>)> {
        self.0.iter().scan(1, move |next, role| {
            let start = *next;
            *next = role.count.map_or(nodes + 1, |count| start + count);
            Some((*role, start..*next))
        })
    }

    /// The smallest cluster in which each role has its nodes.
    pub fn min_nodes(self) -> u64 {
        self.0.iter().map(|role| role.count.unwrap_or(1)).fold(0, u64::saturating_add)
    }

    /// Checks the roles' names and counts, and that some role has clients and some role has state.
    pub(crate) fn validate(self) -> Result<(), String> {
        let Some((last, others)) = self.0.split_last() else { return Ok(()) };
        for (position, NodeRole { name, .. }) in self.0.iter().enumerate() {
            if !is_well_formed(name) {
                return Err(format!(
                    "a role name must consist of 1 to {NAME_MAX} letters, digits, `_` and `-`"
                ));
            }
            let is_duplicate = self.0[..position].iter().any(|earlier| earlier.name == *name);
            if RESERVED.contains(name) || is_duplicate {
                return Err(format!("a role cannot be named `{name}`: that name stands for other nodes"));
            }
        }
        let last_takes_rest = last.count.is_none();
        let others_have_counts = others.iter().all(|role| matches!(role.count, Some(1..)));
        if !last_takes_rest || !others_have_counts {
            Err("the last role takes all remaining nodes, and every other role needs a count above 0".into())
        } else if MAX_NODES < self.min_nodes() {
            Err(format!("the roles can have at most {MAX_NODES} nodes in total"))
        } else if !self.0.iter().any(|role| role.has_clients) {
            Err("no role has clients".into())
        } else if !self.0.iter().any(|role| role.has_state) {
            Err("no role has a state".into())
        } else {
            Ok(())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PROXIES: NodeRole = NodeRole::fixed("proxy", 2);
    const STORAGE: NodeRole = NodeRole::rest("storage");

    #[test]
    fn roles_are_given_in_order_and_the_last_takes_the_rest() {
        let roles = NodeRoles(&[PROXIES, STORAGE]);
        let names = [1, 2, 3, 9].map(|node| roles.of(NodeId::new(node)).name);
        assert_eq!((names, roles.min_nodes()), (["proxy", "proxy", "storage", "storage"], 3));
        assert_eq!(roles.validate(), Ok(()));
    }

    #[test]
    fn a_list_that_cannot_work_is_refused() {
        for (roles, mistake) in [
            (vec![PROXIES], "the last role"),
            (vec![NodeRole::rest("proxy"), STORAGE], "the last role"),
            (vec![NodeRole::fixed("proxy", 0), STORAGE], "above 0"),
            (vec![NodeRole::fixed("proxy", u64::MAX), STORAGE], "at most 15"),
            (vec![PROXIES, NodeRole::rest("proxy")], "cannot be named `proxy`"),
            (vec![NodeRole::rest("leader")], "cannot be named `leader`"),
            (vec![NodeRole::rest("a proxy")], "letters"),
            (vec![STORAGE.without_clients()], "no role has clients"),
            (vec![STORAGE.without_state()], "no role has a state"),
        ] {
            let error = NodeRoles(roles.leak()).validate().unwrap_err();
            assert!(error.contains(mistake), "{error}");
        }
    }
}
