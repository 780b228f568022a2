//! Decides transactions on lists without a search, if no element that is read is appended to its list twice (compare
//! Kingsbury & Alvaro 2020, "Elle: inferring isolation anomalies from experimental observations").
//!
//! The longest read of a list gives the order of the appends that it has seen, and all other appends come after them. Each
//! read lies between two of these appends. Every order of the transactions must follow these dependencies and the times,
//! and all orders that do give the same answers. So it suffices to try one of them.

use crate::models::{ListAccess, Lists};
use crate::{Decision, Model, OperationView, Value};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::Deref;

type Transaction<'a, A> = OperationView<'a, Vec<ListAccess>, A>;

/// Gives access to the reads in a transaction's answer, however its lists are stored.
pub(super) trait Reads {
    fn reads(&self) -> impl ExactSizeIterator<Item = Option<&[Value]>>;
}

impl<A: Deref<Target = [Option<E>]>, E: Deref<Target = [Value]> + 'static> Reads for A {
    fn reads(&self) -> impl ExactSizeIterator<Item = Option<&[Value]>> {
        self.iter().map(Option::as_deref)
    }
}

/// See [`Model::fits`].
pub(super) fn fits(seen: &impl Reads, given: &impl Reads) -> bool {
    seen.reads().len() == given.reads().len()
        && seen.reads().zip(given.reads()).all(|(seen, given)| seen.is_none() || seen == given)
}

/// The transaction that appends each element to each list.
type Writers<'a> = FxHashMap<(&'a Value, &'a Value), u32>;

/// The maximum number of dependencies, which bounds the memory.
const DEPENDENCIES_MAX: usize = 1 << 25;

/// What the transactions that took effect did with one list.
#[derive(Default)]
struct List<'a> {
    /// The longest contents that any read returned.
    longest: &'a [Value],
    /// Each reading transaction, with the length that the list had before that transaction.
    reads: Vec<(u32, usize)>,
    /// Each appending transaction, with its element.
    appends: Vec<(u32, &'a Value)>,
}

/// Returns `None` if an element that is read is appended twice, or if there are too many dependencies.
pub(super) fn decide(transactions: &[Transaction<'_, impl Reads>]) -> Option<Decision> {
    let mut writers = Writers::default();
    let mut repeated = FxHashSet::default();
    for (number, transaction) in (0..).zip(transactions) {
        for access in transaction.command {
            if let ListAccess::Append(list, element) = access
                && writers.insert((list, element), number).is_some()
            {
                repeated.insert((list, element));
            }
        }
    }
    if !repeated.is_empty()
        && transactions.iter().flat_map(read_elements).any(|read| repeated.contains(&read))
    {
        return None;
    }
    let Some(Effective { has_effect, lists }) = effective_transactions(transactions, &writers) else {
        return Some(Decision::NoOrder);
    };
    let successors = successors(transactions.len(), &lists, &writers)?;
    // Free these early, since a long history needs the memory.
    drop((lists, writers));
    match topological_order(transactions, &has_effect, &successors) {
        Some(order) if explains_all_answers(transactions, &order) => Some(Decision::Order(order)),
        _ => Some(Decision::NoOrder),
    }
}

fn explains_all_answers(transactions: &[Transaction<'_, impl Reads>], order: &[u32]) -> bool {
    let mut state = Lists.initial();
    order.iter().map(|number| &transactions[*number as usize]).all(|transaction| {
        let given = Lists.apply(&mut state, transaction.command);
        transaction.answer.is_none_or(|seen| fits(seen, &given))
    })
}

/// The elements that a transaction read, as pairs of a list's name and an element.
fn read_elements<'a, A: Reads>(
    transaction: &Transaction<'a, A>,
) -> impl Iterator<Item = (&'a Value, &'a Value)> + use<'a, A> {
    let names = transaction.command.iter().filter_map(|access| match access {
        ListAccess::Read(name) => Some(name),
        ListAccess::Append(..) => None,
    });
    let reads = names.zip(transaction.answer.into_iter().flat_map(Reads::reads));
    reads.flat_map(|(name, elements)| elements.into_iter().flatten().map(move |element| (name, element)))
}

type ByName<'a> = IndexMap<&'a Value, List<'a>, FxBuildHasher>;

/// The transactions that take effect, and what they did with each list.
struct Effective<'a> {
    /// Indexed by transaction.
    has_effect: Vec<bool>,
    lists: ByName<'a>,
}

