//! Decides histories in which every value is written once, without a search.
//!
//! In such a history it is known which write each read has seen. A write and its reads are a *cluster*. No other write
//! takes effect between the operations of a cluster. A compare-and-set ties the cluster of the value that it found to the
//! one of its own value, because no write takes effect between these two either. Clusters that are tied together are a
//! *block*. The order within a block is known, so what remains is the order of the blocks.
//!
//! For a block *b* let `first_end(b)` be the earliest end of its operations, and `last_call(b)` their latest call. Block
//! *a* must come before *b* if `first_end(a) < last_call(b)`: some operation of *a* ended before one of *b* began. If *a*
//! must come before *b* and *b* before *a*, there is no order (compare the zones of Gibbons & Korach 1997, "Testing shared
//! memories").
//!
//! Otherwise the blocks sorted by `first_end + last_call` are an order. To see that, let *a* come before *b* in it although
//! *b* must come before *a*. That is, `first_end(a) + last_call(a) <= first_end(b) + last_call(b)` and
//! `first_end(b) < last_call(a)`. Then `first_end(a) < last_call(b)`, so *a* must also come before *b*.

use super::compact_operation::{Item, NumberedEffect, StateNumber};
use super::overwritten_values::is_overwritten_value_read;
use crate::model::Decision;
use std::hint::select_unpredictable;

/// Stands for no item or no state. It is out of bounds, so looking it up with `get` returns `None`.
const NONE: u32 = u32::MAX;

/// The initial state, which no operation wrote.
const INITIAL: StateNumber = 0;

/// The algorithm's buffers, which are reused for the next part.
#[derive(Debug, Default)]
pub(crate) struct Zones {
    /// The items in the order that was found.
    order: Vec<u32>,
    /// The cluster of each state.
    clusters: Vec<Cluster>,
    blocks: Vec<Block>,
}

/// The operation that leads to a state, and those that read it.
#[derive(Clone, Copy, Debug)]
struct Cluster {
    first_end: u64,
    last_call: u64,
    /// The item that leads to the state, or [`NONE`].
    writer: u32,
    /// The state to which a compare-and-set leads from this one, or [`NONE`].
    next: StateNumber,
    /// The number of items that read the state.
    reads: u32,
    /// The position of the next read in `order`.
    next_read: u32,
    /// Whether the system certainly was in this state.
    is_certain: bool,
}

/// Clusters that are tied together.
#[derive(Clone, Copy, Debug)]
struct Block {
    /// The sum of the earliest end and the latest call.
    rank: u128,
    /// The state of its first cluster.
    first: StateNumber,
}

impl Zones {
    /// Decides whether the items can be ordered, given how many `states` they use. Returns `None` if that
    /// takes a search.
    ///
    /// Answers that do not determine the state are ignored. If there is no order without them, there is none
    /// with them.
    pub(crate) fn decide(&mut self, items: &[Item], states: usize) -> Option<Decision> {
        let Some(is_complete) = self.find_clusters(items, states) else {
            return is_overwritten_value_read(items).then_some(Decision::NoOrder);
        };
        let has_order = self.tie_clusters(items) && self.find_blocks(items) && self.sort(items);
        if !has_order {
            return Some(Decision::NoOrder);
        }
        // An order that leaves out the ignored answers proves nothing.
        is_complete.then(|| Decision::Order(self.order.clone()))
    }

    /// Finds the operations of each state. Returns whether these are all operations, or `None` if two of them lead to
    /// the same state.
    fn find_clusters(&mut self, items: &[Item], states: usize) -> Option<bool> {
        let mut is_complete = true;
        let mut is_written_twice = false;
        let empty = Cluster {
            first_end: u64::MAX,
            last_call: 0,
            writer: NONE,
            next: NONE,
            reads: 0,
            next_read: 0,
            is_certain: false,
        };
        self.clusters.clear();
        self.clusters.resize(states, empty);
        for (number, item) in (0..).zip(items) {
            let Some(state) = item.effect.state_after() else {
                assert!(item.effect.is_read(), "an item with any effect takes a search");
                is_complete = false;
                continue;
            };
            // This avoids branches, because the processor cannot predict whether the next item is a read.
            let cluster = &mut self.clusters[state as usize];
            let is_read = item.effect.is_read();
            is_written_twice |= !is_read & ((state == INITIAL) | (cluster.writer != NONE));
            cluster.writer = select_unpredictable(is_read, cluster.writer, number);
            cluster.reads += u32::from(is_read);
            cluster.first_end = cluster.first_end.min(item.end);
            cluster.last_call = cluster.last_call.max(item.call);
            cluster.is_certain |= item.is_required;
        }
        if is_written_twice { None } else { Some(is_complete) }
    }

