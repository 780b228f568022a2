//! Shrinks a failing run: finds a scenario that violates the same property with as few nodes, faults and operations as
//! possible, all of them at fixed times on the timeline.
//!
//! A generated scenario describes many runs, and one of them fails. The shrinker replaces the random events by those that
//! happened in this run, and removes what the failure does not need. Each candidate is run, and is accepted if it fails in the
//! same way (`same_failure`). Its links and disks must be no worse than before (`environment`), or the cause could change.
//!
//! The steps, in the order in which to read them:
//!
//! 1. `tail` and `stretches` cut time out of a long run, before it is recorded.
//! 2. `simplify_scenario` removes faults, settings, clients and nodes while faults still happen at random.
//! 3. `explicit_timeline` writes the faults, operations and campaigns of the run on the timeline. Delays and losses of
//!    single messages become rules.
//! 4. `search` removes events by delta debugging (Zeller and Hildebrandt 2002). `simplify_rules` removes those that only
//!    keep the count of a rule right. `firings` names the single firings of fault points that matter.
//! 5. `simplify_values` replaces the remaining values by round times, short names and defaults. `timing` chooses between
//!    default timeouts and rare heartbeats, whichever gives the shorter explanation.
//!
//! The first attempt stays with the given seed. Further attempts try other seeds, as long as `effort` allows.
//!
//! As soon as a candidate fails at every seed, all further candidates must do so too: then the failure does not depend
//! on randomness, and [`ShrunkScenario::any_seed`] is true. Bugs that depend on a random outcome of a disk may never
//! get there.
//!
//! A scenario that misses an expectation keeps its times and values (`missed_expectation`). A server's violation is shrunk in
//! other steps, which need far fewer runs, and which the [`Shrinker`] for servers supplies.
//!
//! The result is a function of the scenario, the seed and the number of candidates, unless the shrinker is stopped early. It
//! does not depend on the number of threads.

mod name_and_claim;
mod raft_settings;
mod regression;
mod resolved_waits;
pub mod explicit_timeline;
pub mod versions;
pub mod recording_to_scenario;
pub mod firings;
mod tail;
mod stretches;
mod timing;
mod ignored_campaigns;
mod simplify_rules;
pub mod simplify_values;
mod wait;
pub mod test_setup;
pub mod search;
pub mod candidate;
mod trials;
mod same_failure;
pub mod candidate_runs;
mod effort;
mod environment;
mod drop_events;
mod missed_expectation;
mod size;
pub mod simplify_scenario;

#[cfg(test)]
mod tests;

use crate::simulator::Simulator;
use candidate::Candidate;
use search::{SEEDS_PER_ATTEMPT, Search};
use seaworthy_engine::base::execution::catch_panic::Panic;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::scenarios::model::{Expectation, Liveness, Predicate};
use seaworthy_engine::scenarios::{Scenario, json_text};
pub use size::Size;
pub use size::steps_of_wait;
use std::fmt;
use std::num::{NonZeroU64, NonZeroUsize};
pub use tail::without_long_tail;
use timing::Timing;

/// The default number of candidates to try. Trying more has rarely produced a smaller run.
pub const CANDIDATES: NonZeroU64 = NonZeroU64::new(20_000).expect("it is not zero");

/// How many runs of the reduced scenario are tried as a starting point. The first that gives a short explanation ends the search.
const ATTEMPTS: u64 = 6;

/// The most candidates for each of these runs. The best run gets all remaining candidates.
const CANDIDATES_PER_ATTEMPT: u64 = 1_500;

/// Options of [`shrink`].
pub struct Options<'a> {
    /// The system under test.
    pub simulator: &'a Simulator,
    /// The number of threads. It does not change the result.
    pub jobs: NonZeroUsize,
    /// The maximum number of candidates to try. Passing a multiple of [`CANDIDATES`] makes the search proportionally
    /// more patient.
    pub candidates: u64,
    /// Polled frequently. Return true to stop with the best scenario found so far.
    pub stop: &'a (dyn Fn() -> bool + Sync),
    /// Called whenever a smaller scenario is found, and for a server also when a step begins.
    pub progress: &'a (dyn Fn(&Progress) + Sync),
}

/// The progress of shrinking.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    /// The number of candidates tried so far.
    pub candidates: u64,
    /// The current step, as in "dropping features".
    pub stage: &'static str,
    /// The size of the smallest failing scenario so far.
    pub size: Size,
}

