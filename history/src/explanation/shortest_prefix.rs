//! Finds the moment from which on the operations of a part have no order.

use crate::check::Budget;
use crate::check::part_checker::PartChecker;
use crate::model::Model;
use crate::operation::Outcome;
use crate::part::selected_operations::{Role, Selection};
use crate::search::Found;

/// The operations of a part that may have no order.
pub(crate) struct Suspect<'a, M: Model> {
    pub(crate) selection: Selection<'a, M>,
    /// The operation with which they begin, if earlier ones are left out: see [`Selection::role_since`].
    pub(crate) checkpoint: Option<u32>,
}

/// The end of an operation: its time, and the index of the operation, which orders ends at the same time.
pub(super) type End = (u64, u32);

/// What counts of the operations that are under way at the end of a prefix.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum UnderWay {
    /// Only their commands, as if the history ended there.
    Unknown,
    /// Also their later outcomes.
    AsRecorded,
}

impl<M: Model> Suspect<'_, M> {
    /// The end of the shortest prefix without an order. The prefix up to `latest` must have none.
    pub(super) fn shortest_prefix(
        &self,
        latest: End,
        under_way: UnderWay,
        checker: &mut PartChecker<M::State>,
        budget: Budget,
    ) -> End {
        let Selection { history, indices, .. } = self.selection;
        let can_be_last = |index: &&u32| match history[**index as usize].outcome {
            Outcome::Ok(_) | Outcome::Done => true,
            Outcome::Failed => under_way == UnderWay::Unknown,
            Outcome::Unknown => false,
        };
        let ends = indices.iter().filter(can_be_last).map(|index| (history[*index as usize].end, *index));
        let mut ends: Vec<End> = ends.filter(|end| *end <= latest).collect();
        ends.sort_unstable();
        // There is no order up to `high`. Before `low` there is one, or the budget did not suffice.
        let (mut low, mut high) =
            (0, ends.len().checked_sub(1).expect("operations without ends have an order"));
        // Often the last end is the one, so the end before it is tried first.
        let mut next = high.saturating_sub(1);
        while low < high {
            if self.has_no_order_until(ends[next], under_way, checker, budget) {
                high = next
            } else {
                low = next + 1
            }
            next = low.midpoint(high);
        }
        ends[high]
    }

    /// Whether the prefix up to `end` is shown to have no order.
    pub(super) fn has_no_order_until(
        &self,
        end: End,
        under_way: UnderWay,
        checker: &mut PartChecker<M::State>,
        budget: Budget,
    ) -> bool {
        let selection = self.called_until(end.0);
        let steps = budget.attempt(1, selection.indices.len()).min(budget.steps / 16);
        checker.decide(&selection, &|index| self.role(index, end, under_way), steps) == Found::NoOrder
    }

    /// The operations that were called up to this time.
    pub(super) fn called_until(&self, time: u64) -> Selection<'_, M> {
        let Selection { history, indices, .. } = self.selection;
        let called = indices.partition_point(|index| history[*index as usize].call <= time);
        Selection { indices: &indices[..called], ..self.selection }
    }

    /// What an operation counts for in the prefix up to `end`.
    pub(super) fn role(&self, index: u32, end: End, under_way: UnderWay) -> Role {
        match under_way {
            _ if (self.selection.history[index as usize].end, index) <= end => {
                self.selection.role_since(self.checkpoint, index)
            }
            UnderWay::Unknown => Role::Open,
            UnderWay::AsRecorded => Role::Optional,
        }
    }
}
