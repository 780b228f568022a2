//! The search: candidates run in parallel, and the first in order that still fails becomes the best scenario.

use super::candidate_runs::{at_all, ending, ending_at_first_violation, without_bug};
use super::environment::is_worse;
use super::missed_expectation::{Control, is_same_cluster, misses_alike};
use super::name_and_claim::labelled;
use super::raft_settings::without_raft_settings;
use super::{Failure, Options, Progress, ShrinkError, ShrunkScenario, Size};
use crate::base::property::Property;
use crate::base::randomness::Randomness;
use crate::base::time::{Span, Time};
use crate::engine::report::{RunReport, Verdict};
use crate::engine::trace::{Recording, RecordingLimit};
use crate::engine::world::Options as WorldOptions;
use crate::interface::custom_property::When;
use crate::scenarios::model::Scenario;
use crate::search::sweep::{catch_panic, spawn_for_runs};
use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

/// A scenario that fails at all of these seeds is assumed to fail at every seed.
const SEEDS: [u64; 8] = [0, 1, 2, 3, 4, 5, 6, 7];

/// The approximate number of steps spent on one candidate: shorter runs are tried at more seeds.
const STEPS: u64 = 8_000;

/// The number of seeds among which another failing run is looked for.
const SEEDS_PER_ATTEMPT: u64 = 50;

/// The most seeds at which one candidate is tried.
const MOST_SEEDS: u64 = 24;

/// The state of the search: the best scenario so far, and the limits for candidates.
pub(super) struct Search<'a> {
    /// The smallest failing scenario so far.
    pub(super) best: Scenario,
    /// Whether it fails at every seed. Then all further candidates must do so, too.
    pub(super) any_seed: bool,
    /// How candidates must fail.
    pub(super) failure: Failure,
    /// The rule that they must break, with the place of a panic.
    cause: Option<String>,
    /// For a missed expectation, the change under which candidates must meet it, if there is one.
    control: Option<Control>,
    /// The injected bugs without each of which the original passes, if it has several.
    needed_bugs: Vec<String>,
    /// A seed at which the best fails.
    seed: u64,
    /// The report and the size of that run.
    report: RunReport,
    size: Size,
    options: &'a Options<'a>,
    /// The most steps of a candidate's run.
    max_steps: u64,
    /// The most time for a candidate. A longer run might only fail by waiting for a rare random event.
    longest: Span,
    /// The most steps of a candidate's run without the injected bugs.
    max_steps_without_bug: u64,
    /// The number of candidates tried so far.
    tried: u64,
    /// The value of `tried` at which the search ends.
    candidate_limit: u64,
    stage: &'static str,
}

/// Builds the candidate with the given number from the best scenario; `None` if there is no such candidate.
pub(super) type Build<'b> = &'b (dyn Fn(&Scenario, usize) -> Option<Scenario> + Sync);

/// A candidate together with the seeds at which it is run.
#[derive(Clone, Debug)]
struct Trial {
    candidate: usize,
    /// The seeds at all of which it must fail.
    seeds: Vec<u64>,
}

/// The additional time for a candidate, compared with the best scenario.
const GRACE: Span = Span::millis(500);

/// The most faults and operations of a small scenario.
const FEW_ACTIONS: u64 = 5;

/// The most events of a short explanation.
const FEW_EVENTS: u64 = 16;

/// A state of the search to return to.
#[derive(Clone, Debug)]
pub(super) struct Checkpoint {
    best: Scenario,
    seed: u64,
    any_seed: bool,
    report: RunReport,
    size: Size,
}

impl Checkpoint {
    /// Whether the failure does not depend on randomness, and needs few faults and operations.
    pub(super) fn is_small(&self) -> bool {
        self.any_seed && self.size.faults + self.size.operations <= FEW_ACTIONS
    }

    /// Whether, in addition, the explanation is short.
    pub(super) fn is_short(&self) -> bool {
        self.is_small() && self.size.events <= FEW_EVENTS
    }

    /// The order of preference, lowest first: scenarios that fail at every seed, then those with less to read. Halving
    /// the number of events is worth one more fault or operation.
    pub(super) fn cost(&self) -> (bool, u64, u64, u64) {
        let Size { nodes, faults, operations, events, .. } = self.size;
        (!self.any_seed, faults + operations + u64::from(events.max(1).ilog2()), events, nodes)
    }
}

/// The outcome of a trial.
#[derive(Clone, Debug)]
enum Outcome {
    /// There is no such candidate.
    Skipped,
    /// The candidate does not violate the property.
    Held,
    /// The candidate violates the property, at this time at the latest.
    Broke { scenario: Box<Scenario>, at: Time },
}

