//! Looks for an order of a counter's operations that uses few additions with an unknown outcome.
//!
//! Such *spare* additions can explain almost any read, but using one too early only causes a dead end much
//! later. So this is a best-first search: it continues from the point that has ordered the most operations,
//! with a penalty for each use of spares. It does not try all orders, so a valid order may exist even if it
//! finds none.

use super::schedule::{Point, Schedule, View};
use crate::models::CounterCommand;
use rustc_hash::FxHashSet;
use std::collections::{BTreeMap, BinaryHeap, VecDeque};

/// The number of operations that one search orders. The next search reorders the last [`OVERLAP`] of them.
const STRETCH: usize = 2_048;
const OVERLAP: usize = 256;

/// The maximum number of nodes in one search.
const NODES_MAX: usize = 1 << 20;

/// A list of this many used spares counts as one more node, because it takes memory.
const SPARES_PER_NODE: usize = 16;

/// The bounds of the penalty for using a spare, in operations.
const PENALTY_MIN: usize = 2;
const PENALTY_MAX: usize = 24;

/// Each further spare that one read needs adds half a penalty, up to this many spares.
const PENALIZED_SPARES_MAX: usize = 3;

/// The maximum number of distinct amounts to try when splitting a difference into spares.
const AMOUNTS_MAX: usize = 64;

/// The index of the node at which a search starts.
const ROOT: usize = 0;

/// An addition with an unknown outcome.
struct Spare {
    call: u64,
    operation: u32,
}

#[derive(Clone, Copy)]
struct Node {
    point: Point,
    parent: usize,
    /// The addition that led here, or `None` if spares did.
    addition: Option<u32>,
    /// The index in [`Search::used`] of the spares on the path to this node.
    used: usize,
    /// The total penalty on that path.
    penalty: usize,
}

/// A node that waits to be expanded. The one with the highest score is next.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Expansion {
    score: i64,
    node: usize,
    /// Whether to continue with spares rather than with additions that certainly took effect.
    uses_spares: bool,
}

struct Search<'a> {
    schedule: &'a Schedule,
    /// The unused spares by amount, each sorted by call.
    spares: BTreeMap<i64, VecDeque<Spare>>,
    /// What one use of spares takes off a score.
    penalty: usize,
    /// The first one is the [`ROOT`].
    nodes: Vec<Node>,
    /// The amounts of the spares that were used on the path to each node. Several nodes may share a list.
    used: Vec<Vec<i64>>,
}

