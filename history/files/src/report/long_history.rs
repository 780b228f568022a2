//! Checks a history while reading it, for histories that are too long to keep in memory.

use super::{Detail, Report, ReportedVerdict, counterexample, report};
use crate::formats::{
    EventSource, Events, Interpreter, ReadError, Recorded, Static, read_history_in_batches,
};
use seaworthy_history::{
    Budget, Model, OnlineChecker, OnlineViolation, OpenOperation, Operation, Outcome, Recorder,
};
use std::io::Read;

/// Checks a history while reading it, and keeps only recent operations once there are more than `in_memory_max`. Then
/// the verdict can be [`ReportedVerdict::NeedsWholeHistory`].
///
/// # Errors
/// If the file cannot be read, or an event is wrong.
pub fn check_while_reading<M: Recorded + Clone, R: Read>(
    model: &M,
    events: &mut Events<R>,
    budget: Budget,
    in_memory_max: usize,
) -> Result<Report, ReadError> {
    check_with_interpreter(model, &Static::<M>::new(), events, budget, in_memory_max)
}

/// Like [`check_while_reading`], for a model from another crate, for which you cannot implement [`Recorded`].
///
/// # Errors
/// If the file cannot be read, or an event is wrong.
pub fn check_with_interpreter<M: Model + Clone, R: Read>(
    model: &M,
    interpreter: &impl Interpreter<Command = M::Command, Answer = M::Answer>,
    events: &mut Events<R>,
    budget: Budget,
    in_memory_max: usize,
) -> Result<Report, ReadError> {
    let reading = Reading { budget, in_memory_max, kept_max: usize::MAX, detail: Detail::Counterexample };
    check_in_batches(model, interpreter, events, reading)
}

/// The limits for checking a file, and how much detail is wanted.
#[derive(Clone, Copy, Debug)]
pub(super) struct Reading {
    pub(super) budget: Budget,
    /// See [`check_while_reading`].
    pub(super) in_memory_max: usize,
    /// If more operations would have to be in memory, the verdict is [`ReportedVerdict::NeedsWholeHistory`].
    pub(super) kept_max: usize,
    pub(super) detail: Detail,
}

/// A batch is [`Reading::in_memory_max`] divided by this.
const BATCHES_IN_MEMORY: usize = 16;

/// A key of an [`OnlineChecker`] takes as much memory as this many operations.
const OPERATIONS_PER_KEY: usize = 4;

pub(super) fn check_in_batches<M: Model + Clone>(
    model: &M,
    interpreter: &impl Interpreter<Command = M::Command, Answer = M::Answer>,
    events: &mut dyn EventSource,
    Reading { budget, in_memory_max, kept_max, detail }: Reading,
) -> Result<Report, ReadError> {
    let batch_size = (in_memory_max / BATCHES_IN_MEMORY).max(1);
    let mut feeder = Feeder {
        checker: OnlineChecker::new(model.clone(), budget).keeping(batch_size),
        batch_size,
        kept_max,
        open: Vec::new(),
        passed_until: None,
        calls: 0,
        result: Ok(()),
    };
    let mut removed = 0;
    let history = read_history_in_batches(interpreter, events, in_memory_max, &mut |recorder| {
        removed += feeder.take_old_operations(recorder);
        recorder.operations().len() + batch_size.max(recorder.operations().len())
    })?;
    // If no batch was taken, the whole history is in memory.
    if feeder.passed_until.is_none() {
        return Ok(report(model, &history, budget, detail)?);
    }
    feeder.check_until(&history.operations, u64::MAX);
    let verdict = match feeder.result {
        Ok(()) => ReportedVerdict::Linearizable,
        Err(Stopped::Undecided) => ReportedVerdict::NeedsWholeHistory,
        Err(Stopped::Violated { violation, started }) => {
            let OnlineViolation { history: operations, explanation } = violation;
            ReportedVerdict::NotLinearizable(counterexample(
                model,
                &history,
                &operations,
                &explanation,
                started,
            ))
        }
    };
    Ok(Report { operations: removed + history.operations.len(), ..Report::new(&history, verdict) })
}

