//! The checkers of a system that promises convergence instead of linearizability.
//!
//! They know no data type. Whether a state or an answer has the effect of an update is decided by functions of the system
//! under test. Only acknowledged updates are followed: any other may take effect at any time, or never.

mod convergence;
mod session_guarantees;

pub(crate) use convergence::{Replicas, difference, unequal};
pub(crate) use session_guarantees::SessionGuarantees;

use crate::base::collections::shared_sort::SharedSort;
use crate::base::excuse::Excuse;
use crate::base::history::{ClientId, Completion, HistoryEvent, OperationId};
use crate::base::property::{About, Property, Quoted, Sentence, Violation};
use seaworthy_core::Application;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::NodeId;
use seaworthy_log_parsers::printable;
use std::collections::BTreeMap;

/// The most characters of a command or an answer in a report.
const QUOTED_MAX: usize = 100;

/// The operations of a run, as far as these checkers need them.
pub(crate) struct ConvergentHistory<A: Application> {
    text: Text<A>,
    /// The open operations, of which each client has at most one.
    open: Vec<OpenOperation<A>>,
    /// The acknowledged updates, in the order of their answers.
    updates: Vec<Update<A>>,
    /// The position in `updates` of each update that has an id from [`Replicas::update_id`].
    ids: BTreeMap<String, usize>,
    sessions: SessionGuarantees<A>,
}

/// Writes commands and answers as scenarios do.
pub(crate) struct Text<A: Application> {
    pub(crate) command: fn(&A::Command) -> String,
    pub(crate) answer: fn(&A::Answer) -> String,
}

struct OpenOperation<A: Application> {
    operation: OperationId,
    command: A::Command,
    mode: ReadMode,
}

/// An operation that has ended with an answer.
struct Answered<A: Application> {
    operation: OperationId,
    client: ClientId,
    command: A::Command,
    answer: A::Answer,
}

/// An acknowledged update.
struct Update<A: Application> {
    answered: Answered<A>,
    /// A node that had the update when its client got the answer.
    first_holder: Option<NodeId>,
    /// The clients that have read it, each with the first such read.
    read_by: Vec<(ClientId, OperationId)>,
}

impl<A: Application> ConvergentHistory<A> {
    pub(crate) fn new(text: Text<A>, sessions: SessionGuarantees<A>) -> Self {
        Self { text, open: Vec::new(), updates: Vec::new(), ids: BTreeMap::new(), sessions }
    }

    /// A client began an operation, or learned how it ended.
    pub(crate) fn on_client(
        &mut self,
        event: &HistoryEvent<A::Command, A::Answer>,
        replicas: &dyn Replicas<A>,
    ) -> Result<(), Violation> {
        let (operation, client, completion) = match event {
            HistoryEvent::Invoked { operation, command, mode, .. } => {
                self.open.push(OpenOperation {
                    operation: *operation,
                    command: command.clone(),
                    mode: *mode,
                });
                return Ok(());
            }
            HistoryEvent::Completed { operation, client, completion, .. } => {
                (*operation, *client, completion)
            }
        };
        let position = self.open.iter().position(|open| open.operation == operation);
        let OpenOperation { command, mode, .. } =
            self.open.swap_remove(position.expect("an operation ends after it has begun"));
        let Completion::Ok(answer) = completion else { return Ok(()) };
        let answered = Answered { operation, client, command, answer: answer.clone() };
        if !A::is_read(&answered.command) {
            self.on_update(answered, replicas)
        } else if mode == ReadMode::Stale {
            // Don't check a stale read: its client accepts any earlier state.
            Ok(())
        } else {
            self.sessions.on_read(answered, &mut self.updates, &self.text)
        }
    }

    /// Whether one of the four properties of these checkers was judged in a run that has reached its end.
    pub(crate) fn was_judged(&self, property: Property, replicas: &dyn Replicas<A>) -> Result<(), Excuse> {
        let running = replicas.running();
        let shows_enough = if property == Property::CONVERGENCE {
            running.is_empty() || running.iter().any(|node| replicas.shows_value(*node))
        } else {
            self.updates.is_empty()
                || self.updates.iter().any(|update| replicas.can_follow(&update.answered.answer))
        };
        if !shows_enough {
            return Err(Excuse::NotShown);
        }
        match property {
            Property::READ_YOUR_WRITES => Excuse::unless_exercised(self.sessions.has_read_own),
            Property::MONOTONIC_READS => Excuse::unless_exercised(self.sessions.has_read_again),
            Property::CONVERGENCE if 1 < running.len() => Ok(()),
            Property::NO_LOST_UPDATES if self.updates.is_empty() => Err(Excuse::NoOccasion),
            _ if replicas.is_any_down() => Err(Excuse::HostDown),
            Property::NO_LOST_UPDATES => Excuse::unless_exercised(!running.is_empty()),
            _ => Err(Excuse::NoOccasion),
        }
    }

    /// Records an acknowledged update. If an earlier one has the same id, the system has lost that one.
    fn on_update(&mut self, answered: Answered<A>, replicas: &dyn Replicas<A>) -> Result<(), Violation> {
        let id = replicas.update_id(answered.pair());
        let first_holder =
            replicas.running().into_iter().find(|node| replicas.contains(*node, answered.pair()));
        if let Some(id) = id
            && let Some(earlier) = self.ids.insert(id.clone(), self.updates.len())
        {
            let mut both = [&self.updates[earlier].answered, &answered];
            both.sort_shared_by_key(|update| update.operation);
            let [earlier, later] = both;
            let crash = convergence::crash_text(replicas.last_crashed_with(earlier.pair()));
            let earlier = earlier.describe(&self.text);
            let later = later.describe(&self.text);
            let id = printable(&id, QUOTED_MAX);
            let detail = format!(
                "{earlier} was acknowledged, but is lost: {later} was given the same id, {id}{crash}"
            )
            .about(&[&earlier, &later, &Quoted(&id), &crash]);
            return Err(Violation {
                node: first_holder,
                ..Violation::new(Property::NO_LOST_UPDATES, detail)
            });
        }
        let mut update = Update { answered, first_holder, read_by: Vec::new() };
        let verdict = self.sessions.on_update(&mut update, &self.text);
        self.updates.push(update);
        verdict
    }
}

impl<A: Application> Answered<A> {
    fn pair(&self) -> (&A::Command, &A::Answer) {
        (&self.command, &self.answer)
    }

    /// Describes the operation as in `operation 5 (c2: {"Add":3} → true)`. Explanations find the operation by its number.
    fn describe(&self, text: &Text<A>) -> Sentence {
        let [command, answer] = [(text.command)(&self.command), (text.answer)(&self.answer)]
            .map(|text| printable(&text, QUOTED_MAX));
        format!("operation {} (c{}: {command} → {answer})", self.operation.0, self.client.0).about(&[
            &self.operation,
            &Quoted(&command),
            &Quoted(&answer),
        ])
    }
}
