//! Serializes a [`Failure`] as JSON. The evidence is stored separately, so whoever reads a failure must then call
//! [`Failure::restore_evidence`].

use crate::sweep::{Failure, FailureCause};
use seaworthy_engine::base::property::{Evidence, Property};
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::{Fingerprint, FoundViolation, Missed, evidence_in_old_panic};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::path::PathBuf;

impl Failure {
    /// The entry that a worker process writes to its journal, for its supervisor to read.
    pub fn journal_entry(&self) -> (Self, Evidence) {
        (self.clone(), self.evidence().clone())
    }

    /// Completes a failure that was read from a file. `stored` is `None` if a release up to 0.1.4 wrote the file.
    pub fn restore_evidence(&mut self, stored: Option<Evidence>) {
        match &mut self.cause {
            FailureCause::Violation(found) => found.restore_evidence(stored),
            FailureCause::Expectation(missed) => missed.restore_evidence(stored),
            FailureCause::Panic { text, evidence } => {
                **evidence = stored.unwrap_or_else(|| evidence_in_old_panic(text));
            }
            FailureCause::NotDeterministic(_) => {}
        }
    }
}

/// One flat object, in which `property`, `rule`, `harm`, `at` and `step` are null unless a property was violated.
#[derive(Serialize, Deserialize)]
struct FailureRecord {
    /// The scenario's name.
    scenario: String,
    /// Selects the scenario on the command line: `seaworthy run ARGUMENT --seed SEED` repeats the run.
    argument: String,
    /// The seed.
    seed: u64,
    /// `violation`, `expectation`, `panic` or `not_deterministic`.
    cause: String,
    /// The id of the cause.
    #[serde(skip_serializing_if = "Option::is_none")]
    cause_id: Option<String>,
    /// The violated property, or `None`.
    property: Option<Property>,
    /// The broken rule, or `None`.
    rule: Option<String>,
    /// Whether the violation is a harm, or `None` without a violation.
    harm: Option<bool>,
    /// The file and line of a panic: the innermost call outside the standard library and helpers such as `assert` or
    /// `Panicf`. For chained exceptions, the original one counts. It comes from a Rust panic, from the stack in a process's
    /// `error`, or from the stderr of a process that exited, in the format of Python, Node.js, Go, Java, Rust or C's
    /// `assert`.
    #[serde(skip_serializing_if = "Option::is_none")]
    place: Option<String>,
    /// The time of the violation, or `None`.
    at: Option<Time>,
    /// The step of the violation, or `None`.
    step: Option<u64>,
    /// A description of what happened.
    detail: String,
    /// The run's hash, or `None`.
    fingerprint: Option<Fingerprint>,
    /// The folder in which the run was saved, or `None`.
    artifact: Option<PathBuf>,
}

impl Serialize for Failure {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { scenario, argument, seed, cause, fingerprint, artifact } = self.clone();
        let found = cause.violation();
        let record = FailureRecord {
            scenario,
            argument,
            seed,
            cause: cause.name().to_owned(),
            cause_id: self.cause_id(),
            property: found.map(|found| found.property),
            rule: found.map(|found| found.rule().to_owned()),
            harm: found.map(FoundViolation::is_harm),
            place: self.evidence().place.clone(),
            at: found.map(|found| found.at),
            step: found.map(|found| found.step),
            detail: cause.detail(),
            fingerprint,
            artifact,
        };
        record.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Failure {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let record = FailureRecord::deserialize(deserializer)?;
        let FailureRecord { scenario, argument, seed, detail, fingerprint, artifact, .. } = record;
        let evidence = Box::default();
        let cause = match (record.cause.as_str(), record.property, record.at, record.step) {
            ("violation", Some(property), Some(at), Some(step)) => {
                FailureCause::Violation(FoundViolation { property, at, step, node: None, detail, evidence })
            }
            ("expectation", ..) => FailureCause::Expectation(Missed { text: detail, evidence }),
            ("not_deterministic", ..) => FailureCause::NotDeterministic(detail),
            ("panic", ..) => FailureCause::Panic { text: detail, evidence },
            _ => return Err(serde::de::Error::custom("a failure has no valid cause")),
        };
        Ok(Self { scenario, argument, seed, cause, fingerprint, artifact })
    }
}
