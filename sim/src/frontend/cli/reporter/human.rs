//! The reporter whose output people read.

use super::{EndedRun, Reporter, SingleRun, TracePrinter};
use crate::base::short_text::printable;
use crate::frontend::cli::failure::{advise, print_explanation};
use crate::frontend::cli::merge::LINE_MAX;
use crate::frontend::cli::output::{BAD, is_quiet};
use crate::frontend::cli::{Output, human_output, sweep_coverage};
use crate::search::sweep::{Outcome, Plan, Source, Summary};
use std::io;

pub(super) struct Human;

impl Reporter for Human {
    fn trace_printer(&self) -> Option<TracePrinter> {
        Some(|output, line| output.line(human_output::trace_line(line)))
    }

    fn next_run(&self, output: &mut Output) -> io::Result<()> {
        output.line("")
    }

    fn single_run(&self, output: &mut Output, ended: EndedRun<'_>, how: SingleRun) -> io::Result<()> {
        let EndedRun { simulator, source, processed } = ended;
        let (run, has_failed) = (&processed.run, processed.failure.is_some());
        if let Outcome::Finished(report) = &run.outcome {
            human_output::run(output, report)?;
            if matches!(source, Source::Generated { .. }) && !is_quiet() {
                human_output::swarm_features(output, &source.scenario(run.seed))?;
            }
            if let Some(recording) = run.recording.as_ref().filter(|_| has_failed && !how.is_traced) {
                print_explanation(output, Some(source), report, recording)?;
            }
        }
        if has_failed { advise(simulator, output, source, run) } else { Ok(()) }
    }

    fn failure_of_sweep(&self, output: &mut Output, ended: EndedRun<'_>) -> io::Result<()> {
        let run = &ended.processed.run;
        if let Outcome::Finished(report) = &run.outcome {
            human_output::verdict_and_identity(output, report)?;
            if let Some(recording) = &run.recording {
                print_explanation(output, Some(ended.source), report, recording)?;
            }
        }
        advise(ended.simulator, output, ended.source, run)?;
        output.line("")
    }

    fn merged_failures(&self, output: &mut Output, _: &Plan, summary: &Summary) -> io::Result<()> {
        for failure in &summary.failures {
            let what = format!("{} seed {}: {}", failure.argument, failure.seed, failure.headline());
            let first_line = printable(what.lines().next().unwrap_or_default(), LINE_MAX);
            output.line(format_args!("{BAD}FAILED{BAD:#} {first_line}"))?;
            output.line(format_args!("Replay:  {}\n", printable(&failure.replay_command(), LINE_MAX)))?;
        }
        Ok(())
    }

    /// Prints the table, the warnings, and the verdict last.
    fn sweep(&self, output: &mut Output, summary: &Summary) -> io::Result<()> {
        if !is_quiet() {
            output.line(human_output::table(summary))?;
            output.line("")?;
        }
        if let Some(covered) = &summary.coverage {
            sweep_coverage::print(covered, output)?;
        }
        human_output::untested_faults(output, summary)?;
        human_output::undecided(output, summary)?;
        let [speed, verdict] = human_output::sweep_verdict(summary);
        if !is_quiet() {
            output.line(speed)?;
        }
        output.line(verdict)
    }
}
