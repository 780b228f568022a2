//! The faults that a sum counts. Reports count other things under the same names.

use crate::base::fault::FaultKind;
use crate::base::host_fault::HostFault;
use std::collections::BTreeMap;

/// What a kind in the counts of faults is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CountedAs {
    /// The simulator has injected it.
    Fault,
    /// An injected fault has caused it.
    Effect,
    /// The end of a fault, rather than a new one.
    Repair,
    /// A behaviour that hosts have for a whole run. A run may meet one at thousands of calls.
    Setting,
}

impl CountedAs {
    pub fn of(name: &str) -> Self {
        use FaultKind::{
            ClockDrift, Heal, LostName, LostWrites, RefusedDisk, RenameBeforeData, Restart, TornWrite,
            ZeroTail,
        };
        let is = |kind: FaultKind| kind.name() == name;
        if is(Heal) || is(Restart) {
            Self::Repair
        } else if [LostWrites, TornWrite, LostName, RenameBeforeData, ZeroTail, RefusedDisk]
            .into_iter()
            .any(is)
        {
            Self::Effect
        } else if is(ClockDrift) || HostFault::ALL.iter().any(|fault| is(fault.kind())) {
            Self::Setting
        } else {
            Self::Fault
        }
    }

    /// The counts that are of this sort.
    pub fn among(self, counts: &BTreeMap<&'static str, u64>) -> impl Iterator<Item = (&'static str, u64)> {
        counts.iter().map(|(name, count)| (*name, *count)).filter(move |(name, _)| Self::of(name) == self)
    }
}

pub fn injected_faults(counts: &BTreeMap<&'static str, u64>) -> u64 {
    CountedAs::Fault.among(counts).map(|(_, count)| count).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_injected_faults_are_summed() {
        let others =
            ["restart", "heal", "lost_writes", "zero_tail", "real_machine", "time_wait", "clock_drift"];
        let counts = [("crash", 2), ("drop", 3)].into_iter().chain(others.map(|name| (name, 100)));
        assert_eq!(injected_faults(&counts.collect()), 5);
    }
}
