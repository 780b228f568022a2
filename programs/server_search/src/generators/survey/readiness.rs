//! Finds out when a cluster is ready, and which role each node then has. This is the first part of a survey.
//!
//! It runs the start for longer and longer. Each run resumes from the checkpoint of the previous one, and so do the
//! runs of the sweep that share this start.

use super::start::{stages, start_until};
use crate::generators::parts::survey_results::ReadyCluster;
use crate::generators::parts::{START_TIMEOUTS, ScenarioBuilder};
use crate::scenarios::suite::shows_suite;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::scenarios::model::CrashPoint;
use seaworthy_engine::scenarios::survey_event::{SurveyEvent, SurveyEventKind};
use seaworthy_search::scenarios::surveyor::Surveyor;
use seaworthy_wire::commands::READY;
use std::cmp::Reverse;

/// If no node answers or the `ready` command fails, the survey waits for this time or for [`TIMEOUTS_MAX`] election
/// timeouts, whichever is longer.
const TIME_MAX: Span = Span::seconds(120);
const TIMEOUTS_MAX: u64 = 30;

/// A node that has not answered this many election timeouts after the others counts as a standby.
const STANDBY_TIMEOUTS: u64 = 6;

/// Runs the start for longer and longer, until the cluster has shown all signs of readiness or has had enough time.
pub(super) fn await_readiness(builder: &ScenarioBuilder<'_>, surveyor: &Surveyor) -> ReadyCluster {
    for until in stages(builder) {
        let start = surveyor.run(&start_until(builder, until));
        if !start.is_whole {
            // The start was cut short. The runs of the sweep will get just as far, and report what happened.
            return cluster_at(builder, until, &start.events);
        }
        let signs = signs_of_readiness(builder, &start.events);
        let last = signs.iter().flatten().max().map_or(Span::ZERO, |time| time.since_start());
        let settled = Span(last.0 + builder.election_timeouts(1).0 / 4);
        // How long the start must have run before the survey can conclude.
        let enough = if !signs.contains(&None) {
            settled
        } else if may_be_ready(builder, &start.events) {
            // The missing signs may be those of standbys, so they are awaited only for a while.
            Span(last.0 + last.max(builder.election_timeouts(STANDBY_TIMEOUTS)).0)
        } else {
            TIME_MAX.max(builder.election_timeouts(TIMEOUTS_MAX))
        };
        if enough <= until {
            let ready = stages(builder).find(|end| settled <= *end).expect("the stages never end");
            return cluster_at(builder, ready, &start.events);
        }
    }
    unreachable!("the stages never end")
}

/// Whether some node has answered, and every node has come up.
fn may_be_ready(builder: &ScenarioBuilder<'_>, events: &[SurveyEvent]) -> bool {
    let shows_readiness = builder.system.marks.contains(&READY);
    let shows_node_up = |event: &SurveyEvent| {
        if shows_readiness { event.kind == SurveyEventKind::Ready } else { is_socket_call(event) }
    };
    let is_up = |node| events.iter().any(|event| event.node == node && shows_node_up(event));
    events.iter().any(is_answer) && node_ids(builder).all(is_up)
}

fn node_ids(builder: &ScenarioBuilder<'_>) -> impl Iterator<Item = NodeId> {
    (1..=builder.scenario.cluster.nodes).map(NodeId::new)
}

/// For each thing that a ready cluster should have done, the time when it first happened, or `None`.
fn signs_of_readiness(builder: &ScenarioBuilder<'_>, events: &[SurveyEvent]) -> Vec<Option<Time>> {
    let first = |is_sign: &dyn Fn(&SurveyEvent) -> bool| events.iter().find(|it| is_sign(it)).map(|it| it.at);
    let system = &builder.system.declaration;
    let shows_readiness = builder.system.marks.contains(&READY);
    let mut signs = Vec::new();
    for node in node_ids(builder) {
        let deployment = system.roles.deployment_of(node);
        if shows_readiness {
            signs.push(first(&|it| it.node == node && it.kind == SurveyEventKind::Ready));
        }
        let is_checked = deployment.checks_readiness || (shows_readiness && system.roles.0.is_empty());
        if is_checked || deployment.is_job || !system.has_clients {
            continue;
        }
        signs.push(first(&is_answer_to_update));
        signs.push(first(&|it| it.node == node && is_socket_call(it)));
        if system.roles.has_clients_at(node) {
            signs.push(first(&|it| it.node == node && is_answer(it)));
        }
        // Also wait for a packet between nodes, because a node may answer alone before it joins the others.
        if 1 < builder.scenario.cluster.nodes {
            let is_own_packet = |event: &SurveyEvent| match event.kind {
                SurveyEventKind::PacketTo(to) => to == node || event.node == node,
                _ => false,
            };
            signs.push(first(&is_own_packet));
        }
    }
    signs
}

