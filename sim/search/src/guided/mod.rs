//! The search of a coverage-guided fuzzer. It runs the scenarios of a long sweep, most of which are mutants, and notes the [goals]
//! that each reaches: branches of the system's code, and counts of its marks. In between, it [returns](turn) to the moment of a rare
//! goal, and tries more mutants from there.
//!
//! The fuzzer only stores the inputs that reach something new. Running them teaches this search their goals again.

mod branches;
mod goals;
mod turn;
mod danger;
mod continuation;
mod splits;
mod mutation;
pub mod harm;

#[cfg(test)]
mod tests;

use crate::base::time::Time;
use crate::engine::call_watcher::CallWatcher;
use crate::engine::report::{RunReport, Verdict};
use crate::engine::trace::Record;
use crate::generators::language::draw::Draw;
use crate::generators::mutants;
use crate::injected_bug_search::{MAX_STEPS, run_within_limit};
use crate::output::artifact::FuzzInput;
use crate::scenarios::Diagnostics;
use crate::simulator::{RunRequest, Simulator};
use crate::sweep::{Mix, Origin};
use branches::Branches;
use continuation::calm;
use goals::{Goals, Passed};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use turn::Turn;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// How many goals other than branches are told apart. Each is known by a hash below this number.
pub const OTHER_GOALS: usize = 1 << 15;

/// The counts of a mark up to this one are goals of their own. Of larger ones, only the order of magnitude matters.
const EXACT_COUNTS: u64 = 8;

/// The work of making an input and of judging its coverage, in steps.
const STEPS_PER_INPUT: u64 = 100;

/// How many steps of new scenarios we learn goals from before the first turn.
const FIRST_STEPS: u64 = 300_000;

/// The steps of new scenarios for each step of a turn. Per step, turns have found fewer bugs than the mutants of a sweep.
const NEW_STEPS_PER_STEP: u64 = 9;

/// After this many steps, the plain scenarios have found the simple bugs, and only one in [`PLAIN_SCENARIOS_PER_RUN`] is still run.
const STEPS_WITH_ALL_PLAIN: u64 = 1_000_000;
const PLAIN_SCENARIOS_PER_RUN: u64 = 4;

/// How often an input is drawn until it is valid and short enough.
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
    /// The first seed of the mix, from the fuzzer's first random number, and the number of scenarios drawn since.
    drawn: Option<(u64, u64)>,
    branches: Branches,
    branch_goals: Goals,
    /// The counts of marks, and each stored input, so that it is mutated even where no branches are counted.
    other_goals: Goals,
    /// The number of runs that have passed.
    runs: u64,
    /// `None` while new scenarios are made.
    turn: Option<Turn>,
    /// The input that was made last, with its bytes.
    made: Option<(Vec<u8>, Arc<FuzzInput>)>,
    /// Where that input came from.
    pub origin: Origin,
    steps_of_new: u64,
    /// With those of the runs that are repeated to learn something.
    steps_of_turns: u64,
}

impl GuidedSearch {
    /// `counters` are the fuzzer's counters of branches. Without them, no branch is a goal.
    pub fn new(simulator: Simulator, options: Options, counters: &'static [AtomicU64]) -> Self {
        let branches = Branches::new(counters);
        Self {
            mix: Mix::with_mutants(simulator.system()),
            simulator,
            options,
            drawn: None,
            branch_goals: Goals::new(branches.count()),
            other_goals: Goals::new(OTHER_GOALS),
            branches,
            runs: 0,
            turn: None,
            made: None,
            origin: Origin::Fresh,
            steps_of_new: 0,
            steps_of_turns: 0,
        }
    }

    /// The run that these bytes stand for.
    pub fn decode(&self, bytes: &[u8]) -> Result<Arc<FuzzInput>, Diagnostics> {
        match &self.made {
            Some((made, input)) if made == bytes => Ok(Arc::clone(input)),
            _ => FuzzInput::decode("input", bytes, self.simulator.system()).map(Arc::new),
        }
    }

