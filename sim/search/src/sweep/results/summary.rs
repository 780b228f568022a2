//! Accumulates the summary of a sweep: counts per scenario and in total, and the failures in the order of their seeds.

use super::checks::Checks;
use super::earlier_runs::EarlierRuns;
use super::handwritten::{Handwritten, Runs};
use super::observed::Observed;
use crate::output::explanation::Brief;
use crate::protocol_coverage::Coverage;
use crate::simulator::cpu_part::CpuSeconds;
use crate::sweep::{Batch, Failure, KnownCause, Outcome, Shard, Speed, replay_command, runs};
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::fault::counted_faults::injected_faults;
use seaworthy_engine::engine::report::{
    Cutoff, Fingerprint, Gap, MessageCounts, OperationCounts, RunReport, RunStatistics, SCHEMA_VERSION,
    Verdict,
};
use seaworthy_engine::engine::trace;
use seaworthy_engine::scenarios::Unused;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// The results of a sweep, which serialize to one JSON object. Everything except [`Summary::speed`] is determined by the batches.
// A field that changes with each run also belongs in `StoredSummary`, or a resumed sweep loses it.
#[derive(Clone, Debug, Deserialize)]
pub struct Summary {
    /// [`SCHEMA_VERSION`].
    pub schema_version: u32,
    /// Number of requested runs. Fewer are made if the sweep is interrupted or stops early.
    pub planned: u64,
    /// The shard that was run, such as `"2/3"`; `None` if the sweep is not divided.
    pub shard: Option<Shard>,
    /// Whether the sweep was interrupted.
    pub interrupted: bool,
    /// The counts over all scenarios.
    #[serde(flatten)]
    pub tally: Tally,
    /// The counts of marks and fault points over all scenarios.
    #[serde(flatten)]
    pub reached: RunStatistics,
    /// Number of different runs.
    pub distinct_fingerprints: usize,
    /// A hash of all the runs' fingerprints, in order. Sweeps of the same seeds produce the same hash on any machine,
    /// with any number of threads and in any build profile.
    pub fingerprint: Fingerprint,
    /// Real time and speed.
    #[serde(flatten)]
    pub speed: Speed,
    /// What the runs covered; `None` unless it was requested.
    pub coverage: Option<Coverage>,
    /// The counts of each scenario, in the order of the batches. Scenarios that only an earlier version of the sweep had come last.
    pub scenarios: Vec<ScenarioFigures>,
    /// The failures, in the order of batches and seeds.
    pub failures: Vec<Failure>,
    /// The first ten undecided runs, in the same order.
    pub undecided: Vec<UndecidedRun>,
    /// How many bundled scenarios were skipped because they need a different design, keyed by the declaration that differs.
    #[serde(default)]
    pub skipped_scenarios: BTreeMap<String, u64>,
    /// The number of scenarios and generators for which `--runs` left no run.
    #[serde(default)]
    pub scenarios_beyond_runs: u64,
    /// Whether `--max-failures` stopped the sweep.
    #[serde(skip)]
    pub reached_max_failures: bool,
    /// Whether the sweep stopped early because all its runs were undecided for the same reason.
    #[serde(default)]
    pub(crate) stopped_undecided: bool,
    /// The system's files whose change has stopped the sweep. All counted runs ended before it.
    #[serde(default)]
    pub changed_files: BTreeSet<String>,
    #[serde(default)]
    pub known_causes: BTreeMap<String, KnownCause>,
    /// The steps of the runs that missed an expectation, by their fingerprints.
    #[serde(skip)]
    pub(crate) steps_of_missed_expectations: BTreeMap<u64, u64>,
    /// The explanation of the smallest run of each cause, by its argument and seed.
    #[serde(skip)]
    pub(crate) explanations: BTreeMap<(String, u64), String>,
    /// A short explanation of each saved suspect, by its id.
    #[serde(skip)]
    pub(crate) briefs_of_suspects: BTreeMap<String, Brief>,
    /// The CPU time depends on the machine. Scripts rely on `speed` being the only such part of the JSON.
    #[serde(skip)]
    pub cpu_seconds: CpuSeconds,
    /// `None` if no system is declared, or a release up to 0.1.3 made the shards.
    #[serde(skip)]
    pub checks: Option<Checks>,
    /// `None` unless the command line sweeps a system file.
    #[serde(skip)]
    pub observed: Option<Arc<dyn Observed>>,
    /// Whether a new suspect makes the sweep fail, instead of leaving it undecided.
    #[serde(skip)]
    pub fail_on_suspects: bool,
    /// The distinct fingerprints so far.
    #[serde(skip)]
    fingerprints: BTreeSet<u64>,
    /// The hasher behind `fingerprint`.
    #[serde(skip)]
    hasher: trace::fingerprint_hasher::FingerprintHasher,
}

