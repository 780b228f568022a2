//! Removes faults, settings, clients and nodes that a failure does not need, while faults still happen at random.

use super::environment::{make_constant, median};
use super::firings::{drop_firings, drop_points};
use super::recording_to_scenario::without_cuts_of_absent_clients;
use super::search::Search;
use super::tail::truncated;
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::interface::replica::MessageKind;
use seaworthy_engine::scenarios::model::{
    Cluster, CommandName, Cpus, Disks, Distribution, Liveness, Network, ReadModeName, Rule, Scenario,
    TimelineEvent, Workload,
};
use seaworthy_engine::scenarios::scalar::{Ppm, Target};
use std::cmp::Ordering;

/// The number of seeds among which the one with the shortest run is chosen.
const SEEDS_TRIED: u64 = 160;

/// How often all features are tried.
const DROPPING_ROUNDS: usize = 2;

/// Sets one part of a scenario to its simplest value.
pub(super) type Simplification = fn(&mut Scenario);

/// All simplifications, those with the greatest effect first.
const SIMPLIFICATIONS: [Simplification; 38] = [
    |scenario| scenario.network.loss = Ppm::ZERO,
    |scenario| scenario.network.duplicate = Ppm::ZERO,
    |scenario| scenario.network.client_loss = Ppm::ZERO,
    |scenario| scenario.network.links.clear(),
    |scenario| scenario.network.capacity = None,
    |scenario| make_constant(&mut scenario.network.latency, LATENCY),
    |scenario| make_constant(&mut scenario.network.client_latency, CLIENT_LATENCY),
    |scenario| scenario.disk.nodes.clear(),
    |scenario| make_constant(&mut scenario.disk.sync, SYNC),
    |scenario| scenario.disk.torn_sectors = !scenario.disk.files,
    |scenario| {
        scenario.disk.files = false;
        scenario.disk.torn_sectors = Disks::default().torn_sectors;
    },
    |scenario| scenario.disk.sector_size = Disks::default().sector_size,
    |scenario| scenario.disk.segment_size = Disks::default().segment_size,
    |scenario| scenario.clocks.clear(),
    |scenario| scenario.cpu = Cpus::default(),
    |scenario| scenario.liveness.surviving_quorum = false,
    |scenario| scenario.liveness.recovery_check = false,
    |scenario| scenario.cluster.learners.clear(),
    |scenario| scenario.cluster.max_batch_entries = Cluster::default().max_batch_entries,
    |scenario| scenario.cluster.max_batch_bytes = Cluster::default().max_batch_bytes,
    |scenario| scenario.cluster.max_inflight_messages = Cluster::default().max_inflight_messages,
    |scenario| scenario.cluster.max_inflight_bytes = Cluster::default().max_inflight_bytes,
    |scenario| scenario.cluster.max_entry_bytes = Cluster::default().max_entry_bytes,
    |scenario| scenario.cluster.max_uncommitted_bytes = Cluster::default().max_uncommitted_bytes,
    |scenario| scenario.cluster.max_pending_reads = Cluster::default().max_pending_reads,
    |scenario| scenario.cluster.max_apply_entries = Cluster::default().max_apply_entries,
    |scenario| scenario.cluster.max_chunk_bytes = Cluster::default().max_chunk_bytes,
    |scenario| scenario.cluster.snapshot_bytes = Cluster::default().snapshot_bytes,
    |scenario| change_workload(scenario, |workload| workload.misdirected = Ppm::ZERO),
    |scenario| change_workload(scenario, |workload| workload.resend = Ppm::ZERO),
    |scenario| change_workload(scenario, |workload| workload.sticky_readers = 0),
    |scenario| change_workload(scenario, |workload| workload.sticky_writers = 0),
    |scenario| change_workload(scenario, |workload| workload.keys = 1),
    |scenario| change_workload(scenario, |workload| workload.stop = None),
    |scenario| {
        change_workload(scenario, |workload| workload.reads = tree_of([(ReadModeName::Leader, 1)]));
    },
    |scenario| {
        let commands = tree_of([(CommandName::Set, 1), (CommandName::Get, 1)]);
        change_workload(scenario, |workload| workload.commands = commands);
    },
    |scenario| {
        let think = Distribution::Uniform { min: Span::ZERO, max: Span::millis(50) };
        // Clients that think for less time issue more operations.
        if let Some(workload) = &mut scenario.workload
            && median(&workload.think_time) <= median(&think)
        {
            workload.think_time = think;
        }
    },
    without_leases,
];