/// How a run fails.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    /// The run violates this property.
    Violates(Property),
    /// The run misses this expectation.
    Misses(Expectation),
}

impl Failure {
    /// The property that is violated, if any.
    pub fn property(&self) -> Option<Property> {
        match self {
            Self::Violates(property) => Some(*property),
            Self::Misses(_) => None,
        }
    }

    /// Whether the failure ends a run early, so that the run's length doesn't matter.
    fn ends_run(&self) -> bool {
        match self {
            Self::Violates(_) => true,
            Self::Misses(expectation) => expectation.at.is_some() || expectation.is_time_limit(),
        }
    }

    /// Returns the scenario with this failure as its only expectation.
    fn as_only_expectation_of(&self, scenario: &Scenario) -> Scenario {
        let expectation = match self {
            Self::Violates(property) => Expectation { at: None, that: Predicate::Violated(*property) },
            Self::Misses(expectation) => expectation.clone(),
        };
        Scenario { expect: vec![expectation], ..scenario.clone() }
    }

    /// The scenario without the liveness phase, unless the failure is at its end.
    fn without_liveness_phase(&self, scenario: &Scenario) -> Scenario {
        let mut scenario = scenario.clone();
        if self.ends_run() {
            scenario.liveness = Liveness { check: false, ..Liveness::default() };
        }
        scenario
    }
}

impl fmt::Display for Failure {
    /// `violates vote_once`, `misses {"leads":1}`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Violates(property) => write!(f, "violates {}", property),
            Self::Misses(expectation) => write!(f, "misses {}", json_text::write(&expectation.that)),
        }
    }
}

/// The result of shrinking.
#[derive(Clone, Debug)]
pub struct ShrunkScenario {
    /// The scenario, which is valid. If it violates a property, it expects that, and its name and claim say so.
    pub scenario: Scenario,
    /// A seed at which it fails.
    pub seed: u64,
    /// Whether the scenario failed with every seed that was tried.
    pub any_seed: bool,
    /// How it fails.
    pub failure: Failure,
    /// The size of the scenario.
    pub size: Size,
    /// The number of faults in `size`, not counting repairs.
    pub injected_faults: u64,
    /// The number of candidates tried.
    pub candidates: u64,
    /// Whether [`Options::stop`] ended the search early.
    pub stopped: bool,
    /// Whether candidates were left out, because so many before them had passed.
    pub has_given_up: bool,
    /// The fingerprint of the run that was shrunk, if it is known.
    pub given_fingerprint: Option<u64>,
}

/// The reason why a run cannot be shrunk.
#[derive(Debug, thiserror::Error)]
pub enum ShrinkError {
    /// The scenario is not valid.
    #[error("the scenario is not valid: {0}")]
    Invalid(String),
    /// The search was stopped before it had reproduced the failure.
    #[error("shrinking was stopped before it reproduced the failure")]
    Stopped,
    /// The run panics.
    #[error("the run at seed {seed} panics, and only violations can be shrunk: {panic}")]
    Panics {
        /// The seed.
        seed: u64,
        /// The panic message and its place.
        panic: Panic,
    },
    /// The run violates the property even without the injected bugs.
    #[error("{} is also violated without the injected bugs: remove them from the scenario, and shrink it again", .property)]
    FailsWithoutBug {
        /// The property.
        property: Property,
    },
    /// The run doesn't fail, except possibly by missing an expected violation.
    #[error("there is nothing to shrink: the run at seed {seed} violates no property")]
    Holds {
        /// The seed.
        seed: u64,
    },
}

/// Shrinks the run of `scenario` at `seed`.
///
/// # Errors
/// If the scenario is not valid, or the run does not fail.
pub fn shrink(scenario: &Scenario, seed: u64, options: &Options<'_>) -> Result<ShrunkScenario, ShrinkError> {
    shrink_with_premise(scenario, seed, options, &|_, _| true)
}

/// Says whether the failure of a scenario with a seed counts.
pub type Premise<'a> = &'a (dyn Fn(&Scenario, u64) -> bool + Sync);

