//! Orders the operations of a client whose clock is too coarse to tell the end of one from the start of the next one.

use seaworthy_history::Operation;

/// Replaces the times by their ranks. An end and a start of one client at the same time are ordered by their lines, also
/// among other such events. All other events with that time stay concurrent with them.
pub(super) fn order_by_lines<C, A>(operations: &mut [Operation<C, A>]) {
    const FIRST: u8 = 0;
    const BY_LINE: u8 = 1;
    const LAST: u8 = 2;
    let mut events: Vec<[(u64, u8, usize, bool); 2]> = (operations.iter().enumerate())
        .map(|(index, operation)| [(operation.call, FIRST, index, false), (operation.end, LAST, index, true)])
        .collect();
    let mut by_client: Vec<usize> = (0..operations.len()).collect();
    by_client.sort_by_cached_key(|index| (operations[*index].process, operations[*index].call));
    for pair in by_client.windows(2) {
        let (earlier, later) = (&operations[pair[0]], &operations[pair[1]]);
        if (earlier.process, earlier.end) == (later.process, later.call) {
            (events[pair[0]][1].1, events[pair[1]][0].1) = (BY_LINE, BY_LINE);
        }
    }
    let mut events = events.into_flattened();
    events.sort_unstable();
    for (rank, (_, _, index, is_end)) in (0..).zip(events).filter(|(_, event)| event.0 != u64::MAX) {
        *if is_end { &mut operations[index].end } else { &mut operations[index].call } = rank;
    }
}
