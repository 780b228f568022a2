//! Works out which transaction must come before which, and finds the most specific cycle among these
//! dependencies.
//!
//! A transaction has committed if it was acknowledged, or if one of its elements was read. An element that no
//! read shows is *unseen*, and comes after all elements that were read.

use super::graph::{ACYCLIC, Edge, Graph, Kind, Pattern};
use super::list::List;
use super::unseen_order::{self, Found, Unseen};
use super::{Lists, are_concurrent, cycle_text, is_strict};
use crate::workloads::anomaly::Anomaly;
use crate::workloads::promises::{Isolation, Workload};
use crate::workloads::record::Record;
use crate::workloads::rule::Rule;

/// The dependency graph under construction. The vertex of a transaction is its number in the record.
pub(super) struct Dependencies<'a> {
    record: &'a Record,
    lists: &'a Lists,
    has_committed: Vec<bool>,
    edges: Vec<Edge>,
    vertices: u32,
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
    writer: u32,
    element: u32,
}

impl<'a> Dependencies<'a> {
    pub(super) fn new(record: &'a Record, lists: &'a Lists) -> Self {
        let is_transaction = |operation| record.command(operation).workload() == Some(Workload::Transactions);
        let mut has_committed: Vec<bool> = (0..record.len())
            .map(|operation| is_transaction(operation) && record.is_acknowledged(operation))
            .collect();
        for version in lists.values().flat_map(versions) {
            has_committed[version.writer as usize] = true;
        }
        let mut all = Self {
            record,
            lists,
            has_committed,
            edges: Vec::new(),
            vertices: record.len() as u32,
            unseen: Vec::new(),
            lost_update: None,
            is_undecided: false,
        };
        for (number, list) in (0..).zip(lists.values()) {
            if list.order.iter().any(|placed| 1 < list.elements[placed.element].writers.len()) {
                all.is_undecided = true;
            } else if !list.has_diverged {
                all.add_list(number, list);
            }
        }
        if is_strict(record) {
            all.add_time();
        }
        all
    }

    /// Finds the most specific cycle that the isolation level forbids. Only the last search tries the orders
    /// of unseen appends.
    pub(super) fn anomaly(&mut self, is_last: bool) -> Option<Anomaly> {
        let record = self.record;
        let graph = Graph::new(record.len() as u32, self.vertices, std::mem::take(&mut self.edges));
        let widest = match record.promises.isolation {
            Isolation::SnapshotIsolation => Pattern::NoAdjacentMisses,
            _ if is_strict(record) => Pattern::DependenciesAndTime,
            _ => Pattern::Dependencies,
        };
        let has_cycle = graph.components(widest).iter().any(|component| *component != ACYCLIC);
        let (rule, cycle) = if has_cycle || self.lost_update.is_some() {
            self.most_specific_cycle(&graph, widest)?
        } else if is_last && widest == Pattern::NoAdjacentMisses {
            self.cycle_of_unseen_appends(&graph)?
        } else {
            return None;
        };
        Some(cycle_text::anomaly(record, self.lists, rule, cycle))
    }