impl<'a> Search<'a> {
    /// Starts with the run of `scenario` at `seed`.
    pub(super) fn begin(
        scenario: &Scenario,
        seed: u64,
        options: &'a Options<'a>,
    ) -> Result<Self, ShrinkError> {
        let panics = |panic| ShrinkError::Panics { seed, panic };
        let run = |scenario: &Scenario, seed| {
            let scenario = ending_at_first_violation(scenario);
            options.simulator.simulate_with(
                &scenario,
                Randomness::seeded(seed),
                seed,
                WorldOptions::default(),
            )
        };
        let (first, recording) = catch_panic(|| run(scenario, seed)).map_err(panics)?;
        if first.is_interrupted() {
            return Err(ShrinkError::Stopped);
        }
        let missed = recording.missed.filter(|missed| !missed.is_violation()).map(Failure::Misses);
        let failure =
            first.violated().map(Failure::Violates).or(missed).ok_or(ShrinkError::Holds { seed })?;
        let [heals, ends] = [true, false].map(|heals| failure.alone_in(scenario, heals));
        let control = match failure {
            Failure::Violates(_) => None,
            Failure::Misses(_) => {
                catch_panic(|| Control::find(&heals, seed, &|scenario, seed| run(scenario, seed).0))
                    .map_err(panics)?
            }
        };
        let is_needed = |bug: &&String| {
            let passes = || run(&without_bug(&heals, bug), seed).0.verdict == Verdict::Ok;
            1 < scenario.injected.len() && catch_panic(passes) == Ok(true)
        };
        let mut search = Self {
            needed_bugs: scenario.injected.iter().filter(is_needed).cloned().collect(),
            best: heals.clone(),
            seed,
            any_seed: false,
            failure,
            cause: first.cause(),
            control,
            options,
            max_steps: 2 * first.steps + 20_000,
            longest: Span(2 * first.virtual_time.0 + GRACE.0),
            max_steps_without_bug: 20 * first.steps + 200_000,
            tried: 0,
            candidate_limit: options.candidates,
            size: Size::default(),
            stage: "begin",
            report: first,
        };
        // A violation in the liveness phase may also be possible without that phase.
        let taken = search.take_with(1, &|_, _| Some(ends.clone()), MOST_SEEDS);
        let taken = taken.or_else(|| search.take_with(1, &|_, _| Some(heals.clone()), 0));
        let why = match search.failure {
            _ if (options.stop)() => ShrinkError::Stopped,
            Failure::Violates(property) => ShrinkError::FailsWithoutBug { property },
            Failure::Misses(_) => ShrinkError::Holds { seed },
        };
        taken.map(|_| search).ok_or(why)
    }

    /// Whether candidates must violate this property.
    pub(super) fn is_about(&self, property: Property) -> bool {
        self.failure == Failure::Violates(property)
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
        self.options.simulator.system().when(self.failure.property()?)
    }

    /// Sets the name of the current step for reports of progress.
    pub(super) fn enter(&mut self, stage: &'static str) {
        self.stage = stage;
    }

    /// Whether the search has to end.
    pub(super) fn is_over(&self) -> bool {
        self.candidate_limit <= self.tried || (self.options.stop)()
    }

    /// Limits the search to this many further candidates.
    pub(super) fn limit_candidates(&mut self, candidates: u64) {
        self.candidate_limit = self.tried.saturating_add(candidates).min(self.options.candidates);
    }

    /// Runs the best scenario again, and records it; `None` if the search is over, or the run is too long to be recorded whole.
    pub(super) fn recorded(&self) -> Option<(RunReport, Recording)> {
        let run = (!self.is_over()).then(|| self.record(&self.best, self.seed));
        run.filter(|(_, recording)| recording.omitted.until.is_none())
    }

    fn record(&self, scenario: &Scenario, seed: u64) -> (RunReport, Recording) {
        self.options.simulator.run_recorded_within(RecordingLimit::END_ONLY, scenario, seed)
    }

    /// Tries `count` candidates in order, each at the seed of the best scenario and at some others, and accepts the
    /// first that fails. Returns its number.
    ///
    /// Other seeds are useful because each change makes the run take another course, in which a rare failure may be
    /// common. Short runs are tried at more seeds.
    pub(super) fn take(&mut self, count: usize, build: Build<'_>) -> Option<usize> {
        self.take_with(count, build, (STEPS / (self.size.steps + 1)).clamp(1, MOST_SEEDS))
    }

    /// Tries `count` candidates one after the other, and accepts each that lowers the cost.
    pub(super) fn take_if_less(&mut self, count: usize, build: Build<'_>) {
        for number in 0..count {
            let before = self.checkpoint();
            let taken = self.take(1, &|best, _| build(best, number));
            if taken.is_some() && before.cost() <= self.checkpoint().cost() {
                self.restore(before);
            }
        }
    }

