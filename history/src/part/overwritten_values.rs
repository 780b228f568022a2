//! Finds a read of a value that was certainly overwritten earlier. This works even if values are written more
//! than once.
//!
//! This is the most common violation. A search finds it only after it has tried every order of the earlier operations.

use super::compact_operation::{Item, StateNumber};

/// An item that leads to a state.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Source {
    state: StateNumber,
    call: u64,
    /// The latest end among this source and the earlier sources of the same state.
    latest_end: u64,
}

/// A required item that shows the system in `state` at some moment between its call and its end.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Sighting {
    end: u64,
    call: u64,
    state: StateNumber,
}

/// Whether some item needs a state even though a different state was seen before its call, and nothing can
/// have restored the needed one since. No item may have the effect
/// [`Any`](crate::part::compact_operation::NumberedEffect::Any).
pub(crate) fn is_overwritten_value_read(items: &[Item]) -> bool {
    let sources = sorted_sources(items);
    let required = || items.iter().filter(|item| item.is_required);
    let sighting =
        |item: &Item| Some(Sighting { end: item.end, call: item.call, state: item.effect.state_after()? });
    let mut sightings: Vec<Sighting> = required().filter_map(sighting).collect();
    sightings.sort_unstable();
    let mut sightings = sightings.into_iter().peekable();
    // Among the items that have ended, we track the latest call with its state, and the latest call with any
    // other state.
    let mut latest_call = 0;
    let mut latest_state = 0;
    let mut latest_other_call = None;
    for item in required() {
        while let Some(Sighting { call, state, .. }) = sightings.next_if(|sighting| sighting.end < item.call)
        {
            if state != latest_state {
                latest_other_call = latest_other_call.max(Some(call.min(latest_call)));
            }
            if (latest_call, latest_state) < (call, state) {
                latest_call = call;
                latest_state = state;
            }
        }
        let Some(need) = item.effect.need() else { continue };
        let overwritten_at = if latest_state == need { latest_other_call } else { Some(latest_call) };
        let Some(overwritten_at) = overwritten_at else { continue };
        // The state is restored by a source that is called before this item ends, and ends after the overwrite began.
        let in_time = sources.partition_point(|source| (source.state, source.call) <= (need, item.end));
        let may_be_restored = sources[..in_time]
            .last()
            .is_some_and(|source| source.state == need && overwritten_at <= source.latest_end);
        if !may_be_restored {
            return true;
        }
    }
    false
}

/// Lists the items that lead to a state, sorted by that state and then by call.
fn sorted_sources(items: &[Item]) -> Vec<Source> {
    let source =
        |item: &Item| Some(Source { state: item.effect.result()?, call: item.call, latest_end: item.end });
    let mut sources: Vec<Source> = items.iter().filter_map(source).collect();
    sources.sort_unstable();
    for same_state in sources.chunk_by_mut(|left, right| left.state == right.state) {
        let mut latest_end = 0;
        for source in same_state {
            latest_end = latest_end.max(source.latest_end);
            source.latest_end = latest_end;
        }
    }
    sources
}