/// Sets the limits that trigger snapshots and close sessions to their defaults.
///
/// Clients that issue operations without end reach any limit, only later. Therefore these simplifications are last,
/// when the operations are on the timeline.
const USUAL_LIMITS: [Simplification; 6] = [
    |scenario| scenario.cluster.max_sessions = Cluster::default().max_sessions,
    |scenario| scenario.cluster.session_lifetime = Cluster::default().session_lifetime,
    |scenario| scenario.cluster.snapshot_interval = Cluster::default().snapshot_interval,
    |scenario| scenario.cluster.trailing_entries = Cluster::default().trailing_entries,
    |scenario| {
        if !scenario.has_setup() {
            scenario.shared_start = None;
        }
    },
    // By then the timeline has only the faults that happened. With the flag, an answered operation would have to stay.
    |scenario| scenario.faults_after_first_answer = false,
];

/// The latency between nodes where it does not matter.
const LATENCY: Span = Span::millis(5);

/// The latency between clients and nodes where it does not matter.
pub(super) const CLIENT_LATENCY: Span = Span::millis(1);

/// The duration of a sync where it does not matter.
const SYNC: Span = Span::millis(1);

/// Removes the parts that make a run long, so that all later candidates are cheap.
pub fn take_large_steps(search: &mut Search<'_>) {
    search.enter("removing faults, clients and nodes");
    shorten_run(search);
    drop_host_faults(search);
    drop_nemeses(search);
    drop_firings(search);
    drop_clients(search);
    drop_nodes(search);
}

/// Removes everything that the failure does not need.
pub(super) fn drop_features(search: &mut Search<'_>) {
    search.enter("dropping features");
    shorten_run(search);
    for _ in 0..DROPPING_ROUNDS {
        drop_host_faults(search);
        drop_nemeses(search);
        drop_points(search);
        reset_some_settings(search, &SIMPLIFICATIONS);
        tighten_limits(search);
        drop_clients(search);
        drop_nodes(search);
        search.take_fastest_seed(SEEDS_TRIED);
    }
}

/// Removes the liveness phase, which even a violation during that phase may not need. If the property is liveness itself, it
/// shortens the run and the phase instead, because a cluster that makes no progress often stalls early.
fn shorten_run(search: &mut Search<'_>) {
    let without_phase = search.failure().without_liveness_phase(&search.best);
    if without_phase != search.best && !search.is_about(Property::Liveness) {
        search.take(1, &|_, _| Some(without_phase.clone()));
    }
    if !search.is_about(Property::Liveness) || !search.can_judge_liveness() {
        return;
    }
    search.take(1, &|scenario, _| {
        let mut changed = scenario.clone();
        changed.liveness.within = scenario.liveness.within.map(|within| within.min(Liveness::USUAL_WITHIN));
        (changed != *scenario).then_some(changed)
    });
    const DIVISORS: [u64; 4] = [16, 8, 4, 2];
    search.take(DIVISORS.len(), &|scenario, number| {
        let duration = Span::millis((scenario.duration.0 / 1_000_000 / DIVISORS[number]).max(1));
        let shorter = truncated(scenario, duration);
        (shorter != *scenario).then_some(shorter)
    });
}

/// Applies as many simplifications as possible, including the limits.
pub(super) fn reset_settings(search: &mut Search<'_>) {
    drop_host_faults(search);
    reset_some_settings(search, &all_simplifications());
}

pub fn all_simplifications() -> Vec<Simplification> {
    [SIMPLIFICATIONS.as_slice(), &USUAL_LIMITS].concat()
}

fn drop_host_faults(search: &mut Search<'_>) {
    search.minimize(&|scenario| scenario.host_faults.len(), &|scenario, range| {
        let mut fewer = scenario.clone();
        for &fault in &scenario.host_faults[range] {
            if fault.prevents_false_alarms() {
                return None;
            }
            fewer.disable_host_fault(fault);
        }
        Some(fewer)
    });
}

/// Applies as many of these simplifications as possible.
fn reset_some_settings(search: &mut Search<'_>, simplifications: &[Simplification]) {
    let applicable = |scenario: &Scenario| {
        let changes = |simplify: &Simplification| {
            let mut changed = scenario.clone();
            simplify(&mut changed);
            changed != *scenario
        };
        simplifications.iter().copied().filter(changes).collect::<Vec<_>>()
    };
    search.minimize(&|scenario| applicable(scenario).len(), &|scenario, range| {
        let mut simpler = scenario.clone();
        for simplify in &applicable(scenario)[range] {
            simplify(&mut simpler);
        }
        Some(simpler)
    });
    for (keeps_pre_vote, keeps_check_quorum) in [(false, false), (false, true), (true, false)] {
        search.take(1, &|scenario, _| without_election_guards(scenario, keeps_pre_vote, keeps_check_quorum));
    }
}

