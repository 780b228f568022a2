//! The claim of a random scenario, which lists its features.

use crate::scenarios::SystemDescription;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::text::serialized_name::serialized_name;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::message_wording::count;
use seaworthy_engine::scenarios::model::{Action, Cluster, ReadModeName, TimelineEvent, Verdict, Workload};
use seaworthy_engine::scenarios::scalar::Ppm;
use std::fmt::Write;

pub(crate) fn claim(system: &SystemDescription, scenario: &Scenario) -> String {
    format!("All properties hold with {}.", describe_for(system, scenario))
}

/// The features of a scenario that differ from the defaults, in one line: `3 nodes, no PreVote, 4 clients, loss 0.012,
/// crash, one_way`.
pub(crate) fn describe(scenario: &Scenario) -> String {
    let Scenario { cluster, network, .. } = scenario;
    let mut features = vec![count(cluster.nodes, "node")];
    let mut add = |condition: bool, feature: &str| {
        if condition {
            features.push(feature.to_owned());
        }
    };
    add(!cluster.pre_vote, "no PreVote");
    add(!cluster.check_quorum, "no CheckQuorum");
    add(cluster.max_batch_entries == 1, "one entry per message");
    add(cluster.max_inflight_messages == 1, "one message in flight");
    add(0 < cluster.spares, &count(cluster.spares, "spare"));
    add(!cluster.learners.is_empty(), "a learner");
    add(0 < cluster.snapshot_interval && cluster.snapshot_interval < 1_000, "frequent snapshots");
    add(0 < cluster.snapshot_bytes, "snapshots by size");
    add(cluster.max_chunk_bytes < 1_000, "small snapshot chunks");
    add(cluster.max_batch_bytes < 1_000, "small messages");
    add(cluster.max_inflight_bytes < 1_000, "few bytes in flight");
    add(cluster.max_uncommitted_bytes < 1_000, "few uncommitted bytes");
    add(cluster.max_pending_reads < 10, "few pending reads");
    add(cluster.max_sessions < 100, "few sessions");
    add(cluster.session_lifetime < 1_000, "short sessions");
    add(network.fifo, "ordered links");
    add(network.capacity.is_some(), "links with little capacity");
    add(Ppm::ZERO < network.loss, &format!("loss {}", decimal(network.loss)));
    add(Ppm::ZERO < network.duplicate, &format!("duplicates {}", decimal(network.duplicate)));
    add(Ppm::ZERO < network.client_loss, &format!("client loss {}", decimal(network.client_loss)));
    add(!network.links.is_empty(), "one bad link");
    add(!scenario.disk.nodes.is_empty(), "one slow disk");
    add(scenario.disk.files, "files");
    add(scenario.disk.files && scenario.disk.segment_size < 1_000, "small segments");
    add(scenario.disk.files && scenario.disk.torn_sectors, "torn sectors");
    add(0 < scenario.cpu.slowdown, "work that takes time");
    add(1 < scenario.cpu.state_scale, "a large state");
    add(!scenario.cpu.nodes.is_empty(), "one slow host");
    add(!scenario.clocks.is_empty(), "wrong clocks");
    add(scenario.liveness.surviving_quorum, "only a quorum survives");
    add(scenario.liveness.recovery_check, "recovery check");
    add(!cluster.initial.is_empty(), "diverged logs");
    add(scenario.has_old_version(), "two versions");
    add(!scenario.late_nodes.is_empty(), "a node that starts late");
    let scheduled = |which: fn(&TimelineEvent) -> bool| scenario.timeline.iter().any(which);
    let hangs = |event: &TimelineEvent| matches!(event.action, Action::SlowDisk { .. });
    let cuts = |event: &TimelineEvent| matches!(event.action, Action::Sever { .. } | Action::Cut { .. });
    add(scheduled(|event| matches!(event.action, Action::Isolate(_))), "isolated at the start");
    add(scheduled(hangs), "disks that hang");
    add(scheduled(cuts), "a lasting partial partition");
    add(!scenario.fault_points.is_empty(), &count(scenario.fault_points.len() as u64, "fault point"));
    let mut rules: Vec<String> = Vec::new();
    for rule in &scenario.rules {
        let kind = rule.kind.as_ref().map_or_else(|| "messages".to_owned(), ToString::to_string);
        let fault = match rule.verdict {
            Verdict::Duplicate(_) => "duplicated",
            Verdict::Drop => "dropped",
            Verdict::Delay(_) | Verdict::Deliver => "delayed",
        };
        let feature = format!("{fault} {kind}");
        add(!rules.contains(&feature), &feature);
        rules.push(feature);
    }
    if let Some(workload) = &scenario.workload {
        let Workload { clients, keys, sticky_readers, sticky_writers, .. } = workload;
        add(true, &count((*clients).into(), "client"));
        add(0 < *sticky_readers, &count((*sticky_readers).into(), "sticky reader"));
        add(0 < *sticky_writers, &count((*sticky_writers).into(), "sticky writer"));
        add(*keys == 1, "one key");
        add(Ppm::ZERO < workload.misdirected, "misdirected requests");
        add(Ppm::ZERO < workload.resend, "unnecessary retries");
        add(workload.stop.is_some(), "clients that stop early");
        add(workload.reads.contains_key(&ReadModeName::Lease), "lease reads");
        add(workload.reads.contains_key(&ReadModeName::Follower), "follower reads");
        add(workload.reads.contains_key(&ReadModeName::Stale), "stale reads");
    }
    for nemesis in &scenario.nemesis {
        add(true, &serialized_name(&nemesis.fault));
    }
    features.join(", ")
}

