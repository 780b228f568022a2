//! The search: of some candidates, the first that still fails becomes the best scenario.

mod result;

use super::candidate::{Candidate, MeasuredRun, StepLimit, is_worth_recording, record};
use super::candidate_runs::{
    CandidateRuns, KnownRuns, NewRuns, ending, ending_at_first_violation, has_last_phase,
};
use super::effort::{Effort, cost_of_run};
use super::environment::is_worse;
use super::missed_expectation::is_same_cluster;
use super::same_failure::{SameFailure, last_answer_of_workload};
use super::tail::without_long_tail;
use super::test_setup::keeps_setup;
use super::trials::{Failing, Outcome, Trial, outcomes};
use super::{Failure, Options, Premise, Progress, ShrinkError};
use crate::base::interruption::has_ended_a_run;
use crate::base::property::Property;
use crate::base::time::{Span, Time};
use crate::engine::report::RunReport;
use crate::engine::trace::Recording;
use crate::interface::custom_property::When;
use crate::scenarios::{Scenario, SystemDescription};
use crate::simulator::RunRequest;
use crate::sweep::catch_panic;
use std::ops::Range;
use std::sync::{Arc, Mutex};

/// A scenario that fails at all of these seeds is assumed to fail at every seed.
const SEEDS: [u64; 8] = [0, 1, 2, 3, 4, 5, 6, 7];

/// The number of seeds among which another failing run is looked for.
pub(super) const SEEDS_PER_ATTEMPT: u64 = 50;

/// The additional time for a candidate, compared with the best scenario.
const GRACE: Span = Span::millis(500);

const READABLE_OPERATIONS: u64 = 6;
const READABLE_FAULTS: u64 = 4;

/// The state of the search: the best scenario so far, and the limits for candidates.
pub struct Search<'a> {
    /// The failing scenario from which candidates are made.
    pub best: Scenario,
    /// Whether `best` fails with every seed, in which case all later candidates must too.
    pub(super) any_seed: bool,
    pub effort: Effort,
    /// Whether each candidate must be fit for a result, because no attempt follows that could shorten it.
    pub is_last_attempt: bool,
    run: MeasuredRun,
    /// The search may pass through larger scenarios. This is the smallest whose run is no longer than the given one.
    smallest: Candidate,
    pub(super) given_fingerprint: u64,
    given_cost: u64,
    /// The step limit for a result.
    given: StepLimit,
    /// The step limit for a candidate while the wait is shortened.
    short_wait: Option<StepLimit>,
    /// The most time for a candidate. A longer run might only fail by waiting for a rare random event.
    longest: Span,
    same: SameFailure<'a>,
    known: KnownRuns,
    recent: Mutex<KnownRuns>,
    options: &'a Options<'a>,
    /// Whether a run costs far more than its recording. Then none is repeated to record it, and candidates get less extra time.
    has_slow_runs: bool,
    stage: &'static str,
}

/// Builds the candidate with the given number from the best scenario; `None` if there is no such candidate.
pub(super) type Build<'b> = &'b (dyn Fn(&Scenario, usize) -> Option<Scenario> + Sync);

