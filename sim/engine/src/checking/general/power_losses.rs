//! Checks a server that may lose its latest updates in a power loss, as long as a prefix of all updates remains.
//!
//! Such a server returns to the state of some moment before the power loss: the *cut*. The checkers of the workloads judge the history
//! as a cut leaves it. Operations that have ended before the cut stay, those that have begun after it have failed, and the others have
//! an unknown outcome. The same works for a range of cuts, and a history that is wrong for a range is wrong for each cut in it. So a
//! bisection finds a cut, or shows that there is none.

use crate::base::collections::sorted_map::SortedMap;
use crate::base::time::Time;
use seaworthy_history::workloads::{Anomaly, Answer, Checker, Command, Workload};
use seaworthy_history::{Outcome, Value};
use std::cell::Cell;
use std::time::Duration;

/// The most steps of history that the searches of one run may replay.
const BUDGET: usize = 4_000_000;

/// Makes a checker without operations.
pub(super) type NewChecker<'a> = &'a dyn Fn() -> Checker;

/// The history of a run with its power losses. A *place* in the history is the number of steps before a moment.
pub(super) struct PowerLosses {
    steps: Vec<(Time, Step)>,
    operations: Vec<Operation>,
    /// Of several power losses without an answer between them, the last one stands for all.
    losses: Vec<Loss>,
    has_answer_since_loss: bool,
    /// For each client, the place at which it called its subscription.
    subscriptions: SortedMap<u64, usize>,
    /// For each client, the message that each of its takes returned, and the place of the take's call.
    takes: SortedMap<u64, Vec<(Value, usize)>>,
    /// What a single node has after a power loss is on its disk. In a cluster, it may be in the memory of another node.
    is_single: bool,
    /// The workloads whose reads may still show a lost update, because another node has it.
    lingering: Vec<Workload>,
}

#[derive(Clone, Copy)]
struct Loss {
    place: usize,
    at: Time,
}

/// What happens to the operation with this number.
#[derive(Clone, Copy)]
enum Step {
    Call(usize),
    End(usize),
    Expiry(usize),
}

struct Operation {
    client: u64,
    command: Command,
    outcome: Outcome<Answer>,
    /// Whether it is a read, or its answer shows that it has changed nothing.
    changes_nothing: bool,
    /// The place of the call of the subscription or the take that this operation continues, or else of its own call.
    origin: usize,
    /// The places of its call and of its end. While it is open, `end` is `usize::MAX`.
    call: usize,
    end: usize,
}

/// A range of places for the cut of one power loss. The cuts of all other power losses may be anywhere.
#[derive(Clone, Copy)]
struct Cuts {
    /// The power loss, as a position in [`PowerLosses::losses`].
    loss: usize,
    first: usize,
    last: usize,
}

/// What the power losses of a run have done.
pub(super) enum Finding {
    NothingLost,
    PrefixRemains,
    Undecided,
    /// An update is `missing`. But if the power loss `at` this time had discarded it with all later ones, the answer to the
    /// operation `witness` would be wrong.
    Gap {
        at: Time,
        missing: Box<Anomaly>,
        witness: usize,
    },
}

impl PowerLosses {
    pub(super) fn new(is_single: bool, lingering: Vec<Workload>) -> Self {
        Self {
            steps: Vec::new(),
            operations: Vec::new(),
            losses: Vec::new(),
            has_answer_since_loss: false,
            subscriptions: SortedMap::new(),
            takes: SortedMap::new(),
            is_single,
            lingering,
        }
    }

    /// Records a call, and returns the command for the checker. A confirm is made to name its message, because a cut may remove the
    /// answer to its take.
    pub(super) fn call(&mut self, at: Time, client: u64, mut command: Command, is_read: bool) -> Command {
        let call = self.steps.len();
        let mut origin = call;
        match &mut command {
            Command::Subscribe => {
                self.subscriptions.insert(client, call);
            }
            Command::Receive => origin = self.subscriptions.get(&client).copied().unwrap_or(call),
            Command::Confirm { value } => {
                let mut takes = self.takes.get_or_default(client).iter();
                let is_confirmed =
                    |(message, _): &&(Value, usize)| value.as_ref().is_none_or(|value| value == message);
                if let Some((message, take)) = takes.rfind(is_confirmed) {
                    *value = Some(message.clone());
                    origin = *take;
                }
            }
            _ => {}
        }
        self.steps.push((at, Step::Call(self.operations.len())));
        self.operations.push(Operation {
            client,
            command: command.clone(),
            outcome: Outcome::Unknown,
            changes_nothing: is_read,
            origin,
            call,
            end: usize::MAX,
        });
        command
    }

