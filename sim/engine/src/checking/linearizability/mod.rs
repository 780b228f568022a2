//! Checks that the clients of the key-value store get linearizable answers (Herlihy & Wing 1990), event by event.
//!
//! The search is that of [`seaworthy_history`], which `seaworthy check` uses for recorded histories. This module adds the
//! model of the store, [`Store`]. Every command touches one key, so each key is checked on its own. Only KEYS touches many:
//! `listings` divides it into one command for each key.
//!
//! **Stale reads** are not linearizable and not checked here: they answer from any earlier state of the key.
//! [`Checker::could_have_answered`] returns whether there was such a state.
//!
//! **Limits.** Deciding linearizability is NP-complete (Gibbons & Korach 1997). If the search for a key exceeds its
//! [`Budget`], that key is no longer checked, and [`Checker::is_undecided`] returns true. This takes many operations on
//! one key that are open at the same time or have an unknown outcome.

mod key_specification;
mod store_model;
mod printed_answer;
mod listings;
mod contradiction;
mod application_model;

#[cfg(test)]
mod tests;

pub(crate) use contradiction::{client_number, evidence_of, process_number};

use crate::base::collections::sorted_map::{SortedMap, SortedSet};
use crate::base::history::{ClientId, HistoryEvent, OperationId};
use crate::base::property::Evidence;
use listings::{Listing, Range};
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::Bytes;
use seaworthy_history::report::shortened;
use seaworthy_history::{Budget, Key, Model, Name, OnlineChecker, OnlineViolation, OpenOperation, Outcome};
use std::collections::BTreeSet;

pub(crate) use application_model::ApplicationModel;
pub use key_specification::State;
pub use printed_answer::parse_answer;
pub use store_model::Store;

/// The budget of [`Checker::default`]: a few seconds and 200 MB for one search.
const BUDGET: Budget = Budget { steps: 200_000_000 };

/// The number of operations that are kept if stale reads are checked, which can return the result of any of them.
const KEPT_FOR_STALE_READS: usize = 200_000;

/// The most characters of a command or an answer in an explanation.
const TEXT_MAX: usize = 100;

/// The first answer for which the history is not linearizable: no order of the operations gives it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{explanation}")]
pub struct NotLinearizable {
    /// The operation that got the answer.
    pub operation: OperationId,
    /// The answer in the first line, and the operations that contradict it in the second one.
    pub explanation: String,
}

/// Whether a history is linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// An order of the operations gives all answers.
    Linearizable,
    /// The first answer that no order gives, among the keys within budget.
    Violation(NotLinearizable),
    /// No violation was found, but a key ran out of its budget.
    Undecided,
}

/// Checks the events of one history, in their order.
#[derive(Debug)]
pub struct Checker {
    checker: OnlineChecker<Store>,
    /// The number of events so far. It serves as their time, since several can happen at the same virtual time.
    events: u64,
    open: SortedMap<OperationId, OpenOperation>,
    open_stale_reads: SortedSet<OperationId>,
    listings: SortedMap<OperationId, Listing>,
    /// The keys that were used and are not retired.
    keys: BTreeSet<Bytes>,
    /// The keys that are not checked any more. A listing may contain them.
    retired: BTreeSet<Bytes>,
    /// Set when a search finds no order.
    pub(crate) evidence: Option<Box<Evidence>>,
}

/// Checks a whole history with the default budget.
pub fn check(history: &[HistoryEvent]) -> Verdict {
    let mut checker = Checker::default().keeping(history.len());
    match history.iter().try_for_each(|event| checker.observe(event)) {
        Err(violation) => Verdict::Violation(violation),
        Ok(()) if checker.is_undecided() => Verdict::Undecided,
        Ok(()) => Verdict::Linearizable,
    }
}

impl Default for Checker {
    fn default() -> Self {
        Self::new(BUDGET)
    }
}

impl Checker {
    /// A checker for a history that starts with an empty store.
    pub fn new(budget: Budget) -> Self {
        Self {
            checker: OnlineChecker::new(Store, budget),
            events: 0,
            open: SortedMap::new(),
            open_stale_reads: SortedSet::new(),
            listings: SortedMap::new(),
            keys: BTreeSet::new(),
            retired: BTreeSet::new(),
            evidence: None,
        }
    }

    /// Keeps the past of each key much longer, for [`Checker::could_have_answered`].
    #[must_use]
    pub fn with_past_states(self) -> Self {
        self.keeping(KEPT_FOR_STALE_READS)
    }

    /// Checks the next event.
    ///
    /// # Errors
    /// If no order of the operations gives the answer, or if the event is impossible: an operation that ends but is not
    /// open, or that is invoked while it is open. The checker must not be used after an error.
    pub fn observe(&mut self, event: &HistoryEvent) -> Result<(), NotLinearizable> {
        match event {
            HistoryEvent::Invoked { operation, mode: ReadMode::Stale, command, .. } if command.is_read() => {
                self.open_stale_reads.insert(*operation);
                Ok(())
            }
            HistoryEvent::Invoked { operation, client, command, .. } => {
                self.invoke(*operation, *client, command)
            }
            HistoryEvent::Completed { operation, completion, .. } => {
                let was_stale_read = self.open_stale_reads.remove(operation);
                if was_stale_read {
                    return Ok(());
                }
                self.complete(*operation, completion.clone().into())
            }
        }
    }

