//! Looks for a saved failure in similar runs, when its own seed does not show it any more.

use crate::base::program::program;
use crate::base::property::Property;
use crate::base::safe_text::path_argument;
use crate::base::short_text::printable;
use crate::engine::report::{RunReport, Verdict};
use crate::engine::trace::RecordingLimit;
use crate::frontend::cli::arguments::ReplayArguments;
use crate::frontend::cli::formats::human_output::counted;
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::terminal::output::{BAD, note, stderr_line};
use crate::frontend::cli::{Error, Output, threads};
use crate::output::artifact::{Artifact, write};
use crate::scenarios::Scenario;
use crate::search::moved_times::with_varied_times;
use crate::search::similar_runs::similar_run;
use crate::search::sweep::{Failure, Outcome, catch_panic, run_parallel_ordered};
use crate::simulator::RunRequest;
use crate::simulator::Simulator;
use serde::Serialize;
use std::io;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

/// The result of the search. In JSON, it is the field `similar_runs`.
#[derive(Default, Serialize)]
pub(super) struct SimilarRuns {
    pub(super) tried: u64,
    passed: u64,
    undecided: u64,
    other_failures: u64,
    /// The first run that breaks the saved rule, or else the first that violates the saved property.
    #[serde(skip)]
    pub(super) found: Option<(Scenario, u64)>,
    /// The other failures, by their causes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    other_causes: Vec<OtherCause>,
}

/// The similar runs that fail for one cause, which is not the saved one.
#[derive(Serialize)]
struct OtherCause {
    /// `None` for a panic of the simulator.
    id: Option<String>,
    /// The first run's headline. The remaining fields also describe that run.
    headline: String,
    runs: u64,
    /// `None` until the run is saved, and if that fails.
    artifact: Option<PathBuf>,
    #[serde(skip)]
    property: Option<Property>,
    #[serde(skip)]
    run: (Scenario, u64),
}

/// Other failures are saved in their own folder, so that the last saved failure is still the one being replayed.
const OTHER_FAILURES: &str = "other-failures";

/// The most characters of a headline.
const LINE_MAX: usize = 400;

/// How much of a saved failure a run shows.
#[derive(PartialEq, Eq)]
pub(super) enum Likeness {
    Nothing,
    Property,
    Rule,
}

impl Likeness {
    pub(super) fn of(artifact: &Artifact, report: &RunReport) -> Self {
        let (saved, rule) = (&artifact.result.run, artifact.evidence().rule);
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
            "the saved seed does not reproduce the failure; trying up to {}",
            counted(most, "similar run")
        ));
        let stalls = artifact.stalls()?;
        let run = |number| {
            let (mut scenario, seed) = similar_run(&artifact.scenario, saved.seed, &stalls, number);
            if simulator.system().declaration.has_machine() && 2 <= number % 4 {
                scenario = with_varied_times(&scenario, seed);
            }
            (catch_panic(|| simulator.run(&scenario, seed)), (scenario, seed))
        };
        let (mut result, interrupted) = (Self::default(), interrupt::watch_and_end_long_runs());
        run_parallel_ordered(most, threads(arguments.jobs), interrupted, &run, &mut |_, (report, run)| {
            result.tried += 1;
            match report.as_ref().map(|report| (Likeness::of(artifact, report), report.verdict)) {
                Ok((Likeness::Rule, _)) => {
                    result.found = Some(run);
                    return ControlFlow::Break(());
                }
                Ok((Likeness::Property, _)) => result.found = result.found.take().or(Some(run)),
                Ok((_, Verdict::Ok)) => result.passed += 1,
                Ok((_, Verdict::Cutoff)) => result.undecided += 1,
                _ => result.add_other(run, &report.map_or_else(Outcome::Panicked, Outcome::Finished)),
            }
            ControlFlow::Continue(())
        });
        if result.found.is_none() {
            result.save_others(simulator, &arguments.failure.out.join(OTHER_FAILURES));
        }
        Ok(result)
    }

    fn add_other(&mut self, run: (Scenario, u64), outcome: &Outcome) {
        self.other_failures += 1;
        let failure = Failure::of(&run.0.name, "", run.1, outcome).expect("the run has failed");
        let (id, property) = (failure.cause_id(), failure.cause.violation().map(|it| it.property));
        if let Some(cause) = self.other_causes.iter_mut().find(|cause| cause.id == id) {
            cause.runs += 1;
        } else {
            let headline = failure.headline();
            self.other_causes.push(OtherCause { id, headline, runs: 1, artifact: None, property, run });
        }
    }

    fn save_others(&mut self, simulator: &Simulator, out: &Path) {
        for cause in self.other_causes.iter_mut().take_while(|_| !interrupt::is_interrupted()) {
            let (scenario, seed) = &cause.run;
            let Ok((report, recording)) = catch_panic(|| {
                simulator.execute(RunRequest::new(scenario, *seed).recorded_within(RecordingLimit::END_ONLY))
            }) else {
                continue;
            };
            cause.artifact = write(out, scenario, &report, &recording)
                .inspect_err(|error| {
                    stderr_line!("{BAD}warning:{BAD:#} the failing run could not be saved: {error}")
                })
                .ok();
        }
    }

    /// Whether the similar runs show that the saved failure is gone. Another failure of the same property doesn't count
    /// as a fix, because it may be the same bug with a different message.
    pub(super) fn confirm_fix_of(&self, artifact: &Artifact) -> bool {
        let saved = artifact.result.run.violation.as_ref().map(|found| found.property);
        0 < self.passed && self.other_causes.iter().all(|cause| saved.is_none() || cause.property != saved)
    }

    /// Prints each other cause, and then the counts.
    pub(super) fn print(&self, output: &mut Output) -> io::Result<()> {
        for OtherCause { id, headline, runs, artifact, .. } in &self.other_causes {
            let headline = printable(headline.lines().next().unwrap_or_default(), LINE_MAX);
            output.line(format_args!(
                "{BAD}another failure{BAD:#}, in {}: {headline}",
                counted(*runs, "similar run")
            ))?;
            if let Some(folder) = artifact {
                output.line(format_args!("  Replay:  {} replay {}", program(), path_argument(folder)))?;
            }
            id.iter().try_for_each(|id| output.line(format_args!("  Cause:   {id}")))?;
        }
        output.line(self.counts())
    }

    /// As in `48 of 50 similar runs pass; 2 undecided`.
    fn counts(&self) -> String {
        let rest = [(self.undecided, "undecided"), (self.other_failures, "with another failure")];
        let rest =
            rest.iter().filter(|(count, _)| 0 < *count).map(|(count, what)| format!("; {count} {what}"));
        format!("{} of {} pass{}", self.passed, counted(self.tried, "similar run"), String::from_iter(rest))
    }
}
