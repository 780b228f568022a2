//! The one record of what a system shows, assumes, supports and promises.

use super::invalid_field::InvalidField;
use crate::base::cluster::node_role::{FIXED_NODES_MAX, NodeRoles, name_of_node};
use crate::base::control_runs::served_requests::{FaultFreeEnds, FaultFreeServices};
use crate::base::control_runs::suite_control::{KnownSuiteControls, SuiteControl};
use crate::base::declarations::capabilities::{Capabilities, Feature, Shows};
use crate::base::declarations::design::DeclaredDesign;
use crate::base::declarations::server_design::DeclaredServer;
use crate::base::excuse::Excuse;
use crate::base::fault::host_fault::HostFault;
use crate::base::fault::{FAULT_KINDS, FaultKind, MACHINE_REVISION, ProtocolNeeds, ServerNeeds};
use crate::base::property::{Need, Property, Unchecked};
use crate::base::time::Span;
use crate::base::workloads::Workload;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::NodeId;
use std::sync::{Arc, OnceLock};

/// The final reads wait at least this long for a lagging server, so that shrinking can't turn a delay into a lost update.
pub(crate) const FINAL_READS_TIME_LIMIT: Span = Span::seconds(60);

/// The revision of the server protocol that lets an SDK report assertions.
const ASSERTIONS_REVISION: u32 = 3;

/// How clients send requests that change the state. Reads are always retried.
///
/// Without sessions, `request.session` is the client's number, and `request.sequence` counts its operations from 1. A
/// system that exposes its applied entries always uses sessions, because its
/// [`Service`](crate::interface::replica::Service) needs them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Requests {
    /// The client opens a session first, and retries each request, at any node, until it gets an answer or reaches its
    /// `operation_timeout`.
    #[default]
    InSessions,
    /// The client retries without a session. Use this if the system detects duplicate requests itself, or can safely
    /// execute them twice.
    Retried,
    /// The client sends each request once, without a session. If no answer arrives, the outcome is unknown. The client
    /// retries only after a refusal, which promises that the request had no effect.
    ///
    /// The client waits for twice its `attempt_timeout`, and `Refusal::Unknown` also leaves the outcome unknown. A node can
    /// still receive the request twice, because the network may duplicate a message that forwards it, unless the system
    /// declares `assumes_no_duplicates`.
    AtMostOnce,
}

/// What a system declares. The constants and [`Guarantees`](crate::interface::replica::guarantees::Guarantees) of a replica convert into it, and so does the
/// `hello` of a process. Generators, validation, the world and the checkers read it. It is private, so it can get new fields.
#[derive(Clone, Debug)]
pub struct Declaration {
    pub capabilities: Capabilities,
    /// Whether the system promises convergence instead of linearizability.
    pub converges: bool,
    /// Whether the system promises neither convergence nor linearizability, so its answers aren't checked.
    pub lacks_guarantee: bool,
    pub read_your_writes: bool,
    pub monotonic_reads: bool,
    pub requests: Requests,
    pub has_clients: bool,
    pub roles: NodeRoles,
    pub design: DeclaredDesign,
    /// `None` unless the system is a server, whose nodes use sockets and files.
    pub server: Option<DeclaredServer>,
    pub unchecked: Unchecked,
    /// The properties that are unchecked although the user didn't switch them off, each with the reason.
    pub unavailable: &'static [(Property, Excuse)],
    /// Whether the system's code runs inside the simulator's process.
    pub is_linked: bool,
    /// Which nodes serve which requests. A server can't declare this, so runs without faults measure it.
    pub fault_free_services: FaultFreeServices,
    /// Which nodes are meant to exit, which is measured in the same way.
    pub fault_free_ends: FaultFreeEnds,
    pub known_suite_controls: KnownSuiteControls,
    /// A mistake in a folder of test commands, which only a node that starts can find. Clones share it.
    pub mistake_in_tests: Arc<OnceLock<String>>,
    /// `None` unless this is a control run for a failed suite.
    pub suite_control: Option<SuiteControl>,
    /// Whether a supervisor may skip starts that cannot succeed. The caller must then repeat a run whose report `doubts_skipped_starts`.
    pub may_skip_starts: bool,
}

impl Declaration {
    /// A linearizable system with sessions, whose nodes are all alike.
    pub fn new(capabilities: Capabilities) -> Self {
        Self {
            capabilities,
            converges: false,
            lacks_guarantee: false,
            read_your_writes: false,
            monotonic_reads: false,
            requests: Requests::InSessions,
            has_clients: true,
            roles: NodeRoles::default(),
            design: DeclaredDesign::default(),
            server: None,
            unavailable: &[],
            is_linked: false,
            fault_free_services: FaultFreeServices::default(),
            fault_free_ends: FaultFreeEnds::default(),
            known_suite_controls: KnownSuiteControls::default(),
            mistake_in_tests: Arc::default(),
            suite_control: None,
            may_skip_starts: false,
            unchecked: Unchecked { by_system: capabilities.unchecked, ..Unchecked::default() },
        }
    }

