//! The result of one shard as JSON: its summary, and what [`merge`](super::merge) needs besides.

use super::causes::CauseGroup;
use super::checks::Checks;
use super::features::SweepFeatures;
use super::summary::UNDECIDED_KEPT;
use super::{Plan, Shard, Summary, Tally};
use crate::base::property::Evidence;
use crate::engine::report::{Cutoff, Fingerprint, ReachedExt, check_schema_version};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::time::Duration;

/// The result of one shard. Its counts, runs and failures agree with each other and with the plan.
#[derive(Debug, Serialize)]
pub struct ShardResult {
    #[serde(flatten)]
    pub(crate) summary: Summary,
    causes: Vec<CauseGroup>,
    /// For each failure.
    evidence: Vec<Evidence>,
    pub(crate) plan: Plan,
    runs_by_scenario: Vec<Runs>,
    steps_of_missed_expectations: Vec<(Fingerprint, u64)>,
    #[serde(skip_serializing_if = "Option::is_none")]
    checks: Option<Checks>,
    #[serde(skip_serializing_if = "Option::is_none")]
    features: Option<SweepFeatures>,
    #[serde(skip)]
    pub(crate) shard: Shard,
}

/// What the JSON of a summary rounds or leaves out.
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
        Self {
            runs_by_scenario: runs.collect(),
            steps_of_missed_expectations: missed.collect(),
            causes: summary.causes(),
            evidence: summary
                .failures
                .iter()
                .map(|failure| summary.evidence_of(failure).into_owned())
                .collect(),
            checks: summary.checks.clone(),
            features: summary.features.clone(),
            summary,
            plan,
            shard,
        }
    }

    /// Parses a shard's result from JSON.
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
            (figures.tally.virtual_time, figures.fingerprints) = (runs.virtual_time, runs.fingerprints);
            figures.failed_runs = runs.failed_runs;
        }
        // Older versions write none of these.
        summary.features = Option::deserialize(&json["features"]).map_err(damaged)?;
        summary.checks = Option::deserialize(&json["checks"]).map_err(damaged)?;
        let missed = Option::<Vec<(Fingerprint, u64)>>::deserialize(&json["steps_of_missed_expectations"]);
        let missed = missed.map_err(damaged)?.unwrap_or_default();
        summary.steps_of_missed_expectations.extend(missed.into_iter().map(|(run, steps)| (run.0, steps)));
        let stored = Option::<Vec<Evidence>>::deserialize(&json["evidence"]).map_err(damaged)?;
        summary
            .evidence
            .extend(summary.failures.iter().map(|failure| failure.run_key()).zip(stored.unwrap_or_default()));
        let explained = json["causes"].as_array().into_iter().flatten().filter_map(|cause| {
            let smallest = summary.failures.get(usize::deserialize(&cause["failures"][0]).ok()?)?;
            Some((smallest.run_key(), cause["explanation"].as_str()?.to_owned()))
        });
        summary.explanations.extend(explained);
        for (position, run) in summary.undecided.iter().enumerate() {
            // That version has one text for all runs, and counts them under `steps`.
            let shared = summary
                .reached
                .internal()
                .unsupported
                .as_deref()
                .filter(|_| plan.version == "0.1.3" && run.cutoff == Cutoff::Steps);
            if let Some(text) = json["undecided"][position]["unsupported"].as_str().or(shared) {
                summary.unsupported_by_run.insert((run.argument.clone(), run.seed), text.to_owned());
            }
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

    fn adds_up(&self) -> bool {
        let Self { summary, plan, shard, .. } = self;
        let (mut all, mut planned) = (Tally::default(), 0_u64);
        for (figures, batch) in summary.scenarios.iter().zip(&plan.batches) {
            let (tally, seeds) = (&figures.tally, batch.seeds_of(*shard).len());
            if tally.runs < tally.ok + tally.failed() + tally.cutoffs
                || tally.runs != figures.fingerprints.len() as u64
                || seeds < tally.runs
                || summary.checks.is_some() && tally.failed() != figures.failed_runs.len() as u64
                || figures.failed_runs.iter().any(|number| summary.tally.runs <= *number)
            {
                return false;
            }
            all.add(tally);
            planned = planned.saturating_add(seeds);
        }
        let may_have_stopped = summary.interrupted || 0 < all.failed() + all.cutoffs;
        let follows_plan = summary.planned == planned && (all.runs == planned || may_have_stopped);
        let mut known = summary.known_causes.values();
        (follows_plan || plan.time_limit.is_some())
            && summary.scenarios.len() == plan.batches.len()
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
