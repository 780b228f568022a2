//! The boundary between the world and the kind of nodes that live in it.

use super::{StepResult, Stop, World};
use crate::engine::network::Owner;
use crate::engine::report::RunReport;
use crate::engine::trace::{Ending, Recording};
use crate::engine::workload::ClientEffect;
use crate::interface::replica::{InputOf, Replica};
use crate::scenarios::UnusedPart;
use crate::scenarios::model::Action;

/// Everything that differs between one kind of node and another.
///
/// The world owns what all kinds share: time, the queue of events, the network, the clients and the judge. It calls these
/// methods whenever something happens to a node, and they do their work by calling the world back. For example,
/// [`StateMachines`](super::StateMachines) turn a step into messages and disk writes, while the servers of
/// `seaworthy_server_run` turn it into packets and files.
///
/// The calls are static, so a world is compiled without the code for other kinds of nodes. A node is named by its position
/// in [`World::hosts`].
pub trait Nodes: Sized {
    type Replica: Replica;
    /// The events that the nodes schedule for themselves, and that come back to [`handle`](Self::handle).
    type Event;

    /// Whether a node's view contains its term and the members of its cluster. If it doesn't, the world aims faults by what
    /// it has seen itself: the newest leader, and the nodes that an operator has added.
    const SHOW_TERMS_AND_MEMBERS: bool;

    /// Begins the run, by booting the first nodes and starting the clients and the faults.
    fn start(world: &mut World<'_, Self>) -> StepResult;

    /// Starts one node from its disk. That counts as a step, whose effects are checked and carried out like any others.
    fn boot(world: &mut World<'_, Self>, node: usize, begins_run: bool) -> StepResult;

    /// Lets a node handle an input, and leaves what it asks for in [`World::effects`].
    fn step(world: &mut World<'_, Self>, node: usize, input: InputOf<Self::Replica>);

    /// Carries out those effects, once the checkers have seen them.
    fn carry_out(world: &mut World<'_, Self>, node: usize) -> StepResult;

    /// Ends a node's life, by a power loss or in a way that spares its host.
    fn stop(world: &mut World<'_, Self>, node: usize, how: Ending) -> StepResult;

    fn handle(world: &mut World<'_, Self>, event: Self::Event) -> StepResult;

    /// Does what a client asks for, such as sending a request or adding to the history.
    fn on_client(
        world: &mut World<'_, Self>,
        effect: ClientEffect<<Self::Replica as Replica>::Application>,
    ) -> StepResult;

    /// Decides which of these actions may happen now. Their targets are already node numbers.
    fn admit(world: &mut World<'_, Self>, aimed: Vec<Action>) -> Admission;

    /// Applies an action that was admitted.
    fn apply(world: &mut World<'_, Self>, owner: Owner, action: &Action) -> StepResult;

    /// Ends all faults, restarts the nodes, and sets the time by which the cluster must have recovered.
    fn heal(world: &mut World<'_, Self>) -> StepResult;

    /// Decides whether a healed run goes on, passes or fails.
    fn settle(world: &mut World<'_, Self>, reason: SettleReason) -> StepResult;

    /// Makes the last checks and the report of a run that has come to this `stop`.
    fn finish(world: &mut World<'_, Self>, stop: Stop) -> (RunReport, Recording);
}

/// The result of [`Nodes::admit`].
pub struct Admission {
    pub actions: Vec<Action>,
    /// How the report explains an action of the timeline, given its position, if nothing is left of it.
    pub refusal: fn(usize) -> UnusedPart,
}

/// Why the world asks whether a healed run is over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SettleReason {
    /// An event was handled, so the cluster may have recovered by now.
    AfterEvent,
    /// The time to recover is over.
    Deadline,
    /// The run would end without a failure. This is the last chance to keep it going for further checks.
    BeforeEnd,
}
