//! The lines of a trace for marks, stated facts and fault points.

use super::{LOGGED_LENGTH_MAX, LOGGED_LINES_MAX, Trace, TraceLine};
use crate::base::short_text::printable;
use crate::base::time::Time;
use crate::checking::Statement;
use crate::interface::replica::Firing;
use seaworthy_core::types::NodeId;

/// The words between the node and the name in the line of a firing.
const FIRES: &str = "fault point fires:";

/// The same for a fact.
const STATES: &str = "states that";

#[doc(hidden)]
#[easy_ext::ext(StatementExt)]
pub impl TraceLine {
    /// The text of the line of a stated fact.
    fn statement_text(key: &str, statement: &Statement) -> String {
        match statement.client {
            Some(client) => format!("{} client states: (c{client}) {}", statement.node, statement.text(key)),
            None => format!("{} {STATES} {}", statement.node, statement.text(key)),
        }
    }

    /// Whether `text` is such a text.
    fn is_statement(text: &str) -> bool {
        text.split_once(' ').is_some_and(|(_, rest)| rest.starts_with(STATES))
    }

    /// Whether `text` is that of the firing of a fault point.
    fn is_firing(text: &str) -> bool {
        text.split_once(' ').is_some_and(|(_, rest)| rest.starts_with(FIRES))
    }
}

impl Trace {
    /// Adds a mark. It is not a part of the fingerprint.
    pub(crate) fn note_mark(&mut self, at: Time, step: u64, node: NodeId, name: &str) {
        if self.lines.is_some() && self.logged_lines + 1 < LOGGED_LINES_MAX {
            self.logged_lines += 1;
            let text = format!("{node} marks: {}", printable(name, LOGGED_LENGTH_MAX));
            self.line(TraceLine { at, step, node: Some(node), text, record: None });
        }
    }

    /// Adds a stated fact. It is not a part of the fingerprint.
    pub(crate) fn note_statement(&mut self, key: &str, statement: &Statement) {
        if self.lines.is_some() && self.logged_lines + 1 < LOGGED_LINES_MAX {
            self.logged_lines += 1;
            let Statement { node, at, step, .. } = *statement;
            let text = TraceLine::statement_text(key, statement);
            self.line(TraceLine { at, step, node: Some(node), text, record: None });
        }
    }

    /// Adds the firing of a fault point.
    pub(crate) fn note_firing(&mut self, step: u64, Firing { name, node, nth, at }: &Firing) {
        self.fingerprint.bytes(name.as_bytes());
        self.fingerprint.word(nth << 8 | node.get());
        if self.lines.is_some() {
            let text = format!("{node} {FIRES} {}", printable(name, LOGGED_LENGTH_MAX));
            self.line(TraceLine { at: *at, step, node: Some(*node), text, record: None });
        }
    }
}
