//! Long runs, each with its own settings, clients and kinds of faults.
//!
//! Faults mask each other, so that one run with all kinds of faults finds fewer bugs than many runs with a few
//! different kinds (swarm testing, Groce et al. 2012). Therefore most features are off in most scenarios, and some
//! scenarios have a single one.
//!
//! All durations are relative to the shortest election timeout T, because Raft depends on how latencies, syncs and
//! faults compare with it. Two rules hold for every scenario:
//!
//! - **A healed cluster can make progress.** A message usually takes at most T/10 and a sync at most T/6, so that
//!   a PreVote round, an election and its two syncs fit into T. Longer delays are rare.
//! - **A run has at most about `STEPS` steps**, so that a sweep makes many runs per second. Heartbeats take at most
//!   half of them, and clients wait between operations to stay within the rest.

mod cluster;
mod environment;
mod workload;
mod faults;
mod rare_conditions;
pub(super) mod fault_classes;

#[cfg(test)]
mod tests;

use super::language::draw::Odds::{self, OneIn};
use super::language::draw::Weighted;
use super::language::lasting_faults::LastingFault;
use super::language::schedule::millis;
use super::language::script::Script;
use faults::ShortFaults;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::Fault;

/// The approximate maximum of steps in a run.
const STEPS: u64 = 60_000;

/// The odds of each extreme: a run that lasts ten times as long, the largest clusters, and very frequent heartbeats.
const EACH_EXTREME: Odds = OneIn(24);

const RECOVERY_CHECK: Odds = OneIn(2);
const LASTING_FAULT_INSTEAD_OF_SHORT_ONES: Odds = OneIn(4);
const LASTING_FAULTS: Weighted<LastingFault> =
    &[(LastingFault::PartialPartition, 2), (LastingFault::HangingDisks, 1)];

/// Add any new draw at the end, where it leaves the rest of each seed's scenario as it is.
pub(super) fn write(script: &mut Script<'_>) {
    script.any_cluster();
    script.any_environment();
    script.any_workload();
    script.allow_long_recovery();
    let mut faults =
        ShortFaults { nemeses: script.draw.nemeses(&script.scenario.cluster), ..ShortFaults::default() };
    script.any_members_and_limits();
    script.any_sessions_and_reads();
    if script.wanted.leases {
        // Leases rely on a bound on the drift of clocks, which any jump would exceed.
        faults.nemeses.retain(|nemesis| nemesis.fault != Fault::JumpClock);
    }
    script.any_files(&mut faults);
    script.rare_conditions(&mut faults);
    if !script.wanted.surviving_quorum && script.draw.happens(RECOVERY_CHECK) {
        script.enable_recovery_check();
    }
    let has_lasting_fault = script.perhaps_add_lasting_fault();
    if !has_lasting_fault {
        script.add_short_faults(faults);
    }
    script.scenario.cpu = script.draw.cpus(&script.scenario.cluster);
}

impl Script<'_> {
    /// Gives one lasting fault to some of the runs that are long enough to check the cluster under it. Returns whether it did.
    fn perhaps_add_lasting_fault(&mut self) -> bool {
        let latest_start = self.scenario.duration - self.time_to_detect_stall();
        // Without CheckQuorum no cluster is expected to make progress under such a fault.
        let is_possible =
            self.scenario.cluster.check_quorum && 3 <= self.voters.len() && Span::ZERO < latest_start;
        if !is_possible || !self.draw.happens(LASTING_FAULT_INSTEAD_OF_SHORT_ONES) {
            return false;
        }
        self.at_any(0, millis(latest_start));
        let fault = self.draw.of(LASTING_FAULTS);
        self.lasting_fault(fault);
        self.scenario.network.capacity = None;
        self.workload().stop = None;
        true
    }
}