/// Lowers limits, so that they are reached earlier.
fn tighten_limits(search: &mut Search<'_>) {
    if !search.can_judge_liveness() {
        return;
    }
    const TIGHT: [u64; 5] = [0, 1, 2, 4, 8];
    for tighten in LIMITS {
        let tighter = |scenario: &Scenario, number: usize| {
            let mut tighter = scenario.clone();
            tighten(&mut tighter.cluster, TIGHT[number]);
            (tighter != *scenario).then_some(tighter)
        };
        search.take(TIGHT.len(), &tighter);
    }
}

/// The limits that may be lowered.
const LIMITS: [fn(&mut Cluster, u64); 4] = [
    |cluster, limit| {
        lower(&mut cluster.snapshot_interval, Cluster::default().snapshot_interval, limit.max(1));
    },
    |cluster, limit| lower(&mut cluster.trailing_entries, Cluster::default().trailing_entries, limit),
    |cluster, limit| lower(&mut cluster.session_lifetime, Cluster::default().session_lifetime, limit.max(1)),
    |cluster, limit| {
        let mut sessions = cluster.max_sessions.into();
        lower(&mut sessions, Cluster::default().max_sessions.into(), limit.max(1));
        cluster.max_sessions = u32::try_from(sessions).expect("it is no larger than it was");
    },
];

/// Lowers `value` to `limit`. A value that is still the `default` stays, because the failure doesn't need that limit.
fn lower(value: &mut u64, default: u64, limit: u64) {
    if *value != default {
        *value = limit.min(*value);
    }
}

/// The scenario without PreVote, CheckQuorum, or both. Returns `None` if that changes nothing.
fn without_election_guards(
    scenario: &Scenario,
    keeps_pre_vote: bool,
    keeps_check_quorum: bool,
) -> Option<Scenario> {
    let mut changed = scenario.clone();
    let cluster = &mut changed.cluster;
    cluster.pre_vote &= keeps_pre_vote;
    cluster.check_quorum &= keeps_check_quorum;
    if !cluster.check_quorum {
        without_leases(&mut changed);
    }
    if !changed.cluster.pre_vote {
        let pre_votes = [Some(MessageKind::PreVote), Some(MessageKind::PreVoteReply)];
        changed.rules.retain(|rule| !pre_votes.contains(&rule.kind));
    }
    (changed != *scenario).then_some(changed)
}

fn without_leases(scenario: &mut Scenario) {
    scenario.cluster.lease_drift = None;
    change_workload(scenario, |workload| {
        workload.reads.remove(&ReadModeName::Lease);
    });
}

fn change_workload(scenario: &mut Scenario, change: impl FnOnce(&mut Workload)) {
    if let Some(workload) = &mut scenario.workload {
        change(workload);
    }
}

fn drop_nemeses(search: &mut Search<'_>) {
    search.minimize(&|scenario| scenario.nemesis.len(), &|scenario, range| {
        let mut fewer = scenario.clone();
        fewer.nemesis.drain(range);
        Some(fewer)
    });
}

/// Removes clients: all of them, all but one that starts at the end, or some.
pub fn drop_clients(search: &mut Search<'_>) {
    search.take(1, &|scenario, _| {
        let has_workload = scenario.workload.is_some();
        if !has_workload {
            return None;
        }
        Some(without_cuts_of_absent_clients(Scenario { workload: None, ..scenario.clone() }))
    });
    // For liveness, try one client that starts at the end. Its unanswered operation may be what shows that the cluster is stalled.
    if search.is_about(Property::Liveness) {
        search.take(1, &|scenario, _| {
            let start = scenario.duration;
            let last = Workload { clients: 1, start, ..Workload::default() };
            let starts_earlier = scenario.workload.as_ref()?.start < start;
            starts_earlier.then(|| {
                without_cuts_of_absent_clients(Scenario { workload: Some(last), ..scenario.clone() })
            })
        });
    }
    const CLIENT_COUNTS: [u32; 3] = [1, 2, 3];
    search.take(CLIENT_COUNTS.len(), &|scenario, number| {
        let mut fewer = scenario.clone();
        let workload = fewer.workload.as_mut()?;
        workload.clients = CLIENT_COUNTS[number].min(workload.clients);
        workload.sticky_readers = workload.sticky_readers.min(workload.clients);
        workload.sticky_writers = workload.sticky_writers.min(workload.clients - workload.sticky_readers);
        (fewer != *scenario).then(|| without_cuts_of_absent_clients(fewer))
    });
}

/// Removes the exceptions for the disks of single nodes.
pub(super) fn drop_slow_disks(search: &mut Search<'_>) {
    search.minimize(&|scenario| scenario.disk.nodes.len(), &|scenario, range| {
        let mut fewer = scenario.clone();
        fewer.disk.nodes.drain(range);
        Some(fewer)
    });
}

