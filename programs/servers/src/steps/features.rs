//! Notes when and where each feature of a run first appears.

use seaworthy_engine::engine::world::steps::World;
use seaworthy_engine::base::counted_faults::CountedAs;
use crate::features::{Appearance, RunFeature, RunFeatures};
use seaworthy_engine::engine::run::CollectedFeatures;
use seaworthy_engine::interface::replica::{MarkOrFiring, Replica};
use seaworthy_core::types::NodeId;

impl<R: Replica> World<'_, R> {
    /// Does nothing unless the system is a server.
    pub(crate) fn collect_features(&mut self, collected: CollectedFeatures) {
        if let Some(servers) = self.servers.as_mut() {
            servers.features = Some(RunFeatures::new(collected));
        }
    }

    /// Takes those of the step that `node` has just made.
    pub(super) fn note_features(&mut self, node: NodeId) {
        let Some(mut shown) = self.effects.features.take() else { return };
        let (judge, run) = self.judge();
        shown.excerpts.drain(..).for_each(|excerpt| judge.on_excerpt(&run, node, excerpt));
        shown.dropped_lines.iter().for_each(|class| self.servers().dropped_lines.note(*class));
        let appearance = self.appearance_on(node);
        if let Some(features) = &mut self.servers().features {
            features.add(*shown, appearance);
        }
    }

    /// Takes the marks of the last step, unless a client has made it.
    pub(super) fn note_marks(&mut self, node: NodeId) {
        if !self.hosts.iter().any(|host| host.id == node) {
            return;
        }
        let appearance = self.appearance_on(node);
        let Some(features) = self.servers.as_mut().and_then(|servers| servers.features.as_mut()) else {
            return;
        };
        for event in &self.effects.marks_and_firings {
            if let MarkOrFiring::Mark(position) = event {
                features.note(|| RunFeature::Mark(self.effects.marks.name(*position).to_owned()), appearance);
            }
        }
    }

    fn appearance_on(&self, node: NodeId) -> Appearance {
        Appearance { at: self.now, node, is_after_fault: self.is_after_fault() }
    }

    /// A fault point that has fired counts too.
    pub(super) fn is_after_fault(&self) -> bool {
        self.counts.faults.iter().any(|(kind, _)| kind.facts().counted_as == CountedAs::Fault)
            || self.effects.fault_points.points.iter().any(|point| 0 < point.fired)
    }
}
