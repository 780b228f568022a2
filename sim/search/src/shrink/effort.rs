//! Limits how much work the search does. It counts candidates and steps, never time, so that each machine gets the same result.

use super::{CANDIDATES, Options};

/// The allowance is how many steps the search may spend without finding a smaller result. It is a few seconds' worth, so it is
/// larger for a system whose steps are cheap.
const ALLOWANCE_WITH_CHEAP_STEPS: u64 = 1_000_000;
const ALLOWANCE: u64 = 25_000;

/// The allowance always covers this many runs, however long they are.
const RUNS_IN_ALLOWANCE: u64 = 40;

/// The start of a run costs about as much as this many steps.
pub(super) const STEPS_PER_START: u64 = 20;

/// The most other seeds at which one candidate is tried, and the most steps for all of them.
const MOST_SEEDS: u64 = 24;
const MOST_STEPS_FOR_SEEDS: u64 = 8_000;

/// The start of a server's node costs about as much as this many steps.
const STEPS_PER_NODE: u64 = 50;

/// Once the result for a Linux program is easy to read, the search ends when it has cost this many times as much as the given run.
/// It always gets a few seconds, though.
const RUNS_FOR_READABLE_RESULT: u64 = 18;
const COST_FOR_READABLE_RESULT_MIN: u64 = 8_000;

/// An estimate of the cost of a server's run, in steps.
pub(super) fn cost_of_run(steps: u64, nodes: u64) -> u64 {
    steps + nodes * STEPS_PER_NODE
}

pub struct Effort {
    /// The [cost](cost_of_run) of all candidates so far.
    pub cost: u64,
    /// At how many other seeds each candidate of a required stage is tried.
    pub further_seeds: u64,
    /// The number of candidates tried so far.
    pub(super) candidates: u64,
    /// The number of candidates at which the current attempt ends.
    candidate_limit: u64,
    /// The number of candidates at which the whole search ends.
    candidates_max: u64,
    allowance: u64,
    /// The allowance as a multiple of the default.
    pub multiple: u64,
    /// The steps since the search last found a smaller result, or since a required stage began.
    fruitless_steps: u64,
    /// How many stages have used up their allowance since the last smaller result. Each halves the allowance of the next stage.
    exhausted_stages: u32,
    /// Whether the search has a result, and hopes for a better one at other seeds.
    is_optional: bool,
    /// Whether the search goes through a finite list of removals, each of which would be a gain. That needs no allowance.
    is_thorough: bool,
}

impl Effort {
    pub(super) fn new(options: &Options<'_>) -> Self {
        let has_cheap_steps = options.simulator.system().declaration.has_cheap_steps();
        let allowance = if has_cheap_steps { ALLOWANCE_WITH_CHEAP_STEPS } else { ALLOWANCE };
        let multiple = (options.candidates / CANDIDATES).max(1);
        Self {
            cost: 0,
            further_seeds: 0,
            candidates: 0,
            candidate_limit: options.candidates,
            candidates_max: options.candidates,
            allowance: allowance.saturating_mul(multiple),
            multiple,
            fruitless_steps: 0,
            exhausted_stages: 0,
            is_optional: false,
            is_thorough: false,
        }
    }

    /// Limits the search to this many further candidates.
    pub(super) fn limit_candidates(&mut self, candidates: u64) {
        self.candidate_limit = self.candidates.saturating_add(candidates).min(self.candidates_max);
    }

    /// Optional stages try other seeds, and share their allowance. Each required stage has its own.
    pub(super) fn set_optional(&mut self, is_optional: bool) {
        self.is_optional = is_optional;
        if is_optional {
            self.fruitless_steps = 0;
        }
    }

    pub(super) fn set_thorough(&mut self, is_thorough: bool) {
        self.is_thorough = is_thorough && !self.is_optional;
    }

    /// Begins a stage whose runs have about `run_steps` steps.
    pub(super) fn on_stage(&mut self, run_steps: u64) {
        if !self.is_optional {
            if self.steps_left(run_steps) == 0 {
                self.exhausted_stages += 1;
            }
            self.fruitless_steps = 0;
        }
    }

    /// Whether a stage has ended for lack of allowance, and nothing was gained afterwards.
    pub(super) fn has_given_up(&self) -> bool {
        0 < self.exhausted_stages
    }

    pub(super) fn on_candidate(&mut self, steps: u64, nodes: u64) {
        self.cost += cost_of_run(steps, nodes);
        self.candidates += 1;
        if !self.is_thorough {
            self.fruitless_steps += steps;
        }
    }

    pub(super) fn on_gain(&mut self) {
        self.fruitless_steps = 0;
        self.exhausted_stages = 0;
    }

    /// How much more the search may cost, once its result is easy to read.
    pub(super) fn cost_left(&self, given_cost: u64) -> u64 {
        let most = (RUNS_FOR_READABLE_RESULT * given_cost).max(COST_FOR_READABLE_RESULT_MIN);
        most.saturating_mul(self.multiple).saturating_sub(self.cost)
    }

    pub(super) fn candidates_left(&self) -> u64 {
        self.candidate_limit.saturating_sub(self.candidates)
    }

    /// The steps that may be spent without a gain, on runs of about this length.
    pub(super) fn steps_left(&self, run_steps: u64) -> u64 {
        if self.is_thorough {
            return u64::MAX;
        }
        let halvings = if self.is_optional { 0 } else { self.exhausted_stages.min(u64::BITS - 1) };
        let full_allowance = self.allowance.max(RUNS_IN_ALLOWANCE * run_steps);
        (full_allowance >> halvings).saturating_sub(self.fruitless_steps)
    }

    /// The number of other seeds for a candidate. Each change makes a run take another course, in which a rare failure may be
    /// common. Short runs get more seeds.
    pub(super) fn other_seeds(&self, run_steps: u64) -> u64 {
        if !self.is_optional {
            return self.further_seeds;
        }
        let steps = MOST_STEPS_FOR_SEEDS.min(self.one_percent_of_allowance());
        (steps / (run_steps + 1)).clamp(1, MOST_SEEDS)
    }

    /// The most steps of a candidate that is made from a run of this length.
    pub(super) fn max_steps(&self, run_steps: u64) -> u64 {
        run_steps + run_steps / 4 + self.one_percent_of_allowance()
    }

    fn one_percent_of_allowance(&self) -> u64 {
        self.allowance / 100
    }
}