impl<'a> Search<'a> {
    /// Starts with the run of `scenario` at `seed`, which is the result if the search is stopped at once.
    pub(super) fn begin(
        scenario: &Scenario,
        seed: u64,
        options: &'a Options<'a>,
        premise: Premise<'a>,
        has_slow_runs: bool,
    ) -> Result<Self, ShrinkError> {
        let (simulator, panics) = (options.simulator, |panic| ShrinkError::Panics { seed, panic });
        let run = |scenario: &Scenario, seed| {
            let scenario = ending_at_first_violation(scenario);
            simulator.execute(RunRequest::new(&scenario, seed))
        };
        let first_run = || match has_slow_runs {
            true => record(simulator, &ending_at_first_violation(scenario), seed),
            false => run(scenario, seed),
        };
        let (first, recording) = catch_panic(first_run).map_err(panics)?;
        let missed = recording.missed.clone().filter(|missed| !missed.is_violation()).map(Failure::Misses);
        let nothing = || if has_ended_a_run() { ShrinkError::Stopped } else { ShrinkError::Holds { seed } };
        let failure = first.violated().map(Failure::Violates).or(missed).ok_or_else(nothing)?;
        let whole = failure.alone_in(scenario);
        let short = if has_slow_runs { whole.clone() } else { without_long_tail(simulator, &whole, &first) };
        let same = catch_panic(|| {
            SameFailure::new(failure, premise, &short, &first, &|other, seed| run(other, seed).0)
        });
        let same = same.map_err(panics)?;
        let cut = ending(simulator, short.clone(), Time::ZERO + first.virtual_time);
        let (run, best) = if has_slow_runs && first.violation.is_some() {
            (MeasuredRun::uncut(whole, (first.clone(), recording)), cut)
        } else {
            // What follows the failure should not matter, but there must be a result even if it does.
            let mut runs = [cut, short, whole.clone()].into_iter().filter_map(|scenario| {
                let run = if has_slow_runs {
                    catch_panic(|| MeasuredRun::new(&scenario, record(simulator, &scenario, seed))).ok()?
                } else if scenario == whole && !is_worth_recording(first.steps) {
                    MeasuredRun::unrecorded(&scenario, first.clone())
                } else {
                    catch_panic(|| MeasuredRun::repeat(simulator, (&scenario, seed), first.steps)).ok()?
                };
                Some((run, scenario))
            });
            runs.find(|(run, _)| same.shows_in(&run.report)).ok_or_else(nothing)?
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
            given: StepLimit {
                wait_factor: 1,
                steps: if same.failure.ends_run() { first.steps } else { u64::MAX },
            },
            short_wait: None,
            longest: Span(2 * first.virtual_time.0 + GRACE.0),
            same,
            known: KnownRuns::default(),
            recent: Mutex::default(),
            options,
            has_slow_runs,
            stage: "begin",
        };
        search.report_progress();
        Ok(search)
    }

