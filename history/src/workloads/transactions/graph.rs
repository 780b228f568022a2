//! A graph whose edges have kinds, and the search for its shortest cycle of a pattern.
//!
//! A pattern is an automaton with two states. A *node* is a vertex in one of these: `2 * vertex + state`.

use crate::workloads::rule::Rule;
use rustc_hash::FxHashMap;
use std::collections::VecDeque;

/// The steps per edge after which the search for a shorter cycle stops, and the steps that it has in any case.
const STEPS_PER_EDGE: usize = 8;
const STEPS_MIN: usize = 1_000_000;

/// The component of a node that is on no cycle.
pub(super) const ACYCLIC: u32 = u32::MAX;

/// Why one transaction comes before another one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Kind {
    /// The first transaction's element `earlier` precedes the other's element `later` (a write dependency).
    Write,
    /// Like `Write`, but no read shows these elements.
    AssumedWrite,
    /// The other one read its element `earlier` (a read dependency).
    Read,
    /// The first transaction read the list without the other's element `later` (an anti-dependency).
    Miss,
    /// The first transaction ended before the other began.
    Time,
    /// Continues the edge before it, from a vertex that is no transaction. Such vertices save edges between all pairs.
    Link,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Edge {
    pub(super) from: u32,
    pub(super) to: u32,
    pub(super) kind: Kind,
    pub(super) list: u32,
    pub(super) earlier: u32,
    pub(super) later: u32,
}

/// The edges that a cycle may have. Each pattern allows the cycles of those before it, except for `OneMiss`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Pattern {
    Writes,
    WritesAndReads,
    /// The state says whether there was a miss.
    OneMiss,
    /// The cycles that snapshot isolation forbids (Cerone & Gotsman 2016). The state says whether the last edge was a miss.
    NoAdjacentMisses,
    Dependencies,
    DependenciesAndTime,
}

impl Pattern {
    /// The node that an edge leads to from a node of its vertex; `None` if the pattern forbids the edge there.
    fn follow(self, node: u32, edge: &Edge) -> Option<u32> {
        let state = match (self, edge.kind, node % 2) {
            (_, Kind::Link, state) => state,
            (Self::DependenciesAndTime, ..) => 0,
            (_, Kind::Time, _) | (Self::Writes, Kind::Read, _) => return None,
            (Self::Dependencies, ..) => 0,
            (Self::OneMiss | Self::NoAdjacentMisses, Kind::Miss, 0) => 1,
            (_, Kind::Miss, _) => return None,
            (Self::OneMiss, _, state) => state,
            _ => 0,
        };
        Some(2 * edge.to + state)
    }
}

pub(super) struct Graph {
    /// Sorted by `from`.
    pub(super) edges: Vec<Edge>,
    /// For each vertex the place of its first edge, and then the number of edges.
    starts: Vec<u32>,
    /// The vertices below this one are transactions.
    transactions: u32,
}

/// A node, and the list and the kind of the edge that led to it if the next edge can [extend](extends) that.
type Visit = (u32, Option<(u32, Kind)>);

impl Graph {
    pub(super) fn new(transactions: u32, vertices: u32, mut edges: Vec<Edge>) -> Self {
        edges.sort_by_key(|edge| edge.from);
        let mut starts = vec![0; vertices as usize + 1];
        edges.iter().for_each(|edge| starts[edge.from as usize + 1] += 1);
        (1..starts.len()).for_each(|vertex| starts[vertex] += starts[vertex - 1]);
        Self { edges, starts, transactions }
    }

    pub(super) fn vertices(&self) -> u32 {
        self.starts.len() as u32 - 1
    }

    pub(super) fn with_edges(&self, more: &[Edge]) -> Self {
        Self::new(self.transactions, self.vertices(), [&self.edges, more].concat())
    }

    fn edges_from(&self, node: u32) -> &[Edge] {
        let vertex = node as usize / 2;
        &self.edges[self.starts[vertex] as usize..self.starts[vertex + 1] as usize]
    }

