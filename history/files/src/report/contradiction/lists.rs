//! The dependencies between transactions on lists. A list to which some element is appended twice is left out.

use super::cycle::{Graph, Label, Reason};
use super::{Contradiction, shown};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap};
use seaworthy_history::models::{ListAccess, SharedAnswer};
use seaworthy_history::{OperationView, Value};

type Transaction<'a> = OperationView<'a, Vec<ListAccess>, SharedAnswer>;

/// The most appends that no read has seen, of which each read of the whole list is said to come first.
const UNSEEN_MAX: usize = 32;

#[derive(Clone, Copy)]
enum Dependency<'a> {
    /// The later one read this element of the earlier one.
    Seen { list: &'a Value, element: &'a Value },
    /// The earlier one read the list without this element of the later one.
    Missed { list: &'a Value, element: &'a Value },
    /// A third one read their elements in this order.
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
                let (first, second) = (shown(&elements[0]), shown(&elements[1]));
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
    /// In the order of their transactions.
    appends: Vec<(u32, &'a Value)>,
    /// Each with the number of appends that its transaction and those before it had made.
    reads: Vec<(u32, &'a [Value], u32)>,
    has_repeats: bool,
}

/// Each access of a transaction with what it has read.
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
            list.reads.extend(read.map(|elements| (number, elements, list.appends.len() as u32)));
            if let ListAccess::Append(_, element) = access {
                list.appends.push((number, element));
            }
        }
    }
    let (mut graph, mut unseen) = (Graph::new(transactions), Vec::new());
    let mut has_effect: Vec<bool> = transactions.iter().map(|transaction| transaction.is_required).collect();
    for (name, list) in &mut lists {
        unseen.push(list.add_seen(name, &mut graph, &mut has_effect));
    }
    for ((name, list), mut unseen) in lists.iter().zip(unseen) {
        unseen.retain(|(writer, _)| has_effect[*writer as usize]);
        unseen.sort_by_cached_key(|(writer, _)| graph.end(*writer));
        for (writer, element) in unseen.into_iter().take(UNSEEN_MAX) {
            list.reads
                .iter()
                .for_each(|read| graph.add(read.0, writer, Dependency::Missed { list: name, element }));
        }
    }
    // An append of one transaction that another one has read, or has not.
    let met = |writer: u32, reader: u32, is_seen: bool| {
        transactions[writer as usize].command.iter().find_map(|access| {
            let ListAccess::Append(list, element) = access else { return None };
            let mut reads = accesses(&transactions[reader as usize]).filter(|(read, _)| read.list() == list);
            let is_met = reads.any(|(_, read)| read.is_some_and(|read| read.contains(element) == is_seen));
            (is_met && !lists[list].has_repeats).then_some((list, element))
        })
    };
    graph.contradiction(|before, after| {
        let seen = met(before, after, true).map(|(list, element)| Dependency::Seen { list, element });
        seen.or_else(|| met(after, before, false).map(|(list, element)| Dependency::Missed { list, element }))
    })
}

impl<'a> List<'a> {
    /// Adds what the elements show that were read, and returns the other appends. Only the possible reads stay.
    fn add_seen(
        &mut self,
        list: &'a Value,
        graph: &mut Graph<Dependency<'a>>,
        has_effect: &mut [bool],
    ) -> Vec<(u32, &'a Value)> {
        let mut unseen: FxHashMap<&Value, usize> =
            self.appends.iter().map(|append| append.1).zip(0..).collect();
        self.has_repeats = unseen.len() < self.appends.len();
        if self.has_repeats {
            return Vec::new();
        }
        self.reads.sort_by_cached_key(|read| graph.end(read.0));
        // For each element of the longest read: its append, and its first reader.
        let mut seen: Vec<(usize, u32)> = Vec::new();
        let possible =
            self.reads.iter().take_while(|read| match self.follow(**read, &mut seen, &mut unseen) {
                Ok(()) => true,
                Err((other, reason)) => {
                    let involved: Vec<u32> =
                        [read.0].into_iter().chain(other.filter(|other| *other != read.0)).collect();
                    graph.add_anomaly(&involved, format!("it read {} {reason}", named(list)));
                    false
                }
            });
        self.reads.truncate(possible.count());
        let longest = self.reads.iter().map(|read| read.1).max_by_key(|read| read.len()).unwrap_or_default();
        let writer = |place: usize| self.appends[seen[place].0].0;
        (0..longest.len()).for_each(|place| has_effect[writer(place) as usize] = true);
        for (reader, elements, _) in &self.reads {
            if let Some(last) = (0..elements.len()).rfind(|place| writer(*place) != *reader) {
                graph.add(writer(last), *reader, Dependency::Seen { list, element: &elements[last] });
            }
            if let Some(element) = longest.get(elements.len()) {
                graph.add(*reader, writer(elements.len()), Dependency::Missed { list, element });
            }
        }
        for (place, elements) in longest.windows(2).enumerate() {
            graph.add(
                writer(place),
                writer(place + 1),
                Dependency::Appended { list, elements, reader: seen[place + 1].1 },
            );
        }
        self.appends.iter().copied().filter(|(_, element)| unseen.contains_key(element)).collect()
    }

    /// Moves the elements of a read to those that are seen. If it is impossible: another transaction that shows that, and why.
    fn follow(
        &self,
        (reader, elements, appended): (u32, &'a [Value], u32),
        seen: &mut Vec<(usize, u32)>,
        unseen: &mut FxHashMap<&'a Value, usize>,
    ) -> Result<(), (Option<u32>, String)> {
        for (place, element) in elements.iter().enumerate() {
            let wrong = |other, why: &str| Err((other, format!("with {}{why}", shown(element))));
            if seen.get(place).is_none_or(|(append, _)| self.appends[*append].1 != element) {
                if let Some((append, other)) = seen.get(place) {
                    return wrong(
                        Some(*other),
                        &format!(" where another read has {}", shown(self.appends[*append].1)),
                    );
                }
                match unseen.remove(element) {
                    Some(append) => seen.push((append, reader)),
                    None if elements[..place].contains(element) => {
                        return wrong(None, " twice, which is appended only once");
                    }
                    None => return wrong(None, ", which no transaction appended, or only one that failed"),
                }
                let (writer, _) = self.appends[seen[place].0];
                if let Some((_, skipped)) = self.appends[..seen[place].0]
                    .last()
                    .filter(|before| before.0 == writer && unseen.contains_key(before.1))
                {
                    return wrong(
                        Some(writer),
                        &format!(
                            ", but not after {}, which the same transaction appended first",
                            shown(skipped)
                        ),
                    );
                }
            }
            if self.appends[seen[place].0].0 == reader && appended as usize <= seen[place].0 {
                return wrong(None, " before it appended that");
            }
        }
        match self.appends[..appended as usize].last() {
            Some((writer, own)) if *writer == reader && elements.last() != Some(own) => {
                Err((None, format!("without its own {} at the end", shown(own))))
            }
            _ => Ok(()),
        }
    }
}
