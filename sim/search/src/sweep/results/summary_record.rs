//! Serializes a [`Summary`] as JSON. The implementation is not derived, because some of the keys are computed.

use super::observed::ObservedRecord;
use crate::protocol_coverage::Coverage;
use crate::sweep::{Failure, KnownCause, ScenarioFigures, Shard, Speed, Summary, Tally, UndecidedRun};
use seaworthy_engine::base::fault::counted_faults::injected_faults;
use seaworthy_engine::engine::report::{Conclusion, Fingerprint, Gap, RunStatistics};
use serde::{Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Serialize)]
struct SummaryRecord<'a> {
    /// The version of this format.
    schema_version: u32,
    /// `ok`, `unchecked`, `undecided` or `failed`.
    verdict: Conclusion,
    /// Why the verdict is `unchecked` or `undecided`. Each reason has the keys `what` and `remedy`.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    verdict_reasons: &'a [Gap],
    /// The number of runs that you requested.
    planned: u64,
    /// `"K/N"` with `--shard`, or `None`. A shard's object also includes what `merge` needs: `plan`, `checks`,
    /// `runs_by_scenario`, `steps_of_missed_expectations`, the raw coverage data in `features`, and each failure's
    /// `evidence`.
    shard: Option<Shard>,
    /// Whether a signal stopped the sweep.
    interrupted: bool,
    #[serde(flatten)]
    tally: &'a Tally,
    /// The number of faults, without their effects, repairs and settings.
    injected_faults: u64,
    #[serde(flatten)]
    reached: &'a RunStatistics,
    /// The number of distinct runs.
    distinct_fingerprints: usize,
    /// A hash of all runs.
    fingerprint: Fingerprint,
    #[serde(flatten)]
    speed: Speed,
    /// The counts of messages, roles and faults that `--coverage` reports.
    #[serde(skip_serializing_if = "Option::is_none")]
    coverage: &'a Option<Coverage>,
    #[serde(flatten)]
    observed: Option<ObservedRecord>,
    /// If the sweep was resumed after an upgrade, the number of runs that each earlier version made, as in `{"0.1.7":120}`.
    /// The other counts include these runs.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    earlier_versions: BTreeMap<&'a str, u64>,
    /// The counts for each scenario.
    scenarios: &'a [ScenarioFigures],
    /// Every failed run, with the keys of a `failure` object.
    failures: &'a [Failure],
    /// The first few runs that exceeded a limit.
    undecided: &'a [UndecidedRun],
    /// The number of bundled scenarios that were skipped, by reason.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    skipped_scenarios: &'a BTreeMap<String, u64>,
    /// The number of scenarios and generators that never ran, because the sweep reached `--runs` first.
    #[serde(skip_serializing_if = "Option::is_none")]
    scenarios_beyond_runs: Option<u64>,
    /// Whether the sweep stopped because its first 10 runs were all undecided for the same reason.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    stopped_undecided: bool,
    /// The system's files that changed during the sweep, which stopped it.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    changed_files: &'a BTreeSet<String>,
    /// The number of runs that failed with a known cause. They count towards `runs`, but not towards `ok`, `violations` or
    /// the other results.
    #[serde(skip_serializing_if = "Option::is_none")]
    known: Option<u64>,
    /// An entry for each id in your file of known causes.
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
