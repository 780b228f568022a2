//! Looks for an order of the operations on a counter that uses few additions with an unknown outcome.
//!
//! Such *spare* additions explain almost any read, but one that is used too early is missed much later. So the search goes
//! on from the point that has come furthest, and each use of spares counts as some operations less. It does not try all
//! orders: if it finds none, there may still be one.

use super::schedule::{Point, Schedule, View};
use crate::models::CounterCommand;
use rustc_hash::FxHashSet;
use std::collections::{BTreeMap, BinaryHeap, VecDeque};

/// The operations that one search orders. The last [`OVERLAP`] of them are ordered again by the next one.
const STRETCH: usize = 2_048;
const OVERLAP: usize = 256;

/// The most nodes of one search.
const NODES_MAX: usize = 1 << 20;

/// The most operations that a use of spares counts for.
const PENALTY_MAX: usize = 24;

/// The most different numbers that are tried as a part of a difference.
const NUMBERS_MAX: usize = 64;

#[derive(Clone, Copy)]
struct Node {
    point: Point,
    parent: usize,
    /// The addition that led here; `None` if spares did.
    addition: Option<u32>,
    /// The node's position in [`Search::used`].
    used: usize,
    penalty: usize,
}

struct Search<'a> {
    schedule: &'a Schedule,
    /// The spares that the order does not have, by their number: call and operation, sorted by call.
    spares: BTreeMap<i64, VecDeque<(u64, u32)>>,
    penalty: usize,
    nodes: Vec<Node>,
    /// Lists of the numbers of all spares that were used on the way to some node.
    used: Vec<Vec<i64>>,
}

/// An order that gives all answers, or else the first entry of the schedule that was not reached.
pub(super) fn likely_order(
    schedule: &Schedule,
    start: i64,
    operations: &[View<'_>],
) -> Result<Vec<u32>, usize> {
    let mut spares: BTreeMap<i64, VecDeque<_>> = BTreeMap::new();
    for (operation, view) in (0..).zip(operations) {
        if let (CounterCommand::Add(number), false) = (view.command, view.is_required) {
            spares.entry(*number).or_default().push_back((view.call, operation));
        }
    }
    let count: usize = spares.values().map(VecDeque::len).sum();
    // The right order must gain more between two spares than it loses by one.
    let penalty = (schedule.entries.len() / (2 * count + 1)).clamp(2, PENALTY_MAX);
    let mut search = Search { schedule, spares, penalty, nodes: Vec::new(), used: Vec::new() };
    let (mut order, mut point) = (Vec::new(), Point { next: 0, done: 0, sum: start });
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
    /// A node at the end of the next stretch.
    fn run(&mut self, from: Point) -> Result<usize, usize> {
        let (schedule, mut furthest) = (self.schedule, from.next);
        self.nodes = vec![Node { point: from, parent: 0, addition: None, used: 0, penalty: 0 }];
        self.used = vec![Vec::new()];
        let mut visited = FxHashSet::default();
        // The score, the node, and whether it goes on with spares.
        let mut queue = BinaryHeap::from([(from.next as i64, 0, false)]);
        let (mut children, mut work) = (Vec::new(), 0);
        while let Some((score, parent, uses_spares)) = queue.pop().filter(|_| work < NODES_MAX) {
            let node = self.nodes[parent];
            if uses_spares {
                for sum in schedule.waiting(node.point).rev().filter_map(|entry| entry.read) {
                    let Some(used) = self.with_spares(&node, sum - node.point.sum) else { continue };
                    let count = used.len() - self.used[node.used].len();
                    let (point, penalty) =
                        (Point { sum, ..node.point }, node.penalty + self.penalty * (1 + count.min(3)) / 2);
                    children.push(Node { point, parent, addition: None, used: self.used.len(), penalty });
                    work += used.len() / 16;
                    self.used.push(used);
                }
            } else {
                queue.extend((!self.spares.is_empty()).then_some((
                    score - self.penalty as i64,
                    parent,
                    true,
                )));
                let additions = schedule.additions(node.point).rev();
                children.extend(additions.map(|(addition, point)| Node {
                    point,
                    parent,
                    addition: Some(addition),
                    ..node
                }));
            }
            for mut child in children.drain(..) {
                let is_possible = schedule.settle(&mut child.point, drop);
                furthest = furthest.max(child.point.next);
                if is_possible && visited.insert(child.point) {
                    queue.push((child.point.next as i64 - child.penalty as i64, self.nodes.len(), false));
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

    /// The spares of a node, and a few more whose sum is `rest`.
    fn with_spares(&self, node: &Node, mut rest: i64) -> Option<Vec<i64>> {
        let (mut used, now) = (self.used[node.used].clone(), self.schedule.entries[node.point.next].end);
        loop {
            let is_free = |number: i64, others: usize| {
                let spare = self.spares.get(&number).and_then(|spares| {
                    spares.get(others + used.iter().filter(|other| **other == number).count())
                });
                spare.is_some_and(|(call, _)| *call <= now)
            };
            if is_free(rest, 0) {
                used.push(rest);
                return Some(used);
            }
            let is_usable = |number: &i64| is_free(*number, 0);
            let mut numbers = self.spares.keys().copied().take(NUMBERS_MAX);
            let of_two = numbers
                .find(|number| is_free(rest - number, usize::from(rest == 2 * number)) && is_usable(number));
            let number = of_two.or_else(|| match rest {
                1.. => {
                    self.spares.range(1..rest).rev().map(|spare| *spare.0).take(NUMBERS_MAX).find(is_usable)
                }
                _ => self.spares.range(rest..0).map(|spare| *spare.0).take(NUMBERS_MAX).find(is_usable),
            })?;
            used.push(number);
            rest -= number;
        }
    }

    /// Adds the way to a node to the order, without the overlap. Returns the point after that.
    fn commit(&mut self, last: usize, order: &mut Vec<u32>) -> Point {
        let way = std::iter::successors(Some(last), |node| Some(self.nodes[*node].parent));
        let way: Vec<Node> = way.take_while(|node| *node != 0).map(|node| self.nodes[node]).collect();
        let (mut before, is_complete) =
            (self.nodes[0], self.nodes[last].point.next == self.schedule.entries.len());
        for node in way.into_iter().rev() {
            for number in &self.used[node.used][self.used[before.used].len()..] {
                let spares = self.spares.get_mut(number).expect("it was free");
                order.extend(spares.pop_front().map(|(_, operation)| operation));
                if spares.is_empty() {
                    self.spares.remove(number);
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
