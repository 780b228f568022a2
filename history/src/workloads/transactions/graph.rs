//! A graph with several kinds of edges, and the search for its shortest cycle that matches a pattern.
//!
//! A pattern is an automaton with two states. A *node* is a vertex together with a state, numbered
//! `2 * vertex + state`.

use crate::workloads::rule::Rule;
use rustc_hash::FxHashMap;
use std::collections::VecDeque;

/// The search for a shorter cycle stops after `STEPS_MIN` steps, plus this many for each edge.
const STEPS_PER_EDGE: usize = 8;
const STEPS_MIN: usize = 1_000_000;

/// No edge leads from a transaction to itself.
const CYCLE_LENGTH_MIN: usize = 2;

/// The component of a node that is on no cycle.
pub(super) const ACYCLIC: u32 = u32::MAX;

/// Why one transaction comes before another one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Kind {
    /// The first transaction's element `earlier` precedes the other's element `later` (a write dependency).
    Write,
    /// Like `Write`, but no read shows these elements.
    AssumedWrite,
    /// The other transaction read the first one's element `earlier` (a read dependency).
    Read,
    /// The first transaction read the list without the other's element `later` (an anti-dependency).
    Miss,
    /// The first transaction ended before the other began.
    Time,
    /// Continues the previous edge from an auxiliary vertex that is not a transaction. Such vertices avoid
    /// edges between all pairs.
    Link,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Edge {
    pub(super) from: u32,
    pub(super) to: u32,
    pub(super) kind: Kind,
    /// The index of the list that gives the dependency.
    pub(super) list: u32,
    /// The element of that list that `from` appended, if the kind refers to it.
    pub(super) earlier: u32,
    /// Likewise for `to`.
    pub(super) later: u32,
}

/// One end of an edge: a vertex, with the element that its transaction appended.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Endpoint {
    pub(super) vertex: u32,
    pub(super) element: u32,
}

impl Edge {
    pub(super) fn between(from: Endpoint, to: Endpoint, kind: Kind, list: u32) -> Self {
        Self { from: from.vertex, to: to.vertex, kind, list, earlier: from.element, later: to.element }
    }

    pub(super) fn reversed(self) -> Self {
        Self { from: self.to, to: self.from, earlier: self.later, later: self.earlier, ..self }
    }
}

/// The states of a pattern's automaton. Patterns that don't count misses stay in the first one.
const BEFORE_MISS: u32 = 0;
const AFTER_MISS: u32 = 1;
const STATES: u32 = 2;

fn node_of(vertex: u32, state: u32) -> u32 {
    STATES * vertex + state
}

/// The node of the same vertex in this state.
fn in_state(node: u32, state: u32) -> u32 {
    node_of(node / STATES, state)
}

/// The edges that a cycle may have. Each pattern allows the cycles of those before it, except for `OneMiss`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Pattern {
    Writes,
    WritesAndReads,
    /// Cycles with exactly one miss. The automaton's state says whether the miss has happened.
    OneMiss,
    /// The cycles that snapshot isolation forbids (Cerone & Gotsman 2016). The automaton's state says whether
    /// the last edge was a miss.
    NoAdjacentMisses,
    Dependencies,
    DependenciesAndTime,
}

impl Pattern {
    /// Follows an edge from `node`, and returns the next node, or `None` if the pattern forbids that edge
    /// there.
    fn follow(self, node: u32, edge: &Edge) -> Option<u32> {
        let state = node % STATES;
        let is_allowed = match edge.kind {
            Kind::Link | Kind::Write | Kind::AssumedWrite => true,
            Kind::Read => self != Self::Writes,
            Kind::Time => self == Self::DependenciesAndTime,
            Kind::Miss => match self {
                Self::Writes | Self::WritesAndReads => false,
                Self::OneMiss | Self::NoAdjacentMisses => state == BEFORE_MISS,
                Self::Dependencies | Self::DependenciesAndTime => true,
            },
        };
        let next_state = match (self, edge.kind) {
            (Self::OneMiss | Self::NoAdjacentMisses, Kind::Miss) => AFTER_MISS,
            (Self::OneMiss, _) | (_, Kind::Link) => state,
            _ => BEFORE_MISS,
        };
        is_allowed.then(|| node_of(edge.to, next_state))
    }
}

pub(super) struct Graph {
    /// The edges, sorted by `from`.
    pub(super) edges: Vec<Edge>,
    /// The index of each vertex's first edge, followed by the number of edges.
    starts: Vec<u32>,
    /// The vertices below this one are transactions.
    transactions: u32,
}

/// A node that a walk has reached.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Visit {
    node: u32,
    /// The edge that led here, if the next edge may extend it.
    extendable: Option<EdgeLabel>,
}

/// How a walk got to a visit.
#[derive(Clone, Copy)]
struct Arrival<'a> {
    from: Visit,
    edge: &'a Edge,
}

/// A visit that waits in the queue of the breadth-first search.
struct QueuedVisit<'a> {
    visit: Visit,
    /// This is `None` at the start of the walk.
    arrival: Option<Arrival<'a>>,
    length: usize,
}

