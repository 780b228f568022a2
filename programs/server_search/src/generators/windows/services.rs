//! The window that takes out one service of an application. An application has no leader to aim at, so each kind of
//! outage is tried on each service in turn.

use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::outages::*;
use crate::generators::parts::times::BEYOND_LEASES;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::scalar::Target;

/// The first outage comes within four election timeouts divided by one of these, because a test may be over in a moment
/// or need time to build up some state.
const DELAY_DIVISORS: [u64; 3] = [1, 8, 64];
/// One in this many pauses or endings hits all nodes of the service.
const WHOLE_SERVICE_ODDS: u64 = 3;
/// How often an outage lasts a moment, two election timeouts, six election timeouts, and longer than leases.
const LENGTH_WEIGHTS: [u32; 4] = [4, 9, 2, 1];

/// The outages in the order in which they are tried.
static ORDER: [&Outage; 11] =
    [&PAUSE, &POWER_LOSS, &ISOLATION, &KILL, &RESET, &MUTE, &PAUSE, &STOP, &CUT_LINK, &KILL, &SLOW_LINKS];

pub(super) fn has_services(builder: &ScenarioBuilder<'_>) -> bool {
    builder.survey.start.suite.is_some() && !turns(builder).is_empty()
}

pub(super) fn service_outage(builder: &mut ScenarioBuilder<'_>) {
    let turns = turns(builder);
    let (outage, nodes) = builder.draw.in_turn(&Vec::from_iter(&turns));
    let timeout = builder.election_timeouts(1);
    let ends_process = outage.process == Process::Ends;
    let longest_delay = timeout * 4 / builder.draw.any_of(&DELAY_DIVISORS);
    builder.wait_between(Span::ZERO, longest_delay);
    // Restarts are costly, so there are fewer of them, unless the test is a main process, which costs more than a
    // restart.
    let has_commands = builder.survey.start.suite.as_ref().is_some_and(|it| !it.drivers.is_empty());
    let outage_count = if ends_process && has_commands { builder.draw.between(1, 2) } else { 3 };
    for _ in 0..outage_count {
        let is_whole = (ends_process || *outage == &PAUSE) && builder.draw.one_in(WHOLE_SERVICE_ODDS);
        let nodes = if is_whole { nodes.clone() } else { vec![builder.draw.any_of(nodes)] };
        let [brief, medium, long, very_long] = LENGTH_WEIGHTS;
        let brief_length = timeout / 8;
        let lengths =
            [(brief_length, brief), (timeout * 2, medium), (timeout * 6, long), (BEYOND_LEASES, very_long)];
        let longest = if *outage == &RESET { brief_length } else { builder.draw.of(&lengths) };
        let length = builder.any_span(longest / 8 * 7, longest);
        if *outage == &SLOW_LINKS {
            builder.begin_for(&STALLS, &nodes, length);
        }
        builder.during(outage, &nodes, |builder| builder.wait(length));
        let longest_gap = if ends_process { timeout * 3 } else { timeout };
        builder.wait_between(timeout / 2, longest_gap);
    }
}

/// Pairs each outage with the nodes of each service that may suffer it. The service that runs the tests is not under
/// test itself, so it gets few outages.
fn turns(builder: &ScenarioBuilder<'_>) -> Vec<(&'static Outage, Vec<Target>)> {
    let services = builder.services();
    let are_tests_everywhere = services.iter().all(|nodes| builder.has_test_commands_at(nodes[0]));
    let mut turns = Vec::new();
    for (position, outage) in ORDER.into_iter().enumerate().filter(|(_, outage)| builder.allows(outage)) {
        let possible = builder.nodes_for(outage);
        let is_late_in_order = ORDER.len() / 2 < position;
        let includes_tests = are_tests_everywhere || is_late_in_order;
        let is_possible = |nodes: &&Vec<Target>| {
            possible.contains(&nodes[0]) && (includes_tests || !builder.has_test_commands_at(nodes[0]))
        };
        // Later services come first, because they are more often the user's own code. A service with several nodes gets
        // two turns, because they can get in each other's way.
        let chosen = Vec::from_iter(
            services.iter().rev().filter(is_possible).flat_map(|nodes| vec![nodes; nodes.len().min(2)]),
        );
        // Each outage begins with another service. Its nth service belongs to the nth pass through all outages.
        let rotated = chosen.iter().cycle().skip(position).take(chosen.len());
        turns.extend(rotated.enumerate().map(|(pass, nodes)| (pass, (outage, (*nodes).clone()))));
    }
    // In this order, even a short sweep tries each kind of outage and each service.
    turns.sort_shared_by_key(|(pass, _)| *pass);
    turns.into_iter().map(|(_, turn)| turn).collect()
}
