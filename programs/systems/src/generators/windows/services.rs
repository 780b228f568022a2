//! An application with tests of its own has no leader to aim at, so each kind of outage meets each service in turn.

use crate::generators::parts::ServerRun;
use crate::generators::parts::outages::*;
use crate::generators::parts::times::BEYOND_LEASES;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::scalar::Target;

static ORDER: [&Outage; 11] =
    [&PAUSE, &POWER_LOSS, &ISOLATION, &KILL, &RESET, &MUTE, &PAUSE, &STOP, &CUT_LINK, &KILL, &SLOW_LINKS];

pub(super) fn has_services(run: &ServerRun<'_>) -> bool {
    run.survey.start.suite.is_some() && !turns(run).is_empty()
}

pub(super) fn service_outage(run: &mut ServerRun<'_>) {
    let turns = turns(run);
    let (outage, nodes) = run.draw.in_turn(&Vec::from_iter(&turns));
    let (timeout, ends) = (run.election_timeouts(1), outage.process == Process::Ends);
    // A test may be over in a moment, or need time to build up a state.
    let most = timeout * 4 / run.draw.any_of(&[1, 8, 64]);
    run.wait_between(Span::ZERO, most);
    // A main process that is the test costs more than a restart.
    let has_commands = run.survey.start.suite.as_ref().is_some_and(|it| !it.drivers.is_empty());
    for _ in 0..if ends && has_commands { run.draw.between(1, 2) } else { 3 } {
        let is_whole = (ends || *outage == &PAUSE) && run.draw.one_in(3);
        let nodes = if is_whole { nodes.clone() } else { vec![run.draw.any_of(nodes)] };
        let lengths = [(timeout / 8, 4), (timeout * 2, 9), (timeout * 6, 2), (BEYOND_LEASES, 1)];
        let most = if *outage == &RESET { lengths[0].0 } else { run.draw.of(&lengths) };
        let length = run.any_span(most / 8 * 7, most);
        if *outage == &SLOW_LINKS {
            run.begin_for(&STALLS, &nodes, length);
        }
        run.during(outage, &nodes, |run| run.wait(length));
        run.wait_between(timeout / 2, timeout * if ends { 3 } else { 1 });
    }
}

/// Each outage with the nodes of each service that may have it. The tests are not what is tested, so their host has few.
fn turns(run: &ServerRun<'_>) -> Vec<(&'static Outage, Vec<Target>)> {
    let services = run.services();
    let are_tests_everywhere = services.iter().all(|nodes| run.has_test_commands_at(nodes[0]));
    let mut turns = Vec::new();
    for (position, outage) in ORDER.into_iter().enumerate().filter(|(_, outage)| run.allows(outage)) {
        let (possible, includes_tests) =
            (run.nodes_for(outage), are_tests_everywhere || ORDER.len() / 2 < position);
        let is_possible = |nodes: &&Vec<Target>| {
            possible.contains(&nodes[0]) && (includes_tests || !run.has_test_commands_at(nodes[0]))
        };
        // Later services build on the earlier ones, and are more often the user's own code. Several nodes can also get in each other's way.
        let chosen = Vec::from_iter(
            services.iter().rev().filter(is_possible).flat_map(|it| vec![it; it.len().min(2)]),
        );
        let rotated = chosen.iter().cycle().skip(position).take(chosen.len());
        turns.extend(rotated.enumerate().map(|(pass, nodes)| (pass, (outage, (*nodes).clone()))));
    }
    // A short sweep then has each kind of outage, and one of each service.
    turns.sort_shared_by_key(|(pass, _)| *pass);
    turns.into_iter().map(|(_, turn)| turn).collect()
}
