//! Carries out the calls with which a kernel reports on its machine.

use super::calls::mistake;
use super::{Stop, World};
use crate::engine::host::position;
use crate::interface::host::HostId;
use crate::interface::replica::Replica;
use seaworthy_protocol::commands::services::Milestone;
use seaworthy_protocol::host::machine::MachineChange;

impl<R: Replica> World<'_, R> {
    #[deny(clippy::wildcard_enum_match_arm)]
    pub(super) fn machine_call(&mut self, host: HostId, change: MachineChange) -> Result<(), Stop> {
        let node =
            || host.node().map(position).ok_or_else(|| mistake(host, "only a node starts again".into()));
        match change {
            MachineChange::ProcessId(id) => self.files(node()?).machine.last_process_id = Some(id),
            MachineChange::Attributes { mount, file, attributes } => {
                let disk = self.files(node()?);
                let files = match mount {
                    Some(mount) => disk.machine.files_at(mount),
                    None => disk,
                };
                files.attributes.insert(file, attributes);
            }
            MachineChange::InMemory { mount, call } => {
                self.hosts[node()?].process.has_had_effect = true;
                self.files(node()?).machine.change(mount, &call).map_err(|text| mistake(host, text))?;
            }
            MachineChange::Preexisting(call) => {
                let now = self.now;
                self.note_change_of_volume(node()?, &call)?;
                self.files(node()?).add_preexisting(now, &call).map_err(|text| mistake(host, text))?;
            }
            MachineChange::Origin { file, path } => {
                _ = self.files(node()?).machine.origins.insert(path, file)
            }
            MachineChange::Mounted { file, path } => _ = self.files(node()?).mounted.insert(file, path),
            MachineChange::Looked { file, look } => self.on_look(node()?, file, &look)?,
            MachineChange::MetFault(name) => {
                let mut kinds = self.scenario.host_faults.iter().map(|fault| fault.kind());
                let kind = kinds.find(|kind| kind.name() == name);
                self.counts
                    .fault(kind.ok_or_else(|| mistake(host, format!("the run has no host fault {name:?}")))?);
            }
            MachineChange::RanPostStart => {
                self.files(node()?).machine.has_run_post_start = true;
                self.reach(self.hosts[node()?].id, Milestone::Started);
            }
            MachineChange::FailedLookup => {
                if let Some(node) = host.node() {
                    let process = &mut self.hosts[position(node)].process;
                    (process.connection_failed_at, process.has_had_effect) = (Some(self.now), true);
                }
            }
            MachineChange::MetFullDisk => {
                if let Some(node) = host.node() {
                    self.hosts[position(node)].meet_full_disk();
                }
            }
            MachineChange::SyncErrorReported => {
                let times = &mut self.hosts[node()?].process.fault_times;
                times
                    .since_failed_sync(self.now)
                    .ok_or_else(|| mistake(host, "no sync has failed".into()))?;
                // The time in which the program may give up begins when it gets the error.
                times.on_failed_sync(self.now);
            }
            // Its fault follows the whole step.
            MachineChange::MadeAwaitedCall => {}
            _ => unreachable!("the lint demands an arm for each variant"),
        }
        Ok(())
    }
}