    /// Passes the end of an operation on to the checker of [`Self::lose_power`].
    pub(super) fn end(&mut self, at: Time, number: usize, outcome: Outcome<Answer>, checker: &mut Checker) {
        let operation = &mut self.operations[number];
        match (&operation.command, &outcome) {
            (_, Outcome::Ok(Answer::Value(Value::Nil) | Answer::Swapped(false) | Answer::Position(None))) => {
                operation.changes_nothing = true;
            }
            (Command::Take, Outcome::Ok(Answer::Value(message))) => {
                self.takes.get_or_default(operation.client).push((message.clone(), operation.call));
            }
            _ => {}
        }
        self.has_answer_since_loss |= matches!(outcome, Outcome::Ok(_));
        operation.outcome = outcome;
        operation.end = self.steps.len();
        self.steps.push((at, Step::End(number)));
        self.pass_end(checker, number, self.losses.len(), None);
    }

    pub(super) fn expire(&mut self, take: usize) {
        let (at, _) = *self.steps.last().expect("the take has ended");
        self.steps.push((at, Step::Expiry(take)));
    }

    /// Records a power loss, and returns the checker for what follows. That checker allows each update so far to be missing.
    pub(super) fn lose_power(&mut self, at: Time, new: NewChecker<'_>) -> Checker {
        if !self.has_answer_since_loss {
            self.losses.pop();
        }
        self.has_answer_since_loss = false;
        self.losses.push(Loss { place: self.steps.len(), at });
        self.replay(new(), self.steps.len(), self.losses.len(), None)
    }

    pub(super) fn command(&self, operation: usize) -> &Command {
        &self.operations[operation].command
    }

    /// Looks for the cut of each power loss. The checkers of [`Self::lose_power`] must have found no anomaly.
    pub(super) fn judge(&self, new: NewChecker<'_>) -> Finding {
        let search =
            Search { history: self, new, replayed_steps: Cell::new(0), is_undecided: Cell::new(false) };
        if self.losses.is_empty() || search.passes_without_losses() {
            return Finding::NothingLost;
        }
        let mut first = 0;
        let mut is_undecided = false;
        for (loss, &Loss { place: last, at }) in self.losses.iter().enumerate() {
            // The cut lies between the previous power loss and this one.
            let cuts = Cuts { loss, first, last };
            first = last;
            if search.has_cut(cuts) {
                is_undecided |= search.is_undecided.get();
            } else {
                // The search for an explanation gets a budget of its own.
                search.replayed_steps.set(0);
                return search.gap(cuts, at).unwrap_or(Finding::Undecided);
            }
        }
        if is_undecided { Finding::Undecided } else { Finding::PrefixRemains }
    }

    /// Gives a checker the history up to the place `end`, as the first `loss_count` power losses have left it. Without `cuts`, each cut
    /// may be anywhere.
    fn replay(&self, mut checker: Checker, end: usize, loss_count: usize, cuts: Option<Cuts>) -> Checker {
        for &(at, step) in &self.steps[..end] {
            checker.set_time(Duration::from_nanos(at.0));
            match step {
                Step::Call(number) => {
                    _ = checker.call(self.operations[number].client, self.command(number).clone())
                }
                Step::End(number) => self.pass_end(&mut checker, number, loss_count, cuts),
                Step::Expiry(take) => checker.expire(take),
            }
        }
        checker
    }

