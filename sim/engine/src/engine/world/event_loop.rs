//! The whole life of a run.
//!
//! Nothing in a run happens except through the queue of events. The loop takes the earliest one, and jumps to its time. Most
//! events are the input of one node, which takes a step. The checkers see that step, and then its effects become new events:
//! a message arrives later, a sync ends later, a timer fires later. Faults and clients are events too.
//!
//! When the scenario's duration is over, the world heals all faults. The same loop then goes on until the cluster has
//! recovered, or until its time for that has run out.

use super::nodes::SettleReason;
use super::waits::Scheduled;
use super::{Nodes, Phase, StepResult, Stop, World, limits};
use crate::base::execution::catch_panic::{Panic, catch_panic};
use crate::base::execution::interruption::RunDeadline;
use crate::engine::event::Event;
use crate::engine::pending_events::Due;
use crate::engine::report::{Cutoff, RunReport};
use crate::engine::trace::Recording;
use crate::interface::replica::{InputOf, Replica};

/// The largest number of future events, so that a run in which messages keep causing more messages ends before it uses
/// up the memory. Ordinary runs have at most some thousand.
pub const MAX_PENDING: usize = 200_000;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Runs to the end.
    pub fn run(self) -> (RunReport, Recording) {
        self.run_with(|_| Ok(()))
    }

    /// Like [`Self::run`], but calls `before_event` each time round the loop.
    pub fn run_with(
        mut self,
        mut before_event: impl FnMut(&mut Self) -> StepResult,
    ) -> (RunReport, Recording) {
        let deadline = RunDeadline::from_now();
        let stop = self.until_panic(|world| {
            loop {
                if let Err(stop) = before_event(world).and_then(|()| world.step()) {
                    break stop;
                }
                if deadline.ends_run() {
                    break world.interrupt();
                }
                if let Some(limit) = world.observers.limit {
                    world.keep_recording_within(limit);
                }
            }
        });
        self.into_report(stop)
    }

    /// Calls `work`. If the system panics, that ends the run as a violation.
    pub fn until_panic(&mut self, work: impl FnOnce(&mut Self) -> Stop) -> Stop {
        catch_panic(|| work(self)).unwrap_or_else(|panic| self.stop_after(&panic))
    }

    /// Like [`Self::until_panic`], for work after which the run may go on.
    pub(super) fn catching_panic(&mut self, work: &mut dyn FnMut(&mut Self) -> StepResult) -> StepResult {
        catch_panic(|| work(self)).unwrap_or_else(|panic| Err(self.stop_after(&panic)))
    }

    fn stop_after(&mut self, panic: &Panic) -> Stop {
        // If the step has broken an essential rule, report that instead: it can't go on properly then, so its panic is only a
        // consequence.
        let cause =
            self.effects.violation.take_if(|violation| violation.rule.is_some_and(|rule| rule.is_essential));
        cause.map_or_else(|| self.observers.judge.on_panic(panic), Stop::from)
    }

    /// Handles the next event.
    ///
    /// # Errors
    /// When the run has ended. Do not call it again then.
    pub fn step(&mut self) -> StepResult {
        match self.next_event() {
            Err(Stop::Ended) if self.phase == Phase::Healed && self.scenario.liveness.check => {
                N::settle(self, SettleReason::BeforeEnd)
            }
            result => result,
        }
    }

    #[inline(always)]
    fn next_event(&mut self) -> StepResult {
        let (now, event) = self.queue.pop().expect("the end of the run is in the queue");
        assert!(self.now <= now, "virtual time never goes back");
        let before = self.now;
        self.set_time(now);

        // Time itself can break a rule, for example if a request has waited too long.
        if self.observers.judge.watches_time(now) {
            let (judge, run) = self.judge();
            judge.before_event(&run, before).map_err(|stop| self.stop_between_events(stop))?;
        }

        let steps_before = self.observers.steps;
        self.handle(event)?;
        if self.waits.is_some() {
            self.follow_waits()?;
        }

        // The built-in checkers have seen each step as it happened. The user's properties look at the whole cluster now.
        let has_stepped = steps_before < self.observers.steps;
        self.check_after_event(has_stepped)?;

        if self.options.max_steps <= self.observers.steps + limits::LAST_STEPS {
            self.near_limit_of_steps()?;
        }
        if MAX_PENDING < self.queue.pending() {
            return Err(Stop::Cutoff(Cutoff::Pending));
        }

        if self.phase == Phase::Healed && !self.observers.judge.is_in_calm_period() {
            N::settle(self, SettleReason::AfterEvent)?;
            // The recovery check may have sent an instruction, which the leader may carry out in the next event.
            let has_stepped = false;
            self.check_after_event(has_stepped)?;
        }
        Ok(())
    }

    /// Passes an event to the part of the world that it concerns.
    pub fn handle(&mut self, event: Due<R, N::Event>) -> StepResult {
        let event = match event {
            Due::OfWorld(event) => event,
            Due::OfNodes(event) => return N::handle(self, *event),
        };
        match event {
            Event::Start => N::start(self),

            // These lead to `step_node`, unless the node is down, paused or busy.
            Event::Deliver { from, to, message, sent } => self.deliver(from, to, message, sent),
            Event::Request { node, ref request, .. } => {
                self.show_request_to_waits(node, request);
                self.handle_node_event(node, event)
            }
            Event::Instruct { node, .. }
            | Event::Timeout { node, .. }
            | Event::Synced { node, .. }
            | Event::WorkFinished { node, .. }
            | Event::Campaign { node } => self.handle_node_event(node, event),
            Event::Backlog { node } => self.resume_backlog(node),

            Event::Reply { client, from, token, writes, result } => {
                self.deliver_reply(client, from, token, writes, &result)
            }
            Event::ClientWake { client } => self.wake_client(client),
            Event::OperatorWake { number } => self.wake_operator(number),
            Event::NemesisWake { position } => self.wake_nemesis(position),
            Event::Timeline { position } => self.apply_timeline_action(position),

            Event::Expect { position } if self.postpones(Scheduled::Expectation(position)) => Ok(()),
            Event::Expect { position } => self.check_expectation(position),
            Event::DurationElapsed if self.postpones(Scheduled::EndOfFaults) => Ok(()),
            Event::DurationElapsed => self.end_fault_phase(),
            Event::LivenessDeadline => N::settle(self, SettleReason::Deadline),
        }
    }

    /// Lets a node handle one input.
    pub fn step_node(&mut self, node: usize, input: InputOf<R>) -> StepResult {
        N::step(self, node, input);
        self.check_and_carry_out(node)
    }

    /// Shows the checkers the step that a node has just taken, and then carries out its effects. In this order, a
    /// violation ends the run in the step of the mistake, before it has spread to other nodes.
    #[inline(always)]
    pub fn check_and_carry_out(&mut self, node: usize) -> StepResult {
        self.observe_marks_and_firings();
        self.observe_step(node)?;
        if !self.effects.facts.is_empty() {
            self.take_stated_facts(node, None)?;
        }
        N::carry_out(self, node)
    }

    /// The scenario's duration is over. The cluster is healed, unless nothing is checked afterwards.
    pub(super) fn end_fault_phase(&mut self) -> StepResult {
        if self.phase == Phase::Healed {
            Ok(())
        } else if self.scenario.liveness.check || self.scenario.has_final_reads() {
            N::heal(self)
        } else {
            Err(Stop::Ended)
        }
    }

    /// Makes the last checks and the report of a run that ended with `stop`.
    pub fn into_report(mut self, stop: Stop) -> (RunReport, Recording) {
        N::finish(&mut self, stop)
    }
}