/// How many undecided runs are listed.
pub(crate) const UNDECIDED_KEPT: usize = 10;

/// A run that exceeded a limit, so that its verdict is unknown.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UndecidedRun {
    /// Name of the scenario.
    pub scenario: String,
    /// The argument that selects the scenario on the command line.
    pub argument: String,
    /// The seed.
    pub seed: u64,
    /// The limit that was exceeded.
    pub cutoff: Cutoff,
    /// What the system needed, if the limit is `unsupported`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unsupported: Option<String>,
}

/// Counts over several runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// Finished runs.
    pub runs: u64,
    /// Runs in which all properties and expectations held.
    pub ok: u64,
    /// Runs with a violation.
    pub violations: u64,
    /// Runs that missed an expectation.
    pub expectations: u64,
    /// Runs that exceeded a limit and are undecided.
    pub cutoffs: u64,
    /// Runs in which the simulator or the core panicked.
    pub panics: u64,
    /// Runs that differed when they were repeated.
    pub not_deterministic: u64,
    /// Checked steps.
    pub steps: u64,
    /// Virtual time; in JSON a rounded number of seconds, which is not read back.
    #[serde(rename = "virtual_seconds", serialize_with = "seconds", skip_deserializing)]
    pub virtual_time: Duration,
    /// Messages between nodes, by outcome.
    pub messages: MessageCounts,
    /// Operations of clients, by outcome.
    pub operations: OperationCounts,
    /// Elections won.
    pub elections: u64,
    /// How often each kind of fault happened.
    #[serde(deserialize_with = "seaworthy_engine::base::fault::fault_counts::counts_by_name")]
    pub faults: BTreeMap<&'static str, u64>,
    /// Each kind of fault that was enabled but never happened, and the number of runs in which it was enabled.
    #[serde(deserialize_with = "seaworthy_engine::base::fault::fault_counts::counts_by_name")]
    pub never_fired: BTreeMap<&'static str, u64>,
}

/// The counts of one scenario.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ScenarioFigures {
    /// Name of the scenario.
    pub scenario: String,
    /// The argument that selects the scenario on the command line.
    pub argument: String,
    /// The counts.
    #[serde(flatten)]
    pub tally: Tally,
    /// Each run's fingerprint, in the order of the seeds, or `None` for a run without a verdict.
    #[serde(skip)]
    pub(crate) fingerprints: Vec<Option<Fingerprint>>,
    /// For each failed run, in the same order, the number of runs of all scenarios that were counted before it.
    #[serde(skip)]
    pub failed_runs: Vec<u64>,
    /// The parts of the scenario that no run has used, or `None` before the first run.
    #[serde(skip)]
    pub(crate) unused: Option<Unused>,
    /// The scenario, if the user wrote it. This is `None` in a shard's result.
    #[serde(skip)]
    pub(crate) handwritten: Option<Handwritten>,
    /// The parts of a scenario that you wrote which never happened, each with the keys `what` and `remedy`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) unexercised: Vec<Gap>,
    /// The runs that earlier versions made before the sweep was resumed.
    #[serde(skip)]
    pub(crate) earlier: Vec<EarlierRuns>,
}

impl ScenarioFigures {
    pub(crate) fn without_runs(scenario: &str, argument: &str) -> Self {
        Self {
            scenario: scenario.to_owned(),
            argument: argument.to_owned(),
            tally: Tally::default(),
            fingerprints: Vec::new(),
            failed_runs: Vec::new(),
            unused: None,
            handwritten: None,
            unexercised: Vec::new(),
            earlier: Vec::new(),
        }
    }

    /// Recomputes `unexercised`. Call this whenever `unused` or the tally has changed.
    pub(crate) fn note_unexercised(&mut self) {
        if let (Some(scenario), Some(unused)) = (&self.handwritten, &self.unused) {
            let runs = Runs {
                count: self.tally.runs,
                have_fault: 0 < injected_faults(&self.tally.faults),
                are_all_known: self.tally.known() == self.tally.runs,
            };
            self.unexercised = scenario.unexercised(unused, runs);
        }
    }
}

