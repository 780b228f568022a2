//! Decides when faults may happen, and remembers those that end by themselves.

use super::held_messages::HeldMessages;
use super::{Nodes, World};
use crate::base::declarations::declaration::Declaration;
use crate::base::fault::FaultKind;
use crate::base::randomness::Randomness;
use crate::base::time::Time;
use crate::engine::event::Event;
use crate::engine::nemesis::Nemeses;
use crate::interface::replica::Replica;
use crate::scenarios::model::{Action, Scenario};
use seaworthy_core::types::NodeId;

/// The sources of a run's faults, and what they have left waiting.
pub struct Faults<R: Replica> {
    pub(super) nemeses: Nemeses,
    /// No fault begins before this time. Nodes set it while they need a period without faults.
    pub held_until: Time,
    /// The run's own random source, which is set aside during a start that the run shares with other runs.
    pub own_random: Option<Randomness>,
    /// The pauses that end by themselves. Their events have the positions that follow those of the timeline.
    pub(super) ending_pauses: Vec<TimedPause>,
    /// The messages of clogged nodes, in the order of their arrival.
    pub(crate) clogged: Vec<Event<R>>,
    pub(super) held: HeldMessages<R>,
}

#[derive(Clone, Copy)]
pub(super) struct TimedPause {
    pub(super) node: NodeId,
    /// Which of the node's pauses it is, counted from 1.
    pub(super) number: u32,
}

impl<R: Replica> Faults<R> {
    pub(crate) fn new(scenario: &Scenario, declaration: &Declaration) -> Self {
        Self {
            nemeses: Nemeses::new(scenario).with_operator_commands(declaration.operator_commands()),
            held_until: Time::ZERO,
            own_random: None,
            ending_pauses: Vec::new(),
            clogged: Vec::new(),
            held: HeldMessages::new(),
        }
    }

    /// The first wake of each nemesis. Its times always come from the run's own seed.
    pub(crate) fn start_nemeses(&mut self, random: &mut Randomness) -> Vec<(usize, Time)> {
        self.nemeses.start(self.own_random.as_mut().unwrap_or(random))
    }

    /// The time at which a nemesis wakes again, if its fault is left out now.
    pub(super) fn skip(&mut self, position: usize, now: Time, random: &mut Randomness) -> Time {
        self.nemeses.skip(position, now, self.own_random.as_mut().unwrap_or(random))
    }
}

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    #[inline(always)]
    pub fn holds_faults_back(&self) -> bool {
        self.awaits_first_answer() || self.faults.own_random.is_some() || self.now < self.faults.held_until
    }

    /// A fault that hits a node during its first start only makes the start longer, and leaves little of the run for
    /// operations. So a scenario may ask for its faults to wait until the system serves.
    #[inline(always)]
    pub fn awaits_first_answer(&self) -> bool {
        if !self.scenario.faults_after_first_answer || !self.declaration.has_clients {
            return false;
        }
        let is_server = self.declaration.server.is_some();
        self.counts.operations.ok == 0 || (is_server && self.hosts.iter().any(|host| host.awaits_others))
    }

    /// Whether a shared start still lasts, although its time is over.
    pub fn is_shared_start_due(&self) -> bool {
        self.faults.own_random.is_some()
            && self.scenario.shared_start.is_some_and(|start| Time::ZERO + start.until <= self.now)
    }

    /// Whether an action of the timeline comes too early.
    pub(crate) fn leaves_out(&self, action: &Action) -> bool {
        // Leave out every action once a shared start is overdue, because it must not depend on the operations of one run.
        if self.is_shared_start_due() {
            return true;
        }
        let is_harmless = matches!(action.fault_kind(), None | Some(FaultKind::Heal | FaultKind::Restart));
        self.holds_faults_back() && !is_harmless
    }
}
