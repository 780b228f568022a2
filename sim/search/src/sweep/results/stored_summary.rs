//! Stores the exact counts of an unfinished sweep, so that it can be resumed. The JSON of a [`Summary`] would not do,
//! because it is a report that rounds some counts and leaves out others.

use super::checks::Checks;
use super::earlier_runs::EarlierRuns;
use crate::protocol_coverage::Coverage;
use crate::scenarios::SystemDescription;
use crate::sweep::{Batch, KnownCause, PlannedBatch, ScenarioFigures, Shard, Summary, Tally, UndecidedRun};
use seaworthy_engine::engine::report::{Fingerprint, RunStatistics};
use seaworthy_engine::scenarios::Unused;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// Everything that counting a run changes in a summary, apart from the [failures](crate::sweep::StoredFailure) and their evidence.
#[derive(Serialize, Deserialize)]
pub struct StoredSummary {
    tally: ExactTally,
    reached: RunStatistics,
    coverage: Option<Coverage>,
    scenarios: Vec<StoredFigures>,
    undecided: Vec<UndecidedRun>,
    /// Only 0.1.7 stores the reasons here, by the argument and the seed of each run.
    #[serde(default, skip_serializing)]
    unsupported_by_run: Vec<((String, u64), String)>,
    known_causes: BTreeMap<String, KnownCause>,
    steps_of_missed_expectations: Vec<(Fingerprint, u64)>,
    expected_violations: BTreeMap<String, u64>,
}

#[derive(Default, Serialize, Deserialize)]
struct StoredFigures {
    /// The scenario's argument, which 0.1.7 did not store. The plan has it too, unless only an earlier version ran the
    /// scenario.
    #[serde(default)]
    argument: String,
    tally: ExactTally,
    fingerprints: Vec<Option<Fingerprint>>,
    failed_runs: Vec<u64>,
    unused: Option<Unused>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    earlier: Vec<EarlierRuns>,
}

/// A tally with its exact virtual time, which the JSON of a [`Tally`] rounds.
#[derive(Default, Serialize, Deserialize)]
struct ExactTally {
    counts: Tally,
    virtual_time: Duration,
}

impl StoredSummary {
    /// Captures a summary. Fails if JSON would lose part of [`RunStatistics`], some of whose fields are not serialized
    /// because they should stay empty in a sum.
    pub fn of(summary: &Summary) -> Result<Self, String> {
        let read_back = serde_json::to_vec(&summary.reached)
            .and_then(|json| serde_json::from_slice::<RunStatistics>(&json));
        let reached = match read_back {
            Ok(reached) if reached == summary.reached => reached,
            _ => return Err("some of its counts cannot be stored, which is a bug in Seaworthy".to_owned()),
        };
        let missed = summary.steps_of_missed_expectations.iter();
        Ok(Self {
            tally: ExactTally::of(&summary.tally),
            reached,
            coverage: summary.coverage.clone(),
            scenarios: summary.scenarios.iter().map(StoredFigures::of).collect(),
            undecided: summary.undecided.clone(),
            unsupported_by_run: Vec::new(),
            known_causes: summary.known_causes.clone(),
            steps_of_missed_expectations: missed.map(|(run, steps)| (Fingerprint(*run), *steps)).collect(),
            expected_violations: summary
                .checks
                .iter()
                .flat_map(|checks| checks.expected_violations.clone())
                .collect(),
        })
    }

    pub fn runs(&self) -> u64 {
        self.tally.counts.runs
    }

    /// Carries the counts over an upgrade: records that `version` made the runs of the `old` plan, and rearranges the
    /// scenarios to match the `new` plan. Returns the new position of each scenario that has runs.
    pub fn carry_over(
        &mut self,
        version: &str,
        (old, new): (&[PlannedBatch], &[PlannedBatch]),
        shard: Option<Shard>,
    ) -> Vec<Option<usize>> {
        for (figures, batch) in self.scenarios.iter_mut().zip(old) {
            figures.argument.clone_from(&batch.argument);
            // `unused` refers to positions in the scenario, which the upgrade may have changed if it is bundled.
            figures.unused = None;
            let runs = figures.tally.counts.runs.saturating_sub(EarlierRuns::count(&figures.earlier));
            if 0 < runs {
                let seeds =
                    EarlierRuns::unused_seeds(&figures.earlier, batch.seeds_in(shard)).truncated(runs);
                figures.earlier.push(EarlierRuns { version: version.to_owned(), runs, seeds });
            }
        }
        let without_runs = |batch: &PlannedBatch| StoredFigures {
            argument: batch.argument.clone(),
            ..StoredFigures::default()
        };
        let stored = std::mem::replace(&mut self.scenarios, new.iter().map(without_runs).collect());
        stored.into_iter().map(|figures| self.place_earlier_runs(figures)).collect()
    }