    /// The [`components`] of the nodes.
    pub(super) fn components(&self, pattern: Pattern) -> Vec<u32> {
        components(2 * self.vertices(), |node| {
            self.edges_from(node).iter().filter_map(move |edge| pattern.follow(node, edge))
        })
    }

    /// The shortest cycle of a pattern whose rule `is_wanted`, with that rule. `outer` has the components of a pattern with
    /// one state that allows all these cycles. In a large graph, it is the shortest one through some early transactions.
    pub(super) fn shortest_cycle(
        &self,
        pattern: Pattern,
        outer: &[u32],
        is_wanted: impl Fn(Rule) -> bool,
    ) -> Option<(Rule, Vec<Edge>)> {
        let is_one_miss = pattern == Pattern::OneMiss;
        let own = self.components(if is_one_miss { Pattern::NoAdjacentMisses } else { pattern });
        let mut steps = STEPS_MIN + STEPS_PER_EDGE * self.edges.len();
        let mut best: Option<(Rule, Vec<Edge>)> = None;
        for node in (0..2 * self.transactions).filter(|node| own[*node as usize] != ACYCLIC) {
            let length_max = best.as_ref().map_or(usize::MAX, |(_, cycle)| cycle.len() - 1);
            if steps == 0 || length_max < 2 {
                break;
            }
            let ends = if is_one_miss { (node & !1, node | 1) } else { (node, node) };
            let Some(walk) = self.shortest_walk(pattern, ends, outer, length_max, &mut steps) else {
                continue;
            };
            let cycle = first_cycle(walk);
            let rule = rule_of(&cycle);
            let cycle = shortened(cycle, rule);
            if is_wanted(rule) && cycle.len() <= length_max {
                best = Some((rule, cycle));
            }
        }
        best
    }

    /// A breadth-first search, in which an edge that extends the one before it adds nothing to the length.
    fn shortest_walk(
        &self,
        pattern: Pattern,
        (start, goal): (u32, u32),
        outer: &[u32],
        length_max: usize,
        steps: &mut usize,
    ) -> Option<Vec<Edge>> {
        let component = |node: u32| outer[node as usize & !1];
        // For each visit: the visit before it, and the edge between them.
        let mut reached: FxHashMap<Visit, Option<(Visit, &Edge)>> = FxHashMap::default();
        let mut queue = VecDeque::from([(0, (start, None), None)]);
        while let Some((length, visit @ (node, open), way)) = queue.pop_front() {
            if node == goal && way.is_some() {
                let ways = std::iter::successors(way, |(before, _): &(Visit, &Edge)| reached[before]);
                let mut walk: Vec<Edge> = ways.map(|(_, edge)| *edge).collect();
                walk.reverse();
                return Some(walk);
            }
            if reached.contains_key(&visit) {
                continue;
            }
            reached.insert(visit, way);
            for edge in self.edges_from(node) {
                *steps = steps.saturating_sub(1);
                let next = pattern.follow(node, edge).filter(|next| component(*next) == component(start));
                let Some(next) = next else { continue };
                if edge.kind == Kind::Link || open.is_some_and(|open| extends(open, edge)) {
                    let open = open.filter(|_| edge.kind != Kind::Read);
                    queue.push_front((length, (next, open), Some((visit, edge))));
                } else if length < length_max {
                    let open =
                        matches!(edge.kind, Kind::Write | Kind::Miss).then_some((edge.list, edge.kind));
                    queue.push_back((length + 1, (next, open), Some((visit, edge))));
                }
            }
        }
        None
    }
}

/// Whether an edge and one before it, with this list and kind, can be told as one: only the next append has an edge, but a
/// read also misses all later ones, and shows all earlier ones.
fn extends((list, kind): (u32, Kind), next: &Edge) -> bool {
    list == next.list
        && matches!((kind, next.kind), (Kind::Write | Kind::Miss, Kind::Write) | (Kind::Write, Kind::Read))
}

