//! The dependencies between transactions on registers. Reads of a value that is written twice are left out.
//!
//! No read shows the order of the writes to a register. It is inferred where the times or one other read decide it.

use super::cycle::{Graph, Label, Reason};
use super::{Contradiction, shown};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};
use seaworthy_history::models::{Access, TransactionAnswer};
use seaworthy_history::{OperationView, Value};

type Transaction<'a> = OperationView<'a, Vec<Access>, TransactionAnswer>;

/// The most writes that are compared with one value by their times.
const NEIGHBOURS_MAX: usize = 32;

#[derive(Clone, Copy)]
struct Dependency<'a> {
    register: &'a Value,
    /// The value that was read.
    value: &'a Value,
    kind: Kind,
}

#[derive(Clone, Copy)]
enum Kind {
    /// The later one read the value of the earlier one.
    Seen,
    /// The earlier one read the initial value, and the later one wrote.
    Initial,
    /// The earlier one read the value. The later one wrote, and began after the end of this one, which had the value.
    OverwrittenAfter(u32),
    /// The earlier one read the value of this one. The later one read from this one, too, and wrote.
    OverwrittenByReader(u32),
    /// Both wrote. The first of these read the value of the later one after the end of the second, which had the other value.
    Survived(u32, u32),
    /// Both wrote. This one read the value of the later one, and something else of the earlier one.
    Preferred(u32),
}

impl Reason for Dependency<'_> {
    fn text(self, before: &str, after: &str, label: &mut Label<'_>) -> String {
        let (register, value) = (shown(self.register), shown(self.value));
        let read = format!("read {value} from the register {register}");
        match self.kind {
            Kind::Seen => format!("{after} {read}, which {before} wrote"),
            Kind::Initial => format!("{before} {read}, the initial value, which {after} overwrote"),
            Kind::OverwrittenAfter(other) => {
                format!(
                    "{before} {read}, which {after} overwrote ({} had that value before {after} began)",
                    label(other)
                )
            }
            Kind::OverwrittenByReader(writer) => {
                format!(
                    "{before} {read}, which {after} overwrote ({0} wrote it, and {after} read from {0})",
                    label(writer)
                )
            }
            Kind::Survived(reader, other) if label(other) == before => {
                format!(
                    "{0} {read}, which {after} wrote, and {before} wrote there before {0} began",
                    label(reader)
                )
            }
            Kind::Survived(reader, other) => format!(
                "{0} {read}, which {after} wrote, and {1} read the value of {before} there before {0} began",
                label(reader),
                label(other)
            ),
            Kind::Preferred(reader) => {
                format!(
                    "{0} {read}, which {after} wrote, and {0} also read from {before}, which wrote there too",
                    label(reader)
                )
            }
        }
    }
}

/// The value that a transaction has left in a register.
struct Version<'a> {
    writer: u32,
    value: &'a Value,
    /// Sorted by end.
    readers: Vec<u32>,
}

#[derive(Default)]
struct Register<'a> {
    /// Sorted by the call of the writer.
    versions: Vec<Version<'a>>,
    /// The version of the transaction that wrote a value; `None` if several did.
    by_value: FxHashMap<&'a Value, Option<usize>>,
    initial_readers: Vec<u32>,
}

type Registers<'a> = IndexMap<&'a Value, Register<'a>, FxBuildHasher>;

pub(in crate::report) fn among_registers<'a>(
    initial: &'a Value,
    transactions: &[Transaction<'a>],
) -> Option<Contradiction> {
    let mut registers = Registers::default();
    for (writer, transaction) in (0..).zip(transactions) {
        for access in transaction.command {
            let Access::Write(name, value) = access else { continue };
            let Register { versions, by_value, .. } = registers.entry(name).or_default();
            versions.pop_if(|last| last.writer == writer);
            let version = (value != initial).then_some(versions.len());
            by_value
                .entry(value)
                .and_modify(|known| *known = known.filter(|_| *known == version))
                .or_insert(version);
            versions.push(Version { writer, value, readers: Vec::new() });
        }
    }
    let mut graph = Graph::new(transactions);
    // For each transaction those from which it has read.
    let mut sources = vec![Vec::new(); transactions.len()];
    for reader in graph.by_end.clone() {
        sources[reader as usize] =
            add_reads((reader, &transactions[reader as usize]), initial, &mut registers, &mut graph);
    }
    let mut has_effect: Vec<bool> = transactions.iter().map(|transaction| transaction.is_required).collect();
    sources.iter().flatten().for_each(|writer| has_effect[*writer as usize] = true);
    for (name, mut register) in registers {
        register.versions.retain(|version| has_effect[version.writer as usize]);
        register.add_by_reads(name, &sources, &mut graph);
        register.add_by_times(name, initial, &mut graph);
    }
    graph.contradiction(|_, _| None)
}

