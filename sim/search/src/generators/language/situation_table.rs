//! The pairs of a situation and a move that the generator `situations` can try. A sweep reports how many of them it reached.

use seaworthy_engine::scenarios::model::NodeSituation;

/// The situations and moves that a system allows, by the names under which a sweep counts them.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct SituationTable {
    pub situations: Vec<NodeSituation>,
    pub moves: Vec<String>,
}
