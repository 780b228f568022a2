//! Proofs that the operations on a counter have no order.

use super::schedule::{Point, Schedule, View};
use crate::models::CounterCommand;
use rustc_hash::FxHashSet;
use std::collections::BTreeSet;

/// The most points of a search.
const POINTS_MAX: usize = 1 << 18;

/// The most operations before and after a suspect one that are searched.
const REACH_MAX: usize = 256;

/// Why there is no order.
#[doc(hidden)]
pub enum Refutation {
    /// A read is not between the least and the greatest possible sum.
    Bounds { read: u32, least: i64, most: i64 },
    /// A read is below an earlier one, and nothing is subtracted.
    Decrease { read: u32, earlier: u32 },
    /// The listed operations can't be ordered, whatever sum they start from. They are sorted by end time.
    Window(Vec<u32>),
}

/// Finds the first read that is below or above every sum that it can have seen.
pub(super) fn by_bounds(start: i64, operations: &[View<'_>]) -> Option<Refutation> {
    // From its call on, an addition can be in a sum. After its end it must be.
    let may = Totals::of(operations, |view| Some(view.call));
    let must = Totals::of(operations, |view| view.is_required.then_some(view.end));
    let reads =
        (0..).zip(operations).filter(|(_, view)| view.is_required && *view.command == CounterCommand::Read);
    let mut reads: Vec<_> =
        reads.filter_map(|(read, view)| Some((view.end, view.call, read, (*view.answer?)?))).collect();
    reads.sort_unstable();
    // The reads that are higher than all that ended before them.
    let mut records: Vec<(u64, u32, i64)> = Vec::new();
    for (end, call, read, sum) in reads {
        let (may, must) = (may.while_time(|time| time <= end), must.while_time(|time| time < call));
        let bounds = [may.negative + must.positive, may.positive + must.negative];
        // A sum that wraps around has no such bounds.
        let [Ok(least), Ok(most)] = bounds.map(|total| i64::try_from(i128::from(start) + total)) else {
            continue;
        };
        let highest = records[..records.partition_point(|record| record.0 < call)].last();
        if let Some((_, earlier, _)) = highest.filter(|record| sum < record.2 && may.negative == 0) {
            return Some(Refutation::Decrease { read, earlier: *earlier });
        }
        if sum < least || most < sum {
            return Some(Refutation::Bounds { read, least, most });
        }
        if records.last().is_none_or(|record| record.2 < sum) {
            records.push((end, read, sum));
        }
    }
    None
}

/// Tries all orders of the operations around an entry of the schedule.
pub(super) fn by_window(schedule: &Schedule, operations: &[View<'_>], suspect: usize) -> Option<Refutation> {
    let optional = Totals::of(operations, |view| (!view.is_required).then_some(view.call));
    let goal = schedule.entries.len().min(suspect + REACH_MAX);
    let reaches = (0..8).chain((3..=REACH_MAX.ilog2()).map(|power| 1 << power));
    let mut firsts: Vec<usize> = reaches.map(|reach| suspect.saturating_sub(reach)).collect();
    firsts.dedup();
    firsts.into_iter().find_map(|first| {
        let last = dead_end(schedule, &optional, first, goal)?;
        let open = (first..=last).flat_map(|next| schedule.waiting(Point { next, done: 0, sum: 0 }));
        let window: BTreeSet<_> = open.map(|entry| (entry.end, entry.operation)).collect();
        Some(Refutation::Window(window.into_iter().map(|(_, operation)| operation).collect()))
    })
}

/// The entry that no order gets past, if that is before `goal`. The entries before `first` are left out.
///
/// It allows more than the model does: the first read may have any sum, and the optional additions may change the sum by any
/// amount up to their total, any number of times.
fn dead_end(schedule: &Schedule, optional: &Totals, first: usize, goal: usize) -> Option<usize> {
    // An operation that was called earlier may have taken effect before one that is left out. That does not matter for an
    // addition, which can come before the first read.
    let (mut start, mut furthest) = (Point { next: first, done: 0, sum: 0 }, first);
    if let Some(next) = first.checked_sub(1) {
        let reads = schedule.waiting(Point { next, ..start }).skip(1).filter(|entry| entry.read.is_some());
        start.done = reads.map(|entry| entry.bit).sum();
    }
    // Each point, and whether a read has fixed its sum.
    let (mut stack, mut visited) = (vec![(start, false)], FxHashSet::default());
    while let Some((mut point, is_fixed)) = stack.pop() {
        let is_possible = !is_fixed || schedule.settle(&mut point, drop);
        furthest = furthest.max(point.next);
        if goal <= furthest || POINTS_MAX < visited.len() {
            return None;
        }
        if !is_possible || !visited.insert((point, is_fixed)) {
            continue;
        }
        let next = schedule.entries[point.next];
        if point.done & next.bit != 0 || (next.read, next.added) == (None, 0) {
            stack.push((Point { next: point.next + 1, done: point.done & !next.bit, ..point }, is_fixed));
            continue;
        }
        let total = optional.while_time(|call| call <= next.end);
        let is_in_reach =
            |sum: &i64| !is_fixed || (total.negative..=total.positive).contains(&(sum - point.sum).into());
        let sums = schedule.waiting(point).rev().filter_map(|entry| entry.read).filter(is_in_reach);
        stack.extend(sums.map(|sum| (Point { sum, ..point }, true)));
        stack.extend(schedule.additions(point).rev().map(|(_, point)| (point, is_fixed)));
    }
    Some(furthest)
}

/// The sum of the negative numbers among some, and that of the positive ones.
#[derive(Clone, Copy, Default)]
struct Total {
    negative: i128,
    positive: i128,
}

/// The total of the numbers up to each time, in the order of time.
struct Totals(Vec<(u64, Total)>);

impl Totals {
    /// Of the additions that have a time.
    fn of(operations: &[View<'_>], time: impl Fn(&View<'_>) -> Option<u64>) -> Self {
        let number = |view: &View<'_>| match view.command {
            CounterCommand::Add(number) => Some((time(view)?, *number)),
            CounterCommand::Read => None,
        };
        let mut numbers: Vec<_> = operations.iter().filter_map(number).collect();
        numbers.sort_unstable();
        let mut total = Total::default();
        let add = |(time, number): (u64, i64)| {
            *if number < 0 { &mut total.negative } else { &mut total.positive } += i128::from(number);
            (time, total)
        };
        Self(numbers.into_iter().map(add).collect())
    }

    fn while_time(&self, is_included: impl Fn(u64) -> bool) -> Total {
        let count = self.0.partition_point(|(time, _)| is_included(*time));
        self.0[..count].last().map_or_else(Total::default, |(_, total)| *total)
    }
}
