//! Works out which transaction must come before which, and finds the most specific cycle among these
//! dependencies.
//!
//! A transaction has committed if it was acknowledged, or if one of its elements was read. An element that no
//! read shows is *unseen*, and comes after all elements that were read.

use super::graph::{ACYCLIC, Edge, Endpoint, Graph, Kind, Pattern};
use super::list::{List, Read};
use super::unseen_order::{self, Found, Unseen};
use super::{Lists, cycle_text, is_strict};
use crate::workloads::anomaly::Anomaly;
use crate::workloads::promises::{Isolation, Workload};
use crate::workloads::record::Record;
use crate::workloads::rule::Rule;

/// The dependency graph under construction. The vertex of a transaction is its number in the record.
pub(super) struct Dependencies<'a> {
    record: &'a Record,
    lists: &'a Lists,
    /// Indexed by operation.
    has_committed: Vec<bool>,
    edges: Vec<Edge>,
    /// One vertex for each operation, followed by the auxiliary ones.
    vertex_count: u32,
    unseen: Vec<Unseen>,
    /// The first lost update between concurrent transactions, or else the first lost update of all.
    lost_update: Option<[Edge; 2]>,
    /// Whether a list was skipped because of repeated elements, or a search ran out of budget.
    pub(super) is_undecided: bool,
}

/// An element that a read has shown.
#[derive(Clone, Copy)]
struct Version {
    position: usize,
    writer: Endpoint,
}

/// Fills the fields of an edge that don't apply to it.
const UNUSED: u32 = 0;

impl<'a> Dependencies<'a> {
    pub(super) fn new(record: &'a Record, lists: &'a Lists) -> Self {
        let is_transaction = |operation| record.command(operation).workload() == Some(Workload::Transactions);
        let mut has_committed: Vec<bool> = (0..record.len())
            .map(|operation| is_transaction(operation) && record.is_acknowledged(operation))
            .collect();
        for version in lists.values().flat_map(versions) {
            has_committed[version.writer.vertex as usize] = true;
        }
        let mut dependencies = Self {
            record,
            lists,
            has_committed,
            edges: Vec::new(),
            vertex_count: record.len() as u32,
            unseen: Vec::new(),
            lost_update: None,
            is_undecided: false,
        };
        for (number, list) in (0..).zip(lists.values()) {
            let has_ambiguous_writer =
                list.order.iter().any(|placed| 1 < list.elements[placed.element].writers.len());
            if has_ambiguous_writer {
                dependencies.is_undecided = true;
            } else if !list.has_diverged {
                dependencies.add_list(number, list);
            }
        }
        if is_strict(record) {
            dependencies.add_time();
        }
        dependencies
    }

    /// Finds the most specific cycle that the isolation level forbids. Only the last search tries the orders
    /// of unseen appends.
    pub(super) fn anomaly(&mut self, is_last: bool) -> Option<Anomaly> {
        let record = self.record;
        let graph = Graph::new(record.len() as u32, self.vertex_count, std::mem::take(&mut self.edges));
        let forbidden = match record.promises.isolation {
            Isolation::SnapshotIsolation => Pattern::NoAdjacentMisses,
            _ if is_strict(record) => Pattern::DependenciesAndTime,
            _ => Pattern::Dependencies,
        };
        let has_cycle = graph.components(forbidden).iter().any(|component| *component != ACYCLIC);
        let (rule, cycle) = if has_cycle || self.lost_update.is_some() {
            self.most_specific_cycle(&graph, forbidden)?
        } else if is_last && forbidden == Pattern::NoAdjacentMisses {
            self.cycle_of_unseen_appends(&graph)?
        } else {
            return None;
        };
        Some(cycle_text::anomaly(record, self.lists, rule, cycle))
    }

    /// Tries the patterns from the narrowest up to `forbidden`, and returns the first cycle whose rule is on.
    fn most_specific_cycle(&self, graph: &Graph, forbidden: Pattern) -> Option<(Rule, Vec<Edge>)> {
        let is_wanted = |rule| self.record.is_wanted(rule);
        let without_time = graph.components(Pattern::Dependencies);
        let search = |pattern: Pattern, rule: Rule| {
            if forbidden < pattern || !is_wanted(rule) {
                None
            } else if pattern == Pattern::DependenciesAndTime {
                graph.shortest_cycle(pattern, &graph.components(pattern), is_wanted)
            } else {
                graph.shortest_cycle(pattern, &without_time, is_wanted)
            }
        };
        let lost_update = self.lost_update.map(|cycle| (Rule::TransactionsLostUpdate, cycle.to_vec()));
        search(Pattern::Writes, Rule::TransactionsWriteCycle)
            .or_else(|| search(Pattern::WritesAndReads, Rule::TransactionsCircularFlow))
            .or(lost_update.filter(|(rule, _)| is_wanted(*rule)))
            .or_else(|| search(Pattern::OneMiss, Rule::TransactionsReadSkew))
            .or_else(|| search(Pattern::NoAdjacentMisses, Rule::TransactionsLongFork))
            .or_else(|| search(Pattern::Dependencies, Rule::TransactionsWriteSkew))
            .or_else(|| search(Pattern::DependenciesAndTime, Rule::TransactionsStale))
    }

    fn cycle_of_unseen_appends(&mut self, graph: &Graph) -> Option<(Rule, Vec<Edge>)> {
        let record = self.record;
        let likely_commit_time = |writer: u32| {
            let writer = writer as usize;
            if record.is_acknowledged(writer) { record.end(writer) } else { record.call(writer) }
        };
        match unseen_order::search(graph, &self.unseen, likely_commit_time, record.budget.steps) {
            Found::Order => None,
            Found::NoOrder(assumed) => {
                self.most_specific_cycle(&graph.with_edges(&assumed), Pattern::NoAdjacentMisses)
            }
            Found::Undecided => {
                self.is_undecided = true;
                None
            }
        }
    }

