//! Builds the scenario without faults that shows whether a server works, and which of its nodes answer clients.

use seaworthy_engine::base::control_runs::served_requests::{FaultFreeServices, Service};
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Distribution, Workload};
use seaworthy_search::scenarios::SystemDescription;

/// How long a cluster may need for its first answer.
const TIME_LIMIT: Span = Span::seconds(60);

#[easy_ext::ext(FaultFreeScenarios)]
pub(crate) impl SystemDescription {
    /// A scenario for a cluster of about this many `nodes`. One client sends requests for a few election timeouts, and
    /// then each node gets each kind of request.
    fn fault_free_scenario(&self, nodes: u64) -> Scenario {
        let declaration = &self.declaration;
        let think_time = Distribution::Constant(Span::millis(50));
        let mut scenario = Scenario {
            duration: Span::seconds(1),
            read_back: Some(declaration.has_clients),
            last_updates: Some(declaration.has_clients),
            workload: declaration.has_clients.then_some(Workload {
                clients: 1,
                think_time,
                ..Workload::default()
            }),
            ..Scenario::named("first-run", "The system works without faults.")
        };
        scenario.cluster.nodes = declaration.voters_near(nodes);
        declaration.design.scale(&mut scenario);
        scenario.change_time_to_recover(|time| time.max(TIME_LIMIT));
        self.adapt(scenario.clone(), 0).unwrap_or(scenario)
    }

    /// The declaration with which a run of `scenario` insists that every node serves every kind of request.
    fn demanding_every_service(&self, scenario: &Scenario) -> Declaration {
        let fault_free_services = FaultFreeServices::default();
        fault_free_services.note(scenario.fault_free_cluster(), Service::all());
        Declaration { fault_free_services, ..self.declaration.clone() }
    }
}
