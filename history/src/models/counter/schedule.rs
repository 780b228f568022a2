//! The operations on a counter in the order of their ends, and the moves that its two searches share.

use crate::OperationView;
use crate::models::CounterCommand;
use std::cmp::Reverse;
use std::collections::BinaryHeap;

pub(crate) type View<'a> = OperationView<'a, CounterCommand, Option<i64>>;

/// The most entries in all lists of open operations. It bounds the memory.
const OPEN_MAX: usize = 1 << 26;

/// An operation that took effect.
#[derive(Clone, Copy)]
pub(super) struct Entry {
    pub(super) operation: u32,
    pub(super) end: u64,
    /// The sum that it read; `None` for an addition, and for a read whose answer is not known.
    pub(super) read: Option<i64>,
    pub(super) added: i64,
    /// The operation's bit in [`Point::done`], which no concurrent operation shares.
    pub(super) bit: u64,
}

/// How far an order has come.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Point {
    /// The first entry that has not taken effect.
    pub(super) next: usize,
    /// The later ones that have.
    pub(super) done: u64,
    pub(super) sum: i64,
}

pub(super) struct Schedule {
    pub(super) entries: Vec<Entry>,
    /// For each entry in turn those that are open at its end, itself first.
    open: Vec<u32>,
    starts: Vec<u32>,
    /// Whether no addition is negative.
    only_grows: bool,
}

impl Schedule {
    /// `None` if more than 64 operations that took effect are concurrent, or a sum could wrap around.
    pub(super) fn new(start: i64, operations: &[View<'_>]) -> Option<Self> {
        let (mut entries, mut only_grows, mut magnitude) = (Vec::new(), true, start.unsigned_abs());
        let (mut taken, mut ends, mut largest_read) = (0_u64, BinaryHeap::new(), 0);
        for (operation, view) in (0..).zip(operations) {
            let (read, added) = match (view.command, view.answer) {
                (CounterCommand::Add(number), None | Some(None)) => (None, *number),
                (CounterCommand::Read, None | Some(Some(_))) => (view.answer.copied().flatten(), 0),
                _ => return None,
            };
            only_grows &= 0 <= added;
            magnitude = magnitude.saturating_add(added.unsigned_abs());
            largest_read = largest_read.max(read.map_or(0, i64::unsigned_abs));
            while let Some(Reverse((_, bit))) =
                ends.peek().copied().filter(|Reverse((end, _)): &Reverse<(u64, u64)>| *end < view.call)
            {
                taken ^= bit;
                ends.pop();
            }
            if view.is_required {
                let bit = 1_u64.checked_shl(taken.trailing_ones())?;
                taken |= bit;
                ends.push(Reverse((view.end, bit)));
                entries.push(Entry { operation, end: view.end, read, added, bit });
            }
        }
        entries.sort_by_cached_key(|entry| entry.end);
        let mut by_call: Vec<u32> = (0..entries.len() as u32).collect();
        by_call.sort_by_key(|entry| Reverse(entries[*entry as usize].operation));
        let (mut open, mut starts, mut current) = (Vec::new(), vec![0], Vec::new());
        for Entry { end, .. } in &entries {
            while let Some(called) =
                by_call.pop_if(|next| operations[entries[*next as usize].operation as usize].call <= *end)
            {
                current.insert(current.partition_point(|other| *other < called), called);
            }
            open.extend(&current);
            starts.push((open.len() <= OPEN_MAX).then_some(open.len() as u32)?);
            current.remove(0);
        }
        (magnitude.max(largest_read) < 1 << 60).then_some(Self { entries, open, starts, only_grows })
    }

    /// The operations that can be next, in the order of their ends.
    pub(super) fn waiting(&self, point: Point) -> impl DoubleEndedIterator<Item = &Entry> {
        let open = &self.open[self.starts[point.next] as usize..self.starts[point.next + 1] as usize];
        open.iter()
            .map(|entry| &self.entries[*entry as usize])
            .filter(move |entry| point.done & entry.bit == 0)
    }

    /// The additions that can be next, each with the point after it. Of equal ones, the first to end suffices.
    pub(super) fn additions(&self, point: Point) -> impl DoubleEndedIterator<Item = (u32, Point)> {
        let is_first = move |entry: &&Entry| {
            entry.added != 0
                && self
                    .waiting(point)
                    .find(|other| other.added == entry.added)
                    .is_some_and(|first| first.bit == entry.bit)
        };
        self.waiting(point).filter(is_first).map(move |entry| {
            (entry.operation, Point { done: point.done | entry.bit, sum: point.sum + entry.added, ..point })
        })
    }

    /// Lets the operations take effect that change nothing and fit the sum, and passes them to `take`. Returns whether the
    /// other reads are still possible.
    pub(super) fn settle(&self, point: &mut Point, mut take: impl FnMut(u32)) -> bool {
        while let Some(first) = self.entries.get(point.next) {
            for entry in self.waiting(*point) {
                match entry.read {
                    Some(sum) if sum < point.sum && self.only_grows => return false,
                    read if entry.added == 0 && read.is_none_or(|sum| sum == point.sum) => {
                        point.done |= entry.bit;
                        take(entry.operation);
                    }
                    _ => {}
                }
            }
            if point.done & first.bit == 0 {
                break;
            }
            (point.next, point.done) = (point.next + 1, point.done ^ first.bit);
        }
        true
    }
}