/// Like [`shrink`], but each candidate must also meet a `premise`, as the given run does.
pub fn shrink_with_premise(
    scenario: &Scenario,
    seed: u64,
    options: &Options<'_>,
    premise: Premise<'_>,
) -> Result<ShrunkScenario, ShrinkError> {
    options
        .simulator
        .system()
        .validate(scenario)
        .map_err(|problems| ShrinkError::Invalid(problems[0].message.clone()))?;
    let shrinker = Shrinker::of(options.simulator);
    let resolved = resolved_waits::same_failure_without_waits(options.simulator, scenario, seed);
    let scenario = resolved.as_ref().map_or(scenario, |resolved| &resolved.scenario);
    let mut search = Search::begin(scenario, seed, options, premise, shrinker.has_slow_runs)?;
    if let Some(resolved) = &resolved {
        search.given_fingerprint = resolved.given_fingerprint;
    }
    // This comes first, because the run without the injected bugs is as long as the given one.
    if !shrinker.has_slow_runs && search.failure().property().is_some() {
        stretches::cut(&mut search);
    }
    search.check_need_of_bugs()?;
    if let Failure::Misses(_) = search.failure() {
        search.effort.set_optional(true);
        simplify_scenario::drop_features(&mut search);
        // The values are not simplified, because with other times or names the expectation would say something else.
        explicit_timeline::write_out(&mut search);
        simplify_rules::drop_counted_events(&mut search);
    } else {
        wait::with_short_wait(&mut search, shrinker.reduce);
    }
    Ok(search.finish())
}

/// How the violations of one kind of system are shrunk. This is a part of its search strategy.
pub struct Shrinker {
    /// Runs all steps on the search's best scenario.
    pub reduce: fn(&mut Search<'_>),
    /// Whether a run costs far more than recording it, as for a server.
    pub has_slow_runs: bool,
    /// Rewrites a scenario that fails at a seed, so that it keeps failing when the program changes. Returns `None` if nothing helps.
    pub pin: fn(&Simulator, &Scenario, u64) -> Option<Scenario>,
}

impl Shrinker {
    const STATE_MACHINES: Self = Self { reduce, has_slow_runs: false, pin: |_, _, _| None };

    fn of(simulator: &Simulator) -> &'static Self {
        simulator.system().strategy.part().unwrap_or(&Self::STATE_MACHINES)
    }
}

/// Makes all attempts to shrink a violation of a state machine.
pub(crate) fn reduce(search: &mut Search<'_>) {
    let given = search.best_candidate();
    search.is_last_attempt = false;
    search.effort.limit_candidates(CANDIDATES_PER_ATTEMPT);
    simplify_scenario::take_large_steps(search);
    explicit_timeline::write_out(search);
    // Cut again, because the events that are gone may have left new stretches in which nothing happens.
    stretches::cut(search);
    simplify_values::simplify(search, Timing::Rare);
    let first = search.best_candidate();
    let is_enough = first.is_short() && !search.system().declaration.has_cheap_steps();
    let best = if is_enough { first } else { try_other_seeds(search, given, first) };
    search.restore(best);
    search.take_smallest();
    search.is_last_attempt = true;
    search.effort.limit_candidates(u64::MAX);
    explicit_timeline::write_out(search);
    let written = search.best_candidate();
    // Try both timings and keep the cheaper: default timeouts are easier to read, but rare heartbeats make a shorter explanation.
    let simplified = [Timing::Rare, Timing::Usual].map(|timing| {
        search.restore(written.clone());
        simplify_values::simplify(search, timing);
        search.best_candidate()
    });
    search.restore(simplified.into_iter().min_by_key(Candidate::cost).expect("there are two"));
}

/// Starts again from the `given` run, and lets candidates fail at other seeds too. Returns `best`, or a better result.
fn try_other_seeds(search: &mut Search<'_>, given: Candidate, mut best: Candidate) -> Candidate {
    search.restore(given);
    search.effort.set_optional(true);
    search.effort.limit_candidates(u64::MAX);
    simplify_scenario::drop_features(search);
    let reduced = search.best_candidate();
    for attempt in 0..ATTEMPTS {
        search.restore(reduced.clone());
        search.effort.limit_candidates(CANDIDATES_PER_ATTEMPT);
        // The first attempt uses the reduced run itself. Each further one needs another run that fails.
        if 0 < attempt {
            if best.is_short() {
                break;
            }
            let has_other_run = search.take_another(attempt, SEEDS_PER_ATTEMPT);
            if !has_other_run {
                break;
            }
        }
        explicit_timeline::write_out(search);
        simplify_values::simplify(search, Timing::Rare);
        best = std::cmp::min_by_key(best, search.best_candidate(), Candidate::cost);
    }
    search.effort.set_optional(false);
    best
}
