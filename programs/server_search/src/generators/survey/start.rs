//! Builds the scenario of a start, from which the runs of a survey and of a sweep continue.

use crate::generators::parts::load::STARTED_CLIENTS;
use crate::generators::parts::{START_TIMEOUTS, ScenarioBuilder};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Operations, SharedStart};
use seaworthy_engine::scenarios::random_operations::RandomOperations;
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_search::generators::language::schedule::Schedule;
use seaworthy_shared_types::TestKind;

/// The time at which the start is over, including its setup and any idle time.
pub(crate) fn ready_time(builder: &ScenarioBuilder<'_>) -> Span {
    let start = &builder.survey.start;
    start.suite.as_ref().map_or(builder.election_timeouts(START_TIMEOUTS) + start.delay, |suite| suite.end)
        + start.age
}

/// The start alone, without faults or checks. A few clients read from each node once per stage, which also starts their
/// programs.
pub(crate) fn start_until(builder: &ScenarioBuilder<'_>, until: Span) -> Scenario {
    let mut load = Schedule::new(&builder.system.declaration);
    let nodes = builder.scenario.cluster.nodes;
    let first_commands = builder.survey.start.suite.as_ref().map_or(&[][..], |ready| &ready.first);
    for (stage, end) in stages(builder).take_while(|end| *end <= until).enumerate() {
        load.now = end - builder.election_timeouts(1);
        let age = builder.survey.start.age;
        let is_growing_old = Span::ZERO < age && ready_time(builder) - age < load.now;
        let is_before_tests = first_commands.first().is_none_or(|command| load.now <= command.at);
        if is_growing_old {
            add_light_load(builder, &mut load, stage);
        } else if is_before_tests {
            for number in 0..STARTED_CLIENTS.max(nodes as u32) {
                load.read_as(number % STARTED_CLIENTS, Target::Node(u64::from(number) % nodes + 1));
            }
        }
    }
    let Scenario { cluster, network, disk, clocks, workload, host_faults, settings, old_nodes, .. } =
        builder.scenario.clone();
    let mut start = Scenario {
        duration: until + Span::micros(1),
        shared_start: Some(SharedStart { seed: builder.seed, until }),
        timeline: load.finish().0,
        cluster,
        network,
        disk,
        clocks,
        workload,
        host_faults,
        settings,
        old_nodes,
        ..Scenario::named("survey", "The cluster becomes ready.")
    };
    start.liveness.check = false;
    start.cluster.spares = 0;
    start.operations.skips_backlog = builder.scenario.operations.skips_backlog;
    match builder.system.declaration.workloads() {
        [] => builder.system.adapt_commands(&mut start.timeline, &Operations::default(), builder.seed),
        workloads => RandomOperations::fill_start(&mut start.timeline, workloads, builder.seed),
    }
    start.setup = builder.survey.start.suite.as_ref().map(|ready| ready.suite.setup);
    let place =
        start.timeline.partition_point(|event| first_commands.iter().all(|command| event.at <= command.at));
    start.timeline.splice(place..place, first_commands.iter().cloned());
    start
}

/// Adds the load of one stage while a start grows old. Each stage is a third longer than the previous one. So a timer
/// of any length has updates before and after it, and an hour needs only twice as many updates as a minute.
fn add_light_load(builder: &ScenarioBuilder<'_>, load: &mut Schedule<'_>, stage: usize) {
    let roles = builder.system.declaration.roles;
    let asked = Vec::from_iter(
        (1..=builder.scenario.cluster.nodes).filter(|node| roles.has_clients_at(NodeId::new(*node))),
    );
    if let Some(node) = asked.iter().cycle().nth(stage).copied().map(Target::Node) {
        let client = stage as u32 % STARTED_CLIENTS;
        load.write_cold_as(client, node);
        load.write_as(client, node);
        load.read_as(client, node);
    }
    let drivers = builder.survey.start.suite.as_ref().map_or(&[][..], |ready| &ready.drivers);
    // A singleton must be the only driver of its run, and an ordinary suite is too heavy.
    let are_all_light = drivers
        .iter()
        .all(|(command, _)| ![TestKind::SingletonDriver, TestKind::Suite].contains(&command.kind));
    let finishing = drivers.iter().filter(|(_, pace)| pace.length.is_some());
    if are_all_light && let Some((driver, _)) = finishing.cycle().nth(stage) {
        load.act(driver.start(load.now, None).action);
    }
}

/// The times at which a start can end.
pub(super) fn stages(builder: &ScenarioBuilder<'_>) -> impl Iterator<Item = Span> {
    std::iter::successors(Some(START_TIMEOUTS), |count| Some(count + count.div_ceil(3)))
        .map(|count| builder.election_timeouts(count))
}
