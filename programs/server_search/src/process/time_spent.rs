//! Accounts for the time that the runs of a system file have taken, split by what it was spent on.

use seaworthy_process::time_meter::StepTimes;
use seaworthy_process::usage::cpu_time_with_children;
use seaworthy_search::simulator::cpu_part::{CpuPart, CpuSeconds};
use std::sync::{Mutex, MutexGuard};

/// The real time so far, in seconds.
#[derive(Default)]
pub(super) struct TimeSpent(Mutex<CpuSeconds>);

#[allow(clippy::float_arithmetic, reason = "no run sees these times")]
impl TimeSpent {
    pub(super) fn add(
        &self,
        StepTimes { nodes, starts, restarts, clients, probes }: StepTimes,
        is_rerun: bool,
    ) {
        use CpuPart::{Clients, Nodes, Probes, Reruns, Restarts, Starts};
        let mut all = self.seconds();
        for (part, time) in
            [(Nodes, nodes), (Starts, starts), (Restarts, restarts), (Clients, clients), (Probes, probes)]
        {
            *all.entry(if is_rerun { Reruns } else { part }).or_default() += time.as_secs_f64();
        }
    }

    /// The CPU time of all processes so far, split in the same proportions as the real time. That works because only
    /// one process of a run is active at a time.
    pub(super) fn cpu_seconds(&self, operations_start_processes: bool) -> CpuSeconds {
        let real = self.seconds().clone();
        let factor = cpu_time_with_children().as_secs_f64() / real.values().sum::<f64>().max(1e-9);
        let refined = |part| match part {
            CpuPart::Clients if operations_start_processes => CpuPart::Commands,
            other => other,
        };
        real.into_iter().map(|(part, seconds)| (refined(part), seconds * factor)).collect()
    }

    fn seconds(&self) -> MutexGuard<'_, CpuSeconds> {
        self.0.lock().expect("nothing panics while it holds the lock")
    }
}
