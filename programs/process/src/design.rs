//! Parses the fields of `hello` that declare a system's design, and converts them to the engine's types.

use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::declarations::design::{DeclaredDesign, Design};
use seaworthy_engine::base::declarations::server_design::{DeclaredServer, ServerDesign};
use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::base::workloads::Workload;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::num::NonZeroU64;
use std::time::Duration;

/// Each field stands for the method of [`Design`] with the same name.
#[derive(Deserialize)]
pub struct DesignJson {
    quorums: Option<Vec<QuorumsJson>>,
    always_on: Option<Vec<Feature>>,
    campaigns_at_boot: Option<bool>,
    blocking_sync: Option<bool>,
    late_proposals: Option<bool>,
    no_early_reads: Option<bool>,
    leader_replaces_vote: Option<bool>,
    early_vote_requests: Option<bool>,
    names_current_leader: Option<bool>,
    removal_is_final: Option<bool>,
    learners_campaign: Option<bool>,
    one_leader_per_term: Option<bool>,
    answers_every_request: Option<bool>,
    recovers_answer_rate: Option<bool>,
    downgrades: Option<bool>,
    timeouts: Option<TimeoutsJson>,
    cluster_sizes: Option<Vec<u64>>,
}

#[derive(Deserialize)]
#[serde(expecting = "quorums, as in {\"voters\":4,\"election\":3,\"commit\":2}")]
struct QuorumsJson {
    voters: u64,
    election: u64,
    commit: u64,
}

/// A system's own timeouts, in microseconds.
#[derive(Deserialize)]
#[serde(expecting = "an object with `heartbeat_interval`, `election_timeout_min` and `election_timeout_max`")]
struct TimeoutsJson {
    heartbeat_interval: u64,
    election_timeout_min: u64,
    election_timeout_max: u64,
}

/// The field `server`. The manual's table is generated from these comments.
#[derive(Debug, Deserialize)]
#[serde(expecting = "an object, as in {\"operator_commands\":[\"compact\"]}")]
pub struct ServerJson {
    /// Up to 200 command names for the `operate` event.
    operator_commands: Option<Vec<String>>,
    disk_size: Option<u64>,
    detects_damage: Option<bool>,
    posix_names: Option<bool>,
    supervised: Option<bool>,
    survives_lost_disk: Option<bool>,
    nodes_losing_power: Option<NonZeroU64>,
    power_loss_keeps_prefix: Option<bool>,
    max_nodes_down: Option<NonZeroU64>,
    recovery_time: Option<u64>,
    /// The most microseconds that a client's host takes to reply to a request. If you set it, clients wait long enough to
    /// receive that reply.
    client_timeout: Option<u64>,
    stop_grace_period: Option<u64>,
    /// The revision of the server protocol that the program implements, from 1 (the default) to 5.
    pub(super) revision: Option<u32>,
    /// The workloads, as in a system file, but with `redelivers_within` and `lease` in microseconds. `hello` then needs no
    /// `guarantee`, and must not list `commands`.
    #[serde(default, deserialize_with = "super::workloads::deserialize")]
    pub(super) workloads: Vec<Workload>,
    max_value_size: Option<u64>,
    /// The names of up to 200 assertions.
    assertions: Option<Vec<String>>,
    /// Whether the operator's host can change the membership.
    members: Option<bool>,
    /// Whether the operator's host receives an `after_faults` event for each member.
    after_faults: Option<bool>,
    ready_command: Option<bool>,
    /// Whether a host can be checkpointed with the `copy` input.
    pub(super) copies: Option<bool>,
    /// Whether a host accepts the contents of its disk by reference.
    shared_extents: Option<bool>,
    /// Whether each operation takes a lot of real time. Random scenarios then contain fewer operations.
    costly_operations: Option<bool>,
    /// The path at which programs see the root directory, for use in reports. The default is `"/"`.
    mount: Option<String>,
    /// Only the host of a system file sends this field and the next four.
    leads_command: Option<bool>,
    varied_variables: Option<BTreeMap<String, Vec<String>>>,
    overridden_variables: Option<BTreeMap<String, Vec<String>>>,
    forbidden_lines: Option<Vec<String>>,
    idle_checks: Option<BTreeMap<String, Excuse>>,
    /// The shell command that starts a host's process, for example to skip a build step. The default is the value of
    /// `--system`.
    pub(super) command: Option<String>,
    /// Only the host of a system file sends it. A process of `command` can be copied before its `start`, and takes another
    /// `start` after `reset`. A copy needs no watchdog: if `copy` names no group, it leads its own.
    pub(super) launches: Option<bool>,
}