/// Passes events to a checker in time order, which may differ slightly from their order in the file.
struct Feeder<M: Model> {
    checker: OnlineChecker<M>,
    /// The number of recent operations that are held back, in case later lines have earlier events. It is
    /// also the number of operations between two checks.
    batch_size: usize,
    /// See [`Reading::kept_max`].
    kept_max: usize,
    /// The checker's handle for each operation in the recorder, if its call has been passed on.
    open: Vec<Option<OpenOperation>>,
    /// The time up to which events were passed on.
    passed_until: Option<u64>,
    /// The number of calls that have been passed on.
    calls: usize,
    result: Result<(), Stopped<M>>,
}

/// Why no more events are checked.
enum Stopped<M: Model> {
    /// `started` is the number of operations in the shortest prefix that cannot be ordered.
    Violated {
        violation: OnlineViolation<M::Command, M::Answer>,
        started: usize,
    },
    Undecided,
}

/// A call or an end. Events sort by time, and calls come before ends at the same time.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Event {
    time: u64,
    is_end: bool,
    /// The index of its operation.
    index: u32,
}

impl<M: Model> Feeder<M> {
    /// Passes on all but the most recent events, and removes the operations that have ended. Returns their number.
    fn take_old_operations(&mut self, recorder: &mut Recorder<M::Command, M::Answer>) -> usize {
        let operations = recorder.operations();
        let recent = &operations[operations.len().saturating_sub(self.batch_size)..];
        let first_recent = recent.iter().map(|operation| operation.call).min();
        let until = first_recent.and_then(|call| call.checked_sub(1));
        let Some(until) = until.max(self.passed_until) else { return 0 };
        self.check_until(operations, until);
        // Drop the handles of the operations that the recorder removes, so that the indices still match.
        let mut ends = operations.iter().map(|operation| operation.end);
        self.open.retain(|_| ends.next().is_some_and(|end| until < end));
        recorder.remove_ended(until)
    }

    /// Checks the events up to this time.
    fn check_until(&mut self, operations: &[Operation<M::Command, M::Answer>], until: u64) {
        let known = self.open.len();
        self.open.resize_with(operations.len(), || None);
        let mut events: Vec<Event> = Vec::new();
        for (index, operation) in operations.iter().enumerate() {
            let is_called = index < known && Some(operation.call) <= self.passed_until;
            if !is_called && operation.call <= until {
                events.push(Event { time: operation.call, is_end: false, index: index as u32 });
            }
            let has_ended = operation.end != u64::MAX || operation.outcome != Outcome::Unknown;
            if has_ended && operation.end <= until {
                events.push(Event { time: operation.end, is_end: true, index: index as u32 });
            }
        }
        events.sort_unstable();
        // An event that arrives too late even invalidates a violation, because it may be the write of a value
        // that was read.
        if events.first().is_some_and(|first| Some(first.time) <= self.passed_until) {
            self.result = Err(Stopped::Undecided);
        }
        self.passed_until = Some(until);
        if self.result.is_ok() {
            self.result = events
                .chunks(2 * self.batch_size)
                .try_for_each(|events| self.check_batch(operations, events));
        }
    }

    fn check_batch(
        &mut self,
        operations: &[Operation<M::Command, M::Answer>],
        events: &[Event],
    ) -> Result<(), Stopped<M>> {
        for Event { time, is_end, index } in events {
            let Operation { process, command, outcome, position, .. } = &operations[*index as usize];
            let open = &mut self.open[*index as usize];
            if *is_end {
                let open = open.take().expect("an operation ends after its call");
                self.checker.end_with_position(open, outcome.clone(), *time, *position);
            } else {
                *open = Some(self.checker.call(*process, command.clone(), *time));
                self.calls += 1;
            }
        }
        if let Err(violation) = self.checker.check() {
            let later_calls =
                events.iter().filter(|event| !event.is_end && violation.explanation.prefix_end < event.time);
            return Err(Stopped::Violated { started: self.calls - later_calls.count(), violation });
        }
        let kept = self.checker.operations().max(OPERATIONS_PER_KEY * self.checker.parts());
        if self.kept_max < kept || 0 < self.checker.undecided() {
            return Err(Stopped::Undecided);
        }
        Ok(())
    }
}

/// Drops the operations that have ended, once there are too many to check and we only count them. Adds their
/// number to `removed`, and returns the recorder's next limit.
pub(super) fn count_and_discard<C, A>(recorder: &mut Recorder<C, A>, removed: &mut usize) -> usize {
    const BATCH_MIN: usize = 1 << 16;
    *removed += recorder.remove_ended(u64::MAX - 1);
    2 * recorder.operations().len() + BATCH_MIN
}
