//! Finds an answer whose value was certainly overwritten before, also if values are written more than once.
//!
//! This is the most common violation. A search finds it only after it has tried every order of the earlier operations.

use super::compact_operation::{Item, StateNumber};

/// Whether an item needs a state although another one was seen before its call, and no item can have led back since.
/// No item may have the effect [`Any`](crate::part::compact_operation::NumberedEffect::Any).
pub(crate) fn is_overwritten_value_read(items: &[Item]) -> bool {
    // The items that lead to a state, by state and call, each with the latest end of those up to it.
    let sources = items.iter().filter_map(|item| Some((item.effect.result()?, item.call, item.end)));
    let mut sources: Vec<(StateNumber, u64, u64)> = sources.collect();
    sources.sort_unstable();
    for same_state in sources.chunk_by_mut(|left, right| left.0 == right.0) {
        let mut latest = 0;
        for (_, _, end) in same_state {
            latest = latest.max(*end);
            *end = latest;
        }
    }
    let required = || items.iter().filter(|item| item.is_required);
    let seen = required().filter_map(|item| Some((item.end, item.call, item.effect.state_after()?)));
    let mut seen: Vec<(u64, u64, StateNumber)> = seen.collect();
    seen.sort_unstable();
    let mut seen = seen.into_iter().peekable();
    // The latest call of an item that has ended, with its state, and the latest one with another state.
    let (mut latest, mut latest_other) = ((0, 0), None);
    required().any(|item| {
        while let Some((_, call, state)) = seen.next_if(|(end, ..)| *end < item.call) {
            if state != latest.1 {
                latest_other = latest_other.max(Some(call.min(latest.0)));
            }
            latest = latest.max((call, state));
        }
        let Some(need) = item.effect.need() else { return false };
        let Some(overwritten) = (if latest.1 == need { latest_other } else { Some(latest.0) }) else {
            return false;
        };
        let in_time =
            &sources[..sources.partition_point(|(state, call, _)| (*state, *call) <= (need, item.end))];
        in_time.last().is_none_or(|(state, _, end)| *state != need || *end < overwritten)
    })
}
