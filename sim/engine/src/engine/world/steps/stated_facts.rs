//! Holds the facts that nodes state until their writes are durable, and then passes them to the judge.

use super::{Nodes, Stop, World};
use crate::base::property::Property;
use crate::checking::Statement;
use crate::engine::trace::Detail;
use crate::interface::replica::Replica;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Takes the facts that a node stated in its last step, or that `client` stated about the node.
    #[inline(never)]
    pub fn take_stated_facts(&mut self, node: usize, client: Option<u32>) -> Result<(), Stop> {
        if !self.options.check || !self.declaration.checks(Property::FACTS_AGREE) {
            self.effects.facts.clear();
        }
        let host = &mut self.hosts[node];
        let observers = &mut self.observers;
        for (after, key, value) in self.effects.facts.drain(..) {
            let statement =
                Statement { node: host.id, client, at: observers.now, step: observers.steps, value };
            if !observers.judge.is_repeated(&key, &statement) {
                observers.trace.note_statement(&key, &statement);
                host.held_facts.push_back((after, key, statement));
            }
        }
        self.count_durable_facts(node)
    }

    /// Checks a node's held facts whose writes have become durable.
    #[inline(never)]
    pub(super) fn count_durable_facts(&mut self, node: usize) -> Result<(), Stop> {
        let nodes = self.hosts.len();
        let host = &mut self.hosts[node];
        let count = host.held_facts.partition_point(|(after, ..)| *after <= host.disk.synced());
        for (_, key, statement) in host.held_facts.drain(..count) {
            if let Err((violation, disagreement)) =
                self.observers.judge.on_statement(&self.declaration, nodes, key, statement)
            {
                self.observers.note_detail(|| Detail::Disagreement(disagreement));
                return Err(violation.into());
            }
        }
        Ok(())
    }
}
