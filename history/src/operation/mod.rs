//! The operations that make up a history, and a recorder that builds them from events.

mod open_operations;

use crate::Model;
use open_operations::OpenOperations;

/// One operation of a client.
///
/// Times are numbers in any unit, all from one clock. Operation *a* happened before *b* if `a.end < b.call`. Otherwise
/// they may have taken effect in either order. The order of events can serve as their time, see [`Recorder`].
#[derive(Clone, Debug, PartialEq, Eq)]
// `prefetch` needs `process` at the start.
#[repr(C)]
pub struct Operation<C, A> {
    /// The client that issued the operation. This is only used in explanations.
    pub process: u64,
    /// What the client asked for.
    pub command: C,
    /// How the operation ended.
    pub outcome: Outcome<A>,
    /// When the client sent the command.
    pub call: u64,
    /// When the client got the answer, or gave up. Ignored if the outcome is unknown: the operation may take effect
    /// later. [`u64::MAX`] if it never ended.
    pub end: u64,
    /// The operation's position in the order that the system itself reports, such as an etcd revision. Among operations
    /// with the same [key](crate::Model::key), smaller positions must take effect first. Providing positions makes
    /// checking faster, and finds more errors.
    pub position: Option<u64>,
}

/// How an operation ended, as far as its client knows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome<A> {
    /// The operation took effect exactly once, between its call and its end, and returned this answer.
    Ok(A),
    /// The operation took effect exactly once, between its call and its end, but its answer wasn't recorded.
    Done,
    /// The operation didn't take effect, and never will.
    Failed,
    /// The operation may take effect at any time after its call, or never. Use this after a timeout, for example.
    Unknown,
}

/// How many operations ahead to [prefetch](Operation::prefetch).
pub(crate) const PREFETCH_DISTANCE: usize = 16;

impl<C, A> Operation<C, A> {
    /// Lets the processor load the operation into its cache while it does other work.
    pub(crate) fn prefetch(&self) {
        const WORDS_PER_CACHE_LINE: usize = 8;
        for word in (0..size_of::<Self>() / size_of::<u64>()).step_by(WORDS_PER_CACHE_LINE) {
            prefetch_index::prefetch_index(std::slice::from_ref(&self.process), word);
        }
    }

    /// Whether the operation certainly took effect, and leaves the same state in every order.
    #[doc(hidden)]
    pub fn is_checkpoint(&self, model: &impl Model<Command = C, Answer = A>) -> bool {
        self.outcome
            .answer()
            .is_some_and(|answer| model.effect(&self.command, Some(answer)).determines_state())
    }
}

impl<A> Outcome<A> {
    /// Whether the operation certainly took effect.
    pub fn is_certain(&self) -> bool {
        matches!(self, Self::Ok(_) | Self::Done)
    }

    /// The answer, if the history contains it.
    pub fn answer(&self) -> Option<&A> {
        match self {
            Self::Ok(answer) => Some(answer),
            Self::Done | Self::Failed | Self::Unknown => None,
        }
    }
}

/// Builds a history from a sequence of calls and ends.
///
/// The recorder needs no clock, because it uses each event's position as its time. Operations are stored in call order.
///
/// ```
/// use seaworthy_history::{Outcome, Recorder};
///
/// let mut recorder = Recorder::new();
/// recorder.call(1, "SET a").unwrap();
/// recorder.call(2, "GET").unwrap();
/// recorder.end(2, Outcome::Ok("a")).unwrap();
/// let history = recorder.finish();
/// assert_eq!(history[0].outcome, Outcome::Unknown);
/// assert_eq!((history[1].call, history[1].end), (1, 2));
/// ```
#[derive(Clone, Debug)]
pub struct Recorder<C, A> {
    operations: Vec<Operation<C, A>>,
    open: OpenOperations,
    events: u64,
}

/// An event that is inconsistent with the earlier ones, and so wasn't recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EventError {
    /// A process calls an operation before its last one has ended.
    #[error("process {0} calls an operation, but its last one has not ended")]
    CallWhileOpen(u64),
    /// An operation ends, but its process has none.
    #[error("an operation of process {0} ends, but the process never called one")]
    EndWithoutCall(u64),
}

