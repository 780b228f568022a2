//! Explains a violation by counting, for example by comparing how often a lock was acquired and how often it
//! was released.
//!
//! The last operation is possible in some states only: an acquire needs a free lock. *Blocking* operations leave these
//! states, and *enabling* ones return to them. So each blocking operation needs an enabling one of its own, whatever the
//! state was before them.
//!
//! Often there is no small set of operations that contradict each other. If clients wait in a queue for a lock, each acquire
//! could use the release of another one, back to the start of the history. And a release with an unknown outcome can lie
//! between any two later acquires, though only once.

use crate::model::{Effect, Model};
use crate::operation::{Operation, Outcome};
use crate::part::selected_operations::{Role, Selection};
use crate::sentence::{Sentence, sentence};
use rustc_hash::FxHashSet;

/// The operations of a prefix, grouped by how they affect its last operation. All lists are sorted by call.
#[derive(Default)]
pub(super) struct Tally {
    last: usize,
    /// The operations that certainly took effect, and stand in the way of the last one. This never includes the last
    /// operation itself.
    blocking: Vec<usize>,
    /// The operations that change nothing, but show that the last one wasn't possible, such as a refused acquire.
    refusals: Vec<usize>,
    /// The operations that may have taken effect, and could have made the last one possible.
    enabling: Vec<usize>,
}

/// A recent stretch of the history with more blocking operations than enabling ones. Both lists are sorted by
/// call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Shortage {
    /// The first one may be a refusal that ended before the others began.
    pub(super) blocking: Vec<usize>,
    enabling: Vec<usize>,
    /// Whether enabling operations with an unknown outcome were left out.
    ignores_unknown: bool,
}

/// A blocking operation or a refusal, with all later blocking operations.
struct Stretch<'a> {
    first: usize,
    rest: &'a [usize],
    /// Enabling operations that ended before this time cannot help.
    since: u64,
}

/// The latest time at which an operation can take effect.
fn latest_effect<C, A>(operation: &Operation<C, A>) -> u64 {
    if operation.outcome.is_certain() { operation.end } else { u64::MAX }
}

impl Tally {
    /// Returns `None` unless every operation either replaces one specific state or is refused.
    pub(super) fn new<M: Model>(selection: &Selection<M>, roles: &[Role], last: usize) -> Option<Self> {
        let Selection { model, history, indices, start } = *selection;
        let effect = |index: usize| model.effect(&history[index].command, history[index].outcome.answer());
        let is_answered =
            |index: usize| roles[index] == Role::Recorded && history[index].outcome.answer().is_some();
        // The last operation needs this state. If it was refused, it needs any state except this one.
        let (state, is_refused) = match effect(last) {
            Effect::Replace(from, to) if from != to => (from, false),
            Effect::ReadOther(state) => (state, true),
            _ => return None,
        };
        let allows_last = |other: &M::State| if is_refused { *other != state } else { *other == state };
        let mut allowing_states: FxHashSet<M::State> =
            [start.clone()].into_iter().filter(allows_last).collect();
        let mut tally = Self { last, ..Self::default() };
        for index in indices.iter().map(|index| *index as usize).filter(|index| *index != last) {
            let is_earlier = history[index].end < history[last].call;
            match effect(index) {
                _ if history[index].outcome == Outcome::Failed => {}
                Effect::Replace(from, to) if allows_last(&to) => {
                    if !allows_last(&from) {
                        tally.enabling.push(index);
                    }
                    allowing_states.insert(to);
                }
                // Unless the last operation is refused, it is blocking too, and its place among the others does not matter.
                Effect::Replace(from, _) if allows_last(&from) && (is_earlier || !is_refused) => {
                    tally.blocking.push(index)
                }
                Effect::ReadOther(_) if is_earlier => tally.refusals.push(index),
                Effect::Replace(..) | Effect::ReadOther(_) => {}
                _ => return None,
            }
        }
        tally.blocking.retain(|index| is_answered(*index));
        // A refusal only counts if it rules out every state that allows the last operation.
        tally.refusals.retain(|index| {
            is_answered(*index)
                && allowing_states.iter().all(|state| effect(*index) == Effect::ReadOther(state.clone()))
        });
        is_answered(last).then_some(tally)
    }