    /// Whether a step is likely to take only microseconds. A server has a runtime, and a convergent system sends and compares
    /// whole states.
    pub fn has_cheap_steps(&self) -> bool {
        self.is_linked && self.server.is_none() && !self.converges
    }

    /// Adds the capabilities that follow from the guarantees and the roles. Fails if the roles are invalid, or
    /// conflict with a feature.
    pub fn completed(mut self) -> Result<Self, String> {
        self.roles.validate()?;
        for feature in [Feature::MinorityDown, Feature::MembershipChanges] {
            if !self.roles.0.is_empty() && self.capabilities.has(feature) {
                return Err(format!(
                    "a system with roles cannot have the feature {feature:?}, whose scenarios treat all nodes alike"
                ));
            }
        }
        // Applied entries can be compared only if the system puts commands in one order, and has commands or a Raft log.
        let has_entries = self.has_clients || self.capabilities.shows_raft_state();
        if self.converges || !has_entries {
            self.capabilities.shows = Shows::Answers;
        }
        self.capabilities.min_voters = self.capabilities.min_voters.max(self.roles.min_nodes());
        Ok(self)
    }

    /// Adds a design and the capabilities that follow from it. Fails if the design is invalid.
    pub fn with_design(mut self, design: impl Into<DeclaredDesign>) -> Result<Self, InvalidField> {
        let mut design = design.into();
        if let Some(mistake) = design.mistake.take() {
            return Err(mistake);
        }
        match &design.server {
            Some(server) => validate_fault_names(&server.unsupported_faults)?,
            None => self.validate_protocol_sizes(&design.cluster_sizes)?,
        }
        self.adopt_cluster_sizes(&design.cluster_sizes)?;
        if !design.always_on.iter().all(|feature| self.capabilities.has(*feature)) {
            self.capabilities.features = [self.capabilities.features, &design.always_on].concat().leak();
        }
        if let Some(server) = &design.server {
            self.validate_server(server)?;
            // A server shows only its answers, and has no sessions.
            self.capabilities.shows = Shows::Answers;
            if self.requests == Requests::InSessions {
                self.requests = Requests::AtMostOnce;
            }
        }
        self.unchecked.rules.append(&mut design.unchecked_rules);
        Ok(Self { server: design.server.take(), design, ..self })
    }

    /// Checks the limits on the size of a cluster that apply to every system except a server.
    fn validate_protocol_sizes(&self, cluster_sizes: &[u64]) -> Result<(), InvalidField> {
        if cluster_sizes.iter().max() == Some(&1) {
            let message = "`cluster_sizes` must include a size above 1, unless the system is a server";
            return Err(InvalidField::new("cluster_sizes", message));
        }
        // `min_nodes` includes one node for the last role, which has no fixed count.
        if FIXED_NODES_MAX + 1 < self.roles.min_nodes() {
            let message =
                format!("roles with a fixed count can have at most {FIXED_NODES_MAX} nodes in total");
            return Err(InvalidField::new("roles", message));
        }
        Ok(())
    }

    /// Raises `min_voters` to the smallest of the declared sizes. Fails if that would lower it.
    fn adopt_cluster_sizes(&mut self, cluster_sizes: &[u64]) -> Result<(), InvalidField> {
        let least = self.capabilities.min_voters;
        self.capabilities.min_voters = cluster_sizes.iter().copied().min().unwrap_or(least);
        if self.capabilities.min_voters < least {
            let message =
                format!("`cluster_sizes` must be at least {least}, as `min_voters` or the roles require");
            return Err(InvalidField::new("cluster_sizes", message));
        }
        Ok(())
    }

    /// Checks that a server's declarations fit its guarantees, roles and features.
    fn validate_server(&self, server: &DeclaredServer) -> Result<(), InvalidField> {
        server.workloads.iter().try_for_each(Workload::validate).map_err(InvalidField::named("workloads"))?;
        if !server.workloads.is_empty() && (self.converges || !self.has_clients) {
            let message = "`workloads` need clients, and cannot be combined with `convergence`";
            return Err(InvalidField::new("workloads", message));
        }
        if server.changes_members && !self.roles.0.is_empty() {
            return Err(InvalidField::new("members", "a server with `roles` cannot change its members"));
        }
        let is_allowed = |feature: &Feature| *feature == Feature::MinorityDown;
        if self.capabilities.shows_raft_state() || !self.capabilities.features.iter().all(is_allowed) {
            let message =
                "a server does not expose Raft state, and supports only the feature `minority_down`";
            return Err(InvalidField::new("features", message));
        }
        Ok(())
    }

