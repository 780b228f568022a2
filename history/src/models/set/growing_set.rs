//! Decides a set without a search, if clients only add to it and read all of it.
//!
//! The sizes of the reads determine their order. Each addition comes after the last read that lacks its
//! member, and at least one addition of that member comes before the next read. Placing each operation as
//! early as possible leaves the most room for the others.

use crate::models::{SetAnswer, SetCommand};
use crate::{Decision, OperationView, Value};
use rustc_hash::FxHashMap;
use std::collections::BTreeSet;

type View<'a> = OperationView<'a, SetCommand, SetAnswer>;

/// Returns `None` if there are other commands, or if the answer of one addition depends on another addition.
pub(super) fn decide(operations: &[View<'_>]) -> Option<Decision> {
    let mut additions: FxHashMap<&Value, Vec<u32>> = FxHashMap::default();
    let mut reads = Vec::new();
    for (number, operation) in (0..).zip(operations) {
        match (operation.command, operation.answer) {
            (SetCommand::Add(member), None | Some(SetAnswer::Bool(true))) => {
                let of_member = additions.entry(member).or_default();
                if let Some(first) = of_member.first()
                    && (operations[*first as usize].answer.is_some() || operation.answer.is_some())
                {
                    return None;
                }
                of_member.push(number);
            }
            (SetCommand::Read, Some(SetAnswer::Values(members))) => {
                if operation.is_required {
                    reads.push((number, members));
                }
            }
            (SetCommand::Read, None) => {}
            _ => return None,
        }
    }
    reads.sort_by_key(|(_, members)| members.len());
    Some(order(operations, &reads, additions).map_or(Decision::NoOrder, Decision::Order))
}

/// Orders the operations, if that is possible. `reads` must be sorted by size.
fn order<'a>(
    operations: &[View<'a>],
    reads: &[(u32, &'a BTreeSet<Value>)],
    mut additions: FxHashMap<&'a Value, Vec<u32>>,
) -> Option<Vec<u32>> {
    let mut moments = Vec::new();
    // Places an operation as early as possible and returns that time, or `None` if it ended before
    // `earliest`.
    let mut place = |number: u32, earliest: u64| {
        let View { call, end, .. } = operations[number as usize];
        moments.push((call.max(earliest), number));
        (earliest <= end).then_some(call.max(earliest))
    };
    let mut last_read_at = 0;
    let mut known_members = &BTreeSet::new();
    for (read, members) in reads {
        if !known_members.is_subset(members) {
            return None;
        }
        let mut all_added_at = last_read_at;
        for member in members.difference(known_members) {
            // Leave out the optional additions that ended before the last read, which lacked this member.
            let mut of_member = additions.remove(member)?.into_iter().filter(|number| {
                operations[*number as usize].is_required || last_read_at <= operations[*number as usize].end
            });
            let added_at = place(of_member.next()?, last_read_at)?;
            all_added_at = all_added_at.max(added_at);
            for repetition in of_member {
                place(repetition, last_read_at)?;
            }
        }
        last_read_at = place(*read, all_added_at)?;
        known_members = members;
    }
    // Additions that no read shows come after the last read. A read without an answer fits at any time.
    for (number, operation) in (0..).zip(operations).filter(|(_, operation)| operation.is_required) {
        match (operation.command, operation.answer) {
            (SetCommand::Add(member), _) if additions.contains_key(member) => place(number, last_read_at)?,
            (SetCommand::Read, None) => place(number, 0)?,
            _ => continue,
        };
    }
    moments.sort_by_cached_key(|(moment, _)| *moment);
    Some(moments.into_iter().map(|(_, number)| number).collect())
}
