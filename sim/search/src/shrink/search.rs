//! The state of the shrinker's search. Each step offers some candidates, and the first that still fails becomes the best scenario.

mod start;
mod result;

use super::candidate::{Candidate, MeasuredRun, StepLimit, record};
use super::candidate_runs::{CandidateRuns, KnownRuns, NewRuns, ending_after, has_last_phase};
use super::effort::{Effort, cost_of_run};
use super::environment::is_worse;
use super::missed_expectation::is_same_cluster;
use super::same_failure::{SameFailure, last_answer_of_workload};
use super::test_setup::keeps_setup;
use super::trials::{Budget, Failing, Outcome, Trial, outcomes};
use super::{Failure, Options, Progress};
use crate::scenarios::SystemDescription;
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::interface::custom_property::When;
use seaworthy_engine::scenarios::Scenario;
use std::ops::Range;
use std::sync::{Arc, Mutex};

/// A scenario that fails at all of these seeds is assumed to fail at every seed.
const SEEDS: [u64; 8] = [0, 1, 2, 3, 4, 5, 6, 7];

/// How many seeds are tried in search of another failing run.
pub(super) const SEEDS_PER_ATTEMPT: u64 = 50;

/// The first seeds of two consecutive attempts are this far apart.
const SEED_DISTANCE_OF_ATTEMPTS: u64 = 1_000;

/// The number of the candidate in a round that has only one.
const ONLY_CANDIDATE: usize = 0;

/// A candidate may need longer to fail than the best scenario, so it gets at least this much extra time.
const GRACE: Span = Span::millis(500);

// A run with at most this many operations and faults is easy to read.
const READABLE_OPERATIONS: u64 = 6;
const READABLE_FAULTS: u64 = 4;

/// The state of the search: the best scenario so far, and the limits for candidates.
pub struct Search<'a> {
    /// The failing scenario from which candidates are made.
    pub best: Scenario,
    /// Whether `best` fails with every seed, in which case all later candidates must too.
    pub(super) any_seed: bool,
    pub effort: Effort,
    /// Whether no attempt follows. Each candidate must then be short enough to be the result.
    pub is_last_attempt: bool,
    /// The run of `best`.
    run: MeasuredRun,
    /// The search may pass through larger scenarios. This is the smallest whose run is no longer than the given one.
    smallest: Candidate,
    pub(super) given_fingerprint: u64,
    /// The [cost](cost_of_run) of the given run.
    given_cost: u64,
    /// The step limit for a result.
    result_limit: StepLimit,
    /// The step limit for a candidate while the wait is shortened.
    short_wait: Option<StepLimit>,
    /// The longest duration of a candidate. A longer run might only fail by waiting for a rare random event.
    duration_max: Span,
    same_failure: SameFailure<'a>,
    /// The runs of earlier rounds of trials.
    known: KnownRuns,
    /// The runs of the current round, which all threads share.
    recent: Mutex<KnownRuns>,
    options: &'a Options<'a>,
    /// Whether a run costs far more than its recording. Then none is repeated to record it, and candidates get less extra time.
    has_slow_runs: bool,
    stage: &'static str,
}

/// Builds the candidate with the given number from the best scenario; `None` if there is no such candidate.
pub(super) type Build<'b> = &'b (dyn Fn(&Scenario, usize) -> Option<Scenario> + Sync);

