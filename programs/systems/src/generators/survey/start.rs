//! The scenario of a start, from which the runs of a survey and of a sweep go on.

use crate::generators::parts::load::STARTED_CLIENTS;
use crate::generators::parts::{START, ServerRun};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Operations, SharedStart};
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_search::generators::language::schedule::Schedule;

pub(crate) fn ready_time(run: &ServerRun<'_>) -> Span {
    let start = &run.survey.start;
    start.suite.as_ref().map_or(run.election_timeouts(START) + start.delay, |suite| suite.end)
}

/// The start alone, without faults and checks. Some clients read from each node once per stage, which also starts their programs.
pub(crate) fn start_until(run: &ServerRun<'_>, until: Span) -> Scenario {
    let (mut reads, nodes) = (Schedule::new(&run.system.declaration), run.scenario.cluster.nodes);
    for end in stages(run).take_while(|end| *end <= until) {
        reads.now = end - run.election_timeouts(1);
        for number in 0..STARTED_CLIENTS.max(nodes as u32) {
            reads.read_as(number % STARTED_CLIENTS, Target::Node(u64::from(number) % nodes + 1));
        }
    }
    let Scenario { cluster, network, disk, clocks, workload, host_faults, settings, old_nodes, .. } =
        run.scenario.clone();
    let mut start = Scenario {
        duration: until + Span::micros(1),
        shared_start: Some(SharedStart { seed: run.seed, until }),
        timeline: reads.finish().0,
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
    (start.liveness.check, start.cluster.spares) = (false, 0);
    start.operations.skips_backlog = run.scenario.operations.skips_backlog;
    run.system.adapt_commands(&mut start.timeline, &Operations::default(), run.seed);
    if let Some(ready) = &run.survey.start.suite {
        start.setup = Some(ready.suite.setup);
        if let Some(first) = ready.first.first() {
            start.timeline.retain(|event| event.at <= first.at);
            start.timeline.extend(ready.first.iter().cloned());
        }
    }
    start
}

/// The times at which a start can end.
pub(super) fn stages(run: &ServerRun<'_>) -> impl Iterator<Item = Span> {
    std::iter::successors(Some(START), |count| Some(count + count.div_ceil(3)))
        .map(|count| run.election_timeouts(count))
}
