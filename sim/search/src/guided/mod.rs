//! The search of a coverage-guided fuzzer. It runs new scenarios, and notes the [goals] that each reaches: branches of the
//! system's code, and facets of its steps. In between, it [returns](turn) to the moment of a rare goal, and tries mutants from there.
//!
//! The fuzzer only stores the inputs that reach something new. Running them teaches this search their goals again.

mod branches;
mod facets;
mod goals;
mod turn;
mod danger;
mod continuation;
mod splits;
mod mutation;
pub mod harm;

#[cfg(test)]
mod tests;

pub use facets::FACETS;

use crate::base::time::Time;
use crate::engine::call_watcher::CallWatcher;
use crate::engine::report::{RunReport, Verdict};
use crate::engine::trace::Record;
use crate::generators::language::draw::Draw;
use crate::injected_bug_search::{MAX_STEPS, run_within_limit};
use crate::output::artifact::FuzzInput;
use crate::scenarios::Diagnostics;
use crate::simulator::{RunRequest, Simulator};
use crate::sweep::Mix;
use branches::Branches;
use continuation::calm;
use goals::{Goals, Passed};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use turn::Turn;

/// The work of making an input and of judging its coverage, in steps.
const STEPS_PER_INPUT: u64 = 100;

/// A search begins like a sweep of a few seconds, which finds most bugs. Its **plain** runs are checked, but teach no goals, and so
/// are faster. They take so many steps in all, and so many per step of other runs.
const PLAIN_STEPS: u64 = 2_500_000;
const PLAIN_STEPS_PER_STEP: u64 = 12;

/// How many steps of new scenarios we learn goals from before making the first mutant.
const FIRST_STEPS: u64 = 100_000;

/// The steps of mutants per step of new scenarios rise from none to this number, by one in [`STEPS_PER_RISE`].
const MUTANT_STEPS_PER_STEP: u64 = 2;
const STEPS_PER_RISE: u64 = 500_000;

/// The steps of mutants per step of calm scenarios, which differ only in their settings.
const MUTANT_STEPS_PER_CALM_STEP: u64 = 20;

/// How often an input is drawn until it is valid and short enough.
const ATTEMPTS: u64 = 20;

/// What a user can choose.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The bug that all new inputs inject.
    pub injected: Option<String>,
    /// Whether new scenarios have no faults, so that only mutations add any.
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
    facet_goals: Goals,
    /// The number of runs that have passed.
    runs: u64,
    /// `None` while new scenarios are made.
    turn: Option<Turn>,
    /// The input that was made last, with its bytes.
    made: Option<(Vec<u8>, Arc<FuzzInput>)>,
    /// Whether its run is [plain](PLAIN_STEPS).
    is_plain: bool,
    plain_steps: u64,
    steps_of_new: u64,
    /// With those of the runs that are repeated to learn something.
    steps_of_mutants: u64,
}

impl GuidedSearch {
    /// `counters` are the fuzzer's counters of branches. Without them, only facets are goals.
    pub fn new(simulator: Simulator, options: Options, counters: &'static [AtomicU64]) -> Self {
        let branches = Branches::new(counters);
        Self {
            mix: Mix::random(simulator.system()),
            simulator,
            options,
            drawn: None,
            branch_goals: Goals::new(branches.count()),
            facet_goals: Goals::new(FACETS),
            branches,
            runs: 0,
            turn: None,
            made: None,
            is_plain: false,
            plain_steps: 0,
            steps_of_new: 0,
            steps_of_mutants: 0,
        }
    }

    /// The run that these bytes stand for.
    pub fn decode(&self, bytes: &[u8]) -> Result<Arc<FuzzInput>, Diagnostics> {
        match &self.made {
            Some((made, input)) if made == bytes => Ok(Arc::clone(input)),
            _ => FuzzInput::decode("input", bytes, self.simulator.system()).map(Arc::new),
        }
    }

