//! The pairs that the generator `situations` goes through, which the report of a sweep compares with those that it has reached.

use crate::scenarios::model::NodeSituation;

/// The situations and moves that a system allows, by the names under which a sweep counts them.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct SituationTable {
    pub situations: Vec<NodeSituation>,
    pub moves: Vec<String>,
}
