//! Notes when and where each feature of a run first appears.

use crate::ServerRun;
use crate::features::Appearance;
use crate::server::ServerEffects;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::fault::counted_faults::CountedAs;
use seaworthy_engine::interface::replica::Replica;

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Collects the features of the step that `node` has just made.
    pub(crate) fn note_features(&mut self, node: NodeId) {
        let Some(mut shown) = ServerEffects::of(&mut self.world.effects).features.take() else { return };
        let (mut judge, run) = self.judge();
        shown.excerpts.drain(..).for_each(|excerpt| judge.on_excerpt(&run, node, excerpt));
        shown.dropped_lines.iter().for_each(|class| self.servers().dropped_lines.note(*class));
        let appearance = Appearance { at: self.world.now, node, is_after_fault: self.is_after_fault() };
        if let Some(features) = &mut self.servers().features {
            features.add(*shown, appearance);
        }
    }

    /// Whether the run has had a fault. A fault point that has fired counts too.
    pub(crate) fn is_after_fault(&self) -> bool {
        self.world.counts.faults.iter().any(|(kind, _)| kind.facts().counted_as == CountedAs::Fault)
            || self.world.effects.fault_points.points.iter().any(|point| 0 < point.fired)
    }
}
