//! Starts a search from the run that the user has given.

use super::{GRACE, SEEDS_PER_ATTEMPT, Search};
use crate::shrink::candidate::{Candidate, MeasuredRun, StepLimit, is_worth_recording, record};
use crate::shrink::candidate_runs::{KnownRuns, ending_after, ending_at_first_violation};
use crate::shrink::effort::{Effort, cost_of_run};
use crate::shrink::same_failure::SameFailure;
use crate::shrink::tail::without_long_tail;
use crate::shrink::{Failure, Options, Premise, ShrinkError};
use crate::simulator::RunRequest;
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::execution::interruption::has_ended_a_run;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::Scenario;
use std::sync::Mutex;

impl<'a> Search<'a> {
    /// Starts with the run of `scenario` at `seed`, which is the result if the search is stopped at once.
    pub(crate) fn begin(
        scenario: &Scenario,
        seed: u64,
        options: &'a Options<'a>,
        premise: Premise<'a>,
        has_slow_runs: bool,
    ) -> Result<Self, ShrinkError> {
        let simulator = options.simulator;
        let panics = |panic| ShrinkError::Panics { seed, panic };
        let no_failure =
            || if has_ended_a_run() { ShrinkError::Stopped } else { ShrinkError::Holds { seed } };
        let execute = |scenario: &Scenario, seed| {
            simulator.execute(RunRequest::new(&ending_at_first_violation(scenario), seed))
        };
        let first_run = || {
            if has_slow_runs {
                record(simulator, &ending_at_first_violation(scenario), seed)
            } else {
                execute(scenario, seed)
            }
        };
        let (first, recording) = catch_panic(first_run).map_err(panics)?;
        let failure = failure_of(&first, &recording).ok_or_else(no_failure)?;
        let whole = failure.as_only_expectation_of(scenario);
        let short = if has_slow_runs { whole.clone() } else { without_long_tail(simulator, &whole, &first) };
        let report_of = |scenario: &Scenario, seed| execute(scenario, seed).0;
        let same_failure =
            catch_panic(|| SameFailure::new(failure, premise, &short, &first, &report_of)).map_err(panics)?;
        let cut = ending_after(simulator, short.clone(), Time::ZERO + first.virtual_time);
        let (run, best) = if has_slow_runs && first.violation.is_some() {
            (MeasuredRun::uncut(whole, (first.clone(), recording)), cut)
        } else {
            let measure = |scenario: &Scenario| {
                if has_slow_runs {
                    catch_panic(|| MeasuredRun::new(scenario, record(simulator, scenario, seed))).ok()
                } else if *scenario == whole && !is_worth_recording(first.steps) {
                    Some(MeasuredRun::unrecorded(scenario, first.clone()))
                } else {
                    catch_panic(|| MeasuredRun::repeat(simulator, scenario, seed, first.steps)).ok()
                }
            };
            // Take the shortest of these that still fails. Cutting off what follows the failure should not matter, but there
            // must be a result even if it does.
            let shortest_first = [cut, short, whole.clone()].into_iter();
            let mut runs = shortest_first.filter_map(|scenario| Some((measure(&scenario)?, scenario)));
            runs.find(|(run, _)| same_failure.shows_in(&run.report)).ok_or_else(no_failure)?
        };
        let search = Self {
            smallest: Candidate { scenario: best.clone(), any_seed: false, run: run.clone() },
            best,
            any_seed: false,
            effort: Effort::new(options),
            is_last_attempt: false,
            run,
            given_fingerprint: first.fingerprint,
            given_cost: cost_of_run(first.steps, scenario.cluster.servers()),
            // An expectation is missed at a given time, however many steps there are until then.
            result_limit: StepLimit {
                wait_factor: 1,
                steps: if same_failure.failure.ends_run() { first.steps } else { u64::MAX },
            },
            short_wait: None,
            duration_max: first.virtual_time * 2 + GRACE,
            same_failure,
            known: KnownRuns::default(),
            recent: Mutex::default(),
            options,
            has_slow_runs,
            stage: "begin",
        };
        search.report_progress();
        Ok(search)
    }

    /// If the given run also fails without its injected bugs, switches to a run that needs them.
    pub(crate) fn check_need_of_bugs(&mut self) -> Result<(), ShrinkError> {
        let Failure::Violates(property) = self.same_failure.failure else { return Ok(()) };
        let needs_bugs = || self.same_failure.needs_its_bugs(&mut self.runs(), &self.best, &[self.seed()]);
        if catch_panic(needs_bugs) == Ok(true) {
            return Ok(());
        }
        let without_phase = self.same_failure.failure.without_liveness_phase(&self.best);
        if self.take_with(1, &|_, _| Some(without_phase.clone()), SEEDS_PER_ATTEMPT / 2).is_none() {
            let is_stopped = (self.options.stop)();
            return Err(if is_stopped {
                ShrinkError::Stopped
            } else {
                ShrinkError::FailsWithoutBug { property }
            });
        }
        self.smallest = self.best_candidate();
        Ok(())
    }
}

/// How a run fails, if it does. Missing an expected violation is not a failure that can be shrunk.
fn failure_of(report: &RunReport, recording: &Recording) -> Option<Failure> {
    match (report.violated(), &recording.missed) {
        (Some(property), _) => Some(Failure::Violates(property)),
        (None, Some(missed)) if !missed.is_violation() => Some(Failure::Misses(missed.clone())),
        (None, _) => None,
    }
}
