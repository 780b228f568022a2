//! Finds the parts of a scenario that a system does not support, and removes them.

use super::model::{Action, Distribution, Fault, Operations, ReadModeName, Rule, Scenario, Verdict};
use super::scalar::Ppm;
use crate::base::declarations::capabilities::Feature;
use crate::base::declarations::declaration::Declaration;
use crate::base::fault::FaultKind;
use crate::interface::replica::MessageKind;
use std::mem;

/// A part of a scenario that a system does not support.
pub struct Unsupported {
    /// The path to the unsupported part, such as `timeline[2].do`.
    pub path: String,
    pub needs: Need,
}

/// What a part of a scenario needs.
pub enum Need {
    Fault(FaultKind),
    OldVersion,
    /// Any other requirement, in words such as `Feature::Leases`.
    Other(String),
}

impl Declaration {
    pub fn supports_action(&self, action: &Action) -> bool {
        action_needs(self, action).is_none()
    }

    pub fn supports_nemesis(&self, fault: Fault) -> bool {
        nemesis_needs(self, fault).is_none()
    }

    pub fn supports_rule(&self, rule: &Rule) -> bool {
        rule_needs(self, rule).is_none()
    }
}

/// Removes the parts of a scenario that a system does not support, and returns them.
pub fn remove_unsupported(scenario: &mut Scenario, system: &Declaration) -> Vec<Unsupported> {
    let mut remover = Remover { system, removed: Vec::new() };
    if !system.design.upgrades && !scenario.old_nodes.is_empty() {
        scenario.old_nodes.clear();
        remover.removed.push(Unsupported { path: "old_nodes".into(), needs: Need::OldVersion });
    }
    for (key, is_set) in
        [("read_back", &mut scenario.read_back), ("last_updates", &mut scenario.last_updates)]
    {
        if system.server.is_some() {
            continue;
        }
        let was_enabled = is_set.take() == Some(true);
        if was_enabled {
            let needs = Need::Other(format!("`{key}`, which is only for servers"));
            remover.removed.push(Unsupported { path: key.into(), needs });
        }
    }
    if system.workloads().is_empty() && !scenario.operations.is_default() {
        scenario.operations = Operations::default();
        let needs = Need::Other("`operations`, which is only for servers with `workloads`".into());
        remover.removed.push(Unsupported { path: "operations".into(), needs });
    }
    remover.list("operations.workloads", &mut scenario.operations.workloads, |kind| {
        let is_declared = system.workloads().iter().any(|workload| workload.kind == *kind);
        (!is_declared).then(|| Need::Other(format!("the workload `{}`", kind.name())))
    });
    if system.server.is_none() && scenario.shared_start.is_some() {
        scenario.shared_start = None;
        let needs = Need::Other("`shared_start`, which is only for servers".into());
        remover.removed.push(Unsupported { path: "shared_start".into(), needs });
    }
    let Scenario { cluster, network, liveness, timeline, nemesis, rules, host_faults, clocks, .. } = scenario;
    remover.feature("cluster.learners", &mut cluster.learners, Feature::Learners);
    if !system.changes_members() {
        remover.feature("cluster.spares", &mut cluster.spares, Feature::MembershipChanges);
    }
    remover.feature("cluster.lease_drift", &mut cluster.lease_drift, Feature::Leases);
    remover.feature("cluster.snapshot_bytes", &mut cluster.snapshot_bytes, Feature::SnapshotsBySize);
    remover.feature("cluster.initial", &mut cluster.initial, Feature::InitialLogs);
    remover.feature("liveness.surviving_quorum", &mut liveness.surviving_quorum, Feature::MinorityDown);
    for feature in [Feature::MembershipChanges, Feature::LeadershipTransfer, Feature::StepDown] {
        remover.feature("liveness.recovery_check", &mut liveness.recovery_check, feature);
    }
    remover.fault("network.loss", &mut network.loss, Ppm::ZERO, FaultKind::Drop);
    remover.fault("network.duplicate", &mut network.duplicate, Ppm::ZERO, FaultKind::Duplicate);
    remover.fault("network.client_loss", &mut network.client_loss, Ppm::ZERO, FaultKind::ClientDrop);
    remover.fault("network.capacity", &mut network.capacity, None, FaultKind::Overflow);
    for link in &mut network.links {
        remover.fault("network.links", &mut link.loss, None, FaultKind::Drop);
        remover.fault("network.links", &mut link.duplicate, None, FaultKind::Duplicate);
    }
    if system.server.is_some() {
        for (position, clock) in clocks.iter_mut().enumerate() {
            let path = format!("clocks[{position}].drift_ppm");
            remover.fault(&path, &mut clock.drift_ppm, 0, FaultKind::ClockDrift);
        }
    }
    remover.list("timeline", timeline, |event| action_needs(system, &event.action));
    remover.list("nemesis", nemesis, |nemesis| nemesis_needs(system, nemesis.fault));
    remover.list("rules", rules, |rule| rule_needs(system, rule));
    remover.list("host_faults", host_faults, |fault| fault_needs(system, fault.kind()));
    remover.removed
}

