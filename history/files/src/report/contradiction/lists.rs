//! Finds the dependencies between transactions on lists. A list is ignored if some element is appended to it
//! twice.

use super::cycle::{Graph, Label, Reason};
use super::{Contradiction, shown};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};
use seaworthy_history::models::{ListAccess, SharedAnswer};
use seaworthy_history::{OperationView, Value};

type Transaction<'a> = OperationView<'a, Vec<ListAccess>, SharedAnswer>;

/// Every read of a list precedes the appends that no read has seen. We add these edges for at most this many
/// appends per list.
const UNSEEN_MAX: usize = 32;

#[derive(Clone, Copy)]
enum Dependency<'a> {
    /// The later transaction read this element, which the earlier one appended.
    Seen { list: &'a Value, element: &'a Value },
    /// The earlier transaction read the list without this element, which the later one appended.
    Missed { list: &'a Value, element: &'a Value },
    /// A third transaction read their elements in this order.
    Appended { list: &'a Value, elements: &'a [Value], reader: u32 },
}

impl Reason for Dependency<'_> {
    fn text(self, before: &str, after: &str, label: &mut Label<'_>) -> String {
        match self {
            Self::Seen { list, element } => {
                format!("{after} read {} with {}, which {before} appended", named(list), shown(element))
            }
            Self::Missed { list, element } => {
                format!("{before} read {} without {}, which {after} appended", named(list), shown(element))
            }
            Self::Appended { list, elements, reader } => {
                let first = shown(&elements[0]);
                let second = shown(&elements[1]);
                format!(
                    "{} read {} with {first} of {before} before {second} of {after}",
                    label(reader),
                    named(list)
                )
            }
        }
    }
}

fn named(list: &Value) -> String {
    if *list == Value::Nil { "the list".to_owned() } else { format!("the list {}", shown(list)) }
}

#[derive(Default)]
struct List<'a> {
    /// The appends, in the order of their transactions.
    appends: Vec<Append<'a>>,
    reads: Vec<Read<'a>>,
    has_repeats: bool,
}

#[derive(Clone, Copy)]
struct Append<'a> {
    writer: u32,
    element: &'a Value,
}

#[derive(Clone, Copy)]
struct Read<'a> {
    reader: u32,
    elements: &'a [Value],
    /// The number of items in [`List::appends`] that come before this read.
    earlier_appends: u32,
}

/// One element of the longest read.
#[derive(Clone, Copy)]
struct SeenElement {
    /// The element's index in [`List::appends`].
    append: usize,
    first_reader: u32,
}

/// Why a read is impossible.
struct ImpossibleRead {
    /// Another transaction that proves it, if one is needed.
    witness: Option<u32>,
    reason: String,
}

/// Pairs each access of a transaction with the elements that it read.
fn accesses<'a>(
    transaction: &Transaction<'a>,
) -> impl Iterator<Item = (&'a ListAccess, Option<&'a [Value]>)> + use<'a> {
    let mut answers = transaction.answer.into_iter().flatten();
    transaction.command.iter().map(move |access| match access {
        ListAccess::Read(_) => (access, answers.next().and_then(Option::as_deref)),
        ListAccess::Append(..) => (access, None),
    })
}