/// Removes nodes, one by one.
pub fn drop_nodes(search: &mut Search<'_>) {
    search.minimize(&|scenario| scenario.cluster.servers() as usize, &|scenario, range| match range.len() {
        // Positions count from 0 and nodes from 1, so the end of the range is the node's number.
        1 => without_node(scenario, range.end as u64),
        _ => None,
    });
}

/// The scenario without the node `gone`. Higher numbers decrease by one.
pub fn without_node(scenario: &Scenario, gone: u64) -> Option<Scenario> {
    let renumbered = |node: u64| match node.cmp(&gone) {
        Ordering::Less => Some(node),
        Ordering::Equal => None,
        Ordering::Greater => Some(node - 1),
    };
    let mut fewer = scenario.clone();
    let cluster = &mut fewer.cluster;
    if gone <= cluster.nodes {
        cluster.nodes = cluster.nodes.checked_sub(1).filter(|nodes| 0 < *nodes)?;
    } else {
        cluster.spares -= 1;
    }
    cluster.learners = cluster.learners.iter().filter_map(|node| renumbered(*node)).collect();
    cluster.initial.retain(|disk| disk.node != gone);
    for disk in &mut cluster.initial {
        disk.node = renumbered(disk.node)?;
        disk.vote = disk.vote.and_then(renumbered);
    }
    let Network { links, .. } = &mut fewer.network;
    links.retain(|link| link.from != gone && link.to != gone);
    for link in links {
        link.from = renumbered(link.from)?;
        link.to = renumbered(link.to)?;
    }
    fewer.disk.nodes.retain(|disk| disk.node != gone);
    for disk in &mut fewer.disk.nodes {
        disk.node = renumbered(disk.node)?;
    }
    fewer.clocks.retain(|clock| clock.node != gone);
    for clock in &mut fewer.clocks {
        clock.node = renumbered(clock.node)?;
    }
    fewer.cpu.nodes.retain(|cpu| cpu.node != gone);
    for cpu in &mut fewer.cpu.nodes {
        cpu.node = renumbered(cpu.node)?;
    }
    fewer.fault_points.retain(|rule| rule.node != Some(gone));
    for rule in &mut fewer.fault_points {
        rule.node = rule.node.and_then(renumbered);
    }
    fewer.rules = scenario.rules.iter().filter_map(|rule| renumbered_rule(rule, &renumbered)).collect();
    let renumbered_target = &mut |target| match target {
        Target::Node(node) => renumbered(node).map(Target::Node).into_iter().collect(),
        role => vec![role],
    };
    let renumbered_event = |event: &TimelineEvent| {
        let actions = event.action.map_targets(renumbered_target);
        actions.into_iter().map(|action| TimelineEvent { at: event.at, action }).collect::<Vec<_>>()
    };
    fewer.timeline = scenario.timeline.iter().flat_map(renumbered_event).collect();
    fewer.old_nodes = scenario.old_nodes.iter().copied().flat_map(renumbered_target).collect();
    fewer.late_nodes = scenario.late_nodes.iter().filter_map(|node| renumbered(*node)).collect();
    Some(fewer)
}

/// Returns `None` if the rule is about the node that is gone.
fn renumbered_rule(rule: &Rule, renumbered: &dyn Fn(u64) -> Option<u64>) -> Option<Rule> {
    let end = |target: Option<Target>| match target {
        Some(Target::Node(node)) => renumbered(node).map(|node| Some(Target::Node(node))),
        other => Some(other),
    };
    Some(Rule { from: end(rule.from)?, to: end(rule.to)?, ..rule.clone() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_engine::scenarios::model::Action;

    #[test]
    fn removing_a_node_keeps_the_names_of_a_wait() {
        let name = Target::Named("$old".parse().unwrap());
        let mut scenario = Scenario::named("x", "It holds.");
        let restart = |nodes| TimelineEvent { at: Span::ZERO, action: Action::Restart(nodes) };
        scenario.timeline.push(restart(vec![name, Target::Node(3)]));
        assert_eq!(without_node(&scenario, 1).unwrap().timeline, [restart(vec![name, Target::Node(2)])]);
    }

    #[test]
    fn clients_never_get_a_shorter_think_time() {
        for (before, after) in [(1, 25), (900, 900)] {
            let think_time = Distribution::Constant(Span::millis(before));
            let mut scenario = Scenario::named("x", "It holds.");
            scenario.workload = Some(Workload { think_time, ..Workload::default() });
            SIMPLIFICATIONS.iter().for_each(|simplify| simplify(&mut scenario));
            assert_eq!(median(&scenario.workload.unwrap().think_time), Span::millis(after));
        }
    }
}
