//! The settings of a scenario whose defaults depend on the server that runs it.
//!
//! They are filled in before a scenario runs, so every file that Seaworthy saves for a server states them.

use super::model::{Action, Scenario};
use crate::base::declarations::declaration::Declaration;
use crate::base::fault::host_fault::HostFault;
use std::borrow::Cow;

impl Declaration {
    /// Gives a handwritten scenario the final checks and the machine of a generated one, unless it states otherwise.
    pub fn with_defaults<'a>(&self, scenario: &'a Scenario) -> Cow<'a, Scenario> {
        if self.server.is_none() {
            return Cow::Borrowed(scenario);
        }
        let mut scenario = scenario.clone();
        let must_recover = scenario.liveness.check;
        if scenario.read_back.is_none() {
            let reads_back = has_operations(&scenario) && self.allows_final_reads(must_recover);
            scenario.read_back = Some(reads_back);
            if reads_back && !must_recover {
                expect_before_healing(&mut scenario);
            }
        }
        scenario.last_updates = scenario.last_updates.or(Some(scenario.has_final_reads() && must_recover));
        if scenario.has_suite_and_shared_start() {
            scenario.thorough_suite.get_or_insert(true);
        }
        for fault in self.usual_host_faults() {
            if !scenario.host_faults.contains(&fault) {
                scenario.host_faults.push(fault);
            }
        }
        scenario.host_faults.retain(|fault| !scenario.without_host_faults.contains(fault));
        Cow::Owned(scenario)
    }

    /// Disables each of these settings that `scenario` does not enable itself, so that no default changes its runs.
    pub fn rule_out_defaults(&self, scenario: &mut Scenario) {
        if self.server.is_none() {
            return;
        }
        scenario.read_back.get_or_insert(false);
        scenario.last_updates.get_or_insert(false);
        if scenario.has_suite_and_shared_start() {
            scenario.thorough_suite.get_or_insert(false);
        }
        for fault in self.usual_host_faults() {
            if !scenario.host_faults.contains(&fault) && !scenario.without_host_faults.contains(&fault) {
                scenario.without_host_faults.push(fault);
            }
        }
    }
}

impl Scenario {
    /// Removes a host fault in such a way that no default brings it back.
    #[doc(hidden)]
    pub fn disable_host_fault(&mut self, fault: HostFault) {
        self.host_faults.retain(|other| *other != fault);
        if fault.is_on_by_default() && !self.without_host_faults.contains(&fault) {
            self.without_host_faults.push(fault);
        }
    }
}

fn has_operations(scenario: &Scenario) -> bool {
    scenario.workload.is_some()
        || scenario.timeline.iter().any(|event| matches!(event.action, Action::Invoke { .. }))
}

/// Without a liveness phase, the expectations for the end of the run describe the state in which the faults leave the cluster.
/// The final reads heal those faults, so these expectations must be checked before.
fn expect_before_healing(scenario: &mut Scenario) {
    for expectation in scenario.expect.iter_mut().filter(|expectation| !expectation.is_violation()) {
        expectation.at.get_or_insert(scenario.duration);
    }
}
