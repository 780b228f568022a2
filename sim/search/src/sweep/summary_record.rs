//! A [`Summary`] as JSON. It is not derived, because some of its keys are computed.

use super::observed::ObservedRecord;
use super::{Failure, KnownCause, ScenarioFigures, Shard, Speed, Summary, Tally, UndecidedRun};
use crate::base::counted_faults::injected_faults;
use crate::engine::report::{Conclusion, Fingerprint, Gap, Reached};
use crate::protocol_coverage::Coverage;
use serde::{Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Serialize)]
struct SummaryRecord<'a> {
    schema_version: u32,
    verdict: Conclusion,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    verdict_reasons: &'a [Gap],
    planned: u64,
    shard: Option<Shard>,
    interrupted: bool,
    #[serde(flatten)]
    tally: &'a Tally,
    injected_faults: u64,
    #[serde(flatten)]
    reached: &'a Reached,
    distinct_fingerprints: usize,
    fingerprint: Fingerprint,
    #[serde(flatten)]
    speed: Speed,
    #[serde(skip_serializing_if = "Option::is_none")]
    coverage: &'a Option<Coverage>,
    #[serde(flatten)]
    observed: Option<ObservedRecord>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    earlier_versions: BTreeMap<&'a str, u64>,
    scenarios: &'a [ScenarioFigures],
    failures: &'a [Failure],
    undecided: &'a [UndecidedRun],
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    skipped_scenarios: &'a BTreeMap<String, u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    scenarios_beyond_runs: Option<u64>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    stopped_undecided: bool,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    changed_files: &'a BTreeSet<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    known: Option<u64>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    known_causes: &'a BTreeMap<String, KnownCause>,
}

impl Serialize for Summary {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let findings = self.findings();
        let record = SummaryRecord {
            schema_version: self.schema_version,
            verdict: findings.conclusion(),
            verdict_reasons: findings.reasons(),
            planned: self.planned,
            shard: self.shard,
            interrupted: self.interrupted,
            tally: &self.tally,
            injected_faults: injected_faults(&self.tally.faults),
            reached: &self.reached,
            distinct_fingerprints: self.distinct_fingerprints,
            fingerprint: self.fingerprint,
            speed: self.speed,
            coverage: &self.coverage,
            observed: self.observed.as_ref().map(|observed| observed.record()),
            earlier_versions: self.earlier_versions(),
            scenarios: &self.scenarios,
            failures: &self.failures,
            undecided: &self.undecided,
            skipped_scenarios: &self.skipped_scenarios,
            scenarios_beyond_runs: Some(self.scenarios_beyond_runs).filter(|count| 0 < *count),
            stopped_undecided: self.stopped_undecided,
            changed_files: &self.changed_files,
            known: (!self.known_causes.is_empty()).then(|| self.tally.known()),
            known_causes: &self.known_causes,
        };
        record.serialize(serializer)
    }
}
