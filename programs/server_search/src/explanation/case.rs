//! Locates a wrong answer in the trace, and finds the updates that it should have reflected.

use super::lines::time;
use super::operations::Operation;
use super::trail::Trail;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::engine::trace::{DataFlow, Recording, TraceLine};
use seaworthy_shared_types::HostId;

/// The most values and the most operations whose trails are tried.
const TRIED_MAX: usize = 4;

/// A wrong answer: its line, and the node that gave it.
pub(super) struct Case<'a> {
    pub(super) recording: &'a Recording,
    pub(super) trace: &'a [TraceLine],
    pub(super) line: usize,
    /// The first trace line after the answer left its node.
    pub(super) left: usize,
    pub(super) node: NodeId,
}

/// An update that the wrong answer lacks. `proof` is the operation through which a client knew of it, which `node`
/// answered at `line`.
pub(super) struct Missed<'a, 'o> {
    pub(super) trail: Trail<'a>,
    pub(super) proof: &'o Operation,
    pub(super) line: usize,
    pub(super) node: NodeId,
}

impl<'a> Case<'a> {
    /// Returns `None` if no node answered the operation.
    pub(super) fn new(recording: &'a Recording, wrong: &Operation) -> Option<Self> {
        let (line, node) = wrong.answered()?;
        Some(Self { recording, trace: &recording.trace, line, left: wrong.answer_left?, node })
    }

    /// Follows each of the missing `values` that one of the `others` had already sent or returned. It then adds the
    /// trails of the other operations that have no value to follow.
    pub(super) fn missed_updates<'o>(&self, values: &[u64], others: &'o [Operation]) -> Vec<Missed<'a, 'o>> {
        let mut missed = Vec::new();
        // The operations that were answered before the wrong one, each with the line and the node of its answer.
        let earlier = Vec::from_iter(others.iter().filter_map(|other| {
            let (line, node) = other.answered()?;
            (line < self.line).then_some((other, line, node))
        }));
        for value in values.iter().take(TRIED_MAX) {
            let knowing = earlier
                .iter()
                .filter(|(other, ..)| other.returned.contains(value) || other.sent.contains(value));
            let Some(&(proof, line, node)) = knowing.min_by_key(|(_, line, _)| *line) else { continue };
            let trail = Trail::of_value(self.recording, *value, self.line);
            let is_traceable = !trail.copies.is_empty() || self.shows_values_in_files();
            // If the recording omits the start of the run, the trail must still include a client's packet.
            let is_recorded = self.recording.omitted.until.is_none()
                || trail.packets.iter().any(|hop| hop.from.node().is_none());
            if is_traceable && is_recorded {
                missed.push(Missed { trail, proof, line, node });
            }
        }
        let has_value_to_follow = |other: &Operation| {
            (!other.sent.is_empty() || !other.returned.is_empty()) && self.shows_values_in_files()
        };
        let mut without_values =
            Vec::from_iter(earlier.into_iter().filter(|(other, ..)| !has_value_to_follow(other)));
        // Updates come first.
        without_values.sort_shared_by_key(|(other, ..)| !other.is_update);
        for (proof, line, node) in without_values.into_iter().take(TRIED_MAX) {
            let trail = Trail::of_writes(self.recording, proof, node, line, self.line);
            missed.push(Missed { trail, proof, line, node });
        }
        missed
    }

    /// The nodes at which a packet with the value has arrived before the line `end`. `None` if the packets between nodes show no
    /// values, so that their absence says nothing.
    pub(super) fn nodes_reached(&self, value: u64, end: usize) -> Option<Vec<NodeId>> {
        let are_nodes = |from: HostId, to: HostId| from.node().is_some() && to.node().is_some();
        let mut flows = self.recording.flows(usize::MAX);
        let shows_values =
            flows.any(|(_, flow)| matches!(flow, DataFlow::Packet { from, to, .. } if are_nodes(*from, *to)));
        if !shows_values {
            return None;
        }
        let trail = Trail::of_value(self.recording, value, end);
        let arrivals = trail.packets.iter().filter(|hop| hop.has_arrived).filter_map(|hop| hop.to.node());
        // A node that wrote the value must have received it, if only in a form that can't be recognized.
        Some(arrivals.chain(trail.nodes()).collect())
    }

    fn shows_values_in_files(&self) -> bool {
        let has_value = |flow: &DataFlow| match flow {
            DataFlow::File { copies, .. } => copies.iter().any(|copy| copy.value.is_some()),
            _ => false,
        };
        self.recording.flows(usize::MAX).any(|(_, flow)| has_value(flow))
    }

    pub(super) fn time(&self, line: usize) -> String {
        time(&self.trace[line])
    }
}
