//! Runs the `after_faults` command, which a server's operator gives for each member once the faults have ended, for
//! example to repair it.
//!
//! The operator's host repeats the command until it succeeds. All members get it at once, because one may need another.

use crate::ServerRun;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::property::{About, Sentence};
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::host::Standing;
use seaworthy_engine::engine::trace::HostFaultEvent;
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::HostEvent;

/// The progress of the `after_faults` command.
#[derive(Debug, Default)]
pub(crate) struct CommandAfterFaults {
    /// The nodes for which the command has not succeeded yet, in ascending order.
    open: Vec<NodeId>,
    /// When the command last succeeded for a node.
    done_at: Option<Time>,
}

impl<R: Replica> ServerRun<'_, '_, R> {
    pub(crate) fn give_command_after_faults(&mut self) -> Result<(), Stop> {
        if !self.world.declaration.operates_after_faults() {
            return Ok(());
        }
        let members =
            self.world.hosts.iter().filter(|host| host.standing != Standing::Outside && !host.shut_down);
        for node in Vec::from_iter(members.map(|host| host.id)) {
            self.servers().after_faults.open.push(node);
            self.note_fault_of_host(node, HostFaultEvent::OperatorCommand("after_faults".into()));
            self.tell_operator(node, HostEvent::AfterFaults { to: node.into() })?;
        }
        Ok(())
    }

    /// Notes that the command has succeeded for `host`.
    pub(crate) fn on_command_after_faults_done(&mut self, host: HostId) {
        let now = self.world.now;
        let command = &mut self.servers().after_faults;
        if let Some(position) = command.open.iter().position(|node| HostId::from(*node) == host) {
            command.open.remove(position);
            command.done_at = Some(now);
        }
    }

    /// A running node for which the command has yet to succeed. A node that is down doesn't count, because the rules
    /// for exits judge it.
    pub(crate) fn node_awaiting_command(&self) -> Option<NodeId> {
        self.world.nodes.after_faults.open.iter().copied().find(|node| self.world.is_up(*node))
    }

    /// When the operator last completed something: this command, or a step of a change of membership.
    pub(crate) fn last_success_of_operator(&self) -> Option<Time> {
        let servers = &self.world.nodes;
        servers.after_faults.done_at.max(servers.members.changed_at)
    }

    /// Describes a task that the operator has not completed, if there is one.
    pub(crate) fn open_task_of_operator(&self) -> Option<Sentence> {
        let name_of = |node| self.world.declaration.name_of(node, self.world.hosts.len());
        let command = |node| {
            format!("the `after_faults` command did not succeed for {}", name_of(node)).about(&[&node])
        };
        self.world.nodes.members.outstanding(&name_of).or_else(|| self.node_awaiting_command().map(command))
    }
}
