//! Writes and reads the JSON result of one shard: its summary, plus the extra data that [`merge`](crate::sweep::merge) needs.

use crate::sweep::results::checks::Checks;
use crate::sweep::results::earlier_runs::EarlierRuns;
use crate::sweep::results::summary::UNDECIDED_KEPT;
use crate::sweep::triage::causes::CauseGroup;
use crate::sweep::{Plan, Shard, Summary, Tally};
use seaworthy_engine::base::property::Evidence;
use seaworthy_engine::engine::report::{Cutoff, Fingerprint, check_schema_version};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;
use std::time::Duration;

/// The result of one shard. Its counts, runs and failures agree with each other and with the plan.
#[derive(Debug, Serialize)]
pub struct ShardResult {
    #[serde(flatten)]
    pub summary: Summary,
    causes: Vec<CauseGroup>,
    /// The evidence of each failure, in the same order.
    evidence: Vec<Evidence>,
    pub plan: Plan,
    runs_by_scenario: Vec<Runs>,
    /// The runs that earlier versions made, for each scenario. Empty unless the shard was resumed after an upgrade.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    earlier_runs: Vec<Vec<EarlierRuns>>,
    steps_of_missed_expectations: Vec<(Fingerprint, u64)>,
    #[serde(skip_serializing_if = "Option::is_none")]
    checks: Option<Checks>,
    #[serde(skip_serializing_if = "Option::is_none")]
    features: Option<Box<RawValue>>,
    #[serde(skip)]
    pub shard: Shard,
}

/// The exact data about one scenario's runs, which a summary's JSON rounds or leaves out.
#[derive(Debug, Serialize, Deserialize)]
struct Runs {
    virtual_time: Duration,
    fingerprints: Vec<Option<Fingerprint>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    failed_runs: Vec<u64>,
}

impl ShardResult {
    /// The result of running `shard` of `plan`.
    pub fn new(plan: Plan, shard: Shard, summary: Summary) -> Self {
        let runs = summary.scenarios.iter().map(|figures| Runs {
            virtual_time: figures.tally.virtual_time,
            fingerprints: figures.fingerprints.clone(),
            failed_runs: figures.failed_runs.clone(),
        });
        let missed =
            summary.steps_of_missed_expectations.iter().map(|(run, steps)| (Fingerprint(*run), *steps));
        let earlier_runs = summary.scenarios.iter().map(|figures| figures.earlier.clone());
        Self {
            runs_by_scenario: runs.collect(),
            earlier_runs: if summary.runs_of_earlier_versions() == 0 {
                Vec::new()
            } else {
                earlier_runs.collect()
            },
            steps_of_missed_expectations: missed.collect(),
            causes: summary.causes(),
            evidence: summary.failures.iter().map(|failure| failure.evidence().clone()).collect(),
            checks: summary.checks.clone(),
            features: summary.observed.as_ref().map(|observed| observed.stored()),
            summary,
            plan,
            shard,
        }
    }