    /// Forgets a key. The caller guarantees that no later operation uses it: the checker would treat it as a new key
    /// without a value. Operations with an unknown outcome may still take effect on the key, as no client will see it.
    ///
    /// # Panics
    /// If an operation on the key is open.
    pub fn retire(&mut self, key: &Bytes) {
        let Some(key) = self.keys.take(key) else { return };
        self.remove_from_listings(&key);
        self.checker.retire(Key::Part(Name::Bytes(&key)));
        self.retired.insert(key);
    }

    /// Whether the key could have been, at some moment up to now, in a state in which the read `command` gives
    /// `answer`. Returns true if that is not known: the key had too many operations, or its search exceeded the budget.
    pub fn could_have_answered(&mut self, command: &Command, answer: &Answer) -> bool {
        match Range::of(command) {
            Some(range) => self.could_have_listed(&range, answer),
            None => self.checker.could_have_answered(command, answer),
        }
    }

    /// Whether the search for some key exceeded its budget. That key is no longer checked, all others are.
    pub fn is_undecided(&self) -> bool {
        0 < self.checker.undecided()
    }

    fn keeping(self, operations: usize) -> Self {
        Self { checker: self.checker.keeping(operations), ..self }
    }

    fn invoke(
        &mut self,
        operation: OperationId,
        client: ClientId,
        command: &Command,
    ) -> Result<(), NotLinearizable> {
        if self.open.contains_key(&operation) || self.listings.contains_key(&operation) {
            return Err(NotLinearizable::impossible(operation, "is invoked while it is open"));
        }
        self.events += 1;
        if let Some(range) = Range::of(command) {
            self.begin_listing(operation, client, range);
            return Ok(());
        }
        if self.keys.insert(command.key().clone()) {
            self.add_to_listings(command.key());
        }
        self.open.insert(
            operation,
            self.checker.call(process_number(operation, client), command.clone(), self.events),
        );
        Ok(())
    }

    fn complete(&mut self, operation: OperationId, outcome: Outcome<Answer>) -> Result<(), NotLinearizable> {
        if let Some(open) = self.open.remove(&operation) {
            return self.end_on_key(operation, open, outcome);
        }
        match self.listings.remove(&operation) {
            Some(listing) => self.end_listing(operation, listing, outcome.answer()),
            None => Err(NotLinearizable::impossible(operation, "ends but is not open")),
        }
    }

    fn end_on_key(
        &mut self,
        operation: OperationId,
        open: OpenOperation,
        outcome: Outcome<Answer>,
    ) -> Result<(), NotLinearizable> {
        self.events += 1;
        self.checker.end(open, outcome, self.events);
        self.checker.check().map_err(|violation| {
            self.evidence = Some(Box::new(evidence_of(&violation)));
            NotLinearizable::new(operation, self.events, &violation)
        })
    }
}

impl NotLinearizable {
    /// The violation that was found when `operation` ended at the time `end`.
    fn new(operation: OperationId, end: u64, violation: &OnlineViolation<Command, Answer>) -> Self {
        let OnlineViolation { history, explanation } = violation;
        let short = |text: String| shortened(&text, TEXT_MAX);
        let ended = history.iter().find(|other| other.end == end).expect("it ended on this key");
        // Prefer to blame the answer that the search has found wrong, and not the operation that has just ended. The answer to a
        // correct write can be what rules out the last order for an earlier read.
        let wrong = &history[explanation.last];
        let both_are_answered = matches!(ended.outcome, Outcome::Ok(_)) && wrong.outcome.answer().is_some();
        let blamed = if both_are_answered { wrong } else { ended };
        let OperationId(number) =
            if both_are_answered { evidence_of(violation).operations[0] } else { operation };
        let finding = match &blamed.outcome {
            Outcome::Ok(answer) => {
                format!(
                    "answered {}, but no order of the operations gives this answer",
                    short(answer.to_string())
                )
            }
            Outcome::Done => "took effect, but no order of the operations allows this".to_owned(),
            Outcome::Failed => {
                "failed without effect, but the answers of other operations show its effect".to_owned()
            }
            Outcome::Unknown => unreachable!("an unknown outcome is always possible"),
        };
        let reason = explanation.reason(history, |other| {
            format!(
                "{} of client {}",
                short(Store.describe(&other.command, other.outcome.answer())),
                client_number(other.process)
            )
        });
        let client = client_number(blamed.process);
        let command = short(blamed.command.to_string());
        Self {
            operation,
            explanation: format!("operation {number} of client {client}: {command} {finding}\n{reason}"),
        }
    }

    /// The error for an event that is impossible in every state of the store.
    fn impossible(operation: OperationId, what: &str) -> Self {
        Self { operation, explanation: format!("operation {} {what}", operation.0) }
    }
}