    /// Finds the shortage with the fewest blocking operations. Any shortage proves that there is no valid
    /// order.
    pub(super) fn shortage<C, A>(&self, history: &[Operation<C, A>]) -> Option<Shortage> {
        let mut enabling_ends: Vec<u64> =
            self.enabling.iter().map(|index| latest_effect(&history[*index])).collect();
        enabling_ends.sort_unstable();
        // A stretch needs one enabling operation for its first operation, and one for each of the rest.
        let is_short = |stretch: &Stretch<'_>| {
            let available = enabling_ends.len() - enabling_ends.partition_point(|end| *end < stretch.since);
            available <= stretch.rest.len()
        };
        let stretches = self.stretches(history).into_iter();
        let Stretch { first, rest, since } =
            stretches.filter(is_short).min_by_key(|stretch| stretch.rest.len())?;
        let enabling =
            self.enabling.iter().copied().filter(|index| since <= latest_effect(&history[*index])).collect();
        Some(Shortage { blocking: [&[first], rest].concat(), enabling, ignores_unknown: false })
    }

    /// Lists the stretch that begins at each blocking operation, and then at each refusal.
    fn stretches<C, A>(&self, history: &[Operation<C, A>]) -> Vec<Stretch<'_>> {
        let stretch = |first: usize, rest_start: usize| Stretch {
            first,
            rest: &self.blocking[rest_start..],
            since: history[first].call.min(history[self.last].call),
        };
        let mut stretches = Vec::new();
        for (place, &first) in self.blocking.iter().enumerate() {
            stretches.push(stretch(first, place + 1));
        }
        for &refusal in &self.refusals {
            let first_later =
                self.blocking.partition_point(|index| history[*index].call <= history[refusal].end);
            stretches.push(stretch(refusal, first_later));
        }
        stretches
    }

    /// Like `shortage`, but ignores operations with an unknown outcome. A search has to show separately that those
    /// don't help.
    pub(super) fn shortage_of_certain<C, A>(mut self, history: &[Operation<C, A>]) -> Option<Shortage> {
        let count_with_unknown = self.enabling.len();
        self.enabling.retain(|index| history[*index].outcome.is_certain());
        Some(Shortage {
            ignores_unknown: self.enabling.len() < count_with_unknown,
            ..self.shortage(history)?
        })
    }
}

/// The maximum number of blocking operations to show. With two enabling operations and the last one, that
/// makes six.
const BLOCKING_SHOWN_MAX: usize = 3;

impl Shortage {
    /// The operations to show. The earlier ones cancel each other in pairs.
    pub(super) fn latest(&self) -> Vec<usize> {
        let enabling = self.enabling.iter().rev().take(BLOCKING_SHOWN_MAX - 1);
        self.blocking.iter().rev().take(BLOCKING_SHOWN_MAX).chain(enabling).copied().collect()
    }

    /// Why the last operation is impossible.
    pub(super) fn reason(&self) -> Sentence {
        let name = Sentence::operation;
        let needed = self.blocking.len();
        let available = self.enabling.len();
        let blocking = name(self.blocking[needed - 1]);
        let mut reason = match self.enabling.last().map(|index| name(*index)) {
            None => sentence!("it conflicts with {}, and nothing between them makes it possible", blocking),
            Some(enabling) => sentence!(
                "there are too few operations such as {} to separate it from those such as {}. That takes {}, and at \
                 most {} can have happened in between",
                enabling,
                blocking,
                needed,
                available
            ),
        };
        if self.ignores_unknown {
            reason.push(
                ", except operations with an unknown outcome, which do not suffice \
                       for this and the earlier answers",
            );
        }
        if BLOCKING_SHOWN_MAX < needed {
            reason.push(" (only the latest are shown)");
        }
        reason
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::brute_force::is_linearizable;
    use crate::models::{Lock, LockAnswer, LockCommand};
    use rustc_hash::FxHasher;
    use std::hash::Hasher;

    /// Six operations with any answers, sorted by call.
    fn random_history(seed: u64) -> Vec<Operation<LockCommand, LockAnswer>> {
        let mut hasher = FxHasher::default();
        let mut call = 0;
        let mut below = |bound: u64| {
            hasher.write_u64(seed);
            hasher.finish() % bound
        };
        let operation = |process| {
            let owner = i64::from(below(8) == 0).into();
            let command =
                if below(2) == 0 { LockCommand::Acquire(owner) } else { LockCommand::Release(owner) };
            let outcome = match below(12) {
                0 => Outcome::Unknown,
                1 => Outcome::Done,
                2 => Outcome::Failed,
                3..6 => Outcome::Ok(LockAnswer::Refused),
                _ => Outcome::Ok(LockAnswer::Ok),
            };
            call += below(4);
            Operation { process, command, outcome, call, end: call + below(5), position: None }
        };
        (0..6).map(operation).collect()
    }

    #[test]
    fn after_a_shortage_brute_force_finds_no_order_with_any_of_the_other_operations() {
        let mut shortages = 0;
        for seed in 0..20_000 {
            let history = &random_history(seed);
            let has_order = |is_kept: &dyn Fn(&usize) -> bool| {
                let kept: Vec<_> = (0..6).filter(is_kept).map(|index| history[index].clone()).collect();
                is_linearizable(&Lock, &kept)
            };
            let last = (0..6).max_by_key(|index| history[*index].end).unwrap();
            let selection = Selection { model: &Lock, history, indices: &[0, 1, 2, 3, 4, 5], start: &None };
            let Some(tally) = Tally::new(&selection, &[Role::Recorded; 6], last) else { continue };
            if let Some(Shortage { blocking, .. }) = tally.shortage(history) {
                shortages += 1;
                for others in 0..1 << 6 {
                    let is_kept = |index: &usize| {
                        *index == last || blocking.contains(index) || others >> index & 1 == 1
                    };
                    assert!(!has_order(&is_kept), "{blocking:?}: {history:#?}");
                }
            }
            if let Some(shown) = tally.shortage_of_certain(history).as_ref().map(Shortage::latest) {
                assert!(
                    !has_order(&|index| *index == last || shown.contains(index)),
                    "{shown:?}: {history:#?}"
                );
            }
        }
        assert!(2_000 < shortages, "{shortages} are too few to compare");
    }
}
