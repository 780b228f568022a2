//! Follows each write from the step that makes it to the sync that makes it durable, while events are grouped into steps.

use super::{Effect, Grouping, Input, NodeId, RequestId, SharedSort, TextWrite, Write};

impl<'a> Grouping<'a> {
    /// Adds a write to the current step, and remembers that it awaits a sync.
    pub(super) fn wrote(&mut self, node: NodeId, write: &'a Write) {
        let removed = self.node(node).log.apply(write);
        let position = self.position();
        self.pending.writes.get_or_default(node).push_back(position);
        self.run.shows_writes = true;
        if let Write::HardState(state) = write {
            let previous = self.node(node).hard_state.replace(*state);
            // Don't show an unchanged term and vote, which some libraries write again with all entries.
            if previous == Some(*state) {
                return;
            }
        }
        self.add(Effect::Wrote { write, removed });
    }

    /// Adds a write that has become durable, and links the sync to the step that made the write.
    pub(super) fn durable(&mut self, node: NodeId, write: &'a Write) {
        self.continue_sync(node);
        self.node(node).durable_log.apply(write);
        // Writes from the omitted part of the run become durable first, and have no step to link to.
        if 0 < self.node(node).omitted_writes {
            self.node(node).omitted_writes -= 1;
        } else {
            self.current().cause = self.pending.writes.get_or_default(node).pop_front();
        }
        self.add(Effect::Durable(write));
    }

    /// Like [`wrote`](Self::wrote), for a write that is known only by its text.
    pub(super) fn wrote_text(&mut self, node: NodeId, write: TextWrite<'a>) {
        let place = (self.position(), self.current().effects.len());
        self.add(Effect::WroteText(write));
        if self.run.has_system_text {
            self.node(node).pending_writes.push_back(place);
        }
    }

    /// Marks the node's oldest pending text write as durable. `removed` lists the requests that it takes off the disk.
    pub(super) fn text_write_is_durable(&mut self, node: NodeId, removed: &'a [RequestId]) {
        self.continue_sync(node);
        if 0 < self.node(node).omitted_texts {
            self.node(node).omitted_texts -= 1;
            return;
        }
        let Some((step, effect)) = self.node(node).pending_writes.pop_front() else { return };
        self.current().cause = Some(step);
        if let [Effect::WroteText(write), later @ ..] = &mut self.run.steps[step].effects[effect..]
            && !removed.is_empty()
        {
            // A request that a later write of the same step stores again does not count as removed.
            let mut rewritten = Vec::new();
            for effect in later {
                if let Effect::WroteText(later) = effect {
                    rewritten.extend_from_slice(later.requests);
                }
            }
            rewritten.sort_shared();
            write.removed =
                removed.iter().copied().filter(|request| rewritten.binary_search(request).is_err()).collect();
        }
    }

    /// Begins a sync step, unless one is already open. One sync can make several writes durable before the node runs.
    pub(super) fn continue_sync(&mut self, node: NodeId) {
        let step = self.current();
        let is_open_sync = matches!(step.input, Input::Sync) && step.is_at(node) && step.after.is_none();
        if !is_open_sync {
            self.begin(Some(node), Input::Sync, "");
        }
    }
}
