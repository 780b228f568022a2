//! Checks registers that held unknown values before the recording began. A key passes if it does with some
//! initial value.

use super::long_history::{Reading, count_and_discard};
use super::{Detail, Report, ReportedVerdict, report};
use crate::formats::{EventSource, ReadError, Static, read_history_in_batches};
use indexmap::{IndexMap, IndexSet};
use rustc_hash::FxBuildHasher;
use seaworthy_history::models::{Keyed, KeyedCommand, Register, RegisterAnswer, RegisterCommand};
use seaworthy_history::{Operation, Outcome, Value};

type RegisterOperation = Operation<KeyedCommand<RegisterCommand>, RegisterAnswer>;

pub(super) fn check_with_unknown_initial(
    events: &mut dyn EventSource,
    reading: Reading,
) -> Result<Report, ReadError> {
    let mut removed = 0;
    let mut history = read_history_in_batches(
        &Static::<Keyed<Register>>::new(),
        events,
        reading.kept_max,
        &mut |recorder| count_and_discard(recorder, &mut removed),
    )?;
    let whole = Report::new(&history, ReportedVerdict::NeedsWholeHistory);
    if 0 < removed {
        return Ok(Report { operations: removed + whole.operations, ..whole });
    }
    let calls: Vec<u64> = history.operations.iter().map(|operation| operation.call).collect();
    let mut keys: IndexMap<Value, Vec<RegisterOperation>, FxBuildHasher> = IndexMap::default();
    for operation in std::mem::take(&mut history.operations) {
        keys.entry(operation.command.key.clone()).or_default().push(operation);
    }
    let mut undecided = 0;
    'keys: for operations in keys.into_values() {
        history.operations = operations;
        let verdict = |first: &Value, detail| {
            report(&Keyed(Register::new(first.clone())), &history, reading.budget, detail)
                .map(|report| report.verdict)
        };
        let candidates = initial_candidates(&history.operations);
        let mut is_decided = true;
        for first in &candidates {
            match verdict(first, Detail::Verdict)? {
                ReportedVerdict::Linearizable => continue 'keys,
                verdict => is_decided &= matches!(verdict, ReportedVerdict::NotLinearizable(_)),
            }
        }
        if !is_decided {
            undecided += 1;
            continue;
        }
        // The initial value that explains the most operations shows the violation best.
        let mut violations = Vec::new();
        let wanted = if reading.detail == Detail::Verdict { 1 } else { candidates.len() };
        for first in candidates.iter().take(wanted) {
            if let ReportedVerdict::NotLinearizable(found) = verdict(first, reading.detail)? {
                violations.push(found);
            }
        }
        let mut found =
            violations.into_iter().rev().max_by_key(|found| found.started).expect("there is a candidate");
        // `started` counts only this key's operations. Convert it to a count of all operations.
        let mut own_calls: Vec<u64> = history.operations.iter().map(|operation| operation.call).collect();
        own_calls.sort_unstable();
        let last_call = own_calls[found.started.saturating_sub(1)];
        found.started = calls.iter().filter(|call| **call <= last_call).count();
        found.reason += "; no other first value fits all answers";
        return Ok(Report { verdict: ReportedVerdict::NotLinearizable(found), ..whole });
    }
    let verdict =
        if undecided == 0 { ReportedVerdict::Linearizable } else { ReportedVerdict::Undecided(undecided) };
    Ok(Report { verdict, ..whole })
}

/// Lists the candidates for a key's initial value. If any initial value explains the history, one of these
/// does.
///
/// The initial value can be seen no later than by the first operation in the order that determines the
/// register's value. That operation has started by the time the first such operation ends. Until then, only
/// appends can have changed the value.
fn initial_candidates(operations: &[RegisterOperation]) -> IndexSet<Value, FxBuildHasher> {
    let model = Keyed(Register::default());
    let ends =
        operations.iter().filter(|operation| operation.is_checkpoint(&model)).map(|operation| operation.end);
    let first_end = ends.min().unwrap_or(u64::MAX);
    let mut values = IndexSet::default();
    let mut appended = Vec::new();
    for operation in operations.iter().filter(|operation| operation.call <= first_end) {
        match (&operation.command.command, &operation.outcome) {
            (_, Outcome::Failed | Outcome::Ok(RegisterAnswer::Differs)) => {}
            (RegisterCommand::CompareAndSet(value, _), _)
            | (_, Outcome::Ok(RegisterAnswer::Value(value))) => {
                values.insert(value.clone());
            }
            (RegisterCommand::Append(text), _) => appended.push(&**text),
            _ => {}
        }
    }
    // A value that was seen may be the initial value followed by any of the appends.
    let mut next = 0;
    while let Some(text) = values.get_index(next).map(|value| value.text().into_owned()) {
        values.extend(appended.iter().filter_map(|end| text.strip_suffix(end)).map(Value::from));
        next += 1;
    }
    // No file contains this value, so every compare-and-set fails against it.
    values.insert(Value::from("\u{fdd1}"));
    values
}
