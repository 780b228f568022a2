//! Adds trace lines for marks, stated facts and fault points.

use super::{Trace, TraceEvent, logged_text};
use crate::base::time::Time;
use crate::checking::Statement;
use crate::interface::replica::Firing;
use seaworthy_core::types::NodeId;

impl TraceEvent {
    pub fn of_statement(key: &str, statement: &Statement) -> Self {
        let [key, value] = statement.shown(key);
        Self::Statement { client: statement.client, key, value }
    }
}

impl Trace {
    /// Adds a mark. It is not a part of the fingerprint.
    pub(crate) fn note_mark(&mut self, at: Time, step: u64, node: NodeId, name: &str) {
        if self.lines.is_some() {
            self.note_limited(at, step, node, TraceEvent::Mark(logged_text(name)));
        }
    }

    /// Adds a stated fact. It is not a part of the fingerprint.
    pub(crate) fn note_statement(&mut self, key: &str, statement: &Statement) {
        if self.lines.is_some() {
            let Statement { node, at, step, .. } = *statement;
            self.note_limited(at, step, node, TraceEvent::of_statement(key, statement));
        }
    }

    /// Adds the firing of a fault point.
    pub(crate) fn note_firing(&mut self, step: u64, Firing { name, node, nth, at }: &Firing) {
        self.fingerprint.bytes(name.as_bytes());
        self.fingerprint.word(nth << 8 | node.get());
        if self.lines.is_some() {
            self.note_event(*at, step, *node, TraceEvent::Firing(logged_text(name)));
        }
    }
}
