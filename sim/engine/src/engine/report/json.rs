//! The JSON form of a run's result, and the versioning of that format.

use super::{
    Cutoff, FoundViolation, MessageCounts, Missed, OperationCounts, RunReport, Verdict, evidence_in,
};
use crate::base::collections::shared_sort::tree_of;
use crate::base::property::Evidence;
use serde::ser::SerializeStruct;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

/// The version of the JSON output format. It increases whenever a field is removed or changes its meaning. Saved
/// failures and shard results from earlier versions can still be read.
pub const SCHEMA_VERSION: u32 = 1;

/// The simulator's version. A seed is only guaranteed to reproduce its run with the same version.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The JSON form of a run's result.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunRecord<V = Verdict> {
    /// The version of this format.
    pub schema_version: u32,
    /// The system under test, such as `raft-rs 0.7`.
    #[serde(default = "own_system")]
    pub system: String,
    /// The scenario's name.
    pub scenario: String,
    /// The seed.
    pub seed: u64,
    /// How the run ended: `ok`, `violation`, `expectation` (one was missed) or `cutoff` (the run is undecided). For `run`
    /// and `replay`, a run that passed can have the command's verdict instead: `unchecked`, `undecided` or `failed`.
    pub verdict: V,
    /// The violation, or `None`. It appears even if the scenario expected it, and the verdict is `ok`. In JSON it includes
    /// `node`, and the keys `property`, `at`, `step`, `rule`, `harm`, `detail` and `place` of a `failure` object.
    pub violation: Option<FoundViolation>,
    /// A description of the expectation that was missed, or `None`.
    pub missed: Option<Missed>,
    /// The limit that the run exceeded, or `None`.
    pub cutoff: Option<Cutoff>,
    /// A hash of all the run's events.
    pub fingerprint: Fingerprint,
    /// The number of checked steps.
    pub steps: u64,
    /// Virtual time, in seconds.
    pub virtual_seconds: f64,
    /// The real time that the run took, which only the `run` command reports. It is the only value that can differ between
    /// identical runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wall_seconds: Option<f64>,
    /// The messages between nodes.
    pub messages: MessageCounts,
    /// The clients' operations.
    pub operations: OperationCounts,
    /// The number of elections that a node won.
    pub elections: u64,
    /// How often each kind of fault happened. This includes the effects of faults (`lost_writes`, `torn_write`, `lost_name`,
    /// `rename_before_data`, `zero_tail` and `refused_disk`), repairs (`heal` and `restart`), and settings (`clock_drift`,
    /// and host faults such as `real_machine` and `time_wait`).
    #[serde(deserialize_with = "crate::base::fault::fault_counts::read_faults")]
    pub faults: BTreeMap<String, u64>,
}

impl RunRecord {
    /// Creates the record for `report`. To include the real time that the run took, pass it as `wall`.
    pub fn new(report: &RunReport, wall: Option<Duration>) -> Self {
        Self::with_verdict(report, wall, report.verdict)
    }
}

impl<V> RunRecord<V> {
    /// Like [`new`](RunRecord::new), for output whose verdict says more than how the run ended.
    pub fn with_verdict(report: &RunReport, wall: Option<Duration>, verdict: V) -> Self {
        Self {
            schema_version: SCHEMA_VERSION,
            system: report.system.clone(),
            scenario: report.scenario.clone(),
            seed: report.seed,
            verdict,
            violation: report.violation.clone(),
            missed: report.missed.clone(),
            cutoff: report.cutoff,
            fingerprint: Fingerprint(report.fingerprint),
            steps: report.steps,
            virtual_seconds: Duration::from(report.virtual_time).as_secs_f64(),
            wall_seconds: wall.map(|wall| wall.as_secs_f64()),
            messages: report.messages,
            operations: report.operations,
            elections: report.elections,
            faults: tree_of(report.faults.iter().map(|(name, count)| ((*name).to_owned(), *count))),
        }
    }

    /// The evidence for the run's failure.
    pub fn evidence(&self) -> &Evidence {
        evidence_in(self.violation.as_ref(), self.missed.as_ref())
    }
}

impl Serialize for FoundViolation {
    /// Serializes the fields, along with the results of `rule` and `is_harm`, and the location of a panic.
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let place = &self.evidence.place;
        let field_count = if place.is_some() { 8 } else { 7 };
        let mut object = serializer.serialize_struct("FoundViolation", field_count)?;
        object.serialize_field("property", &self.property)?;
        object.serialize_field("at", &self.at)?;
        object.serialize_field("step", &self.step)?;
        object.serialize_field("node", &self.node)?;
        object.serialize_field("detail", &self.text())?;
        object.serialize_field("rule", self.rule())?;
        object.serialize_field("harm", &self.is_harm())?;
        if let Some(place) = place {
            object.serialize_field("place", &place)?;
        }
        object.end()
    }
}

/// The system to assume for a file that names none.
fn own_system() -> String {
    "seaworthy-core".to_owned()
}

/// Accepts the `schema_version` of a stored file unless it is newer than this program.
pub fn check_schema_version(found: u64) -> Result<(), String> {
    check_against(found, SCHEMA_VERSION.into())
}

fn check_against(found: u64, newest: u64) -> Result<(), String> {
    match found {
        0 => Err("schema_version is 0, which no version writes".to_owned()),
        _ if found <= newest => Ok(()),
        _ => Err(format!(
            "schema_version is {found}, but seaworthy {VERSION} reads at most {newest}: use a newer version"
        )),
    }
}

/// A run's fingerprint: 16 hexadecimal digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Fingerprint(pub u64);

impl fmt::Display for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

impl std::str::FromStr for Fingerprint {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let is_valid = text.len() == 16 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
        let number = if is_valid { u64::from_str_radix(text, 16).ok() } else { None };
        number.map(Self).ok_or_else(|| format!("a fingerprint has 16 hexadecimal digits, unlike {text:?}"))
    }
}

impl Serialize for Fingerprint {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Fingerprint {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_schema_version_up_to_the_newest_is_read() {
        let read: Vec<u64> = (0..6).filter(|found| check_against(*found, 3).is_ok()).collect();
        assert_eq!(read, [1, 2, 3]);
        assert!(check_against(4, 3).unwrap_err().ends_with("reads at most 3: use a newer version"));
    }
}
