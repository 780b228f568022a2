//! Finds out which of its scenario's faults a failure needs.
//!
//! A run without its later faults is identical up to the first of them. So a bisection finds the earliest fault after
//! which the run fails, and the recording of the whole run can describe that fault. This takes at most
//! [`BISECTIONS_MAX`] runs, plus seven others.

use super::needed_faults::has_passed;
use super::scheduled_faults::{ScheduledFault, is_fault, scheduled_faults};
use crate::explanation::{Candidates, shows_destroying_fault};
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::Purpose;
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_server_run::recording::{NeededFaults, Needs};

/// This is enough for 64 faults. With more, the search is left to `shrink`.
const BISECTIONS_MAX: u32 = 6;

/// The most earlier faults that are left out, one at a time.
const EARLIER_FAULTS_MAX: usize = 2;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Outcome {
    Passes,
    /// The run fails with the same cause.
    Fails,
    /// The run fails in another way, or has no verdict.
    Differs,
}

/// Repeats a failed run with parts of its scenario left out.
struct ControlRuns<'a> {
    simulator: &'a Simulator,
    scenario: &'a Scenario,
    failed: &'a RunReport,
    recording: &'a Recording,
}

/// Whether the scenario has any fault that a control run can leave out.
pub(super) fn has_faults(scenario: &Scenario) -> bool {
    scenario.timeline.iter().any(|event| is_fault(event, scenario))
        || without_random_faults(scenario).is_some()
}

pub(super) fn needs(
    simulator: &Simulator,
    scenario: &Scenario,
    failed: &RunReport,
    recording: &Recording,
) -> Needs {
    let Some(found) = &failed.violation else { return Needs::Unknown };
    if !has_faults(scenario) {
        return Needs::NoFault;
    }
    // A missed expectation would end a control run early.
    let scenario =
        Scenario { expect: Vec::new(), ..scenario.with_waits_resolved(&failed.reached.ended_waits) };
    let runs = ControlRuns { simulator, scenario: &scenario, failed, recording };
    runs.needs(&scheduled_faults(&scenario, recording, found.at)).unwrap_or_default()
}

/// The scenario with only the faults in its timeline, or `None` if it has no others anyway.
fn without_random_faults(scenario: &Scenario) -> Option<Scenario> {
    let whole = Scenario { expect: Vec::new(), ..scenario.clone() };
    let without_random =
        Scenario { timeline: whole.timeline.clone(), ..whole.clone().without_faults(&[Purpose::Load]) };
    (without_random != whole).then_some(without_random)
}

