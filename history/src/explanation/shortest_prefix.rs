//! Finds the first moment at which the operations of a part can no longer be ordered.

use crate::check::Budget;
use crate::check::part_checker::PartChecker;
use crate::model::Model;
use crate::operation::Outcome;
use crate::part::selected_operations::{Role, Selection};
use crate::search::Found;

/// The operations of a part that may contain a violation.
pub(crate) struct Suspect<'a, M: Model> {
    pub(crate) selection: Selection<'a, M>,
    /// The first operation, if earlier ones were forgotten. See [`Selection::role_since`].
    pub(crate) checkpoint: Option<u32>,
}

/// The end of an operation. Ends at the same time are ordered by the index of their operation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct End {
    pub(super) time: u64,
    pub(super) operation: u32,
}

impl End {
    pub(super) const LATEST: Self = Self { time: u64::MAX, operation: u32::MAX };
}

/// How to treat the operations that are still in flight at the end of a prefix.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum InFlight {
    /// Their outcomes are unknown, as if the history ended there.
    Unknown,
    /// Their later outcomes count.
    AsRecorded,
}

impl<M: Model> Suspect<'_, M> {
    /// Finds the end of the shortest prefix that cannot be ordered. The prefix up to `latest` must be such a
    /// prefix.
    pub(super) fn shortest_prefix(
        &self,
        latest: End,
        in_flight: InFlight,
        checker: &mut PartChecker<M::State>,
        budget: Budget,
    ) -> End {
        let Selection { history, indices, .. } = self.selection;
        let can_be_last = |index: &&u32| match history[**index as usize].outcome {
            Outcome::Ok(_) | Outcome::Done => true,
            Outcome::Failed => in_flight == InFlight::Unknown,
            Outcome::Unknown => false,
        };
        let ends = indices.iter().filter(can_be_last).map(|index| self.end_of(*index));
        let mut ends: Vec<End> = ends.filter(|end| *end <= latest).collect();
        ends.sort_unstable();
        // The prefix up to `high` cannot be ordered. Those before `low` can, or the budget ran out for them.
        let mut low = 0;
        let mut high = ends.len().checked_sub(1).expect("operations without ends have an order");
        // The violation is often at the very last end, so the end before it is tried first.
        let mut next = high.saturating_sub(1);
        while low < high {
            if self.has_no_order_until(ends[next], in_flight, checker, budget) {
                high = next
            } else {
                low = next + 1
            }
            next = low.midpoint(high);
        }
        ends[high]
    }

    /// Returns true if it can prove that the prefix up to `end` cannot be ordered.
    pub(super) fn has_no_order_until(
        &self,
        end: End,
        in_flight: InFlight,
        checker: &mut PartChecker<M::State>,
        budget: Budget,
    ) -> bool {
        /// The bisection needs many searches, so each gets at most the budget divided by this.
        const BUDGET_DIVISOR: u64 = 16;
        const SECOND_ATTEMPT: u32 = 1;
        let selection = self.called_until(end.time);
        let steps =
            budget.attempt(SECOND_ATTEMPT, selection.indices.len()).min(budget.steps / BUDGET_DIVISOR);
        checker.decide(&selection, &|index| self.role(index, end, in_flight), steps) == Found::NoOrder
    }

    /// The operations that were called up to this time.
    pub(super) fn called_until(&self, time: u64) -> Selection<'_, M> {
        let Selection { history, indices, .. } = self.selection;
        let called = indices.partition_point(|index| history[*index as usize].call <= time);
        Selection { indices: &indices[..called], ..self.selection }
    }

    /// The role of an operation in the prefix up to `end`.
    pub(super) fn role(&self, index: u32, end: End, in_flight: InFlight) -> Role {
        if self.end_of(index) <= end {
            return self.selection.role_since(self.checkpoint, index);
        }
        match in_flight {
            InFlight::Unknown => Role::Open,
            InFlight::AsRecorded => Role::Optional,
        }
    }

    fn end_of(&self, operation: u32) -> End {
        End { time: self.selection.history[operation as usize].end, operation }
    }
}
