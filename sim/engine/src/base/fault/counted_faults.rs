//! Separates injected faults from the other entries in a run's fault counts: effects, repairs and host settings.

pub use crate::base::fault::CountedAs;
use crate::base::fault::FAULT_KINDS;
use std::collections::BTreeMap;

impl CountedAs {
    /// Returns the category of the fault kind with this name. An unknown name counts as a fault.
    pub fn of(name: &str) -> Self {
        FAULT_KINDS
            .iter()
            .find(|kind| kind.name() == name)
            .map_or(Self::Fault, |kind| kind.facts().counted_as)
    }

    /// Returns the counts that belong to this category.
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
