//! What the design of a system changes in a scenario, and which claims need another design.

use super::model::{Action, Cluster, HoldsFor, Liveness, Predicate, Scenario};
use crate::base::cluster::quorums::Quorum;
use crate::base::declarations::capabilities::{Capabilities, Feature};
use crate::base::declarations::declaration::Declaration;
use crate::base::declarations::design::{DeclaredDesign, Timeouts};
use std::borrow::Cow;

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
    /// A scenario with the settings that the system really has. The times of its events stay.
    pub fn in_force<'a>(&self, scenario: &'a Scenario) -> Cow<'a, Scenario> {
        let mut scenario = Cow::Borrowed(scenario);
        if self.overrides_features_of(&scenario.cluster) {
            self.switch_features_on(&mut scenario.to_mut().cluster);
        }
        if let Some(own) = self.timeouts.filter(|own| *own != scenario.cluster.timeouts()) {
            let Scenario { cluster, liveness, .. } = scenario.to_mut();
            if let Some(within) = &mut liveness.within
                && (*within == Liveness::USUAL_WITHIN || cluster.timeouts() != Cluster::default().timeouts())
                && cluster.election_timeout_max < own.election_max
            {
                *within = within.scaled(cluster.election_timeout_max, own.election_max);
            }
            cluster.election_timeout_min = own.election_min;
            self.shape(cluster);
        }
        scenario
    }

    /// Scales a scenario that was written or drawn for any timeouts to those of the system.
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
            [cluster.heartbeat_interval, cluster.election_timeout_max] = [own.heartbeat, own.election_max]
                .map(|span| span.scaled(own.election_min, cluster.election_timeout_min));
        }
    }

    fn switch_features_on(&self, cluster: &mut Cluster) {
        cluster.pre_vote |= self.needs_pre_vote(cluster);
        cluster.check_quorum |= self.always_on.contains(&Feature::CheckQuorum);
    }

    fn needs_pre_vote(&self, cluster: &Cluster) -> bool {
        self.always_on.contains(&Feature::PreVote)
            || self.leases_need_pre_vote && cluster.lease_drift.is_some()
    }

    fn overrides_features_of(&self, cluster: &Cluster) -> bool {
        !cluster.pre_vote && self.needs_pre_vote(cluster)
            || !cluster.check_quorum && self.always_on.contains(&Feature::CheckQuorum)
    }
}

impl Declaration {
    /// The declaration because of which the claim of a bundled scenario need not hold; `None` if it must.
    pub fn conflict_with(&self, scenario: &Scenario) -> Option<&'static str> {
        let (design, cluster) = (&self.design, &scenario.cluster);
        let has =
            |is_wanted: fn(&Action) -> bool| scenario.timeline.iter().any(|event| is_wanted(&event.action));
        let voters = cluster.nodes - cluster.learners.len() as u64;
        let changes = scenario.liveness.recovery_check
            || has(|action| matches!(action, Action::ChangeMembership { .. }));
        let expected = scenario.expect.iter().filter_map(|expectation| match &expectation.that {
            Predicate::Voters(voters) => Some(voters.len() as u64),
            _ => None,
        });
        let sizes = expected.fold(voters, u64::min)..=if changes { cluster.servers() } else { voters };
        if !sizes.clone().all(|size| self.supports_voters(size)) {
            return Some("cluster_sizes");
        }
        // Properties are judged by the design. Only expectations can contradict it.
        if scenario.expect.is_empty() || scenario.holds_for == Some(HoldsFor::AnySystem) {
            return None;
        }
        let has_majorities = |size: u64| {
            [Quorum::Election, Quorum::Commit].map(|quorum| design.quorums.size(quorum, size as usize) as u64)
                == [size / 2 + 1; 2]
        };
        // Nodes that all campaign at once may elect any of them, at once, or several in a row.
        let needs_calm_start = has(|action| matches!(action, Action::Campaign(_)))
            || scenario.expect.iter().any(|expectation| match expectation.that {
                Predicate::ElectionsAtMost(_) | Predicate::TermAtMost(_) => true,
                Predicate::LeaderExists(false) => {
                    expectation.at.is_some_and(|at| at < cluster.election_timeout_min)
                }
                _ => false,
            });
        let conflicts = [
            ("quorums", !sizes.clone().all(has_majorities)),
            (
                "leases_need_pre_vote",
                design.leases_need_pre_vote && cluster.lease_drift.is_some() && !cluster.pre_vote,
            ),
            ("always_on", design.overrides_features_of(cluster)),
            ("campaigns_at_boot", design.campaigns_at_boot && needs_calm_start),
            ("timeouts", design.timeouts.is_some_and(|own| !elects_as_soon(own, cluster.timeouts()))),
        ];
        conflicts.into_iter().find(|(_, conflicts)| *conflicts).map(|(name, _)| name)
    }
}

/// Whether a system with its `own` timeouts elects and keeps a leader as well as one with the `written` ones, once both have
/// the same shortest timeout. In a narrow range, votes split more often.
fn elects_as_soon(own: Timeouts, written: Timeouts) -> bool {
    let [heartbeat, max] = [written.heartbeat, written.election_max]
        .map(|span| span.scaled(written.election_min, own.election_min));
    own.heartbeat <= heartbeat && (own.election_min.0.midpoint(max.0)..=max.0).contains(&own.election_max.0)
}