    /// Puts the figures of an earlier version in the place of the same scenario, or at the end if the new plan lacks it.
    /// Returns their position, or `None` if they have no runs and are dropped.
    fn place_earlier_runs(&mut self, figures: StoredFigures) -> Option<usize> {
        if figures.earlier.is_empty() {
            return None;
        }
        let is_free = |other: &StoredFigures| other.argument == figures.argument && other.earlier.is_empty();
        if let Some(position) = self.scenarios.iter().position(is_free) {
            self.scenarios[position] = figures;
            return Some(position);
        }
        self.scenarios.push(figures);
        Some(self.scenarios.len() - 1)
    }

    pub fn has_earlier_versions(&self) -> bool {
        self.scenarios.iter().any(|figures| !figures.earlier.is_empty())
    }

    /// The batches without the seeds that earlier versions have used.
    pub fn without_used_seeds(&self, batches: &[Batch]) -> Vec<Batch> {
        let rest = |(batch, figures): (&Batch, &StoredFigures)| Batch {
            source: batch.source.clone(),
            seeds: EarlierRuns::unused_seeds(&figures.earlier, batch.seeds.clone()),
        };
        batches.iter().zip(&self.scenarios).map(rest).collect()
    }

    /// Copies the counts into an empty summary of the same batches.
    pub fn restore(self, summary: &mut Summary, system: &SystemDescription) {
        summary.tally = self.tally.into_tally();
        summary.reached = self.reached;
        summary.coverage = self.coverage;
        // Scenarios that only an earlier version ran come after those of the batches.
        for gone in self.scenarios.iter().skip(summary.scenarios.len()) {
            summary.scenarios.push(ScenarioFigures::without_runs(&gone.argument, &gone.argument));
        }
        for (figures, stored) in summary.scenarios.iter_mut().zip(self.scenarios) {
            figures.tally = stored.tally.into_tally();
            figures.fingerprints = stored.fingerprints;
            figures.failed_runs = stored.failed_runs;
            figures.earlier = stored.earlier;
            figures.unused = stored.unused.map(|unused| Unused { roles: system.declaration.roles, ..unused });
            figures.note_unexercised();
        }
        summary.undecided = self.undecided;
        for ((argument, seed), reason) in &self.unsupported_by_run {
            let runs =
                summary.undecided.iter_mut().filter(|run| (&run.argument, &run.seed) == (argument, seed));
            runs.for_each(|run| run.set_unsupported(reason));
        }
        for (id, stored) in self.known_causes {
            // Keep the current reason, because the user may have reworded it.
            let cause = summary.known_causes.entry(id).or_default();
            *cause = KnownCause { reason: std::mem::take(&mut cause.reason), ..stored };
        }
        let missed = self.steps_of_missed_expectations.into_iter();
        summary.steps_of_missed_expectations.extend(missed.map(|(run, steps)| (run.0, steps)));
        if let Some(Checks { expected_violations, .. }) = &mut summary.checks {
            *expected_violations = self.expected_violations;
        }
        summary.hash_in_order();
    }
}

impl StoredFigures {
    fn of(figures: &ScenarioFigures) -> Self {
        Self {
            argument: figures.argument.clone(),
            tally: ExactTally::of(&figures.tally),
            fingerprints: figures.fingerprints.clone(),
            failed_runs: figures.failed_runs.clone(),
            unused: figures.unused.clone(),
            earlier: figures.earlier.clone(),
        }
    }
}

impl ExactTally {
    fn of(tally: &Tally) -> Self {
        Self { counts: tally.clone(), virtual_time: tally.virtual_time }
    }

    fn into_tally(self) -> Tally {
        Tally { virtual_time: self.virtual_time, ..self.counts }
    }
}
