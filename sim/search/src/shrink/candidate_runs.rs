//! Runs a candidate, and the variants of it that the search compares. No run is made twice.

use super::effort::STEPS_PER_START;
use crate::simulator::{RunRequest, Simulator};
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::property::rule::NO_LIVELOCK;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::report::{Cutoff, RunReport};
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::engine::world::Options as WorldOptions;
use seaworthy_engine::scenarios::model::Scenario;
use std::collections::BTreeMap;
use std::sync::Mutex;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

/// If this many seeds give the same run, the scenario is assumed not to depend on randomness.
const EQUAL_RUNS: usize = 3;

/// The reports of all runs so far, by a hash of scenario and seed.
#[derive(Default)]
pub(super) struct KnownRuns(BTreeMap<u64, Box<RunReport>>);

/// The runs that one candidate has needed, and that were not known before its round of trials.
#[derive(Default)]
pub(super) struct NewRuns(Vec<(u64, Box<RunReport>)>);

/// Makes the runs of one candidate.
pub(super) struct CandidateRuns<'a> {
    pub(super) simulator: &'a Simulator,
    pub(super) known: &'a KnownRuns,
    /// The current round's runs. They count as new for every candidate, because thread scheduling decides which
    /// candidate executes them.
    pub(super) recent: &'a Mutex<KnownRuns>,
    pub(super) new: NewRuns,
    /// Whether to record the next run. For a server, that costs less than repeating each run that fails.
    pub(super) records_next: bool,
    pub(super) recorded: Option<(RunReport, Recording)>,
}

impl KnownRuns {
    pub(super) fn add(&mut self, new: NewRuns) {
        for (key, report) in new.0 {
            self.0.insert(key, report);
        }
    }
}

impl NewRuns {
    /// The cost of the runs, in steps.
    pub(super) fn steps(&self) -> u64 {
        self.0.iter().map(|(_, report)| report.steps + STEPS_PER_START).sum()
    }
}

impl CandidateRuns<'_> {
    /// Whether `judge` accepts the run at each of these seeds. If the first [`EQUAL_RUNS`] runs are equal, the others are
    /// skipped: the scenario does not depend on randomness.
    pub(super) fn holds_at_all_seeds(
        &mut self,
        scenario: &Scenario,
        seeds: &[u64],
        max_steps: u64,
        judge: &mut dyn FnMut(&RunReport) -> bool,
    ) -> bool {
        let scenario = ending_at_first_violation(scenario);
        let hash = xxh3_64(scenario.flat_json().as_bytes());
        let mut fingerprints = Vec::new();
        for seed in seeds {
            let is_independent_of_seed = fingerprints.len() == EQUAL_RUNS
                && fingerprints.iter().all(|other| *other == fingerprints[0]);
            if is_independent_of_seed {
                break;
            }
            let key = xxh3_64_with_seed(&seed.to_le_bytes(), hash);
            let report = self.report(key, &scenario, *seed, max_steps);
            fingerprints.push(report.fingerprint);
            if max_steps < report.steps || !judge(report) {
                return false;
            }
        }
        true
    }

    /// The report of a run, which is made only if no earlier one can stand in for it.
    fn report(&mut self, key: u64, scenario: &Scenario, seed: u64, max_steps: u64) -> &RunReport {
        let should_record = std::mem::take(&mut self.records_next);
        let is_long_enough =
            |report: &RunReport| !may_have_run_out_of_steps(report) || max_steps <= report.steps;
        if let Some(report) = self.known.0.get(&key).filter(|report| is_long_enough(report)) {
            return report;
        }
        let shared = self.recent;
        let recent = || shared.lock().expect("nothing panics while it holds the lock");
        let found = recent().0.get(&key).filter(|report| is_long_enough(report)).cloned();
        let report = found.unwrap_or_else(|| {
            // Allow one step more, so that a run which fails in its last step is not cut off.
            let options = WorldOptions { max_steps: max_steps + 1, ..WorldOptions::default() };
            let request = RunRequest::new(scenario, seed).with_options(options);
            let report = if should_record {
                let (report, recording) = self.simulator.execute(request.recorded_in_any_process());
                self.recorded = Some((report.clone(), recording));
                report
            } else {
                self.simulator.execute(request).0
            };
            recent().0.insert(key, Box::new(report.clone()));
            Box::new(report)
        });
        self.new.0.push((key, report));
        &self.new.0.last().expect("it was just added").1
    }
}

/// The scenario without one of its injected bugs.
pub(super) fn without_bug(scenario: &Scenario, bug: &str) -> Scenario {
    let injected = scenario.injected.iter().filter(|other| *other != bug).cloned().collect();
    Scenario { injected, ..scenario.without_bugs() }
}

/// Whether a run goes on after its `duration`, with all faults healed.
pub fn has_last_phase(scenario: &Scenario) -> bool {
    scenario.liveness.check || scenario.has_final_reads()
}

/// The scenario without everything that is scheduled after the violation at `at`.
pub(super) fn ending_after(simulator: &Simulator, scenario: Scenario, at: Time) -> Scenario {
    let whole_millis = at.0 / 1_000_000;
    let duration = Span::millis(whole_millis + 1);
    if has_last_phase(&scenario) || scenario.duration <= duration {
        return scenario;
    }
    let mut shorter = Scenario { duration, ..scenario.clone() };
    shorter.timeline.retain(|event| event.at <= duration);
    shorter.rules.retain(|rule| rule.after.is_none_or(|after| after <= duration));
    shorter.fault_points.retain(|rule| rule.after.is_none_or(|after| after <= duration));
    if simulator.system().validate(&shorter).is_ok() { shorter } else { scenario }
}

/// Returns the scenario without its expected violations, so that its run ends at the first one.
///
/// A run would otherwise go on to the violation that it expects. But a regression test expects none, and must still fail for the
/// reason that was shrunk. The exception is availability without CheckQuorum, which is checked only if its violation is expected.
pub(super) fn ending_at_first_violation(scenario: &Scenario) -> Scenario {
    let mut scenario = scenario.clone();
    let needs_expectation =
        !scenario.cluster.check_quorum && scenario.expects_violation_of(Property::Availability);
    if !needs_expectation {
        scenario.expect.retain(|expectation| !expectation.is_violation());
    }
    scenario
}

/// Whether the run might have gone on with a higher limit on its steps. That includes a run that was reported as a livelock.
fn may_have_run_out_of_steps(report: &RunReport) -> bool {
    matches!(report.cutoff, Some(Cutoff::Steps | Cutoff::Unsupported))
        || report.evidence().rule == Some(NO_LIVELOCK)
}
