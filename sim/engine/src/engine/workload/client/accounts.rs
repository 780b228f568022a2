//! What the clients of a server know about their operations, for the judge and the report.

use crate::base::control_runs::served_requests::FinalAnswers;
use crate::base::history::OperationId;
use crate::base::property::{About, Sentence};
use crate::base::time::Time;
use crate::engine::workload::{Clients, Delays};
use seaworthy_core::Application;
use seaworthy_core::types::NodeId;
use seaworthy_log_parsers::printable;
use seaworthy_shared_types::Tries;
use std::collections::BTreeMap;

/// How many characters of a command a report quotes.
const COMMAND_MAX: usize = 80;

impl<A: Application> Clients<A> {
    /// The last operation of the first client that still waits, and a sentence about it. `text` writes a command as in scenarios.
    pub fn waiting_text(
        &self,
        text: fn(&A::Command) -> String,
        name_of: &dyn Fn(NodeId) -> String,
    ) -> Option<(OperationId, Sentence)> {
        let client = self.clients.values().find(|client| 0 < client.unfinished())?;
        let node = client.last_asked?;
        let (operation, command) = match (&client.open, &client.last_unanswered_probe) {
            (Some(open), _) => (open.operation, &open.command),
            (None, Some((operation, command))) => (*operation, command),
            (None, None) => return None,
        };
        let words = self.shared.commands.words(command).unwrap_or_else(|| text(command));
        let sentence = format!(
            "Client {} last asked {} for `{}`",
            client.id.0,
            name_of(node),
            printable(&words, COMMAND_MAX)
        );
        Some((operation, sentence.about(&[&node])))
    }

    /// A sentence about the updates that were last seen missing.
    pub fn missing_text(&self) -> Option<String> {
        self.shared.commands.missing_text()
    }

    /// Whether a take without an answer may still get a message.
    pub fn have_lost_takes(&self) -> bool {
        self.shared.commands.has_lost_takes()
    }

    /// Returns the unanswered takes that can no longer get a message.
    pub fn expire_takes(&mut self, now: Time, delays: Delays) -> Vec<OperationId> {
        self.shared.commands.expire_takes(now, delays)
    }

    /// The operations that were sent and answered, by their type.
    pub fn tries(&self) -> BTreeMap<String, Tries> {
        self.shared.commands.tries()
    }

    pub(crate) fn final_answers(&self) -> FinalAnswers {
        self.shared.final_node_check.as_ref().map(|check| check.final_answers()).unwrap_or_default()
    }
}
