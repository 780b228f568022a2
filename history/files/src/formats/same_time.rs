//! Orders the operations of a client whose clock is too coarse to tell the end of one from the start of the next one.

use seaworthy_history::Operation;

/// Replaces the times by their ranks. An end and a start of one client at the same time are ordered by their lines, also
/// among other such events. All other events with that time stay concurrent with them.
pub(super) fn order_by_lines<C, A>(operations: &mut [Operation<C, A>]) {
    const FIRST: u8 = 0;
    const BY_LINE: u8 = 1;
    const LAST: u8 = 2;
    // Each call and end becomes a sort key: its time, its place among events with that time, its operation,
    // and whether it is the end.
    let mut keys: Vec<[(u64, u8, usize, bool); 2]> = Vec::with_capacity(operations.len());
    for (index, operation) in operations.iter().enumerate() {
        keys.push([(operation.call, FIRST, index, false), (operation.end, LAST, index, true)]);
    }
    let mut by_client: Vec<usize> = (0..operations.len()).collect();
    by_client.sort_by_cached_key(|index| (operations[*index].process, operations[*index].call));
    for &[earlier, later] in by_client.array_windows() {
        let is_same_client = operations[earlier].process == operations[later].process;
        if is_same_client && operations[earlier].end == operations[later].call {
            let [_, (_, place_of_end, ..)] = &mut keys[earlier];
            *place_of_end = BY_LINE;
            let [(_, place_of_call, ..), _] = &mut keys[later];
            *place_of_call = BY_LINE;
        }
    }
    let mut keys = keys.into_flattened();
    keys.sort_unstable();
    for (rank, (time, _, index, is_end)) in (0..).zip(keys) {
        if time == u64::MAX {
            continue;
        }
        if is_end {
            operations[index].end = rank;
        } else {
            operations[index].call = rank;
        }
    }
}
