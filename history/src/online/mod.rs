//! Checks a history incrementally, as its events happen.

mod window;
mod owned_key;
pub(crate) mod state_series;

use crate::check::Budget;
use crate::check::part_checker::PartChecker;
use crate::explanation::{Explanation, explain_earliest};
use crate::model::{Key, Model};
use crate::operation::{Operation, Outcome};
use crate::search::Found;
use indexmap::IndexMap;
use owned_key::OwnedKey;
use rustc_hash::FxBuildHasher;
use window::{Status, Window};

/// Checks a history as it happens, using the same search as [`check`](crate::check).
///
/// Report each [`call`](Self::call) and [`end`](Self::end) in chronological order. Call [`check`](Self::check) after
/// every event to catch the first impossible answer immediately, or less often for better performance.
///
/// For each [part](Model::key), the checker keeps one order that explains every answer so far. Most new answers fit at
/// the end of it. When one doesn't, the search reorders the last few operations, then more, and finally all of them.
///
/// ```
/// use seaworthy_history::models::{Register, RegisterAnswer, RegisterCommand};
/// use seaworthy_history::{Budget, OnlineChecker, Outcome};
///
/// let mut checker = OnlineChecker::new(Register::new(0.into()), Budget::default());
/// let write = checker.call(1, RegisterCommand::Write(7.into()), 10);
/// checker.end(write, Outcome::Ok(RegisterAnswer::Ok), 20);
/// assert!(checker.check().is_ok());
///
/// let read = checker.call(2, RegisterCommand::Read, 30);
/// checker.end(read, Outcome::Ok(RegisterAnswer::Value(0.into())), 40);
/// assert!(checker.check().is_err());
/// ```
///
/// # Memory
/// The checker forgets old operations up to a *checkpoint*, which is an operation whose [effect](Model::effect)
/// determines the state, such as a write. It keeps writes with an unknown outcome, and everything since the oldest open
/// call. If a verdict would depend on forgotten operations, the part becomes [undecided](Self::undecided) rather than
/// being guessed.
#[derive(Debug)]
pub struct OnlineChecker<M: Model> {
    model: M,
    budget: Budget,
    checker: PartChecker<M::State>,
    /// The *slot* of each part, which is its index in `windows`.
    slots: IndexMap<OwnedKey, usize, FxBuildHasher>,
    windows: Vec<Window<M>>,
    /// The slots that are free for another part.
    vacant: Vec<usize>,
    /// The slots whose windows are [`Status::Unchecked`].
    unchecked: Vec<usize>,
    /// See [`OnlineChecker::undecided`].
    undecided: usize,
    /// The number of calls so far, which identifies the next operation.
    calls: u64,
    /// The time and kind of the last event.
    now: (u64, EventKind),
    /// The number of operations in all windows.
    operations: usize,
    /// The number of operations that were left when old ones were last forgotten.
    operations_left: usize,
    /// See [`OnlineChecker::keeping`].
    keep: usize,
}

/// At the same time, calls come before ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum EventKind {
    Call,
    End,
}

/// An operation that was called and has not ended.
#[derive(Debug)]
#[must_use = "an operation that never ends keeps all later ones of its part in memory"]
pub struct OpenOperation {
    slot: usize,
    number: u64,
}

/// The violation that an [`OnlineChecker`] reports when no order explains every answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OnlineViolation<C, A> {
    /// The part's operations that are still in memory, sorted by call time.
    pub history: Vec<Operation<C, A>>,
    /// Identifies the operations in `history` that contradict each other.
    pub explanation: Box<Explanation>,
}

/// The default for [`OnlineChecker::keeping`].
const KEPT_BY_DEFAULT: usize = 10_000;

/// The number of recent operations that a part keeps, however many parts there are.
const KEPT_PER_PART_MIN: usize = 8;

impl<M: Model> OnlineChecker<M> {
    /// Creates a checker with an empty history. The budget applies to each search separately.
    pub fn new(model: M, budget: Budget) -> Self {
        Self {
            model,
            budget,
            checker: PartChecker::new(),
            slots: IndexMap::default(),
            windows: Vec::new(),
            vacant: Vec::new(),
            unchecked: Vec::new(),
            undecided: 0,
            calls: 0,
            now: (0, EventKind::Call),
            operations: 0,
            operations_left: 0,
            keep: KEPT_BY_DEFAULT,
        }
    }

    /// Sets roughly how many recent operations to keep across all parts. The default is 10,000. Older operations are
    /// forgotten each time the total doubles.
    #[must_use]
    pub fn keeping(self, operations: usize) -> Self {
        Self { keep: operations, ..self }
    }

    /// Records that a process called an operation.
    ///
    /// # Panics
    /// Panics if `time` is earlier than the previous event. For events with the same time, report calls before ends.
    pub fn call(&mut self, process: u64, command: M::Command, time: u64) -> OpenOperation {
        self.advance(time, EventKind::Call);
        let open = OpenOperation { slot: self.slot(self.model.key(&command)), number: self.calls };
        self.calls += 1;
        let window = &mut self.windows[open.slot];
        if window.status != Status::Abandoned {
            self.operations += 1;
        }
        let operation = Operation {
            process,
            command,
            outcome: Outcome::Unknown,
            call: time,
            end: u64::MAX,
            position: None,
        };
        window.call(open.number, operation);
        open
    }