/// Returns an order that explains every answer, or else the first entry of the schedule that the search did
/// not reach.
pub(super) fn likely_order(
    schedule: &Schedule,
    start: i64,
    operations: &[View<'_>],
) -> Result<Vec<u32>, usize> {
    let mut spares: BTreeMap<i64, VecDeque<_>> = BTreeMap::new();
    for (operation, view) in (0..).zip(operations) {
        if let CounterCommand::Add(amount) = view.command
            && !view.is_required
        {
            spares.entry(*amount).or_default().push_back(Spare { call: view.call, operation });
        }
    }
    let spare_count: usize = spares.values().map(VecDeque::len).sum();
    // Use about half the average distance between spares, because the right order must gain more between two
    // spares than it loses by one.
    let penalty = (schedule.entries.len() / (2 * spare_count + 1)).clamp(PENALTY_MIN, PENALTY_MAX);
    let mut search = Search { schedule, spares, penalty, nodes: Vec::new(), used: Vec::new() };
    let mut order = Vec::new();
    let mut point = Point { next: 0, done: 0, sum: start };
    if !schedule.take_fitting_reads(&mut point, |operation| order.push(operation)) {
        return Err(point.next);
    }
    while point.next < schedule.entries.len() {
        let last = search.run(point)?;
        point = search.commit(last, &mut order);
    }
    Ok(order)
}

impl Search<'_> {
    /// Orders the next stretch, and returns the node at its end, or else the furthest entry that it reached.
    fn run(&mut self, from: Point) -> Result<usize, usize> {
        let schedule = self.schedule;
        let goal = schedule.entries.len().min(from.next + STRETCH);
        let mut furthest = from.next;
        self.nodes = vec![Node { point: from, parent: ROOT, addition: None, used: 0, penalty: 0 }];
        self.used = vec![Vec::new()];
        let mut visited = FxHashSet::default();
        let mut queue =
            BinaryHeap::from([Expansion { score: from.next as i64, node: ROOT, uses_spares: false }]);
        let mut children = Vec::new();
        let mut work = 0;
        while work < NODES_MAX
            && let Some(Expansion { score, node: parent, uses_spares }) = queue.pop()
        {
            let node = self.nodes[parent];
            if uses_spares {
                work += self.expand_with_spares(parent, &mut children);
            } else {
                // Come back to this node with spares once the better ones have been tried.
                if !self.spares.is_empty() {
                    queue.push(Expansion {
                        score: score - self.penalty as i64,
                        node: parent,
                        uses_spares: true,
                    });
                }
                for (addition, point) in schedule.additions(node.point).rev() {
                    children.push(Node { point, parent, addition: Some(addition), ..node });
                }
            }
            for mut child in children.drain(..) {
                let is_possible = schedule.take_fitting_reads(&mut child.point, drop);
                furthest = furthest.max(child.point.next);
                if is_possible && visited.insert(child.point) {
                    let score = child.point.next as i64 - child.penalty as i64;
                    queue.push(Expansion { score, node: self.nodes.len(), uses_spares: false });
                    self.nodes.push(child);
                    work += 1;
                    if goal <= child.point.next {
                        return Ok(self.nodes.len() - 1);
                    }
                }
            }
        }
        Err(furthest)
    }

    /// Adds a child for each waiting read whose sum spares can reach. Returns the memory that this takes, in nodes.
    fn expand_with_spares(&mut self, parent: usize, children: &mut Vec<Node>) -> usize {
        let schedule = self.schedule;
        let node = self.nodes[parent];
        let mut work = 0;
        for sum in schedule.waiting(node.point).rev().filter_map(|entry| entry.read) {
            let Some(used) = self.with_spares(&node, sum - node.point.sum) else { continue };
            let new_spares = used.len() - self.used[node.used].len();
            let half_penalties = 1 + new_spares.min(PENALIZED_SPARES_MAX);
            let penalty = node.penalty + self.penalty * half_penalties / 2;
            let point = Point { sum, ..node.point };
            children.push(Node { point, parent, addition: None, used: self.used.len(), penalty });
            work += used.len() / SPARES_PER_NODE;
            self.used.push(used);
        }
        work
    }

    /// Returns the spares of a node, followed by a few more that add up to `rest`. It prefers a single spare, then
    /// a pair, and otherwise takes the largest one that fits and goes on.
    fn with_spares(&self, node: &Node, mut rest: i64) -> Option<Vec<i64>> {
        let mut used = self.used[node.used].clone();
        let now = self.schedule.entries[node.point.next].end;
        loop {
            let available = AvailableSpares { spares: &self.spares, used: &used, now };
            if available.has(1, rest) {
                used.push(rest);
                return Some(used);
            }
            let amount = available.first_of_pair(rest).or_else(|| available.largest_part_of(rest))?;
            used.push(amount);
            rest -= amount;
        }
    }

    /// Appends the path to the node `last` to the order, except for the overlap. Returns the point that the
    /// order has reached.
    fn commit(&mut self, last: usize, order: &mut Vec<u32>) -> Point {
        let ancestors = std::iter::successors(Some(last), |node| Some(self.nodes[*node].parent));
        let path: Vec<Node> =
            ancestors.take_while(|node| *node != ROOT).map(|node| self.nodes[node]).collect();
        let is_complete = self.nodes[last].point.next == self.schedule.entries.len();
        let overlap_start = self.nodes[ROOT].point.next + STRETCH - OVERLAP;
        let mut before = self.nodes[ROOT];
        for node in path.into_iter().rev() {
            let new_spares = &self.used[node.used][self.used[before.used].len()..];
            for amount in new_spares {
                let spares = self.spares.get_mut(amount).expect("it was free");
                order.extend(spares.pop_front().map(|spare| spare.operation));
                if spares.is_empty() {
                    self.spares.remove(amount);
                }
            }
            order.extend(node.addition);
            // Nodes don't store their reads, so repeat the move from `before` to list them.
            let added =
                self.schedule.additions(before.point).find(|(addition, _)| Some(*addition) == node.addition);
            let mut point = added.map_or(Point { sum: node.point.sum, ..before.point }, |(_, point)| point);
            self.schedule.take_fitting_reads(&mut point, |operation| order.push(operation));
            before = node;
            if !is_complete && overlap_start <= point.next {
                break;
            }
        }
        before.point
    }
}

/// The spares that have been called by `now`, apart from those with the amounts in `used`.
struct AvailableSpares<'a> {
    spares: &'a BTreeMap<i64, VecDeque<Spare>>,
    used: &'a [i64],
    now: u64,
}

impl AvailableSpares<'_> {
    /// Whether there are `count` spares of this amount, where `count` is at least 1.
    fn has(&self, count: usize, amount: i64) -> bool {
        let Some(spares) = self.spares.get(&amount) else { return false };
        let used_count = self.used.iter().filter(|other| **other == amount).count();
        spares.get(used_count + count - 1).is_some_and(|spare| spare.call <= self.now)
    }

    /// Finds two spares that add up to `total`, and returns the amount of one.
    fn first_of_pair(&self, total: i64) -> Option<i64> {
        self.spares.keys().copied().take(AMOUNTS_MAX).find(|&first| {
            let second = total - first;
            let count_of_second = if second == first { 2 } else { 1 };
            self.has(count_of_second, second) && self.has(1, first)
        })
    }

    /// The amount between zero and `total` that is closest to `total`.
    fn largest_part_of(&self, total: i64) -> Option<i64> {
        let is_available = |amount: &i64| self.has(1, *amount);
        if 0 < total {
            self.spares.range(1..total).rev().map(|(amount, _)| *amount).take(AMOUNTS_MAX).find(is_available)
        } else {
            self.spares.range(total..0).map(|(amount, _)| *amount).take(AMOUNTS_MAX).find(is_available)
        }
    }
}