    /// As [`Search::take`], with the number of other seeds.
    fn take_with(&mut self, count: usize, build: Build<'_>, more: u64) -> Option<usize> {
        let mut trials = Vec::new();
        for candidate in 0..count {
            trials.push(Trial { candidate, seeds: self.seeds() });
            if !self.any_seed {
                let others = (0..more).filter(|seed| *seed != self.seed);
                trials.extend(others.map(|seed| Trial { candidate, seeds: vec![seed] }));
            }
        }
        self.first(&trials, build)
    }

    /// As [`Search::take`], but accepts only a candidate that fails at every seed. From then on, all others must do so,
    /// too.
    pub(super) fn take_for_any_seed(&mut self, count: usize, build: Build<'_>) -> Option<usize> {
        let trial = |candidate| Trial { candidate, seeds: SEEDS.to_vec() };
        let taken = self.first(&(0..count).map(trial).collect::<Vec<_>>(), build)?;
        self.any_seed = true;
        Some(taken)
    }

    /// Removes as many parts of the best scenario as the failure allows. It has `len` parts, and `without` removes a
    /// range of them. The last parts are removed first, since they influence the fewest others.
    pub(super) fn minimize(
        &mut self,
        len: &dyn Fn(&Scenario) -> usize,
        without: &(dyn Fn(&Scenario, Range<usize>) -> Option<Scenario> + Sync),
    ) {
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
    }

    /// Takes the seed, among this many, at which the best scenario fails after the fewest steps.
    pub(super) fn take_fastest_seed(&mut self, seeds: u64) {
        while !self.any_seed {
            let before = self.size.steps;
            let limit = self.max_steps;
            self.max_steps = before.saturating_sub(1).max(1);
            let taken = self.take_with(1, &|best, _| Some(best.clone()), seeds);
            self.max_steps = limit;
            if taken.is_none() || before <= self.size.steps || self.is_over() {
                break;
            }
        }
    }

    /// The current state.
    pub(super) fn checkpoint(&self) -> Checkpoint {
        let Self { best, seed, any_seed, report, size, .. } = self;
        Checkpoint {
            best: best.clone(),
            seed: *seed,
            any_seed: *any_seed,
            report: report.clone(),
            size: *size,
        }
    }

    /// Returns to an earlier state.
    pub(super) fn restore(&mut self, checkpoint: Checkpoint) {
        Checkpoint {
            best: self.best,
            seed: self.seed,
            any_seed: self.any_seed,
            report: self.report,
            size: self.size,
        } = checkpoint;
    }

    /// Switches to another failing run of the best scenario, from the range of seeds with this number. Returns whether
    /// there is one.
    pub(super) fn take_another(&mut self, number: u64) -> bool {
        let seeds = 1_000 * number..1_000 * number + SEEDS_PER_ATTEMPT;
        let trials: Vec<_> = seeds.map(|seed| Trial { candidate: 0, seeds: vec![seed] }).collect();
        !self.any_seed && self.first(&trials, &|best, _| Some(best.clone())).is_some()
    }

    fn seeds(&self) -> Vec<u64> {
        if self.any_seed { SEEDS.to_vec() } else { vec![self.seed] }
    }

    /// Accepts the first trial that fails. Returns the number of its candidate.
    fn first(&mut self, trials: &[Trial], build: Build<'_>) -> Option<usize> {
        let left = usize::try_from(self.candidate_limit.saturating_sub(self.tried)).unwrap_or(usize::MAX);
        let trials = &trials[..trials.len().min(left)];
        let outcomes = self.try_all(trials, build);
        let taken = outcomes.iter().position(|outcome| matches!(outcome, Some(Outcome::Broke { .. })));
        // Later trials of other threads do not count, so that the number of threads does not change the result.
        let counted = taken.map_or(outcomes.len(), |taken| taken + 1);
        let ran = outcomes[..counted].iter().flatten().filter(|outcome| !matches!(outcome, Outcome::Skipped));
        self.tried += ran.count() as u64;
        let taken = taken?;
        let Some(Outcome::Broke { scenario, at }) = outcomes.into_iter().nth(taken).flatten() else {
            unreachable!("it was found above")
        };
        let trial = &trials[taken];
        let (best, seed) = (ending(self.options.simulator, *scenario, at), trial.seeds[0]);
        let (report, recording) = self.record(&best, seed);
        if report.is_interrupted() {
            return None;
        }
        self.size = Size::of_run(&best, &report, &recording);
        (self.best, self.seed, self.report) = (best, seed, report);
        self.report_progress();
        Some(trial.candidate)
    }

