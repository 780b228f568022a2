//! Takes faults out of a scenario, for the control runs that show whether a failure needs them.

use super::{Action, Purpose, Scenario, TimelineEvent};
use crate::scenarios::scalar::Ppm;

#[doc(hidden)]
impl Scenario {
    /// Removes all faults and expectations. The timeline keeps the actions that have one of the `kept` purposes.
    #[must_use]
    pub fn without_faults(mut self, kept: &[Purpose]) -> Self {
        // A node that is down when the run begins still needs its `restart`.
        self.timeline.retain(|event| {
            kept.contains(&event.action.facts().purpose)
                || (matches!(event.action, Action::Restart(_)) && !self.late_nodes.is_empty())
        });
        self.nemesis.clear();
        self.rules.clear();
        self.fault_points.clear();
        self.expect.clear();
        let network = &mut self.network;
        network.loss = Ppm::ZERO;
        network.duplicate = Ppm::ZERO;
        network.client_loss = Ppm::ZERO;
        network.capacity = None;
        for link in &mut network.links {
            link.loss = None;
            link.duplicate = None;
        }
        self
    }

    /// Removes only the timeline's faults and requests that `stays` rejects. Every repair stays, so the other faults still end.
    #[must_use]
    pub fn with_faults_where(&self, stays: impl Fn(&TimelineEvent) -> bool) -> Self {
        let is_kept = |event: &&TimelineEvent| {
            matches!(event.action.facts().purpose, Purpose::Load | Purpose::Wait)
                || event.action.is_repair(self)
                || stays(event)
        };
        Self { timeline: self.timeline.iter().filter(is_kept).cloned().collect(), ..self.clone() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::time::Span;

    #[test]
    fn a_fault_that_stays_keeps_the_action_that_restores_its_setting() {
        let normal = Scenario::named("x", "It holds.");
        let repairs = [
            Action::Latency(normal.network.latency.clone()),
            Action::Loss(Ppm::ZERO),
            Action::Duplicate(Ppm::ZERO),
            Action::SlowDisk {
                node: crate::scenarios::scalar::Target::Node(1),
                sync: normal.disk.sync.clone(),
            },
        ];
        let later = repairs.iter().cloned().chain([Action::Loss(Ppm::ONE), Action::StepDown {}]);
        let timeline = later.map(|action| TimelineEvent { at: Span::seconds(2), action }).collect();
        let calmer = Scenario { timeline, ..normal }.with_faults_where(|event| event.at < Span::seconds(1));
        assert_eq!(Vec::from_iter(calmer.timeline.into_iter().map(|event| event.action)), repairs);
    }
}
