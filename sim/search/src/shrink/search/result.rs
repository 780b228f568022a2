//! Turns the state of a search into its result.

use super::Search;
use crate::shrink::candidate::{MeasuredRun, record};
use crate::shrink::name_and_claim::labelled;
use crate::shrink::raft_settings::without_raft_settings;
use crate::shrink::size::repairs_of_run;
use crate::shrink::{Failure, ShrunkScenario};
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::scenarios::Scenario;
use std::sync::Arc;

impl Search<'_> {
    /// Runs the best scenario if it was cut off without being run. Returns to the uncut scenario if the cut loses the failure, or
    /// if the search has been stopped.
    fn check_cut(&mut self) {
        let Some(uncut) = self.run.uncut.take() else { return };
        if *uncut == self.best {
            return;
        }
        if !(self.options.stop)()
            && let Ok((report, recording)) =
                catch_panic(|| record(self.options.simulator, &self.best, self.seed()))
            && self.same_failure.shows_in(&report)
        {
            self.run = MeasuredRun::new(&self.best, (report, recording));
        } else {
            self.best = Arc::unwrap_or_clone(uncut);
        }
    }

    /// The result of the search.
    pub(crate) fn finish(mut self) -> ShrunkScenario {
        self.take_smallest();
        self.check_cut();
        let simulator = self.options.simulator;
        let failure = self.same_failure.failure;
        let MeasuredRun { report, size, recording, .. } = self.run;
        let injected_faults =
            size.faults - recording.map_or(0, |recording| repairs_of_run(&self.best, &recording));
        // With a missed expectation, the latencies stay random, so a few seeds say little about the others.
        let any_seed = self.any_seed && failure.property().is_some();
        let seeds = if any_seed { Vec::new() } else { vec![report.seed] };
        simulator.system().reset_fields_of_the_store(&mut self.best);
        let best = match failure {
            Failure::Violates(property) => {
                let best = without_raft_settings(simulator, self.best, &report);
                labelled(simulator.system(), best, property, &report)
            }
            Failure::Misses(_) => self.best,
        };
        ShrunkScenario {
            stopped: (self.options.stop)(),
            scenario: Scenario { seeds, ..best },
            seed: report.seed,
            any_seed,
            failure,
            size,
            injected_faults,
            candidates: self.effort.candidates,
            has_given_up: self.effort.has_given_up(),
            given_fingerprint: Some(self.given_fingerprint),
        }
    }
}
