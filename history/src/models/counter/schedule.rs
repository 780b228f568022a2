//! The operations on a counter in the order of their ends, and the moves that its two searches share.

use crate::OperationView;
use crate::models::CounterCommand;
use std::cmp::Reverse;
use std::collections::BinaryHeap;

pub(crate) type View<'a> = OperationView<'a, CounterCommand, Option<i64>>;

/// The maximum total length of the lists of open operations, which bounds the memory.
const OPEN_MAX: usize = 1 << 26;

/// Amounts and sums must stay below this, so that no arithmetic on them can overflow.
const MAGNITUDE_LIMIT: u64 = 1 << 60;

/// An operation that took effect.
#[derive(Clone, Copy)]
pub(super) struct Entry {
    pub(super) operation: u32,
    pub(super) end: u64,
    /// The sum that the operation read. This is `None` for an addition, and for a read whose answer is
    /// unknown.
    pub(super) read: Option<i64>,
    /// The amount of an addition, or 0 for a read.
    pub(super) added: i64,
    /// The operation's bit in [`Point::done`], which no concurrent operation shares.
    pub(super) bit: u64,
}

/// The progress of an order.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Point {
    /// The first entry that has not taken effect.
    pub(super) next: usize,
    /// The bits of the later entries that have already taken effect.
    pub(super) done: u64,
    pub(super) sum: i64,
}

/// The operations that certainly took effect, sorted by end.
pub(super) struct Schedule {
    pub(super) entries: Vec<Entry>,
    /// For each entry, the entries that are open when it ends, starting with itself. The lists are stored
    /// back to back.
    open: Vec<u32>,
    /// Where each entry's list starts in `open`.
    starts: Vec<u32>,
    /// Whether no addition is negative.
    only_grows: bool,
}

impl Schedule {
    /// Returns `None` if more than 64 operations that took effect are concurrent, or if a sum could wrap
    /// around.
    pub(super) fn new(start: i64, operations: &[View<'_>]) -> Option<Self> {
        let mut entries = Vec::new();
        let mut only_grows = true;
        let mut magnitude = start.unsigned_abs();
        let mut largest_read = 0;
        // Each operation holds a bit until it ends. The heap has the end and the bit of each current holder.
        let mut bits_in_use = 0_u64;
        let mut ends: BinaryHeap<Reverse<(u64, u64)>> = BinaryHeap::new();
        for (operation, view) in (0..).zip(operations) {
            let (read, added) = match (view.command, view.answer) {
                (CounterCommand::Add(number), None | Some(None)) => (None, *number),
                (CounterCommand::Read, None | Some(Some(_))) => (view.answer.copied().flatten(), 0),
                _ => return None,
            };
            only_grows &= 0 <= added;
            magnitude = magnitude.saturating_add(added.unsigned_abs());
            largest_read = largest_read.max(read.map_or(0, i64::unsigned_abs));
            while let Some(&Reverse((end, bit))) = ends.peek()
                && end < view.call
            {
                bits_in_use ^= bit;
                ends.pop();
            }
            if view.is_required {
                let lowest_free = bits_in_use.trailing_ones();
                let bit = 1_u64.checked_shl(lowest_free)?;
                bits_in_use |= bit;
                ends.push(Reverse((view.end, bit)));
                entries.push(Entry { operation, end: view.end, read, added, bit });
            }
        }
        entries.sort_by_cached_key(|entry| entry.end);
        if MAGNITUDE_LIMIT <= magnitude.max(largest_read) {
            return None;
        }
        Self::with_open_lists(entries, operations, only_grows)
    }

    /// Lists the open entries at the end of each entry. Returns `None` if these lists get too long.
    fn with_open_lists(entries: Vec<Entry>, operations: &[View<'_>], only_grows: bool) -> Option<Self> {
        let call_of = |entry: u32| operations[entries[entry as usize].operation as usize].call;
        // Operations are numbered by call, so the next entry to be called is on top of this stack.
        let mut uncalled: Vec<u32> = (0..entries.len() as u32).collect();
        uncalled.sort_by_key(|entry| Reverse(entries[*entry as usize].operation));
        let mut open = Vec::new();
        let mut starts = vec![0];
        // This is sorted by end, so the entry that ends next is always first.
        let mut open_now = Vec::new();
        for Entry { end, .. } in &entries {
            while let Some(called) = uncalled.pop_if(|next| call_of(*next) <= *end) {
                open_now.insert(open_now.partition_point(|other| *other < called), called);
            }
            open.extend(&open_now);
            if OPEN_MAX < open.len() {
                return None;
            }
            starts.push(open.len() as u32);
            open_now.remove(0);
        }
        Some(Self { entries, open, starts, only_grows })
    }

    /// The operations that can be next, in the order of their ends.
    pub(super) fn waiting(&self, point: Point) -> impl DoubleEndedIterator<Item = &Entry> {
        let open = &self.open[self.starts[point.next] as usize..self.starts[point.next + 1] as usize];
        open.iter()
            .map(|entry| &self.entries[*entry as usize])
            .filter(move |entry| point.done & entry.bit == 0)
    }

    /// The additions that can be next, each with the point after it. Among equal amounts, only the first to
    /// end is needed.
    pub(super) fn additions(&self, point: Point) -> impl DoubleEndedIterator<Item = (u32, Point)> {
        let is_first_of_amount = move |entry: &&Entry| {
            let first = self.waiting(point).find(|other| other.added == entry.added);
            first.is_some_and(|first| first.bit == entry.bit)
        };
        self.waiting(point).filter(|entry| entry.added != 0).filter(is_first_of_amount).map(move |entry| {
            (entry.operation, Point { done: point.done | entry.bit, sum: point.sum + entry.added, ..point })
        })
    }

    /// Applies every operation that changes nothing and fits the current sum, and passes it to `take`.
    /// Returns whether the remaining reads are still possible.
    pub(super) fn take_fitting_reads(&self, point: &mut Point, mut take: impl FnMut(u32)) -> bool {
        while let Some(first) = self.entries.get(point.next) {
            for entry in self.waiting(*point) {
                let is_overshot = self.only_grows && entry.read.is_some_and(|sum| sum < point.sum);
                if is_overshot {
                    return false;
                }
                if entry.added == 0 && entry.read.is_none_or(|sum| sum == point.sum) {
                    point.done |= entry.bit;
                    take(entry.operation);
                }
            }
            if point.done & first.bit == 0 {
                break;
            }
            // Move past the first entry, and free its bit for a later one.
            point.next += 1;
            point.done ^= first.bit;
        }
        true
    }
}
