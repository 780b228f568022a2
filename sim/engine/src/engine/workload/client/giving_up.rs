//! What a client does when an operation takes too long.

use super::Client;
use crate::engine::workload::Context;
use seaworthy_core::Application;

impl<A: Application> Client<A> {
    /// Ends the open operation without an answer, because its deadline has passed or its only attempt has failed.
    pub(super) fn give_up(&mut self, context: &mut Context<'_, A>) {
        self.skip_backlog(context);
        let open = self.open.as_ref().expect("there is an open operation");
        let completion = open.without_answer();
        self.contact = if open.probe.is_some() {
            Some(context.shared.next_node(open.target))
        } else if !self.kind.is_sticky() {
            None
        } else if open.has_had_reply {
            // A sticky client stays for as long as it gets any reply.
            self.contact
        } else {
            Some(context.shared.next_node(open.target))
        };
        self.complete(completion, context);
    }

    /// Drops the operations of the timeline that a slow one has held up, if the scenario says so.
    pub(super) fn skip_backlog(&mut self, context: &Context<'_, A>) {
        if context.shared.skips_backlog {
            // The newest operation stays, because it is still roughly on time.
            self.scripts.drain(..self.scripts.len().saturating_sub(1));
        }
    }
}
