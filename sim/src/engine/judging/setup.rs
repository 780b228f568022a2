//! Builds the checkers that a scenario and a system need.

use super::client_operations::ClientOperations;
use super::grading;
use crate::base::capabilities::Feature;
use crate::base::declaration::Declaration;
use crate::base::property::Property;
use crate::checking::{Checkers, Limits};
use crate::engine::specification::Specification;
use crate::scenario::model::Scenario;
use seaworthy_core::Application;
use seaworthy_core::config::Config;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::NodeId;

/// The checkers of the clients' operations.
pub(super) fn operations<A: Application>(
    specification: &Specification<A>,
    scenario: &Scenario,
    declaration: &Declaration,
    is_checked: bool,
) -> ClientOperations<A> {
    let is_linearizable = declaration.checks(Property::Linearizability);
    let linearizability = is_linearizable.then_some(&specification.linearizability);
    // It follows commands by their sessions, and runs them on the application.
    let mistakes =
        specification.mistakes.iter().filter(|_| !declaration.converges && declaration.has_sessions());
    let makers = mistakes.chain(linearizability).filter(|_| is_checked);
    let checkers = makers.map(|make| make(scenario, declaration.capabilities.shows)).collect();
    ClientOperations::new(checkers, declaration.unchecked.clone(), !specification.properties.is_empty())
}

/// The checkers of the nodes.
pub(super) fn checkers(
    scenario: &Scenario,
    declaration: &Declaration,
    config: &Config,
    founders: &Membership,
) -> Checkers {
    let nodes: Vec<NodeId> = (1..=scenario.cluster.servers()).map(NodeId::new).collect();
    let checkers = Checkers::new(&nodes, founders, Limits::of(config));
    let patience = grading::patience(scenario);
    let checkers = checkers.with_session_checks(scenario.cluster.session_limits());
    let mut checkers = checkers.with_leader_stability_checks(patience.election);
    if scenario.cluster.check_quorum && declaration.capabilities.has(Feature::CheckQuorum)
        || scenario.expects_violation_of(Property::Availability)
    {
        checkers = checkers.with_availability_checks(patience);
    }
    let settings = grading::progress_settings(scenario, declaration);
    checkers
        .with_progress_checks(settings)
        .with_request_checks(declaration, settings.timeout)
        .for_system(declaration)
}
