//! Finds writes that took effect although their clients were told that they had failed.
//!
//! A checker leaves such a write out of the history, so its violation names only the later operation that saw the effect.

use super::steps::{Effect, Input, Steps};
use super::summary::clock;
use seaworthy_core::types::SessionId;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::history::{
    ClientId, CommandText, Completion, HistoryEvent, OperationId, RecordedEvent,
};
use seaworthy_engine::base::observation::RequestKind;
use seaworthy_engine::base::property::Subjects;
use seaworthy_log_parsers::printable;
use std::collections::BTreeMap;

/// How many such writes an explanation names, at most.
const NAMED_MAX: usize = 2;
/// A quoted command is cut off after this many characters.
const COMMAND_MAX: usize = 80;

/// A write that was reported as failed, but took effect.
pub(super) struct FailedWrite {
    /// The sentence that describes the write in the explanation.
    pub(super) note: String,
    /// The steps in which it failed, and in which a node ran it.
    pub(super) steps: Vec<usize>,
}

/// An operation of the history.
#[derive(Clone, Copy)]
struct Operation<'a> {
    id: OperationId,
    client: ClientId,
    command: &'a CommandText,
    completion: Option<&'a Completion<String>>,
    /// Whether the operation reached a node as a write.
    is_write: bool,
    /// The first step that ran it.
    executed: Option<usize>,
}

/// Finds the failed writes that matter most for a violation. Writes to the key with the wrong answer come first, and
/// then later writes before earlier ones.
pub(super) fn failed_writes(run: &Steps, history: &[RecordedEvent], subjects: &Subjects) -> Vec<FailedWrite> {
    let operations = operations(run, history);
    let wrong = subjects.operations.first().and_then(|id| operations.iter().find(|other| other.id == *id));
    // The write whose value the wrong answer shows, and the operation that read it.
    let seen = wrong.and_then(|wrong| Some((seen_write(&operations, wrong)?, wrong.id)));
    let mut failed: Vec<&Operation> = operations
        .iter()
        .rev()
        .filter(|write| write.completion == Some(&Completion::Failed))
        .filter(|write| write.executed.is_some() || seen.is_some_and(|(seen, _)| seen == write.id))
        .collect();
    let is_to_other_key =
        |write: &Operation| wrong.is_some_and(|wrong| wrong.command.key != write.command.key);
    failed.sort_shared_by_key(|write| is_to_other_key(write));
    let describe = |write: &Operation| {
        let ended = run.operations.get(&write.id)?.ended?;
        let effect = match write.executed.map(|step| &run.steps[step]) {
            Some(step) => format!("{} ran it at {}", step.node?, clock(step.at)),
            None => {
                let (_, reader) = seen?;
                format!("#{} read its value", reader.0)
            }
        };
        let note = format!(
            "The write #{} of c{}, {}, was reported as failed at {}, but took effect: {effect}.",
            write.id.0,
            write.client.0,
            printable(&write.command.text, COMMAND_MAX),
            clock(run.steps[ended].at)
        );
        Some(FailedWrite { note, steps: write.executed.into_iter().chain([ended]).collect() })
    };
    failed.into_iter().filter_map(describe).take(NAMED_MAX).collect()
}

/// Lists the history's operations in the order of their ids, each with the step that executed it.
fn operations<'a>(run: &Steps, history: &'a [RecordedEvent]) -> Vec<Operation<'a>> {
    let mut all: Vec<Operation> = Vec::new();
    let position = |all: &[Operation], id: OperationId| all.binary_search_by_key(&id, |other| other.id).ok();
    for event in history {
        match *event {
            HistoryEvent::Invoked { operation: id, client, ref command, .. } => {
                all.push(Operation {
                    id,
                    client,
                    command,
                    completion: None,
                    is_write: false,
                    executed: None,
                });
            }
            HistoryEvent::Completed { operation, ref completion, .. } => {
                if let Some(position) = position(&all, operation) {
                    all[position].completion = Some(completion);
                }
            }
        }
    }
    // The operation that sent each request, or `None` if several did, as happens when two clients get the same
    // session.
    let mut senders: BTreeMap<(SessionId, u64), Option<usize>> = BTreeMap::new();
    for (number, step) in run.steps.iter().enumerate() {
        if let Input::Request(Some((caller, RequestKind::Write { session, sequence }))) = step.input
            && session != SessionId::ZERO
            && let Some(sender) = caller.operation.and_then(|id| position(&all, id))
        {
            all[sender].is_write = true;
            let only_sender = senders.entry((session, sequence)).or_insert(Some(sender));
            if *only_sender != Some(sender) {
                *only_sender = None;
            }
        }
        for effect in &step.effects {
            if let Effect::Applied { executed: true, request: Some(request), .. } = effect
                && let Some(Some(sender)) = senders.get(request)
            {
                all[*sender].executed.get_or_insert(number);
            }
        }
    }
    all
}

/// Finds the one write whose value is the wrong answer. This is the only evidence if nodes do not show what they apply.
fn seen_write(operations: &[Operation], wrong: &Operation) -> Option<OperationId> {
    let Some(Completion::Ok(answer)) = wrong.completion else { return None };
    let value = answer.strip_prefix('"')?.strip_suffix('"')?;
    let mut writers = operations.iter().filter(|write| {
        write.is_write
            && write.command.key == wrong.command.key
            && write.command.text.rsplit(' ').next() == Some(value)
    });
    let first = writers.next()?;
    let is_only_writer = writers.next().is_none();
    is_only_writer.then_some(first.id)
}