    /// Runs trials in parallel until one fails and all trials before it have ended.
    fn try_all(&self, trials: &[Trial], build: Build<'_>) -> Vec<Option<Outcome>> {
        let next = AtomicUsize::new(0);
        let found = AtomicUsize::new(usize::MAX);
        let outcomes = Mutex::new(vec![None; trials.len()]);
        let work = || {
            loop {
                let number = next.fetch_add(1, Ordering::Relaxed);
                let late = trials.len() <= number || found.load(Ordering::Relaxed) < number;
                if late || (self.options.stop)() {
                    return;
                }
                let outcome = self.attempt(&trials[number], build);
                if matches!(outcome, Outcome::Broke { .. }) {
                    found.fetch_min(number, Ordering::Relaxed);
                }
                outcomes.lock().expect("nothing panics while it holds the lock")[number] = Some(outcome);
            }
        };
        let jobs = self.options.jobs.get().min(trials.len());
        if jobs <= 1 {
            work();
        } else {
            std::thread::scope(|scope| (0..jobs).for_each(|_| spawn_for_runs(scope, work)));
        }
        outcomes.into_inner().expect("nothing panics while it holds the lock")
    }

    fn attempt(&self, trial: &Trial, build: Build<'_>) -> Outcome {
        let Some(mut scenario) = build(&self.best, trial.candidate) else { return Outcome::Skipped };
        if !scenario.liveness.check && self.failure.ends_run() {
            // The candidate may need more time than the best scenario, which ends when it fails.
            let longest = self.longest.max(scenario.duration);
            scenario.duration = Span(2 * scenario.duration.0 + GRACE.0).min(longest);
        }
        if self.options.simulator.system().validate_scenario(&scenario).is_err()
            || self.drops_premise(&scenario)
        {
            return Outcome::Skipped;
        }
        // A panic is another bug than the one that is shrunk.
        let broken = catch_panic(|| self.breaks(&scenario, &trial.seeds)).ok().flatten();
        broken.map_or(Outcome::Held, |at| Outcome::Broke { scenario: Box::new(scenario), at })
    }

    /// Whether a candidate lacks something without which correct code would fail, too.
    fn drops_premise(&self, candidate: &Scenario) -> bool {
        let drops = |has: fn(&Scenario) -> bool| has(&self.best) && !has(candidate);
        let drops_protection =
            drops(|scenario| scenario.cluster.pre_vote) || drops(|scenario| scenario.cluster.check_quorum);
        is_worse(candidate, &self.best)
            || !self.can_judge_liveness() && drops_protection
            || self.when() == Some(When::AtEnd) && drops(|scenario| scenario.liveness.check)
            || self.is_about(Property::Availability) && drops(|scenario| scenario.cluster.check_quorum)
            || matches!(self.failure, Failure::Misses(_)) && !is_same_cluster(candidate, &self.best)
    }

    /// The latest time at which the scenario fails, if it does at all seeds, and violates nothing without the injected bugs.
    fn breaks(&self, scenario: &Scenario, seeds: &[u64]) -> Option<Time> {
        let mut latest = Time::ZERO;
        let run = |scenario: &Scenario, seed| self.options.simulator.simulate(scenario, seed);
        let breaks = at_all(self.options.simulator, scenario, seeds, self.max_steps, |report| {
            latest = latest.max(Time::ZERO + report.virtual_time);
            match self.failure {
                Failure::Violates(_) => report.cause() == self.cause,
                Failure::Misses(_) => misses_alike(&self.best, scenario, &report, self.control, &run),
            }
        });
        let holds = |report: RunReport| report.verdict == Verdict::Ok;
        let passes = |control: Scenario| {
            at_all(self.options.simulator, &control, seeds, self.max_steps_without_bug, holds)
        };
        let needs_bugs = !scenario.injected.is_empty() && self.failure.property().is_some();
        let without_one = self.needed_bugs.iter().map(|bug| without_bug(scenario, bug));
        (breaks && needs_bugs.then(|| scenario.without_bugs()).into_iter().chain(without_one).all(passes))
            .then_some(latest)
    }

    fn report_progress(&self) {
        (self.options.progress)(&Progress { candidates: self.tried, stage: self.stage, size: self.size });
    }

    /// The result of the search.
    pub(super) fn finish(mut self) -> ShrunkScenario {
        // For a missed expectation latencies stay random, so that a few seeds say little about the others.
        self.any_seed &= self.failure.property().is_some();
        let report = self.report;
        let seeds = if self.any_seed { Vec::new() } else { vec![self.seed] };
        self.options.simulator.system().reset_fields_of_the_store(&mut self.best);
        let best = match self.failure {
            Failure::Violates(property) => {
                let best = without_raft_settings(self.options.simulator, self.best, &report);
                labelled(self.options.simulator.system(), best, property, &report)
            }
            Failure::Misses(_) => self.best,
        };
        ShrunkScenario {
            stopped: (self.options.stop)(),
            scenario: Scenario { seeds, ..best },
            seed: self.seed,
            any_seed: self.any_seed,
            failure: self.failure,
            size: self.size,
            candidates: self.tried,
        }
    }
}