    /// Runs an input. If it passes, calls `reach` with the goal of each of its marks, and leaves only the system's branches in the
    /// counters.
    pub fn run(&mut self, input: &Arc<FuzzInput>, reach: &mut dyn FnMut(usize)) -> RunReport {
        let is_made = self.made.as_ref().is_some_and(|(_, made)| Arc::ptr_eq(made, input));
        let report = run_within_limit(&self.simulator, &input.scenario, input.seed);
        let mut taken = self.branches.take();
        let turn = self.turn.as_ref().filter(|_| is_made).map(|turn| turn.number);
        let steps = report.steps + STEPS_PER_INPUT;
        *if turn.is_some() { &mut self.steps_of_turns } else { &mut self.steps_of_new } += steps;
        if report.verdict != Verdict::Ok {
            return report;
        }
        // The coverage of a stored input decides whether `cargo fuzz cmin` keeps it.
        if (!is_made || FIRST_STEPS < self.steps_of_new)
            && let Some(unknown) = self.branches.worth_watching(&taken)
        {
            self.branches.watch(&unknown, |watch| run_with_records(&self.simulator, input, Some(watch)));
            self.steps_of_turns += steps;
        }
        taken.retain(|branch| self.branches.is_own(*branch));
        self.runs += 1;
        let run = Passed { number: self.runs, input, steps, turn };
        taken.iter().for_each(|branch| _ = self.branch_goals.reach(*branch, &run));
        mark_goals(&report).filter(|mark| self.other_goals.reach(*mark, &run)).for_each(reach);
        if !is_made {
            self.other_goals.reach(report.fingerprint as usize % OTHER_GOALS, &run);
        }
        self.branches.show(&taken);
        report
    }

    /// A run that leaves the counters of branches as they are.
    pub fn repeat(&self, FuzzInput { scenario, seed }: &FuzzInput) -> RunReport {
        let shown =
            Vec::from_iter(self.branches.take().into_iter().filter(|branch| self.branches.is_own(*branch)));
        let report = run_within_limit(&self.simulator, scenario, *seed);
        self.branches.show(&shown);
        report
    }

    /// The bytes of the next input, at most `length_max` of them; `None` if there is none so short. `seed` is a random number.
    pub fn next_input(&mut self, length_max: usize, seed: u64) -> Option<&[u8]> {
        let mut draw = Draw::seeded(seed);
        if self.turn.as_ref().is_none_or(|turn| turn.end <= self.steps_of_turns) {
            let is_due = FIRST_STEPS + NEW_STEPS_PER_STEP * self.steps_of_turns < self.steps_of_new;
            self.turn = if is_due { self.begin_turn(&mut draw) } else { None };
        }
        self.made = (0..2 * ATTEMPTS).find_map(|attempt| {
            self.turn.take_if(|_| ATTEMPTS <= attempt);
            self.origin = Origin::Guided;
            let mut input = match &self.turn {
                Some(turn) => turn.mutant(self.simulator.system(), &mut draw)?,
                None => self.new_input(&mut draw),
            };
            input.scenario.injected.clone_from(&self.options.injected);
            let bytes = input.encode();
            (bytes.len() <= length_max).then(|| (bytes, Arc::new(input)))
        });
        self.made.as_ref().map(|(bytes, _)| &bytes[..])
    }

    fn new_input(&mut self, draw: &mut Draw) -> FuzzInput {
        let seed = draw.below(1 << 32);
        let system = self.simulator.system();
        if self.options.starts_calm {
            let mut scenario = calm(seed, system);
            mutants::mutate(&mut scenario, seed, system);
            self.origin = Origin::Mutant;
            return FuzzInput { scenario, seed };
        }
        let (first_seed, number) = self.drawn.get_or_insert((seed, 0));
        loop {
            let (source, seed) = self.mix.locate(*first_seed, *number);
            *number += 1;
            self.origin = source.origin();
            let may_skip = self.origin == Origin::Fresh && STEPS_WITH_ALL_PLAIN < self.steps_of_new;
            if !may_skip || draw.one_in(PLAIN_SCENARIOS_PER_RUN) {
                return FuzzInput { scenario: source.scenario(seed).into_owned(), seed };
            }
        }
    }
}

/// The goal of each mark that a run has reached. A count may be the way to a bug, so small ones are told apart.
fn mark_goals(report: &RunReport) -> impl Iterator<Item = usize> {
    report.reached.marks.iter().map(|(name, &count)| {
        let class = if count <= EXACT_COUNTS { count } else { EXACT_COUNTS + u64::from(count.ilog2()) };
        xxh3_64_with_seed(name.as_bytes(), class) as usize % OTHER_GOALS
    })
}

fn run_with_records(
    simulator: &Simulator,
    FuzzInput { scenario, seed }: &FuzzInput,
    watcher: Option<&dyn CallWatcher>,
) -> (RunReport, Vec<(Time, Record)>) {
    let (report, mut recording) =
        simulator.execute(RunRequest::new(scenario, *seed).with_records(MAX_STEPS, watcher));
    (report, std::mem::take(&mut recording.records))
}