impl ControlRuns<'_> {
    fn needs(&self, faults: &[ScheduledFault]) -> Option<Needs> {
        let only_random_faults = self.with_only(&[]);
        // This is `None` if the scenario has no random faults, so that `only_random_faults` already has no fault at all.
        let fault_free = without_random_faults(&only_random_faults);
        match self.outcome(fault_free.as_ref().unwrap_or(&only_random_faults)) {
            Outcome::Fails => return Some(Needs::NoFault),
            Outcome::Differs => return None,
            // The report already names the fault, so further runs would add nothing.
            Outcome::Passes if shows_destroying_fault(self.failed, self.recording) => return None,
            Outcome::Passes => {}
        }
        let has_random_faults = fault_free.is_some();
        if has_random_faults {
            // Without scheduled faults, this would only repeat the failed run.
            let outcome = if faults.is_empty() { Outcome::Fails } else { self.outcome(&only_random_faults) };
            match outcome {
                Outcome::Fails => return Some(self.random_faults(&only_random_faults)),
                Outcome::Differs => return None,
                Outcome::Passes => {}
            }
        }
        let count = self.fewest_that_fail(faults)?;
        Some(Needs::Faults(self.needed_among(&faults[..count])))
    }

    fn random_faults(&self, failing: &Scenario) -> Needs {
        let has_losses = !Candidates::until(Time(u64::MAX), self.recording).lossy_crashes.is_empty();
        Needs::RandomFaults { lost_writes: has_losses && self.passes_without_losses(failing) }
    }

    /// Bisects for a count such that the run fails with that many of the first faults, but passes with one fewer.
    fn fewest_that_fail(&self, faults: &[ScheduledFault]) -> Option<usize> {
        if !(1..=1 << BISECTIONS_MAX).contains(&faults.len()) {
            return None;
        }
        let mut passing = 0;
        let mut failing = faults.len();
        let mut outcome_of_failing = Outcome::Fails;
        while passing + 1 < failing {
            let count = passing.midpoint(failing);
            match self.outcome(&self.with_only(&faults[..count])) {
                Outcome::Passes => passing = count,
                outcome => {
                    failing = count;
                    outcome_of_failing = outcome;
                }
            }
        }
        (outcome_of_failing == Outcome::Fails).then_some(failing)
    }

    /// Narrows down which of the `faults` matter, given that the run fails with all of them and passes without the
    /// last.
    fn needed_among(&self, faults: &[ScheduledFault]) -> NeededFaults {
        let (last, before) = faults.split_last().expect("the run passes without any");
        let failing = self.with_only(faults);
        // Any fault shifts all later events, which can trigger a race by chance. To rule that out, the last fault must
        // also cause the failure in a different run: alone, or with another seed if it is already alone.
        let seed = self.failed.seed.wrapping_add(u64::from(before.is_empty()));
        let alone = self.with_only(std::slice::from_ref(last));
        let is_confirmed = self.outcome_of(RunRequest::new(&alone, seed)) == Outcome::Fails;

        let candidates = Candidates::until(last.at, self.recording);
        // Unless the last fault suffices, find out whether the run also needs one of the latest disk faults before it.
        let mut earlier = Vec::new();
        if !is_confirmed {
            let disk_faults = before.iter().rev().filter(|fault| candidates.disk_faults.contains(&fault.at));
            for suspect in disk_faults.take(EARLIER_FAULTS_MAX) {
                let without_suspect = self.with_only(faults.iter().filter(|fault| fault.at != suspect.at));
                if self.outcome(&without_suspect) == Outcome::Passes {
                    earlier.push(suspect.at);
                }
            }
        }
        if let Some(stall) = candidates.stall
            && self.passes_without_stalls_from(stall, &failing)
        {
            earlier.push(stall);
        }

        let has_losses = earlier.iter().chain([&last.at]).any(|at| candidates.lossy_crashes.contains(at));
        let lost_writes = has_losses && self.passes_without_losses(&failing);
        NeededFaults { last: last.at, earlier, lost_writes, is_confirmed }
    }

    fn passes_without_stalls_from(&self, time: Time, failing: &Scenario) -> bool {
        let mut calmer = failing.clone();
        let end = time.since_start();
        for rule in &mut calmer.fault_points {
            rule.before = Some(rule.before.map_or(end, |before| before.min(end)));
        }
        self.outcome(&calmer) == Outcome::Passes
    }

    fn passes_without_losses(&self, failing: &Scenario) -> bool {
        let request = RunRequest::new(failing, self.failed.seed);
        self.outcome_of(request.adjusted(|it| it.keeps_unsynced_writes = true)) == Outcome::Passes
    }

    /// The scenario with only these faults in its timeline.
    fn with_only<'f>(&self, faults: impl IntoIterator<Item = &'f ScheduledFault<'f>>) -> Scenario {
        let kept = Vec::from_iter(faults.into_iter().flat_map(|fault| fault.events.iter().copied()));
        self.scenario.with_faults_where(|event| !is_fault(event, self.scenario) || kept.contains(&event))
    }

    fn outcome(&self, scenario: &Scenario) -> Outcome {
        self.outcome_of(RunRequest::new(scenario, self.failed.seed))
    }

    fn outcome_of(&self, request: RunRequest<'_>) -> Outcome {
        match catch_panic(|| self.simulator.execute(request).0) {
            Ok(report) if has_passed(&report) => Outcome::Passes,
            Ok(report) if report.cause() == self.failed.cause() => Outcome::Fails,
            _ => Outcome::Differs,
        }
    }
}
