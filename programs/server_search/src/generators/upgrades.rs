//! Writes runs that upgrade a server from one version to another. Only the cluster and the clients differ from the
//! upgrade of a state machine.

use super::cluster::choose_cluster;
use super::long_runs::{await_old_version, serve_until_the_end};
use super::parts::ScenarioBuilder;
use seaworthy_engine::base::time::Span;
use seaworthy_search::generators::language::script::Script;
use seaworthy_search::generators::upgrades::write_rollout;

/// The relative frequency of the usual cluster size, and of five nodes if the server declares that size. Other sizes
/// have a weight of 1.
const USUAL_SIZE_WEIGHT: u32 = 14;
const DECLARED_FIVE_WEIGHT: u32 = 5;

pub(super) fn write(script: &mut Script<'_>) {
    let unit = servers_to_upgrade(script);
    write_rollout(script, unit, clients_of_servers);
}

/// Chooses the cluster. Returns the rollout's unit of time, which is an election timeout.
fn servers_to_upgrade(script: &mut Script<'_>) -> Span {
    let unit = ScenarioBuilder::continuing(script, |builder| {
        choose_cluster(builder);
        builder.election_timeouts(1)
    });
    let system = &script.system.declaration;
    let weight_of_five = if system.design.cluster_sizes.contains(&5) { DECLARED_FIVE_WEIGHT } else { 1 };
    let others = [(5, weight_of_five), (1, 1)].into_iter().filter(|(size, _)| system.supports_voters(*size));
    let sizes = Vec::from_iter(others.chain([(system.voters_near(3), USUAL_SIZE_WEIGHT)]));
    script.scenario.cluster.nodes = script.draw.of(&sizes);
    script.voters = Vec::from_iter(1..=script.scenario.cluster.nodes);
    unit
}

fn clients_of_servers(script: &mut Script<'_>) {
    ScenarioBuilder::continuing(script, |builder| {
        serve_until_the_end(builder);
        await_old_version(builder);
    });
}
