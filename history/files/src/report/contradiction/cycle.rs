//! Finds a short cycle of transactions in which each must come before the next (Adya 1999).

use super::Contradiction;
use rustc_hash::FxHashMap;
use seaworthy_history::{CycleStep, OperationView};
use std::collections::VecDeque;

/// We look for a shorter cycle through at most this many transactions of the first cycle.
const STARTS_MAX: usize = 32;

/// Returns the label of a transaction, such as `T1`, and adds the transaction to the explanation.
pub(super) type Label<'a> = dyn FnMut(u32) -> String + 'a;

/// Why one transaction must come before another one.
pub(super) trait Reason: Copy {
    /// Gives the reason as a clause about the transactions with these labels.
    fn text(self, before: &str, after: &str, label: &mut Label<'_>) -> String;
}

/// A transaction of a cycle.
struct Member<R> {
    transaction: u32,
    /// Why it comes before the next one. `None` means that it ended before the next began.
    edge: Option<R>,
}

#[derive(Clone, Copy)]
struct Times {
    call: u64,
    end: u64,
}

/// The dependencies between transactions. Real-time dependencies are not stored, because the times imply
/// them.
pub(super) struct Graph<R> {
    times: Vec<Times>,
    /// The transactions that certainly took effect, sorted by end.
    pub(super) by_end: Vec<u32>,
    /// For each transaction, the transactions that must come before it. All of these took effect.
    earlier: Vec<Vec<(u32, R)>>,
    /// Whether a transaction is known to be in no cycle.
    is_ordered: Vec<bool>,
    /// The first answer that is impossible for a reason other than a cycle.
    anomaly: Option<Contradiction>,
}

impl<R: Reason> Graph<R> {
    pub(super) fn new<C, A>(transactions: &[OperationView<'_, C, A>]) -> Self {
        let count = transactions.len();
        let mut by_end: Vec<u32> =
            (0..count as u32).filter(|number| transactions[*number as usize].is_required).collect();
        by_end.sort_by_cached_key(|number| transactions[*number as usize].end);
        let times = transactions
            .iter()
            .map(|transaction| Times { call: transaction.call, end: transaction.end })
            .collect();
        Self {
            times,
            by_end,
            earlier: vec![Vec::new(); count],
            is_ordered: vec![false; count],
            anomaly: None,
        }
    }

    pub(super) fn call(&self, transaction: u32) -> u64 {
        self.times[transaction as usize].call
    }

    pub(super) fn end(&self, transaction: u32) -> u64 {
        self.times[transaction as usize].end
    }

    /// Adds a dependency, unless the times already imply it.
    pub(super) fn add(&mut self, before: u32, after: u32, reason: R) {
        if before != after && self.call(after) <= self.end(before) {
            self.earlier[after as usize].push((before, reason));
        }
    }

    /// Notes an impossible answer of the first of these transactions, if it is the earliest so far.
    pub(super) fn add_anomaly(&mut self, transactions: &[u32], reason: String) {
        if self.anomaly.as_ref().is_none_or(|known| self.end(transactions[0]) < self.end(known.operations[0]))
        {
            self.anomaly = Some(Contradiction::new(transactions, reason));
        }
    }

    /// Searches backwards from each transaction in the order of their ends, so that the cycle is an early one.
    fn first_cycle(&mut self) -> Option<Vec<u32>> {
        let mut is_visited = self.is_ordered.clone();
        // The path of a depth-first search. Each transaction is paired with the number of its edges that were
        // tried.
        let mut path: Vec<(u32, usize)> = Vec::new();
        for &root in &self.by_end {
            if is_visited[root as usize] {
                continue;
            }
            is_visited[root as usize] = true;
            path.push((root, 0));
            while let Some((current, tried)) = path.last_mut() {
                // All transactions that ended before the root are ordered, so only the root can close a cycle
                // through real time.
                let before = if self.end(root) < self.call(*current) {
                    Some(root)
                } else {
                    self.earlier[*current as usize].get(*tried).map(|(before, _)| *before)
                };
                *tried += 1;
                match before {
                    None => {
                        self.is_ordered[*current as usize] = true;
                        path.pop();
                    }
                    Some(before) if self.is_ordered[before as usize] => {}
                    Some(before) if is_visited[before as usize] => {
                        let members = path.iter().map(|(member, _)| *member);
                        return Some(members.skip_while(|member| *member != before).collect());
                    }
                    Some(before) => {
                        is_visited[before as usize] = true;
                        path.push((before, 0));
                    }
                }
            }
        }
        None
    }

    /// Finds the shortest cycle through `start`. `by_end` lists the transactions that are not ordered.
    fn cycle_through(&self, start: u32, mut by_end: &[u32]) -> Option<Vec<Member<R>>> {
        // Search backwards, breadth first. `next` has the first step from each transaction towards `start`.
        let mut next = FxHashMap::default();
        let mut queue = VecDeque::from([start]);
        while !next.contains_key(&start) {
            let after = queue.pop_front()?;
            let (ended, rest) =
                by_end.split_at(by_end.partition_point(|other| self.end(*other) < self.call(after)));
            by_end = rest;
            let edges = self.earlier[after as usize].iter().map(|(before, reason)| (*before, Some(*reason)));
            for (before, reason) in edges.chain(ended.iter().map(|before| (*before, None))) {
                if !self.is_ordered[before as usize] && !next.contains_key(&before) {
                    next.insert(before, (after, reason));
                    queue.push_back(before);
                }
            }
        }
        let mut cycle = Vec::new();
        let mut transaction = start;
        loop {
            let (after, edge) = next[&transaction];
            cycle.push(Member { transaction, edge });
            if after == start {
                return Some(cycle);
            }
            transaction = after;
        }
    }

    /// Finds the earliest contradiction. `shortcut` supplies dependencies between two transactions that were
    /// too numerous to add.
    pub(super) fn contradiction(mut self, shortcut: impl Fn(u32, u32) -> Option<R>) -> Option<Contradiction> {
        let Some(mut members) = self.first_cycle() else { return self.anomaly };
        members.drain(..members.len().saturating_sub(STARTS_MAX));
        for &before in &members {
            for &after in &members {
                if let Some(reason) = shortcut(before, after) {
                    self.add(before, after, reason);
                }
            }
        }
        let by_end: Vec<u32> =
            self.by_end.iter().copied().filter(|other| !self.is_ordered[*other as usize]).collect();
        let cycles = members.iter().filter_map(|start| self.cycle_through(*start, &by_end));
        let best = cycles
            .map(|cycle| self.explain_from_last(cycle))
            .min_by_key(|found| (found.operations.len(), self.end(found.operations[0])));
        let times = self.times;
        self.anomaly.into_iter().chain(best).min_by_key(|found| times[found.operations[0] as usize].end)
    }

    /// Describes a cycle, and blames the involved transaction that ended last.
    fn explain_from_last(&self, mut cycle: Vec<Member<R>>) -> Contradiction {
        let known_end = |transaction: u32| Some(self.end(transaction)).filter(|end| *end != u64::MAX);
        let first = cycle[0].transaction;
        // Describe it once only to learn who is involved. That may include a read outside the cycle, which shows
        // the order of two writes.
        let involved = explained(&cycle, first).operations;
        let last = involved.into_iter().max_by_key(|transaction| known_end(*transaction)).unwrap_or(first);
        let place = cycle.iter().position(|member| member.transaction == last);
        cycle.rotate_left(place.unwrap_or(0));
        explained(&cycle, last)
    }
}

/// Describes a cycle. `last` is the transaction whose answer completed the contradiction.
fn explained<R: Reason>(cycle: &[Member<R>], last: u32) -> Contradiction {
    let others = cycle.iter().map(|member| member.transaction).filter(|other| *other != last);
    let mut operations: Vec<u32> = [last].into_iter().chain(others).collect();
    let mut label = |transaction: u32| {
        let place = operations.iter().position(|known| *known == transaction).unwrap_or_else(|| {
            operations.push(transaction);
            operations.len() - 1
        });
        format!("T{}", place + 1)
    };
    let part = if cycle[0].transaction == last { " in" } else { ", and shows" };
    let mut reason = format!("it is T1{part} a cycle of {} transactions.", cycle.len());
    let mut reasons = Vec::new();
    for (place, Member { transaction, edge }) in cycle.iter().enumerate() {
        let before = label(*transaction);
        let after = label(cycle[(place + 1) % cycle.len()].transaction);
        let why = match edge {
            Some(edge) => edge.text(&before, &after, &mut label),
            None => format!("{before} ended before {after} began"),
        };
        reason += &format!("\n{before} must come before {after}: {why}.");
        reasons.push(why);
    }
    let step = |(member, reason): (&Member<R>, String)| {
        let operation = operations
            .iter()
            .position(|known| *known == member.transaction)
            .expect("each member has a label");
        CycleStep { label: operation + 1, operation, reason }
    };
    let cycle = cycle.iter().zip(reasons).map(step).collect();
    Contradiction { operations, reason, has_labels: true, cycle }
}