    /// Records that an operation ended.
    ///
    /// # Panics
    /// Panics if `time` is earlier than the previous event.
    pub fn end(&mut self, operation: OpenOperation, outcome: Outcome<M::Answer>, time: u64) {
        self.end_with_position(operation, outcome, time, None);
    }

    /// Like [`end`](Self::end), for an operation that may have a [position](Operation::position).
    pub fn end_with_position(
        &mut self,
        operation: OpenOperation,
        outcome: Outcome<M::Answer>,
        time: u64,
        position: Option<u64>,
    ) {
        self.advance(time, EventKind::End);
        let window = &mut self.windows[operation.slot];
        let status_before = window.status;
        window.end(&self.model, operation.number, outcome, time, position);
        let has_become_unchecked = window.status != status_before;
        if has_become_unchecked {
            self.unchecked.push(operation.slot);
        }
    }

    /// Checks the history so far. Open operations may or may not have taken effect.
    ///
    /// # Errors
    /// The earliest violation since the last check. Parts with a violation are no longer checked.
    pub fn check(&mut self) -> Result<(), OnlineViolation<M::Command, M::Answer>> {
        let mut violated = Vec::new();
        while let Some(slot) = self.unchecked.pop() {
            match self.windows[slot].decide(&self.model, &mut self.checker, self.budget) {
                Found::Order => {}
                Found::NoOrder => violated.push((slot, self.windows[slot].indices())),
                Found::Undecided => {
                    self.undecided += 1;
                    self.abandon(slot);
                }
            }
        }
        if violated.is_empty() {
            self.forget_old_operations();
            return Ok(());
        }
        let suspects =
            violated.iter().map(|(slot, indices)| self.windows[*slot].suspect(&self.model, indices));
        let (earliest, explanation) = explain_earliest(suspects, self.budget);
        let history = earliest.selection.history.to_vec();
        for (slot, _) in violated {
            self.abandon(slot);
        }
        Err(OnlineViolation { history, explanation: Box::new(explanation) })
    }

    /// Returns the number of parts that are no longer checked, because the budget ran out or a forgotten operation was
    /// needed. The history is only proven linearizable if this is 0.
    pub fn undecided(&self) -> usize {
        self.undecided
    }

    /// Returns whether a read could have given this answer at any moment so far, which is all that a stale read
    /// promises. This also returns true if the checker can't tell, because the budget ran out or operations were
    /// forgotten.
    pub fn could_have_answered(&mut self, read: &M::Command, answer: &M::Answer) -> bool {
        match self.slots.get(&self.model.key(read)) {
            Some(slot) => self.windows[*slot].could_have_answered(
                &self.model,
                read,
                answer,
                &mut self.checker,
                self.budget,
            ),
            None => {
                let (initial_answer, _) = self.model.step(&self.model.initial(), read);
                self.model.fits(answer, &initial_answer)
            }
        }
    }

    /// Forgets a part that won't be used again. If a later operation does use it, the part starts over from the initial
    /// state.
    ///
    /// # Panics
    /// Panics if the part has an operation that is still open, or that has ended but hasn't been checked.
    pub fn retire(&mut self, key: Key) {
        let Some(slot) = self.slots.swap_remove(&key) else { return };
        assert!(!self.windows[slot].has_open_operations(), "a retired key has no open operations");
        assert!(self.windows[slot].status != Status::Unchecked, "a retired key is checked");
        self.operations -= self.windows[slot].len();
        self.windows[slot].reset(&self.model, Status::Ordered);
        self.vacant.push(slot);
    }

    /// The number of operations in memory.
    pub fn operations(&self) -> usize {
        self.operations
    }

    /// The number of parts in memory.
    #[doc(hidden)]
    pub fn parts(&self) -> usize {
        self.slots.len()
    }

    fn advance(&mut self, time: u64, kind: EventKind) {
        assert!(
            self.now <= (time, kind),
            "events are in the order of time, and calls come before ends at the same time"
        );
        self.now = (time, kind);
    }

    /// Returns the slot of a part, and allocates one if the part is new.
    fn slot(&mut self, key: Key) -> usize {
        if let Some(slot) = self.slots.get(&key) {
            return *slot;
        }
        let slot = self.vacant.pop().unwrap_or_else(|| {
            self.windows.push(Window::new(&self.model));
            self.windows.len() - 1
        });
        self.slots.insert(key.into(), slot);
        slot
    }

    fn abandon(&mut self, slot: usize) {
        self.operations -= self.windows[slot].len();
        self.windows[slot].reset(&self.model, Status::Abandoned);
    }

    fn forget_old_operations(&mut self) {
        let has_doubled = self.keep.max(self.operations_left) < self.operations / 2;
        if !has_doubled {
            return;
        }
        let equal_share = self.keep / self.slots.len();
        let kept_per_part = equal_share.max(KEPT_PER_PART_MIN.min(self.keep));
        for window in &mut self.windows {
            window.forget(&self.model, kept_per_part);
        }
        self.operations = self.windows.iter().map(Window::len).sum();
        self.operations_left = self.operations;
    }
}