/// The list and the kind of an edge.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct EdgeLabel {
    list: u32,
    kind: Kind,
}

impl EdgeLabel {
    fn of(edge: &Edge) -> Self {
        Self { list: edge.list, kind: edge.kind }
    }

    /// Whether `next` can be merged into an edge with this label. The graph only has edges to and from the
    /// adjacent append, but a read also misses all later appends, and sees all earlier ones.
    fn is_extended_by(self, next: &Edge) -> bool {
        self.list == next.list
            && matches!(
                (self.kind, next.kind),
                (Kind::Write | Kind::Miss, Kind::Write) | (Kind::Write, Kind::Read)
            )
    }
}

impl Graph {
    pub(super) fn new(transactions: u32, vertices: u32, mut edges: Vec<Edge>) -> Self {
        edges.sort_by_key(|edge| edge.from);
        let mut starts = vec![0; vertices as usize + 1];
        for edge in &edges {
            starts[edge.from as usize + 1] += 1;
        }
        for vertex in 1..starts.len() {
            starts[vertex] += starts[vertex - 1];
        }
        Self { edges, starts, transactions }
    }

    pub(super) fn vertices(&self) -> u32 {
        self.starts.len() as u32 - 1
    }

    pub(super) fn with_edges(&self, more: &[Edge]) -> Self {
        Self::new(self.transactions, self.vertices(), [&self.edges, more].concat())
    }

    fn edges_from(&self, node: u32) -> &[Edge] {
        let vertex = (node / STATES) as usize;
        &self.edges[self.starts[vertex] as usize..self.starts[vertex + 1] as usize]
    }

    /// The [`components`] of the nodes.
    pub(super) fn components(&self, pattern: Pattern) -> Vec<u32> {
        components(STATES * self.vertices(), |node| {
            self.edges_from(node).iter().filter_map(move |edge| pattern.follow(node, edge))
        })
    }

