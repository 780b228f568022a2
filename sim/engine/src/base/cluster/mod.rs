//! The shape of a cluster: its quorums, its sets of nodes, and the role and version of each node.

pub mod quorums;
pub mod node_sets;
pub mod deployment;
pub mod node_role;
pub mod version;
