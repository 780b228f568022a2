//! Repeats and prints a run for `replay`, whatever has named it.

use super::run::{print_trace, recording_limit};
use crate::engine::report::{RunReport, Verdict};
use crate::engine::trace::Recording;
use crate::frontend::cli::arguments::{HumanOrJson, ReplayArguments};
use crate::frontend::cli::formats::{failure, human_output, json_output, suspects_output};
use crate::frontend::cli::{Error, Exit, Output};
use crate::output::explanation::Explanation;
use crate::scenarios::Scenario;
use crate::search::sweep::{Failure, Outcome, Panic, Source};
use crate::simulator::{RunRequest, Simulator};
use std::ops::ControlFlow;

/// Makes the run, unless a tool ends the command without a report. `saved` is the fingerprint of a saved failure.
#[cfg_attr(
    not(all(unix, feature = "process")),
    allow(unused_variables, reason = "only a tool needs `saved`")
)]
pub(super) fn repeat(
    simulator: &Simulator,
    arguments: &ReplayArguments,
    (scenario, seed): (&Scenario, u64),
    saved: Option<u64>,
) -> ControlFlow<Result<Exit, Error>, (RunReport, Recording)> {
    let run = || {
        simulator.execute(RunRequest::new(scenario, seed).recorded_within(recording_limit(&arguments.trace)))
    };
    #[cfg(all(unix, feature = "process"))]
    if arguments.inspection.has_tool() {
        let roles = (simulator.system().declaration.roles, scenario.cluster.servers());
        let result = crate::frontend::cli::inspection::inspect(&arguments.inspection, roles, saved, &run);
        return result.map_or_else(|error| ControlFlow::Break(Err(error)), |flow| flow.map_break(Ok));
    }
    ControlFlow::Continue(run())
}

/// Prints the trace if it is wanted, and the report if the output is for people.
pub(super) fn show(
    arguments: &ReplayArguments,
    source: Option<&Source>,
    (report, recording): (&RunReport, &Recording),
    output: &mut Output,
) -> Result<(), Error> {
    if arguments.trace.trace {
        print_trace(&arguments.trace, arguments.format.into(), recording, output)?;
    }
    if arguments.format == HumanOrJson::Human {
        human_output::run(output, report)?;
        suspects_output::print_run(output, report)?;
        // Also a violation that the scenario expects, as a shrunk one does: it is the reason for the replay.
        if (report.violation.is_some() || report.verdict != Verdict::Ok) && !arguments.trace.trace {
            failure::print_explanation(output, source, &Explanation::new(report, recording), recording)?;
        }
    }
    Ok(())
}

/// Prints a panic outside of the steps of a node.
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
