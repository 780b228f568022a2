//! One fault as a plan: the actions that begin it and those that end it.

use super::target::ClusterStatus;
use crate::base::time::Span;
use crate::scenarios::model::Action;
use crate::scenarios::scalar::targets;
use seaworthy_core::types::NodeId;

/// The actions of one fault.
#[derive(Clone, Debug)]
pub(super) struct FaultPlan {
    /// The actions that begin it, in order.
    pub(super) actions: Vec<Action>,
    /// The duration of the fault starts only after this stage.
    pub(super) second_stage: Option<SecondStage>,
    undo: Undo,
}

/// Further actions of a fault.
#[derive(Clone, Debug)]
pub(super) struct SecondStage {
    /// How long after the first actions these follow.
    pub(super) delay: Span,
    pub(super) actions: Vec<Action>,
}

/// The end of a fault.
#[derive(Clone, Debug)]
pub(super) enum Undo {
    /// The fault is over at once.
    Nothing,
    /// The fault ends by applying these actions.
    Act(Vec<Action>),
    /// The fault ends by restarting this node. If the planned crash hasn't happened yet, the node is crashed first.
    RestartAfterCrash(NodeId),
}

impl FaultPlan {
    pub(super) fn in_two_stages(actions: Vec<Action>, second_stage: SecondStage, undo: Undo) -> Self {
        Self { actions, second_stage: Some(second_stage), undo }
    }

    /// A single action that needs no end.
    pub(super) fn instant(action: Action) -> Self {
        Self::new(vec![action], Undo::Nothing)
    }

    /// A single action, and the one that undoes it.
    pub(super) fn reversible(action: Action, undo: Action) -> Self {
        Self::new(vec![action], Undo::Act(vec![undo]))
    }

    pub(super) fn new(actions: Vec<Action>, undo: Undo) -> Self {
        Self { actions, second_stage: None, undo }
    }

    /// Whether the fault needs no end.
    pub(super) fn is_instant(&self) -> bool {
        matches!(self.undo, Undo::Nothing)
    }

    /// Adds the actions that end the fault to `actions`.
    pub(super) fn undo(self, status: &ClusterStatus, actions: &mut Vec<Action>) {
        match self.undo {
            Undo::Nothing => {}
            Undo::Act(undoing) => actions.extend(undoing),
            Undo::RestartAfterCrash(node) => {
                // A crash that is still to come would otherwise happen after this restart, and never end.
                if status.nodes.iter().any(|state| state.node == node && state.up) {
                    actions.push(Action::Crash(targets(&[node])));
                }
                actions.push(Action::Restart(targets(&[node])));
            }
        }
    }
}
