//! The clients' last phase, in which they read the acknowledged updates back from every node. The `CommandSource` decides
//! what to read. The final node check follows.

use super::{Client, Task};
use crate::base::cluster::node_sets::NodeSet;
use crate::base::control_runs::served_requests::Service;
use crate::base::property::Violation;
use crate::base::time::Time;
use crate::base::workloads::Kind;
use crate::engine::workload::command_source::NextFinalRead;
use crate::engine::workload::final_node_check::{FinalNodeCheck, Next, Purpose, Stage};
use crate::engine::workload::{ClientEffect, Clients, Context, MIN_PAUSE, Shared};
use seaworthy_core::Application;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::NodeId;

impl<A: Application> Clients<A> {
    /// Whether the scenario asks for final reads that have not begun.
    #[inline(always)]
    pub fn await_final_reads(&self) -> bool {
        self.are_final_reads_due
    }

    /// Whether faults should end now, so that no update hides what the final reads are to show.
    pub fn need_early_final_reads(&self) -> bool {
        self.are_final_reads_due && self.shared.commands.has_doubt()
    }

    /// Drops the operations that have not begun, so that they can't hide what the final reads should show.
    pub fn drop_waiting_operations(&mut self) {
        for client in self.clients.values_mut() {
            client.scripts.clear();
            client.probes.clear();
        }
    }

    /// Begins the final reads, in which no operation begins after `end`. No operation may be open.
    pub fn begin_final_reads(&mut self, now: Time, end: Time, effects: &mut Vec<ClientEffect<A>>) {
        self.are_final_reads_due = false;
        let living = self.shared.living_nodes();
        self.shared.commands.begin_final_reads(now, &living);
        self.wake_all_until(now, end, effects);
    }

    /// Whether a stage of the final node check is still to come.
    pub fn await_final_node_check(&self) -> bool {
        self.shared.final_node_check.as_ref().is_some_and(|final_node_check| final_node_check.has_stages())
    }

    /// Begins the next stage of the final node check, in which no operation begins after `end`. The `excused` nodes
    /// need not serve.
    pub fn go_on_with_final_node_check(
        &mut self,
        now: Time,
        end: Time,
        excused: NodeSet,
        effects: &mut Vec<ClientEffect<A>>,
    ) {
        let living = self.shared.living_nodes();
        let Shared { final_node_check, commands, .. } = &mut self.shared;
        let Some(final_node_check) = final_node_check else { return };
        // Cancel the check after a doubtful answer, because an update would hide whether that was stale or has shown a loss.
        if commands.has_doubt() || living.is_empty() {
            return final_node_check.cancel();
        }
        let stage =
            final_node_check.begin_stage(now, &living, excused, &commands.services(), &commands.old_keys());
        match stage {
            Some(Stage::FinalReads) => self.begin_final_reads(now, end, effects),
            Some(Stage::SilentNodes | Stage::LastUpdates) => self.wake_all_until(now, end, effects),
            None => {}
        }
    }

    fn wake_all_until(&mut self, now: Time, end: Time, effects: &mut Vec<ClientEffect<A>>) {
        for client in self.clients.values_mut() {
            client.final_reads_until = Some(end);
            client.sleep(now + MIN_PAUSE, effects);
        }
    }

    /// The nodes that the final reads ask.
    pub fn living_nodes(&self) -> Vec<NodeId> {
        self.shared.living_nodes()
    }

    pub fn are_in_final_reads(&self) -> bool {
        self.clients.values().any(|client| client.final_reads_until.is_some())
    }

    /// The request of the final reads or the final node check that was given up. A second call returns `None`.
    pub fn take_standstill(&mut self, name_of: &dyn Fn(NodeId) -> String) -> Option<Violation> {
        self.shared
            .commands
            .take_standstill()
            .or_else(|| self.shared.final_node_check.as_mut()?.take_standstill(name_of))
    }

    /// The workloads with an acknowledged update whose loss no read would have shown.
    pub(crate) fn unread_kinds(&self) -> Vec<Kind> {
        self.shared.commands.unread_kinds()
    }

    /// Notes that a fault may have left the clients' connections silent for good.
    pub fn note_broken_connections(&mut self) {
        self.shared.commands.note_broken_connections();
    }

    pub fn note_power_loss(&mut self) {
        self.shared.commands.note_power_loss();
        self.note_broken_connections();
    }
}

impl<A: Application> Shared<A> {
    /// Tells the final node check of a request or an answer after the last fault.
    pub(super) fn note_for_final_node_check(
        &mut self,
        command: &A::Command,
        node: NodeId,
        note: fn(&mut FinalNodeCheck, NodeId, Service),
    ) {
        if let Some(final_node_check) = &mut self.final_node_check
            && let Some(service) = self.commands.service_of(command)
        {
            note(final_node_check, node, service);
        }
    }
}

impl<A: Application> Client<A> {
    /// The next operation of the final reads; `None` if the client waits, or has done its part.
    pub(super) fn next_final_read(&mut self, end: Time, context: &mut Context<'_, A>) -> Option<Task<A>> {
        let is_over = end <= context.now;
        let next = if is_over {
            NextFinalRead::Done
        } else {
            context.shared.commands.next_final_read(context.now, self.id)
        };
        let stay = matches!(next, NextFinalRead::AskOnly(..));
        match next {
            NextFinalRead::Ask(command, node) | NextFinalRead::AskOnly(command, node) => {
                return Some(Task { stay, ..Task::at(node, command) });
            }
            NextFinalRead::WaitUntil(time) => self.sleep(time, context.effects),
            NextFinalRead::Done if is_over => self.final_reads_until = None,
            NextFinalRead::Done => return self.next_node_check(context),
        }
        None
    }

    /// The client's next operation in the final node check, or `None` if it is waiting or has finished.
    fn next_node_check(&mut self, context: &mut Context<'_, A>) -> Option<Task<A>> {
        let Shared { final_node_check, commands, .. } = &mut *context.shared;
        match final_node_check.as_mut().map_or(Next::Done, |check| check.next(context.now, self.id)) {
            Next::Call(call) => {
                let key = if let Purpose::OldKey(key) = &call.purpose { Some(key) } else { None };
                let command = commands.request((self.id, self.begun), call.service, key, context.random);
                return Some(Task { stay: true, is_node_check: true, ..Task::at(call.node, command) });
            }
            Next::WaitUntil(time) => self.sleep(time, context.effects),
            Next::Done => self.final_reads_until = None,
        }
        None
    }
}

impl<A: Application> Task<A> {
    fn at(node: NodeId, command: A::Command) -> Self {
        Self { node: Some(node), ..Self::new(command, ReadMode::Leader) }
    }
}