    fn most_specific_cycle(&self, graph: &Graph, widest: Pattern) -> Option<(Rule, Vec<Edge>)> {
        let is_wanted = |rule| self.record.is_wanted(rule);
        let without_time = graph.components(Pattern::Dependencies);
        let search = |pattern: Pattern, rule: Rule| {
            if widest < pattern || !is_wanted(rule) {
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
        let end = |writer: u32| {
            let writer = writer as usize;
            if record.is_acknowledged(writer) { record.end(writer) } else { record.call(writer) }
        };
        match unseen_order::search(graph, &self.unseen, end, record.budget.steps) {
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

    /// Adds the dependencies that one list gives. Each end of an edge is a transaction, paired with the
    /// element that it appended.
    fn add_list(&mut self, number: u32, list: &List) {
        let versions: Vec<Version> = versions(list).collect();
        let unseen = self.unseen_writers(list);
        let edge = |kind, (from, earlier), (to, later)| Edge { from, to, kind, list: number, earlier, later };
        let writer_of = |version: &Version| (version.writer, version.element);
        for [earlier, later] in versions.array_windows() {
            self.add(edge(Kind::Write, writer_of(earlier), writer_of(later)));
        }
        // One extra vertex leads to all unseen writers, so that a read that misses them needs only one edge.
        let hub = (self.vertices, 0);
        if !unseen.is_empty() {
            self.vertices += 1;
        }
        for writer in &unseen {
            self.add(edge(Kind::Link, hub, *writer));
            if let Some(last) = versions.last() {
                self.add(edge(Kind::Write, writer_of(last), *writer));
            }
        }
        // The first transaction that has read the whole list, and then appended an element that no read shows.
        let mut extender = None;
        for &(transaction, length) in &list.reads {
            let own_append = list.appends_of(self.record, transaction).next();
            let own_append = own_append.and_then(|element| list.elements.get_index_of(element));
            let reader = (transaction as u32, own_append.unwrap_or(0) as u32);
            let (seen, missed) =
                versions.split_at(versions.partition_point(|version| version.position < length));
            if let Some(last) = seen.last() {
                self.add(edge(Kind::Read, writer_of(last), reader));
            }
            if let Some(next) = missed.first() {
                let is_own_append = next.writer == transaction as u32;
                let is_intermediate_read = seen.last().is_some_and(|last| last.writer == next.writer);
                if is_own_append || is_intermediate_read {
                    continue;
                }
                let miss = edge(Kind::Miss, reader, writer_of(next));
                self.add(miss);
                if own_append.is_some() {
                    self.add_lost_update([miss, edge(Kind::Write, writer_of(next), reader)]);
                }
            } else if own_append.is_none() {
                if !unseen.is_empty() {
                    self.add(edge(Kind::Miss, reader, hub));
                }
            } else if let Some(other) = extender {
                self.add_lost_update([edge(Kind::Miss, reader, other), edge(Kind::Miss, other, reader)]);
            } else {
                extender = Some(reader);
                for writer in &unseen {
                    self.add(edge(Kind::Miss, reader, *writer));
                }
            }
        }
        self.unseen.push(Unseen { list: number, writers: unseen });
    }

    /// Lists each committed transaction that has an unseen element, with the first such element.
    fn unseen_writers(&self, list: &List) -> Vec<(u32, u32)> {
        let unseen = (0..).zip(list.elements.values()).filter(|(_, element)| element.position.is_none());
        let mut writers: Vec<(u32, u32)> = unseen
            .flat_map(|(number, element)| element.writers.iter().map(move |writer| (*writer as u32, number)))
            .filter(|(writer, _)| self.has_committed[*writer as usize])
            .collect();
        writers.sort_unstable();
        writers.dedup_by_key(|(writer, _)| *writer);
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
        let edge = |kind, from, to| Edge { from, to, kind, list: 0, earlier: 0, later: 0 };
        let first = self.vertices;
        self.vertices += by_end.len() as u32;
        for (moment, ended) in (first..).zip(&by_end) {
            self.edges.push(edge(Kind::Time, *ended as u32, moment));
        }
        for moment in first + 1..self.vertices {
            self.edges.push(edge(Kind::Link, moment - 1, moment));
        }
        for transaction in committed {
            let ended = by_end.partition_point(|other| record.end(*other) < record.call(transaction)) as u32;
            if let Some(last) = ended.checked_sub(1) {
                self.edges.push(edge(Kind::Link, first + last, transaction as u32));
            }
        }
    }

    fn add(&mut self, edge: Edge) {
        if edge.from != edge.to {
            self.edges.push(edge);
        }
    }

    fn add_lost_update(&mut self, cycle: [Edge; 2]) {
        let overlaps =
            |[edge, _]: [Edge; 2]| are_concurrent(self.record, edge.from as usize, edge.to as usize);
        if self.lost_update.is_none_or(|known| !overlaps(known) && overlaps(cycle)) {
            self.lost_update = Some(cycle);
        }
    }
}

fn versions(list: &List) -> impl Iterator<Item = Version> {
    list.order.iter().enumerate().filter_map(|(position, placed)| {
        Some(Version {
            position,
            writer: list.written_at(position)?.0 as u32,
            element: placed.element as u32,
        })
    })
}
