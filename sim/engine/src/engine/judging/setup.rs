//! Builds the checkers that a scenario and a system need.

use super::client_operations::ClientOperations;
use super::late_answers::LateAnswers;
use crate::base::declarations::capabilities::Feature;
use crate::base::declarations::declaration::Declaration;
use crate::base::fault::FaultKind;
use crate::base::property::Property;
use crate::base::time::Span;
use crate::checking::{Checkers, LeaseTiming, Leases, Limits, Patience, ProgressSettings, WorkloadChecker};
use crate::engine::specification::Specification;
use crate::scenarios::model::Scenario;
use seaworthy_core::Application;
use seaworthy_core::config::Config;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::NodeId;

/// The rate of a clock that doesn't drift, in parts per million.
const EXACT_RATE: u64 = 1_000_000;

/// How many of the longest election timeouts an undisturbed cluster gets to elect a leader, and to answer a request.
const TIMEOUTS_PER_ELECTION: u64 = 10;
const TIMEOUTS_PER_ANSWER: u64 = 4;

/// The checkers of the clients' operations.
pub(super) fn operations<A: Application>(
    specification: &Specification<A>,
    scenario: &Scenario,
    declaration: &Declaration,
    is_checked: bool,
) -> ClientOperations<A> {
    let shows = declaration.capabilities.shows;
    let mut checkers = Vec::new();
    if is_checked
        && checks_application(specification, declaration)
        && let Some(make_checker) = &specification.mistakes
    {
        checkers.push(make_checker(scenario, shows));
    }
    if is_checked && declaration.checks(Property::Linearizability) {
        checkers.push((specification.linearizability)(scenario, shows));
    }
    if is_checked && let Some(carrier) = specification.carrier_for(declaration) {
        checkers.push(Box::new(WorkloadChecker::new(
            carrier,
            declaration,
            scenario.time_to_recover(),
            scenario.cluster.servers(),
        )));
    }
    let mut operations =
        ClientOperations::new(checkers, declaration.unchecked.clone(), !specification.properties.is_empty());
    if declaration.server.is_some() {
        let late_answers = LateAnswers::new(specification, specification.carrier_for(declaration));
        operations.late_answers = Some(Box::new(late_answers));
    }
    operations
}

/// Whether the checker of an application's mistakes applies. It follows commands by their sessions, and runs them on the application.
pub(super) fn checks_application<A: Application>(
    specification: &Specification<A>,
    declaration: &Declaration,
) -> bool {
    specification.mistakes.is_some() && !declaration.converges && declaration.has_sessions()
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
    let patience = patience(scenario);
    let checkers = checkers.with_session_checks(scenario.cluster.session_limits());
    let mut checkers = checkers.with_leader_stability_checks(patience.election);
    if scenario.cluster.uses_check_quorum(&declaration.capabilities)
        || scenario.expects_violation_of(Property::Availability)
    {
        checkers = checkers
            .with_availability_checks(patience, scenario.cluster.uses_pre_vote(&declaration.capabilities));
    }
    if declaration.capabilities.shows_raft_state() {
        let reads = declaration.checks(Property::Linearizability).then(|| leases(scenario, declaration));
        checkers = checkers.with_heard_checks(reads, lease_timing(scenario));
    }
    checkers
        .with_progress_checks(progress_settings(scenario, declaration), declaration)
        .for_system(declaration)
}

/// A system that reports no leases may still have them if it rules out the faults that would break them.
fn leases(scenario: &Scenario, declaration: &Declaration) -> Leases {
    if declaration.capabilities.has(Feature::Leases) {
        Leases::Shown
    } else if declaration.supports(FaultKind::ClockJump) && declaration.supports(FaultKind::Pause) {
        Leases::RuledOut
    } else {
        Leases::Hidden(patience(scenario).answer / TIMEOUTS_PER_ANSWER)
    }
}

/// The timing that leases rely on. Returns `None` if the scenario has no leases, or if its clocks jump or drift more
/// than leases tolerate.
fn lease_timing(scenario: &Scenario) -> Option<LeaseTiming> {
    let cluster = &scenario.cluster;
    let drift = u64::from(cluster.lease_drift?.get());
    let mut timing = LeaseTiming {
        heartbeat: cluster.heartbeat_interval,
        election_min: cluster.election_timeout_min,
        election_max: cluster.election_timeout_max,
        rates: [EXACT_RATE; _],
    };
    for clock in &scenario.clocks {
        timing.rates[clock.node as usize - 1] = EXACT_RATE.saturating_add_signed(clock.drift_ppm);
    }
    let rates = &timing.rates[..cluster.servers() as usize];
    let keeps_to_bound = rates.iter().max()? * EXACT_RATE <= rates.iter().min()? * (EXACT_RATE + drift);
    (keeps_to_bound && !scenario.enabled_faults().contains(&FaultKind::ClockJump)).then_some(timing)
}

/// How long a cluster may take to elect a leader and to answer a request if nothing disturbs it. Nodes measure timeouts by
/// their own clocks, so the slowest clock counts.
pub fn patience(scenario: &Scenario) -> Patience {
    let slowest = scenario.clocks.iter().map(|clock| clock.drift_ppm).min().unwrap_or(0).min(0);
    let rate = EXACT_RATE.saturating_add_signed(slowest);
    let timeouts = |count| Span(count * scenario.cluster.election_timeout_max.0 / rate * EXACT_RATE);
    Patience { election: timeouts(TIMEOUTS_PER_ELECTION), answer: timeouts(TIMEOUTS_PER_ANSWER) }
}

/// What the checkers of progress may expect of a system in a scenario.
fn progress_settings(scenario: &Scenario, declaration: &Declaration) -> ProgressSettings {
    let cluster = &scenario.cluster;
    let system = &declaration.capabilities;
    let fastest = scenario.clocks.iter().map(|clock| clock.drift_ppm).max().unwrap_or(0).max(0);
    let by_fastest_clock = |span: Span| Span(span.0 / EXACT_RATE.saturating_add_signed(fastest) * EXACT_RATE);
    let clients = scenario.workload.as_ref().map_or(0, |workload| workload.clients);
    // A client has one operation at a time, but may send it twice, and repeat it.
    const READS_PER_CLIENT: u32 = 4;
    const CLIENTS_ASSUMED_MIN: u32 = 4;
    let pending_reads = READS_PER_CLIENT * clients.max(CLIENTS_ASSUMED_MIN);
    ProgressSettings {
        timeout: Span(patience(scenario).answer.0 / TIMEOUTS_PER_ANSWER),
        shortest_timeout: by_fastest_clock(cluster.election_timeout_min),
        timeout_spread: by_fastest_clock(Span(
            cluster.election_timeout_max.0 - cluster.election_timeout_min.0,
        )),
        pre_vote: cluster.uses_pre_vote(system),
        followers_read: system.has(Feature::FollowerReads) && pending_reads <= cluster.max_pending_reads,
        chunk_bytes: cluster.max_chunk_bytes.into(),
        quorums: declaration.design.quorums,
        clients,
    }
}
