//! Runs with two versions of a server. Only the cluster and the clients differ from those of a state machine.

use super::cluster::choose_cluster;
use super::long_runs::{await_old_version, serve_until_the_end};
use super::parts::ServerRun;
use seaworthy_engine::base::time::Span;
use seaworthy_search::generators::language::script::Script;
use seaworthy_search::generators::upgrades::write_rollout;

pub(super) fn write(script: &mut Script<'_>) {
    let unit = servers_to_upgrade(script);
    write_rollout(script, unit, clients_of_servers);
}

/// Returns the unit of time, which is about that of an election.
fn servers_to_upgrade(script: &mut Script<'_>) -> Span {
    let unit = ServerRun::continuing(script, |run| {
        choose_cluster(run);
        run.election_timeouts(1)
    });
    let system = &script.system.declaration;
    let five = if system.design.cluster_sizes.contains(&5) { 5 } else { 1 };
    let others = [(5, five), (1, 1)].into_iter().filter(|(size, _)| system.supports_voters(*size));
    let sizes = Vec::from_iter(others.chain([(system.voters_near(3), 14)]));
    script.scenario.cluster.nodes = script.draw.of(&sizes);
    script.voters = Vec::from_iter(1..=script.scenario.cluster.nodes);
    unit
}

fn clients_of_servers(script: &mut Script<'_>) {
    ServerRun::continuing(script, |run| {
        serve_until_the_end(run);
        await_old_version(run);
    });
}