    /// Finds the shortest cycle that matches the pattern and whose rule `is_wanted`, and returns it with that
    /// rule. In a large graph, it only tries cycles through the earliest transactions.
    ///
    /// `outer` limits the search. It holds the components of a pattern that uses only one state and allows
    /// all these cycles.
    pub(super) fn shortest_cycle(
        &self,
        pattern: Pattern,
        outer: &[u32],
        is_wanted: impl Fn(Rule) -> bool,
    ) -> Option<(Rule, Vec<Edge>)> {
        let is_one_miss = pattern == Pattern::OneMiss;
        // A cycle with one miss doesn't close in its own automaton, so look for it in the next wider one.
        let components = self.components(if is_one_miss { Pattern::NoAdjacentMisses } else { pattern });
        let mut steps = STEPS_MIN + STEPS_PER_EDGE * self.edges.len();
        let mut best: Option<(Rule, Vec<Edge>)> = None;
        for node in (0..STATES * self.transactions).filter(|node| components[*node as usize] != ACYCLIC) {
            let length_max = best.as_ref().map_or(usize::MAX, |(_, cycle)| cycle.len() - 1);
            if steps == 0 || length_max < CYCLE_LENGTH_MIN {
                break;
            }
            let Some(walk) = self.shortest_walk(pattern, node, outer, length_max, &mut steps) else {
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

    /// Searches breadth-first for a walk from the vertex of `node` back to it. An edge that extends the previous
    /// one adds nothing to the length of the walk.
    fn shortest_walk(
        &self,
        pattern: Pattern,
        node: u32,
        outer: &[u32],
        length_max: usize,
        steps: &mut usize,
    ) -> Option<Vec<Edge>> {
        let (start, goal) = match pattern {
            Pattern::OneMiss => (in_state(node, BEFORE_MISS), in_state(node, AFTER_MISS)),
            _ => (node, node),
        };
        let component = |node: u32| outer[in_state(node, BEFORE_MISS) as usize];
        let mut reached: FxHashMap<Visit, Option<Arrival<'_>>> = FxHashMap::default();
        let first = Visit { node: start, extendable: None };
        let mut queue = VecDeque::from([QueuedVisit { visit: first, arrival: None, length: 0 }]);
        while let Some(QueuedVisit { visit, arrival, length }) = queue.pop_front() {
            if visit.node == goal && arrival.is_some() {
                let arrivals = std::iter::successors(arrival, |arrival| reached[&arrival.from]);
                let mut walk: Vec<Edge> = arrivals.map(|arrival| *arrival.edge).collect();
                walk.reverse();
                return Some(walk);
            }
            if reached.contains_key(&visit) {
                continue;
            }
            reached.insert(visit, arrival);
            for edge in self.edges_from(visit.node) {
                *steps = steps.saturating_sub(1);
                let Some(next) = pattern.follow(visit.node, edge) else { continue };
                if component(next) != component(start) {
                    continue;
                }
                let arrival = Some(Arrival { from: visit, edge });
                let is_extension = visit.extendable.is_some_and(|previous| previous.is_extended_by(edge));
                if edge.kind == Kind::Link || is_extension {
                    let extendable = if edge.kind == Kind::Read { None } else { visit.extendable };
                    queue.push_front(QueuedVisit {
                        visit: Visit { node: next, extendable },
                        arrival,
                        length,
                    });
                } else if length < length_max {
                    let extendable =
                        matches!(edge.kind, Kind::Write | Kind::Miss).then_some(EdgeLabel::of(edge));
                    let visit = Visit { node: next, extendable };
                    queue.push_back(QueuedVisit { visit, arrival, length: length + 1 });
                }
            }
        }
        None
    }
}

/// Merges the links of a closed walk into the edges before them, and returns the first simple cycle in it.
fn first_cycle(walk: Vec<Edge>) -> Vec<Edge> {
    let mut edges: Vec<Edge> = Vec::new();
    for edge in walk {
        match edges.last_mut() {
            Some(last) if edge.kind == Kind::Link => {
                last.to = edge.to;
                last.later = edge.later;
            }
            _ => edges.push(edge),
        }
    }
    let mut places = FxHashMap::default();
    for (place, edge) in edges.iter().enumerate() {
        places.insert(edge.from, place);
        if let Some(&first) = places.get(&edge.to) {
            return edges[first..=place].to_vec();
        }
    }
    unreachable!("the walk is closed")
}

fn rule_of(cycle: &[Edge]) -> Rule {
    let count = |kind| cycle.iter().filter(|edge| edge.kind == kind).count();
    let is_miss = |place: usize| cycle[place % cycle.len()].kind == Kind::Miss;
    if 0 < count(Kind::Time) {
        return Rule::TransactionsStale;
    }
    match (count(Kind::Miss), count(Kind::Read)) {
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
    let is_extension = |last: &Edge, edge: &Edge| EdgeLabel::of(last).is_extended_by(edge);
    // Start at an edge that doesn't extend the one before it, so that no run of extensions wraps around.
    let first = (0..count).find(|place| !is_extension(&cycle[(place + count - 1) % count], &cycle[*place]));
    cycle.rotate_left(first.unwrap_or(0));
    let mut short: Vec<Edge> = Vec::new();
    for (place, edge) in cycle.iter().enumerate() {
        // Merging such an edge into a miss would make two misses adjacent, which is no longer a long fork.
        let separates_misses =
            rule == Rule::TransactionsLongFork && cycle[(place + 1) % count].kind == Kind::Miss;
        match short.last_mut().filter(|last| is_extension(last, edge) && last.from != edge.to) {
            Some(last) if edge.kind == Kind::Read => {
                last.to = edge.to;
                last.kind = Kind::Read;
            }
            Some(last) if last.kind == Kind::Write || !separates_misses => {
                last.to = edge.to;
                last.later = edge.later;
            }
            _ => short.push(*edge),
        }
    }
    short
}

/// A node on the current path of the depth-first search in [`components`].
struct Frame<I> {
    node: usize,
    /// The node's number in the order of discovery.
    number: u32,
    /// The length of the stack before the node was pushed.
    height: usize,
    successors: I,
}

/// Numbers the strongly connected components (Tarjan 1972). Returns the component of each node, or
/// [`ACYCLIC`] for a node that is alone in its component.
pub(super) fn components<I: Iterator<Item = u32>>(nodes: u32, successors: impl Fn(u32) -> I) -> Vec<u32> {
    const NEW: u32 = 0;
    const FINISHED: u32 = u32::MAX;
    let mut component = vec![ACYCLIC; nodes as usize];
    // For each node on the stack, this is the lowest number of a node on the stack that it is known to reach.
    let mut low_link = vec![NEW; nodes as usize];
    let mut stack = Vec::new();
    let mut path = Vec::new();
    let mut count = 0;
    for root in 0..nodes {
        if low_link[root as usize] != NEW {
            continue;
        }
        let mut entered = Some(root);
        loop {
            if let Some(node) = entered.take() {
                count += 1;
                low_link[node as usize] = count;
                path.push(Frame {
                    node: node as usize,
                    number: count,
                    height: stack.len(),
                    successors: successors(node),
                });
                stack.push(node as usize);
            }
            let Some(frame) = path.last_mut() else { break };
            let Frame { node, number, height, .. } = *frame;
            match frame.successors.next() {
                Some(next) if low_link[next as usize] == NEW => entered = Some(next),
                Some(next) => low_link[node] = low_link[node].min(low_link[next as usize]),
                None => {
                    path.pop();
                    let is_root_of_component = low_link[node] == number;
                    if is_root_of_component {
                        let is_alone = stack.len() == height + 1;
                        let label = if is_alone { ACYCLIC } else { number };
                        for member in stack.drain(height..) {
                            component[member] = label;
                            low_link[member] = FINISHED;
                        }
                    } else if let Some(parent) = path.last() {
                        low_link[parent.node] = low_link[parent.node].min(low_link[node]);
                    }
                }
            }
        }
    }
    component
}
