//! The counts of an unfinished sweep, in a form that loses nothing. The JSON of a [`Summary`] is a report, which rounds some counts
//! and leaves out others.

use super::checks::Checks;
use super::{KnownCause, ScenarioFigures, Summary, Tally, UndecidedRun};
use crate::engine::report::{Fingerprint, Reached};
use crate::scenarios::{SystemDescription, Unused};
use crate::search::protocol_coverage::Coverage;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// Everything that counting a run changes in a summary, apart from the [failures](super::StoredFailure) and their evidence.
#[derive(Serialize, Deserialize)]
pub(crate) struct StoredSummary {
    tally: ExactTally,
    reached: Reached,
    coverage: Option<Coverage>,
    scenarios: Vec<StoredFigures>,
    undecided: Vec<UndecidedRun>,
    unsupported_by_run: Vec<((String, u64), String)>,
    known_causes: BTreeMap<String, KnownCause>,
    steps_of_missed_expectations: Vec<(Fingerprint, u64)>,
    expected_violations: BTreeMap<String, u64>,
    branches: Option<u64>,
}

#[derive(Serialize, Deserialize)]
struct StoredFigures {
    tally: ExactTally,
    fingerprints: Vec<Option<Fingerprint>>,
    failed_runs: Vec<u64>,
    unused: Option<Unused>,
}

#[derive(Serialize, Deserialize)]
struct ExactTally {
    counts: Tally,
    virtual_time: Duration,
}

impl StoredSummary {
    /// Fails if JSON would lose a part of [`Reached`]. The engine skips some of its fields, which are meant to stay empty in a sum.
    pub(crate) fn of(summary: &Summary) -> Result<Self, String> {
        let reached = serde_json::to_vec(&summary.reached).and_then(|json| serde_json::from_slice(&json));
        let reached = reached.ok().filter(|reached| *reached == summary.reached);
        let missed = summary.steps_of_missed_expectations.iter();
        Ok(Self {
            tally: ExactTally::of(&summary.tally),
            reached: reached.ok_or("some of its counts cannot be stored, which is a bug in Seaworthy")?,
            coverage: summary.coverage.clone(),
            scenarios: summary.scenarios.iter().map(StoredFigures::of).collect(),
            undecided: summary.undecided.clone(),
            unsupported_by_run: summary.unsupported_by_run.clone().into_iter().collect(),
            known_causes: summary.known_causes.clone(),
            steps_of_missed_expectations: missed.map(|(run, steps)| (Fingerprint(*run), *steps)).collect(),
            expected_violations: summary
                .checks
                .iter()
                .flat_map(|checks| checks.expected_violations.clone())
                .collect(),
            branches: summary.branches,
        })
    }

    pub(crate) fn runs(&self) -> u64 {
        self.tally.counts.runs
    }

    /// Puts the counts into the empty summary of the same batches.
    pub(crate) fn restore(self, summary: &mut Summary, system: &SystemDescription) {
        summary.tally = self.tally.into_tally();
        summary.reached = self.reached;
        summary.coverage = self.coverage;
        for (figures, stored) in summary.scenarios.iter_mut().zip(self.scenarios) {
            figures.tally = stored.tally.into_tally();
            figures.fingerprints = stored.fingerprints;
            figures.failed_runs = stored.failed_runs;
            figures.unused = stored.unused.map(|unused| Unused { roles: system.declaration.roles, ..unused });
        }
        summary.undecided = self.undecided;
        summary.unsupported_by_run.extend(self.unsupported_by_run);
        for (id, stored) in self.known_causes {
            // The user may have reworded the reason.
            let cause = summary.known_causes.entry(id).or_default();
            *cause = KnownCause { reason: std::mem::take(&mut cause.reason), ..stored };
        }
        let missed = self.steps_of_missed_expectations.into_iter();
        summary.steps_of_missed_expectations.extend(missed.map(|(run, steps)| (run.0, steps)));
        if let Some(Checks { expected_violations, .. }) = &mut summary.checks {
            *expected_violations = self.expected_violations;
        }
        summary.branches = self.branches;
        summary.hash_in_order();
    }
}

impl StoredFigures {
    fn of(figures: &ScenarioFigures) -> Self {
        Self {
            tally: ExactTally::of(&figures.tally),
            fingerprints: figures.fingerprints.clone(),
            failed_runs: figures.failed_runs.clone(),
            unused: figures.unused.clone(),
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
