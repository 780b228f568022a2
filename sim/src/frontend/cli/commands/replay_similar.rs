//! Searches similar runs for a saved failure, when the saved seed no longer reproduces it.

use crate::frontend::cli::arguments::ReplayArguments;
use crate::frontend::cli::formats::human_output::counted;
use crate::frontend::cli::inputs::NamedRun;
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::terminal::output::{BAD, UNSURE, note, stderr_line};
use crate::frontend::cli::{Error, Output, threads};
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::engine::report::{Findings, RunReport, Suspect};
use seaworthy_engine::engine::trace::RecordingLimit;
use seaworthy_log_parsers::printable;
use seaworthy_search::moved_times::with_varied_times;
use seaworthy_search::output::artifact::{Artifact, ReplayOutcome, SCENARIO, write};
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_search::sweep::{Batch, Failure, KnownFile, Outcome, Source, Summary, run_parallel_ordered};
use serde::Serialize;
use std::io;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

/// The result of the search. In JSON, it is the field `similar_runs`.
#[derive(Default, Serialize)]
pub(super) struct SimilarRuns {
    /// The number of similar runs.
    pub(super) tried: u64,
    /// How many of them passed.
    passed: u64,
    /// How many were undecided.
    undecided: u64,
    /// How many failed in another way than the saved run.
    other_failures: u64,
    /// The first run that breaks the saved rule, or else the first that violates the saved property.
    #[serde(skip)]
    pub(super) found: Option<NamedRun>,
    /// The other failures, by their causes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    other_causes: Vec<OtherCause>,
    /// The runs that failed for a known cause.
    #[serde(skip_serializing_if = "Option::is_none")]
    known: Option<u64>,
    /// The suspects that are not listed as known.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    suspects: Vec<Suspect>,
    #[serde(skip)]
    findings: Findings,
}

/// The similar runs that fail for one cause, which is not the saved one.
#[derive(Serialize)]
struct OtherCause {
    /// The cause's id, or `None` for a panic of the simulator.
    id: Option<String>,
    /// The headline of the first run with this cause.
    headline: String,
    /// The number of runs with this cause.
    runs: u64,
    /// The folder in which the first run was saved, or `None`.
    artifact: Option<PathBuf>,
    #[serde(skip)]
    run: NamedRun,
}

/// Other failures are saved in their own folder, so that the last saved failure is still the one being replayed.
const OTHER_FAILURES: &str = "other-failures";

/// The maximum length of a headline, in characters.
const LINE_MAX: usize = 400;

/// How closely a run's result matches a saved failure.
///
/// A run reproduces the failure if it violates the same property, or misses the same expectation. Unrelated bugs can all end
/// in a panic, an exit or a failed test command, so those must also happen at the same place in the source, or have the same
/// exit code and log patterns. In the second case, stack traces with source lines must name the same function.
#[derive(PartialEq, Eq)]
pub(super) enum Likeness {
    /// The run passes, or fails in a different way.
    Nothing,
    /// The run violates the same property, but through a different rule.
    Property,
    /// The run breaks the same rule, or the saved failure has no rule.
    Rule,
}

