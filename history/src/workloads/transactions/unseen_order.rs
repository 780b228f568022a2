//! Searches for an order of the appends that no read shows, as snapshot isolation needs one.
//!
//! Each transaction has two *events*: its snapshot, `2 * vertex`, and its commit, `2 * vertex + 1`. A miss puts a snapshot
//! before a commit, and each other dependency a commit before a snapshot. Of two transactions that append to one list, one
//! must commit before the snapshot of the other. If no read says which, both ways may have to be tried.

use super::graph::{ACYCLIC, Edge, Graph, Kind, components};
use rustc_hash::FxHashMap;
use std::collections::BTreeMap;

/// The transactions with an append to one list that no read shows, each with such an element.
pub(super) struct Unseen {
    pub(super) list: u32,
    pub(super) writers: Vec<(u32, u32)>,
}

pub(super) enum Found {
    Order,
    /// Each order has a cycle. These edges give one of them.
    NoOrder(Vec<Edge>),
    Undecided,
}

/// The events that can be on a cycle together.
struct Component<'a> {
    /// For each event of the graph those that come directly before it.
    earlier: &'a [Vec<u32>],
    labels: &'a [u32],
    /// The commits of the writers, in a likely order.
    commits: Vec<u32>,
    groups: Vec<&'a Unseen>,
}

/// The graph must have no cycle without adjacent misses. `end` says when a transaction has probably committed.
pub(super) fn search(graph: &Graph, unseen: &[Unseen], end: impl Fn(u32) -> u64, mut steps: u64) -> Found {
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
    (0..events).step_by(2).for_each(|snapshot| earlier[snapshot as usize + 1].push(snapshot));
    // One more event per group stands for all its possible edges.
    for (hub, group) in (events..).zip(&groups) {
        for (writer, _) in &group.writers {
            earlier[hub as usize].push(2 * writer + 1);
            earlier[2 * *writer as usize].push(hub);
        }
    }
    let mut labels = components(earlier.len() as u32, |event| earlier[event as usize].iter().copied());
    let mut by_label: BTreeMap<u32, Vec<&Unseen>> = BTreeMap::new();
    for (label, group) in labels[events as usize..].iter_mut().zip(groups) {
        by_label.entry(std::mem::replace(label, ACYCLIC)).or_default().push(group);
    }
    let mut found = Found::Order;
    for groups in by_label.into_values() {
        let mut commits: Vec<u32> =
            groups.iter().flat_map(|group| &group.writers).map(|writer| 2 * writer.0 + 1).collect();
        commits.sort_by_cached_key(|commit| end(commit / 2));
        match (Component { earlier: &earlier, labels: &labels, commits, groups }).search(&mut steps) {
            Found::Order => {}
            Found::Undecided => found = Found::Undecided,
            no_order @ Found::NoOrder(_) => return no_order,
        }
    }
    found
}

fn events_of(edge: &Edge) -> (u32, u32) {
    match edge.kind {
        Kind::Miss => (2 * edge.from, 2 * edge.to + 1),
        Kind::Link => (2 * edge.from + 1, 2 * edge.to + 1),
        _ => (2 * edge.from + 1, 2 * edge.to),
    }
}

impl Component<'_> {
    /// Orders two writers that overlap, one way and then the other, until none do.
    fn search(&self, steps: &mut u64) -> Found {
        // Each assumption, and whether the opposite one has failed.
        let mut assumed: Vec<(Edge, bool)> = Vec::new();
        loop {
            if let Some(ranks) = self.ranks(&assumed, steps) {
                let Some(edge) = self.groups.iter().find_map(|group| overlap(group, &ranks)) else {
                    return Found::Order;
                };
                assumed.push((edge, false));
            } else if let Some(place) = assumed.iter().rposition(|(_, is_second)| !is_second) {
                let edge @ Edge { from, to, earlier, later, .. } = assumed[place].0;
                assumed.truncate(place);
                assumed.push((Edge { from: to, to: from, earlier: later, later: earlier, ..edge }, true));
            } else {
                return Found::NoOrder(assumed.into_iter().map(|(edge, _)| edge).collect());
            }
            if *steps == 0 {
                return Found::Undecided;
            }
        }
    }

    /// The places of the events in an order in which each comes as late as it can; `None` if there is a cycle.
    fn ranks(&self, assumed: &[(Edge, bool)], steps: &mut u64) -> Option<FxHashMap<u32, usize>> {
        const OPEN: usize = usize::MAX;
        let mut added: FxHashMap<u32, Vec<u32>> = FxHashMap::default();
        for (from, to) in assumed.iter().map(|(edge, _)| events_of(edge)) {
            added.entry(to).or_default().push(from);
        }
        let earlier =
            |event: u32| self.earlier[event as usize].iter().chain(added.get(&event).into_iter().flatten());
        let label = self.labels[self.commits[0] as usize];
        let (mut ranks, mut count) = (FxHashMap::default(), 0);
        let mut way = vec![(None, [].iter().chain(Some(&self.commits).into_iter().flatten()))];
        while let Some((event, rest)) = way.last_mut() {
            *steps = steps.saturating_sub(1);
            let Some(&before) = rest.next() else {
                ranks.extend(event.map(|event| (event, count)));
                count += 1;
                way.pop();
                continue;
            };
            match ranks.get(&before) {
                Some(&OPEN) => return None,
                None if self.labels[before as usize] == label => {
                    ranks.insert(before, OPEN);
                    way.push((Some(before), earlier(before)));
                }
                _ => {}
            }
        }
        Some(ranks)
    }
}

/// An edge between two writers of which neither commits before the snapshot of the other.
fn overlap(group: &Unseen, ranks: &FxHashMap<u32, usize>) -> Option<Edge> {
    let mut writers = group.writers.clone();
    writers.sort_by_key(|(writer, _)| ranks[&(2 * writer + 1)]);
    let pair = writers.windows(2).find(|pair| ranks[&(2 * pair[1].0)] < ranks[&(2 * pair[0].0 + 1)])?;
    let ((from, earlier), (to, later)) = (pair[0], pair[1]);
    Some(Edge { from, to, kind: Kind::AssumedWrite, list: group.list, earlier, later })
}
