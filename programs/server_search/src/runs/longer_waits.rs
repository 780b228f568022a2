//! Distinguishes a stuck server from a slow one, by repeating a run that missed its time to recover with a longer time.

use super::ServerRuns;
use super::cached_controls::cached_controls;
use super::second_run::Interrupted;
use seaworthy_engine::base::control_runs::suite_control::{SuiteControls, SuiteCourse};
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::property::{Property, rule};
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::base::workloads::{Kind, KindExt};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::world::{Options, Settings};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::scalar::MAX_SPAN;
use seaworthy_server_run::checking::judge_with_longer_wait;

/// The longer wait lasts an hour, or `WAIT_FACTOR` times the time to recover if that is longer.
const LONGER_WAIT: Span = Span::seconds(3_600);
const WAIT_FACTOR: u64 = 10;

/// The longer run is also limited to the failed run's steps times this factor, plus `MORE_STEPS`. That is less than a
/// suite gets, because clients keep a cluster busy, and every candidate of the shrinker pays for it.
const STEPS_FACTOR: u64 = 4;
const MORE_STEPS: u64 = 20_000;

pub(super) fn longer_wait(scenario: &Scenario) -> Span {
    LONGER_WAIT.max(scenario.time_to_recover() * WAIT_FACTOR)
}

impl ServerRuns<'_> {
    /// If the `report` shows a missed deadline, judges it again after a longer wait. It comes from the run of
    /// `scenario` with `random`.
    pub(super) fn with_longer_wait(
        &self,
        scenario: &Scenario,
        random: &Randomness,
        declaration: &Declaration,
        report: RunReport,
    ) -> RunReport {
        if !self.makes_controls || !has_missed_deadline(scenario, &report) {
            return report;
        }
        let run_controls = || {
            let longer_wait = self.wait_longer(scenario, random, declaration, &report)?;
            Ok(SuiteControls { without_faults: SuiteCourse::default(), longer_wait })
        };
        match cached_controls(scenario, declaration, &report, run_controls) {
            Ok(controls) => judge_with_longer_wait(report, &controls.longer_wait),
            Err(interrupted) => *interrupted,
        }
    }

    /// Repeats the `failed` run with more time to recover, and returns when it recovered or last failed.
    fn wait_longer(
        &self,
        scenario: &Scenario,
        random: &Randomness,
        declaration: &Declaration,
        failed: &RunReport,
    ) -> Result<SuiteCourse, Interrupted> {
        let mut patient = scenario.clone();
        patient.liveness.within = Some(longer_wait(scenario).min(MAX_SPAN));
        let options = Options { max_steps: STEPS_FACTOR * failed.steps + MORE_STEPS, ..Options::default() };
        let settings = Settings { options, ..Settings::of(declaration) };
        let (report, _) = self.run_knowing_one_shots(&patient, random, settings);
        if report.is_interrupted() {
            return Err(Box::new(report));
        }
        // A run that ends no later than the failed one hasn't used its extra time, and so says nothing about it.
        let waited = (failed.virtual_time < report.virtual_time)
            .then(|| Span(report.virtual_time.0.saturating_sub(scenario.duration.0)));
        let still_fails = report.cutoff.is_some() || report.violated() == failed.violated();
        let mut course = SuiteCourse::default();
        if still_fails {
            course.last_failure = waited;
        } else if report.violation.is_none() {
            course.recovery = waited;
        }
        Ok(course)
    }
}

/// Whether the run failed because something was still missing after the time to recover. A suite doesn't count, because
/// it has its own control runs.
fn has_missed_deadline(scenario: &Scenario, report: &RunReport) -> bool {
    let Some(found) = &report.violation else { return false };
    let is_custom_check = found.property.custom_name().is_some() && found.evidence.templates.0.is_none();
    let has_deadline = [Property::Liveness, Property::CONVERGENCE].contains(&found.property)
        || Kind::of(found.property).is_some()
        || is_custom_check;
    let is_livelock = found.evidence.rule == Some(rule::NO_LIVELOCK);
    let is_failed_suite =
        report.reached.server_ending.suite_course.as_ref().is_some_and(|course| course.control.is_some());
    has_deadline
        && !is_livelock
        && !is_failed_suite
        && Time::ZERO + scenario.duration + scenario.time_to_recover() <= found.at
}
