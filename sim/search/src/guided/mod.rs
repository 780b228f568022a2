//! The search of a coverage-guided fuzzer. It runs the scenarios of a long sweep, most of which are mutants, and notes the [goals]
//! that each reaches: branches of the system's code, and counts of its marks. In between, it spends an [iteration] on a rare goal:
//! it returns to the moment at which a run reached that goal, and tries more mutants from there.
//!
//! The fuzzer stores only the inputs that reach something new. This search stores nothing, and learns the goals of those inputs
//! again when it runs them.

mod branches;
mod goals;
mod iteration;
mod cluster_summary;
mod continuation;
mod splits;
mod mutation;
pub mod harm;

#[cfg(test)]
mod tests;

use crate::generators::language::draw::Draw;
use crate::generators::language::draw::Odds::{self, OneIn};
use crate::generators::mutants;
use crate::injected_bug_search::{MAX_STEPS, run_within_limit};
use crate::output::artifact::FuzzInput;
use crate::scenarios::Diagnostics;
use crate::simulator::{RunRequest, Simulator};
use crate::sweep::{Mix, Origin};
use branches::Branches;
use continuation::fault_free;
use goals::{Goals, PassedRun};
use iteration::FuzzIteration;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::call_watcher::CallWatcher;
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_engine::engine::trace::Record;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// How many goals other than branches can be told apart. Each is identified by a hash below this number.
pub const OTHER_GOALS: usize = 1 << 15;

/// Each count of a mark up to this one is a goal of its own. Larger counts are grouped by their order of magnitude.
const EXACT_COUNTS: u64 = 8;

/// The work of making an input and of judging its coverage, in steps.
const STEPS_PER_INPUT: u64 = 100;

/// How many steps of new scenarios the search learns goals from before its first iteration.
const FIRST_STEPS: u64 = 300_000;

/// How many steps go to new scenarios for each step of an iteration. Per step, iterations find fewer bugs than a sweep's mutants.
const NEW_STEPS_PER_STEP: u64 = 9;

/// After this many steps, the scenarios that are not mutants have found the simple bugs, so most of them are skipped.
const STEPS_WITH_ALL_PLAIN: u64 = 1_000_000;
const STILL_RUN_PLAIN_SCENARIO: Odds = OneIn(4);

/// How many times an input is drawn in search of one that is valid and short enough.
const ATTEMPTS: u64 = 20;

/// What a user can choose.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The bugs that all new inputs inject.
    pub injected: Vec<String>,
    /// Whether the parents of all mutants have no faults, so that only mutations add any.
    pub starts_calm: bool,
}

pub struct GuidedSearch {
    pub simulator: Simulator,
    options: Options,
    mix: Mix,
    /// The seed at which the mix starts. It comes from the fuzzer's first random number.
    first_seed: Option<u64>,
    scenarios_drawn: u64,
    branches: Branches,
    branch_goals: Goals,
    /// The counts of marks. Each stored input is also such a goal, so that it is mutated even where no branches are counted.
    other_goals: Goals,
    /// The number of runs that have passed.
    runs: u64,
    /// `None` while new scenarios are made.
    iteration: Option<FuzzIteration>,
    /// The input that was made last, with its bytes.
    last_made: Option<(Vec<u8>, Arc<FuzzInput>)>,
    /// Where that input came from.
    pub origin: Origin,
    /// The steps that new scenarios have taken.
    steps_of_new: u64,
    /// The steps that iterations have taken, including those of runs that were repeated to learn about branches.
    steps_of_iterations: u64,
}

impl GuidedSearch {
    /// `counters` are the fuzzer's counters of branches. Without them, no branch is a goal.
    pub fn new(simulator: Simulator, options: Options, counters: &'static [AtomicU64]) -> Self {
        let branches = Branches::new(counters);
        Self {
            mix: Mix::with_mutants(simulator.system()),
            simulator,
            options,
            first_seed: None,
            scenarios_drawn: 0,
            branch_goals: Goals::new(branches.count()),
            other_goals: Goals::new(OTHER_GOALS),
            branches,
            runs: 0,
            iteration: None,
            last_made: None,
            origin: Origin::Fresh,
            steps_of_new: 0,
            steps_of_iterations: 0,
        }
    }

    /// Returns the input that these bytes encode.
    pub fn decode(&self, bytes: &[u8]) -> Result<Arc<FuzzInput>, Diagnostics> {
        match &self.last_made {
            Some((made, input)) if made == bytes => Ok(Arc::clone(input)),
            _ => FuzzInput::decode("input", bytes, self.simulator.system()).map(Arc::new),
        }
    }