    /// Parses a shard's result from JSON. Its key `features` is left to the caller, who knows what was [observed](crate::sweep::Observed).
    ///
    /// # Errors
    /// Fails if the JSON isn't a shard's result, or is inconsistent. The message refers to the file as "it", so name
    /// the file first.
    pub fn read(json: &Value) -> Result<Self, String> {
        let version = json["schema_version"].as_u64().ok_or("it is damaged: it has no schema_version")?;
        check_schema_version(version).map_err(|reason| format!("its {reason}"))?;
        let damaged = |error: serde_json::Error| format!("it is damaged: {error}");
        let mut summary = Summary::deserialize(json).map_err(damaged)?;
        let shard = summary.shard.ok_or("it is the result of a sweep without --shard")?;
        let plan = Plan::deserialize(&json["plan"]).map_err(damaged)?;
        let runs = Vec::<Runs>::deserialize(&json["runs_by_scenario"]).map_err(damaged)?;
        for (figures, runs) in summary.scenarios.iter_mut().zip(runs) {
            figures.tally.virtual_time = runs.virtual_time;
            figures.fingerprints = runs.fingerprints;
            figures.failed_runs = runs.failed_runs;
        }
        let earlier_runs =
            Option::<Vec<Vec<EarlierRuns>>>::deserialize(&json["earlier_runs"]).map_err(damaged)?;
        for (figures, earlier) in summary.scenarios.iter_mut().zip(earlier_runs.unwrap_or_default()) {
            if figures.tally.runs < EarlierRuns::count(&earlier) {
                return Err("it is damaged: its counts do not add up".into());
            }
            figures.earlier = earlier;
        }
        // Older versions write none of these.
        summary.checks = Option::deserialize(&json["checks"]).map_err(damaged)?;
        let missed = Option::<Vec<(Fingerprint, u64)>>::deserialize(&json["steps_of_missed_expectations"]);
        let missed = missed.map_err(damaged)?.unwrap_or_default();
        summary.steps_of_missed_expectations.extend(missed.into_iter().map(|(run, steps)| (run.0, steps)));
        let stored = Option::<Vec<Evidence>>::deserialize(&json["evidence"]).map_err(damaged)?;
        let mut stored = stored.into_iter().flatten();
        summary.failures.iter_mut().for_each(|failure| failure.restore_evidence(stored.next()));
        let explained = json["causes"].as_array().into_iter().flatten().filter_map(|cause| {
            let smallest = summary.failures.get(usize::deserialize(&cause["failures"][0]).ok()?)?;
            Some((smallest.run_key(), cause["explanation"].as_str()?.to_owned()))
        });
        summary.explanations.extend(explained);
        // Version 0.1.3 stored one reason for all unsupported runs, and counted them under `steps`.
        if let Some(reason) = summary.reached.unsupported.as_ref().filter(|_| plan.version == "0.1.3") {
            let runs = summary.undecided.iter_mut().filter(|run| run.cutoff == Cutoff::Steps);
            runs.for_each(|run| run.set_unsupported(reason));
        }
        // With this limit, no sum over all shards overflows.
        let counts = [
            "scenarios",
            "coverage",
            "runs_by_scenario",
            "marks",
            "fault_points_asked",
            "fault_points_fired",
        ]
        .map(|field| sum_of_numbers(&json[field]));
        if u128::from(u64::MAX / shard.of) < counts.iter().sum() {
            return Err("it is damaged: its counts are too large".into());
        }
        let stated = summary.fingerprint;
        summary.hash_in_order();
        if summary.fingerprint != stated {
            return Err("it is damaged: its fingerprint does not match its runs".into());
        }
        let result = Self::new(plan, shard, summary);
        if result.adds_up() { Ok(result) } else { Err("it is damaged: its counts do not add up".into()) }
    }

    /// Whether the shard's counts agree with each other and with its plan.
    fn adds_up(&self) -> bool {
        let Self { summary, plan, shard, .. } = self;
        let mut all = Tally::default();
        let mut planned = 0_u64;
        for (position, figures) in summary.scenarios.iter().enumerate() {
            let batch = plan.batches.get(position);
            let tally = &figures.tally;
            let seeds = batch.map_or(0, |batch| batch.seeds_of(*shard).len());
            let is_inconsistent = tally.runs < tally.ok + tally.failed() + tally.cutoffs
                || tally.runs != figures.fingerprints.len() as u64
                || seeds < tally.runs - EarlierRuns::count(&figures.earlier)
                || (batch.is_none() && figures.earlier.is_empty())
                || (summary.checks.is_some() && tally.failed() != figures.failed_runs.len() as u64)
                || figures.failed_runs.iter().any(|number| summary.tally.runs <= *number);
            if is_inconsistent {
                return false;
            }
            all.add(tally);
            planned = planned.saturating_add(seeds);
        }
        let may_have_stopped =
            summary.interrupted || !summary.changed_files.is_empty() || 0 < all.failed() + all.cutoffs;
        // An earlier version may have had another plan.
        let has_plan = summary.planned == planned || 0 < summary.runs_of_earlier_versions();
        let follows_plan = has_plan && (all.runs == summary.planned || may_have_stopped);
        let mut known = summary.known_causes.values();
        (follows_plan || plan.time_limit.is_some())
            && plan.batches.len() <= summary.scenarios.len()
            && summary.coverage.is_some() == plan.coverage
            && known.clone().all(|cause| cause.violated.values().all(|runs| *runs <= cause.runs))
            && known.try_fold(0, |sum, cause| cause.runs.checked_add(sum)) == Some(all.known())
            && summary.failures.len() as u64 == all.failed()
            && summary.undecided.len() as u64 == all.cutoffs.min(UNDECIDED_KEPT as u64)
            && summary.tally == Tally { virtual_time: Duration::ZERO, ..all }
    }
}

fn sum_of_numbers(json: &Value) -> u128 {
    match json {
        Value::Array(elements) => elements.iter().map(sum_of_numbers).sum(),
        Value::Object(fields) => fields.values().map(sum_of_numbers).sum(),
        other => other.as_u64().unwrap_or(0).into(),
    }
}
