//! The names of a role's nodes, and the milestones that a node reaches.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// How far a node has come in a run. Each includes those before it.
#[allow(missing_docs, reason = "with comments, the schema would not be a plain list of names")]
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Milestone {
    Started,
    Ready,
    Finished,
}

/// Names the node at this position of its role, counting from 0. That is `db` if the role has one node, and
/// otherwise `worker-1` and so on.
pub fn name_in_role(role: &str, position: u64, count: u64) -> String {
    if count == 1 { role.to_owned() } else { format!("{role}-{}", position + 1) }
}
