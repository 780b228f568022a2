//! Finds out whether a service that exited with code 0 is meant to exit, by watching it in a run without faults.
//! [`standbys`](super::standbys) does the same for a silent node.

use super::ServerRuns;
use super::second_run::{Interrupted, first_or_second};
use crate::scenarios::fault_free::FaultFreeScenarios;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::control_runs::served_requests::{FaultFreeCluster, ONE_SHOT_TIME};
use seaworthy_engine::base::property::rule;
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::engine::world::Settings;
use seaworthy_engine::scenarios::Scenario;

/// Most such services end within this time, which costs less to simulate.
const USUAL_TIME: Span = Span::seconds(30);

impl ServerRuns<'_> {
    /// Makes a run, and repeats it if it misjudged whether a service was allowed to exit.
    pub(super) fn run_knowing_one_shots(
        &self,
        scenario: &Scenario,
        random: &Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording) {
        let run = || self.run_knowing_standbys(scenario, random, settings);
        if !settings.declaration.has_services() {
            return run();
        }
        first_or_second(run, |first| self.has_misjudged_exit(scenario, settings, first), run)
    }

    /// Whether the run with this `report` should have blamed another service for exiting than it did, or none. The services
    /// in doubt are looked up and cached, so that a second run knows about them.
    fn has_misjudged_exit(
        &self,
        scenario: &Scenario,
        settings: Settings<'_>,
        report: &RunReport,
    ) -> Result<bool, Interrupted> {
        let cache = &settings.declaration.fault_free_ends;
        let mut first_wrong_exit = None;
        for node in &report.reached.server_ending.doubted_ends {
            let key = (scenario.fault_free_cluster(), *node);
            let may_exit = match cache.of(&key) {
                Some(known) => known,
                None => self.is_meant_to_end(&key)?,
            };
            cache.note(key, may_exit);
            if !may_exit {
                first_wrong_exit.get_or_insert(*node);
            }
        }
        let blamed = match &report.violation {
            Some(found) if report.evidence().rule == Some(rule::SERVICES_RUN) => found.node,
            _ => None,
        };
        Ok(first_wrong_exit != blamed)
    }

    fn is_meant_to_end(
        &self,
        ((nodes, injected), node): &(FaultFreeCluster, NodeId),
    ) -> Result<bool, Interrupted> {
        let mut scenario = self.system.fault_free_scenario(*nodes);
        scenario.workload = None;
        scenario.read_back = Some(false);
        scenario.last_updates = Some(false);
        scenario.liveness.check = false;
        scenario.injected = injected.clone();
        for duration in [USUAL_TIME, ONE_SHOT_TIME] {
            scenario.duration = duration;
            let report = self.run_unchecked(&scenario, &self.system.declaration)?;
            // A run that ended early proves nothing, so the service gets the benefit of the doubt.
            if report.virtual_time < duration || report.reached.server_ending.ended_nodes.contains(node) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
