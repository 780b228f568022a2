//! The faults that a sum counts. Reports count other things under the same names.

pub use crate::base::fault::CountedAs;
use crate::base::fault::FAULT_KINDS;
use std::collections::BTreeMap;

impl CountedAs {
    pub fn of(name: &str) -> Self {
        FAULT_KINDS
            .iter()
            .find(|kind| kind.name() == name)
            .map_or(Self::Fault, |kind| kind.facts().counted_as)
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
