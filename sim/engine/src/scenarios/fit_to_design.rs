//! Adapts a scenario to a system's design, such as its fixed timeouts, and detects scenarios whose claim only holds for a
//! different design.

use super::model::{Action, Cluster, HoldsFor, Liveness, Predicate, Scenario};
use crate::base::cluster::quorums::Quorum;
use crate::base::declarations::capabilities::{Capabilities, Feature};
use crate::base::declarations::declaration::Declaration;
use crate::base::declarations::design::{DeclaredDesign, Timeouts};
use crate::base::time::Span;
use std::borrow::Cow;
use std::ops::RangeInclusive;

impl Cluster {
    fn timeouts(&self) -> Timeouts {
        Timeouts {
            heartbeat: self.heartbeat_interval,
            election_min: self.election_timeout_min,
            election_max: self.election_timeout_max,
        }
    }
}

#[doc(hidden)]
impl Cluster {
    /// Whether PreVote is set, and the system has it.
    pub fn uses_pre_vote(&self, system: &Capabilities) -> bool {
        self.pre_vote && system.has(Feature::PreVote)
    }

    /// Whether CheckQuorum is enabled, and the system supports it.
    pub fn uses_check_quorum(&self, system: &Capabilities) -> bool {
        self.check_quorum && system.has(Feature::CheckQuorum)
    }
}

impl DeclaredDesign {
    /// Returns the scenario with the settings that the system really has. The times of its events don't change.
    pub fn in_force<'a>(&self, scenario: &'a Scenario) -> Cow<'a, Scenario> {
        let mut scenario = Cow::Borrowed(scenario);
        if self.overrides_features_of(&scenario.cluster) {
            self.switch_features_on(&mut scenario.to_mut().cluster);
        }
        if let Some(own) = self.timeouts.filter(|own| *own != scenario.cluster.timeouts()) {
            let Scenario { cluster, liveness, .. } = scenario.to_mut();
            if let Some(within) = &mut liveness.within {
                // Give a system with slower elections more time to recover, unless the author chose this time on purpose.
                let has_default_timeouts = cluster.timeouts() == Cluster::default().timeouts();
                let is_exact = has_default_timeouts && *within != Liveness::USUAL_WITHIN;
                let elects_slower = cluster.election_timeout_max < own.election_max;
                if elects_slower && !is_exact {
                    *within = within.scaled(cluster.election_timeout_max, own.election_max);
                }
            }
            cluster.election_timeout_min = own.election_min;
            self.shape(cluster);
        }
        scenario
    }

    /// Scales a scenario that was written or generated for other timeouts, so that it fits the system's.
    pub fn scale(&self, scenario: &mut Scenario) {
        if let Some(own) = self.timeouts {
            scenario.scale_to(own.election_min);
            *scenario = self.in_force(scenario).into_owned();
        }
    }

    /// Gives a cluster the features of the system, and the proportions of its timeouts.
    pub fn shape(&self, cluster: &mut Cluster) {
        self.switch_features_on(cluster);
        if let Some(own) = self.timeouts {
            let scale = |span: Span| span.scaled(own.election_min, cluster.election_timeout_min);
            cluster.heartbeat_interval = scale(own.heartbeat);
            cluster.election_timeout_max = scale(own.election_max);
        }
    }

    fn switch_features_on(&self, cluster: &mut Cluster) {
        cluster.pre_vote |= self.needs_pre_vote(cluster);
        cluster.check_quorum |= self.always_on.contains(&Feature::CheckQuorum);
    }

    fn needs_pre_vote(&self, cluster: &Cluster) -> bool {
        self.always_on.contains(&Feature::PreVote)
            || (self.leases_need_pre_vote && cluster.lease_drift.is_some())
    }

    fn overrides_features_of(&self, cluster: &Cluster) -> bool {
        (!cluster.pre_vote && self.needs_pre_vote(cluster))
            || (!cluster.check_quorum && self.always_on.contains(&Feature::CheckQuorum))
    }
}

impl Declaration {
    /// The name of the design setting that excuses the system from a bundled scenario's claim. Returns `None` if the claim
    /// must hold.
    pub fn conflict_with(&self, scenario: &Scenario) -> Option<&'static str> {
        let design = &self.design;
        let cluster = &scenario.cluster;
        let sizes = voter_counts(scenario);
        if !sizes.clone().all(|size| self.supports_voters(size)) {
            return Some("cluster_sizes");
        }
        // The property checkers already take the design into account, so only expectations can contradict it.
        if scenario.expect.is_empty() || scenario.holds_for == Some(HoldsFor::AnySystem) {
            return None;
        }
        let has_majorities = |size: u64| {
            let is_majority = |quorum| design.quorums.size(quorum, size as usize) as u64 == size / 2 + 1;
            is_majority(Quorum::Election) && is_majority(Quorum::Commit)
        };
        let conflicts = [
            ("quorums", !sizes.clone().all(has_majorities)),
            (
                "leases_need_pre_vote",
                design.leases_need_pre_vote && cluster.lease_drift.is_some() && !cluster.pre_vote,
            ),
            ("always_on", design.overrides_features_of(cluster)),
            ("campaigns_at_boot", design.campaigns_at_boot && needs_calm_start(scenario)),
            ("timeouts", design.timeouts.is_some_and(|own| !elects_as_soon(own, cluster.timeouts()))),
        ];
        conflicts.into_iter().find(|(_, conflicts)| *conflicts).map(|(name, _)| name)
    }
}

/// The numbers of voters that the cluster may have during a scenario.
fn voter_counts(scenario: &Scenario) -> RangeInclusive<u64> {
    let cluster = &scenario.cluster;
    let initial = cluster.nodes - cluster.learners.len() as u64;
    let expected = scenario.expect.iter().filter_map(|expectation| match &expectation.that {
        Predicate::Voters(voters) => Some(voters.len() as u64),
        _ => None,
    });
    let changes_members = scenario.liveness.recovery_check
        || scenario.timeline.iter().any(|event| matches!(event.action, Action::ChangeMembership { .. }));
    let fewest = expected.fold(initial, u64::min);
    let most = if changes_members { cluster.servers() } else { initial };
    fewest..=most
}

/// Whether a scenario relies on nodes waiting for their first timeout. If all nodes campaign at boot, any of them may win
/// immediately, and there may be several elections in a row.
fn needs_calm_start(scenario: &Scenario) -> bool {
    let chooses_candidate = scenario.timeline.iter().any(|event| matches!(event.action, Action::Campaign(_)));
    let limits_elections = scenario.expect.iter().any(|expectation| match expectation.that {
        Predicate::ElectionsAtMost(_) | Predicate::TermAtMost(_) => true,
        Predicate::LeaderExists(false) => {
            expectation.at.is_some_and(|at| at < scenario.cluster.election_timeout_min)
        }
        _ => false,
    });
    chooses_candidate || limits_elections
}

/// Whether a system with its `own` timeouts elects and keeps a leader as well as one with the `written` ones, after both
/// are scaled to the same minimum election timeout. The range must not be too narrow, or votes would split more often.
fn elects_as_soon(own: Timeouts, written: Timeouts) -> bool {
    let heartbeat = written.heartbeat.scaled(written.election_min, own.election_min);
    let max = written.election_max.scaled(written.election_min, own.election_min);
    let middle_of_range = Span(own.election_min.0.midpoint(max.0));
    own.heartbeat <= heartbeat && (middle_of_range..=max).contains(&own.election_max)
}