impl Likeness {
    pub(super) fn of(artifact: &Artifact, report: &RunReport) -> Self {
        let saved = &artifact.result.run;
        let rule = artifact.evidence().rule;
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
    /// Runs variants of the saved scenario until one breaks the saved rule, or `--similar` runs have been tried.
    pub(super) fn search(
        simulator: &Simulator,
        artifact: &Artifact,
        known: &KnownFile,
        arguments: &ReplayArguments,
    ) -> Result<Self, Error> {
        const ONLY_BATCH: usize = 0;
        let max_runs = arguments.similar;
        note(format_args!(
            "the saved seed does not reproduce the failure; trying up to {}",
            counted(max_runs, "similar run")
        ));
        let similar_run = super::programs::similar_runs(artifact)?;
        let make_run = |number| {
            let (mut scenario, seed) = similar_run(number);
            // For a system file, the last two of every four runs also vary the times of the scenario's actions.
            if simulator.system().declaration.has_machine() && 2 <= number % 4 {
                scenario = with_varied_times(&scenario, seed);
            }
            (catch_panic(|| simulator.run(&scenario, seed)), NamedRun { scenario, seed })
        };
        let mut result = Self::default();
        let batches = [Batch {
            source: Source::fixed(SCENARIO, artifact.scenario.clone()),
            seeds: (0..max_runs).into(),
        }];
        let mut summary = Summary::of_system(simulator.system(), &batches, known);
        let interrupted = interrupt::watch_and_end_long_runs();
        run_parallel_ordered(max_runs, threads(arguments.jobs), interrupted, &make_run, &mut |_,
                                                                                              (
            report,
            run,
        )| {
            result.tried += 1;
            let outcome = report.map_or_else(Outcome::Panicked, Outcome::Finished);
            if let Outcome::Finished(report) = &outcome {
                match Likeness::of(artifact, report) {
                    Likeness::Rule => {
                        result.found = Some(run);
                        return ControlFlow::Break(());
                    }
                    Likeness::Property => {
                        result.found.get_or_insert(run);
                        return ControlFlow::Continue(());
                    }
                    Likeness::Nothing if known.covers(report) => {
                        summary.count_known_run(ONLY_BATCH, &batches[ONLY_BATCH].source, report);
                        return ControlFlow::Continue(());
                    }
                    Likeness::Nothing => {}
                }
            }
            if let Some(failure) = summary.count(ONLY_BATCH, run.seed, &outcome) {
                result.add_other(run, &failure);
            }
            ControlFlow::Continue(())
        });
        result.take_counts(summary);
        if result.found.is_none() {
            result.save_others(simulator, &arguments.failure.out.join(OTHER_FAILURES));
        }
        Ok(result)
    }

    fn take_counts(&mut self, mut summary: Summary) {
        summary.mark_known_suspects();
        self.passed = summary.tally.ok;
        self.undecided = summary.tally.cutoffs;
        self.other_failures = summary.tally.failed();
        self.known = Some(summary.tally.known()).filter(|runs| 0 < *runs);
        // A similar run is a variant of the scenario that no command-line argument can select, so omit how to replay it.
        let without_run = |suspect: &Suspect| Suspect { argument: None, seed: None, ..suspect.clone() };
        self.suspects = summary.new_suspects().map(without_run).collect();
        self.findings = summary.findings();
    }

    fn add_other(&mut self, run: NamedRun, failure: &Failure) {
        let id = failure.cause_id();
        if let Some(cause) = self.other_causes.iter_mut().find(|cause| cause.id == id) {
            cause.runs += 1;
        } else {
            let headline = failure.headline();
            self.other_causes.push(OtherCause { id, headline, runs: 1, artifact: None, run });
        }
    }

    fn save_others(&mut self, simulator: &Simulator, out: &Path) {
        for cause in &mut self.other_causes {
            if interrupt::is_interrupted() {
                break;
            }
            let NamedRun { scenario, seed } = &cause.run;
            let request = RunRequest::new(scenario, *seed).recorded_within(RecordingLimit::END_ONLY);
            let Ok((report, recording)) = catch_panic(|| simulator.execute(request)) else { continue };
            match write(out, scenario, &report, &recording) {
                Ok(folder) => cause.artifact = Some(folder),
                Err(error) => {
                    stderr_line!("{BAD}warning:{BAD:#} the failing run could not be saved: {error}")
                }
            }
        }
    }

    /// What the similar runs say about a saved run that now passes.
    pub(super) fn outcome(&self) -> ReplayOutcome {
        if 0 < self.other_failures {
            ReplayOutcome::OtherFailure
        } else if self.passed == 0 {
            ReplayOutcome::Undecided
        } else {
            ReplayOutcome::Fixed
        }
    }

    pub(super) fn findings(&self) -> Findings {
        self.findings.clone()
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
            if let Some(id) = id {
                output.line(format_args!("  Cause:   {id}"))?;
            }
        }
        for Suspect { id, headline, runs, .. } in &self.suspects {
            let runs = counted(*runs, "similar run");
            let headline = printable(headline, LINE_MAX);
            output.line(format_args!("{UNSURE}a suspect{UNSURE:#}, in {runs}: {headline}"))?;
            output.line(format_args!("  Suspect: {id}"))?;
        }
        output.line(self.counts())
    }

    /// The counts as one line, such as `48 of 50 similar runs pass; 2 undecided`.
    fn counts(&self) -> String {
        let rest = [
            (self.undecided, "undecided"),
            (self.known.unwrap_or(0), "with a known cause"),
            (self.other_failures, "with another failure"),
        ];
        let rest =
            rest.iter().filter(|(count, _)| 0 < *count).map(|(count, what)| format!("; {count} {what}"));
        format!("{} of {} pass{}", self.passed, counted(self.tried, "similar run"), String::from_iter(rest))
    }
}
