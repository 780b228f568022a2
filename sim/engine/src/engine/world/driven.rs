//! Implements [`LiveRun`] for the world, so that a test's [`Driver`] can control a run step by step.

use super::{Nodes, StepResult, Stop, World};
use crate::base::history::{ClientId, Completion};
use crate::base::observation::View;
use crate::base::time::Time;
use crate::engine::driver::{Driver, LiveRun, RunEnded};
use crate::engine::host::position;
use crate::engine::report::RunReport;
use crate::engine::trace::Recording;
use crate::interface::replica::{MessageFacts, Replica};
use crate::scenarios::Scenario;
use crate::scenarios::model::Action;
use seaworthy_core::types::NodeId;
use std::any::Any;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Lets `driver` control the run, and ends it without a liveness phase.
    #[cold]
    pub(crate) fn run_driven(self, driver: &dyn Driver) -> (RunReport, Recording) {
        let mut run = DrivenWorld { world: self, stop: None };
        driver.drive(&mut run);
        run.world.into_report(run.stop.unwrap_or(Stop::Ended))
    }
}

struct DrivenWorld<'a, N: Nodes> {
    world: World<'a, N>,
    /// Why the run has ended, if it has.
    stop: Option<Stop>,
}

impl<'a, N: Nodes> DrivenWorld<'a, N> {
    /// Calls `work` unless the run has ended, and remembers it if `work` ends the run.
    fn unless_ended(
        &mut self,
        work: &mut dyn FnMut(&mut World<'a, N>) -> StepResult,
    ) -> Result<(), RunEnded> {
        if self.stop.is_none() {
            self.stop = self.world.catching_panic(work).err();
        }
        if self.stop.is_none() { Ok(()) } else { Err(RunEnded) }
    }
}

impl<R: Replica, N: Nodes<Replica = R>> LiveRun for DrivenWorld<'_, N> {
    fn scenario(&self) -> &Scenario {
        &self.world.scenario
    }

    fn next_event_at(&self) -> Time {
        self.world.next_event_at()
    }

    fn run_before(&mut self, time: Time) -> Result<(), RunEnded> {
        self.unless_ended(&mut |world| {
            while world.next_event_at() < time {
                world.step()?;
            }
            Ok(())
        })
    }

    fn apply(&mut self, time: Time, action: &Action) -> Result<(), RunEnded> {
        self.unless_ended(&mut |world| world.apply_action_at(time, action))
    }

    fn replica(&self, node: NodeId) -> Option<&dyn Any> {
        self.world.hosts[position(node)].replica.as_ref().map(self.world.replica_type.own_node)
    }

    fn view(&self, node: NodeId) -> &View {
        self.world.node(node).1
    }

    fn leader(&self) -> Option<NodeId> {
        self.world.status().leader()
    }

    fn pending_messages(&self) -> Vec<MessageFacts> {
        self.world.pending_messages().iter().map(|message| message.facts).collect()
    }

    fn has_ordered_links(&self) -> bool {
        self.world.network.is_ordered()
    }

    fn can_finish_sync(&self, node: NodeId) -> bool {
        let host = &self.world.hosts[position(node)];
        host.disk.is_syncing() && !host.paused
    }

    fn can_fire_timer(&self, node: NodeId) -> bool {
        self.world.may_jump_clocks() && self.world.can_fire_timer(position(node))
    }

    fn is_busy(&self, client: ClientId) -> bool {
        self.world.clients.is_busy(client)
    }

    fn last_answer(&self, client: ClientId) -> Option<&dyn Any> {
        match self.world.last_completion(client)? {
            Completion::Ok(answer) => Some(answer),
            Completion::Failed | Completion::Unknown => None,
        }
    }
}
