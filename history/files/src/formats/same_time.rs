//! Orders the operations of a client whose clock is too coarse to tell the end of one from the start of the next one.

use seaworthy_history::Operation;

/// A call or an end. The fields are in the order by which events are sorted.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SortKey {
    time: u64,
    tie: Tie,
    operation: usize,
    is_end: bool,
}

/// Where an event goes among those with the same time.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Tie {
    First,
    ByLine,
    Last,
}

/// Replaces the times by their ranks. An end and a start of one client at the same time are ordered by their lines, also
/// among other such events. All other events with that time stay concurrent with them.
pub(super) fn order_by_lines<C, A>(operations: &mut [Operation<C, A>]) {
    let mut keys: Vec<[SortKey; 2]> = Vec::with_capacity(operations.len());
    for (index, operation) in operations.iter().enumerate() {
        keys.push([
            SortKey { time: operation.call, tie: Tie::First, operation: index, is_end: false },
            SortKey { time: operation.end, tie: Tie::Last, operation: index, is_end: true },
        ]);
    }
    let mut by_client: Vec<usize> = (0..operations.len()).collect();
    by_client.sort_by_cached_key(|index| (operations[*index].process, operations[*index].call));
    for &[earlier, later] in by_client.array_windows() {
        let is_same_client = operations[earlier].process == operations[later].process;
        if is_same_client && operations[earlier].end == operations[later].call {
            let [_, end] = &mut keys[earlier];
            end.tie = Tie::ByLine;
            let [call, _] = &mut keys[later];
            call.tie = Tie::ByLine;
        }
    }
    let mut keys = keys.into_flattened();
    keys.sort_unstable();
    for (rank, SortKey { time, operation: index, is_end, .. }) in (0..).zip(keys) {
        // An operation that never ended stays that way.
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