/// Describes the cluster as it is at the time `ready`.
fn cluster_at(builder: &ScenarioBuilder<'_>, ready: Span, events: &[SurveyEvent]) -> ReadyCluster {
    let count_until = |time: Span| events.partition_point(|event| event.at.since_start() <= time);
    let so_far = &events[..count_until(ready)];
    let recent = &events[count_until(ready / 2)..count_until(ready)];
    let leader = probable_leader(builder, so_far, recent);
    let mut ranking = Vec::from_iter(node_ids(builder));
    ranking
        .sort_shared_by_key(|node| (*node != leader, Reverse(packets_involving(&[*node, leader], recent))));
    let answers = |node| so_far.iter().any(|event| event.node == node && is_answer(event));
    let lacks = |is_wanted: fn(&SurveyEventKind) -> bool| !events.iter().any(|it| is_wanted(&it.kind));
    ReadyCluster {
        delay: ready - builder.election_timeouts(START_TIMEOUTS),
        age: Span::ZERO,
        ranking: ranking.into_iter().map(NodeId::get).collect(),
        shows_suite: events.iter().any(shows_suite),
        suite: None,
        has_leader: says_it_leads(leader, so_far),
        do_all_answer: node_ids(builder)
            .filter(|node| builder.system.declaration.roles.has_clients_at(*node))
            .all(answers),
        lacks_packets: lacks(|kind| matches!(kind, SurveyEventKind::PacketTo(_))),
        lacks_datagrams: lacks(|kind| *kind == SurveyEventKind::SocketCall { is_datagram: true }),
        lacks_syncs: lacks(|kind| matches!(kind, SurveyEventKind::FilePoint(CrashPoint::BeforeSync, _))),
    }
}

/// The node that says that it leads, or else the busiest one, or else the only one that takes updates.
fn probable_leader(builder: &ScenarioBuilder<'_>, so_far: &[SurveyEvent], recent: &[SurveyEvent]) -> NodeId {
    let takes_updates = |node| recent.iter().any(|event| event.node == node && is_answer_to_update(event));
    let takes_all_updates = |node| node_ids(builder).all(|other| takes_updates(other) == (other == node));
    let rank = |node: &NodeId| {
        Reverse((says_it_leads(*node, so_far), packets_involving(&[*node], recent), takes_all_updates(*node)))
    };
    node_ids(builder).min_by_key(rank).expect("a cluster has a node")
}

/// Whether the last word of `node` on its role was that it leads.
fn says_it_leads(node: NodeId, events: &[SurveyEvent]) -> bool {
    let last =
        events.iter().rfind(|event| event.node == node && matches!(event.kind, SurveyEventKind::Leads(_)));
    last.is_some_and(|event| event.kind == SurveyEventKind::Leads(true))
}

/// Counts the packets that have each of the `nodes` as their sender or receiver.
fn packets_involving(nodes: &[NodeId], events: &[SurveyEvent]) -> usize {
    let involves_nodes = |event: &&SurveyEvent| match event.kind {
        SurveyEventKind::PacketTo(to) => nodes.iter().all(|node| [event.node, to].contains(node)),
        _ => false,
    };
    events.iter().filter(involves_nodes).count()
}

pub(super) fn is_answer(event: &SurveyEvent) -> bool {
    matches!(event.kind, SurveyEventKind::Answer { .. })
}

pub(super) fn is_answer_to_update(event: &SurveyEvent) -> bool {
    event.kind == SurveyEventKind::Answer { is_update: true }
}

pub(super) fn is_socket_call(event: &SurveyEvent) -> bool {
    matches!(event.kind, SurveyEventKind::SocketCall { .. })
}
