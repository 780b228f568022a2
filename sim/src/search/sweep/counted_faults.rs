//! The faults that a sum for people counts.

use super::Tally;
use crate::base::fault::FaultKind;

/// Whether a fault is ordinary behaviour of Linux, which a run meets at thousands of calls. It would hide the others in a sum.
pub(crate) fn is_of_single_calls(name: &str) -> bool {
    use FaultKind::{KeepAliveProbes, RefusedDatagram, ShortWrite, SplitRead, TimeWait};
    [SplitRead, ShortWrite, TimeWait, RefusedDatagram, KeepAliveProbes].iter().any(|kind| kind.name() == name)
}

impl Tally {
    pub(crate) fn counted_faults(&self) -> u64 {
        self.faults.iter().filter(|(name, _)| !is_of_single_calls(name)).map(|(_, count)| count).sum()
    }
}
