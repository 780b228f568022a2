//! The key `memory_limit`. It counts no more than a cgroup would, so it never kills a server that fits into its container.
//!
//! The count has the [used pages](super::usage) of the server's processes, in which a page that a fork has
//! [shared](super::forked_pages) counts once, and the files in memory.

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
        let now = self.clock.now();
        // Copies matter only if the limit would not hold a copy of each page.
        if self.memory.space_mut().layout.used.forked.is_comparison_due(now)
            && self.exceeds(limit, Self::bytes_if_all_copied)
        {
            self.memory.space_mut().layout.used.forked.compare();
        }
        if !self.exceeds(limit, Self::bytes_of_processes) {
            return;
        }
        let largest = self
            .server_spaces()
            .into_iter()
            .max_by_key(|(space, pid)| (self.memory.used_bytes(*space), *pid));
        let Some((_, pid)) = largest else { return };
        let limit = memory_size::text(limit);
        self.kill_as_failure(
            pid,
            &format!("was killed for lack of memory: its node exceeded the `memory_limit` of {limit}"),
        );
    }

    /// The bytes that count towards the limit.
    pub(crate) fn used_memory(&mut self) -> u64 {
        self.memory.space_mut().layout.used.forked.compare();
        self.measure(Self::bytes_of_processes)
    }

    /// The real machine decides only whether a measurement is worth its time.
    fn exceeds(&mut self, limit: u64, of_processes: fn(&Self) -> u64) -> bool {
        let known = of_processes(self) + self.io.files_in_memory.most_bytes();
        let unknown = self.memory.most_unfound_bytes().saturating_add(self.memory.unmeasured_bytes);
        limit < known.saturating_add(unknown) && limit < self.measure(of_processes)
    }

    /// Adds the files in memory to what `of_processes` counts.
    fn measure(&mut self, of_processes: fn(&Self) -> u64) -> u64 {
        self.memory.find_used_pages();
        self.memory.free_removed_segments();
        self.memory.unmeasured_bytes = 0;
        of_processes(self) + self.io.files_in_memory.measure()
    }

    fn bytes_of_processes(&self) -> u64 {
        self.memory.used_bytes_together(self.server_spaces().keys().copied())
    }

    fn bytes_if_all_copied(&self) -> u64 {
        self.server_spaces().into_keys().map(|space| self.memory.used_bytes(space)).sum()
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
