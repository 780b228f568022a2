//! The checkers of progress. `liveness` checks a cluster whose faults and writes have ended, and `availability` is satisfied if any
//! node answers. The others catch what these two miss.
//!
//! Each asks [`Health`](crate::base::health::Health) about the hosts and links that it relies on. Most report a violation only after a
//! period in which no message was lost or late there, so bad luck cannot explain a few failed attempts. Each also counts its
//! [`Attempts`], so that a run can say what was not checked, and why.

mod settings;
pub(super) mod liveness;
mod availability;
mod leader_stability;
mod node_availability;
mod catch_up;
mod catch_up_under_loss;
mod election_progress;
mod requests_answered;
mod repeated_refusals;
mod answer_rate;

pub(super) use answer_rate::AnswerRate;
pub(super) use availability::Availability;
pub use availability::Patience;
pub(super) use leader_stability::LeaderStability;
pub(crate) use requests_answered::RequestsAnswered;
pub(crate) use settings::ProgressSettings;

use crate::base::declarations::capabilities::Activation;
use crate::base::excuse::{Attempts, Excuse};
use crate::base::health::FaultTimes;
use crate::base::observation::View;
use crate::base::property::{Property, Violation};
use crate::base::time::Time;
use crate::checking::observed::observed_cluster::ObservedCluster;
use catch_up::CatchUp;
use catch_up_under_loss::CatchUpUnderLoss;
use election_progress::ElectionProgress;
use node_availability::NodeAvailability;

/// All checkers of progress except `liveness`. A checker is `None` if the scenario or the system rules it out.
#[derive(Clone, Debug, Default)]
pub(super) struct ProgressCheckers {
    pub(super) availability: Option<Availability>,
    pub(super) leader_stability: Option<LeaderStability>,
    pub(super) requests_answered: Option<RequestsAnswered>,
    pub(super) answer_rate: Option<AnswerRate>,
    pub(super) while_faults_last: Option<WhileFaultsLast>,
    /// Whether all faults have ended. Then `liveness` sets the deadline.
    pub(super) is_healed: bool,
    /// When faults were in force, until the last one ended.
    pub(super) fault_times: FaultTimes,
}

/// The checkers that stop when the last fault ends.
#[derive(Clone, Debug)]
pub(super) struct WhileFaultsLast {
    pub(super) node_availability: Option<NodeAvailability>,
    pub(super) catch_up: CatchUp,
    pub(super) catch_up_under_loss: CatchUpUnderLoss,
    election_progress: ElectionProgress,
}

impl ProgressCheckers {
    /// Returns `None` once the last fault has ended.
    #[inline(always)]
    pub(super) fn while_faults_last(&mut self) -> Option<&mut WhileFaultsLast> {
        self.while_faults_last.as_mut().filter(|_| !self.is_healed)
    }

    /// Returns `None` once the last fault has ended, because the workload ends then too.
    #[inline(always)]
    pub(super) fn answer_rate(&mut self) -> Option<&mut AnswerRate> {
        self.answer_rate.as_mut().filter(|_| !self.is_healed)
    }

    /// Whether a property was judged in a run whose faults were over at `end`. Returns `None` if none of these checkers has it.
    pub(super) fn was_judged(&self, property: Property, end: Time) -> Option<Result<(), Excuse>> {
        let lasting = self.while_faults_last.as_ref();
        let attempts: Option<&Attempts> = match property {
            Property::Availability => self.availability.as_ref().map(|checker| &checker.attempts),
            Property::LeaderStability => self.leader_stability.as_ref().map(|checker| &checker.attempts),
            Property::REQUESTS_ANSWERED => match &self.requests_answered {
                None => return Some(Err(Excuse::NeedsLiveness)),
                Some(checker) if self.is_healed && checker.has_owed_reply() => return Some(Ok(())),
                Some(checker) => Some(&checker.attempts),
            },
            Property::ANSWER_RATE => self.answer_rate.as_ref().map(|checker| &checker.attempts),
            Property::NODE_AVAILABILITY => {
                lasting.and_then(|checkers| Some(&checkers.node_availability.as_ref()?.attempts))
            }
            Property::CATCH_UP => lasting.map(|checkers| &checkers.catch_up.attempts),
            Property::ELECTION_PROGRESS => lasting.map(|checkers| &checkers.election_progress.attempts),
            _ => return None,
        };
        Some(attempts.map_or(Err(Excuse::Settings), |attempts| self.fault_times.reason(attempts, end)))
    }
}

impl WhileFaultsLast {
    pub(super) fn new(nodes: usize, settings: ProgressSettings) -> Self {
        Self {
            node_availability: settings
                .followers_read
                .then(|| NodeAvailability::new(nodes, settings.timeout, settings.quorums)),
            catch_up: CatchUp::new(nodes, settings),
            catch_up_under_loss: CatchUpUnderLoss::new(nodes, settings),
            election_progress: ElectionProgress::new(nodes, settings),
        }
    }

    /// A node that shows Raft's state has taken a step, which `observed` does not contain yet.
    pub(super) fn on_step(
        &mut self,
        observed: &ObservedCluster,
        view: &View,
        at: Time,
        activation: Activation,
    ) -> Result<(), Violation> {
        observed.unchecked.filter(self.catch_up.on_step(observed, view, at))?;
        let attempts = &mut self.catch_up.attempts;
        observed.unchecked.filter(self.catch_up_under_loss.on_step(observed, view, at, attempts))?;
        observed.unchecked.filter(self.election_progress.on_step(observed, view, at, activation))
    }
}
