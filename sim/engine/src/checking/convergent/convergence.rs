//! Convergence and no lost updates (Shapiro et al. 2011): after the last fault, all nodes have the same value, and it has
//! every acknowledged update.
//!
//! An update that some node has and another lacks violates `convergence`. One that all nodes lack violates
//! `no_lost_updates`. Before the deadline neither is a violation, because the update may wait in a message or on a disk.

use super::{ConvergentHistory, Update};
use crate::base::property::{About, Property, Quoted, Sentence, Unchecked, Violation};
use crate::base::time::Time;
use seaworthy_core::Application;
use seaworthy_core::types::NodeId;
use seaworthy_log_parsers::printable;

/// The number of bytes that a report quotes before the first difference of two values.
const CONTEXT_BYTES: usize = 40;

/// The nodes that hold a copy of the state.
pub(crate) trait Replicas<A: Application> {
    fn running(&self) -> Vec<NodeId>;
    fn is_any_down(&self) -> bool;
    fn contains(&self, node: NodeId, update: (&A::Command, &A::Answer)) -> bool;
    /// Whether [`Replicas::contains`] can be false for the update with this answer.
    fn can_follow(&self, answer: &A::Answer) -> bool;
    fn shows_value(&self, node: NodeId) -> bool;
    fn are_equal(&self, nodes: [NodeId; 2]) -> bool;
    fn value_text(&self, node: NodeId) -> String;
    /// The last crash of a node that had the update.
    fn last_crashed_with(&self, update: (&A::Command, &A::Answer)) -> Option<(NodeId, Time)>;
    /// `None` if the update has no id that must be unique.
    fn update_id(&self, update: (&A::Command, &A::Answer)) -> Option<String>;
}

/// Why the nodes have not converged.
enum Divergence<'a, A: Application> {
    LostEverywhere(&'a Update<A>),
    MissingAtNode { update: &'a Update<A>, lacks: NodeId, has: NodeId },
    UnequalValues([NodeId; 2]),
}

impl<A: Application> ConvergentHistory<A> {
    /// A cheaper [`Self::check_convergence`] that doesn't build a report.
    pub(crate) fn has_converged(&self, replicas: &dyn Replicas<A>, unchecked: &Unchecked) -> bool {
        self.divergences(replicas, unchecked).next().is_none()
    }

    /// Names a lost update, or else one that a node lacks, or else two values that differ.
    pub(crate) fn check_convergence(
        &self,
        replicas: &dyn Replicas<A>,
        unchecked: &Unchecked,
    ) -> Result<(), Violation> {
        let first = self.divergences(replicas, unchecked).min_by_key(|divergence| match divergence {
            Divergence::LostEverywhere(_) => 0,
            Divergence::MissingAtNode { .. } => 1,
            Divergence::UnequalValues(_) => 2,
        });
        let Some(divergence) = first else { return Ok(()) };
        let (node, detail) = match divergence {
            Divergence::LostEverywhere(Update { answered, first_holder, .. }) => {
                let crashed = replicas.last_crashed_with(answered.pair());
                let cause = match (crashed, first_holder) {
                    (None, Some(node)) => {
                        format!("; {node} had it at the time, and dropped it without crashing")
                            .about(&[&node])
                    }
                    _ => crash_text(crashed),
                };
                let update = answered.describe(&self.text);
                let node = crashed.map(|(node, _)| node).or(*first_holder);
                (
                    node,
                    format!("{update} was acknowledged, but no node has it{cause}").about(&[&update, &cause]),
                )
            }
            Divergence::MissingAtNode { update, lacks, has } => {
                let update = update.answered.describe(&self.text);
                (
                    Some(lacks),
                    format!("{lacks} still lacks {update}, which {has} has").about(&[&update, &has]),
                )
            }
            Divergence::UnequalValues(nodes) => (Some(nodes[1]), difference(replicas, nodes)),
        };
        Err(Violation { node, ..Violation::new(divergence.property(), detail) })
    }

    /// All divergences, except for properties that are switched off. What is cheapest to find comes first.
    fn divergences<'a>(
        &'a self,
        replicas: &'a dyn Replicas<A>,
        unchecked: &'a Unchecked,
    ) -> impl Iterator<Item = Divergence<'a, A>> {
        let nodes = replicas.running();
        let unequal = unequal(replicas, &nodes);
        let updates = self.updates.iter().filter_map(move |update| {
            let has_update = |node: &NodeId| replicas.contains(*node, update.answered.pair());
            let lacks = nodes.iter().copied().find(|node| !has_update(node))?;
            match nodes.iter().copied().find(has_update) {
                Some(has) => Some(Divergence::MissingAtNode { update, lacks, has }),
                // Don't count the update as lost: it may be safe on the disk of a node that stays down.
                None if replicas.is_any_down() => None,
                None => Some(Divergence::LostEverywhere(update)),
            }
        });
        let all = unequal.map(Divergence::UnequalValues).into_iter().chain(updates);
        all.filter(|divergence| !unchecked.contains(divergence.property()))
    }
}

impl<A: Application> Divergence<'_, A> {
    fn property(&self) -> Property {
        match self {
            Self::LostEverywhere(_) => Property::NO_LOST_UPDATES,
            Self::MissingAtNode { .. } | Self::UnequalValues(_) => Property::CONVERGENCE,
        }
    }
}

/// Two of the `nodes` whose values differ.
pub(crate) fn unequal<A: Application>(replicas: &dyn Replicas<A>, nodes: &[NodeId]) -> Option<[NodeId; 2]> {
    nodes.windows(2).map(|pair| [pair[0], pair[1]]).find(|pair| !replicas.are_equal(*pair))
}

/// Describes how the values of two nodes differ.
pub(crate) fn difference<A: Application>(replicas: &dyn Replicas<A>, nodes: [NodeId; 2]) -> Sentence {
    let [one, other] = nodes;
    let [first, second] = around_difference(nodes.map(|node| replicas.value_text(node)));
    format!("{one} has the value {first}, but {other} has {second}").about(&[
        &one,
        &Quoted(&first),
        &other,
        &Quoted(&second),
    ])
}

/// The end of a sentence about a lost update.
pub(super) fn crash_text(crashed: Option<(NodeId, Time)>) -> Sentence {
    crashed.map_or_else(Sentence::default, |(node, at)| {
        format!("; {node} had it when it crashed at {}", at - Time::ZERO).about(&[&node])
    })
}

/// The parts of two texts in which they first differ.
fn around_difference(texts: [String; 2]) -> [String; 2] {
    let common = texts[0].bytes().zip(texts[1].bytes()).take_while(|(one, other)| one == other).count();
    let start = texts[0].floor_char_boundary(common.saturating_sub(CONTEXT_BYTES));
    let cut = if start == 0 { "" } else { "…" };
    texts.map(|text| format!("{cut}{}", printable(&text[start..], super::QUOTED_MAX)))
}
