//! Sweeps as tests. A failure prints its seed and the command that replays it.
//!
//! ```
//! use seaworthy_sim::prelude::*;
//!
//! # /*
//! #[test]
//! # */
//! fn a_leader_is_elected() {
//!     Sweep::<Raft>::bundled("elections/first-election").seeds(0..20).assert_holds();
//! }
//! # a_leader_is_elected();
//! ```
//!
//! `SEAWORTHY_SEED=7 cargo test NAME` runs a single seed, which need not be in the range. The recording of a failed run
//! is written to `seaworthy.out/`, or to the directory in `SEAWORTHY_OUT`. The test shrinks a violation, and saves a
//! regression test and a picture there.
#![allow(clippy::disallowed_methods, reason = "the environment selects runs, but does not influence them")]

mod scenarios;
mod assertions;
mod demanded_marks;
mod failure_message;
mod repeated_assertion;
mod crash_notice;
#[cfg(feature = "process")]
mod system_file;

#[cfg(test)]
mod tests;

use crate::base::property::Property;
use crate::base::safe_text::safe_text;
use crate::engine::report::FoundViolation;
use crate::engine::specification::SpecificationExt;
use crate::frontend::system::{Simulated, System};
use crate::interface::custom_property::{Cluster, PropertyResult};
use crate::output::artifact::out_of_environment;
use crate::output::outline::outline;
use crate::scenarios::model::frozen::{Scenario, ScenarioExt};
use crate::search::generators::{MESSAGE_ORDERS, SWARM, TRANSITIONS};
use crate::search::sweep::{Batch, KnownFile};
use crate::simulator::Simulator;
use assertions::{Demands, check, find_violation};
use demanded_marks::DemandedMarks;
use scenarios::{Scenarios, batches, seed_of_environment, with_bugs};
use std::ops::Range;
use std::path::{Path, PathBuf};
#[cfg(feature = "process")]
pub use system_file::SystemFileSweep;

/// A test that runs scenarios on the system `S` with many seeds. `S` is `Raft` for the key-value store, `Raft<A>` for the
/// application `A`, or a [`Replica`](crate::Replica).
#[must_use = "a sweep only runs when `assert_holds` is called"]
pub struct Sweep<S: Simulated> {
    system: System<S>,
    runs: Runs,
}

/// The part of a sweep that is the same for every system.
struct Runs {
    scenarios: Scenarios,
    seeds: Range<u64>,
    marks: DemandedMarks,
    bugs: Vec<String>,
    known: Option<PathBuf>,
    fail_on_suspects: bool,
}

impl<S: Simulated> Sweep<S> {
    /// A sweep of the mix of all generators, as `sweep` and `bugs` run them: each seed stands for about a hundred runs.
    pub fn random() -> Self {
        Self::of(Scenarios::Mix)
    }

    /// A sweep of one generator of random scenarios, such as `"staged"`: each seed is one run. `seaworthy list generators` shows
    /// the names.
    pub fn generator(name: &str) -> Self {
        Self::of(Scenarios::Generator(name.to_owned()))
    }

    /// A sweep of the swarm: each seed generates its own scenario.
    pub fn swarm() -> Self {
        Self::generator(SWARM.name)
    }

    /// A sweep of small random scenarios, in which messages arrive in any order.
    pub fn message_orders() -> Self {
        Self::generator(MESSAGE_ORDERS.name)
    }

    /// A sweep of small random scenarios, with faults while a node catches up or the leader changes.
    pub fn transitions() -> Self {
        Self::generator(TRANSITIONS.name)
    }

    /// A sweep of a scenario that was built in code.
    pub fn scenario(scenario: Scenario) -> Self {
        Self::of(Scenarios::InCode(Box::new(scenario.current())))
    }

    /// A sweep of the scenario in this text, which is read like a file for the system of the sweep.
    pub fn json(text: impl Into<String>) -> Self {
        Self::of(Scenarios::Json(text.into()))
    }

    /// A sweep of a scenario file, or of all `.json` files in a folder and below it. It names the other files, and fails if
    /// the path does not exist.
    pub fn file(path: impl AsRef<Path>) -> Self {
        Self::of(Scenarios::Path(path.as_ref().to_string_lossy().into_owned()))
    }

    /// A sweep of a scenario that is bundled with this crate, such as `"elections/first-election"`, or of a topic.
    pub fn bundled(name: &str) -> Self {
        Self::of(Scenarios::Bundled(name.to_owned()))
    }

    /// A sweep of all bundled scenarios that hold for the system.
    pub fn all_bundled() -> Self {
        Self::of(Scenarios::AllBundled)
    }

