//! Lists the faults that a report could blame, and words what the control runs have shown about them.

use super::lines::{is_lossy_crash, seconds};
use super::stalls::cut_short_at;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::trace::{HostFaultEvent, Recording, TraceEvent};
use seaworthy_server_run::recording::{NeededFaults, Needs};

/// The times of the faults that a report names if control runs show that the failure needs them.
pub(crate) struct Candidates {
    /// The power losses that undid some writes.
    pub(crate) lossy_crashes: Vec<Time>,
    /// Those power losses, together with failed syncs and damage to disks.
    pub(crate) disk_faults: Vec<Time>,
    /// A stall that lasted until the decisive fault ended its process.
    pub(crate) stall: Option<Time>,
}

impl Candidates {
    /// Finds the candidates up to `end`, which is the time of the decisive fault.
    pub(crate) fn until(end: Time, recording: &Recording) -> Self {
        let trace = &recording.trace;
        let times = |is_wanted: &dyn Fn(usize) -> bool| {
            let lines = (0..trace.len()).take_while(|line| trace[*line].at <= end);
            Vec::from_iter(lines.filter(|line| is_wanted(*line)).map(|line| trace[line].at))
        };
        let harms_disk = |line: usize| {
            let event = trace[line].event();
            matches!(event, Some(TraceEvent::Damage(_) | TraceEvent::Fault(HostFaultEvent::SyncFails(_))))
        };
        Self {
            lossy_crashes: times(&|line| is_lossy_crash(trace, line)),
            disk_faults: times(&|line| is_lossy_crash(trace, line) || harms_disk(line)),
            stall: cut_short_at(trace, end).map(|(stall, _)| trace[stall].at),
        }
    }
}

/// What the control runs have shown.
pub(super) fn conclusion(needs: &Needs) -> Option<String> {
    Some(match needs {
        Needs::Unknown => return None,
        Needs::NoFault => "This seed fails without any scheduled fault.".to_owned(),
        Needs::RandomFaults { .. } => {
            "This seed passes without its random faults. `shrink` shows which of them matter.".to_owned()
        }
        Needs::Faults(NeededFaults { last, is_confirmed, lost_writes, .. }) => {
            // The run in which a power loss undoes nothing has the same timing, so it rules out chance too.
            let doubt = if *is_confirmed || *lost_writes { "" } else { ", but that may be chance" };
            format!("This seed passes without the faults from {} on{doubt}.", seconds(*last))
        }
    })
}