impl<C, A> Default for Recorder<C, A> {
    fn default() -> Self {
        Self { operations: Vec::new(), open: OpenOperations::default(), events: 0 }
    }
}

impl<C, A> Recorder<C, A> {
    /// A recorder without operations.
    pub fn new() -> Self {
        Self::default()
    }

    /// Records that a process called an operation, and returns the operation's index in the history.
    ///
    /// # Errors
    /// Fails if the process's previous operation hasn't ended.
    pub fn call(&mut self, process: u64, command: C) -> Result<usize, EventError> {
        self.call_at(process, command, None)
    }

    /// Like [`call`](Self::call), at a time that the log contains. Either all events have a time, or none.
    ///
    /// # Errors
    /// If the last operation of the process has not ended.
    #[inline(always)]
    pub fn call_at(&mut self, process: u64, command: C, time: Option<u64>) -> Result<usize, EventError> {
        let index = self.operations.len();
        if self.open.get(process).is_some() {
            return Err(EventError::CallWhileOpen(process));
        }
        self.open.insert(process, index);
        let call = self.count_event(time);
        let outcome = Outcome::Unknown;
        self.operations.push(Operation { process, command, outcome, call, end: u64::MAX, position: None });
        Ok(index)
    }

    /// Ends a process's open operation. The operation is returned so that you can fill in details that only became
    /// known now.
    ///
    /// # Errors
    /// Fails if the process has no open operation.
    pub fn end(&mut self, process: u64, outcome: Outcome<A>) -> Result<&mut Operation<C, A>, EventError> {
        self.end_at(process, outcome, None)
    }

    /// Like [`end`](Self::end), at a time that the log contains. Either all events have a time, or none.
    ///
    /// # Errors
    /// If the process has no open operation.
    #[inline(always)]
    pub fn end_at(
        &mut self,
        process: u64,
        outcome: Outcome<A>,
        time: Option<u64>,
    ) -> Result<&mut Operation<C, A>, EventError> {
        let index = self.open.remove(process).ok_or(EventError::EndWithoutCall(process))?;
        let end = self.count_event(time);
        let operation = &mut self.operations[index];
        operation.outcome = outcome;
        operation.end = end;
        Ok(operation)
    }

    /// The open operation of a process, or `None` if it has none.
    #[inline(always)]
    pub fn open(&self, process: u64) -> Option<&Operation<C, A>> {
        self.open.get(process).map(|index| &self.operations[index])
    }

    /// Returns the operations in call order. Any that haven't ended have an unknown outcome.
    pub fn finish(self) -> Vec<Operation<C, A>> {
        self.operations
    }

    /// The operations so far, in the order of their calls.
    #[doc(hidden)]
    pub fn operations(&self) -> &[Operation<C, A>] {
        &self.operations
    }

    /// Mutable access to the operations, for changing how their answers are stored.
    #[doc(hidden)]
    pub fn operations_mut(&mut self) -> &mut [Operation<C, A>] {
        &mut self.operations
    }

    /// Removes the operations that ended at or before `until`, which must be less than [`u64::MAX`]. Returns
    /// how many it removed.
    #[doc(hidden)]
    pub fn remove_ended(&mut self, until: u64) -> usize {
        /// The list keeps room for this many times the remaining operations.
        const CAPACITY_FACTOR: usize = 4;
        let mut visited = 0;
        let mut kept = 0;
        self.operations.retain(|operation| {
            // An open operation moves to a new index.
            if operation.end == u64::MAX && self.open.get(operation.process) == Some(visited) {
                self.open.insert(operation.process, kept);
            }
            let is_kept = until < operation.end;
            visited += 1;
            kept += usize::from(is_kept);
            is_kept
        });
        self.operations.shrink_to(CAPACITY_FACTOR * kept);
        visited - kept
    }

    /// Counts an event and returns its time. If the log has no times, this is the number of earlier events.
    fn count_event(&mut self, logged: Option<u64>) -> u64 {
        self.events += 1;
        logged.unwrap_or(self.events - 1)
    }
}