/// Adapts a scenario that was generated for a different system to this one. The result may be invalid.
pub fn restrict(scenario: &mut Scenario, system: &Declaration) {
    remove_unsupported(scenario, system);
    scenario.disk.files &= system.capabilities.has(Feature::Files) || system.server.is_some();
    let has_leases = system.capabilities.has(Feature::Leases);
    // Without leases, lease reads become ordinary reads at the leader, here and in the timeline.
    if !has_leases
        && let Some(workload) = &mut scenario.workload
        && let Some(weight) = workload.reads.remove(&ReadModeName::Lease)
    {
        *workload.reads.entry(ReadModeName::Leader).or_default() += weight;
    }
    if system.capabilities.assumes_ordered_links && !scenario.network.fifo {
        scenario.network.fifo = true;
        // On an ordered link, one late message holds up all the others, so a healed cluster could fail to make progress.
        let link_latencies = scenario.network.links.iter_mut().filter_map(|link| link.latency.as_mut());
        link_latencies.chain([&mut scenario.network.latency]).for_each(remove_tail);
        scenario.nemesis.retain(|nemesis| nemesis.fault != Fault::Stragglers);
    }
    for event in &mut scenario.timeline {
        if let Action::Invoke { read, .. } = &mut event.action {
            read.take_if(|read| *read == ReadModeName::Lease && !has_leases);
        }
    }
}

fn remove_tail(latency: &mut Distribution) {
    if let Distribution::HeavyTail { min, max, .. } = *latency {
        *latency = Distribution::Uniform { min, max };
    }
}

// Each `…_needs` function returns what the system lacks for a part of a scenario, or `None` if it supports that part.

fn fault_needs(system: &Declaration, kind: FaultKind) -> Option<Need> {
    (!system.supports(kind)).then_some(Need::Fault(kind))
}

fn action_needs(system: &Declaration, action: &Action) -> Option<Need> {
    let facts = action.facts();
    let missing_fault =
        facts.kind.into_iter().chain(facts.needed_fault).find_map(|kind| fault_needs(system, kind));
    if missing_fault.is_some() {
        return missing_fault;
    }
    if let Some(requirement) = facts.requirement
        && !(requirement.is_met)(system)
    {
        return Some(Need::Other(requirement.what.into()));
    }
    let message_kind = action.messages()?.kind?;
    kind_needs(system, message_kind)
}

fn kind_needs(system: &Declaration, kind: MessageKind) -> Option<Need> {
    let is_known = matches!(kind, MessageKind::Other(_)) || system.capabilities.shows_raft_state();
    (!is_known).then(|| {
        Need::Other(format!(
            "Raft's message {kind}; for one of its own messages, write {{ \"other\": \"{kind}\" }}"
        ))
    })
}

fn nemesis_needs(system: &Declaration, fault: Fault) -> Option<Need> {
    let kinds = fault.properties().counted_as;
    if let Some(need) = kinds.iter().find_map(|kind| fault_needs(system, *kind)) {
        return Some(need);
    }
    // A nemesis that changes the membership reads the current members from Raft state, which a server doesn't expose.
    if system.server.is_some() && kinds.contains(&FaultKind::ChangeMembership) {
        return Some(Need::Other("membership changes by a nemesis, only ones in the timeline".into()));
    }
    None
}

fn rule_needs(system: &Declaration, rule: &Rule) -> Option<Need> {
    if let Some(need) = rule.kind.and_then(|kind| kind_needs(system, kind)) {
        return Some(need);
    }
    let matches_whole_links =
        matches!(rule, Rule { kind: None, term: None, with_entries: None, nth: None, .. });
    if let Some(need) = fault_needs(system, FaultKind::Rule) {
        return Some(need);
    }
    match rule.verdict {
        // Delaying all the messages of a link keeps them in order.
        Verdict::Delay(_) if matches_whole_links => None,
        Verdict::Delay(_) | Verdict::Duplicate(_) if system.capabilities.assumes_ordered_links => {
            Some(Need::Other("messages that overtake each other".into()))
        }
        Verdict::Duplicate(_) => fault_needs(system, FaultKind::Duplicate),
        Verdict::Drop => fault_needs(system, FaultKind::Drop),
        Verdict::Delay(_) | Verdict::Deliver => None,
    }
}

/// Resets the unsupported settings of a scenario, and records each one that was in use.
struct Remover<'a> {
    system: &'a Declaration,
    removed: Vec<Unsupported>,
}

impl Remover<'_> {
    /// Resets a setting to its default if the system lacks the feature that it needs.
    fn feature<T: Default + PartialEq>(&mut self, path: &str, value: &mut T, feature: Feature) {
        if self.system.capabilities.has(feature) {
            return;
        }
        let previous = mem::take(value);
        if previous != T::default() {
            self.removed.push(Unsupported {
                path: path.into(),
                needs: Need::Other(format!("`Feature::{feature:?}`")),
            });
        }
    }

    /// Sets a setting to `off` if the system doesn't support the fault that it causes.
    fn fault<T: Copy + PartialEq>(&mut self, path: &str, value: &mut T, off: T, kind: FaultKind) {
        let Some(needs) = fault_needs(self.system, kind) else { return };
        if *value != off {
            *value = off;
            self.removed.push(Unsupported { path: path.into(), needs });
        }
    }

    /// Removes the elements for which `needs` returns an unmet need.
    fn list<T>(&mut self, path: &str, list: &mut Vec<T>, needs: impl Fn(&T) -> Option<Need>) {
        for (position, element) in mem::take(list).into_iter().enumerate() {
            match needs(&element) {
                Some(needs) => self.removed.push(Unsupported { path: format!("{path}[{position}]"), needs }),
                None => list.push(element),
            }
        }
    }
}
