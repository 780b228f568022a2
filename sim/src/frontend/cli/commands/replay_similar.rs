//! Looks for a saved failure in similar runs, when its own seed does not show it any more.

use crate::engine::report::{RunReport, RunReportExt, Verdict};
use crate::frontend::cli::arguments::ReplayArguments;
use crate::frontend::cli::formats::human_output::counted;
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::terminal::output::note;
use crate::frontend::cli::{Error, threads};
use crate::output::artifact::Artifact;
use crate::scenarios::Scenario;
use crate::search::moved_times::with_varied_times;
use crate::search::similar_runs::similar_run;
use crate::search::sweep::{catch_panic, run_parallel_ordered};
use crate::simulator::Simulator;
use serde::Serialize;
use std::ops::ControlFlow;

/// The result of the search. In JSON, it is the field `similar_runs`.
#[derive(Default, Serialize)]
pub(super) struct SimilarRuns {
    pub(super) tried: u64,
    pub(super) passed: u64,
    undecided: u64,
    other_failures: u64,
    /// The first run that breaks the saved rule, or else the first that violates the saved property.
    #[serde(skip)]
    pub(super) found: Option<(Scenario, u64)>,
}

/// How much of a saved failure a run shows.
#[derive(PartialEq, Eq)]
pub(super) enum Likeness {
    Nothing,
    Property,
    Rule,
}

impl Likeness {
    pub(super) fn of(artifact: &Artifact, report: &RunReport) -> Self {
        let (saved, rule) = (&artifact.result.run, artifact.evidence.rule);
        let property = saved.violation.as_ref().map(|found| found.property);
        if (saved.verdict, property) != (report.verdict, report.violated())
            || !artifact.misses_the_same_as(report)
            || artifact.has_other_end_than(report)
        {
            Self::Nothing
        } else if rule.is_none() || rule == report.evidence().rule {
            Self::Rule
        } else {
            Self::Property
        }
    }
}

impl SimilarRuns {
    pub(super) fn search(
        simulator: &Simulator,
        artifact: &Artifact,
        arguments: &ReplayArguments,
    ) -> Result<Self, Error> {
        let (saved, most) = (&artifact.result.run, arguments.similar);
        note(format_args!(
            "the saved seed does not show the failure; trying up to {}",
            counted(most, "similar run")
        ));
        let stalls = artifact.stalls()?;
        let run = |number| {
            let (mut scenario, seed) = similar_run(&artifact.scenario, saved.seed, &stalls, number);
            if simulator.system().declaration.has_machine() && 2 <= number % 4 {
                scenario = with_varied_times(&scenario, seed);
            }
            (catch_panic(|| simulator.simulate(&scenario, seed)), (scenario, seed))
        };
        let (mut result, interrupted) = (Self::default(), interrupt::watch_and_end_long_runs());
        run_parallel_ordered(most, threads(arguments.jobs), interrupted, &run, &mut |_, (report, run)| {
            result.tried += 1;
            match report.map(|report| (Likeness::of(artifact, &report), report.verdict)) {
                Ok((Likeness::Rule, _)) => {
                    result.found = Some(run);
                    return ControlFlow::Break(());
                }
                Ok((Likeness::Property, _)) => result.found = result.found.take().or(Some(run)),
                Ok((_, Verdict::Ok)) => result.passed += 1,
                Ok((_, Verdict::Cutoff)) => result.undecided += 1,
                _ => result.other_failures += 1,
            }
            ControlFlow::Continue(())
        });
        Ok(result)
    }

    /// As in `48 of 50 similar runs pass; 2 undecided`.
    pub(super) fn counts(&self) -> String {
        let rest = [(self.undecided, "undecided"), (self.other_failures, "with another failure")];
        let rest =
            rest.iter().filter(|(count, _)| 0 < *count).map(|(count, what)| format!("; {count} {what}"));
        format!("{} of {} pass{}", self.passed, counted(self.tried, "similar run"), String::from_iter(rest))
    }
}
