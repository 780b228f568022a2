//! The search of a coverage-guided fuzzer. The fuzzer keeps the inputs that have reached something new, and offers them in
//! turn. This module runs an input, and makes the next one: a mutant of the offered one, or a new random scenario.

mod facets;
mod continuation;
#[cfg(feature = "system-cli")]
mod danger;
#[cfg(feature = "system-cli")]
mod splits;
mod mutation;
#[cfg(feature = "system-cli")]
pub(crate) mod harm;

#[cfg(test)]
mod tests;

pub(crate) use facets::FACETS;

use crate::base::sorted_map::SortedMap;
use crate::base::time::Time;
use crate::engine::report::RunReport;
use crate::engine::run::Simulator;
use crate::engine::trace::Record;
use crate::output::artifact::FuzzInput;
use crate::scenarios::Diagnostics;
use crate::search::sweep::Mix;
use mutation::{Moment, calm, is_mutable, mutate};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

/// The step limit of a run. Hardly any random scenario reaches it.
const STEPS_MAX: u64 = 300_000;

/// The work of making an input and of judging its coverage, in steps.
const STEPS_PER_INPUT: u64 = 200;

/// A run with n times as many steps is mutated n times less often.
const STEPS_OF_A_SHORT_RUN: u64 = 1_500;

/// The share of mutants rises from none to half of all steps, which it reaches after so many steps of new scenarios. Those find
/// most bugs sooner, and mutants need a corpus first.
const STEPS_UNTIL_HALF: u64 = 10_000_000;

/// The steps of mutants per step of calm scenarios, which differ only in their settings.
const MUTANT_STEPS_PER_CALM_STEP: u64 = 20;

/// The most runs that are kept for further mutations, and the most moments of each.
const PARENTS_MAX: usize = 4_000;
const MOMENTS_MAX: usize = 400;

/// How often an input is drawn until it is valid and short enough.
const ATTEMPTS: u64 = 20;

/// What a user can choose.
#[derive(Clone, Debug, Default)]
pub(crate) struct Options {
    /// The bug that all new inputs inject.
    pub(crate) injected: Option<String>,
    /// Whether new scenarios have no faults, so that only mutations add any.
    pub(crate) starts_calm: bool,
}

pub(crate) struct GuidedSearch {
    pub(crate) simulator: Simulator,
    options: Options,
    mix: Mix,
    /// The first seed of the mix, from the fuzzer's first random number, and the number of scenarios drawn since.
    drawn: Option<(u64, u64)>,
    /// For each facet, the number of runs that have reached it, and the last of them.
    reached: Vec<(u32, u32)>,
    runs: u32,
    /// The inputs that the fuzzer has offered, by their hash; `None` for one that is not mutated.
    parents: SortedMap<u64, Option<Box<Parent>>>,
    /// The hash of the input of which mutants are being made; `None` while new scenarios are.
    parent: Option<u64>,
    /// The input that was made last, with its bytes.
    made: Option<(Vec<u8>, FuzzInput)>,
    steps_of_new: u64,
    steps_of_mutants: u64,
}

struct Parent {
    input: FuzzInput,
    steps: u64,
    /// Those before the faults end.
    moments: Vec<Moment>,
}

impl GuidedSearch {
    pub(crate) fn new(simulator: Simulator, options: Options) -> Self {
        Self {
            mix: Mix::random(simulator.system()),
            simulator,
            options,
            drawn: None,
            reached: vec![(0, 0); FACETS],
            runs: 0,
            parents: SortedMap::new(),
            parent: None,
            made: None,
            steps_of_new: 0,
            steps_of_mutants: 0,
        }
    }

    /// The run that these bytes stand for.
    pub(crate) fn decode(&self, bytes: &[u8]) -> Result<FuzzInput, Diagnostics> {
        match &self.made {
            Some((made, input)) if made == bytes => Ok(input.clone()),
            _ => FuzzInput::decode("input", bytes, self.simulator.system()),
        }
    }

    /// Runs an input. Calls `reach` with each of its facets, and with one for each of its marks.
    pub(crate) fn run(&mut self, input: &FuzzInput, reach: &mut dyn FnMut(usize)) -> RunReport {
        let (report, records) = self.run_with_records(input);
        self.runs = self.runs.wrapping_add(1);
        let steps = if self.parent.is_some() { &mut self.steps_of_mutants } else { &mut self.steps_of_new };
        *steps += report.steps + STEPS_PER_INPUT;
        let mut visit = |facets: &[usize]| {
            for facet in facets {
                let (runs, last) = &mut self.reached[*facet];
                if std::mem::replace(last, self.runs) != self.runs {
                    *runs = runs.saturating_add(1);
                    reach(*facet);
                }
            }
            0
        };
        facets::read(&records, input.scenario.cluster.servers() as usize, &mut visit, None);
        report.reached.marks.iter().for_each(|(name, count)| reach(facets::of_mark(name, *count)));
        report
    }