    /// If the given run fails without its injected bugs too, takes one that does not.
    pub(super) fn check_need_of_bugs(&mut self) -> Result<(), ShrinkError> {
        let Failure::Violates(property) = self.same.failure else { return Ok(()) };
        let needs_bugs = || self.same.needs_its_bugs(&mut self.runs(), &self.best, &[self.seed()]);
        if catch_panic(needs_bugs) == Ok(true) {
            return Ok(());
        }
        let without_phase = self.same.failure.without_liveness_phase(&self.best);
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

    pub fn system(&self) -> &SystemDescription {
        self.options.simulator.system()
    }

    /// The best scenario's longest election timeout, or the system's built-in one if that is longer.
    pub fn longest_election_timeout(&self) -> Span {
        let own = self.system().declaration.design.timeouts.map_or(Span::ZERO, |own| own.election_max);
        own.max(self.best.cluster.election_timeout_max)
    }

    /// How candidates must fail.
    pub(super) fn failure(&self) -> &Failure {
        &self.same.failure
    }

    /// Whether candidates must violate this property.
    pub fn is_about(&self, property: Property) -> bool {
        self.same.failure == Failure::Violates(property)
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
        self.system().when(self.same.failure.property()?)
    }

    /// Begins a stage, whose name reports of progress show.
    pub fn enter(&mut self, stage: &'static str) {
        self.stage = stage;
        self.effort.on_stage(self.run.size.steps);
        if self.has_slow_runs {
            self.report_progress();
        }
    }

    /// Whether the stage has to end.
    pub fn is_over(&self) -> bool {
        self.effort_left().contains(&0) || (self.options.stop)()
    }

    /// In steps and in candidates.
    fn effort_left(&self) -> [u64; 2] {
        let is_limited = self.system().declaration.has_machine() && self.is_readable();
        let cost = if is_limited { self.effort.cost_left(self.given_cost) } else { u64::MAX };
        [self.effort.steps_left(self.run.size.steps).min(cost), self.effort.candidates_left()]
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
        Some((self.run.report.clone(), self.run.whole_recording(self.options.simulator, &self.best)?))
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
    pub(super) fn take_if_less(&mut self, count: usize, build: Build<'_>) {
        for number in 0..count {
            let before = self.best_candidate();
            let taken = self.take(1, &|best, _| build(best, number));
            if taken.is_some() && before.cost() <= self.best_candidate().cost() {
                self.restore(before);
            }
        }
    }

    /// As [`Search::take`], with the number of other seeds.
    pub fn take_with(&mut self, count: usize, build: Build<'_>, more: u64) -> Option<usize> {
        let mut trials = Vec::new();
        for candidate in 0..count {
            trials.push(Trial { candidate, seeds: self.seeds() });
            if !self.any_seed {
                trials.extend(self.at_other_seeds(candidate, 0..more));
            }
        }
        self.first(&trials, build, self.max_steps())
    }

    /// As [`Search::take`], at one given seed.
    pub fn take_at(&mut self, seed: u64, count: usize, build: Build<'_>) -> Option<usize> {
        let trials = Vec::from_iter((0..count).map(|candidate| Trial { candidate, seeds: vec![seed] }));
        self.first(&trials, build, self.max_steps())
    }

    /// As [`Search::take`], but accepts only a candidate that fails at every seed. From then on, all others must do so,
    /// too.
    pub fn take_for_any_seed(&mut self, count: usize, build: Build<'_>) -> Option<usize> {
        // A candidate that fails only at the own seed is asked for next, and that run is then known.
        let own = [self.seed()].into_iter();
        let seeds = Vec::from_iter(own.chain(SEEDS.into_iter().filter(|seed| *seed != self.seed())));
        let trials = Vec::from_iter((0..count).map(|candidate| Trial { candidate, seeds: seeds.clone() }));
        self.first(&trials, build, self.max_steps())
    }

    /// Removes as many parts of the best scenario as the failure allows. It has `len` parts, and `without` removes a
    /// range of them. The last parts are removed first, since they influence the fewest others.
    pub(super) fn minimize(
        &mut self,
        len: &dyn Fn(&Scenario) -> usize,
        without: &(dyn Fn(&Scenario, Range<usize>) -> Option<Scenario> + Sync),
    ) {
        self.effort.set_thorough(self.run.size.actions() <= 2 * self.smallest.run.size.actions());
        let mut chunk = len(&self.best);
        while 0 < chunk && !self.is_over() {
            let before = len(&self.best);
            let mut end = before;
            while 0 < end {
                let part = |number: usize| end.saturating_sub((number + 1) * chunk)..end - number * chunk;
                let build = |best: &Scenario, number| without(best, part(number));
                let Some(taken) = self.take(end.div_ceil(chunk), &build) else { break };
                end = part(taken).start.min(len(&self.best));
            }
            // A part that was needed before may be removable after others are gone.
            chunk = if chunk == 1 && len(&self.best) < before { 1 } else { chunk / 2 };
        }
        self.effort.set_thorough(false);
    }

    /// Takes the seed, among this many, at which the best scenario fails after the fewest steps.
    pub(super) fn take_fastest_seed(&mut self, seeds: u64) {
        while !self.any_seed {
            let (trials, steps) = (self.at_other_seeds(0, 0..seeds), self.run.size.steps);
            let taken = self.first(&trials, &|best, _| Some(best.clone()), steps.saturating_sub(1));
            if taken.is_none() || steps <= self.run.size.steps {
                break;
            }
        }
    }

    /// Switches to another failing run of the best scenario, among so many `seeds` of the range with this number. Returns
    /// whether there is one.
    pub fn take_another(&mut self, number: u64, seeds: u64) -> bool {
        let trials = self.at_other_seeds(0, 1_000 * number..1_000 * number + seeds);
        !self.any_seed && self.first(&trials, &|best, _| Some(best.clone()), self.max_steps()).is_some()
    }

    /// The current state.
    pub fn best_candidate(&self) -> Candidate {
        Candidate { scenario: self.best.clone(), any_seed: self.any_seed, run: self.run.clone() }
    }

    /// Returns to an earlier state.
    pub fn restore(&mut self, candidate: Candidate) {
        Candidate { scenario: self.best, any_seed: self.any_seed, run: self.run } = candidate;
    }

    /// Returns to the smallest scenario, if the search has ended at a larger one.
    pub(super) fn take_smallest(&mut self) {
        if !self.given.allows(&self.run) || self.smallest.is_clearly_smaller(&self.best_candidate()) {
            self.restore(self.smallest.clone());
        }
    }

    /// Notes that the wait of the best scenario is shorter by this factor, until [`Self::confirm`].
    pub(super) fn on_short_wait(&mut self, factor: u64) {
        self.short_wait =
            Some(StepLimit { wait_factor: factor, steps: self.run.steps_with_longer_wait(factor) });
    }

    /// Forgets all scenarios so far, and takes `candidate` if it fails, or else `otherwise`. It runs even if the search is over.
    pub(super) fn confirm(&mut self, candidate: Scenario, otherwise: Candidate) -> bool {
        self.short_wait = None;
        let seeds = self.seeds();
        let mut confirm = |seeds: &[u64]| {
            let Outcome { runs, failing } = self.run_candidate(candidate.clone(), seeds, self.given.steps);
            self.known.add(runs);
            failing.is_some_and(|failing| self.accept(*failing, seeds))
        };
        let is_confirmed = confirm(&seeds) || confirm(&seeds[..1]);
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
        if self.is_last_attempt { steps.min(self.given.steps) } else { steps }
    }

    fn runs(&self) -> CandidateRuns<'_> {
        let (simulator, new) = (self.options.simulator, NewRuns::default());
        CandidateRuns {
            simulator,
            known: &self.known,
            recent: &self.recent,
            new,
            records_next: false,
            recorded: None,
        }
    }

    /// Accepts the first trial that fails within `max_steps`. Returns the number of its candidate.
    fn first(&mut self, trials: &[Trial], build: Build<'_>, max_steps: u64) -> Option<usize> {
        self.recent = Mutex::default();
        let attempt = |trial: &Trial| self.attempt(trial, build, max_steps);
        for (trial, outcome) in
            trials.iter().zip(outcomes(trials, self.effort_left(), self.options, &attempt))
        {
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
        if !has_last_phase(&scenario) && self.same.failure.ends_run() {
            // The candidate may need more time than the best scenario, which ends when it fails.
            let longest = self.longest.max(scenario.duration);
            let more = if self.has_slow_runs { scenario.duration.0 / 8 } else { scenario.duration.0 };
            scenario.duration = Span(scenario.duration.0 + more + GRACE.0).min(longest);
        }
        if self.system().validate(&scenario).is_err()
            || self.drops_premise(&scenario)
            || !keeps_setup(&self.best, &scenario)
        {
            return Outcome::default();
        }
        self.run_candidate(scenario, &trial.seeds, max_steps)
    }

    fn run_candidate(&self, scenario: Scenario, seeds: &[u64], max_steps: u64) -> Outcome {
        let records_next = self.has_slow_runs && self.same.failure.property().is_some() && seeds.len() == 1;
        let mut runs = CandidateRuns { records_next, ..self.runs() };
        // A panic is another bug than the one that is shrunk.
        let moment =
            catch_panic(|| self.same.moment_in(&mut runs, [&self.best, &scenario], seeds, max_steps));
        let failing = moment
            .ok()
            .flatten()
            .map(|(at, steps)| Box::new(Failing { scenario, at, steps, run: runs.recorded }));
        Outcome { runs: runs.new, failing }
    }

    /// Whether a candidate lacks something without which correct code would fail, too.
    fn drops_premise(&self, candidate: &Scenario) -> bool {
        let drops = |has: fn(&Scenario) -> bool| has(&self.best) && !has(candidate);
        let drops_protection =
            drops(|scenario| scenario.cluster.pre_vote) || drops(|scenario| scenario.cluster.check_quorum);
        is_worse(candidate, &self.best)
            || !self.can_judge_liveness() && drops_protection
            // Without a recovery, an application gets no time to repair what a suspect is about.
            || (self.when() == Some(When::AtEnd) || self.is_about(Property::SUSPECT) && self.system().declaration.has_services())
                && drops(|scenario| scenario.liveness.check)
            || self.is_about(Property::Availability) && drops(|scenario| scenario.cluster.check_quorum)
            || matches!(self.same.failure, Failure::Misses(_)) && !is_same_cluster(candidate, &self.best)
    }

    /// Makes a candidate the best scenario. It fails at each of `seeds`.
    fn accept(&mut self, Failing { scenario: uncut, at, steps, run }: Failing, seeds: &[u64]) -> bool {
        let (simulator, any_seed) = (self.options.simulator, 1 < seeds.len());
        let at = run
            .as_ref()
            .and_then(|(report, recording)| last_answer_of_workload(report, recording))
            .unwrap_or(at);
        let (scenario, seed) =
            (ending(simulator, uncut.clone(), at), if any_seed { SEEDS[0] } else { seeds[0] });
        let run = match run {
            Some(run) => MeasuredRun::uncut(uncut, run),
            None if self.has_slow_runs => MeasuredRun::new(&scenario, record(simulator, &scenario, seed)),
            None => MeasuredRun::repeat(simulator, (&scenario, seed), steps),
        };
        if !self.same.shows_in(&run.report) || self.short_wait.is_some_and(|limit| !limit.allows(&run)) {
            return false;
        }
        let taken = Candidate { scenario, any_seed, run };
        self.restore(taken.clone());
        if self.given.allows(&taken.run) && taken.cost() <= self.smallest.cost() {
            if taken.cost() < self.smallest.cost() {
                self.effort.on_gain();
            }
            self.smallest = taken;
            self.report_progress();
        }
        true
    }

    fn report_progress(&self) {
        let (candidates, size) = (self.effort.candidates, self.smallest.run.size);
        (self.options.progress)(&Progress { candidates, stage: self.stage, size });
    }
}
