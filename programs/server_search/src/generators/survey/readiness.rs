//! Finds out when a cluster is ready, and which role each node then has. This is the first part of a survey.
//!
//! It runs the start for longer and longer. Each run resumes from the checkpoint of the previous one, and so do the
//! runs of the sweep that share this start.

use super::start::{stages, start_until};
use crate::generators::parts::survey_results::ReadyCluster;
use crate::generators::parts::{START, ScenarioBuilder};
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
        let shows_readiness = builder.system.marks.contains(&READY);
        let has_begun = |it: &SurveyEvent| {
            if shows_readiness { it.kind == SurveyEventKind::Ready } else { is_socket_call(it) }
        };
        let may_be_ready = start.events.iter().any(|it| matches!(it.kind, SurveyEventKind::Answer { .. }))
            && node_ids(builder).all(|node| start.events.iter().any(|it| it.node == node && has_begun(it)));
        // How long the start must have run before the survey can conclude.
        let enough = match signs.contains(&None) {
            false => settled,
            true if may_be_ready => Span(last.0 + last.max(builder.election_timeouts(STANDBY_TIMEOUTS)).0),
            true => TIME_MAX.max(builder.election_timeouts(TIMEOUTS_MAX)),
        };
        if enough <= until {
            let ready = stages(builder).find(|end| settled <= *end).expect("the stages never end");
            return cluster_at(builder, ready, &start.events);
        }
    }
    unreachable!("the stages never end")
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
        let is_checked = deployment.checks_readiness || shows_readiness && system.roles.0.is_empty();
        if is_checked || deployment.is_job || !system.has_clients {
            continue;
        }
        signs.push(first(&|it| it.kind == SurveyEventKind::Answer { is_update: true }));
        signs.push(first(&|it| it.node == node && is_socket_call(it)));
        if builder.system.declaration.roles.has_clients_at(node) {
            signs.push(first(&|it| it.node == node && matches!(it.kind, SurveyEventKind::Answer { .. })));
        }
        // A node may answer alone before it joins the others.
        if 1 < builder.scenario.cluster.nodes {
            signs.push(first(
                &|it| matches!(it.kind, SurveyEventKind::PacketTo(to) if to == node || it.node == node),
            ));
        }
    }
    signs
}

/// Describes the cluster as it is at the time `ready`.
fn cluster_at(builder: &ScenarioBuilder<'_>, ready: Span, events: &[SurveyEvent]) -> ReadyCluster {
    let until = |time: Span| events.partition_point(|it| it.at.since_start() <= time);
    let so_far = &events[..until(ready)];
    let recent = &events[until(ready / 2)..until(ready)];
    let packets = |one: NodeId, other: Option<NodeId>| {
        let is_link =
            |ends: [NodeId; 2]| ends.contains(&one) && other.is_none_or(|other| ends.contains(&other));
        recent
            .iter()
            .filter(|it| matches!(it.kind, SurveyEventKind::PacketTo(to) if is_link([it.node, to])))
            .count()
    };
    let leads = |node| {
        let last = so_far.iter().rfind(|it| it.node == node && matches!(it.kind, SurveyEventKind::Leads(_)));
        last.is_some_and(|it| it.kind == SurveyEventKind::Leads(true))
    };
    let updates = |node| {
        recent.iter().any(|it| it.node == node && it.kind == SurveyEventKind::Answer { is_update: true })
    };
    let answers =
        |node| so_far.iter().any(|it| it.node == node && matches!(it.kind, SurveyEventKind::Answer { .. }));
    let takes_all_updates = |node| node_ids(builder).all(|other| updates(other) == (other == node));
    // The leader is the node that says so, or else the busiest one, or else the only one that takes updates.
    let leader_rank = |node: &NodeId| Reverse((leads(*node), packets(*node, None), takes_all_updates(*node)));
    let leader = node_ids(builder).min_by_key(leader_rank).expect("a cluster has a node");
    let mut ranking = Vec::from_iter(node_ids(builder));
    ranking.sort_shared_by_key(|node| (*node != leader, Reverse(packets(*node, Some(leader)))));
    let lacks = |is_wanted: fn(&SurveyEventKind) -> bool| !events.iter().any(|it| is_wanted(&it.kind));
    ReadyCluster {
        delay: ready - builder.election_timeouts(START),
        age: Span::ZERO,
        ranking: ranking.into_iter().map(NodeId::get).collect(),
        shows_suite: events.iter().any(shows_suite),
        suite: None,
        has_leader: leads(leader),
        do_all_answer: node_ids(builder)
            .filter(|node| builder.system.declaration.roles.has_clients_at(*node))
            .all(answers),
        lacks_packets: lacks(|kind| matches!(kind, SurveyEventKind::PacketTo(_))),
        lacks_datagrams: lacks(|kind| *kind == SurveyEventKind::SocketCall { is_datagram: true }),
        lacks_syncs: lacks(|kind| matches!(kind, SurveyEventKind::FilePoint(CrashPoint::BeforeSync, _))),
    }
}

pub(super) fn is_socket_call(event: &SurveyEvent) -> bool {
    matches!(event.kind, SurveyEventKind::SocketCall { .. })
}