    /// Whether scenarios for the system may have this kind of fault.
    pub fn supports(&self, fault: FaultKind) -> bool {
        let facts = fault.facts();
        if let ProtocolNeeds::Upgrades | ProtocolNeeds::Downgrades = facts.of_protocol {
            let is_declared = self.design.upgrades && (fault == FaultKind::Upgrade || self.design.downgrades);
            return is_declared && self.gentlest_stop().is_some();
        }
        let Some(server) = &self.server else { return self.capabilities.supports(fault) };
        let is_possible = match facts.of_server {
            // A fault with a first revision is simulated by the host, and needs nothing of the server.
            ServerNeeds::AsProtocol => facts.first_revision.is_some() || self.capabilities.supports(fault),
            ServerNeeds::Faults(others) => others.iter().all(|other| self.supports(*other)),
            ServerNeeds::Clients => self.has_clients,
            ServerNeeds::Commands => !server.operator_commands.is_empty(),
            ServerNeeds::Machine => self.has_machine(),
            ServerNeeds::Members => server.changes_members,
            ServerNeeds::LostDisks => server.survives_lost_disk || server.changes_members,
        };
        is_possible
            && facts.first_revision.is_none_or(|first| first <= server.revision)
            && !self.capabilities.rules_out(fault)
            && !server.unsupported_faults.iter().any(|name| name == fault.name())
    }

    /// The host faults that are enabled by default.
    pub(crate) fn usual_host_faults(&self) -> impl Iterator<Item = HostFault> {
        let all = HostFault::ALL.iter().copied();
        all.filter(|fault| fault.is_on_by_default() && self.supports(fault.kind()))
    }

    /// The way in which a node is stopped for an upgrade; `None` if the system survives no restart.
    pub fn gentlest_stop(&self) -> Option<FaultKind> {
        [FaultKind::Stop, FaultKind::Kill, FaultKind::Crash].into_iter().find(|kind| self.supports(*kind))
    }

    /// Whether the system is a server that has a wall clock as well as a monotonic one.
    pub fn has_wall_clock(&self) -> bool {
        let first_revision = FaultKind::WallClockBack.facts().first_revision;
        self.server.as_ref().is_some_and(|server| first_revision.is_none_or(|first| first <= server.revision))
    }

    /// Whether the system is a server whose hosts simulate a whole machine, as a system file's do.
    pub fn has_machine(&self) -> bool {
        self.server.as_ref().is_some_and(|server| MACHINE_REVISION <= server.revision)
    }

    /// How long this node may take to stop, if its role or the whole server sets a limit.
    pub fn stop_grace_period(&self, node: NodeId) -> Option<Span> {
        let of_role = self.roles.deployment_of(node).stop_grace_period.map(Span::micros);
        of_role.or(self.server.as_ref().and_then(|server| server.stop_grace_period))
    }

    /// Whether the system is a system file that declares services.
    pub fn has_services(&self) -> bool {
        self.has_machine() && !self.roles.0.is_empty()
    }

    /// The name of each node in a cluster of this size. Empty unless it is a system file with roles.
    pub fn names_of_services(&self, nodes: u64) -> Vec<String> {
        if self.has_machine() { self.roles.names_of_nodes(nodes) } else { Vec::new() }
    }

    /// What a report calls a node in a cluster of this size: the name of its service, or else `n1`.
    pub fn name_of(&self, node: NodeId, nodes: usize) -> String {
        name_of_node(node, &self.names_of_services(nodes as u64))
    }

    /// Whether the system is a server that claims to detect damage to its files.
    pub fn detects_damage(&self) -> bool {
        self.server.as_ref().is_some_and(|server| server.detects_damage)
    }

    /// The operator commands of a server; none for another system.
    pub fn operator_commands(&self) -> &[String] {
        self.server.as_ref().map_or(&[], |server| &server.operator_commands)
    }

    /// The workloads of a server; none if it has other commands.
    pub fn workloads(&self) -> &[Workload] {
        self.server.as_ref().map_or(&[], |server| &server.workloads)
    }

    /// Whether the system is a server that may lose its most recent updates in a power loss.
    pub fn loses_last_updates(&self) -> bool {
        self.server.as_ref().is_some_and(|server| server.power_loss_keeps_prefix)
    }

    /// Whether the system is a server with a workload that stores data under keys.
    pub fn has_keys(&self) -> bool {
        self.workloads().iter().any(|workload| workload.kind.row().has_keys)
    }

    /// The assertions that a server declares.
    pub fn assertions(&self) -> &[String] {
        self.server.as_ref().map_or(&[], |server| &server.assertions)
    }

    /// Whether the system is a server whose SDK can report assertions, including undeclared ones.
    pub fn may_assert(&self) -> bool {
        self.server.as_ref().is_some_and(|server| ASSERTIONS_REVISION <= server.revision)
    }

