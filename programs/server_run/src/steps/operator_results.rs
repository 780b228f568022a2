//! Handles the calls with which a program reports how a command of the operator has ended.

use super::calls::mistake;
use crate::ServerRun;
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::Call;

impl<R: Replica> ServerRun<'_, '_, R> {
    pub(crate) fn on_result_of_operator(&mut self, host: HostId, call: Call) -> Result<(), Stop> {
        match call {
            Call::Operated { command, done }
                if self.world.declaration.operator_commands().contains(&command) =>
            {
                self.world.nodes.counts.operator_commands.get_or_default(command).count(done);
            }
            Call::Operated { .. } => {
                return Err(mistake(host, "`operated` must name a declared command".into()));
            }
            Call::MembersChanged { id, done } if host == HostId::OPERATOR => {
                self.on_attempt_result(id, done)?
            }
            Call::AfterFaultsDone { node } if host == HostId::OPERATOR => {
                self.on_command_after_faults_done(node)
            }
            Call::MembersChanged { .. } => {
                return Err(mistake(host, "only the operator changes the members".into()));
            }
            _ => return Err(mistake(host, "only the operator has the command `after_faults`".into())),
        }
        Ok(())
    }
}
