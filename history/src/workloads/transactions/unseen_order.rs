//! Searches for an order of the appends that no read shows, because snapshot isolation requires such an
//! order.
//!
//! Each transaction has two *events*: its snapshot and its commit. A miss puts a snapshot before a commit,
//! and every other dependency puts a commit before a snapshot. If two transactions append to one list, one of
//! them must commit before the other's snapshot. If no read says which, we may have to try both.

use super::graph::{ACYCLIC, Edge, Endpoint, Graph, Kind, components};
use rustc_hash::FxHashMap;
use std::collections::BTreeMap;

/// The transactions whose appends to one list no read shows, each with one such element.
pub(super) struct Unseen {
    pub(super) list: u32,
    pub(super) writers: Vec<Endpoint>,
}

pub(super) enum Found {
    Order,
    /// Every order leads to a cycle. Adding these edges produces one of those cycles.
    NoOrder(Vec<Edge>),
    Undecided,
}

/// The events that can be on a cycle together.
struct Component<'a> {
    /// For each event of the graph, the events that come directly before it.
    earlier: &'a [Vec<u32>],
    /// The component of each event.
    labels: &'a [u32],
    /// The commits of the writers, in a likely order.
    commits: Vec<u32>,
    groups: Vec<&'a Unseen>,
}

/// A guess about which of two writers commits first.
struct Assumption {
    edge: Edge,
    /// Whether the opposite guess has already failed.
    is_second_try: bool,
}

fn snapshot_of(vertex: u32) -> u32 {
    2 * vertex
}

fn commit_of(vertex: u32) -> u32 {
    2 * vertex + 1
}

fn vertex_of(event: u32) -> u32 {
    event / 2
}

/// The graph must have no cycle without adjacent misses. The search gives up after `steps`.
pub(super) fn search(
    graph: &Graph,
    unseen: &[Unseen],
    likely_commit_time: impl Fn(u32) -> u64,
    mut steps: u64,
) -> Found {
    let groups: Vec<&Unseen> = unseen.iter().filter(|group| 1 < group.writers.len()).collect();
    if groups.is_empty() {
        return Found::Order;
    }
    let events = 2 * graph.vertices();
    let mut earlier = vec![Vec::new(); events as usize + groups.len()];
    for edge in &graph.edges {
        let (from, to) = events_of(edge);
        earlier[to as usize].push(from);
    }
    // A snapshot comes last among the events before its commit, so that it is taken as late as possible.
    for vertex in 0..graph.vertices() {
        earlier[commit_of(vertex) as usize].push(snapshot_of(vertex));
    }
    // One extra event per group stands for all the edges that could be assumed within it.
    for (hub, group) in (events..).zip(&groups) {
        for writer in &group.writers {
            earlier[hub as usize].push(commit_of(writer.vertex));
            earlier[snapshot_of(writer.vertex) as usize].push(hub);
        }
    }
    let mut labels = components(earlier.len() as u32, |event| earlier[event as usize].iter().copied());
    // Groups in different components can be ordered independently. The search itself must not pass through
    // the extra events.
    let mut by_label: BTreeMap<u32, Vec<&Unseen>> = BTreeMap::new();
    for (label, group) in labels[events as usize..].iter_mut().zip(groups) {
        by_label.entry(*label).or_default().push(group);
        *label = ACYCLIC;
    }
    let mut found = Found::Order;
    for groups in by_label.into_values() {
        let mut commits: Vec<u32> =
            groups.iter().flat_map(|group| &group.writers).map(|writer| commit_of(writer.vertex)).collect();
        commits.sort_by_cached_key(|commit| likely_commit_time(vertex_of(*commit)));
        let component = Component { earlier: &earlier, labels: &labels, commits, groups };
        match component.search(&mut steps) {
            Found::Order => {}
            Found::Undecided => found = Found::Undecided,
            no_order @ Found::NoOrder(_) => return no_order,
        }
    }
    found
}

/// The two events that an edge orders, the earlier one first.
fn events_of(edge: &Edge) -> (u32, u32) {
    match edge.kind {
        Kind::Miss => (snapshot_of(edge.from), commit_of(edge.to)),
        Kind::Link => (commit_of(edge.from), commit_of(edge.to)),
        _ => (commit_of(edge.from), snapshot_of(edge.to)),
    }
}

impl Component<'_> {
    /// Picks two writers that overlap and assumes an order for them, until none overlap. On a cycle, it
    /// backtracks and tries the opposite order.
    fn search(&self, steps: &mut u64) -> Found {
        let mut assumed: Vec<Assumption> = Vec::new();
        loop {
            if let Some(ranks) = self.ranks(&assumed, steps) {
                let Some(edge) = self.groups.iter().find_map(|group| order_for_overlap(group, &ranks)) else {
                    return Found::Order;
                };
                assumed.push(Assumption { edge, is_second_try: false });
            } else if let Some(place) = assumed.iter().rposition(|assumption| !assumption.is_second_try) {
                let opposite = assumed[place].edge.reversed();
                assumed.truncate(place);
                assumed.push(Assumption { edge: opposite, is_second_try: true });
            } else {
                return Found::NoOrder(assumed.into_iter().map(|assumption| assumption.edge).collect());
            }
            if *steps == 0 {
                return Found::Undecided;
            }
        }
    }

    /// Sorts the events topologically, with each as late as possible, and returns their ranks. Returns `None`
    /// if there is a cycle.
    fn ranks(&self, assumed: &[Assumption], steps: &mut u64) -> Option<FxHashMap<u32, usize>> {
        /// The rank of an event while it is on the path of the depth-first search.
        const OPEN: usize = usize::MAX;
        let mut assumed_earlier: FxHashMap<u32, Vec<u32>> = FxHashMap::default();
        for (from, to) in assumed.iter().map(|assumption| events_of(&assumption.edge)) {
            assumed_earlier.entry(to).or_default().push(from);
        }
        let earlier = |event: u32| {
            self.earlier[event as usize].iter().chain(assumed_earlier.get(&event).into_iter().flatten())
        };
        let label = self.labels[self.commits[0] as usize];
        let mut ranks = FxHashMap::default();
        let mut next_rank = 0;
        // The path begins at an imaginary event that comes after all commits. Its iterator has the same type
        // as `earlier`'s.
        let all_commits = [].iter().chain(Some(&self.commits).into_iter().flatten());
        let mut path = vec![(None, all_commits)];
        while let Some((event, rest)) = path.last_mut() {
            *steps = steps.saturating_sub(1);
            let Some(&before) = rest.next() else {
                if let Some(event) = *event {
                    ranks.insert(event, next_rank);
                }
                next_rank += 1;
                path.pop();
                continue;
            };
            match ranks.get(&before) {
                Some(&OPEN) => return None,
                None if self.labels[before as usize] == label => {
                    ranks.insert(before, OPEN);
                    path.push((Some(before), earlier(before)));
                }
                _ => {}
            }
        }
        Some(ranks)
    }
}

/// Finds two writers where neither commits before the other's snapshot, and returns an edge that would order
/// them.
fn order_for_overlap(group: &Unseen, ranks: &FxHashMap<u32, usize>) -> Option<Edge> {
    let mut writers = group.writers.clone();
    writers.sort_by_key(|writer| ranks[&commit_of(writer.vertex)]);
    for &[first, second] in writers.array_windows() {
        if ranks[&snapshot_of(second.vertex)] < ranks[&commit_of(first.vertex)] {
            return Some(Edge::between(first, second, Kind::AssumedWrite, group.list));
        }
    }
    None
}