/// Notes which versions a transaction has read, and returns their writers.
fn add_reads<'a>(
    (reader, transaction): (u32, &Transaction<'a>),
    initial: &Value,
    registers: &mut Registers<'a>,
    graph: &mut Graph<Dependency<'a>>,
) -> Vec<u32> {
    let (mut answers, mut own, mut sources) =
        (transaction.answer.into_iter().flatten(), FxHashMap::default(), Vec::new());
    for access in transaction.command {
        let name = match access {
            Access::Read(name) => name,
            Access::Write(name, value) => {
                own.insert(name, value);
                continue;
            }
        };
        let Some(Some(value)) = answers.next() else { continue };
        let mut refuse = |involved: &[u32], why: &str| {
            graph.add_anomaly(
                involved,
                format!("it read {} from the register {}{why}", shown(value), shown(name)),
            );
        };
        let register = registers.entry(name).or_default();
        match (own.insert(name, value), register.by_value.get(value)) {
            (Some(known), _) if known != value => {
                refuse(&[reader], &format!(" after it had {} there", shown(known)))
            }
            (Some(_), _) | (None, Some(None)) => {}
            (None, None) if value == initial => register.initial_readers.push(reader),
            (None, None) => refuse(&[reader], ", which no transaction wrote, or only one that failed"),
            (None, Some(Some(version))) => match &mut register.versions[*version] {
                version if version.writer == reader => refuse(&[reader], " before it wrote that"),
                version if version.value != value => {
                    refuse(&[reader, version.writer], ", which its writer replaced in the same transaction")
                }
                version => {
                    version.readers.push(reader);
                    sources.push(version.writer);
                    graph.add(version.writer, reader, Dependency { register: name, value, kind: Kind::Seen });
                }
            },
        }
    }
    sources
}

impl<'a> Register<'a> {
    fn add_by_reads(&self, register: &'a Value, sources: &[Vec<u32>], graph: &mut Graph<Dependency<'a>>) {
        let versions_before = |transaction: u32| {
            let find =
                |writer: &u32| self.versions.binary_search_by_key(writer, |version| version.writer).ok();
            sources[transaction as usize].iter().filter_map(find).map(|place| &self.versions[place])
        };
        for version in &self.versions {
            for Version { writer, value, readers } in versions_before(version.writer) {
                let dependency = Dependency { register, value, kind: Kind::OverwrittenByReader(*writer) };
                readers
                    .iter()
                    .rev()
                    .take(NEIGHBOURS_MAX)
                    .for_each(|reader| graph.add(*reader, version.writer, dependency));
            }
            for reader in &version.readers {
                let dependency =
                    Dependency { register, value: version.value, kind: Kind::Preferred(*reader) };
                versions_before(*reader)
                    .for_each(|other| graph.add(other.writer, version.writer, dependency));
            }
        }
    }

    fn add_by_times(&self, register: &'a Value, initial: &'a Value, graph: &mut Graph<Dependency<'a>>) {
        // For each version the first end of a transaction that had it, and that transaction.
        let proof = |version: &Version<'_>| {
            let first = version
                .readers
                .first()
                .copied()
                .filter(|reader| graph.end(*reader) < graph.end(version.writer));
            let first = first.unwrap_or(version.writer);
            (graph.end(first), first, version.writer)
        };
        let proofs: Vec<_> = self.versions.iter().map(proof).collect();
        let mut by_time = proofs.clone();
        by_time.sort_unstable();
        add_overwrites(
            &self.initial_readers,
            &self.versions,
            Dependency { register, value: initial, kind: Kind::Initial },
            graph,
        );
        for (Version { writer, value, readers }, (time, first, _)) in self.versions.iter().zip(proofs) {
            let Some(last) = readers.iter().copied().max_by_key(|reader| graph.call(*reader)) else {
                continue;
            };
            // A read that ended before the write began is a cycle of its own.
            let time = time.max(graph.call(*writer));
            let later =
                &self.versions[self.versions.partition_point(|other| graph.call(other.writer) <= time)..];
            add_overwrites(
                readers,
                later,
                Dependency { register, value, kind: Kind::OverwrittenAfter(first) },
                graph,
            );
            let earlier = &by_time[..by_time.partition_point(|other| other.0 < graph.call(last))];
            for (_, first, other) in earlier.iter().rev().take(NEIGHBOURS_MAX) {
                if *other != last && graph.call(*other) <= time {
                    graph.add(
                        *other,
                        *writer,
                        Dependency { register, value, kind: Kind::Survived(last, *first) },
                    );
                }
            }
        }
    }
}

/// Lets readers come before the first of these versions. The others follow by their times.
fn add_overwrites<'a>(
    readers: &[u32],
    later: &[Version<'a>],
    dependency: Dependency<'a>,
    graph: &mut Graph<Dependency<'a>>,
) {
    let mut first_end = u64::MAX;
    for Version { writer, .. } in later.iter().take(NEIGHBOURS_MAX) {
        if first_end < graph.call(*writer) {
            break;
        }
        first_end = first_end.min(graph.end(*writer));
        readers.iter().for_each(|reader| graph.add(*reader, *writer, dependency));
    }
}