    /// Tells a checker how an operation has ended. A power loss that may have discarded the operation weakens its outcome.
    fn pass_end(&self, checker: &mut Checker, number: usize, loss_count: usize, cuts: Option<Cuts>) {
        let Operation { command, outcome, changes_nothing, origin, call, end, .. } = &self.operations[number];
        let next_loss = self.losses[..loss_count].partition_point(|loss| loss.place <= *origin);
        // The cuts apply only if they belong to that power loss, and the operation has ended before it.
        let cuts = cuts.filter(|cuts| cuts.loss == next_loss && *end < self.losses[next_loss].place);
        let workload = command.workload();
        let began_after_all_losses = next_loss == loss_count;
        let is_answered = matches!(outcome, Outcome::Ok(_));
        // A power loss excuses no forgotten lock: it would get two holders, whatever the reason.
        let must_survive = matches!(workload, None | Some(Workload::Lock));
        let ended_before_cut = cuts.is_some_and(|cuts| *end < cuts.first);
        if began_after_all_losses || !is_answered || must_survive || ended_before_cut {
            return checker.end(number, outcome.clone());
        }
        let began_after_cut = cuts.is_some_and(|cuts| cuts.last <= *call);
        let may_linger = workload.is_some_and(|workload| self.lingering.contains(&workload));
        let has_no_effect = (began_after_cut && !may_linger) || *changes_nothing;
        checker.end(number, if has_no_effect { Outcome::Failed } else { Outcome::Unknown });
        // Don't leave the operation open: a take has had its answer, so it gets no later message.
        checker.expire(number);
    }
}

/// The bisection that looks for cuts.
struct Search<'a> {
    history: &'a PowerLosses,
    new: NewChecker<'a>,
    replayed_steps: Cell<usize>,
    /// Whether the last range of cuts has passed only for lack of budget.
    is_undecided: Cell<bool>,
}

impl Search<'_> {
    /// Whether the history is certainly right even if no power loss has discarded anything.
    fn passes_without_losses(&self) -> bool {
        let loss_count = 0;
        self.check(self.history.steps.len(), loss_count, None).is_ok() && !self.is_undecided.take()
    }

    /// Whether some cut in the range explains the history. Later cuts are tried first.
    fn has_cut(&self, cuts: Cuts) -> bool {
        if self.try_cuts(cuts).is_err() {
            return false;
        }
        if cuts.first == cuts.last {
            return true;
        }
        let middle = cuts.first.midpoint(cuts.last);
        self.has_cut(Cuts { first: middle + 1, ..cuts }) || self.has_cut(Cuts { last: middle, ..cuts })
    }

    /// Finds the first update that cannot have stayed, and the answer that contradicts a cut before it.
    fn gap(&self, cuts: Cuts, at: Time) -> Option<Finding> {
        let places = Vec::from_iter(cuts.first..=cuts.last);
        let keep_all_before = |place| self.try_cuts(Cuts { first: place, ..cuts });
        let first_too_late = cuts.first + places.partition_point(|&place| keep_all_before(place).is_ok());
        let missing = Box::new(keep_all_before(first_too_late).err()?);
        let cut = first_too_late.saturating_sub(1);
        let witness = self.try_cuts(Cuts { first: cut, last: cut, ..cuts }).err()?.operations[0];
        Some(Finding::Gap { at, missing, witness })
    }

    /// Judges the answers up to the next power loss, and for a single node also those after the last one.
    fn try_cuts(&self, cuts: Cuts) -> Result<(), Anomaly> {
        let PowerLosses { steps, losses, is_single, .. } = self.history;
        self.is_undecided.set(false);
        let next = losses.get(cuts.loss + 1).map(|loss| loss.place);
        self.check(next.unwrap_or(steps.len()), cuts.loss + 1, Some(cuts))?;
        if *is_single && next.is_some() { self.check(steps.len(), losses.len(), Some(cuts)) } else { Ok(()) }
    }

    /// Judges a [replay](PowerLosses::replay). Once the budget is used up, every history passes as undecided.
    fn check(&self, end: usize, loss_count: usize, cuts: Option<Cuts>) -> Result<(), Anomaly> {
        self.replayed_steps.update(|replayed_steps| replayed_steps + end);
        if BUDGET < self.replayed_steps.get() {
            self.is_undecided.set(true);
            return Ok(());
        }
        let mut checker = self.history.replay((self.new)(), end, loss_count, cuts);
        checker.finish()?;
        if Workload::ALL.iter().any(|workload| checker.is_undecided(*workload)) {
            self.is_undecided.set(true);
        }
        Ok(())
    }
}
