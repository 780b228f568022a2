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

#[derive(Clone, Copy)]
struct Node {
    point: Point,
    parent: usize,
    /// The addition that led here, or `None` if spares did.
    addition: Option<u32>,
    /// The index in [`Search::used`] of the spares on the path to this node.
    used: usize,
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
    /// The unused spares, by amount. Each is a call time and an operation, and they are sorted by call.
    spares: BTreeMap<i64, VecDeque<(u64, u32)>>,
    penalty: usize,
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
        if let (CounterCommand::Add(amount), false) = (view.command, view.is_required) {
            spares.entry(*amount).or_default().push_back((view.call, operation));
        }
    }
    let count: usize = spares.values().map(VecDeque::len).sum();
    // The right order must gain more between two spares than it loses by one.
    let penalty = (schedule.entries.len() / (2 * count + 1)).clamp(PENALTY_MIN, PENALTY_MAX);
    let mut search = Search { schedule, spares, penalty, nodes: Vec::new(), used: Vec::new() };
    let mut order = Vec::new();
    let mut point = Point { next: 0, done: 0, sum: start };
    if !schedule.settle(&mut point, |operation| order.push(operation)) {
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
        let mut furthest = from.next;
        self.nodes = vec![Node { point: from, parent: 0, addition: None, used: 0, penalty: 0 }];
        self.used = vec![Vec::new()];
        let mut visited = FxHashSet::default();
        let mut queue =
            BinaryHeap::from([Expansion { score: from.next as i64, node: 0, uses_spares: false }]);
        let mut children = Vec::new();
        let mut work = 0;
        while work < NODES_MAX
            && let Some(Expansion { score, node: parent, uses_spares }) = queue.pop()
        {
            let node = self.nodes[parent];
            if uses_spares {
                for sum in schedule.waiting(node.point).rev().filter_map(|entry| entry.read) {
                    let Some(used) = self.with_spares(&node, sum - node.point.sum) else { continue };
                    let count = used.len() - self.used[node.used].len();
                    let point = Point { sum, ..node.point };
                    let penalty = node.penalty + self.penalty * (1 + count.min(PENALIZED_SPARES_MAX)) / 2;
                    children.push(Node { point, parent, addition: None, used: self.used.len(), penalty });
                    work += used.len() / SPARES_PER_NODE;
                    self.used.push(used);
                }
            } else {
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
                let is_possible = schedule.settle(&mut child.point, drop);
                furthest = furthest.max(child.point.next);
                if is_possible && visited.insert(child.point) {
                    let score = child.point.next as i64 - child.penalty as i64;
                    queue.push(Expansion { score, node: self.nodes.len(), uses_spares: false });
                    self.nodes.push(child);
                    work += 1;
                    if schedule.entries.len().min(from.next + STRETCH) <= child.point.next {
                        return Ok(self.nodes.len() - 1);
                    }
                }
            }
        }
        Err(furthest)
    }

    /// Returns the spares of a node, followed by a few more that add up to `rest`.
    fn with_spares(&self, node: &Node, mut rest: i64) -> Option<Vec<i64>> {
        let mut used = self.used[node.used].clone();
        let now = self.schedule.entries[node.point.next].end;
        loop {
            // Whether a spare of this amount has been called and is still unused, after setting `reserved`
            // aside.
            let is_free = |amount: i64, reserved: usize| {
                let Some(spares) = self.spares.get(&amount) else { return false };
                let taken = used.iter().filter(|other| **other == amount).count();
                spares.get(taken + reserved).is_some_and(|(call, _)| *call <= now)
            };
            if is_free(rest, 0) {
                used.push(rest);
                return Some(used);
            }
            let is_usable = |amount: &i64| is_free(*amount, 0);
            let mut amounts = self.spares.keys().copied().take(AMOUNTS_MAX);
            let first_of_pair = amounts
                .find(|amount| is_free(rest - amount, usize::from(rest == 2 * amount)) && is_usable(amount));
            let largest = || match rest {
                1.. => self
                    .spares
                    .range(1..rest)
                    .rev()
                    .map(|(amount, _)| *amount)
                    .take(AMOUNTS_MAX)
                    .find(is_usable),
                _ => self.spares.range(rest..0).map(|(amount, _)| *amount).take(AMOUNTS_MAX).find(is_usable),
            };
            let amount = first_of_pair.or_else(largest)?;
            used.push(amount);
            rest -= amount;
        }
    }

    /// Appends the path to the node `last` to the order, except for the overlap. Returns the point that the
    /// order has reached.
    fn commit(&mut self, last: usize, order: &mut Vec<u32>) -> Point {
        let ancestors = std::iter::successors(Some(last), |node| Some(self.nodes[*node].parent));
        let path: Vec<Node> = ancestors.take_while(|node| *node != 0).map(|node| self.nodes[node]).collect();
        let is_complete = self.nodes[last].point.next == self.schedule.entries.len();
        let mut before = self.nodes[0];
        for node in path.into_iter().rev() {
            for amount in &self.used[node.used][self.used[before.used].len()..] {
                let spares = self.spares.get_mut(amount).expect("it was free");
                order.extend(spares.pop_front().map(|(_, operation)| operation));
                if spares.is_empty() {
                    self.spares.remove(amount);
                }
            }
            order.extend(node.addition);
            let added =
                self.schedule.additions(before.point).find(|(addition, _)| Some(*addition) == node.addition);
            let mut point = added.map_or(Point { sum: node.point.sum, ..before.point }, |(_, point)| point);
            self.schedule.settle(&mut point, |operation| order.push(operation));
            before = node;
            if !is_complete && self.nodes[0].point.next + STRETCH - OVERLAP <= point.next {
                break;
            }
        }
        before.point
    }
}
