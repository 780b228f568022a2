//! Applies the actions that only a server has.

use super::{Stop, World};
use crate::base::time::Span;
use crate::engine::host::position;
use crate::engine::network::Owner;
use crate::engine::trace::{Ending, HostFaultEvent};
use crate::interface::custom_property::ActiveFault;
use crate::interface::host::{HostEvent, HostId};
use crate::interface::replica::Replica;
use crate::scenarios::model::Action;
use seaworthy_core::types::NodeId;

impl<R: Replica> World<'_, R> {
    pub(super) fn apply_server_action(&mut self, owner: Owner, action: &Action) -> Result<(), Stop> {
        assert!(
            Self::MAY_BE_SERVER && self.servers.is_some(),
            "validation allows these actions only for a server"
        );
        let targets = match action {
            Action::Kill(targets) | Action::CutClient { from: targets, .. } => &targets[..],
            Action::Stop(target)
            | Action::ResetConnections(target)
            | Action::WallClockForward { node: target, .. }
            | Action::WallClockBack { node: target, .. }
            | Action::Operate { node: target, .. } => std::slice::from_ref(target),
            _ => unreachable!("the caller passes only these actions"),
        };
        for node in self.resolve_targets(owner, targets) {
            if self.apply_to_host(owner, action, node)? {
                self.counts.fault(action.fault_kind().expect("each of these actions is counted"));
            }
        }
        Ok(())
    }

    /// Returns whether the action has had an effect.
    fn apply_to_host(&mut self, owner: Owner, action: &Action, id: NodeId) -> Result<bool, Stop> {
        let node = position(id);
        // The bytes for the fingerprint are those of the releases, whatever the line of the event says.
        let (event, hashed) = match action {
            Action::Kill(_) if self.is_up(id) => {
                return self.end_process(node, Ending::Killed).map(|()| true);
            }
            Action::Stop(_) if self.terminate(node) => (HostFaultEvent::Sigterm, "SIGTERM".to_owned()),
            Action::ResetConnections(_) => match self.servers().streams.reset_all(id.into()) {
                0 => return Ok(false),
                count => (
                    HostFaultEvent::Reset(count),
                    format!("a reset ends each of its connections, {count} in all"),
                ),
            },
            Action::CutClient { client, .. } => {
                let cut = (owner, HostId::of_client(*client), id.into());
                if self.servers().client_cuts.contains(&cut) {
                    return Ok(false);
                }
                self.servers().client_cuts.push(cut);
                self.clients.note_broken_connections();
                (HostFaultEvent::CutOffFrom(cut.1), format!("cut off from {}", cut.1))
            }
            Action::Operate { command, .. } => {
                self.tell_operator(id, HostEvent::Operate { command: command.clone(), to: id.into() })?;
                (
                    HostFaultEvent::OperatorCommand(command.clone()),
                    format!("the operator gives the command {command:?}"),
                )
            }
            Action::WallClockForward { by, .. } => {
                self.set_wall_clock(id, *by, 1);
                (HostFaultEvent::WallClockForward(*by), format!("its wall clock is set forward by {by}"))
            }
            Action::WallClockBack { by, .. } => {
                self.set_wall_clock(id, *by, -1);
                (HostFaultEvent::WallClockBack(*by), format!("its wall clock is set back by {by}"))
            }
            _ => return Ok(false),
        };
        self.observers.touch(id);
        self.observers.trace.note_bytes(hashed.as_bytes());
        self.note_fault_of_host(id, event);
        self.follow_streams().map(|()| true)
    }

    fn set_wall_clock(&mut self, id: NodeId, by: Span, sign: i64) {
        let host = &mut self.hosts[position(id)];
        host.wall_offset += sign * (by.0 / 1_000).cast_signed();
        let offset = host.wall_offset;
        self.observers.note_fault(ActiveFault::ClockJump(id));
        self.tell(id.into(), HostEvent::WallClock { offset });
    }

    /// Ends the cuts of clients by `owner`, or all if that is the timeline. Returns their number.
    pub(super) fn heal_clients(&mut self, owner: Owner) -> u64 {
        let Some(servers) = self.servers.as_mut() else { return 0 };
        servers.client_cuts.extract_if(.., |cut| owner == Owner::Timeline || cut.0 == owner).count() as u64
    }
}
