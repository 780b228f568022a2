//! Restarts nodes as the other version of their system.

use super::{Stop, World};
use crate::base::fault::FaultKind;
use crate::base::version::Version;
use crate::engine::host::position;
use crate::engine::network::Owner;
use crate::engine::trace::{Ending, HostFaultEvent};
use crate::interface::replica::Replica;
use crate::scenarios::model::Action;

impl<R: Replica> World<'_, R> {
    /// Applies an upgrade or a downgrade. All its nodes are told to stop before the first one starts.
    #[cold]
    pub(super) fn change_version(&mut self, owner: Owner, action: &Action) -> Result<(), Stop> {
        let (targets, version) = action.change_of_version().expect("the caller passes only these actions");
        let mut nodes = self.resolve_targets(owner, targets);
        nodes.retain(|node| !self.hosts[position(*node)].shut_down);
        for id in &nodes {
            let node = position(*id);
            self.hosts[node].next_version = version;
            self.counts.fault(action.fault_kind().expect("both actions are counted"));
            match self.declaration.gentlest_stop() {
                _ if !self.is_up(*id) => {}
                Some(FaultKind::Stop) if !self.terminate(node) => {}
                Some(FaultKind::Stop) => {
                    self.note_fault_of_host(*id, HostFaultEvent::SigtermForVersion(version));
                }
                Some(FaultKind::Kill) => self.end_process(node, Ending::KilledForVersion(version))?,
                _ if self.may_lose_power(*id) => self.crash(node)?,
                _ => {}
            }
        }
        nodes.into_iter().try_for_each(|node| self.restart(node))
    }

    /// The version of the clients of a server and of its operator. An old client must work with both versions, but a new one
    /// may need what only a new node has.
    pub(crate) fn version_of_clients(&self) -> Version {
        if self.has_old_version { Version::Old } else { Version::New }
    }
}