pub(in crate::report) fn among_lists(transactions: &[Transaction<'_>]) -> Option<Contradiction> {
    let mut lists: IndexMap<&Value, List<'_>, FxBuildHasher> = IndexMap::default();
    for (number, transaction) in (0..).zip(transactions) {
        for (access, read) in accesses(transaction) {
            let list = lists.entry(access.list()).or_default();
            if let Some(elements) = read {
                list.reads.push(Read {
                    reader: number,
                    elements,
                    earlier_appends: list.appends.len() as u32,
                });
            }
            if let ListAccess::Append(_, element) = access {
                list.appends.push(Append { writer: number, element });
            }
        }
    }
    let mut graph = Graph::new(transactions);
    let mut has_effect: Vec<bool> = transactions.iter().map(|transaction| transaction.is_required).collect();
    let mut unseen_by_list = Vec::new();
    for (name, list) in &mut lists {
        unseen_by_list.push(list.add_seen(name, &mut graph, &mut has_effect));
    }
    // An append that took effect, but that no read has seen, comes after all reads of its list.
    for ((name, list), mut unseen) in lists.iter().zip(unseen_by_list) {
        unseen.retain(|append| has_effect[append.writer as usize]);
        unseen.sort_by_cached_key(|append| graph.end(append.writer));
        for Append { writer, element } in unseen.into_iter().take(UNSEEN_MAX) {
            for read in &list.reads {
                graph.add(read.reader, writer, Dependency::Missed { list: name, element });
            }
        }
    }
    // Finds an append by `writer` that `reader` has seen if `is_seen`, or else one that it has missed.
    let find_append = |writer: u32, reader: u32, is_seen: bool| {
        transactions[writer as usize].command.iter().find_map(|access| {
            let ListAccess::Append(list, element) = access else { return None };
            let mut reads = accesses(&transactions[reader as usize]).filter(|(read, _)| read.list() == list);
            let matches = reads.any(|(_, read)| read.is_some_and(|read| read.contains(element) == is_seen));
            (matches && !lists[list].has_repeats).then_some((list, element))
        })
    };
    graph.contradiction(|before, after| {
        if let Some((list, element)) = find_append(before, after, true) {
            return Some(Dependency::Seen { list, element });
        }
        let (list, element) = find_append(after, before, false)?;
        Some(Dependency::Missed { list, element })
    })
}

impl<'a> List<'a> {
    /// Adds the dependencies that follow from the elements that were read, and returns the appends that no
    /// read has seen. The first impossible read and all later ones are dropped.
    fn add_seen(
        &mut self,
        list: &'a Value,
        graph: &mut Graph<Dependency<'a>>,
        has_effect: &mut [bool],
    ) -> Vec<Append<'a>> {
        let mut unseen: FxHashMap<&Value, usize> =
            self.appends.iter().map(|append| append.element).zip(0..).collect();
        self.has_repeats = unseen.len() < self.appends.len();
        if self.has_repeats {
            return Vec::new();
        }
        self.reads.sort_by_cached_key(|read| graph.end(read.reader));
        let mut seen = Vec::new();
        let mut possible_reads = 0;
        for read in &self.reads {
            if let Err(ImpossibleRead { witness, reason }) = self.follow(*read, &mut seen, &mut unseen) {
                let mut involved = vec![read.reader];
                involved.extend(witness.filter(|witness| *witness != read.reader));
                graph.add_anomaly(&involved, format!("it read {} {reason}", named(list)));
                break;
            }
            possible_reads += 1;
        }
        self.reads.truncate(possible_reads);
        let longest = self
            .reads
            .iter()
            .map(|read| read.elements)
            .max_by_key(|elements| elements.len())
            .unwrap_or_default();
        let writer = |place: usize| self.appends[seen[place].append].writer;
        for place in 0..longest.len() {
            has_effect[writer(place) as usize] = true;
        }
        // A read comes after the last foreign append that it saw, and before the first append that it missed.
        for &Read { reader, elements, .. } in &self.reads {
            if let Some(last) = (0..elements.len()).rfind(|place| writer(*place) != reader) {
                graph.add(writer(last), reader, Dependency::Seen { list, element: &elements[last] });
            }
            if let Some(element) = longest.get(elements.len()) {
                graph.add(reader, writer(elements.len()), Dependency::Missed { list, element });
            }
        }
        for (place, elements) in longest.windows(2).enumerate() {
            let reader = seen[place + 1].first_reader;
            graph.add(writer(place), writer(place + 1), Dependency::Appended { list, elements, reader });
        }
        self.appends.iter().copied().filter(|append| unseen.contains_key(append.element)).collect()
    }

    /// Checks a read against the earlier ones, and moves its new elements from `unseen` to `seen`.
    fn follow(
        &self,
        read: Read<'a>,
        seen: &mut Vec<SeenElement>,
        unseen: &mut FxHashMap<&'a Value, usize>,
    ) -> Result<(), ImpossibleRead> {
        let Read { reader, elements, earlier_appends } = read;
        for (place, element) in elements.iter().enumerate() {
            let impossible = |witness, why: &str| {
                Err(ImpossibleRead { witness, reason: format!("with {}{why}", shown(element)) })
            };
            if let Some(known) = seen.get(place) {
                let expected = self.appends[known.append].element;
                if expected != element {
                    return impossible(
                        Some(known.first_reader),
                        &format!(" where another read has {}", shown(expected)),
                    );
                }
            } else {
                let append = match unseen.remove(element) {
                    Some(append) => append,
                    None if elements[..place].contains(element) => {
                        return impossible(None, " twice, which is appended only once");
                    }
                    None => {
                        return impossible(None, ", which no transaction appended, or only one that failed");
                    }
                };
                seen.push(SeenElement { append, first_reader: reader });
                let writer = self.appends[append].writer;
                if let Some(previous) = self.appends[..append].last()
                    && previous.writer == writer
                    && unseen.contains_key(previous.element)
                {
                    let skipped = shown(previous.element);
                    return impossible(
                        Some(writer),
                        &format!(", but not after {skipped}, which the same transaction appended first"),
                    );
                }
            }
            let append = seen[place].append;
            if self.appends[append].writer == reader && earlier_appends as usize <= append {
                return impossible(None, " before it appended that");
            }
        }
        match self.appends[..earlier_appends as usize].last() {
            Some(own) if own.writer == reader && elements.last() != Some(own.element) => {
                let reason = format!("without its own {} at the end", shown(own.element));
                Err(ImpossibleRead { witness: None, reason })
            }
            _ => Ok(()),
        }
    }
}
