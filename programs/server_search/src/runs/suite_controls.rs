//! Makes the [control runs](seaworthy_engine::base::control_runs::suite_control) for a suite that has failed after the faults.

use super::ServerRuns;
use super::cached_controls::cached_controls;
use super::longer_waits::longer_wait;
use super::second_run::{Interrupted, first_or_second};
use seaworthy_engine::base::control_runs::suite_control::{SuiteControl, SuiteControls, SuiteCourse};
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::engine::world::{Options, Settings};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::Purpose;
use seaworthy_server_run::checking::judge_with_controls;

/// A control run is limited to the failed run's steps times this factor, plus `MORE_STEPS`.
const STEPS_FACTOR: u64 = 20;
const MORE_STEPS: u64 = 100_000;

impl ServerRuns<'_> {
    /// Makes a run. If its suite fails and then passes, and control runs cannot excuse that, it is repeated to report the failure.
    pub(super) fn run_doubting_recovery(
        &self,
        scenario: &Scenario,
        random: &Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording) {
        let run = || self.run_knowing_one_shots(scenario, random, settings);
        if !settings.declaration.has_services() {
            return run();
        }
        let lacks_excuse = |first: &RunReport| {
            let doubt = first.reached.server_ending.suite_course.as_ref().and_then(|course| course.doubt);
            let has_passed = first.violation.is_none() && first.cutoff.is_none();
            let Some(doubt) = doubt else { return Ok(false) };
            if !has_passed {
                return Ok(false);
            }
            let course = |control| self.run_control(scenario, random, settings.declaration, first, control);
            if let Some(late_start) = doubt.late_start {
                let late = course(late_start)?;
                if late.control.is_some() || late.doubt.is_some_and(|doubt| doubt.late_start.is_some()) {
                    return Ok(true);
                }
            }
            Ok(course(doubt.without_faults)?.failure_without_faults.is_some())
        };
        let without_excuse = || {
            let declaration =
                Declaration { suite_control: Some(SuiteControl::NoExcuse), ..settings.declaration.clone() };
            self.run_knowing_one_shots(scenario, random, Settings { declaration: &declaration, ..settings })
        };
        first_or_second(run, lacks_excuse, without_excuse)
    }

    /// If the `report` shows a failed suite, judges it again with control runs. It comes from the run of `scenario`
    /// with `random`.
    pub(super) fn with_suite_controls(
        &self,
        scenario: &Scenario,
        random: &Randomness,
        declaration: &Declaration,
        report: RunReport,
    ) -> RunReport {
        let control = report.reached.server_ending.suite_course.as_ref().and_then(|course| course.control);
        let Some(control) = control else { return report };
        if !self.makes_controls || report.violation.is_none() {
            return report;
        }
        let run_controls = || self.run_suite_controls(scenario, random, declaration, &report, control);
        match cached_controls(scenario, declaration, &report, run_controls) {
            Ok(controls) => judge_with_controls(report, &controls),
            Err(interrupted) => *interrupted,
        }
    }

    /// Runs the suite without faults, and then with a longer wait, unless the first control already explains the
    /// failure.
    fn run_suite_controls(
        &self,
        scenario: &Scenario,
        random: &Randomness,
        declaration: &Declaration,
        failed: &RunReport,
        without_faults: SuiteControl,
    ) -> Result<SuiteControls, Interrupted> {
        let run = |control| self.run_control(scenario, random, declaration, failed, control);
        let without_faults = run(without_faults)?;
        // A suite that hangs needs no longer wait, because it has already had ten minutes.
        let has_hung = failed.evidence().rule.is_some();
        let has_passed =
            failed.reached.server_ending.suite_course.as_ref().is_some_and(|course| course.doubt.is_some());
        if has_hung || has_passed || without_faults.failure_without_faults.is_some() {
            return Ok(SuiteControls { without_faults, longer_wait: SuiteCourse::default() });
        }
        let wait = longer_wait(scenario);
        let mut longer_wait = run(SuiteControl::LongerWait { wait, watch_from: None })?;
        if longer_wait.recovery.is_some() {
            let watched = run(SuiteControl::LongerWait { wait, watch_from: longer_wait.last_failure })?;
            if watched.recovery.is_some() {
                longer_wait = watched;
            }
        }
        Ok(SuiteControls { without_faults, longer_wait })
    }

    /// Makes one control run for the run that has this `report`.
    fn run_control(
        &self,
        scenario: &Scenario,
        random: &Randomness,
        declaration: &Declaration,
        report: &RunReport,
        control: SuiteControl,
    ) -> Result<SuiteCourse, Interrupted> {
        let fault_free = matches!(control, SuiteControl::WithoutFaults { .. }).then(|| {
            scenario.with_waits_resolved(&report.reached.ended_waits).without_faults(&[Purpose::Load])
        });
        let declaration = Declaration { suite_control: Some(control), ..declaration.clone() };
        let options = Options { max_steps: STEPS_FACTOR * report.steps + MORE_STEPS, ..Options::default() };
        let settings = Settings { options, ..Settings::of(&declaration) };
        let (report, _) =
            self.run_knowing_one_shots(fault_free.as_ref().unwrap_or(scenario), random, settings);
        if report.is_interrupted() {
            return Err(Box::new(report));
        }
        Ok(report.reached.server_ending.suite_course.as_deref().cloned().unwrap_or_default())
    }
}
