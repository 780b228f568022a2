//! Finds the dependencies between transactions on registers. Reads of a value that is written twice are
//! ignored.
//!
//! No read shows the order of the writes to a register, so we infer it wherever the times or another read
//! determine it.

use super::cycle::{Graph, Label, Reason};
use super::{Contradiction, shown};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};
use seaworthy_history::models::{Access, TransactionAnswer};
use seaworthy_history::{OperationView, Value};

type Transaction<'a> = OperationView<'a, Vec<Access>, TransactionAnswer>;

/// The maximum number of neighbouring writes or readers to compare with one value.
const NEIGHBOURS_MAX: usize = 32;

#[derive(Clone, Copy)]
struct Dependency<'a> {
    register: &'a Value,
    /// The value that was read.
    value: &'a Value,
    kind: Kind,
}

/// Why the earlier of two transactions must come before the later one.
#[derive(Clone, Copy)]
enum Kind {
    /// The later transaction read the value that the earlier one wrote.
    Seen,
    /// The earlier transaction read the initial value, and the later one wrote the register.
    Initial,
    /// The earlier transaction read the value. The later one wrote the register, and began after the end of
    /// the given transaction, which had read or written that value.
    OverwrittenAfter(u32),
    /// The earlier transaction read the value that the given transaction wrote. The later one also read from
    /// the given transaction, and wrote the register.
    OverwrittenByReader(u32),
    /// Both transactions wrote the register. `reader` saw the later one's value after the end of `witness`,
    /// which had read or written the earlier one's value.
    Survived { reader: u32, witness: u32 },
    /// Both transactions wrote the register. The given transaction saw the later one's value, and also read
    /// from the earlier one.
    Preferred(u32),
}

impl Reason for Dependency<'_> {
    fn text(self, before: &str, after: &str, label: &mut Label<'_>) -> String {
        let register = shown(self.register);
        let value = shown(self.value);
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
            Kind::Survived { reader, witness } if label(witness) == before => {
                format!(
                    "{0} {read}, which {after} wrote, and {before} wrote there before {0} began",
                    label(reader)
                )
            }
            Kind::Survived { reader, witness } => format!(
                "{0} {read}, which {after} wrote, and {1} read the value of {before} there before {0} began",
                label(reader),
                label(witness)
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
    /// The transactions that read this version, sorted by end.
    readers: Vec<u32>,
}

/// Shows that the version of `writer` existed by `time`. That is the end of `witness`, the first transaction to end
/// that read or wrote it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Proof {
    time: u64,
    witness: u32,
    writer: u32,
}

#[derive(Default)]
struct Register<'a> {
    /// The versions, sorted by the call of their writer.
    versions: Vec<Version<'a>>,
    /// The version of the transaction that wrote each value, or `None` if the value has several possible
    /// sources.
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
            // Only a transaction's last write to a register leaves a version.
            versions.pop_if(|last| last.writer == writer);
            let version = (value != initial).then_some(versions.len());
            let known = by_value.entry(value).or_insert(version);
            if *known != version {
                *known = None;
            }
            versions.push(Version { writer, value, readers: Vec::new() });
        }
    }
    let mut graph = Graph::new(transactions);
    // For each transaction, this lists the transactions that it read from.
    let mut sources = vec![Vec::new(); transactions.len()];
    for reader in graph.by_end.clone() {
        sources[reader as usize] =
            add_reads(reader, &transactions[reader as usize], initial, &mut registers, &mut graph);
    }
    let mut has_effect: Vec<bool> = transactions.iter().map(|transaction| transaction.is_required).collect();
    for writer in sources.iter().flatten() {
        has_effect[*writer as usize] = true;
    }
    for (name, mut register) in registers {
        register.versions.retain(|version| has_effect[version.writer as usize]);
        register.add_by_reads(name, &sources, &mut graph);
        register.add_by_times(name, initial, &mut graph);
    }
    graph.contradiction(|_, _| None)
}

