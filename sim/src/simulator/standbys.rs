//! Finds out whether a node that is silent at the end of a run is meant to be: a run without faults shows that.
//!
//! That run is made once, and only when a node has been silent. If all nodes serve in it, the first run is repeated, and then insists
//! on an answer. So the result of a run is the same whether or not another one has needed this knowledge before.

use super::Simulator;
use super::futile_starts::skipping_futile_starts;
use crate::base::randomness::Randomness;
use crate::base::service::{CalmCluster, Service};
use crate::engine::breakpoint::{self, Handover};
use crate::engine::report::{ReachedExt, RunReport, RunReportExt};
use crate::engine::run::Settings;
use crate::engine::trace::Recording;
use crate::engine::world::Options;
use crate::scenarios::Scenario;

impl Simulator {
    pub(super) fn run_knowing_standbys(
        &self,
        scenario: &Scenario,
        random: &Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording) {
        let run = || {
            skipping_futile_starts(settings, &|settings| (self.run)(scenario, &mut random.clone(), settings))
        };
        let known = &settings.declaration.calm_services;
        if !scenario.read_back || known.of(&scenario.calm_cluster()).is_some() {
            return run();
        }
        let breakpoint = Handover::take();
        breakpoint.put();
        let first = run();
        let doubted = &first.0.reached.internal().attendance.doubted;
        if doubted.is_empty() || first.0.is_interrupted() {
            return first;
        }
        let cluster = scenario.calm_cluster();
        let services = match known.of(&cluster).map_or_else(|| self.calm_services(&cluster), Ok) {
            Ok(services) => services,
            Err(interrupted) => return (*interrupted, Recording::default()),
        };
        let is_demanded = doubted.iter().any(|service| services.contains(service));
        known.note(cluster, services);
        if !is_demanded {
            return first;
        }
        if !breakpoint::was_reached() {
            breakpoint.put();
        }
        run()
    }

    /// The services that every node gives without faults. The error is the report of a run that a signal has ended.
    fn calm_services(&self, (nodes, injected): &CalmCluster) -> Result<Vec<Service>, Box<RunReport>> {
        let scenario = Scenario { injected: injected.clone(), ..self.system.calm_scenario(*nodes) };
        let declaration = self.system.demanding_every_service(&scenario);
        let options = Options { check: false, ..Options::default() };
        let settings = Settings { options, ..Settings::of(&declaration) };
        let (report, _) = (self.run)(&scenario, &mut Randomness::seeded(0), settings);
        if report.is_interrupted() {
            return Err(Box::new(report));
        }
        let attendance = &report.reached.internal().attendance;
        let is_everywhere = |service: &Service| attendance.silent.iter().all(|(_, silent)| silent != service);
        let is_shown = attendance.is_complete && 1 < scenario.cluster.nodes;
        Ok(Service::all().into_iter().filter(|service| is_shown && is_everywhere(service)).collect())
    }
}
