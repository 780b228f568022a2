//! Carries out the calls with which a kernel reports on its machine.

use super::calls::mistake;
use crate::ServerRun;
use crate::machine::failed_calls::CallError;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::trace::HostFaultEvent;
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::survey_event::SurveyEventKind;
use seaworthy_shared_types::{HostId, Milestone};
use seaworthy_wire::host::Call;
use seaworthy_wire::host::machine::MachineChange;

impl<R: Replica> ServerRun<'_, '_, R> {
    #[deny(clippy::wildcard_enum_match_arm)]
    pub(crate) fn machine_call(&mut self, host: HostId, change: MachineChange) -> Result<(), Stop> {
        let node =
            || host.node().map(position).ok_or_else(|| mistake(host, "only a node starts again".into()));
        let file = change.file().unwrap_or_default();
        if let Some(id) = host.node() {
            self.share_call(position(id), file, || Call::Machine { change: change.clone() });
        }
        match change {
            MachineChange::ProcessId(id) => self.files(node()?).machine.last_process_id = Some(id),
            MachineChange::Attributes { mount, file, attributes } => {
                let files = match mount {
                    Some(mount) => self.files(node()?).machine.files_at(mount),
                    None => self.files_with(node()?, file),
                };
                files.attributes.insert(file, attributes);
            }
            MachineChange::InMemory { mount, call } => {
                self.world.nodes.machines[node()?].process.has_had_effect = true;
                self.files(node()?).machine.change(mount, &call).map_err(|text| mistake(host, text))?;
            }
            MachineChange::Preexisting(call) => {
                let now = self.world.now;
                self.files_with(node()?, file)
                    .add_preexisting(now, &call)
                    .map_err(|text| mistake(host, text))?;
            }
            MachineChange::Origin { file, path } => {
                self.files_with(node()?, file).machine.origins.insert(path, file);
            }
            MachineChange::Mounted { file, path } => {
                self.files(node()?).mounted.insert(file, path);
            }
            MachineChange::Shared { file, news } => self.on_use_of_volume(node()?, file, news)?,
            MachineChange::Ahead(microseconds) => self.share_time(node()?, microseconds),
            MachineChange::MetFault(name) => self.meet_host_fault(host, &name)?,
            MachineChange::RanPostStart => {
                self.files(node()?).machine.has_run_post_start = true;
                self.reach(self.world.hosts[node()?].id, Milestone::Started);
            }
            MachineChange::FailedLookup => {
                if let Some(node) = host.node() {
                    let process = &mut self.world.nodes.machines[position(node)].process;
                    process.connection_failed_at = Some(self.world.now);
                    process.has_had_effect = true;
                    self.note_failed_call(node, CallError::FailedLookup);
                }
            }
            MachineChange::EndedByStopSignal => {
                self.world.nodes.machines[node()?].process.is_ended_by_stop_signal = true
            }
            MachineChange::MetFullDisk => {
                if let Some(node) = host.node() {
                    self.meet_full_disk(position(node));
                    self.show_failed_call(node);
                }
            }
            MachineChange::FailedRead { file, offset, is_short } => {
                self.meet_failed_read(node()?, file, offset, is_short);
                // A short read has not failed. The program must read again to get the error.
                if let Some(node) = host.node()
                    && !is_short
                {
                    self.note_failed_call(node, CallError::FailedRead);
                }
            }
            MachineChange::FirstRead { file } => {
                if let Some(node) = host.node() {
                    self.show_file_call_to_requests(node, file, &Call::Machine { change });
                }
            }
            MachineChange::SyncErrorReported => self.meet_sync_error(host, node()?)?,
            MachineChange::LongTimer(seconds) => self.note_long_timer(node()?, seconds),
            // The fault that waits for this call strikes after the whole step.
            MachineChange::MadeAwaitedCall => {}
            // These two affect only the calls between them.
            MachineChange::StartOfStores | MachineChange::EndOfStores => {}
            _ => unreachable!("the lint demands an arm for each variant"),
        }
        Ok(())
    }

    fn meet_sync_error(&mut self, host: HostId, node: usize) -> Result<(), Stop> {
        let times = &mut self.world.nodes.machines[node].process.fault_times;
        if times.since_failed_sync(self.world.now).is_none() {
            return Err(mistake(host, "no sync has failed".into()));
        }
        // The time in which the program may give up begins when it gets the error.
        times.on_failed_sync(self.world.now);
        self.show_failed_call(self.world.hosts[node].id);
        Ok(())
    }

    fn note_long_timer(&mut self, node: usize, seconds: u64) {
        // The host may be any process, and the sum with a time must not overflow.
        let seconds = seconds.min(u32::MAX.into());
        let longest = &mut self.world.nodes.counts.longest_timer;
        *longest = seconds.max(*longest);
        let id = self.world.hosts[node].id;
        self.note_for_survey(id, |_| SurveyEventKind::LongTimer(Span::seconds(seconds)));
    }

    fn meet_host_fault(&mut self, host: HostId, name: &str) -> Result<(), Stop> {
        let mut kinds = self.world.scenario.host_faults.iter().map(|fault| fault.kind());
        let kind = kinds.find(|kind| kind.name() == name);
        let kind = kind.ok_or_else(|| mistake(host, format!("the run has no host fault {name:?}")))?;
        self.world.counts.fault(kind);
        if let Some(id) = host.node()
            && kind == FaultKind::InterruptedCalls
        {
            let text = "the pause has interrupted a waiting system call";
            self.note_fault_of_host(id, HostFaultEvent::Other(text.into()));
            self.note_failed_call(id, CallError::Interrupted);
        }
        Ok(())
    }

    fn note_failed_call(&mut self, node: NodeId, error: CallError) {
        let process = &mut self.world.nodes.machines[position(node)].process;
        process.failed_calls.note(error, process.fault_times.running_time(self.world.now));
        self.show_failed_call(node);
    }

    fn show_failed_call(&mut self, node: NodeId) {
        let (mut judge, run) = self.judge();
        judge.on_failed_call(&run, node);
    }
}
