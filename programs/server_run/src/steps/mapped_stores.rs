//! Keeps the stores to shared mappings together.
//!
//! A host reports them as writes of whole pages, in the order of their addresses. On Linux, each store is in the page cache at once, so a
//! process that is killed never leaves a later store without an earlier one. A fault that is due among these writes therefore waits for
//! the last one.

use seaworthy_wire::host::Call;
use seaworthy_wire::host::machine::MachineChange;

/// Where the calls of a step are, relative to a group of stores.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Stores {
    #[default]
    Outside,
    /// A group has begun, but has changed no file yet.
    AtStart,
    /// A part of the group has taken effect. `is_on_disk` is false if all of that was in memory, where no fault aims.
    Within { is_on_disk: bool },
}

impl Stores {
    /// Moves past a call, and returns the position before it.
    pub(super) fn pass(&mut self, call: &Call) -> Self {
        std::mem::replace(self, self.after(call))
    }

    fn after(self, call: &Call) -> Self {
        match (self, call) {
            (_, Call::Machine { change: MachineChange::StartOfStores }) => Self::AtStart,
            (Self::Outside, _) | (_, Call::Machine { change: MachineChange::EndOfStores }) => Self::Outside,
            (_, Call::Write { .. }) => Self::Within { is_on_disk: true },
            (Self::AtStart, Call::Machine { change: MachineChange::InMemory { .. } }) => {
                Self::Within { is_on_disk: false }
            }
            _ => self,
        }
    }

    pub(super) fn is_partial(self) -> bool {
        matches!(self, Self::Within { .. })
    }
}

/// Removes the calls with an effect after the first `count`, except for the rest of a group of stores.
pub(super) fn keep_first_effects(calls: &mut Vec<Call>, mut count: u64, has_effect: impl Fn(&Call) -> bool) {
    let mut stores = Stores::Outside;
    calls.retain(|call| {
        let is_kept = !has_effect(call) || 0 < count || stores.is_partial();
        count = count.saturating_sub(has_effect(call).into());
        if is_kept {
            stores = stores.after(call);
        }
        is_kept
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crash_within_a_step_keeps_all_stores_of_a_group_or_none() {
        let write = || Call::Write { file: 2, offset: 0, data: vec![1] };
        let has_effect = |call: &Call| matches!(call, Call::Write { .. });
        let [start, end] =
            [MachineChange::StartOfStores, MachineChange::EndOfStores].map(|change| Call::Machine { change });
        for (count, kept) in [(0, 0), (1, 1), (2, 4), (3, 4), (4, 4), (5, 5)] {
            let mut calls = vec![write(), start.clone(), write(), write(), write(), end.clone(), write()];
            keep_first_effects(&mut calls, count, has_effect);
            assert_eq!(calls.iter().filter(|call| has_effect(call)).count(), kept, "{count}");
        }
    }
}
