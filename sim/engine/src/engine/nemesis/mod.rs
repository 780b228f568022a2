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
    each: Vec<State>,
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
        Self { baseline: Baseline::new(scenario), each: scenario.nemesis.iter().map(state).collect() }
    }

    /// Lets the nemeses use the operator commands that a server declares.
    pub(crate) fn with_operator_commands(mut self, commands: &[String]) -> Self {
        self.baseline.operator_commands = commands.to_vec();
        self
    }

    /// Leaves out the fault that a nemesis would begin now. Returns the time of its next wake.
    pub(crate) fn skip(&self, position: usize, now: Time, random: &mut Randomness) -> Time {
        // A nemesis without a pause between its faults would otherwise wake every microsecond.
        let pause = self.each[position].every.draw(random, Stream::Nemesis(position));
        now + pause.max(self.baseline.heartbeat_interval)
    }

    /// The time of the first wake of each nemesis. A nemesis whose fault needs more nodes than there are never wakes.
    pub fn start(&mut self, random: &mut Randomness) -> Vec<(usize, Time)> {
        let mut wakes = Vec::new();
        for (position, state) in self.each.iter().enumerate() {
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
        let state = self.each.get_mut(position).expect("the world wakes only nemeses that exist");
        let wait = match state.plan.take() {
            Some(mut plan) => match plan.then.take() {
                Some((_, more)) => {
                    actions.extend(more);
                    state.plan = Some(plan);
                    state.duration.draw(random, stream)
                }
                None => {
                    plan.undo(status, actions);
                    state.every.draw(random, stream)
                }
            },
            None => match self.baseline.plan(state.fault, status, random, stream) {
                // No node fits now, for example because there is no leader during an election. Try again soon.
                None => self.baseline.heartbeat_interval,
                Some(plan) => {
                    actions.extend(plan.actions.iter().cloned());
                    if plan.is_instant() {
                        state.every.draw(random, stream)
                    } else {
                        let wait = plan.then.as_ref().map(|(wait, _)| *wait);
                        state.plan = Some(plan);
                        wait.unwrap_or_else(|| state.duration.draw(random, stream))
                    }
                }
            },
        };
        Some(now + wait.max(MIN_WAIT))
    }
}

#[cfg(test)]
mod tests;
