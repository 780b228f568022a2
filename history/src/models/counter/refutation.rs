//! Proofs that the operations on a counter have no order.

use super::schedule::{Point, Schedule, View};
use crate::models::CounterCommand;
use rustc_hash::FxHashSet;
use std::collections::BTreeSet;

/// The maximum number of points that one search visits.
const POINTS_MAX: usize = 1 << 18;

/// The maximum number of operations to search before and after the suspect one.
const REACH_MAX: usize = 256;

/// Up to this reach, a window grows by one operation at a time. It is a power of two.
const SMALL_REACH: usize = 8;

/// The reason why a counter's operations cannot be ordered.
#[doc(hidden)]
pub enum Refutation {
    /// A read is not between the least and the greatest possible sum.
    Bounds { read: u32, least: i64, most: i64 },
    /// A read is below an earlier one, and nothing is subtracted.
    Decrease { read: u32, earlier: u32 },
    /// The listed operations can't be ordered, whatever sum they start from. They are sorted by end time.
    Window(Vec<u32>),
}

/// A read that took effect. Reads are ordered by their end.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Read {
    end: u64,
    call: u64,
    operation: u32,
    sum: i64,
}

/// Finds the first read that is below or above every sum that it can have seen.
pub(super) fn by_bounds(start: i64, operations: &[View<'_>]) -> Option<Refutation> {
    // From its call on, an addition can be in a sum. After its end it must be.
    let possible = Totals::of(operations, |view| Some(view.call));
    let certain = Totals::of(operations, |view| view.is_required.then_some(view.end));
    let mut reads = Vec::new();
    for (operation, view) in (0..).zip(operations) {
        if view.is_required
            && let (CounterCommand::Read, Some(Some(sum))) = (view.command, view.answer)
        {
            reads.push(Read { end: view.end, call: view.call, operation, sum: *sum });
        }
    }
    reads.sort_unstable();
    // The reads that returned a higher sum than all that ended before them.
    let mut peaks: Vec<Read> = Vec::new();
    for read in reads {
        let possible = possible.total_while(|time| time <= read.end);
        let certain = certain.total_while(|time| time < read.call);
        let least = i128::from(start) + possible.negative + certain.positive;
        let most = i128::from(start) + possible.positive + certain.negative;
        // A sum that wraps around has no such bounds.
        let (Ok(least), Ok(most)) = (i64::try_from(least), i64::try_from(most)) else {
            continue;
        };
        let earlier_peaks = &peaks[..peaks.partition_point(|peak| peak.end < read.call)];
        if let Some(highest) = earlier_peaks.last()
            && read.sum < highest.sum
            && possible.negative == 0
        {
            return Some(Refutation::Decrease { read: read.operation, earlier: highest.operation });
        }
        if read.sum < least || most < read.sum {
            return Some(Refutation::Bounds { read: read.operation, least, most });
        }
        if peaks.last().is_none_or(|peak| peak.sum < read.sum) {
            peaks.push(read);
        }
    }
    None
}

/// Tries all orders of the operations around an entry of the schedule.
pub(super) fn by_window(schedule: &Schedule, operations: &[View<'_>], suspect: usize) -> Option<Refutation> {
    let optional = Totals::of(operations, |view| (!view.is_required).then_some(view.call));
    let goal = schedule.entries.len().min(suspect + REACH_MAX);
    // The smallest window is the easiest to read, so it grows one entry at a time at first, and then doubles.
    let reaches = (0..SMALL_REACH).chain((SMALL_REACH.ilog2()..=REACH_MAX.ilog2()).map(|power| 1 << power));
    let mut firsts: Vec<usize> = reaches.map(|reach| suspect.saturating_sub(reach)).collect();
    firsts.dedup();
    firsts.into_iter().find_map(|first| {
        let last = dead_end(schedule, &optional, first, goal)?;
        let open = (first..=last).flat_map(|next| schedule.waiting(Point { next, done: 0, sum: 0 }));
        let window: BTreeSet<_> = open.map(|entry| (entry.end, entry.operation)).collect();
        Some(Refutation::Window(window.into_iter().map(|(_, operation)| operation).collect()))
    })
}

/// Finds the entry that no order gets past, if it comes before `goal`. The entries before `first` are
/// ignored.
///
/// This allows more than the model does, so a dead end is a proof: the first read may return any sum, and the
/// optional additions may change the sum by any amount up to their total, any number of times.
fn dead_end(schedule: &Schedule, optional: &Totals, first: usize, goal: usize) -> Option<usize> {
    // Mark as done the reads that were open when the last ignored entry ended, since they may have taken effect before
    // it. Additions need no such care, because they can come before the first read.
    let mut start = Point { next: first, done: 0, sum: 0 };
    let mut furthest = first;
    if let Some(last_ignored) = first.checked_sub(1) {
        let reads = schedule
            .waiting(Point { next: last_ignored, ..start })
            .skip(1)
            .filter(|entry| entry.read.is_some());
        start.done = reads.map(|entry| entry.bit).sum();
    }
    // The stack holds points, each with a flag that says whether a read has fixed its sum yet.
    let mut stack = vec![(start, false)];
    let mut visited = FxHashSet::default();
    while let Some((mut point, is_sum_known)) = stack.pop() {
        let is_possible = !is_sum_known || schedule.take_fitting_reads(&mut point, drop);
        furthest = furthest.max(point.next);
        if goal <= furthest || POINTS_MAX < visited.len() {
            return None;
        }
        if !is_possible || !visited.insert((point, is_sum_known)) {
            continue;
        }
        let next = schedule.entries[point.next];
        let has_no_effect = next.read.is_none() && next.added == 0;
        let is_done = point.done & next.bit != 0;
        if is_done || has_no_effect {
            stack.push((Point { next: point.next + 1, done: point.done & !next.bit, ..point }, is_sum_known));
            continue;
        }
        // Either the optional additions bring the sum to a waiting read's value, or a required addition comes next.
        let total = optional.total_while(|call| call <= next.end);
        let is_in_reach = |sum: &i64| {
            !is_sum_known || (total.negative..=total.positive).contains(&(sum - point.sum).into())
        };
        let sums = schedule.waiting(point).rev().filter_map(|entry| entry.read).filter(is_in_reach);
        stack.extend(sums.map(|sum| (Point { sum, ..point }, true)));
        stack.extend(schedule.additions(point).rev().map(|(_, point)| (point, is_sum_known)));
    }
    Some(furthest)
}

/// Separate sums of the negative and the positive amounts of some additions.
#[derive(Clone, Copy, Default)]
struct Total {
    negative: i128,
    positive: i128,
}

/// The running total after each addition, sorted by time.
struct Totals(Vec<(u64, Total)>);

impl Totals {
    /// Sums up the additions for which `time` returns a time.
    fn of(operations: &[View<'_>], time: impl Fn(&View<'_>) -> Option<u64>) -> Self {
        let number = |view: &View<'_>| match view.command {
            CounterCommand::Add(number) => Some((time(view)?, *number)),
            CounterCommand::Read => None,
        };
        let mut numbers: Vec<_> = operations.iter().filter_map(number).collect();
        numbers.sort_unstable();
        let mut total = Total::default();
        let add = |(time, number): (u64, i64)| {
            if number < 0 {
                total.negative += i128::from(number);
            } else {
                total.positive += i128::from(number);
            }
            (time, total)
        };
        Self(numbers.into_iter().map(add).collect())
    }

    /// The total of the earliest additions, up to the first whose time is not included.
    fn total_while(&self, is_included: impl Fn(u64) -> bool) -> Total {
        let count = self.0.partition_point(|(time, _)| is_included(*time));
        self.0[..count].last().map_or_else(Total::default, |(_, total)| *total)
    }
}
