//! Injects faults into a long run while the server has a lot of work in progress. These faults need no survey.
//!
//! Most bugs need a fault between two steps that are a millisecond apart. To widen such gaps, clients send a burst
//! while threads, disks or links are slow, or while the operator gives a command. Then the nodes go down, return, and
//! receive reads.

use super::parts::ScenarioBuilder;
use super::parts::load::Load;
use super::parts::outages::*;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::scalar::Target;

// An event with odds of N happens one time in N.

/// An outage that leaves the process alive usually hits the leader.
const LEADER_WEIGHT: u32 = 4;
/// The odds that a kill or power loss is long, and that any other outage is short.
const UNUSUAL_LENGTH_ODDS: u64 = 6;
/// The odds that a node is killed or loses power again while it starts.
const SECOND_OUTAGE_ODDS: u64 = 5;
/// The odds of stalled threads before a kill or power loss, and before any other outage. A slow disk is a little rarer.
const STALL_ODDS_BEFORE_ENDING: u64 = 2;
const STALL_ODDS_OTHERWISE: u64 = 5;
/// The odds of slow links before a kill or power loss, and of normal links before any other outage.
const UNUSUAL_LINKS_ODDS: u64 = 4;
/// The odds that the operator gives a command during the burst.
const COMMAND_ODDS: u64 = 3;

/// Sends a burst of requests, and then begins an `outage` of one node or of all.
pub(super) fn outage_of_busy_nodes(builder: &mut ScenarioBuilder<'_>, outage: &'static Outage) {
    let ends_process = outage.process == Process::Ends;
    let random_node = builder.any_node();
    let node = if ends_process {
        builder.draw.any_of(&[Target::All, Target::Leader, random_node])
    } else {
        builder.draw.of(&[(Target::Leader, LEADER_WEIGHT), (random_node, 1)])
    };
    burst_with_delays(builder, node, ends_process);
    let is_unusual = builder.draw.one_in(UNUSUAL_LENGTH_ODDS);
    let is_long = if ends_process { is_unusual } else { !is_unusual };
    let length = if is_long {
        builder.time_to_elect() + builder.any_span(Span::ZERO, builder.election_timeouts(1))
    } else {
        builder.any_fraction_of_election()
    };
    builder.during(outage, &[node], |builder| {
        // Shortly before a long outage ends, the leader gets writes that the returning node has not seen.
        let time_after_writes = (builder.election_timeouts(1) / 10).min(length);
        builder.wait(length - time_after_writes);
        builder.load(Load::writes(if is_long { 3 } else { 0 }).at(&[Target::Leader]));
        builder.wait(time_after_writes);
    });
    builder.read_anywhere_on_return(4);
    if ends_process && builder.draw.one_in(SECOND_OUTAGE_ODDS) {
        // The second outage comes during the restart, or just after it.
        let short_time = builder.any_fraction_of_election();
        builder.wait_between(Span::ZERO, short_time);
        builder.during(outage, &[node], |builder| builder.wait(short_time));
    }
}

/// Sends a burst of requests while something is slow. If the coming outage ends the process, stalls and slow disks
/// are likelier. Otherwise slow links are.
fn burst_with_delays(builder: &mut ScenarioBuilder<'_>, node: Target, ends_process: bool) {
    let odds = if ends_process { STALL_ODDS_BEFORE_ENDING } else { STALL_ODDS_OTHERWISE };
    let has_stalls = builder.draw.one_in(odds);
    let slow_disk_odds = odds + 1;
    let mut length = builder.any_fraction_of_election();
    // A target such as "the leader" may mean another node by the end of the burst, so all nodes are slowed instead.
    let nodes = [number_of(node).map_or(Target::All, Target::Node)];
    if has_stalls {
        // A stalled thread does most harm if the periodic tasks of its process run before the fault.
        length = length.max(builder.scenario.cluster.election_timeout_min / 3);
        builder.begin_for(&STALLS, &nodes, length);
    }
    // Repairing a slow disk completes its pending sync, so the repair must come after the fault.
    if builder.draw.one_in(slow_disk_odds) {
        builder.begin_for(&SLOW_DISK, &nodes, length + Span::millis(1));
    }
    let is_unusual = builder.draw.one_in(UNUSUAL_LINKS_ODDS);
    let has_slow_links = if ends_process { is_unusual } else { !is_unusual };
    if has_slow_links {
        builder.begin_for(&SLOW_LINKS, &nodes, length);
    }
    if builder.draw.one_in(COMMAND_ODDS) {
        let time = builder.schedule.now + builder.any_span(Span::ZERO, length);
        builder.starting_at(time, |builder| {
            builder.give_any_command(&[if node == Target::All { Target::Any } else { node }])
        });
    }
    builder.load(Load::burst(15).over(length));
}