impl Summary {
    /// An empty summary of `batches`.
    pub fn of(batches: &[Batch]) -> Self {
        let scenarios = batches.iter().map(|Batch { source, .. }| ScenarioFigures {
            handwritten: Handwritten::of(source),
            ..ScenarioFigures::without_runs(source.name(), source.argument())
        });
        let hasher = trace::fingerprint_hasher::FingerprintHasher::default();
        Self {
            schema_version: SCHEMA_VERSION,
            planned: runs(batches),
            shard: None,
            interrupted: false,
            tally: Tally::default(),
            reached: RunStatistics::default(),
            distinct_fingerprints: 0,
            fingerprint: Fingerprint(hasher.value()),
            speed: Speed::default(),
            cpu_seconds: CpuSeconds::new(),
            scenarios: scenarios.collect(),
            coverage: None,
            failures: Vec::new(),
            undecided: Vec::new(),
            skipped_scenarios: BTreeMap::new(),
            scenarios_beyond_runs: 0,
            reached_max_failures: false,
            stopped_undecided: false,
            changed_files: BTreeSet::new(),
            known_causes: BTreeMap::new(),
            explanations: BTreeMap::new(),
            briefs_of_suspects: BTreeMap::new(),
            steps_of_missed_expectations: BTreeMap::new(),
            checks: None,
            observed: None,
            fail_on_suspects: false,
            fingerprints: BTreeSet::new(),
            hasher,
        }
    }

    /// Counts an outcome from the batch at `position`. If the run failed, this returns the failure, and you should save
    /// the run and then add the failure to [`Summary::failures`].
    pub fn count(&mut self, position: usize, seed: u64, outcome: &Outcome) -> Option<Failure> {
        let argument = self.scenarios[position].argument.clone();
        self.count_run(position, (&argument, seed), outcome);
        Failure::of(&self.scenarios[position].scenario, &argument, seed, outcome)
    }

    /// Like [`count_run`](Self::count_run), for a run that has a report.
    pub fn count_report(&mut self, position: usize, argument: &str, report: &RunReport) {
        self.count_run(position, (argument, report.seed), &Outcome::Finished(report.clone()));
    }

    /// Like [`count`](Self::count), for a caller that needs no failure.
    pub fn count_run(&mut self, position: usize, (argument, seed): (&str, u64), outcome: &Outcome) {
        let figures = &mut self.scenarios[position];
        let tally = Tally::of(outcome);
        if 0 < tally.failed() {
            figures.failed_runs.push(self.tally.runs);
        }
        figures.tally.add(&tally);
        self.tally.add(&tally);
        let report = if let Outcome::Finished(report) = outcome { Some(report) } else { None };
        if let Some(report) = report {
            self.list_if_undecided(position, argument, seed, report);
        }
        if let Some(report) = report.filter(|report| report.verdict == Verdict::Expectation) {
            self.steps_of_missed_expectations.insert(report.fingerprint, report.steps);
        }
        let fingerprint = report.map(|report| Fingerprint(report.fingerprint));
        self.scenarios[position].fingerprints.push(fingerprint);
        self.hash(fingerprint);
        if let Some(report) = report {
            self.count_reached(position, argument, report);
        }
    }

    /// Adds a run that has just been counted to the first undecided runs, if it is one of them.
    fn list_if_undecided(&mut self, position: usize, argument: &str, seed: u64, report: &RunReport) {
        let Some(cutoff) = report.cutoff else { return };
        // Insert it after the undecided runs of this and earlier batches, so that the list stays in the order of the
        // batches even if they take turns.
        let up_to_this_run: u64 =
            self.scenarios[..=position].iter().map(|figures| figures.tally.cutoffs).sum();
        let place = self.undecided.len().min(up_to_this_run as usize - 1);
        let run = UndecidedRun {
            scenario: self.scenarios[position].scenario.clone(),
            argument: argument.to_owned(),
            seed,
            cutoff,
            unsupported: if place < UNDECIDED_KEPT { Self::unsupported_text(report) } else { None },
        };
        self.undecided.insert(place, run);
        self.undecided.truncate(UNDECIDED_KEPT);
    }

    /// Recounts a failed run of the batch at `position` as another kind of failure. Its other counts stay the same.
    pub(crate) fn change_verdict(&mut self, position: usize, old: &Outcome, new: &Outcome) {
        let [old, new] = [old, new].map(Tally::of);
        for tally in [&mut self.tally, &mut self.scenarios[position].tally] {
            tally.violations = tally.violations + new.violations - old.violations;
            tally.expectations = tally.expectations + new.expectations - old.expectations;
            tally.panics = tally.panics + new.panics - old.panics;
            tally.not_deterministic = tally.not_deterministic + new.not_deterministic - old.not_deterministic;
        }
    }

