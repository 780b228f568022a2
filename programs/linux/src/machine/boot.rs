//! Derives the boot state of a start from its machine: the host faults that the kernel injects, the uptime and the
//! first process id.

use super::random::Random;
use crate::kernel::Kernel;
use crate::process::Pid;
use crate::simulator::protocol::Start;
use crate::time::clock::SECOND;
use seaworthy_wire::host::Call;
use seaworthy_wire::host::machine::MachineChange;
use std::ops::Range;

/// The uptime at the beginning of a run.
const UPTIME: u64 = 1_000 * SECOND;
/// The range of initial uptimes with [`HostFault::DistinctHosts`], which extends beyond 2^32 milliseconds.
const DISTINCT_UPTIMES: Range<u64> = UPTIME..60 * 86_400 * SECOND;
/// The range of uptimes at which a rebooted machine starts its server.
const BOOT_TIMES: Range<u64> = 5 * SECOND..30 * SECOND;

const FIRST_PID: Pid = 100;
/// The range of process ids that a real machine has reached when it starts its server.
const DISTINCT_FIRST_PIDS: Range<u64> = 300..20_000;

/// The host faults that concern the machine, as described in `docs/faults.md`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HostFault {
    RealMachine,
    Leftovers,
    UptimeReset,
    DistinctHosts,
    SmallBuffers,
    CoarseFileTimes,
    ReusedInodes,
    ContainerDns,
    /// This fault isn't listed in `start`. The simulator sends an event after each pause instead.
    InterruptedCalls,
}

impl HostFault {
    pub(crate) fn is_in(self, start: &Start) -> bool {
        start.host.faults.contains(&self.name())
    }

    fn name(self) -> &'static str {
        match self {
            Self::RealMachine => "real_machine",
            Self::Leftovers => "leftovers",
            Self::UptimeReset => "uptime_reset",
            Self::DistinctHosts => "distinct_hosts",
            Self::SmallBuffers => "small_buffers",
            Self::CoarseFileTimes => "coarse_file_times",
            Self::ReusedInodes => "reused_inodes",
            Self::ContainerDns => "container_dns",
            Self::InterruptedCalls => "interrupted_calls",
        }
    }
}

#[derive(Debug)]
pub(crate) struct Boot {
    faults: Vec<&'static str>,
    /// The faults that have already been reported as having had an effect.
    met: Vec<HostFault>,
    /// Whether the simulator keeps the machine's state for later starts. A client's host never starts again.
    is_kept: bool,
    /// The seed for `boot_id`.
    pub(crate) seed: u64,
    /// The seed for the order of directory entries.
    pub(crate) listing_seed: u64,
    /// What the monotonic clock adds to the run's time. It wraps around for a machine that booted during the run.
    pub(crate) monotonic_base: u64,
    /// The id before the one that the first process gets.
    pub(crate) last_pid: Pid,
}

impl Boot {
    pub(crate) fn new(start: &Start) -> Self {
        let machine = start.host.machine.as_ref();
        let has = |fault: HostFault| fault.is_in(start);
        let is_real = has(HostFault::RealMachine);
        let is_distinct = has(HostFault::DistinctHosts);
        let machine_seed = machine.map_or(start.seed, |machine| machine.seed);
        let seed = match machine {
            Some(machine) if is_real => machine.boot_seed,
            _ => start.seed,
        };
        let draw = |seed, stream, range: Range<u64>| {
            range.start + Random::new(seed, stream).below(range.end - range.start)
        };
        let reboot = machine.and_then(|machine| Some((machine.boot_seed, machine.rebooted_at?)));
        let monotonic_base = match reboot {
            Some((seed, microseconds)) if has(HostFault::UptimeReset) => {
                draw(seed, "uptime", BOOT_TIMES).wrapping_sub(microseconds * 1_000)
            }
            _ if is_distinct => draw(machine_seed, "uptime", DISTINCT_UPTIMES),
            _ => UPTIME,
        };
        let first_pid = if is_real || is_distinct {
            draw(seed, "process ids", DISTINCT_FIRST_PIDS) as Pid
        } else {
            FIRST_PID
        };
        Self {
            faults: start.host.faults.clone(),
            met: Vec::new(),
            is_kept: machine.is_some(),
            seed,
            listing_seed: if is_distinct { machine_seed } else { 0 },
            monotonic_base,
            last_pid: machine.and_then(|machine| machine.last_process_id).unwrap_or(first_pid - 1),
        }
    }

    pub(crate) fn has(&self, fault: HostFault) -> bool {
        self.faults.contains(&fault.name())
    }

    /// Whether the run has this fault, and there can be a later start that sees the state it preserves.
    pub(crate) fn keeps(&self, fault: HostFault) -> bool {
        self.is_kept && self.has(fault)
    }
}

impl Kernel {
    /// Reports the faults that affect every program of this start.
    pub(crate) fn meet_faults_of_start(&mut self, start: &Start) {
        self.note_fault_effect(HostFault::RealMachine);
        self.note_fault_effect(HostFault::DistinctHosts);
        if start.host.machine.as_ref().is_some_and(|machine| machine.rebooted_at.is_some()) {
            self.note_fault_effect(HostFault::UptimeReset);
        }
    }

    /// Tells the simulator that a fault has had an effect, if the run has that fault.
    pub(crate) fn note_fault_effect(&mut self, fault: HostFault) {
        if self.boot.has(fault) && !self.boot.met.contains(&fault) {
            self.boot.met.push(fault);
            self.report_fault(fault);
        }
    }

    pub(crate) fn report_fault(&mut self, fault: HostFault) {
        self.report(MachineChange::MetFault(fault.name().into()));
    }

    pub(crate) fn report(&mut self, change: MachineChange) {
        self.output.call(&Call::Machine { change });
    }
}
