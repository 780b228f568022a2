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

/// The keys of a result whose numbers are added up when the shards are merged.
const SUMMED_FIELDS: [&str; 6] =
    ["scenarios", "coverage", "runs_by_scenario", "marks", "fault_points_asked", "fault_points_fired"];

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
        let mut summary = Summary::deserialize(json).map_err(damaged)?;
        let shard = summary.shard.ok_or("it is the result of a sweep without --shard")?;
        let plan = Plan::deserialize(&json["plan"]).map_err(damaged)?;
        restore_runs(&mut summary, json)?;
        summary.checks = Option::deserialize(&json["checks"]).map_err(damaged)?;
        restore_details_of_failures(&mut summary, json)?;
        // Version 0.1.3 stored one reason for all unsupported runs, and counted them under `steps`.
        if plan.version == "0.1.3"
            && let Some(reason) = &summary.reached.unsupported
        {
            let runs = summary.undecided.iter_mut().filter(|run| run.cutoff == Cutoff::Steps);
            runs.for_each(|run| run.set_unsupported(reason));
        }
        // Limit each shard to its part of the range of a `u64`, so that no sum over all shards overflows.
        let total: u128 = SUMMED_FIELDS.into_iter().map(|field| sum_of_numbers(&json[field])).sum();
        if u128::from(u64::MAX / shard.of) < total {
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
            let counts_agree = tally.ok + tally.failed() + tally.cutoffs <= tally.runs
                && tally.runs == figures.fingerprints.len() as u64;
            let fits_plan = tally.runs - EarlierRuns::count(&figures.earlier) <= seeds
                && (batch.is_some() || !figures.earlier.is_empty());
            let numbers_each_failure =
                summary.checks.is_none() || tally.failed() == figures.failed_runs.len() as u64;
            let failed_runs_exist = figures.failed_runs.iter().all(|number| *number < summary.tally.runs);
            if !(counts_agree && fits_plan && numbers_each_failure && failed_runs_exist) {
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
        let matches_plan = (follows_plan || plan.time_limit.is_some())
            && plan.batches.len() <= summary.scenarios.len()
            && summary.coverage.is_some() == plan.coverage;
        let mut known = summary.known_causes.values();
        let known_causes_add_up =
            known.clone().all(|cause| cause.violated.values().all(|runs| *runs <= cause.runs))
                && known.try_fold(0, |sum, cause| cause.runs.checked_add(sum)) == Some(all.known());
        let lists_are_complete = summary.failures.len() as u64 == all.failed()
            && summary.undecided.len() as u64 == all.cutoffs.min(UNDECIDED_KEPT as u64);
        // The virtual time of the whole shard is not read back.
        let total_is_sum = summary.tally == Tally { virtual_time: Duration::ZERO, ..all };
        matches_plan && known_causes_add_up && lists_are_complete && total_is_sum
    }
}

fn damaged(error: impl std::fmt::Display) -> String {
    format!("it is damaged: {error}")
}

/// Adds the exact data about each scenario's runs to a summary that was read from `json`.
fn restore_runs(summary: &mut Summary, json: &Value) -> Result<(), String> {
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
    Ok(())
}

/// Adds the lengths, evidence and explanations of the failures. All are optional, because older versions wrote none.
fn restore_details_of_failures(summary: &mut Summary, json: &Value) -> Result<(), String> {
    let missed = Option::<Vec<(Fingerprint, u64)>>::deserialize(&json["steps_of_missed_expectations"]);
    let missed = missed.map_err(damaged)?.unwrap_or_default();
    summary.steps_of_missed_expectations.extend(missed.into_iter().map(|(run, steps)| (run.0, steps)));
    let stored = Option::<Vec<Evidence>>::deserialize(&json["evidence"]).map_err(damaged)?;
    let mut stored = stored.into_iter().flatten();
    for failure in &mut summary.failures {
        failure.restore_evidence(stored.next());
    }
    for cause in json["causes"].as_array().into_iter().flatten() {
        if let Ok(position) = usize::deserialize(&cause["failures"][0])
            && let Some(smallest) = summary.failures.get(position)
            && let Some(explanation) = cause["explanation"].as_str()
        {
            summary.explanations.insert(smallest.run_key(), explanation.to_owned());
        }
    }
    Ok(())
}

fn sum_of_numbers(json: &Value) -> u128 {
    match json {
        Value::Array(elements) => elements.iter().map(sum_of_numbers).sum(),
        Value::Object(fields) => fields.values().map(sum_of_numbers).sum(),
        other => other.as_u64().unwrap_or(0).into(),
    }
}
