//! The key `memory_limit`. It counts no more than a cgroup would, so it never kills a server that fits into its container.

use super::SpaceId;
use crate::kernel::Kernel;
use crate::process::Pid;
use crate::simulator::output::Ending;
use seaworthy_wire::commands::memory_size;
use std::collections::BTreeMap;

impl Kernel {
    /// Comes before the first program.
    pub(crate) fn prepare_memory_limit(&mut self) {
        if self.machine.memory_limit.is_some() && !self.memory.track_usage() {
            let need = "`memory_limit`, on a machine without `/proc/self/pagemap`";
            self.output.end(Ending::Unsupported(need.into()));
        }
    }

    /// Kills the server's largest process if its processes use too much. Call it only at moments that are the same in each run.
    pub(crate) fn enforce_memory_limit(&mut self) {
        let Some(limit) = self.machine.memory_limit else { return };
        // The real machine decides only whether a search is worth its time.
        if self.found_memory().saturating_add(self.memory.most_unfound_bytes()) <= limit
            || self.used_memory() <= limit
        {
            return;
        }
        let largest =
            self.server_spaces().into_iter().max_by_key(|(space, pid)| (self.memory.usage(*space).all, *pid));
        let (_, pid) = largest.expect("some process uses the memory");
        let limit = memory_size::text(limit);
        self.kill_as_failure(
            pid,
            &format!("was killed for lack of memory: its node exceeded the `memory_limit` of {limit}"),
        );
    }

    /// The bytes that count towards the limit.
    pub(crate) fn used_memory(&mut self) -> u64 {
        self.memory.find_used_pages();
        self.found_memory()
    }

    /// Pages that a fork has shared count once, even if both sides have written them since.
    fn found_memory(&self) -> u64 {
        let usages = self.server_spaces().into_keys().map(|space| self.memory.usage(space));
        let (added, largest) =
            usages.fold((0, 0), |(added, largest), it| (added + it.added, it.all.max(largest)));
        added.max(largest)
    }

    /// Each with its first process. A process that is about to die has given its memory back.
    fn server_spaces(&self) -> BTreeMap<SpaceId, Pid> {
        let mut spaces = BTreeMap::new();
        for (pid, process) in self.processes.iter() {
            if process.job == self.server_job && process.exit.or(process.killed).is_none() {
                spaces.entry(process.space).or_insert(*pid);
            }
        }
        spaces
    }
}
