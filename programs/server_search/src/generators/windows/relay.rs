//! The window in which several nodes are absent at once, so that they depend on a single node to relay what they missed.

use super::returns::replace_leader;
use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::load::Load;
use crate::generators::parts::load::Request::WriteNewKey;
use crate::generators::parts::outages::{ABSENCES, ENDINGS, ISOLATION, Outage, PARTITION};
use seaworthy_engine::scenarios::scalar::Target::{self, Leader};

// An event with odds of N happens one time in N.

/// Isolation is this many times as likely as each other absence, because an isolated node keeps its memory and needs no
/// costly start.
const ISOLATION_WEIGHT: u32 = 8;
/// The odds that the only node with the latest writes restarts. Otherwise two nodes catch up one after the other.
const LAST_COPY_ODDS: u64 = 2;
/// The odds that the partition before the change of leader is left out.
const NO_PARTITION_ODDS: u64 = 4;

pub(crate) fn relay(builder: &mut ScenarioBuilder<'_>) {
    let with_weight =
        |outage: &'static Outage| (outage, if outage == &ISOLATION { ISOLATION_WEIGHT } else { 1 });
    let absences = Vec::from_iter(builder.allowed(&ABSENCES).into_iter().map(with_weight));
    let absence = builder.draw.of(&absences);
    let nodes = builder.shuffled(builder.replicas());
    if let Some(ending) = builder.allowed(&ENDINGS).first()
        && builder.draw.one_in(LAST_COPY_ODDS)
    {
        restart_last_copy(builder, &nodes, absence, ending);
    } else {
        catch_up_in_turn(builder, [nodes[0], nodes[1]], absence);
    }
}

/// Takes all `nodes` but the first out for longer than an election. Meanwhile the first node takes writes, suffers the
/// `ending`, and restarts.
fn restart_last_copy(
    builder: &mut ScenarioBuilder<'_>,
    nodes: &[Target],
    absence: &'static Outage,
    ending: &'static Outage,
) {
    let last_copy = nodes[0];
    let absent = &nodes[1..];
    let election = builder.time_to_elect();
    write_new_keys(builder, last_copy);
    builder.during(absence, absent, |builder| {
        write_new_keys(builder, last_copy);
        builder.wait_between(election, election * 2);
        builder.instant_outage(ending, &[last_copy]);
        builder.wait_between(election, election * 2);
    });
}

/// Takes two nodes out. The first one returns and catches up, and the second one returns just when the leader is lost.
fn catch_up_in_turn(
    builder: &mut ScenarioBuilder<'_>,
    [first, second]: [Target; 2],
    absence: &'static Outage,
) {
    builder.during(absence, &[second], |builder| {
        builder.during(absence, &[first], |builder| {
            // Write at once, too: in a small cluster, the leader refuses writes as soon as it misses the two nodes.
            write_new_keys(builder, Leader);
            builder.wait(builder.time_to_elect());
            write_new_keys(builder, Leader);
        });
        builder.wait(builder.time_to_elect());
        write_new_keys(builder, Leader);
        if builder.allows(&PARTITION) && !builder.draw.one_in(NO_PARTITION_ODDS) {
            // Only the first node receives the last writes, so it will win the election.
            builder.during(&PARTITION, &[Leader, first], |builder| write_new_keys(builder, Leader));
        }
    });
    replace_leader(builder, absence);
}

/// Writes new keys, whose loss no later write can hide. This is so quick that no absent node is noticed meanwhile.
fn write_new_keys(builder: &mut ScenarioBuilder<'_>, node: Target) {
    builder.load(Load::of(&[WriteNewKey], 6).at(&[node]));
    builder.wait(builder.scenario.cluster.election_timeout_min / 4);
}
