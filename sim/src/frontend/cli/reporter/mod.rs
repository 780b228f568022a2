//! The [`Reporter`] trait, which has one implementation per output format. `run`, `sweep` and `merge` call its methods as
//! results come in.

mod human;
mod for_programs;

use super::Output;
use super::arguments::Format;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::TraceLine;
use seaworthy_search::sweep::{CauseGroup, ExaminedRun, Failure, Plan, Shard, Summary};
use std::io;
use std::time::Duration;

/// Prints a line of a trace.
pub(super) type TracePrinter = fn(&mut Output, &TraceLine) -> io::Result<()>;

/// What the `run` command knows about a run, in addition to its outcome.
#[derive(Clone, Copy)]
pub(super) struct SingleRun {
    /// Whether the run's trace was printed.
    pub(super) is_traced: bool,
    /// The real time that it took.
    pub(super) wall: Duration,
}

/// Prints results in one format. Most methods are events, and print nothing by default.
pub(super) trait Reporter {
    /// `None` if the format has no place for a trace.
    fn trace_printer(&self) -> Option<TracePrinter> {
        None
    }

    /// Whether `merge` can read the result of a shard.
    fn is_mergeable(&self) -> bool {
        false
    }

    /// Whether the format explains causes to a person, in [`cause_of_sweep`](Self::cause_of_sweep).
    fn explains_causes(&self) -> bool {
        false
    }

    /// The `run` command is about to start a run other than its first.
    fn next_run(&self, _: &mut Output) -> io::Result<()> {
        Ok(())
    }

    /// The `run` command has a verdict for a run, which is not saved or explained yet.
    fn verdict_of_single_run(&self, _: &mut Output, _: &RunReport) -> io::Result<()> {
        Ok(())
    }

    /// The `run` command has finished a run, and saved it if it failed.
    fn single_run(&self, output: &mut Output, run: &ExaminedRun<'_>, how: SingleRun) -> io::Result<()>;

    /// The `run` command has finished all its runs.
    fn all_single_runs(&self, _: &mut Output, _: &Summary) -> io::Result<()> {
        Ok(())
    }

    /// `sweep` has made a run.
    fn swept_run(&self, _: &mut Output, _: &ExaminedRun<'_>) -> io::Result<()> {
        Ok(())
    }

    /// `sweep` has made a run that has failed for a known cause. It is neither recorded nor saved.
    fn known_run(&self, _: &mut Output, _: &ExaminedRun<'_>) -> io::Result<()> {
        Ok(())
    }

    /// `sweep` has ended, and this run is the smallest one with its cause. [`sweep`](Self::sweep) follows the last cause.
    fn cause_of_sweep(
        &self,
        _: &mut Output,
        _: &ExaminedRun<'_>,
        _: &CauseGroup,
        _: &Summary,
    ) -> io::Result<()> {
        Ok(())
    }

    /// `sweep` has ended, and has no run that explains this cause, because it found the cause before it was resumed.
    fn cause_without_run(&self, _: &mut Output, _: &CauseGroup, _: &Summary) -> io::Result<()> {
        Ok(())
    }

    /// `sweep` found this failure before it was resumed. `file` is the scenario's file.
    fn earlier_failure(&self, _: &mut Output, _file: Option<&str>, _: &Failure) -> io::Result<()> {
        Ok(())
    }

    /// `merge` has read the failures of the shards. [`sweep`](Self::sweep) follows.
    fn merged_failures(&self, _: &mut Output, _: &Plan, _: &Summary) -> io::Result<()> {
        Ok(())
    }

    /// The result of a whole sweep.
    fn sweep(&self, output: &mut Output, summary: &Summary) -> io::Result<()>;

    /// The result of one shard of a sweep.
    fn shard(&self, output: &mut Output, _: Plan, _: Shard, summary: Summary) -> io::Result<()> {
        self.sweep(output, &summary)
    }
}

impl Format {
    pub(super) fn reporter(self) -> &'static dyn Reporter {
        match self {
            Self::Human => &human::Human,
            Self::Json => &for_programs::Json { has_swept_runs: false },
            Self::Jsonl => &for_programs::Json { has_swept_runs: true },
            Self::Junit => &for_programs::Junit,
            Self::Github => &for_programs::Github,
        }
    }
}