/// Like [`describe`], but without the settings of a Raft that mean nothing to `system`.
pub fn describe_for(system: &SystemDescription, scenario: &Scenario) -> String {
    let capabilities = &system.declaration.capabilities;
    if system.declaration.server.is_some() {
        return describe_for_server(scenario);
    }
    if capabilities.shows_raft_state() {
        return describe(scenario);
    }
    // A setting with its default value is not mentioned.
    let mut scenario = scenario.clone();
    let defaults = Cluster::default();
    let cluster = &mut scenario.cluster;
    cluster.pre_vote |= !capabilities.has(Feature::PreVote);
    cluster.check_quorum |= !capabilities.has(Feature::CheckQuorum);
    if !capabilities.has(Feature::Snapshots) {
        cluster.snapshot_interval = defaults.snapshot_interval;
        cluster.max_chunk_bytes = defaults.max_chunk_bytes;
    }
    if !system.declaration.has_sessions() {
        cluster.max_sessions = defaults.max_sessions;
        cluster.session_lifetime = defaults.session_lifetime;
    }
    if !capabilities.has(Feature::FollowerReads)
        && let Some(workload) = &mut scenario.workload
    {
        workload.reads.remove(&ReadModeName::Follower);
    }
    describe(&scenario)
}

/// The most settings of a server that a claim lists, so that it stays short.
const SETTINGS_MAX: usize = 6;

/// A server always has files and ignores the settings of a Raft, so its runs differ mostly in their faults.
fn describe_for_server(scenario: &Scenario) -> String {
    let mut features = vec![count(scenario.cluster.nodes, "node")];
    features.extend(scenario.workload.iter().map(|workload| count(workload.clients.into(), "client")));
    features.extend(scenario.operations.workloads.iter().map(|kind| kind.name().to_owned()));
    if 0 < scenario.operations.value_size {
        features.push("large values".to_owned());
    }
    features.extend(scenario.named_settings().into_iter().take(SETTINGS_MAX));
    let random = scenario.nemesis.iter().map(|nemesis| serialized_name(&nemesis.fault));
    let scheduled = scenario.timeline.iter().filter_map(|event| event.action.fault_kind());
    let scheduled = scheduled.filter(|kind| ![FaultKind::Restart, FaultKind::Heal].contains(kind));
    let points = (!scenario.fault_points.is_empty()).then(|| "fault points".to_owned());
    for fault in random.chain(scheduled.map(|kind| kind.name().to_owned())).chain(points) {
        if !features.contains(&fault) {
            features.push(fault);
        }
    }
    features.join(", ")
}

/// The probability as a decimal number: `0.012`.
fn decimal(probability: Ppm) -> String {
    let mut text = String::new();
    let parts = probability.get();
    write!(text, "{}.{:06}", parts / 1_000_000, parts % 1_000_000).expect("a string takes all text");
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}
