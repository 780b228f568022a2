//! Builds the hosts and the settings that a scenario describes.

use crate::base::collections::sorted_map::SortedMap;
use crate::base::declarations::capabilities::{Capabilities, Feature};
use crate::base::declarations::declaration::Declaration;
use crate::base::fault::FaultKind;
use crate::base::observation::{HardStateFact, View};
use crate::base::time::{Span, Time};
use crate::engine::host::clock::Clock;
use crate::engine::host::cpu::Cpu;
use crate::engine::host::storage::{Disk, Settings};
use crate::engine::host::{Host, Standing, Timer, base_sync};
use crate::interface::replica::{InitialState, Replica, ReplicaType};
use crate::scenarios::model::Scenario;
use crate::scenarios::scalar::Ppm;
use seaworthy_core::config::Config;
use seaworthy_core::injected_bug::InjectedBugs;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{LogIndex, NodeId, Term};
use std::collections::VecDeque;
use std::num::NonZeroU64;
use std::sync::Arc;

/// The members with which the cluster starts.
pub(super) fn founders(scenario: &Scenario) -> Membership {
    let learns = |node: &NodeId| scenario.cluster.learners.contains(&node.get());
    let (learners, voters): (Vec<_>, Vec<_>) =
        (1..=scenario.cluster.nodes).map(NodeId::new).partition(learns);
    Membership { learners, ..Membership::new(voters) }
}

/// The host of a node that has not started, with the initial disk of the scenario.
pub(super) fn host<R: Replica>(
    replica_type: &ReplicaType<R>,
    scenario: &Scenario,
    declaration: &Declaration,
    id: NodeId,
    membership: &Membership,
    bugs: InjectedBugs,
) -> Host<R> {
    let clock = scenario.clocks.iter().find(|clock| clock.node == id.get());
    let initial = scenario.cluster.initial.iter().find(|initial| initial.node == id.get());
    let is_founder = id.get() <= scenario.cluster.nodes;
    let limits = scenario.cluster.session_limits();
    let mut founder = InitialState { membership: membership.clone(), limits, ..InitialState::default() };
    if let Some(initial) = initial {
        let vote = initial.vote.and_then(NodeId::try_new);
        founder.hard_state = HardStateFact { term: Term(initial.term), vote };
        founder.log = initial.log.iter().copied().map(Term).collect();
    }
    let deployment = declaration.roles.deployment_of(id);
    let drift = match clock {
        Some(clock) if !deployment.rules_out(FaultKind::ClockDrift) => clock.drift_ppm,
        _ => 0,
    };
    let awaits_others = !deployment.after.is_empty();
    Host {
        id,
        replica: None,
        // The host of a waiting node is already on, so it refuses connections.
        has_power: awaits_others,
        awaits_others,
        has_finished: false,
        is_stopping: false,
        is_awaited: false,
        loses_power: false,
        has_had_disk_fault: false,
        paused: false,
        pauses: 0,
        crash_mid_step: false,
        backlog: VecDeque::new(),
        implies_snapshot: false,
        sync_due: Time::ZERO,
        holds_syncs: false,
        cpu: Cpu::of(&scenario.cpu, id),
        busy_until: Time::ZERO,
        disk: Disk::new(
            Settings::new(&scenario.disk, id, bugs),
            if is_founder { (replica_type.founding_disk)(&founder) } else { (replica_type.blank_disk)() },
            base_sync(scenario, id),
        )
        .with_blank(replica_type.blank_disk),
        clock: Clock::new(clock.map_or(Span::ZERO, |clock| clock.offset), drift),
        timer: Timer::default(),
        held: Vec::new(),
        held_facts: VecDeque::new(),
        held_replies: Vec::new(),
        campaigned_at: None,
        log_end_when_elected: LogIndex::ZERO,
        election: 0,
        view: View::new(id, Arc::new(membership.clone())),
        pending_requests: SortedMap::new(),
        background_work: 0,
        incarnation: 0,
        next_version: scenario.first_version_of(id.get()),
        wiped: false,
        shut_down: false,
        standing: Standing::Member,
    }
}

/// The settings of a node.
pub(super) fn config(scenario: &Scenario, system: &Capabilities, id: NodeId, seed: u64) -> Config {
    let cluster = &scenario.cluster;
    let size = |limit: u32| usize::try_from(limit).expect("a limit fits into memory");
    Config {
        id,
        seed,
        election_timeout_min: cluster.election_timeout_min.into(),
        election_timeout_max: cluster.election_timeout_max.into(),
        heartbeat_interval: cluster.heartbeat_interval.into(),
        pre_vote: cluster.pre_vote,
        check_quorum: cluster.check_quorum,
        lease_drift_ppm: cluster.lease_drift.map(Ppm::get),
        max_batch_entries: size(cluster.max_batch_entries),
        max_batch_bytes: size(cluster.max_batch_bytes),
        max_inflight_messages: size(cluster.max_inflight_messages),
        max_inflight_bytes: size(cluster.max_inflight_bytes),
        max_entry_bytes: size(cluster.max_entry_bytes),
        max_uncommitted_bytes: size(cluster.max_uncommitted_bytes),
        max_pending_reads: size(cluster.max_pending_reads),
        max_apply_entries: size(cluster.max_apply_entries),
        snapshot_interval: if system.has(Feature::Snapshots) {
            NonZeroU64::new(cluster.snapshot_interval)
        } else {
            None
        },
        trailing_entries: cluster.trailing_entries,
        snapshot_bytes: NonZeroU64::new(cluster.snapshot_bytes),
        max_chunk_bytes: size(cluster.max_chunk_bytes),
        ..Config::new(id, seed)
    }
}
