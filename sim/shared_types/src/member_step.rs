//! The steps by which an operator changes the members of a cluster.

use serde::{Deserialize, Serialize};

/// One step of a membership change. Each step must be safe to repeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MemberStep {
    /// Announces a node, which then starts with a blank disk.
    Add,
    /// Makes the announced node a full member.
    Promote,
    /// Removes a node, which is then killed.
    Remove,
}

#[doc(hidden)]
impl MemberStep {
    pub fn name(self) -> &'static str {
        match self {
            MemberStep::Add => "add",
            MemberStep::Promote => "promote",
            MemberStep::Remove => "remove",
        }
    }
}
