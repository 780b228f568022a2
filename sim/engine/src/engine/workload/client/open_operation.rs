//! The operation that a client has begun, and its attempts.

use super::{Context, Probe};
use crate::base::history::{Completion, OperationId};
use crate::base::time::{Span, Time};
use crate::engine::workload::command_source::Sending;
use seaworthy_core::Application;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::state_machine::Request;
use seaworthy_core::types::{NodeId, Token};

/// The operation that is in progress.
pub(super) struct OpenOperation<A: Application> {
    pub(super) operation: OperationId,
    pub(super) command: A::Command,
    /// What the server is sent, if that is not `command`.
    pub(super) sent: Option<A::Command>,
    pub(super) has_single_attempt: bool,
    pub(super) mode: ReadMode,
    pub(super) probe: Option<Probe>,
    /// Whether the client asks only one node, and ignores hints.
    pub(super) stay: bool,
    /// Whether the client stays with a node until that node names another leader. This is false for the final
    /// operations, because the node may have been removed.
    pub(super) sticky: bool,
    /// The time at which the client gives up.
    pub(super) deadline: Time,
    /// Whether the operation comes after the last fault, and isn't from the timeline.
    pub(super) tests_recovery: bool,
    /// Until when the client waits for its host's reply, after it would otherwise have given up.
    pub(super) overtime_ends: Option<Time>,
    pub(super) stage: Stage<A>,
    /// The node that the client is asking.
    pub(super) target: NodeId,
    /// The node that the client last tried without a hint. It starts as the last node, so that founding members are
    /// tried before spares.
    pub(super) last_scanned: NodeId,
    /// The first token of this stage. Replies with older tokens belong to earlier requests.
    pub(super) first_token: Token,
    /// The first token of the newest attempt while it waits for a reply; `None` between attempts.
    pub(super) awaited_token: Option<Token>,
    /// The attempts of this stage that may still take effect: all but those that were refused.
    pub(super) undecided: Vec<Token>,
    /// The number of refusals so far.
    pub(super) refusals: u32,
    /// Whether any node has replied.
    pub(super) has_had_reply: bool,
    /// Whether a node has refused it as too large.
    pub(super) is_too_large: bool,
}

/// The stage of an operation.
pub(super) enum Stage<A: Application> {
    /// The client is opening a session first, because a write could otherwise be executed twice.
    Registering,
    /// The client is sending this request, which stays the same across retries.
    Asking(Request<A::Command>),
}

impl<A: Application> OpenOperation<A> {
    /// Applies the command source's choice of how to send the operation. If it is not to be sent at all, returns its
    /// completion as the error.
    pub(super) fn adopt(
        &mut self,
        sending: Sending<A>,
        context: &Context<'_, A>,
    ) -> Result<(), Completion<A::Answer>> {
        self.sent = Some(match sending {
            Sending::As(command) => command,
            Sending::Once { command, node, wait } => {
                self.target = node;
                self.has_single_attempt = true;
                self.deadline = context.now + wait + context.shared.operation_timeout;
                command
            }
            Sending::Never(completion) => return Err(completion),
        });
        Ok(())
    }

    /// Whether the request may only be resent after a refusal.
    pub(super) fn is_sent_once(&self, context: &Context<'_, A>) -> bool {
        let sends_write = || matches!(self.stage, Stage::Asking(_)) && !A::is_read(&self.command);
        self.has_single_attempt || (context.shared.at_most_once && sends_write())
    }

    /// Whether a client that wakes now must not send the request again: its deadline has passed, or its only attempt has
    /// had no reply.
    pub(super) fn is_out_of_attempts(&self, context: &Context<'_, A>) -> bool {
        self.deadline <= context.now || (self.awaited_token.is_some() && self.is_sent_once(context))
    }

    /// Returns until when the client should wait for a late reply, or `None` if it should give up now.
    pub(super) fn wait_longer(&mut self, context: &Context<'_, A>) -> Option<Time> {
        let shared = &context.shared;
        let overtime = if self.tests_recovery { shared.overtime_after_faults } else { shared.overtime };
        if overtime == Span::ZERO || self.undecided.is_empty() {
            return None;
        }
        let end = *self.overtime_ends.get_or_insert(context.now + overtime);
        (context.now < end).then_some(end)
    }

    /// How the operation ends without an answer. Reads have no effect, nor has a write that was never sent or whose
    /// attempts were all refused.
    pub(super) fn without_answer(&self) -> Completion<A::Answer> {
        let had_no_effect = self.undecided.is_empty() || matches!(self.stage, Stage::Registering);
        if had_no_effect || A::is_read(&self.command) { Completion::Failed } else { Completion::Unknown }
    }
}