    /// Sets the real time of the sweep, and calculates its speed.
    pub fn set_wall_time(&mut self, wall: Duration) {
        self.speed = Speed::of(wall, self.tally.steps, self.tally.virtual_time);
    }

    /// Recomputes the fingerprint scenario by scenario, for runs that were counted in another order.
    pub fn hash_in_order(&mut self) {
        self.hasher = Default::default();
        self.fingerprint = Fingerprint(self.hasher.value());
        let scenarios = std::mem::take(&mut self.scenarios);
        scenarios.iter().flat_map(|figures| &figures.fingerprints).for_each(|run| self.hash(*run));
        self.scenarios = scenarios;
    }

    fn hash(&mut self, run: Option<Fingerprint>) {
        // Hash a separator for every run, so that a run without a fingerprint changes the hash too.
        self.hasher.word(0);
        if let Some(Fingerprint(fingerprint)) = run {
            self.fingerprints.insert(fingerprint);
            self.distinct_fingerprints = self.fingerprints.len();
            self.hasher.word(fingerprint);
        }
        self.fingerprint = Fingerprint(self.hasher.value());
    }

    /// Adds what the runs have shown, and notes whether the list of log lines is incomplete.
    pub fn set_observed(&mut self, observed: Option<Arc<dyn Observed>>) {
        let is_sample = observed.as_ref().is_some_and(|observed| observed.is_sample());
        self.reached.dropped_lines.is_sample = is_sample;
        self.observed = observed;
    }
}

impl Tally {
    /// Number of failed runs.
    pub fn failed(&self) -> u64 {
        self.violations + self.expectations + self.panics + self.not_deterministic
    }

    fn of(outcome: &Outcome) -> Self {
        let one = Self { runs: 1, ..Self::default() };
        match outcome {
            Outcome::Differed { .. } => Self { not_deterministic: 1, ..one },
            Outcome::Panicked(_) => Self { panics: 1, ..one },
            Outcome::Finished(report) => Self {
                ok: (report.verdict == Verdict::Ok).into(),
                violations: (report.verdict == Verdict::Violation).into(),
                expectations: (report.verdict == Verdict::Expectation).into(),
                cutoffs: (report.verdict == Verdict::Cutoff).into(),
                steps: report.steps,
                virtual_time: report.virtual_time.into(),
                messages: report.messages,
                operations: report.operations,
                elections: report.elections,
                faults: report.faults.clone(),
                // This lists all enabled faults. `add` drops those that have happened.
                never_fired: tree_of(report.enabled_faults.iter().map(|kind| (kind.name(), 1))),
                ..one
            },
        }
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.runs += other.runs;
        self.ok += other.ok;
        self.violations += other.violations;
        self.expectations += other.expectations;
        self.cutoffs += other.cutoffs;
        self.panics += other.panics;
        self.not_deterministic += other.not_deterministic;
        self.steps += other.steps;
        self.virtual_time += other.virtual_time;
        self.messages.sent += other.messages.sent;
        self.messages.delivered += other.messages.delivered;
        self.messages.dropped += other.messages.dropped;
        self.messages.duplicated += other.messages.duplicated;
        self.operations.ok += other.operations.ok;
        self.operations.fail += other.operations.fail;
        self.operations.info += other.operations.info;
        self.elections += other.elections;
        for (name, count) in &other.faults {
            *self.faults.entry(name).or_default() += count;
        }
        for (name, runs) in &other.never_fired {
            if !self.faults.contains_key(name) {
                *self.never_fired.entry(name).or_default() += runs;
            }
        }
        self.never_fired.retain(|name, _| !self.faults.contains_key(name));
    }
}

impl UndecidedRun {
    /// The limit that ended the run, in words.
    pub fn reason(&self) -> &str {
        self.unsupported.as_deref().unwrap_or(self.cutoff.words())
    }

    /// Marks the run as unsupported. Older files count such a run under `steps`, and store its reason elsewhere.
    pub(crate) fn set_unsupported(&mut self, reason: &str) {
        self.cutoff = Cutoff::Unsupported;
        self.unsupported = Some(reason.to_owned());
    }

    /// The command that repeats the run.
    pub fn replay_command(&self) -> String {
        replay_command(&self.argument, self.seed)
    }
}

fn seconds<S: serde::Serializer>(time: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_f64(time.as_secs_f64())
}