    /// The runs of a fuzzer's inputs: of all in a folder, or of one file. They are those of
    /// [`fuzz_message_orders!`](crate::fuzz_message_orders), and each has its own seed.
    pub fn corpus(path: impl AsRef<Path>) -> Self {
        Self::of(Scenarios::Corpus(path.as_ref().to_owned()))
    }

    fn of(scenarios: Scenarios) -> Self {
        let runs = Runs {
            scenarios,
            seeds: 0..10,
            marks: DemandedMarks::default(),
            bugs: Vec::new(),
            known: None,
            fail_on_suspects: false,
        };
        Self { system: System::new(), runs }
    }

    /// Sets the seeds. The default is 0..10. Seeds that the scenario itself lists are run as well.
    pub fn seeds(self, seeds: Range<u64>) -> Self {
        Self { runs: Runs { seeds, ..self.runs }, ..self }
    }

    /// Injects one of the system's [bugs](crate::Replica::BUGS) into every run, to test that it is found.
    ///
    /// ```
    /// use seaworthy_sim::prelude::*;
    ///
    /// Sweep::<Raft>::random().inject("votes_twice").assert_violates(Property::VoteOnce);
    /// ```
    pub fn inject(mut self, bug: &str) -> Self {
        self.runs.bugs.push(bug.to_owned());
        self
    }

    /// Uses the commands and the model of `system`, and adds its properties.
    pub fn system(mut self, mut system: System<S>) -> Self {
        system.specification.properties_mut().append(self.system.specification.properties_mut());
        system.switches.append(&mut self.system.switches);
        Self { system, ..self }
    }

