//! Repeats, records and prints a run for `replay`, whether it came from a saved failure, a link or a seed.

use super::run::{print_trace, recording_limit, warn_of_missing_page};
use super::run_page::RunPage;
use crate::frontend::cli::arguments::{HumanOrJson, ReplayArguments};
use crate::frontend::cli::formats::{failure, human_output, json_output, suspects_output};
use crate::frontend::cli::terminal::output::{UNSURE, is_quiet, stderr_line};
use crate::frontend::cli::{Error, Exit, Output};
use seaworthy_engine::base::execution::catch_panic::{Panic, catch_panic};
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::engine::world::Options;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::Expectation;
use seaworthy_search::output::artifact::long_runs::{LONG_RUN_STEPS, is_long};
use seaworthy_search::output::explanation::{Explanation, explanation_text};
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_search::sweep::{Failure, Outcome, Source, compare_with_controls};
use std::ops::ControlFlow;
use std::path::Path;

/// A run that `replay` has made.
pub(super) struct ReplayedRun<'a> {
    simulator: &'a Simulator,
    arguments: &'a ReplayArguments,
    scenario: &'a Scenario,
    pub(super) report: RunReport,
    /// `None` for a long run until after its verdict. It is then only recorded if some output needs the recording.
    pub(super) recording: Option<Recording>,
}

impl<'a> ReplayedRun<'a> {
    /// Makes the run. Returns `Break` if an inspection tool such as `--shell` ends the command without a report.
    /// `saved` is the fingerprint of the saved failure, if there is one.
    #[cfg_attr(
        not(all(unix, feature = "process")),
        allow(unused_variables, reason = "only a tool needs `saved`")
    )]
    pub(super) fn repeat(
        simulator: &'a Simulator,
        arguments: &'a ReplayArguments,
        scenario: &'a Scenario,
        seed: u64,
        saved: Option<u64>,
    ) -> ControlFlow<Result<Exit, Error>, Self> {
        let record_with =
            |options| record(simulator, arguments, RunRequest::new(scenario, seed).with_options(options));
        let replayed = |report, recording| Self { simulator, arguments, scenario, report, recording };
        #[cfg(all(unix, feature = "process"))]
        if arguments.inspection.has_tool() {
            use crate::frontend::cli::inspection::inspect;
            let roles = simulator.system().declaration.roles;
            let nodes = scenario.cluster.servers();
            let run = || record_with(Options::default());
            return match inspect(&arguments.inspection, roles, nodes, saved, &run) {
                Ok(ControlFlow::Continue((report, recording))) => {
                    ControlFlow::Continue(replayed(report, Some(recording)))
                }
                Ok(ControlFlow::Break(exit)) => ControlFlow::Break(Ok(exit)),
                Err(error) => ControlFlow::Break(Err(error)),
            };
        }
        // Usually we record the run at once, so that the user's own debug output appears only once. If it turns out to be
        // long, we cut it off and run it again without a recording. That is no option with a breakpoint, which would be hit
        // twice, or for a server, whose second run costs more than recording the first.
        let must_run_once = arguments.stops() || simulator.system().declaration.server.is_some();
        let mut options = Options::default();
        if !must_run_once {
            options.max_steps = LONG_RUN_STEPS;
        }
        let (report, recording) = record_with(options);
        // The step limit may have cut off the search for an expected violation that comes after this one.
        let may_hide_expected =
            report.verdict == Verdict::Violation && scenario.expect.iter().any(Expectation::is_violation);
        if must_run_once || !(is_long(&report) || may_hide_expected) {
            return ControlFlow::Continue(replayed(report, Some(recording)));
        }
        drop(recording);
        let (whole_report, _) = simulator.execute(RunRequest::new(scenario, seed));
        ControlFlow::Continue(replayed(whole_report, None))
    }

    /// Prints the trace if it was requested, and the report if the format is `human`. `awaits_comparison` means that the caller
    /// needs the recording, in order to compare it with the saved trace.
    pub(super) fn show(
        &mut self,
        source: Option<&Source>,
        awaits_comparison: bool,
        output: &mut Output,
    ) -> Result<(), Error> {
        let arguments = self.arguments;
        // Recording a long run is slow, so tell the user its result first.
        let is_verdict_first =
            self.recording.is_none() && arguments.format == HumanOrJson::Human && !arguments.trace.trace;
        if is_verdict_first {
            print_verdict(&self.report, output)?;
        } else if self.recording.is_none() {
            failure::announce_failure(&self.report)?;
        }
        if self.recording.is_none() && (awaits_comparison || self.output_needs_recording()) {
            self.record_again();
        }
        if let Some(recording) = &mut self.recording {
            make_control_runs(self.simulator, arguments, self.scenario, &self.report, recording);
        }
        match &self.recording {
            Some(recording) if is_verdict_first => print_explanation(source, &self.report, recording, output),
            Some(recording) => show(arguments, source, &self.report, recording, output),
            None if is_verdict_first || arguments.format == HumanOrJson::Json => Ok(()),
            None => print_verdict(&self.report, output),
        }
    }

    /// See [`explanation_text`].
    pub(super) fn explanation(&self) -> Option<String> {
        explanation_text(&self.report, self.recording.as_ref()?)
    }

    /// Writes the HTML page, if `--html` is given. See [`RunPage`] for the arguments.
    pub(super) fn write_page(&self, saved: Option<&Path>, argument: Option<&str>) -> Result<(), Error> {
        let trace = &self.arguments.trace;
        let Some(recording) = &self.recording else {
            warn_of_missing_page(trace);
            return Ok(());
        };
        RunPage { scenario: self.scenario, report: &self.report, recording, saved, argument }
            .write(trace.html.as_deref())
    }

    fn output_needs_recording(&self) -> bool {
        let ReplayArguments { trace, format, .. } = self.arguments;
        let prints_explanation = is_explained(&self.report) && (*format == HumanOrJson::Json || !is_quiet());
        trace.trace || trace.html.is_some() || prints_explanation
    }

    fn record_again(&mut self) {
        let request = || RunRequest::new(self.scenario, self.report.seed);
        let problem = match catch_panic(|| record(self.simulator, self.arguments, request())) {
            Ok((report, recording)) if report.fingerprint == self.report.fingerprint => {
                self.recording = Some(recording);
                return;
            }
            Ok(_) => "it took another course; check the system with `run --verify-determinism`".to_owned(),
            Err(panic) => format!("it panicked: {panic}"),
        };
        stderr_line!("{UNSURE}warning:{UNSURE:#} the run was repeated to record it, but {problem}");
    }
}

