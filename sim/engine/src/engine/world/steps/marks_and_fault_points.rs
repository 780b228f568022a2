//! Arms the fault points with the scenario's rules, and reports which fault points fired and which marks were reached.

use super::{Nodes, World};
use crate::base::collections::shared_sort::tree_of;
use crate::base::randomness::Stream;
use crate::base::time::Time;
use crate::engine::report::RunStatistics;
use crate::interface::custom_property::ActiveFault;
use crate::interface::replica::{MarkOrFiring, Replica, Trigger};
use crate::scenarios::scalar::Ppm;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Takes the rules for fault points from the scenario.
    pub(crate) fn arm_fault_points(&mut self) {
        let rules = &self.scenario.fault_points;
        let points = &mut self.effects.fault_points;
        points.triggers.extend(rules.iter().map(|rule| Trigger {
            name: rule.name.clone(),
            node: rule.node,
            times: Time(rule.after.unwrap_or_default().0)..Time(rule.before.map_or(u64::MAX, |span| span.0)),
            nth: rule.nth,
            ppm: rule.probability.unwrap_or(Ppm::ONE).get(),
            matched: 0,
            fired: false,
            place: rule.place.clone(),
            place_use: None,
        }));
        if rules.iter().any(|rule| rule.probability.is_some()) {
            // This is the first draw from the stream, whose only other users are the host faults.
            points.seed = self.random.word(Stream::Swarm);
        }
    }

    /// Prepares the effects for a step of a node.
    #[inline(always)]
    pub(crate) fn begin_effects(&mut self, node: usize) {
        self.effects.fault_points.withheld = self.holds_faults_back();
        let host = &self.hosts[node];
        self.effects.written = host.disk.written();
        self.effects.fault_points.node = host.id;
        self.effects.fault_points.now = self.now;
    }

    /// Adds the marks and the firings of the last step to the trace.
    #[inline(always)]
    pub fn observe_marks_and_firings(&mut self) {
        if !self.effects.marks_and_firings.is_empty() {
            self.trace_marks_and_firings();
        }
    }

    #[inline(never)]
    fn trace_marks_and_firings(&mut self) {
        let Self { observers, effects, .. } = self;
        let mut fired = false;
        for event in effects.marks_and_firings.drain(..) {
            match event {
                MarkOrFiring::Mark(position) => {
                    let node = effects.fault_points.node;
                    let name = effects.marks.name(position);
                    observers.trace.note_mark(observers.now, observers.steps, node, name);
                }
                MarkOrFiring::Firing(firing) => {
                    fired = true;
                    observers.trace.note_firing(observers.steps, &firing);
                    if self.options.record {
                        observers.firings.push(firing);
                    }
                }
            }
        }
        // As after any fault, the cluster gets time before it must answer again or keep its leader.
        if fired {
            self.observers.touch(self.effects.fault_points.node);
            self.observers.note_fault(ActiveFault::FaultPoint(self.effects.fault_points.node));
        }
    }

    /// Takes the counts at the end of the run.
    pub(crate) fn take_reached(&mut self) -> RunStatistics {
        let (judge, run) = self.judge();
        let unused = judge.scenario_use.take_unused(&run);
        let nothing_checked = judge.has_checked_nothing(&run);
        let ignored_campaigns = judge.scenario_use.has_ignored_all_campaigns().then_some(1);
        let suspects = judge.take_suspects();
        let marks = std::mem::take(&mut self.effects.marks).into_counts();
        let points = self.effects.fault_points.points.iter();
        RunStatistics {
            nothing_checked,
            fault_points_asked: tree_of(
                points.clone().map(|point| (point.name.clone(), point.asked.iter().sum())),
            ),
            fault_points_fired: tree_of(points.map(|point| (point.name.clone(), point.fired))),
            marks,
            unused,
            ignored_campaigns,
            suspects,
            ..RunStatistics::default()
        }
    }
}
