//! The reporters for JSON, JUnit and GitHub. Their stdout is for programs, so advice about a failure of `run` goes to stderr.

use super::{Reporter, SingleRun, TracePrinter};
use crate::frontend::cli::Output;
use crate::frontend::cli::formats::failure::{advise, announce_failure};
use crate::frontend::cli::formats::{github_output, json_output, junit_output};
use seaworthy_engine::engine::report::RunReport;
use seaworthy_search::sweep::{ExaminedRun, Failure, Plan, Shard, ShardResult, Summary};
use std::io;

pub(super) struct Json {
    /// Whether a sweep prints each run, besides its summary.
    pub(super) has_swept_runs: bool,
}

pub(super) struct Junit;

pub(super) struct Github;

impl Reporter for Json {
    fn trace_printer(&self) -> Option<TracePrinter> {
        Some(json_output::trace_line)
    }

    fn is_mergeable(&self) -> bool {
        true
    }

    /// The JSON object must wait, because it names the saved folder. So we announce the failure on stderr first, in case
    /// saving it runs out of memory.
    fn verdict_of_single_run(&self, _: &mut Output, report: &RunReport) -> io::Result<()> {
        announce_failure(report)
    }

    fn single_run(&self, output: &mut Output, run: &ExaminedRun<'_>, how: SingleRun) -> io::Result<()> {
        json_output::timed_run(output, run, Some(how.wall))?;
        advise_on_stderr(run)
    }

    fn swept_run(&self, output: &mut Output, run: &ExaminedRun<'_>) -> io::Result<()> {
        if self.has_swept_runs { json_output::run(output, run) } else { Ok(()) }
    }

    fn known_run(&self, output: &mut Output, run: &ExaminedRun<'_>) -> io::Result<()> {
        self.swept_run(output, run)
    }

    fn sweep(&self, output: &mut Output, summary: &Summary) -> io::Result<()> {
        json_output::sweep(output, summary)
    }

    fn shard(&self, output: &mut Output, plan: Plan, shard: Shard, summary: Summary) -> io::Result<()> {
        json_output::shard(output, &ShardResult::new(plan, shard, summary))
    }
}

impl Reporter for Junit {
    fn single_run(&self, _: &mut Output, run: &ExaminedRun<'_>, _: SingleRun) -> io::Result<()> {
        advise_on_stderr(run)
    }

    fn all_single_runs(&self, output: &mut Output, summary: &Summary) -> io::Result<()> {
        self.sweep(output, summary)
    }

    fn sweep(&self, output: &mut Output, summary: &Summary) -> io::Result<()> {
        junit_output::write(output, summary)
    }
}

impl Reporter for Github {
    fn single_run(&self, output: &mut Output, run: &ExaminedRun<'_>, _: SingleRun) -> io::Result<()> {
        self.swept_run(output, run)?;
        advise_on_stderr(run)
    }

    fn all_single_runs(&self, output: &mut Output, summary: &Summary) -> io::Result<()> {
        self.sweep(output, summary)
    }

    fn swept_run(&self, output: &mut Output, run: &ExaminedRun<'_>) -> io::Result<()> {
        run.failure().iter().try_for_each(|failure| github_output::error(output, run.source.file(), failure))
    }

    fn earlier_failure(&self, output: &mut Output, file: Option<&str>, failure: &Failure) -> io::Result<()> {
        github_output::error(output, file, failure)
    }

    fn merged_failures(&self, output: &mut Output, plan: &Plan, summary: &Summary) -> io::Result<()> {
        summary.failures.iter().try_for_each(|failure| {
            let batch = plan.batches.iter().find(|batch| batch.argument == failure.argument);
            github_output::error(output, batch.and_then(|batch| batch.file.as_deref()), failure)
        })
    }

    fn sweep(&self, output: &mut Output, summary: &Summary) -> io::Result<()> {
        github_output::verdict(output, summary)
    }
}

fn advise_on_stderr(run: &ExaminedRun<'_>) -> io::Result<()> {
    match run.failure() {
        Some(_) => advise(&mut Output::stderr(), run),
        None => Ok(()),
    }
}
