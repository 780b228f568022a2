//! A [`Failure`] as JSON.

use super::{Failure, FailureCause};
use crate::base::property::Property;
use crate::base::time::Time;
use crate::engine::report::{Fingerprint, FoundViolation};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::path::PathBuf;

/// One flat object, in which `property`, `rule`, `harm`, `at` and `step` are null unless a property was violated.
#[derive(Serialize, Deserialize)]
struct FailureRecord {
    scenario: String,
    argument: String,
    seed: u64,
    cause: String,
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
        let Self { scenario, argument, seed, cause, fingerprint, artifact } = self.clone();
        let found = cause.violation();
        let record = FailureRecord {
            scenario,
            argument,
            seed,
            cause: cause.name().to_owned(),
            property: found.map(|found| found.property),
            rule: found.map(|found| found.rule().to_owned()),
            harm: found.map(FoundViolation::is_harm),
            place: self.place(),
            at: found.map(|found| found.at),
            step: found.map(|found| found.step),
            detail: cause.detail().to_owned(),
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
