//! Tests that drive a cluster by hand. The test's body runs once per seed, and its calls are recorded as a scenario.
//! An ordinary sweep then checks that scenario.

mod sim;
mod next_events;
mod requests;
mod elections;
mod timeline;
mod live_test;
mod failed_assertion;

#[cfg(test)]
mod tests;

pub use next_events::{NextEvent, PendingMessage};
pub use requests::{IntoCommand, SentRequest};
pub use sim::Sim;

use super::assertions::{Demands, check, print_now};
use super::environment::Environment;
use super::extent::Extent;
use super::failure_message::failure_message;
use super::or_panic;
use super::scenarios::Scenarios;
use super::test_runs::{Effort, Repeats};
use crate::frontend::fuzz::fuzz_target::program_of;
use crate::frontend::system::{Simulated, System};
use live_test::{Body, LiveTest};
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::text::program::{set_program, test_name};
use seaworthy_engine::base::text::safe_text::safe_text;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::FoundViolation;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Cluster, Distribution};
use seaworthy_search::output::artifact::out_of_environment;
use seaworthy_search::scenarios::name_for;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{Batch, KnownFile, Seeds, Source};
use std::num::NonZeroUsize;
use std::ops::Range;
use std::path::Path;

/// A test that drives a cluster of the system `S` by hand. Create one with [`System::by_hand`].
#[must_use = "a test only runs when `assert_holds` is called"]
pub struct ByHand<S: Simulated> {
    system: System<S>,
    plan: Plan,
}

/// The part of a test that is the same for every system.
struct Plan {
    /// The scenario without its timeline.
    base: Scenario,
    seeds: Range<u64>,
}

impl<S: Simulated> System<S> {
    /// Creates a test that drives a cluster of this many nodes [by hand](crate::by_hand).
    ///
    /// The cluster is as predictable as possible. A message and a sync each take 1 ms, and a client's request takes no time. Nodes
    /// time out after 1 to 2 seconds, and PreVote and CheckQuorum are off, unless your system's design says otherwise.
    pub fn by_hand(self, nodes: u64) -> ByHand<S> {
        ByHand { system: self, plan: Plan { base: predictable_scenario(nodes), seeds: 0..10 } }
    }
}

impl<S: Simulated> ByHand<S> {
    /// Changes the scenario that the test begins with, as in `|scenario| scenario.cluster.pre_vote = true`. The test's calls
    /// determine its timeline and its duration.
    pub fn configure(mut self, change: impl FnOnce(&mut Scenario)) -> Self {
        change(&mut self.plan.base);
        self
    }

    /// Injects one of the system's [bugs](crate::Replica::BUGS).
    pub fn inject(mut self, bug: &str) -> Self {
        self.plan.base.injected.push(bug.to_owned());
        self
    }

    /// Sets the range of seeds, which defaults to `0..10`. The body runs once for each. A seed decides the nodes' own random numbers,
    /// and which unsynced writes survive a crash.
    pub fn seeds(mut self, seeds: Range<u64>) -> Self {
        self.plan.seeds = seeds;
        self
    }

