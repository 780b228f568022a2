//! Random faults. Each nemesis of a scenario repeats one fault: it begins it, waits, ends it, and waits again.
//!
//! A nemesis only decides; the world applies its actions. The actions name nodes by number, so that a recording of them
//! is a timeline for another scenario.

mod faults;
mod campaign_against_leader;
mod reconfigure;
mod actions_of_one_fault;
mod normal_settings;
pub mod target;

use crate::base::randomness::{Randomness, Stream};
use crate::base::time::{Span, Time};
use crate::engine::duration_sampler::Sampler;
use crate::scenarios::Scenario;
use crate::scenarios::model::{Action, Fault, Nemesis};
use actions_of_one_fault::FaultPlan;
use normal_settings::Baseline;
use target::ClusterStatus;

/// All nemeses of a run, by their position in the scenario.
///
/// Invariants:
/// - each nemesis draws random numbers from its own stream only;
/// - a nemesis has at most one fault at a time, and ends exactly that.
#[derive(Clone, Debug)]
pub struct Nemeses {
    baseline: Baseline,
    states: Vec<State>,
}

#[derive(Clone, Debug)]
struct State {
    fault: Fault,
    /// The time from the end of one fault to the beginning of the next.
    every: Sampler,
    /// How long each fault lasts.
    duration: Sampler,
    /// The current fault; `None` between faults.
    plan: Option<FaultPlan>,
}

/// The shortest time between two wakes of one nemesis, so that virtual time always advances.
const MIN_WAIT: Span = Span::micros(1);

impl Nemeses {
    /// The nemeses of `scenario`.
    pub(crate) fn new(scenario: &Scenario) -> Self {
        let state = |nemesis: &Nemesis| State {
            fault: nemesis.fault,
            every: Sampler::from(&nemesis.every),
            duration: Sampler::from(&nemesis.duration),
            plan: None,
        };
        Self { baseline: Baseline::new(scenario), states: scenario.nemesis.iter().map(state).collect() }
    }

    /// Lets the nemeses use the operator commands that a server declares.
    pub(crate) fn with_operator_commands(mut self, commands: &[String]) -> Self {
        self.baseline.operator_commands = commands.to_vec();
        self
    }

    /// Leaves out the fault that a nemesis would begin now. Returns the time of its next wake.
    pub(crate) fn skip(&self, position: usize, now: Time, random: &mut Randomness) -> Time {
        // A nemesis without a pause between its faults would otherwise wake every microsecond.
        let pause = self.states[position].every.draw(random, Stream::Nemesis(position));
        now + pause.max(self.baseline.heartbeat_interval)
    }

    /// The time of the first wake of each nemesis. A nemesis whose fault needs more nodes than there are never wakes.
    pub fn start(&mut self, random: &mut Randomness) -> Vec<(usize, Time)> {
        let mut wakes = Vec::new();
        for (position, state) in self.states.iter().enumerate() {
            if state.fault.properties().min_nodes <= self.baseline.nodes {
                let first = state.every.draw(random, Stream::Nemesis(position));
                wakes.push((position, Time::ZERO + first.max(MIN_WAIT)));
            }
        }
        wakes
    }

    /// Begins, continues or ends a fault: adds the actions for the world to `actions`, in order. Returns the time of
    /// the next wake.
    ///
    /// # Panics
    /// If there is no nemesis at `position`.
    pub(crate) fn wake(
        &mut self,
        position: usize,
        now: Time,
        status: &ClusterStatus,
        random: &mut Randomness,
        actions: &mut Vec<Action>,
    ) -> Option<Time> {
        let stream = Stream::Nemesis(position);
        let state = self.states.get_mut(position).expect("the world wakes only nemeses that exist");
        let wait = if let Some(plan) = state.plan.take() {
            state.continue_fault(plan, status, random, stream, actions)
        } else if let Some(plan) = self.baseline.plan(state.fault, status, random, stream) {
            state.begin_fault(plan, random, stream, actions)
        } else {
            // No node fits now, for example because there is no leader during an election. Try again soon.
            self.baseline.heartbeat_interval
        };
        Some(now + wait.max(MIN_WAIT))
    }
}

impl State {
    /// Adds the first actions of `plan`. Returns the time until the next wake.
    fn begin_fault(
        &mut self,
        plan: FaultPlan,
        random: &mut Randomness,
        stream: Stream,
        actions: &mut Vec<Action>,
    ) -> Span {
        actions.extend(plan.actions.iter().cloned());
        if plan.is_instant() {
            return self.every.draw(random, stream);
        }
        let wait = match &plan.second_stage {
            Some(stage) => stage.delay,
            None => self.duration.draw(random, stream),
        };
        self.plan = Some(plan);
        wait
    }

    /// Adds the second stage of `plan` if that is still to come, and otherwise ends the fault. Returns the time until the
    /// next wake.
    fn continue_fault(
        &mut self,
        mut plan: FaultPlan,
        status: &ClusterStatus,
        random: &mut Randomness,
        stream: Stream,
        actions: &mut Vec<Action>,
    ) -> Span {
        if let Some(stage) = plan.second_stage.take() {
            actions.extend(stage.actions);
            self.plan = Some(plan);
            self.duration.draw(random, stream)
        } else {
            plan.undo(status, actions);
            self.every.draw(random, stream)
        }
    }
}

#[cfg(test)]
mod tests;
