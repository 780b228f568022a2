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
    /// Further actions, and how long after the first ones they follow. The duration of the fault starts after them.
    pub(super) then: Option<(Span, Vec<Action>)>,
    undo: Undo,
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
    /// A fault in two stages, of which the second follows after the given time.
    pub(super) fn in_two_stages(actions: Vec<Action>, then: (Span, Vec<Action>), undo: Vec<Action>) -> Self {
        Self { then: Some(then), ..Self::new(actions, Undo::Act(undo)) }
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
        Self { actions, then: None, undo }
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