    /// Runs an input. If it passes, calls `reach` with each of its facets, and leaves only the system's branches in the counters.
    pub fn run(&mut self, input: &Arc<FuzzInput>, reach: &mut dyn FnMut(usize)) -> RunReport {
        let is_made = self.made.as_ref().is_some_and(|(_, made)| Arc::ptr_eq(made, input));
        if is_made && self.is_plain {
            let report = run_within_limit(&self.simulator, &input.scenario, input.seed);
            self.plain_steps += report.steps + STEPS_PER_INPUT;
            self.branches.show(&[]);
            return report;
        }
        let (report, records) = run_with_records(&self.simulator, input, None);
        let mut taken = self.branches.take();
        let (turn, steps) =
            (self.turn.as_ref().filter(|_| is_made).map(|turn| turn.number), report.steps + STEPS_PER_INPUT);
        *if turn.is_some() { &mut self.steps_of_mutants } else { &mut self.steps_of_new } += steps;
        if report.verdict != Verdict::Ok {
            return report;
        }
        // The coverage of a stored input decides whether `cargo fuzz cmin` keeps it.
        if (!is_made || 0 < self.steps_for_mutants())
            && let Some(unknown) = self.branches.worth_watching(&taken)
        {
            self.branches.watch(&unknown, |watch| run_with_records(&self.simulator, input, Some(watch)));
            self.steps_of_mutants += steps;
        }
        taken.retain(|branch| self.branches.is_own(*branch));
        self.runs += 1;
        let run = Passed { number: self.runs, input, steps, turn };
        taken.iter().for_each(|branch| _ = self.branch_goals.reach(*branch, &run));
        facets::read(&report, &records, input.scenario.cluster.servers(), |facet, _| {
            if self.facet_goals.reach(facet, &run) {
                reach(facet);
            }
        });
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
        self.is_plain = false;
        if self.turn.as_ref().is_none_or(|turn| turn.end <= self.steps_of_mutants) {
            self.is_plain = self.plain_steps < self.steps_for_plain_runs();
            let is_due = self.steps_of_mutants < self.steps_for_mutants();
            self.turn = if is_due && !self.is_plain { self.begin_turn(&mut draw) } else { None };
        }
        self.made = (0..2 * ATTEMPTS).find_map(|attempt| {
            self.turn.take_if(|_| ATTEMPTS <= attempt);
            let mut input = match &self.turn {
                Some(turn) => turn.mutant(self.simulator.system(), &mut draw)?,
                None => self.new_input(draw.below(1 << 32)),
            };
            input.scenario.injected = self.options.injected.iter().cloned().collect();
            let bytes = input.encode();
            (bytes.len() <= length_max).then(|| (bytes, Arc::new(input)))
        });
        self.made.as_ref().map(|(bytes, _)| &bytes[..])
    }

    fn steps_for_plain_runs(&self) -> u64 {
        let others = if self.options.starts_calm { 0 } else { self.steps_of_new + self.steps_of_mutants };
        (PLAIN_STEPS_PER_STEP * others).min(PLAIN_STEPS)
    }

    fn steps_for_mutants(&self) -> u64 {
        if self.options.starts_calm {
            return MUTANT_STEPS_PER_CALM_STEP * self.steps_of_new;
        }
        let steps = self.steps_of_new.saturating_sub(FIRST_STEPS);
        steps * steps.min(MUTANT_STEPS_PER_STEP * STEPS_PER_RISE) / STEPS_PER_RISE
    }

    fn new_input(&mut self, seed: u64) -> FuzzInput {
        if self.options.starts_calm {
            return FuzzInput { scenario: calm(seed, self.simulator.system()), seed };
        }
        let (first_seed, number) = self.drawn.get_or_insert((seed, 0));
        let (source, seed) = self.mix.locate(*first_seed, *number);
        *number += 1;
        FuzzInput { scenario: source.scenario(seed).into_owned(), seed }
    }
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
