//! Decides a set without a search, if clients only add to it and read all of it.
//!
//! The sizes of the reads give their order. Each addition comes after the last read that lacks its member, and one of them
//! before the next read. Taking each operation as early as that allows leaves the most room for the others.

use crate::models::{SetAnswer, SetCommand};
use crate::{Decision, OperationView, Value};
use rustc_hash::FxHashMap;
use std::collections::BTreeSet;

type View<'a> = OperationView<'a, SetCommand, SetAnswer>;

/// `None` if there are other commands, or an addition has an answer that depends on another one.
pub(super) fn decide(operations: &[View<'_>]) -> Option<Decision> {
    let (mut additions, mut reads) = (FxHashMap::<&Value, Vec<u32>>::default(), Vec::new());
    for (number, operation) in (0..).zip(operations) {
        match (operation.command, operation.answer) {
            (SetCommand::Add(member), None | Some(SetAnswer::Bool(true))) => {
                let same = additions.entry(member).or_default();
                if same
                    .first()
                    .is_some_and(|first| operations[*first as usize].answer.or(operation.answer).is_some())
                {
                    return None;
                }
                same.push(number);
            }
            (SetCommand::Read, Some(SetAnswer::Values(members))) => {
                reads.extend(operation.is_required.then_some((number, members)));
            }
            (SetCommand::Read, None) => {}
            _ => return None,
        }
    }
    reads.sort_by_key(|(_, members)| members.len());
    Some(order(operations, &reads, additions).map_or(Decision::NoOrder, Decision::Order))
}

fn order<'a>(
    operations: &[View<'a>],
    reads: &[(u32, &'a BTreeSet<Value>)],
    mut additions: FxHashMap<&'a Value, Vec<u32>>,
) -> Option<Vec<u32>> {
    let mut moments = Vec::new();
    let mut place = |number: u32, earliest: u64| {
        let View { call, end, .. } = operations[number as usize];
        moments.push((call.max(earliest), number));
        (earliest <= end).then_some(call.max(earliest))
    };
    let (mut last_read, mut before) = (0, &BTreeSet::new());
    for (read, members) in reads {
        if !before.is_subset(members) {
            return None;
        }
        let mut complete = last_read;
        for member in members.difference(before) {
            let mut same = additions.remove(member)?.into_iter().filter(|number| {
                operations[*number as usize].is_required || last_read <= operations[*number as usize].end
            });
            complete = complete.max(place(same.next()?, last_read)?);
            same.try_for_each(|number| place(number, last_read).map(drop))?;
        }
        (last_read, before) = (place(*read, complete)?, members);
    }
    for (number, operation) in (0..).zip(operations).filter(|(_, operation)| operation.is_required) {
        match (operation.command, operation.answer) {
            (SetCommand::Add(member), _) if additions.contains_key(member) => place(number, last_read)?,
            (SetCommand::Read, None) => place(number, 0)?,
            _ => continue,
        };
    }
    moments.sort_by_cached_key(|(moment, _)| *moment);
    Some(moments.into_iter().map(|(_, number)| number).collect())
}
