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

// A limit is mentioned if it is below these.
const FEW_ENTRIES: u64 = 1_000;
const FEW_BYTES: u32 = 1_000;
const FEW_READS: u32 = 10;
const FEW_SESSIONS: u32 = 100;

pub(crate) fn claim(system: &SystemDescription, scenario: &Scenario) -> String {
    format!("All properties hold with {}.", describe_for(system, scenario))
}

/// The features of a scenario that differ from the defaults, in one line: `3 nodes, no PreVote, 4 clients, loss 0.012,
/// crash, one_way`.
pub(crate) fn describe(scenario: &Scenario) -> String {
    let mut features = vec![count(scenario.cluster.nodes, "node")];
    describe_cluster(&scenario.cluster, &mut features);
    describe_environment(scenario, &mut features);
    describe_faults(scenario, &mut features);
    features.extend(faults_of_rules(scenario));
    if let Some(workload) = &scenario.workload {
        features.push(count(workload.clients.into(), "client"));
        describe_workload(workload, &mut features);
    }
    features.extend(scenario.nemesis.iter().map(|nemesis| serialized_name(&nemesis.fault)));
    features.join(", ")
}

/// Returns a function that adds a feature to `features` if its condition holds.
fn conditional_adder(features: &mut Vec<String>) -> impl FnMut(bool, &str) {
    move |condition, feature| {
        if condition {
            features.push(feature.to_owned());
        }
    }
}

fn describe_cluster(cluster: &Cluster, features: &mut Vec<String>) {
    let mut add_if = conditional_adder(features);
    add_if(!cluster.pre_vote, "no PreVote");
    add_if(!cluster.check_quorum, "no CheckQuorum");
    add_if(cluster.max_batch_entries == 1, "one entry per message");
    add_if(cluster.max_inflight_messages == 1, "one message in flight");
    add_if(0 < cluster.spares, &count(cluster.spares, "spare"));
    add_if(!cluster.learners.is_empty(), "a learner");
    add_if((1..FEW_ENTRIES).contains(&cluster.snapshot_interval), "frequent snapshots");
    add_if(0 < cluster.snapshot_bytes, "snapshots by size");
    add_if(cluster.max_chunk_bytes < FEW_BYTES, "small snapshot chunks");
    add_if(cluster.max_batch_bytes < FEW_BYTES, "small messages");
    add_if(cluster.max_inflight_bytes < FEW_BYTES, "few bytes in flight");
    add_if(cluster.max_uncommitted_bytes < FEW_BYTES, "few uncommitted bytes");
    add_if(cluster.max_pending_reads < FEW_READS, "few pending reads");
    add_if(cluster.max_sessions < FEW_SESSIONS, "few sessions");
    add_if(cluster.session_lifetime < FEW_ENTRIES, "short sessions");
}

fn describe_environment(scenario: &Scenario, features: &mut Vec<String>) {
    let mut add_if = conditional_adder(features);
    let Scenario { cluster, network, .. } = scenario;
    add_if(network.fifo, "ordered links");
    add_if(network.capacity.is_some(), "links with little capacity");
    add_if(Ppm::ZERO < network.loss, &format!("loss {}", decimal(network.loss)));
    add_if(Ppm::ZERO < network.duplicate, &format!("duplicates {}", decimal(network.duplicate)));
    add_if(Ppm::ZERO < network.client_loss, &format!("client loss {}", decimal(network.client_loss)));
    add_if(!network.links.is_empty(), "one bad link");
    add_if(!scenario.disk.nodes.is_empty(), "one slow disk");
    add_if(scenario.disk.files, "files");
    add_if(scenario.disk.files && scenario.disk.segment_size < u64::from(FEW_BYTES), "small segments");
    add_if(scenario.disk.files && scenario.disk.torn_sectors, "torn sectors");
    add_if(0 < scenario.cpu.slowdown, "work that takes time");
    add_if(1 < scenario.cpu.state_scale, "a large state");
    add_if(!scenario.cpu.nodes.is_empty(), "one slow host");
    add_if(!scenario.clocks.is_empty(), "wrong clocks");
    add_if(scenario.liveness.surviving_quorum, "only a quorum survives");
    add_if(scenario.liveness.recovery_check, "recovery check");
    add_if(!cluster.initial.is_empty(), "diverged logs");
    add_if(scenario.has_old_version(), "two versions");
    add_if(!scenario.late_nodes.is_empty(), "a node that starts late");
}

fn describe_faults(scenario: &Scenario, features: &mut Vec<String>) {
    let mut add_if = conditional_adder(features);
    let scheduled = |which: fn(&TimelineEvent) -> bool| scenario.timeline.iter().any(which);
    let hangs = |event: &TimelineEvent| matches!(event.action, Action::SlowDisk { .. });
    let cuts = |event: &TimelineEvent| matches!(event.action, Action::Sever { .. } | Action::Cut { .. });
    add_if(scheduled(|event| matches!(event.action, Action::Isolate(_))), "isolated at the start");
    add_if(scheduled(hangs), "disks that hang");
    add_if(scheduled(cuts), "a lasting partial partition");
    add_if(!scenario.fault_points.is_empty(), &count(scenario.fault_points.len() as u64, "fault point"));
}

/// What the rules do to which kinds of messages, without repetitions.
fn faults_of_rules(scenario: &Scenario) -> Vec<String> {
    let mut features = Vec::new();
    for rule in &scenario.rules {
        let kind = rule.kind.as_ref().map_or_else(|| "messages".to_owned(), ToString::to_string);
        let fault = match rule.verdict {
            Verdict::Duplicate(_) => "duplicated",
            Verdict::Drop => "dropped",
            Verdict::Delay(_) | Verdict::Deliver => "delayed",
        };
        let feature = format!("{fault} {kind}");
        if !features.contains(&feature) {
            features.push(feature);
        }
    }
    features
}

fn describe_workload(workload: &Workload, features: &mut Vec<String>) {
    let mut add_if = conditional_adder(features);
    let Workload { keys, sticky_readers, sticky_writers, .. } = workload;
    add_if(0 < *sticky_readers, &count((*sticky_readers).into(), "sticky reader"));
    add_if(0 < *sticky_writers, &count((*sticky_writers).into(), "sticky writer"));
    add_if(*keys == 1, "one key");
    add_if(Ppm::ZERO < workload.misdirected, "misdirected requests");
    add_if(Ppm::ZERO < workload.resend, "unnecessary retries");
    add_if(workload.stop.is_some(), "clients that stop early");
    add_if(workload.reads.contains_key(&ReadModeName::Lease), "lease reads");
    add_if(workload.reads.contains_key(&ReadModeName::Follower), "follower reads");
    add_if(workload.reads.contains_key(&ReadModeName::Stale), "stale reads");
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
    // Hide each setting that the system lacks by giving it its default value, which `describe` doesn't mention.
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
    let mut faults = Vec::from_iter(scenario.nemesis.iter().map(|nemesis| serialized_name(&nemesis.fault)));
    for kind in scenario.timeline.iter().filter_map(|event| event.action.fault_kind()) {
        let is_repair = matches!(kind, FaultKind::Restart | FaultKind::Heal);
        if !is_repair {
            faults.push(kind.name().to_owned());
        }
    }
    if !scenario.fault_points.is_empty() {
        faults.push("fault points".to_owned());
    }
    for fault in faults {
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
