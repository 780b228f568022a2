//! A [`Failure`] with its evidence, as a headline and as JSON.
//!
//! `Failure` is released, and cannot get a field for the evidence. So a sweep keeps the two side by side in a [`WithEvidence`], and
//! [`FailureRecord`] flattens both into the object that scripts read. A `Failure` alone, as a user or an old file has it, gets its
//! evidence from its text. Reading a record gives only the `Failure`, so the journal stores the evidence beside it.

use super::{Failure, FailureCause, Outcome, Source};
use crate::base::property::{Evidence, Property, PropertyRule};
use crate::base::time::Time;
use crate::engine::report::{
    Fingerprint, FoundViolation, WithEvidence, evidence_in_old_miss, evidence_in_old_panic,
    evidence_in_old_text,
};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::path::PathBuf;

impl Failure {
    /// As [`Failure::of`], with the evidence of the outcome.
    pub(crate) fn of_run(source: &Source, seed: u64, outcome: &Outcome) -> Option<WithEvidence<Failure>> {
        Some(Self::of(source.name(), source.argument(), seed, outcome)?.with_evidence(&outcome.evidence()))
    }

    pub(crate) fn with_evidence(&self, evidence: &Evidence) -> WithEvidence<Failure> {
        WithEvidence { value: self.clone(), evidence: Box::new(evidence.clone()) }
    }

    /// See [`Failure::headline`].
    pub(crate) fn headline_from(&self, evidence: &Evidence) -> String {
        match &self.cause {
            FailureCause::Violation(found) => {
                WithEvidence { value: found.clone(), evidence: Box::new(evidence.clone()) }.to_string()
            }
            other => format!("{}: {}", other.name(), other.detail()),
        }
    }
}

impl FailureCause {
    /// For a failure that a user has passed in, or that a release up to 0.1.4 has written.
    pub(super) fn evidence_in_text(&self) -> Evidence {
        match self {
            Self::Violation(found) => evidence_in_old_text(found),
            Self::Expectation(text) => evidence_in_old_miss(text),
            Self::Panic(text) => evidence_in_old_panic(text),
            Self::NotDeterministic(_) => Evidence::default(),
        }
    }
}

/// One flat object, in which `property`, `rule`, `harm`, `at` and `step` are null unless a property was violated.
#[derive(Serialize, Deserialize)]
pub(crate) struct FailureRecord {
    scenario: String,
    argument: String,
    seed: u64,
    cause: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    cause_id: Option<String>,
    property: Option<Property>,
    rule: Option<String>,
    harm: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    place: Option<String>,
    at: Option<Time>,
    step: Option<u64>,
    detail: String,
    fingerprint: Option<Fingerprint>,
    artifact: Option<PathBuf>,
}

impl Serialize for Failure {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let record = FailureRecord::of(&self.with_evidence(&self.cause.evidence_in_text()));
        // Its text may give another id than its evidence.
        FailureRecord { cause_id: None, ..record }.serialize(serializer)
    }
}

impl FailureRecord {
    pub(crate) fn of(WithEvidence { value, evidence }: &WithEvidence<Failure>) -> Self {
        let Failure { scenario, argument, seed, cause, fingerprint, artifact } = value.clone();
        let found = cause.violation();
        Self {
            scenario,
            argument,
            seed,
            cause: cause.name().to_owned(),
            cause_id: value.cause_id(evidence),
            property: found.map(|found| found.property),
            rule: found.map(|found| evidence.rule_name(found.property).to_owned()),
            harm: found.map(|found| PropertyRule::is_harm(found.property, evidence.rule)),
            place: evidence.place.clone(),
            at: found.map(|found| found.at),
            step: found.map(|found| found.step),
            detail: cause.detail().to_owned(),
            fingerprint,
            artifact,
        }
    }

    /// The supervisor reads this as a [`Failure`] and its evidence.
    pub(crate) fn journal_entry(failure: &WithEvidence<Failure>) -> (Self, Box<Evidence>) {
        (Self::of(failure), failure.evidence.clone())
    }
}

impl<'de> Deserialize<'de> for Failure {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let record = FailureRecord::deserialize(deserializer)?;
        let FailureRecord { scenario, argument, seed, detail, fingerprint, artifact, .. } = record;
        let cause = match (record.cause.as_str(), record.property, record.at, record.step) {
            ("violation", Some(property), Some(at), Some(step)) => {
                FailureCause::Violation(FoundViolation { property, at, step, node: None, detail })
            }
            ("expectation", ..) => FailureCause::Expectation(detail),
            ("not_deterministic", ..) => FailureCause::NotDeterministic(detail),
            ("panic", ..) => FailureCause::Panic(detail),
            _ => return Err(serde::de::Error::custom("a failure has no valid cause")),
        };
        Ok(Self { scenario, argument, seed, cause, fingerprint, artifact })
    }
}