impl ServerJson {
    pub(super) fn design(&self) -> ServerDesign {
        let defaults = DeclaredServer::default();
        let from_micros = |micros: u64| Span(micros.saturating_mul(1_000));
        DeclaredServer {
            operator_commands: self.operator_commands.clone().unwrap_or_default(),
            disk_size: self.disk_size.unwrap_or(defaults.disk_size),
            detects_damage: self.detects_damage.unwrap_or(false),
            posix_names: self.posix_names.unwrap_or(false),
            is_supervised: self.supervised.unwrap_or(false),
            survives_lost_disk: self.survives_lost_disk.unwrap_or(false),
            nodes_losing_power: self.nodes_losing_power.map(NonZeroU64::get),
            power_loss_keeps_prefix: self.power_loss_keeps_prefix.unwrap_or(false),
            max_nodes_down: self.max_nodes_down.map(NonZeroU64::get),
            recovery_time: self.recovery_time.map(from_micros),
            client_timeout: self.client_timeout.map(from_micros),
            stop_grace_period: self.stop_grace_period.map(from_micros),
            has_checkpoints: self.copies.unwrap_or(false),
            has_leads_command: self.leads_command.unwrap_or(false),
            has_shared_extents: self.shared_extents.unwrap_or(false),
            has_costly_operations: self.costly_operations.unwrap_or(false),
            mount: self.mount.as_deref().unwrap_or_default().trim_end_matches('/').to_owned(),
            settings: self.varied_variables.clone().unwrap_or_default(),
            overridden_settings: self.overridden_variables.clone().unwrap_or_default(),
            forbidden_lines: self.forbidden_lines.clone().unwrap_or_default(),
            idle_checks: self.idle_checks.clone().unwrap_or_default(),
            workloads: self.workloads.clone(),
            assertions: self.assertions.clone().unwrap_or_default(),
            changes_members: self.members.unwrap_or(false),
            operates_after_faults: self.after_faults.unwrap_or(false),
            has_ready_command: self.ready_command.unwrap_or(false),
            ..DeclaredServer::default()
        }
        .builder()
        .max_value_size(self.max_value_size.unwrap_or(defaults.max_value_size))
        .revision(self.revision.unwrap_or(1))
    }
}

impl From<DesignJson> for Design {
    fn from(json: DesignJson) -> Self {
        let mut design = DeclaredDesign {
            campaigns_at_boot: json.campaigns_at_boot.unwrap_or(false),
            blocking_sync: json.blocking_sync.unwrap_or(false),
            late_proposals: json.late_proposals.unwrap_or(false),
            no_early_reads: json.no_early_reads.unwrap_or(false),
            leader_replaces_vote: json.leader_replaces_vote.unwrap_or(false),
            early_vote_requests: json.early_vote_requests.unwrap_or(false),
            names_current_leader: json.names_current_leader.unwrap_or(false),
            removal_is_final: json.removal_is_final.unwrap_or(false),
            learners_campaign: json.learners_campaign.unwrap_or(false),
            one_leader_per_term: json.one_leader_per_term.unwrap_or(false),
            answers_every_request: json.answers_every_request.unwrap_or(false),
            recovers_answer_rate: json.recovers_answer_rate.unwrap_or(false),
            // This has an effect only if there is an old program.
            downgrades: json.downgrades.unwrap_or(false),
            ..DeclaredDesign::default()
        }
        .builder();
        for QuorumsJson { voters, election, commit } in json.quorums.into_iter().flatten() {
            design = design.quorums(voters, election, commit);
        }
        if let Some(json) = json.timeouts {
            let micros = [json.heartbeat_interval, json.election_timeout_min, json.election_timeout_max];
            let [heartbeat, min, max] = micros.map(Duration::from_micros);
            design = design.timeouts(heartbeat, min, max);
        }
        if let Some(sizes) = json.cluster_sizes.filter(|sizes| !sizes.is_empty()) {
            design = design.cluster_sizes(sizes);
        }
        json.always_on.into_iter().flatten().fold(design, Self::always_on)
    }
}
