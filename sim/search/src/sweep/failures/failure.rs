//! Represents a failed run of a sweep, and builds the command that repeats it.

use crate::sweep::{Outcome, Source, difference};
use seaworthy_engine::base::property::Evidence;
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::engine::report::{Fingerprint, FoundViolation, Missed, Verdict, evidence_of_panic};
use std::path::PathBuf;

/// A failed run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// Name of the scenario.
    pub scenario: String,
    /// The argument that selects the scenario on the command line.
    pub argument: String,
    /// The seed.
    pub seed: u64,
    /// Why the run failed.
    pub cause: FailureCause,
    /// The run's fingerprint; `None` if the run did not end.
    pub fingerprint: Option<Fingerprint>,
    /// The artifact of the run; `None` if none was written.
    pub artifact: Option<PathBuf>,
}

/// Why a run failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FailureCause {
    /// A property was violated.
    Violation(FoundViolation),
    /// An expectation of the scenario was missed.
    Expectation(Missed),
    /// Two runs of the same seed differed. The text describes the difference.
    NotDeterministic(String),
    /// The simulator or the core panicked. The text is the panic message.
    Panic { text: String, evidence: Box<Evidence> },
}

impl FailureCause {
    /// The kind of cause, as result files spell it.
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Self::Violation(_) => "violation",
            Self::Expectation(_) => "expectation",
            Self::NotDeterministic(_) => "not_deterministic",
            Self::Panic { .. } => "panic",
        }
    }

    /// What happened, as reports print it.
    pub fn detail(&self) -> String {
        match self {
            Self::Violation(found) => found.text(),
            Self::Expectation(Missed { text, .. })
            | Self::NotDeterministic(text)
            | Self::Panic { text, .. } => text.clone(),
        }
    }

    pub fn violation(&self) -> Option<&FoundViolation> {
        if let Self::Violation(found) = self { Some(found) } else { None }
    }
}

impl Failure {
    /// The name of the violated property, or else the kind of cause.
    pub fn short_name(&self) -> String {
        self.cause
            .violation()
            .map_or_else(|| self.cause.name().to_owned(), |found| found.property.to_string())
    }

    /// The cause in one sentence: `election_safety at 3.39s (step 1247): n1@3 and n2@3 both lead`.
    pub fn headline(&self) -> String {
        match &self.cause {
            FailureCause::Violation(found) => found.to_string(),
            other => format!("{}: {}", other.name(), other.detail()),
        }
    }

    /// Whether the scenario was piped in, so that its argument cannot select it again.
    pub fn is_of_standard_input(&self) -> bool {
        self.argument.split('#').next() == Some("-")
    }

    /// The structured facts behind the failure.
    pub fn evidence(&self) -> &Evidence {
        match &self.cause {
            FailureCause::Violation(FoundViolation { evidence, .. })
            | FailureCause::Expectation(Missed { evidence, .. })
            | FailureCause::Panic { evidence, .. } => evidence,
            FailureCause::NotDeterministic(_) => Evidence::NONE,
        }
    }

    /// The failure in a run's outcome, or `None` if the run did not fail.
    pub fn of_run(source: &Source, seed: u64, outcome: &Outcome) -> Option<Self> {
        Self::of(source.name(), source.argument(), seed, outcome)
    }

    /// The command that repeats the run.
    pub fn replay_command(&self) -> String {
        match (&self.artifact, &self.cause) {
            (Some(artifact), _) => {
                format!("{} replay {}", program(), path_argument(artifact))
            }
            (None, FailureCause::NotDeterministic(_)) => verify_command(&self.argument, self.seed),
            (None, _) => replay_command(&self.argument, self.seed),
        }
    }

    /// Like [`of_run`](Self::of_run), given the scenario's name and argument.
    pub fn of(scenario: &str, argument: &str, seed: u64, outcome: &Outcome) -> Option<Self> {
        let cause = match outcome {
            Outcome::Panicked(panic) => {
                FailureCause::Panic { text: panic.to_string(), evidence: Box::new(evidence_of_panic(panic)) }
            }
            Outcome::Differed { first, second } => FailureCause::NotDeterministic(difference(first, second)),
            Outcome::Finished(report) => match report.verdict {
                Verdict::Ok | Verdict::Cutoff => return None,
                Verdict::Violation => FailureCause::Violation(
                    report.violation.clone().expect("the verdict rests on a violation"),
                ),
                Verdict::Expectation => FailureCause::Expectation(
                    report.missed.clone().expect("the verdict rests on an expectation"),
                ),
            },
        };
        let fingerprint = match outcome {
            Outcome::Finished(report) => Some(Fingerprint(report.fingerprint)),
            Outcome::Panicked(_) | Outcome::Differed { .. } => None,
        };
        let scenario = scenario.to_owned();
        let argument = argument.to_owned();
        Some(Self { scenario, argument, seed, cause, fingerprint, artifact: None })
    }
}

/// The command that repeats a run that was not saved.
pub fn replay_command(argument: &str, seed: u64) -> String {
    format!("{} replay {} --seed {seed}", program(), path_argument(argument))
}

/// The command that runs a seed twice and compares the runs.
pub fn verify_command(argument: &str, seed: u64) -> String {
    format!("{} run {} --seed {seed} --verify-determinism", program(), path_argument(argument))
}