    /// Runs `body` for every seed, and fails the test if any run fails.
    ///
    /// # Panics
    /// Panics if a run violates a property, as [`Sweep::assert_holds`](crate::Sweep::assert_holds) does, and names the call during
    /// which that happened. Otherwise, if `body` panics, the message names a scenario and a page that show the run up to there.
    #[track_caller]
    pub fn assert_holds(self, body: impl Fn(&mut Sim<'_, S>) + Sync) {
        or_panic(self.check(body, &out_of_environment()));
    }

    /// Runs `body` for every seed, and returns the first run's violation of `property`. Use it to test that a known bug is found.
    /// With `--nocapture`, it prints the call during which that happened.
    ///
    /// # Panics
    /// Panics unless every run violates the property.
    #[track_caller]
    pub fn assert_violates(
        self,
        property: Property,
        body: impl Fn(&mut Sim<'_, S>) + Sync,
    ) -> FoundViolation {
        let text = self.system.specification.text.clone();
        let body: Body<'_> = &|timeline| body(&mut Sim::new(timeline, text.clone()));
        or_panic(self.plan.find_violation(&self.system.simulator(), property, body))
    }

    #[track_caller]
    fn check(self, body: impl Fn(&mut Sim<'_, S>) + Sync, out: &Path) -> Result<(), String> {
        let text = self.system.specification.text.clone();
        self.plan.check(
            &self.system.simulator(),
            &|timeline| body(&mut Sim::new(timeline, text.clone())),
            out,
        )
    }
}

impl Plan {
    #[track_caller]
    fn check(&self, simulator: &Simulator, body: Body<'_>, out: &Path) -> Result<(), String> {
        let (seeds, effort) = self.seeds_and_effort(simulator)?;
        // In a fuzz target, `cargo test` can't replay a failure, so the message must name the fuzz program.
        if cfg!(fuzzing) {
            set_program(program_of(simulator.system()).to_owned());
        }
        let demands = Demands { is_by_hand: true, ..Demands::default() };
        for seed in seeds {
            let test = self.run(simulator, seed, body, out)?;
            // `map_err` would need a closure, which would hide the caller's location from `check`.
            if let Err(message) =
                check(simulator, &[batch(&test)], effort, &demands, &KnownFile::default(), out)
            {
                // Run it once more to learn the time of the violation, and so the call that was in progress.
                return Err(match simulator.run(&test.scenario, seed).violation {
                    Some(found) => format!("{message}\n{}", test.call_line(found.at)),
                    None => message,
                });
            }
        }
        Ok(())
    }

    fn find_violation(
        &self,
        simulator: &Simulator,
        property: Property,
        body: Body<'_>,
    ) -> Result<FoundViolation, String> {
        let (seeds, _) = self.seeds_and_effort(simulator)?;
        let mut first = None;
        for seed in seeds {
            let test = self.run(simulator, seed, body, &out_of_environment())?;
            let report = simulator.run(&test.scenario, seed);
            let is_expected_property = report.violated() == Some(property);
            let Some(found) = report.violation else {
                return Err(format!("seed {seed} should violate {property}, but violates nothing"));
            };
            let call = test.call_line(found.at);
            if !is_expected_property {
                return Err(format!("seed {seed} should violate {property}, but violates {found}\n{call}"));
            }
            if first.is_none() {
                // The test harness shows this only on request, because the test passes.
                eprintln!("seed {seed} violates {}\n{call}", safe_text(&found.to_string()));
                first = Some(found);
            }
        }
        Ok(first.expect("there is a seed"))
    }

    /// Runs the body. It is an error if the run doesn't repeat, or if the body panics before any checker would have objected.
    fn run(&self, simulator: &Simulator, seed: u64, body: Body<'_>, out: &Path) -> Result<LiveTest, String> {
        let test = LiveTest::run(simulator, &self.base, seed, body);
        if let Some(difference) = test.difference(simulator) {
            return Err(failure_message(
                simulator,
                (&batch(&test).source, seed, difference),
                out,
                &mut print_now,
            ));
        }
        match &test.panic {
            Some(panic) if simulator.run(&test.scenario, seed).violation.is_none() => {
                Err(failed_assertion::message(simulator, &test, panic, out))
            }
            _ => Ok(test),
        }
    }

    fn seeds_and_effort(&self, simulator: &Simulator) -> Result<(Vec<u64>, Effort), String> {
        let system = simulator.system();
        if system.declaration.server.is_some() {
            return Err("a test by hand needs a state machine, but this system is a server".to_owned());
        }
        if !self.base.timeline.is_empty() {
            return Err(
                "a test by hand writes the timeline itself, so `configure` must leave it empty".to_owned()
            );
        }
        system.validate(&self.base).map_err(|problems| {
            let first = &problems[0];
            format!("{}: {}; {}", first.path, first.message, first.help)
        })?;
        // No repetitions are needed, because each run is already compared with the live one.
        let extent = Extent {
            seeds: self.seeds.clone(),
            time: None,
            jobs: Some(NonZeroUsize::MIN),
            repeats: Repeats::None,
        };
        let environment = Environment { time: None, ..Environment::read()? };
        let (selection, effort) =
            extent.resolve(&Scenarios::InCode(Box::new(self.base.clone())), &environment);
        let seeds = match selection.only_seed {
            Some(seed) => vec![seed],
            None => Vec::from_iter(selection.seeds),
        };
        if seeds.is_empty() {
            return Err("no seed to run: the range is empty".to_owned());
        }
        Ok((seeds, effort))
    }
}

fn batch(test: &LiveTest) -> Batch {
    Batch { source: Source::fixed(&test.scenario.name, test.scenario.clone()), seeds: Seeds::only(test.seed) }
}

fn predictable_scenario(nodes: u64) -> Scenario {
    let test = test_name();
    let name = name_for(test.rsplit("::").find(|part| !part.is_empty()).unwrap_or("by-hand"));
    let mut scenario =
        Scenario::named(&name, "The order of events that a test has chosen by hand breaks no property.");
    scenario.cluster = Cluster {
        nodes,
        election_timeout_min: Span::seconds(1),
        election_timeout_max: Span::seconds(2),
        pre_vote: false,
        check_quorum: false,
        ..Cluster::default()
    };
    scenario.network.latency = Distribution::Constant(Span::millis(1));
    scenario.network.client_latency = Distribution::Constant(Span::ZERO);
    scenario.disk.sync = Distribution::Constant(Span::millis(1));
    scenario
}