    /// Adds the dependencies that one list gives.
    fn add_list(&mut self, number: u32, list: &List) {
        let versions: Vec<Version> = versions(list).collect();
        let unseen = self.unseen_writers(list);
        let edge = |kind, from, to| Edge::between(from, to, kind, number);
        for [earlier, later] in versions.array_windows() {
            self.add(edge(Kind::Write, earlier.writer, later.writer));
        }
        // One extra vertex leads to all unseen writers, so that a read that misses them needs only one edge.
        let hub = Endpoint { vertex: self.vertex_count, element: UNUSED };
        if !unseen.is_empty() {
            self.vertex_count += 1;
        }
        for writer in &unseen {
            self.add(edge(Kind::Link, hub, *writer));
            if let Some(last) = versions.last() {
                self.add(edge(Kind::Write, last.writer, *writer));
            }
        }
        // The first transaction that has read the whole list, and then appended an element that no read shows.
        let mut extender = None;
        for &Read { transaction, length } in &list.reads {
            let own_append = list.appends_of(self.record, transaction).next();
            let own_append = own_append.and_then(|element| list.elements.get_index_of(element));
            let element = own_append.map_or(UNUSED, |element| element as u32);
            let reader = Endpoint { vertex: transaction as u32, element };
            let (seen, missed) =
                versions.split_at(versions.partition_point(|version| version.position < length));
            if let Some(last) = seen.last() {
                self.add(edge(Kind::Read, last.writer, reader));
            }
            if let Some(next) = missed.first() {
                let is_own_append = next.writer.vertex == reader.vertex;
                let is_intermediate_read =
                    seen.last().is_some_and(|last| last.writer.vertex == next.writer.vertex);
                if is_own_append || is_intermediate_read {
                    continue;
                }
                let miss = edge(Kind::Miss, reader, next.writer);
                self.add(miss);
                if own_append.is_some() {
                    self.add_lost_update([miss, edge(Kind::Write, next.writer, reader)]);
                }
            } else if own_append.is_none() {
                // The read saw all versions, so it misses only the unseen writers.
                if !unseen.is_empty() {
                    self.add(edge(Kind::Miss, reader, hub));
                }
            } else if let Some(other) = extender {
                // Both appended to the same full list, so each missed the other.
                self.add_lost_update([edge(Kind::Miss, reader, other), edge(Kind::Miss, other, reader)]);
            } else {
                // Bypass the hub, which would lead back to this reader, since it is an unseen writer itself.
                extender = Some(reader);
                for writer in &unseen {
                    self.add(edge(Kind::Miss, reader, *writer));
                }
            }
        }
        self.unseen.push(Unseen { list: number, writers: unseen });
    }

    /// Lists each committed transaction that has an unseen element, with the first such element.
    fn unseen_writers(&self, list: &List) -> Vec<Endpoint> {
        let mut writers = Vec::new();
        let unseen = (0..).zip(list.elements.values()).filter(|(_, element)| element.position.is_none());
        for (number, element) in unseen {
            for &writer in &element.writers {
                if self.has_committed[writer] {
                    writers.push(Endpoint { vertex: writer as u32, element: number });
                }
            }
        }
        writers.sort_unstable();
        writers.dedup_by_key(|writer| writer.vertex);
        writers
    }

    /// Adds the real-time order. Each acknowledgement gets a vertex, which leads to the next
    /// acknowledgement's vertex and to the transactions that begin in between.
    fn add_time(&mut self) {
        let record = self.record;
        let committed: Vec<usize> =
            (0..record.len()).filter(|operation| self.has_committed[*operation]).collect();
        let mut by_end: Vec<usize> =
            committed.iter().copied().filter(|other| record.is_acknowledged(*other)).collect();
        by_end.sort_by_cached_key(|transaction| record.end(*transaction));
        let edge = |kind, from, to| Edge { from, to, kind, list: UNUSED, earlier: UNUSED, later: UNUSED };
        let first_moment = self.vertex_count;
        self.vertex_count += by_end.len() as u32;
        for (moment, ended) in (first_moment..).zip(&by_end) {
            self.edges.push(edge(Kind::Time, *ended as u32, moment));
        }
        for moment in first_moment + 1..self.vertex_count {
            self.edges.push(edge(Kind::Link, moment - 1, moment));
        }
        for transaction in committed {
            let ended = by_end.partition_point(|other| record.end(*other) < record.call(transaction)) as u32;
            if let Some(last) = ended.checked_sub(1) {
                self.edges.push(edge(Kind::Link, first_moment + last, transaction as u32));
            }
        }
    }

    /// Skips an edge from a transaction to itself.
    fn add(&mut self, edge: Edge) {
        if edge.from != edge.to {
            self.edges.push(edge);
        }
    }

    fn add_lost_update(&mut self, cycle: [Edge; 2]) {
        let is_concurrent =
            |[edge, _]: [Edge; 2]| self.record.are_concurrent(edge.from as usize, edge.to as usize);
        if self.lost_update.is_none_or(|known| !is_concurrent(known) && is_concurrent(cycle)) {
            self.lost_update = Some(cycle);
        }
    }
}

/// The elements that reads have shown, in order, except for those without a single known writer.
fn versions(list: &List) -> impl Iterator<Item = Version> {
    list.order.iter().enumerate().filter_map(|(position, placed)| {
        let (writer, _) = list.written_at(position)?;
        Some(Version { position, writer: Endpoint { vertex: writer as u32, element: placed.element as u32 } })
    })
}
