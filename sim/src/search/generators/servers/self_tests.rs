//! Stalls for a program that tests itself. It may be over within a few steps, so it needs far more of them per step than a server.

use super::{SHORT_STALL, STALL};
use crate::base::time::Span;
use crate::scenarios::model::FaultPointRule;
use crate::scenarios::scalar::Ppm;
use crate::search::generators::language::script::Script;

impl Script<'_> {
    fn stalls_a_self_test(&self) -> bool {
        let tests_itself = !self.system.declaration.has_clients && !self.system.declaration.converges;
        tests_itself
            && self.survey.start.suite.is_none()
            && self.system.draws_fault_points
            && self.system.fault_points.contains(&STALL)
    }

    /// Mostly they end before the first fault, so that a long program can finish.
    pub(super) fn stalls_without_clients(&mut self) {
        if self.stalls_a_self_test() && !self.draw.one_in(4) {
            let ppm = self.draw.any_of(&[100_000, 300_000, 600_000]);
            let before = self.draw.of(&[(self.election_timeouts(1), 3), (self.scenario.duration, 1)]);
            self.stall_from_the_start(STALL, ppm, before);
        }
    }

    /// The same for a short run. Mostly its stalls are brief, so that many fit into it.
    pub(super) fn many_stalls_without_clients(&mut self) {
        if !self.stalls_a_self_test() || self.draw.one_in(5) {
            return self.stalls_without_clients();
        }
        if self.system.fault_points.contains(&SHORT_STALL) && self.draw.one_in(4) {
            return self.stall_from_the_start(SHORT_STALL, 900_000, self.scenario.duration);
        }
        if self.system.declaration.design.timeouts.is_none() {
            // They mean nothing to such a program, but the length of a stall follows them.
            let cluster = &mut self.scenario.cluster;
            [cluster.heartbeat_interval, cluster.election_timeout_min, cluster.election_timeout_max] =
                [10, 50, 100].map(Span::millis);
        }
        self.stall_from_the_start(STALL, 600_000, self.scenario.duration);
    }

    fn stall_from_the_start(&mut self, name: &str, ppm: u32, before: Span) {
        // The host of a Linux program answers a firing in its first step with further questions.
        let [mut first, mut rest] = [name; 2].map(FaultPointRule::named);
        first.nth = Some(1);
        (rest.probability, rest.before) = (Some(Ppm::new(ppm)), Some(before));
        self.scenario.fault_points.extend([first, rest]);
    }
}