    /// See [`System::always`].
    pub fn always<T: PropertyResult>(
        self,
        name: &str,
        check: impl FnMut(&Cluster<'_, S::Application>) -> T + Clone + Send + Sync + 'static,
    ) -> Self {
        Self { system: self.system.always(name, check), ..self }
    }

    /// See [`System::eventually`].
    pub fn eventually<T: PropertyResult>(
        self,
        name: &str,
        check: impl FnMut(&Cluster<'_, S::Application>) -> T + Clone + Send + Sync + 'static,
    ) -> Self {
        Self { system: self.system.eventually(name, check), ..self }
    }

    /// See [`System::eventually_always`].
    pub fn eventually_always<T: PropertyResult>(
        self,
        name: &str,
        check: impl FnMut(&Cluster<'_, S::Application>) -> T + Clone + Send + Sync + 'static,
    ) -> Self {
        Self { system: self.system.eventually_always(name, check), ..self }
    }

    /// See [`System::at_end`].
    pub fn at_end<T: PropertyResult>(
        self,
        name: &str,
        check: impl FnMut(&Cluster<'_, S::Application>) -> T + Clone + Send + Sync + 'static,
    ) -> Self {
        Self { system: self.system.at_end(name, check), ..self }
    }

    /// See [`System::without`].
    #[track_caller]
    pub fn without(self, property: Property) -> Self {
        Self { system: self.system.without(property), ..self }
    }

    /// See [`System::without_rule`].
    #[track_caller]
    pub fn without_rule(self, name: &str) -> Self {
        Self { system: self.system.without_rule(name), ..self }
    }

    /// See [`System::harms_only`].
    pub fn harms_only(self) -> Self {
        Self { system: self.system.harms_only(), ..self }
    }

    /// Demands of [`assert_holds`](Self::assert_holds) that at least one run reaches a [mark](crate::replica::Effects::mark).
    pub fn reaches(mut self, mark: &str) -> Self {
        self.runs.marks.names.push(mark.to_owned());
        self
    }

    /// The same for each mark in [`Replica::MARKS`](crate::Replica::MARKS).
    pub fn reaches_all_marks(mut self) -> Self {
        self.runs.marks.all = true;
        self
    }

    /// Lets [`assert_holds`](Self::assert_holds) go on past the causes in a file, and fail only for others. Each line has the id that a
    /// failed test prints after `Cause:`, and a reason. The default is the file in the variable `SEAWORTHY_KNOWN`, if any.
    pub fn known(mut self, path: impl AsRef<Path>) -> Self {
        self.runs.known = Some(path.as_ref().to_owned());
        self
    }

    /// Makes [`assert_holds`](Self::assert_holds) fail if a run shows a suspect: something that is probably a bug, but that a correct
    /// system might do too. By default, the test only prints a warning. List harmless suspects in the file of [known](Self::known) causes.
    ///
    /// ```
    /// use seaworthy_sim::prelude::*;
    ///
    /// Sweep::<Raft>::bundled("elections/first-election").fail_on_suspects().assert_holds();
    /// ```
    pub fn fail_on_suspects(mut self) -> Self {
        self.runs.fail_on_suspects = true;
        self
    }

    /// Runs all seeds. The scenarios and generators take turns.
    ///
    /// # Panics
    /// If a property does not hold, an expectation is missed, a run is undecided, a scenario is not valid, or there are no
    /// seeds. The message contains the seed, an explanation, and the command that replays the run. Also if no run reaches a
    /// demanded mark, unless `SEAWORTHY_SEED` selects a single seed.
    ///
    /// If a test catches the panic and the same call fails again, as while proptest shrinks its input, the run is saved, but not
    /// recorded or shrunk. That applies to a scenario from [`json`](Self::json) or [`scenario`](Self::scenario), and to one seed of
    /// a generator.
    #[track_caller]
    pub fn assert_holds(self) {
        self.runs.assert_holds(&self.system.simulator());
    }

    /// Runs seeds until one violates `property`, and returns the violation: a test that a known bug is found.
    ///
    /// # Panics
    /// If no seed does, the first runs are all undecided for one cause, or a scenario is not valid.
    #[track_caller]
    pub fn assert_violates(self, property: Property) -> FoundViolation {
        self.runs.assert_violates(&self.system.simulator(), property)
    }

    /// Makes the run of one seed, and returns it in a few lines for a snapshot test: the faults, the leaders, the operations of
    /// the timeline with their answers, and the verdict. The text changes only if the run does.
    ///
    /// ```
    /// use seaworthy_sim::prelude::*;
    ///
    /// let scenario = r#"{
    ///     "name": "one-write", "claim": "A write is answered.", "duration": "1s",
    ///     "timeline": [{ "at": "0s", "do": { "campaign": 2 } }]
    /// }"#;
    /// assert!(Sweep::<Raft>::json(scenario).outline(7).contains("n2 leads term 1"));
    /// ```
    ///
    /// # Panics
    /// If the scenario is not valid, or the sweep has more than one scenario or generator. A violation is no reason to panic.
    #[track_caller]
    #[must_use]
    pub fn outline(self, seed: u64) -> String {
        self.runs.outline(&self.system.simulator(), seed)
    }
}

impl Runs {
    #[track_caller]
    fn assert_holds(self, simulator: &Simulator) {
        let batches = batches(simulator, self.scenarios, &self.seeds)
            .and_then(|all| with_bugs(simulator, all, &self.bugs));
        let marks = if seed_of_environment().is_none() { self.marks } else { DemandedMarks::default() };
        let path = self.known.or_else(|| std::env::var_os("SEAWORTHY_KNOWN").map(PathBuf::from));
        let known = KnownFile::read(path.as_deref());
        // A closure would hide the caller from `check`.
        let result = match (batches, known) {
            (Ok(batches), Ok(known)) => {
                let demands = Demands { marks, no_suspects: self.fail_on_suspects };
                check(simulator, &batches, &demands, &known, &out_of_environment())
            }
            (Err(mistake), _) | (_, Err(mistake)) => Err(mistake),
        };
        if let Err(failure) = result {
            panic!("{}", safe_text(&failure));
        }
    }

    #[track_caller]
    fn outline(self, simulator: &Simulator, seed: u64) -> String {
        let batches = batches(simulator, self.scenarios, &self.seeds)
            .and_then(|all| with_bugs(simulator, all, &self.bugs));
        // A scenario with injected bugs is followed by its control.
        let is_control = |batch: &Batch| batch.source.is_control();
        match batches.as_deref() {
            Ok([batch, others @ ..]) if others.iter().all(is_control) => {
                let scenario = batch.source.scenario(seed);
                let (report, recording) = simulator.simulate_recorded(&scenario, seed);
                outline(&scenario, &report, &recording)
            }
            Ok(all) => panic!("an outline needs one scenario or generator, but this sweep has {}", all.len()),
            Err(mistake) => panic!("{}", safe_text(mistake)),
        }
    }

    #[track_caller]
    fn assert_violates(self, simulator: &Simulator, property: Property) -> FoundViolation {
        let batches = batches(simulator, self.scenarios, &self.seeds)
            .and_then(|all| with_bugs(simulator, all, &self.bugs));
        match batches.and_then(|batches| find_violation(simulator, &batches, property)) {
            Ok(found) => found,
            Err(failure) => panic!("{}", safe_text(&failure)),
        }
    }
}