    /// The bytes of the next input, at most `length_max` of them; `None` if there is none so short. `seed` is a random number.
    pub(crate) fn next_input(&mut self, offered: &[u8], length_max: usize, seed: u64) -> Option<&[u8]> {
        // libFuzzer offers a new input up to four times more, although it has reached nothing new.
        if self.made.as_ref().is_none_or(|(made, _)| made != offered) {
            self.parent = self.choose_parent(offered, seed);
        }
        self.made = (0..2 * ATTEMPTS).find_map(|attempt| {
            self.parent = self.parent.filter(|_| attempt < ATTEMPTS);
            let seed = xxh3_64_with_seed(&attempt.to_le_bytes(), seed);
            let mut input = match self.parent {
                Some(hash) => self.mutant(self.parents[&hash].as_ref()?, seed)?,
                None => self.new_input(seed)?,
            };
            input.scenario.injected = self.options.injected.iter().cloned().collect();
            Some((input.encode(), input)).filter(|(bytes, _)| bytes.len() <= length_max)
        });
        self.made.as_ref().map(|(bytes, _)| &bytes[..])
    }

    /// The hash of the offered input, if it is the turn of mutants and that input is worth it.
    fn choose_parent(&mut self, offered: &[u8], seed: u64) -> Option<u64> {
        if self.steps_for_mutants() <= self.steps_of_mutants {
            return None;
        }
        let hash = xxh3_64(offered);
        if !self.parents.contains_key(&hash) {
            if self.parents.len() == PARENTS_MAX {
                self.parents.clear();
            }
            let parent = self.decode(offered).ok().filter(|input| is_mutable(&input.scenario));
            let parent = parent.map(|input| Box::new(self.examine(input)));
            self.steps_of_mutants += parent.as_ref().map_or(0, |parent| parent.steps);
            self.parents.insert(hash, parent);
        }
        let steps = self.parents[&hash].as_ref()?.steps;
        (seed % steps.max(1) < STEPS_OF_A_SHORT_RUN).then_some(hash)
    }

    fn steps_for_mutants(&self) -> u64 {
        let steps = self.steps_of_new;
        match self.options.starts_calm {
            true => MUTANT_STEPS_PER_CALM_STEP * steps,
            false if steps < STEPS_UNTIL_HALF => steps * steps / STEPS_UNTIL_HALF,
            false => steps,
        }
    }

    /// Repeats a run to learn its moments. Of many, it keeps the rarest and some of all others.
    fn examine(&self, input: FuzzInput) -> Parent {
        let (report, records) = self.run_with_records(&input);
        let mut moments = Vec::new();
        let mut frequency =
            |facets: &[usize]| facets.iter().map(|facet| self.reached[*facet].0).min().unwrap_or(0);
        facets::read(&records, input.scenario.cluster.servers() as usize, &mut frequency, Some(&mut moments));
        moments.retain(|moment| moment.aim.at <= input.scenario.duration);
        let stride = moments.len().div_ceil(MOMENTS_MAX).max(1);
        let rarest = |moments: &[Moment]| moments.iter().min_by_key(|moment| moment.frequency).copied();
        let moments = moments.chunks(stride).filter_map(rarest).collect();
        Parent { input, steps: report.steps, moments }
    }

    fn mutant(&self, Parent { input, moments, .. }: &Parent, seed: u64) -> Option<FuzzInput> {
        // Another seed changes the run from its start.
        if seed.is_multiple_of(32) {
            return Some(FuzzInput { scenario: input.scenario.clone(), seed: seed >> 32 });
        }
        let mut scenario = mutate(&input.scenario, moments, self.simulator.system(), seed)?.scenario;
        (scenario.name, scenario.claim) = ("fuzzed".into(), "All properties hold.".into());
        Some(FuzzInput { scenario, seed: input.seed })
    }

    fn new_input(&mut self, seed: u64) -> Option<FuzzInput> {
        let system = self.simulator.system();
        if self.options.starts_calm {
            let seed = seed >> 32;
            return Some(FuzzInput { scenario: calm(seed, system), seed });
        }
        let (first_seed, number) = self.drawn.get_or_insert((seed >> 32, 0));
        let (source, seed) = self.mix.locate(*first_seed, *number);
        *number += 1;
        Some(FuzzInput { scenario: source.scenario(seed).into_owned(), seed })
    }

    fn run_with_records(&self, input: &FuzzInput) -> (RunReport, Vec<(Time, Record)>) {
        let (report, recording) = self.simulator.run_with_records(&input.scenario, input.seed, STEPS_MAX);
        (report, recording.records)
    }
}