/// Finds the transactions that must take effect: the required ones, and those whose appends were read by one
/// that must. No order needs the others. Returns `None` if some read is impossible in every order.
fn effective_transactions<'a>(
    transactions: &[Transaction<'a, impl Reads>],
    writers: &Writers<'a>,
) -> Option<Effective<'a>> {
    let mut has_effect: Vec<bool> = transactions.iter().map(|transaction| transaction.is_required).collect();
    let mut unvisited: Vec<u32> =
        (0..transactions.len() as u32).filter(|number| has_effect[*number as usize]).collect();
    let mut lists = ByName::default();
    while let Some(number) = unvisited.pop() {
        let Transaction { command, answer, .. } = transactions[number as usize];
        let mut answers = answer.into_iter().flat_map(Reads::reads);
        for access in command {
            let name = match access {
                ListAccess::Read(name) => name,
                ListAccess::Append(name, element) => {
                    lists.entry(name).or_default().appends.push((number, element));
                    continue;
                }
            };
            // Skip a read whose answer wasn't recorded.
            let Some(Some(elements)) = answers.next() else { continue };
            let list = lists.entry(name).or_default();
            let own_appends = list.appends.iter().rev().take_while(|(writer, _)| *writer == number).count();
            list.reads.push((number, elements.len().checked_sub(own_appends)?));
            for element in elements.iter().skip(list.longest.len()) {
                let writer = *writers.get(&(name, element))?;
                if !has_effect[writer as usize] {
                    has_effect[writer as usize] = true;
                    unvisited.push(writer);
                }
            }
            let agrees_with_longest =
                elements.iter().zip(list.longest).all(|(element, other)| element == other);
            if !agrees_with_longest {
                return None;
            }
            if list.longest.len() < elements.len() {
                list.longest = elements;
            }
        }
    }
    Some(Effective { has_effect, lists })
}

/// For each transaction, lists the transactions that must come after it. Returns `None` if there are too
/// many.
fn successors(count: usize, lists: &ByName<'_>, writers: &Writers<'_>) -> Option<Vec<Vec<u32>>> {
    let mut successors = vec![Vec::new(); count];
    let mut dependencies = 0;
    for (name, list) in lists {
        let seen: Vec<u32> = list.longest.iter().map(|element| writers[&(*name, element)]).collect();
        let elements: FxHashSet<&Value> = list.longest.iter().collect();
        let unseen = list.appends.iter().filter(|(_, element)| !elements.contains(element));
        let unseen: Vec<u32> = unseen.map(|(writer, _)| *writer).collect();
        // The writers that can be next once the list has this length.
        let next_writers = |length: usize| seen.get(length..=length).unwrap_or(&unseen);
        // This returns `None` once there are too many dependencies.
        let mut add = |before: u32, after: &[u32]| {
            successors[before as usize].extend(after.iter().filter(|after| **after != before));
            dependencies += after.len();
            (dependencies <= DEPENDENCIES_MAX).then_some(())
        };
        for (place, writer) in seen.iter().enumerate() {
            add(*writer, next_writers(place + 1))?;
        }
        for (reader, length) in &list.reads {
            add(*reader, next_writers(*length))?;
            if let Some(last) = length.checked_sub(1) {
                add(seen[last], &[*reader])?;
            }
        }
    }
    Some(successors)
}

/// Orders the transactions that take effect by their dependencies and by real time. Returns `None` if these
/// form a cycle.
fn topological_order(
    transactions: &[Transaction<'_, impl Reads>],
    has_effect: &[bool],
    successors: &[Vec<u32>],
) -> Option<Vec<u32>> {
    let mut waits_for = vec![0_u32; transactions.len()];
    for after in successors.iter().flatten() {
        waits_for[*after as usize] += 1;
    }
    let mut by_end: Vec<usize> = (0..transactions.len()).filter(|number| has_effect[*number]).collect();
    by_end.sort_unstable_by_key(|number| transactions[*number].end);
    // Transactions are numbered by call, so the heap yields the ready one that was called first.
    let mut ready: BinaryHeap<_> =
        by_end.iter().filter(|number| waits_for[**number] == 0).map(|number| Reverse(*number)).collect();
    let mut order = Vec::new();
    let mut is_done = vec![false; transactions.len()];
    for first_to_end in by_end {
        while !is_done[first_to_end] {
            let Reverse(next) = ready.pop()?;
            // A transaction cannot come before one that ended before its call.
            if transactions[first_to_end].end < transactions[next].call {
                return None;
            }
            is_done[next] = true;
            order.push(next as u32);
            for after in successors[next].iter().map(|after| *after as usize) {
                waits_for[after] -= 1;
                if waits_for[after] == 0 {
                    ready.push(Reverse(after));
                }
            }
        }
    }
    Some(order)
}