    /// Runs an input. If it passes, calls `reach` with the goal of each of its marks, and leaves only the system's branches in the
    /// counters.
    pub fn run(&mut self, input: &Arc<FuzzInput>, reach: &mut dyn FnMut(usize)) -> RunReport {
        let is_last_made = self.last_made.as_ref().is_some_and(|(_, made)| Arc::ptr_eq(made, input));
        let report = run_within_limit(&self.simulator, &input.scenario, input.seed);
        let mut taken = self.branches.take();
        let iteration =
            if is_last_made { self.iteration.as_ref().map(|iteration| iteration.number) } else { None };
        let steps = report.steps + STEPS_PER_INPUT;
        if iteration.is_some() {
            self.steps_of_iterations += steps;
        } else {
            self.steps_of_new += steps;
        }
        if report.verdict != Verdict::Ok {
            return report;
        }
        // A stored input is always watched, because its coverage decides whether `cargo fuzz cmin` keeps it.
        let is_stored = !is_last_made;
        let may_watch = is_stored || FIRST_STEPS < self.steps_of_new;
        if may_watch && let Some(unknown) = self.branches.worth_watching(&taken) {
            self.branches.watch(&unknown, |watch| run_with_records(&self.simulator, input, Some(watch)));
            self.steps_of_iterations += steps;
        }
        taken.retain(|branch| self.branches.is_own(*branch));
        self.runs += 1;
        let run = PassedRun { number: self.runs, input, steps, iteration };
        for &branch in &taken {
            self.branch_goals.reach(branch, &run);
        }
        for mark in mark_goals(&report) {
            let is_first_in_run = self.other_goals.reach(mark, &run);
            if is_first_in_run {
                reach(mark);
            }
        }
        if is_stored {
            self.other_goals.reach(report.fingerprint as usize % OTHER_GOALS, &run);
        }
        self.branches.show(&taken);
        report
    }

    /// Runs an input again, and leaves the counters of the system's branches as they are.
    pub fn repeat(&self, input: &FuzzInput) -> RunReport {
        let mut shown = self.branches.take();
        shown.retain(|branch| self.branches.is_own(*branch));
        let report = run_within_limit(&self.simulator, &input.scenario, input.seed);
        self.branches.show(&shown);
        report
    }

    /// Returns the bytes of the next input, or `None` if it finds none with at most `length_max` bytes. `seed` is a random number.
    pub fn next_input(&mut self, length_max: usize, seed: u64) -> Option<&[u8]> {
        let mut draw = Draw::seeded(seed);
        if self.iteration.as_ref().is_none_or(|iteration| iteration.end <= self.steps_of_iterations) {
            let is_due = FIRST_STEPS + NEW_STEPS_PER_STEP * self.steps_of_iterations < self.steps_of_new;
            self.iteration = if is_due { self.begin_iteration(&mut draw) } else { None };
        }
        self.last_made = self.make_input(length_max, &mut draw);
        self.last_made.as_ref().map(|(bytes, _)| &bytes[..])
    }

    fn make_input(&mut self, length_max: usize, draw: &mut Draw) -> Option<(Vec<u8>, Arc<FuzzInput>)> {
        for attempt in 0..2 * ATTEMPTS {
            if attempt == ATTEMPTS {
                // The iteration gives no usable mutant, so the other attempts go to new scenarios.
                self.iteration = None;
            }
            self.origin = Origin::Guided;
            let input = match &self.iteration {
                Some(iteration) => iteration.mutant(self.simulator.system(), draw),
                None => Some(self.new_input(draw)),
            };
            let Some(mut input) = input else { continue };
            input.scenario.injected.clone_from(&self.options.injected);
            let bytes = input.encode();
            if bytes.len() <= length_max {
                return Some((bytes, Arc::new(input)));
            }
        }
        None
    }

    fn new_input(&mut self, draw: &mut Draw) -> FuzzInput {
        let seed = draw.below(1 << 32);
        let system = self.simulator.system();
        if self.options.starts_calm {
            let mut scenario = fault_free(seed, system);
            mutants::mutate(&mut scenario, seed, system);
            self.origin = Origin::Mutant;
            return FuzzInput { scenario, seed };
        }
        let first_seed = *self.first_seed.get_or_insert(seed);
        loop {
            let (source, seed) = self.mix.locate(first_seed, self.scenarios_drawn);
            self.scenarios_drawn += 1;
            self.origin = source.origin();
            let may_skip = self.origin == Origin::Fresh && STEPS_WITH_ALL_PLAIN < self.steps_of_new;
            if !may_skip || draw.happens(STILL_RUN_PLAIN_SCENARIO) {
                return FuzzInput { scenario: source.scenario(seed).into_owned(), seed };
            }
        }
    }
}

/// The goal of each mark that a run has reached. A bug may need a mark to be reached several times, so small counts are told apart.
fn mark_goals(report: &RunReport) -> impl Iterator<Item = usize> {
    report.reached.marks.iter().map(|(name, &count)| {
        let class = if count <= EXACT_COUNTS { count } else { EXACT_COUNTS + u64::from(count.ilog2()) };
        xxh3_64_with_seed(name.as_bytes(), class) as usize % OTHER_GOALS
    })
}

fn run_with_records(
    simulator: &Simulator,
    input: &FuzzInput,
    watcher: Option<&dyn CallWatcher>,
) -> (RunReport, Vec<(Time, Record)>) {
    let (report, mut recording) =
        simulator.execute(RunRequest::new(&input.scenario, input.seed).with_records(MAX_STEPS, watcher));
    (report, std::mem::take(&mut recording.records))
}
