//! The state that a node's machine keeps in memory between two starts of its program. A node with a blank disk has a
//! new machine.

use super::{ROOT, ServerFiles};
use seaworthy_engine::base::time::Time;
use seaworthy_wire::host::Call;
use seaworthy_wire::host::machine::MachineStart;
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default)]
pub(crate) struct Machine {
    /// The seed from the machine's first start.
    seed: Option<u64>,
    /// The seed of the current boot, or `None` while the machine has no power.
    boot_seed: Option<u64>,
    rebooted_at: Option<u64>,
    pub(crate) last_process_id: Option<i32>,
    pub(crate) has_run_post_start: bool,
    /// The in-memory file systems, by their mount points.
    memory: BTreeMap<String, ServerFiles>,
    /// See [`MachineStart::origins`]. They outlast a power loss.
    pub(crate) origins: BTreeMap<String, u64>,
}

impl Machine {
    /// Starts a program, and boots the machine first if it isn't running. `seed` belongs to this start, and
    /// `microseconds` is the host's clock.
    pub(crate) fn start_program(&mut self, seed: u64, microseconds: u64) -> MachineStart {
        // The protocol's numbers are below 2^53.
        let seed = seed % (1 << 53);
        if self.seed.is_some() && self.boot_seed.is_none() {
            self.rebooted_at = Some(microseconds);
        }
        let mut start = MachineStart::default();
        start.seed = *self.seed.get_or_insert(seed);
        start.boot_seed = *self.boot_seed.get_or_insert(seed);
        start.rebooted_at = self.rebooted_at;
        start.last_process_id = self.last_process_id;
        start.has_run_post_start = self.has_run_post_start;
        start.origins.clone_from(&self.origins);
        for (mount, files) in &mut self.memory {
            files.forget_unnamed();
            files.next_file = files.inodes.keys().next_back().unwrap_or(&ROOT) + 1;
            start.memory.insert(mount.clone(), files.list(false));
        }
        start
    }

    pub(super) fn lose_power(&mut self) {
        *self = Self {
            seed: self.seed,
            has_run_post_start: self.has_run_post_start,
            origins: std::mem::take(&mut self.origins),
            ..Self::default()
        };
    }

    pub(crate) fn files_at(&mut self, mount: String) -> &mut ServerFiles {
        self.memory.entry(mount).or_insert_with(|| ServerFiles::new(false, &[]))
    }

    /// Changes a file or a name in memory. The error says why the call makes no sense.
    pub(crate) fn change(&mut self, mount: String, call: &Call) -> Result<(), String> {
        let files = self.files_at(mount);
        files.change(Time::ZERO, call)?;
        // Nothing in memory ever becomes durable, so no pending changes are kept.
        files.journal.clear();
        if let Call::Write { file, .. } = call {
            files.known(*file).dirty.clear();
        }
        Ok(())
    }
}
