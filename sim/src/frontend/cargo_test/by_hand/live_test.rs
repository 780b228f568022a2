//! Runs the body of a test once, and turns its calls into a scenario.
//!
//! No checker watches the live run, because checkers need the whole scenario before the first step. Instead, they
//! check a second run of the recorded scenario. The test fails if the two runs differ.

use super::timeline::{Calls, Timeline};
use seaworthy_engine::base::execution::catch_panic::{Panic, catch_panic};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::driver::{Driver, LiveRun};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::world::Options;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::Liveness;
use seaworthy_engine::scenarios::scalar::MAX_SPAN;
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_search::sweep::Outcome;
use std::panic::Location;
use std::sync::Mutex;

pub(super) type Body<'a> = &'a (dyn Fn(Timeline<'_>) + Sync);

/// The result of running a test's body with one seed.
pub(super) struct LiveTest {
    /// If the body ended early, this scenario stops there too, and does not check that the cluster recovers.
    pub(super) scenario: Scenario,
    pub(super) seed: u64,
    /// The body's own panic, such as a failed assertion.
    pub(super) panic: Option<Panic>,
    /// When each call began, and where it is in the test's source.
    places: Vec<(Time, &'static Location<'static>)>,
    report: RunReport,
}

struct BodyDriver<'a> {
    body: Body<'a>,
    system: &'a SystemDescription,
    result: Mutex<BodyResult>,
}

#[derive(Default)]
struct BodyResult {
    calls: Calls,
    panic: Option<Panic>,
}

impl Driver for BodyDriver<'_> {
    fn drive(&self, run: &mut dyn LiveRun) {
        let mut calls = Calls::default();
        let panic = catch_panic(|| (self.body)(Timeline::start(run, self.system, &mut calls))).err();
        // Handle the events of the last instant too, because the recorded scenario's `duration` includes them.
        let ends_in_last_instant = run.run_before(calls.now + Span(1)).is_err();
        if ends_in_last_instant && panic.is_none() {
            calls.has_run_ended = true;
        }
        *self.result.lock().expect("nothing panics with the lock") = BodyResult { calls, panic };
    }
}

impl LiveTest {
    /// `base` must be valid, and must have no timeline.
    pub(super) fn run(simulator: &Simulator, base: &Scenario, seed: u64, body: Body<'_>) -> Self {
        let driver = BodyDriver { body, system: simulator.system(), result: Mutex::default() };
        let endless = Scenario { duration: MAX_SPAN, expect: Vec::new(), ..base.clone() };
        let (report, _) = simulator
            .execute(RunRequest { driver: Some(&driver), ..request_without_checkers(&endless, seed) });
        let BodyResult { calls, panic } = driver.result.into_inner().expect("nothing panics with the lock");
        let whole = Scenario { timeline: calls.events, duration: calls.now.since_start(), ..base.clone() };
        let is_complete = panic.is_none() && !calls.has_run_ended;
        Self {
            scenario: if is_complete { whole } else { without_final_checks(whole) },
            seed,
            // When the run ends, the timeline unwinds out of the body. That is not the body's own panic.
            panic: if calls.has_run_ended { None } else { panic },
            places: calls.places,
            report,
        }
    }

    /// Runs the recorded scenario, and returns both reports if it does not reproduce the live run.
    pub(super) fn difference(&self, simulator: &Simulator) -> Option<Outcome> {
        let (second, _) = simulator
            .execute(request_without_checkers(&without_final_checks(self.scenario.clone()), self.seed));
        if second.fingerprint == self.report.fingerprint {
            return None;
        }
        Some(Outcome::Differed { first: Box::new(self.report.clone()), second: Box::new(second) })
    }

    /// Says where the test was at this time of the run.
    pub(super) fn call_line(&self, time: Time) -> String {
        let place = match self.places.iter().rfind(|(began, _)| *began <= time) {
            None => "before the first call".to_owned(),
            Some(_) if self.scenario.duration < time.since_start() => {
                "after the last call, while the cluster recovered".to_owned()
            }
            Some((_, place)) => format!("during the call at {place}"),
        };
        format!("When:    {place}")
    }
}

fn request_without_checkers(scenario: &Scenario, seed: u64) -> RunRequest<'_> {
    RunRequest::new(scenario, seed).with_options(Options { check: false, ..Options::default() })
}

/// Removes the checks at the end of a run, which are recovery and the expectations.
fn without_final_checks(scenario: Scenario) -> Scenario {
    Scenario { liveness: Liveness { check: false, ..Liveness::default() }, expect: Vec::new(), ..scenario }
}
