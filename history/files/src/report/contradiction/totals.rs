//! Reads of a counter or a set that do not fit the additions. Such a read depends on all operations before it.

use super::{Contradiction, shown};
use rustc_hash::{FxHashMap, FxHashSet};
use seaworthy_history::models::{CounterCommand, Refutation, SetAnswer, SetCommand, decide_counter};
use seaworthy_history::{OperationView, Value};

/// Up to this many operations, the general explanation is short, and shows more.
const FEW: usize = 8;

pub(in crate::report) fn in_counter(
    start: i64,
    operations: &[OperationView<'_, CounterCommand, Option<i64>>],
) -> Option<Contradiction> {
    if operations.len() <= FEW {
        return None;
    }
    Some(match decide_counter(start, operations)?.err()? {
        Refutation::Bounds { read, least, most } => Contradiction::new(
            [read],
            format!(
                "given the additions that it must or may have seen, the sum is at least {least} and at most {most}"
            ),
        ),
        Refutation::Decrease { read, earlier } => Contradiction::new(
            [read, earlier],
            "a read that returned a higher sum ended before it began, and nothing is subtracted".to_owned(),
        ),
        Refutation::Window(mut window) => {
            let last = window
                .iter()
                .rposition(|number| *operations[*number as usize].command == CounterCommand::Read)?;
            window.swap(0, last);
            let reason = "it is within the bounds that Jepsen checks, but no order of the additions around it gives this \
                          answer and the answers of the reads before it";
            Contradiction::new(window, reason.to_owned())
        }
    })
}

/// Finds the first read that has a member too many, or has lost one that is never removed.
pub(in crate::report) fn in_set(
    operations: &[OperationView<'_, SetCommand, SetAnswer>],
) -> Option<Contradiction> {
    if operations.len() <= FEW {
        return None;
    }
    let (mut first_calls, mut settled) = (FxHashMap::default(), FxHashSet::default());
    for operation in operations {
        match operation.command {
            SetCommand::Add(member) => _ = first_calls.entry(member).or_insert(operation.call),
            SetCommand::Remove(member) => _ = settled.insert(member),
            SetCommand::Contains(_) | SetCommand::Read => {}
        }
    }
    let mut by_end: Vec<_> = (0..).zip(operations).filter(|(_, operation)| operation.is_required).collect();
    by_end.sort_by_cached_key(|(_, operation)| operation.end);
    // Each member that stays, with the first operation that shows it.
    let mut lasting: Vec<(&Value, u32)> = Vec::new();
    for (number, operation) in by_end {
        if let SetCommand::Add(member) = operation.command {
            lasting.extend(settled.insert(member).then_some((member, number)));
        }
        let Some(SetAnswer::Values(members)) = operation.answer else { continue };
        let mut before =
            lasting.iter().take_while(|(_, other)| operations[*other as usize].end < operation.call);
        if let Some((lost, other)) = before.find(|(member, _)| !members.contains(member)) {
            let verb =
                if *operations[*other as usize].command == SetCommand::Read { "read" } else { "added" };
            let reason =
                format!("it lacks {}, which was {verb} before it began, and is never removed", shown(lost));
            return Some(Contradiction::new([number, *other], reason));
        }
        if let Some(extra) =
            members.iter().find(|member| first_calls.get(member).is_none_or(|call| operation.end < *call))
        {
            let reason = format!(
                "it contains {}, which no operation added before this read ended, or only one that failed",
                shown(extra)
            );
            return Some(Contradiction::new([number], reason));
        }
        lasting
            .extend(members.iter().filter(|member| settled.insert(*member)).map(|member| (member, number)));
    }
    None
}
