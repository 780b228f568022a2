//! Keeps a livelock from using up the time of a sweep, and reports it if it has made the run hit a limit.

use crate::ServerRun;
use crate::checking::AtLimit;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::engine::report::{AfterOverrun, Cutoff};
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::model::Distribution;

use seaworthy_engine::engine::trace::Record;

/// How often the run checks for a livelock.
const STEPS_BETWEEN_LOOKS: u64 = 1_000;

/// The state of [`ServerRun::slow_down_livelock`].
#[derive(Default)]
pub(crate) struct LivelockBrake {
    next_look: u64,
    is_applied: bool,
}

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Raises the latency of all links to a twentieth of the heartbeat interval, if a livelock would otherwise take
    /// hundreds of thousands of steps. The checkers then see the same stuck cluster at a fraction of the cost. This
    /// applies only to Linux programs, so that other runs keep their fingerprints.
    pub(crate) fn slow_down_livelock(&mut self) {
        let steps = self.world.observers.steps;
        let brake = &mut self.servers().livelock_brake;
        if brake.is_applied || steps < brake.next_look {
            return;
        }
        brake.next_look = steps + STEPS_BETWEEN_LOOKS;
        let (judge, run) = self.judge();
        if run.declaration.has_machine() && judge.has_raging_livelock(&run) {
            self.servers().livelock_brake.is_applied = true;
            self.world
                .network
                .set_latency(&Distribution::Constant(self.world.scenario.cluster.heartbeat_interval / 20));
            self.world.observers.judge.note_change_of_links();
            self.world.note(Record::LatencyChanged);
            self.world.observers.trace.add_to_line(&", to save time in a livelock");
        }
    }

    /// Turns the early end of a run into a violation if the judge finds a livelock. Otherwise it also returns a clause
    /// about any work that was repeated.
    pub(crate) fn with_livelock(&mut self, stop: Stop) -> (Stop, Option<String>) {
        if self.world.is_interrupted {
            return (stop, None);
        }
        let servers = &self.world.nodes;
        let limit = match &stop {
            Stop::Cutoff(cutoff @ (Cutoff::Steps | Cutoff::Pending | Cutoff::Unsupported)) => {
                servers.unsupported.clone().unwrap_or_else(|| cutoff.words().to_owned())
            }
            // At full speed, this run might have hit a limit.
            Stop::Ended if servers.livelock_brake.is_applied => {
                "Seaworthy had slowed the links to save time".to_owned()
            }
            _ => return (stop, None),
        };
        let (judge, run) = self.judge();
        match judge.judge_limit(&run, &limit) {
            Some(AtLimit::Livelock(violation)) => {
                self.servers().unsupported = None;
                (violation.into(), None)
            }
            Some(AtLimit::Undecided(repeated)) => (stop, Some(repeated)),
            None => (stop, None),
        }
    }

    /// Prepares the verdict for the case that a process was ended for using too much memory or time. Here that looks
    /// like a violation of the protocol, and only the caller can tell the two apart.
    pub(crate) fn after_overrun(&mut self, stop: &Stop) -> Option<Box<AfterOverrun>> {
        if !matches!(stop, Stop::Violation(it) if it.property == Property::ProcessProtocol) {
            return None;
        }
        let (judge, run) = self.judge();
        Some(Box::new(match judge.judge_limit(&run, "a host exceeded its memory, time or output limit")? {
            AtLimit::Livelock(violation) => {
                let verdict = Stop::from(violation.clone()).verdict(&self.world.scenario);
                AfterOverrun::Livelock { verdict, violation: self.found_now(violation) }
            }
            AtLimit::Undecided(repeated) => AfterOverrun::Undecided(repeated),
        }))
    }
}