impl Search<'_> {
    pub fn system(&self) -> &SystemDescription {
        self.options.simulator.system()
    }

    /// The best scenario's longest election timeout, or the system's built-in one if that is longer.
    pub fn longest_election_timeout(&self) -> Span {
        let built_in =
            self.system().declaration.design.timeouts.map_or(Span::ZERO, |timeouts| timeouts.election_max);
        built_in.max(self.best.cluster.election_timeout_max)
    }

    /// How candidates must fail.
    pub(super) fn failure(&self) -> &Failure {
        &self.same_failure.failure
    }

    /// Whether candidates must violate this property.
    pub fn is_about(&self, property: Property) -> bool {
        self.same_failure.failure == Failure::Violates(property)
    }

    /// Whether a candidate can be judged if its timing changes. A liveness violation may only mean that the cluster
    /// needs more time; with injected bugs, the run without them shows whether it does.
    pub(super) fn can_judge_liveness(&self) -> bool {
        let is_liveness = self.is_about(Property::Liveness)
            || matches!(self.when(), Some(When::Eventually | When::EventuallyAlways));
        !is_liveness || !self.best.injected.is_empty()
    }

    /// When the property is checked, if it is a custom one.
    fn when(&self) -> Option<When> {
        self.system().when(self.same_failure.failure.property()?)
    }

    /// Begins a stage. Progress reports show its name.
    pub fn enter(&mut self, stage: &'static str) {
        self.stage = stage;
        self.effort.on_stage(self.run.size.steps);
        if self.has_slow_runs {
            self.report_progress();
        }
    }

    /// Whether the stage has to end.
    pub fn is_over(&self) -> bool {
        let left = self.effort_left();
        left.steps == 0 || left.candidates == 0 || (self.options.stop)()
    }

    fn effort_left(&self) -> Budget {
        let mut steps = self.effort.steps_left(self.run.size.steps);
        if self.system().declaration.has_machine() && self.is_readable() {
            steps = steps.min(self.effort.cost_left(self.given_cost));
        }
        Budget { steps, candidates: self.effort.candidates_left() }
    }

    /// Whether the best run has few operations and faults.
    pub fn is_readable(&self) -> bool {
        self.run.size.operations <= READABLE_OPERATIONS && self.run.size.faults <= READABLE_FAULTS
    }

    pub fn cost_of_best(&self) -> u64 {
        cost_of_run(self.run.size.steps, self.run.size.nodes)
    }

    /// The run of the best scenario; `None` if the search is over, or the run is too long to be recorded whole.
    pub fn recorded(&self) -> Option<(RunReport, Arc<Recording>)> {
        if self.is_over() {
            return None;
        }
        let recording = self.run.whole_recording(self.options.simulator, &self.best)?;
        Some((self.run.report.clone(), recording))
    }

    /// The report of the best scenario's run.
    pub(super) fn report(&self) -> &RunReport {
        &self.run.report
    }

    /// Tries `count` candidates in order, each at the seed of the best scenario and [perhaps at others](Effort::other_seeds),
    /// and accepts the first that fails. Returns its number.
    pub fn take(&mut self, count: usize, build: Build<'_>) -> Option<usize> {
        self.take_with(count, build, self.effort.other_seeds(self.run.size.steps))
    }

    /// Tries `count` candidates one after the other, and accepts each that lowers the cost.
    pub(super) fn take_if_cheaper(&mut self, count: usize, build: Build<'_>) {
        for number in 0..count {
            let before = self.best_candidate();
            let taken = self.take(1, &|best, _| build(best, number));
            if taken.is_some() && before.cost() <= self.best_candidate().cost() {
                self.restore(before);
            }
        }
    }

    /// Like [`Search::take`], but tries each candidate at this many other seeds.
    pub fn take_with(&mut self, count: usize, build: Build<'_>, other_seeds: u64) -> Option<usize> {
        let mut trials = Vec::new();
        for candidate in 0..count {
            trials.push(Trial { candidate, seeds: self.seeds() });
            if !self.any_seed {
                trials.extend(self.at_other_seeds(candidate, 0..other_seeds));
            }
        }
        self.take_first_failing(&trials, build, self.max_steps())
    }

    /// Like [`Search::take`], but tries only this seed.
    pub fn take_at(&mut self, seed: u64, count: usize, build: Build<'_>) -> Option<usize> {
        let trials = Vec::from_iter((0..count).map(|candidate| Trial { candidate, seeds: vec![seed] }));
        self.take_first_failing(&trials, build, self.max_steps())
    }

    /// Like [`Search::take`], but accepts only a candidate that fails at every seed. From then on, all others must do so too.
    pub fn take_for_any_seed(&mut self, count: usize, build: Build<'_>) -> Option<usize> {
        // The current seed comes first. If no candidate fails at every seed, callers try that one next, and its run is then known.
        let mut seeds = vec![self.seed()];
        seeds.extend(SEEDS.into_iter().filter(|seed| *seed != self.seed()));
        let trials = Vec::from_iter((0..count).map(|candidate| Trial { candidate, seeds: seeds.clone() }));
        self.take_first_failing(&trials, build, self.max_steps())
    }

    /// Removes as many parts of the best scenario as the failure allows. It has `len` parts, and `without` removes a
    /// range of them. The last parts are removed first, since they influence the fewest others.
    pub(super) fn minimize(
        &mut self,
        len: &dyn Fn(&Scenario) -> usize,
        without: &(dyn Fn(&Scenario, Range<usize>) -> Option<Scenario> + Sync),
    ) {
        let is_near_smallest = self.run.size.actions() <= 2 * self.smallest.run.size.actions();
        self.effort.set_thorough(is_near_smallest);
        let mut chunk = len(&self.best);
        while 0 < chunk && !self.is_over() {
            let before = len(&self.best);
            let mut end = before;
            while 0 < end {
                // The chunks are numbered backwards from `end`.
                let part = |number: usize| end.saturating_sub((number + 1) * chunk)..end - number * chunk;
                let build = |best: &Scenario, number| without(best, part(number));
                let Some(taken) = self.take(end.div_ceil(chunk), &build) else { break };
                end = part(taken).start.min(len(&self.best));
            }
            // Single parts are tried again after a success, because one that was needed may be removable once others are gone.
            let tries_single_parts_again = chunk == 1 && len(&self.best) < before;
            if !tries_single_parts_again {
                chunk /= 2;
            }
        }
        self.effort.set_thorough(false);
    }

    /// Tries this many `seeds`, and switches to the one at which the best scenario fails after the fewest steps.
    pub(super) fn take_fastest_seed(&mut self, seeds: u64) {
        while !self.any_seed {
            let trials = self.at_other_seeds(ONLY_CANDIDATE, 0..seeds);
            let steps = self.run.size.steps;
            let taken =
                self.take_first_failing(&trials, &|best, _| Some(best.clone()), steps.saturating_sub(1));
            if taken.is_none() || steps <= self.run.size.steps {
                break;
            }
        }
    }

    /// Switches to another failing run of the best scenario, and returns whether there is one. It tries this many `seeds`, which
    /// differ for each `number`.
    pub fn take_another(&mut self, number: u64, seeds: u64) -> bool {
        let first_seed = SEED_DISTANCE_OF_ATTEMPTS * number;
        let trials = self.at_other_seeds(ONLY_CANDIDATE, first_seed..first_seed + seeds);
        !self.any_seed
            && self.take_first_failing(&trials, &|best, _| Some(best.clone()), self.max_steps()).is_some()
    }

    /// The current state.
    pub fn best_candidate(&self) -> Candidate {
        Candidate { scenario: self.best.clone(), any_seed: self.any_seed, run: self.run.clone() }
    }

    /// Returns to an earlier state.
    pub fn restore(&mut self, candidate: Candidate) {
        self.best = candidate.scenario;
        self.any_seed = candidate.any_seed;
        self.run = candidate.run;
    }

    /// Returns to the smallest scenario, if the search has ended at a larger one.
    pub(super) fn take_smallest(&mut self) {
        if !self.result_limit.allows(&self.run) || self.smallest.is_clearly_smaller(&self.best_candidate()) {
            self.restore(self.smallest.clone());
        }
    }

    /// Notes that the best scenario's wait after the last fault is shorter by this factor, until [`Self::confirm`].
    pub(super) fn on_short_wait(&mut self, factor: u64) {
        self.short_wait =
            Some(StepLimit { wait_factor: factor, steps: self.run.steps_with_longer_wait(factor) });
    }

    /// Forgets all earlier scenarios, and takes `candidate` if it fails, or else `otherwise`. This works even if the search is over.
    pub(super) fn confirm(&mut self, candidate: Scenario, otherwise: Candidate) -> bool {
        self.short_wait = None;
        let seeds = self.seeds();
        let mut accept_if_failing_at = |seeds: &[u64]| {
            let Outcome { runs, failing } =
                self.run_candidate(candidate.clone(), seeds, self.result_limit.steps);
            self.known.add(runs);
            failing.is_some_and(|failing| self.accept(*failing, seeds))
        };
        let is_confirmed = accept_if_failing_at(&seeds) || accept_if_failing_at(&seeds[..1]);
        if !is_confirmed {
            self.restore(otherwise);
        }
        self.smallest = self.best_candidate();
        is_confirmed
    }

    pub fn seed(&self) -> u64 {
        self.run.report.seed
    }

    fn seeds(&self) -> Vec<u64> {
        if self.any_seed { SEEDS.to_vec() } else { vec![self.seed()] }
    }

    fn at_other_seeds(&self, candidate: usize, seeds: Range<u64>) -> Vec<Trial> {
        seeds.filter(|seed| *seed != self.seed()).map(|seed| Trial { candidate, seeds: vec![seed] }).collect()
    }

    fn max_steps(&self) -> u64 {
        let steps = self.effort.max_steps(self.run.size.steps);
        if self.is_last_attempt { steps.min(self.result_limit.steps) } else { steps }
    }

    fn runs(&self) -> CandidateRuns<'_> {
        CandidateRuns {
            simulator: self.options.simulator,
            known: &self.known,
            recent: &self.recent,
            new: NewRuns::default(),
            records_next: false,
            recorded: None,
        }
    }

    /// Accepts the first trial that fails within `max_steps`. Returns the number of its candidate.
    fn take_first_failing(&mut self, trials: &[Trial], build: Build<'_>, max_steps: u64) -> Option<usize> {
        self.recent = Mutex::default();
        let attempt = |trial: &Trial| self.attempt(trial, build, max_steps);
        let outcomes = outcomes(trials, self.effort_left(), self.options, &attempt);
        for (trial, outcome) in trials.iter().zip(outcomes) {
            if 0 < outcome.runs.steps() {
                self.effort.on_candidate(outcome.runs.steps(), self.run.size.nodes);
            }
            self.known.add(outcome.runs);
            if let Some(failing) = outcome.failing {
                return self.accept(*failing, &trial.seeds).then_some(trial.candidate);
            }
        }
        None
    }

    fn attempt(&self, trial: &Trial, build: Build<'_>, max_steps: u64) -> Outcome {
        let Some(mut scenario) = build(&self.best, trial.candidate) else { return Outcome::default() };
        if !has_last_phase(&scenario) && self.same_failure.failure.ends_run() {
            // The candidate may need more time than the best scenario, which ends when it fails.
            let longest = self.duration_max.max(scenario.duration);
            let extra = if self.has_slow_runs { scenario.duration / 8 } else { scenario.duration };
            scenario.duration = (scenario.duration + extra + GRACE).min(longest);
        }
        if self.system().validate(&scenario).is_err()
            || self.drops_precondition(&scenario)
            || !keeps_setup(&self.best, &scenario)
        {
            return Outcome::default();
        }
        self.run_candidate(scenario, &trial.seeds, max_steps)
    }

    fn run_candidate(&self, scenario: Scenario, seeds: &[u64], max_steps: u64) -> Outcome {
        let records_next =
            self.has_slow_runs && self.same_failure.failure.property().is_some() && seeds.len() == 1;
        let mut runs = CandidateRuns { records_next, ..self.runs() };
        let failing = match catch_panic(|| {
            self.same_failure.moment_of_failure(&mut runs, &self.best, &scenario, seeds, max_steps)
        }) {
            Ok(Some((at, steps))) => Some(Box::new(Failing { scenario, at, steps, run: runs.recorded })),
            // A panic is a different bug from the one that is being shrunk.
            Ok(None) | Err(_) => None,
        };
        Outcome { runs: runs.new, failing }
    }

    /// Whether a candidate lacks something without which correct code would fail, too.
    fn drops_precondition(&self, candidate: &Scenario) -> bool {
        let drops = |has: fn(&Scenario) -> bool| has(&self.best) && !has(candidate);
        let drops_pre_vote = drops(|scenario| scenario.cluster.pre_vote);
        let drops_check_quorum = drops(|scenario| scenario.cluster.check_quorum);
        let drops_recovery = drops(|scenario| scenario.liveness.check);
        // Without a recovery, an application gets no time to repair what a suspect is about.
        let is_suspect_of_application =
            self.is_about(Property::SUSPECT) && self.system().declaration.has_services();
        let needs_recovery = self.when() == Some(When::AtEnd) || is_suspect_of_application;
        let needs_same_cluster = matches!(self.same_failure.failure, Failure::Misses(_));
        is_worse(candidate, &self.best)
            || ((drops_pre_vote || drops_check_quorum) && !self.can_judge_liveness())
            || (drops_recovery && needs_recovery)
            || (drops_check_quorum && self.is_about(Property::Availability))
            || (needs_same_cluster && !is_same_cluster(candidate, &self.best))
    }

    /// Makes a candidate that fails at each of `seeds` the best scenario, cut off after its failure. Returns false if that loses
    /// the failure, or if the run is too long.
    fn accept(&mut self, failing: Failing, seeds: &[u64]) -> bool {
        let Failing { scenario: uncut, at, steps, run } = failing;
        let simulator = self.options.simulator;
        let any_seed = 1 < seeds.len();
        let last_answer =
            run.as_ref().and_then(|(report, recording)| last_answer_of_workload(report, recording));
        let scenario = ending_after(simulator, uncut.clone(), last_answer.unwrap_or(at));
        let seed = if any_seed { SEEDS[0] } else { seeds[0] };
        let run = match run {
            Some(run) => MeasuredRun::uncut(uncut, run),
            None if self.has_slow_runs => MeasuredRun::new(&scenario, record(simulator, &scenario, seed)),
            None => MeasuredRun::repeat(simulator, &scenario, seed, steps),
        };
        if !self.same_failure.shows_in(&run.report)
            || self.short_wait.is_some_and(|limit| !limit.allows(&run))
        {
            return false;
        }
        let taken = Candidate { scenario, any_seed, run };
        self.restore(taken.clone());
        if self.result_limit.allows(&taken.run) && taken.cost() <= self.smallest.cost() {
            if taken.cost() < self.smallest.cost() {
                self.effort.on_gain();
            }
            self.smallest = taken;
            self.report_progress();
        }
        true
    }

    fn report_progress(&self) {
        let progress =
            Progress { candidates: self.effort.candidates, stage: self.stage, size: self.smallest.run.size };
        (self.options.progress)(&progress);
    }
}
