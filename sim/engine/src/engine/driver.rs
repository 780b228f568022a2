//! Lets a test control a run step by step. The world hides its types behind [`LiveRun`], so that the test's side is
//! compiled only once.

use crate::base::history::ClientId;
use crate::base::observation::View;
use crate::base::time::Time;
use crate::interface::replica::MessageFacts;
use crate::scenarios::Scenario;
use crate::scenarios::model::Action;
use seaworthy_core::types::NodeId;
use std::any::Any;

/// Takes the place of the event loop's `run`. The run ends when `drive` returns.
pub trait Driver: Sync {
    fn drive(&self, run: &mut dyn LiveRun);
}

/// The run has ended early, for example because a node has panicked.
#[derive(Clone, Copy, Debug)]
pub struct RunEnded;

/// A run that is paused between two events.
pub trait LiveRun {
    /// The scenario, fitted to the system's design.
    fn scenario(&self) -> &Scenario;

    fn next_event_at(&self) -> Time;

    /// Handles all events that are due before `time`.
    fn run_before(&mut self, time: Time) -> Result<(), RunEnded>;

    /// Applies an action as a timeline would at `time`. All earlier events must have been handled.
    fn apply(&mut self, time: Time, action: &Action) -> Result<(), RunEnded>;

    /// The node as its user has defined it, or `None` while it is down.
    fn replica(&self, node: NodeId) -> Option<&dyn Any>;

    fn view(&self, node: NodeId) -> &View;

    /// The node for which the target `"leader"` stands.
    fn leader(&self) -> Option<NodeId>;

    /// The messages that are held or in flight, oldest first.
    fn pending_messages(&self) -> Vec<MessageFacts>;

    fn has_ordered_links(&self) -> bool;

    /// Whether `finish_sync` would let the node take a step.
    fn can_finish_sync(&self, node: NodeId) -> bool;

    /// Whether `fire_timer` would do something, and would break nothing that the system assumes about clocks.
    fn can_fire_timer(&self, node: NodeId) -> bool;

    /// Whether the client has an operation that has not ended.
    fn is_busy(&self, client: ClientId) -> bool;

    /// The answer to the client's last completed operation, if it got one.
    fn last_answer(&self, client: ClientId) -> Option<&dyn Any>;
}
