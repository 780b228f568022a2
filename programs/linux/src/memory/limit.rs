//! Enforces the `memory_limit` key. It counts no more than a cgroup would, so it never kills a server that fits in its
//! container.
//!
//! The count includes the [used pages](super::usage) of the server's processes and the files in memory. A page that is
//! [shared](super::forked_pages) after a fork counts once.

use super::SpaceId;
use crate::kernel::Kernel;
use crate::process::Pid;
use crate::simulator::output::Ending;
use seaworthy_wire::commands::memory_size;
use std::collections::BTreeMap;

impl Kernel {
    /// Starts tracking memory use if the node has a limit. It must be called before the first program.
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
        // Finding the copied pages matters only if the limit would be exceeded with every page copied.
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

    /// Whether the use exceeds `limit`. The estimate that depends on the real machine only decides whether an exact
    /// measurement is needed.
    fn exceeds(&mut self, limit: u64, count_processes: fn(&Self) -> u64) -> bool {
        let known = count_processes(self) + self.io.files_in_memory.most_bytes();
        let unknown = self.memory.most_unfound_bytes().saturating_add(self.memory.unmeasured_bytes);
        limit < known.saturating_add(unknown) && limit < self.measure(count_processes)
    }

    /// Adds the files in memory to what `count_processes` counts.
    fn measure(&mut self, count_processes: fn(&Self) -> u64) -> u64 {
        self.memory.find_used_pages();
        self.memory.free_removed_segments();
        self.memory.unmeasured_bytes = 0;
        count_processes(self) + self.io.files_in_memory.measure()
    }

    fn bytes_of_processes(&self) -> u64 {
        self.memory.used_bytes_together(self.server_spaces().keys().copied())
    }

    fn bytes_if_all_copied(&self) -> u64 {
        self.server_spaces().into_keys().map(|space| self.memory.used_bytes(space)).sum()
    }

    /// The server's address spaces, each with its first process. A dying process counts as having released its memory.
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