    /// Ties each state to the one that a compare-and-set found before it. Returns false if a state was never written, or
    /// replaced twice.
    fn tie_clusters(&mut self, items: &[Item]) -> bool {
        self.clusters[INITIAL as usize].is_certain = true;
        for state in 1..self.clusters.len() as StateNumber {
            if !self.clusters[state as usize].is_certain {
                continue;
            }
            // If the system was certainly in a state, it was also in the state that the compare-and-set
            // replaced.
            let mut to = state;
            while to != INITIAL {
                let Some(writer) = items.get(self.clusters[to as usize].writer as usize) else {
                    return false;
                };
                let NumberedEffect::Replace(from, _) = writer.effect else { break };
                let before = &mut self.clusters[from as usize];
                let is_already_tied = before.next == to;
                if is_already_tied {
                    break;
                }
                if before.next != NONE {
                    return false;
                }
                before.next = to;
                before.is_certain = true;
                to = from;
            }
        }
        true
    }

    /// Lists the blocks. Returns false if compare-and-sets form a cycle, which the system cannot have
    /// entered.
    fn find_blocks(&mut self, items: &[Item]) -> bool {
        self.blocks.clear();
        let mut clusters_in_blocks = 0;
        let mut certain_clusters = 0;
        for first in 0..self.clusters.len() as StateNumber {
            let cluster = &self.clusters[first as usize];
            certain_clusters += usize::from(cluster.is_certain);
            let writer = items.get(cluster.writer as usize);
            let is_plain_write = matches!(writer, Some(Item { effect: NumberedEffect::Write(_), .. }));
            let starts_block = cluster.is_certain && (first == INITIAL || is_plain_write);
            if !starts_block {
                continue;
            }
            let mut first_end = u64::MAX;
            let mut last_call = 0;
            let mut state = first;
            while let Some(cluster) = self.clusters.get(state as usize) {
                first_end = first_end.min(cluster.first_end);
                last_call = last_call.max(cluster.last_call);
                clusters_in_blocks += 1;
                state = cluster.next;
            }
            // The initial state was there before all operations.
            let rank = if first == INITIAL { 0 } else { u128::from(first_end) + u128::from(last_call) };
            self.blocks.push(Block { rank, first });
        }
        // A certain cluster that no block reaches is on a cycle.
        clusters_in_blocks == certain_clusters
    }

    /// Sorts the blocks, and returns whether their operations are in an order that real time allows.
    fn sort(&mut self, items: &[Item]) -> bool {
        // The initial state is the first block already.
        sort_by_rank(&mut self.blocks[1..]);
        self.order.resize(items.len() + 1, NONE);
        // Place each cluster's writer, and leave room for its reads after it.
        let mut length = 0;
        for block in &self.blocks {
            let mut state = block.first;
            while let Some(cluster) = self.clusters.get_mut(state as usize) {
                self.order[length as usize] = cluster.writer;
                cluster.next_read = length + u32::from(cluster.writer != NONE);
                length = cluster.next_read + cluster.reads;
                state = cluster.next;
            }
        }
        // The items are sorted by call, and so are the reads of each state. All other items are written to a
        // scratch slot after the order, which saves a branch.
        for (number, item) in (0..).zip(items) {
            let is_read = matches!(item.effect, NumberedEffect::Read(_));
            let next_read =
                &mut self.clusters[item.effect.state_after().unwrap_or(INITIAL) as usize].next_read;
            self.order[select_unpredictable(is_read, *next_read, length) as usize] = number;
            *next_read += u32::from(is_read);
        }
        self.order.truncate(length as usize);
        self.follows_real_time(items)
    }

    /// Whether no item in the order ends before the call of an earlier one.
    fn follows_real_time(&self, items: &[Item]) -> bool {
        let mut last_call = 0;
        self.order.iter().all(|number| {
            let item = &items[*number as usize];
            last_call = last_call.max(item.call);
            last_call <= item.end
        })
    }
}

/// Sorts blocks that are in the order of their first calls. With few concurrent operations, that is nearly
/// the right order, so an insertion sort is fastest. If it needs too many moves, the standard sort takes
/// over.
fn sort_by_rank(blocks: &mut [Block]) {
    let mut moves = 0;
    for mut place in 1..blocks.len() {
        while 0 < place && blocks[place].rank < blocks[place - 1].rank {
            blocks.swap(place - 1, place);
            place -= 1;
            moves += 1;
        }
        if blocks.len() < moves {
            return blocks.sort_unstable_by_key(|block| block.rank);
        }
    }
}
