//! The last phase of the clients: they ask every node for what was acknowledged. The source of commands says what to ask.

use super::{Client, Task};
use crate::base::time::{Span, Time};
use crate::base::workloads::Kind;
use crate::engine::workload::command_source::ReadBack;
use crate::engine::workload::{ClientEffect, Clients, Context, MIN_PAUSE};
use seaworthy_core::Application;
use seaworthy_core::raft::ReadMode;

/// The least time for which a server may lag at the end. Shrinking must not make a loss out of a delay.
pub(crate) const READ_BACK_PATIENCE: Span = Span::seconds(60);

impl<A: Application> Clients<A> {
    /// Whether the scenario asks for a read-back that has not begun.
    #[inline(always)]
    pub(crate) fn await_read_back(&self) -> bool {
        self.read_back_is_due
    }

    /// Whether faults should end now, so that no update hides what the read-back is to show.
    pub(crate) fn need_early_read_back(&self) -> bool {
        self.read_back_is_due && self.shared.commands.has_doubt()
    }

    /// Begins the read-back, in which no operation begins after `end`. No operation may be open.
    pub(crate) fn begin_read_back(&mut self, now: Time, end: Time, effects: &mut Vec<ClientEffect<A>>) {
        self.read_back_is_due = false;
        let living =
            Vec::from_iter(self.shared.nodes.iter().copied().filter(|node| !self.shared.is_dead(*node)));
        self.shared.commands.begin_read_back(now, &living);
        for client in self.clients.values_mut() {
            client.reads_back_until = Some(end);
            client.sleep(now + MIN_PAUSE, effects);
        }
    }

    pub(crate) fn are_reading_back(&self) -> bool {
        self.clients.values().any(|client| client.reads_back_until.is_some())
    }

    /// Describes the read that no node has answered during the read-back. A second call returns `None`.
    pub(crate) fn take_unanswered(&mut self) -> Option<String> {
        self.shared.commands.take_unanswered()
    }

    /// The workloads with an acknowledged update whose loss no read would have shown.
    pub(crate) fn unread_kinds(&self) -> Vec<Kind> {
        self.shared.commands.unread_kinds()
    }

    /// A fault may have left their connections silent for good.
    pub(crate) fn note_broken_connections(&mut self) {
        self.shared.commands.note_broken_connections();
    }
}

impl<A: Application> Client<A> {
    /// The next operation of the read-back; `None` if the client waits, or has done its part.
    pub(super) fn read_back(&mut self, end: Time, context: &mut Context<'_, A>) -> Option<Task<A>> {
        let is_over = end <= context.now;
        let next =
            if is_over { ReadBack::Done } else { context.shared.commands.read_back(context.now, self.id) };
        let stay = matches!(next, ReadBack::AskOnly(..));
        match next {
            ReadBack::Ask(command, node) | ReadBack::AskOnly(command, node) => {
                return Some(Task { command, mode: ReadMode::Leader, node: Some(node), stay, probe: None });
            }
            ReadBack::WaitUntil(time) => self.sleep(time, context.effects),
            ReadBack::Done => self.reads_back_until = None,
        }
        None
    }
}