/// Makes the control runs that the explanation uses. It skips them if they would hit a breakpoint, or if the trace
/// replaces the explanation.
pub(super) fn make_control_runs(
    simulator: &Simulator,
    arguments: &ReplayArguments,
    scenario: &Scenario,
    report: &RunReport,
    recording: &mut Recording,
) {
    let trace = &arguments.trace;
    let shows_only_trace = trace.trace && trace.html.is_none() && arguments.format == HumanOrJson::Human;
    if !arguments.stops() && !shows_only_trace {
        failure::announce_controls(simulator, scenario, report);
        compare_with_controls(simulator, scenario, report, recording);
    }
}

/// Makes a run with the recording that the options need.
pub(super) fn record(
    simulator: &Simulator,
    arguments: &ReplayArguments,
    request: RunRequest<'_>,
) -> (RunReport, Recording) {
    simulator.execute(request.recorded_within(recording_limit(&arguments.trace)))
}

/// Like [`ReplayedRun::show`], for a run whose recording is complete.
pub(super) fn show(
    arguments: &ReplayArguments,
    source: Option<&Source>,
    report: &RunReport,
    recording: &Recording,
    output: &mut Output,
) -> Result<(), Error> {
    if arguments.trace.trace {
        print_trace(&arguments.trace, arguments.format.into(), recording, output)?;
    }
    if arguments.format == HumanOrJson::Human {
        print_verdict(report, output)?;
        if !arguments.trace.trace {
            print_explanation(source, report, recording, output)?;
        }
    }
    Ok(())
}

fn print_verdict(report: &RunReport, output: &mut Output) -> Result<(), Error> {
    human_output::run(output, report)?;
    suspects_output::print_run(output, report)?;
    Ok(output.flush()?)
}

/// Whether to explain a run. This includes a violation that the scenario expects, as a shrunk scenario does, because
/// that violation is why the user is replaying it.
fn is_explained(report: &RunReport) -> bool {
    report.violation.is_some() || report.verdict != Verdict::Ok
}

fn print_explanation(
    source: Option<&Source>,
    report: &RunReport,
    recording: &Recording,
    output: &mut Output,
) -> Result<(), Error> {
    if is_explained(report) && !is_quiet() {
        failure::print_explanation(output, source, &Explanation::new(report, recording), recording)?;
    }
    Ok(())
}

/// Reports a panic that happened outside any node's step.
pub(super) fn panicked(
    arguments: &ReplayArguments,
    source: &Source,
    seed: u64,
    panic: Panic,
    output: &mut Output,
) -> Result<Exit, Error> {
    if arguments.format == HumanOrJson::Human {
        failure::panicked(output, source, seed, &panic)?;
    } else if let Some(found) = Failure::of_run(source, seed, &Outcome::Panicked(panic)) {
        json_output::failure(output, &found)?;
    }
    Ok(Exit::Internal)
}
