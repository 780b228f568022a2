//! Finds out whether a node that is silent at the end of a run is meant to be, like a standby. A run without faults
//! shows that.
//!
//! That run is made once, and only when a node has been silent. If all nodes serve in it, the first run is repeated,
//! and this time insists on an answer. So a run has the same result whether or not an earlier one has already looked
//! this up.

use super::ServerRuns;
use super::second_run::{Interrupted, first_or_second};
use super::skipped_starts::with_skipped_starts;
use crate::scenarios::fault_free::FaultFreeScenarios;
use seaworthy_engine::base::control_runs::served_requests::{FaultFreeCluster, Service};
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::engine::world::{Options, Settings};
use seaworthy_engine::scenarios::Scenario;

impl ServerRuns<'_> {
    /// Runs a scenario. If its verdict depends on whether a silent node is a standby, finds that out, and repeats the
    /// run if the node should have answered.
    pub(super) fn run_knowing_standbys(
        &self,
        scenario: &Scenario,
        random: &Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording) {
        let run =
            || with_skipped_starts(settings, &|settings| self.simulator.run_once(scenario, random, settings));
        let known = &settings.declaration.fault_free_services;
        if !scenario.has_final_reads() || known.of(&scenario.fault_free_cluster()).is_some() {
            return run();
        }
        let is_answer_demanded = |first: &RunReport| {
            let doubted = &first.reached.server_ending.final_answers.doubted;
            let cluster = scenario.fault_free_cluster();
            if doubted.is_empty() {
                return Ok(false);
            }
            let services = known.of(&cluster).map_or_else(|| self.fault_free_services(&cluster), Ok)?;
            let is_demanded = doubted.iter().any(|service| services.contains(service));
            known.note(cluster, services);
            Ok(is_demanded)
        };
        first_or_second(run, is_answer_demanded, run)
    }

    /// Makes a run without checks, only to see what the system does.
    pub(super) fn run_unchecked(
        &self,
        scenario: &Scenario,
        declaration: &Declaration,
    ) -> Result<RunReport, Interrupted> {
        let options = Options { check: false, ..Options::default() };
        let settings = Settings { options, ..Settings::of(declaration) };
        let (report, _) = self.simulator.run_once(scenario, &Randomness::seeded(0), settings);
        if report.is_interrupted() { Err(Box::new(report)) } else { Ok(report) }
    }

    /// The kinds of requests that every node answers in a run without faults.
    fn fault_free_services(&self, (nodes, injected): &FaultFreeCluster) -> Result<Vec<Service>, Interrupted> {
        let scenario = Scenario { injected: injected.clone(), ..self.system.fault_free_scenario(*nodes) };
        let report = self.run_unchecked(&scenario, &self.system.demanding_every_service(&scenario))?;
        let final_answers = &report.reached.server_ending.final_answers;
        let is_everywhere =
            |service: &Service| final_answers.silent.iter().all(|(_, silent)| silent != service);
        let is_shown = final_answers.is_complete && 1 < scenario.cluster.nodes;
        Ok(Service::all().into_iter().filter(|service| is_shown && is_everywhere(service)).collect())
    }
}