    /// Whether the system is a server whose operator can add and remove nodes.
    pub fn changes_members(&self) -> bool {
        self.server.as_ref().is_some_and(|server| server.changes_members)
    }

    /// Whether the system is a server whose operator runs a command for each member once the faults have ended.
    pub fn operates_after_faults(&self) -> bool {
        self.server.as_ref().is_some_and(|server| server.operates_after_faults)
    }

    /// Whether an operator can send the system a request that gets a reply. A server's operator commands get none.
    pub(crate) fn replies_to_operators(&self) -> bool {
        let features = [Feature::MembershipChanges, Feature::LeadershipTransfer, Feature::StepDown];
        features.into_iter().any(|feature| self.capabilities.has(feature))
            || self.changes_members()
            || self.operates_after_faults()
    }

    /// Whether a run can end with final reads. Without workloads, they only apply if the cluster must recover.
    pub fn allows_final_reads(&self, must_recover: bool) -> bool {
        !self.workloads().is_empty()
            || (self.server.is_some() && self.has_all(&[Need::Linearizability]) && must_recover)
    }

    /// How long the final reads wait for an update or a message, if the cluster must recover `within` this time.
    pub fn final_reads_time_limit(&self, within: Span) -> Span {
        let redeliveries = self.workloads().iter().map(Workload::redelivery_time);
        redeliveries.fold(within.max(FINAL_READS_TIME_LIMIT), Span::max)
    }

    pub fn has_operator(&self) -> bool {
        self.replies_to_operators() || !self.operator_commands().is_empty()
    }

    /// Whether the system is a server whose nodes restart on a blank disk, instead of being replaced.
    pub fn survives_lost_disk(&self) -> bool {
        self.server.as_ref().is_some_and(|server| server.survives_lost_disk)
    }

    /// Whether the system works with this number of voters.
    pub fn supports_voters(&self, voters: u64) -> bool {
        let sizes = &self.design.cluster_sizes;
        self.capabilities.min_voters <= voters && (sizes.is_empty() || sizes.contains(&voters))
    }

    /// The supported number of voters that is nearest to this one. The larger number wins a tie.
    pub fn voters_near(&self, wanted: u64) -> u64 {
        let nearest =
            self.design.cluster_sizes.iter().min_by_key(|size| (size.abs_diff(wanted), **size < wanted));
        nearest.copied().unwrap_or(wanted.max(self.capabilities.min_voters))
    }

    /// Whether the system works with these members.
    pub(crate) fn supports_membership(&self, membership: &Membership) -> bool {
        let has_learners = !membership.learners.is_empty() || !membership.learners_next.is_empty();
        self.supports_voters(membership.voters.incoming.voters().len() as u64)
            && (!has_learners || self.capabilities.has(Feature::Learners))
    }

    /// Whether a property applies to the system, and is not switched off.
    pub fn checks(&self, property: Property) -> bool {
        property.definition().is_none_or(|row| self.has_all(row.needs)) && !self.unchecked.contains(property)
    }

    /// Whether the system meets every one of these needs.
    pub(crate) fn has_all(&self, needs: &[Need]) -> bool {
        needs.iter().all(|need| match need {
            Need::AppliedEntries => self.capabilities.shows != Shows::Answers,
            Need::Terms => self.capabilities.shows_raft_state() || self.design.one_leader_per_term,
            Need::RaftState => self.capabilities.shows_raft_state(),
            Need::FollowerReads => self.capabilities.has(Feature::FollowerReads),
            Need::Linearizability => {
                !self.converges && !self.lacks_guarantee && self.has_clients && self.workloads().is_empty()
            }
            Need::Workload(name) => self.workloads().iter().any(|workload| workload.kind == *name),
            Need::Clients => self.has_clients,
            Need::CheckQuorum => self.capabilities.has(Feature::CheckQuorum),
            Need::Convergence => self.converges,
            Need::ReadYourWrites => self.read_your_writes,
            Need::MonotonicReads => self.monotonic_reads,
            Need::SteadyRate => self.design.recovers_answer_rate,
        })
    }

    pub fn has_sessions(&self) -> bool {
        self.has_clients
            && (self.requests == Requests::InSessions || self.capabilities.shows != Shows::Answers)
    }
}

fn validate_fault_names(given: &[String]) -> Result<(), InvalidField> {
    let names = Vec::from_iter(FAULT_KINDS.iter().map(|kind| kind.name()));
    if let Some(name) = given.iter().find(|name| !names.contains(&name.as_str())) {
        let message = format!("unknown fault `{name}`, expected one of {}", names.join(", "));
        return Err(InvalidField::new("unsupported_faults", message));
    }
    Ok(())
}
