//! Applies the actions that choose the order of messages, syncs and timers.

use super::held_messages::Fate;
use super::{Nodes, World};
use crate::engine::world::StepResult;
use crate::interface::replica::Replica;
use crate::scenarios::model::Action;
use crate::scenarios::scalar::Target;
use seaworthy_core::types::NodeId;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Applies an action whose targets have already been replaced by node numbers.
    #[cold]
    pub(super) fn apply_ordering_action(&mut self, action: &Action) -> StepResult {
        match *action {
            Action::Hold(ref messages) => self.hold_messages(messages),
            Action::Release(ref messages) => self.release_messages(messages)?,
            Action::Deliver(ref messages) => self.decide_fate(messages, Fate::Deliver)?,
            Action::DeliverCopy(ref messages) => self.decide_fate(messages, Fate::DeliverCopy)?,
            Action::Drop(ref messages) => self.decide_fate(messages, Fate::Drop)?,
            Action::HoldSyncs(Target::Node(node)) => self.hold_syncs(NodeId::new(node)),
            Action::ReleaseSyncs(Target::Node(node)) => self.release_syncs(NodeId::new(node))?,
            Action::FinishSync(Target::Node(node)) => self.finish_sync(NodeId::new(node))?,
            Action::FireTimer(Target::Node(node)) => self.fire_timer(NodeId::new(node))?,
            _ => {
                panic!("this kind of node has no effect for {action:?}, so validation should have refused it")
            }
        }
        Ok(())
    }
}