/// Notes which versions a transaction has read, and returns their writers.
fn add_reads<'a>(
    reader: u32,
    transaction: &Transaction<'a>,
    initial: &Value,
    registers: &mut Registers<'a>,
    graph: &mut Graph<Dependency<'a>>,
) -> Vec<u32> {
    let mut answers = transaction.answer.into_iter().flatten();
    // The value that the transaction last read from or wrote to each register.
    let mut last_values = FxHashMap::default();
    let mut sources = Vec::new();
    for access in transaction.command {
        let name = match access {
            Access::Read(name) => name,
            Access::Write(name, value) => {
                last_values.insert(name, value);
                continue;
            }
        };
        let Some(Some(value)) = answers.next() else { continue };
        let mut report = |involved: &[u32], why: &str| {
            graph.add_anomaly(
                involved,
                format!("it read {} from the register {}{why}", shown(value), shown(name)),
            );
        };
        let register = registers.entry(name).or_default();
        let previous = last_values.insert(name, value);
        let source = register.by_value.get(value);
        match (previous, source) {
            (Some(known), _) if known != value => {
                report(&[reader], &format!(" after it had {} there", shown(known)))
            }
            // The read only repeats what the transaction knew, or the value has several possible sources.
            (Some(_), _) | (None, Some(None)) => {}
            (None, None) if value == initial => register.initial_readers.push(reader),
            (None, None) => report(&[reader], ", which no transaction wrote, or only one that failed"),
            (None, Some(Some(version))) => match &mut register.versions[*version] {
                version if version.writer == reader => report(&[reader], " before it wrote that"),
                version if version.value != value => {
                    report(&[reader, version.writer], ", which its writer replaced in the same transaction")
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
    /// Adds the order of versions that follows from which transaction read from which.
    fn add_by_reads(&self, register: &'a Value, sources: &[Vec<u32>], graph: &mut Graph<Dependency<'a>>) {
        let versions_of_sources = |transaction: u32| {
            let find =
                |writer: &u32| self.versions.binary_search_by_key(writer, |version| version.writer).ok();
            sources[transaction as usize].iter().filter_map(find).map(|place| &self.versions[place])
        };
        for version in &self.versions {
            for Version { writer, value, readers } in versions_of_sources(version.writer) {
                let dependency = Dependency { register, value, kind: Kind::OverwrittenByReader(*writer) };
                for reader in readers.iter().rev().take(NEIGHBOURS_MAX) {
                    graph.add(*reader, version.writer, dependency);
                }
            }
            for reader in &version.readers {
                let dependency =
                    Dependency { register, value: version.value, kind: Kind::Preferred(*reader) };
                for other in versions_of_sources(*reader) {
                    graph.add(other.writer, version.writer, dependency);
                }
            }
        }
    }

    /// Adds the order of versions that follows from real time.
    fn add_by_times(&self, register: &'a Value, initial: &'a Value, graph: &mut Graph<Dependency<'a>>) {
        let proof_of = |version: &Version<'_>| {
            let witness = match version.readers.first() {
                Some(&reader) if graph.end(reader) < graph.end(version.writer) => reader,
                _ => version.writer,
            };
            Proof { time: graph.end(witness), witness, writer: version.writer }
        };
        let proofs: Vec<_> = self.versions.iter().map(proof_of).collect();
        let mut by_time = proofs.clone();
        by_time.sort_unstable();
        add_overwrites(
            &self.initial_readers,
            &self.versions,
            Dependency { register, value: initial, kind: Kind::Initial },
            graph,
        );
        for (Version { writer, value, readers }, proof) in self.versions.iter().zip(proofs) {
            let Some(last_reader) = readers.iter().copied().max_by_key(|reader| graph.call(*reader)) else {
                continue;
            };
            // Don't go back before the write began: a read that ended by then is a cycle of its own.
            let existed_by = proof.time.max(graph.call(*writer));

            // The writes that began after this version existed have overwritten it.
            let first_later = self.versions.partition_point(|other| graph.call(other.writer) <= existed_by);
            let kind = Kind::OverwrittenAfter(proof.witness);
            add_overwrites(
                readers,
                &self.versions[first_later..],
                Dependency { register, value, kind },
                graph,
            );

            // The other versions that existed before the last read began must be older than this one.
            let earlier = &by_time[..by_time.partition_point(|other| other.time < graph.call(last_reader))];
            for other in earlier.iter().rev().take(NEIGHBOURS_MAX) {
                if other.writer != last_reader && graph.call(other.writer) <= existed_by {
                    let kind = Kind::Survived { reader: last_reader, witness: other.witness };
                    graph.add(other.writer, *writer, Dependency { register, value, kind });
                }
            }
        }
    }
}

/// Puts the readers before the earliest of the `later` versions. Real time already puts them before the
/// remaining ones.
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
        for reader in readers {
            graph.add(*reader, *writer, dependency);
        }
    }
}