/// The first part of a closed walk that returns to a transaction, without its links.
fn first_cycle(walk: Vec<Edge>) -> Vec<Edge> {
    let mut edges: Vec<Edge> = Vec::new();
    for edge in walk {
        match edges.last_mut().filter(|_| edge.kind == Kind::Link) {
            Some(last) => (last.to, last.later) = (edge.to, edge.later),
            None => edges.push(edge),
        }
    }
    let mut places = FxHashMap::default();
    let range = edges.iter().enumerate().find_map(|(place, edge)| {
        places.insert(edge.from, place);
        Some(*places.get(&edge.to)?..=place)
    });
    edges[range.expect("the walk is closed")].to_vec()
}

fn rule_of(cycle: &[Edge]) -> Rule {
    let count = |kind| cycle.iter().filter(|edge| edge.kind == kind).count();
    let is_miss = |place: usize| cycle[place % cycle.len()].kind == Kind::Miss;
    match (count(Kind::Miss), count(Kind::Read)) {
        _ if 0 < count(Kind::Time) => Rule::TransactionsStale,
        (0, 0) => Rule::TransactionsWriteCycle,
        (0, _) => Rule::TransactionsCircularFlow,
        (1, 0) if cycle.iter().all(|edge| edge.list == cycle[0].list) => Rule::TransactionsLostUpdate,
        (1, _) => Rule::TransactionsReadSkew,
        _ if (0..cycle.len()).any(|place| is_miss(place) && is_miss(place + 1)) => {
            Rule::TransactionsWriteSkew
        }
        _ => Rule::TransactionsLongFork,
    }
}

/// Joins each edge with those that extend it, as long as the cycle still shows its rule.
fn shortened(mut cycle: Vec<Edge>, rule: Rule) -> Vec<Edge> {
    let count = cycle.len();
    let is_extension = |last: &Edge, edge: &Edge| extends((last.list, last.kind), edge);
    let first = (0..count).find(|place| !is_extension(&cycle[(place + count - 1) % count], &cycle[*place]));
    cycle.rotate_left(first.unwrap_or(0));
    let mut short: Vec<Edge> = Vec::new();
    for (place, edge) in cycle.iter().enumerate() {
        let separates_misses =
            rule == Rule::TransactionsLongFork && cycle[(place + 1) % count].kind == Kind::Miss;
        match short.last_mut().filter(|last| is_extension(last, edge) && last.from != edge.to) {
            Some(last) if edge.kind == Kind::Read => (last.to, last.kind) = (edge.to, Kind::Read),
            Some(last) if last.kind == Kind::Write || !separates_misses => {
                (last.to, last.later) = (edge.to, edge.later)
            }
            _ => short.push(*edge),
        }
    }
    short
}

/// For each node the number of its strongly connected component (Tarjan 1972), or [`ACYCLIC`] if it is alone in that.
pub(super) fn components<I: Iterator<Item = u32>>(nodes: u32, successors: impl Fn(u32) -> I) -> Vec<u32> {
    const NEW: u32 = 0;
    const FINISHED: u32 = u32::MAX;
    let mut component = vec![ACYCLIC; nodes as usize];
    // For each node on `open`: the lowest number of such a node that it is known to reach.
    let mut lowest = vec![NEW; nodes as usize];
    let (mut open, mut way, mut count) = (Vec::new(), Vec::new(), 0);
    for root in 0..nodes {
        let mut entered = Some(root).filter(|root| lowest[*root as usize] == NEW);
        loop {
            if let Some(node) = entered.take() {
                count += 1;
                lowest[node as usize] = count;
                way.push((node as usize, count, open.len(), successors(node)));
                open.push(node as usize);
            }
            let Some(&mut (node, number, height, ref mut rest)) = way.last_mut() else { break };
            match rest.next() {
                Some(next) if lowest[next as usize] == NEW => entered = Some(next),
                Some(next) => lowest[node] = lowest[node].min(lowest[next as usize]),
                None => {
                    way.pop();
                    if lowest[node] == number {
                        let label = if height + 1 < open.len() { number } else { ACYCLIC };
                        open.drain(height..)
                            .for_each(|member| (component[member], lowest[member]) = (label, FINISHED));
                    } else if let Some((parent, ..)) = way.last() {
                        lowest[*parent] = lowest[*parent].min(lowest[node]);
                    }
                }
            }
        }
    }
    component
}
