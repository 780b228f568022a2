//! Finds reads of a counter or a set that contradict the additions. Such a read depends on all operations
//! before it.

use super::{Contradiction, shown};
use rustc_hash::{FxHashMap, FxHashSet};
use seaworthy_history::models::{CounterCommand, Refutation, SetAnswer, SetCommand, decide_counter};
use seaworthy_history::{OperationView, Value};

/// Up to this many operations, the general explanation is short and more informative, so we use that instead.
const FEW_OPERATIONS: usize = 8;

pub(in crate::report) fn in_counter(
    start: i64,
    operations: &[OperationView<'_, CounterCommand, Option<i64>>],
) -> Option<Contradiction> {
    if operations.len() <= FEW_OPERATIONS {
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
            // The last read is the one to report, so it goes first.
            window.swap(0, last);
            let reason = "it is within the bounds that Jepsen checks, but no order of the additions around it gives this \
                          answer and the answers of the reads before it";
            Contradiction::new(window, reason.to_owned())
        }
    })
}

/// Finds the first read that contains a member too early, or lacks one that is never removed.
pub(in crate::report) fn in_set(
    operations: &[OperationView<'_, SetCommand, SetAnswer>],
) -> Option<Contradiction> {
    if operations.len() <= FEW_OPERATIONS {
        return None;
    }
    // When the first addition of each member was called.
    let mut first_additions = FxHashMap::default();
    // The members that must not be added to `lasting`, because they are removed somewhere or are in it
    // already.
    let mut excluded = FxHashSet::default();
    for operation in operations {
        match operation.command {
            SetCommand::Add(member) => {
                first_additions.entry(member).or_insert(operation.call);
            }
            SetCommand::Remove(member) => {
                excluded.insert(member);
            }
            SetCommand::Contains(_) | SetCommand::Read => {}
        }
    }
    let mut by_end: Vec<_> = (0..).zip(operations).filter(|(_, operation)| operation.is_required).collect();
    by_end.sort_by_cached_key(|(_, operation)| operation.end);
    // The members that are never removed, each with the first operation that shows it.
    let mut lasting: Vec<(&Value, u32)> = Vec::new();
    for (number, operation) in by_end {
        if let SetCommand::Add(member) = operation.command
            && excluded.insert(member)
        {
            lasting.push((member, number));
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
        let is_too_early =
            |member: &Value| first_additions.get(member).is_none_or(|call| operation.end < *call);
        if let Some(extra) = members.iter().find(|member| is_too_early(member)) {
            let reason = format!(
                "it contains {}, which no operation added before this read ended, or only one that failed",
                shown(extra)
            );
            return Some(Contradiction::new([number], reason));
        }
        for member in members {
            if excluded.insert(member) {
                lasting.push((member, number));
            }
        }
    }
    None
}
