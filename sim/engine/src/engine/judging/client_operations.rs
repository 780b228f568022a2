//! Follows each operation from its client into the log, for the checkers that understand commands.

use super::late_answers::{CheckerInput, LateAnswers};
use crate::base::collections::sorted_map::SortedMap;
use crate::base::excuse::Excuse;
use crate::base::history::{ClientId, Completion, HistoryEvent, OperationId};
use crate::base::property::{Property, Unchecked, Violation};
use crate::base::time::Time;
use crate::checking::ApplicationChecker;
use seaworthy_core::Application;
use seaworthy_core::state_machine::{Operation, Request};
use seaworthy_core::types::{Bytes, LogIndex, NodeId, SessionId, Token};
use seaworthy_history::workloads::Rule;
use std::collections::BTreeMap;

/// The operations of a run, and their checkers.
pub struct ClientOperations<A: Application> {
    checkers: Vec<Box<dyn ApplicationChecker<A>>>,
    unchecked: Unchecked,
    /// Whether commands are tracked at all. Only custom properties and some checkers need them.
    keeps_commands: bool,
    open: SortedMap<ClientId, OpenOperation<A>>,
    /// The writes that were sent and have not run, by session and number.
    sent: BTreeMap<(SessionId, u64), (OperationId, A::Command)>,
    /// The commands that have run, in order.
    executed: Vec<A::Command>,
    /// The log index of each command in `executed`.
    indexes: Vec<LogIndex>,
    pub(super) answered: Vec<(A::Command, A::Answer)>,
    /// `None` unless the system is a server.
    pub late_answers: Option<Box<LateAnswers<A>>>,
}

struct OpenOperation<A: Application> {
    id: OperationId,
    command: A::Command,
    is_sent: bool,
}

impl<A: Application> ClientOperations<A> {
    pub(super) fn new(
        checkers: Vec<Box<dyn ApplicationChecker<A>>>,
        unchecked: Unchecked,
        has_custom_properties: bool,
    ) -> Self {
        Self {
            keeps_commands: has_custom_properties
                || checkers.iter().any(|checker| checker.needs_executions()),
            checkers,
            unchecked,
            open: SortedMap::new(),
            sent: BTreeMap::new(),
            executed: Vec::new(),
            indexes: Vec::new(),
            answered: Vec::new(),
            late_answers: None,
        }
    }

    pub(super) fn on_client(&mut self, event: &HistoryEvent<A::Command, A::Answer>) -> Result<(), Violation> {
        if self.keeps_commands {
            self.track_command(event);
        }
        self.keep_input(|| CheckerInput::Client(event.clone()));
        self.check(|checker| checker.on_client(event))
    }

    /// Keeps the command of an operation that begins, and pairs it with its answer when the operation ends.
    fn track_command(&mut self, event: &HistoryEvent<A::Command, A::Answer>) {
        match event {
            HistoryEvent::Invoked { operation, client, command, .. } => {
                self.open.insert(
                    *client,
                    OpenOperation { id: *operation, command: command.clone(), is_sent: false },
                );
            }
            HistoryEvent::Completed { client, completion, .. } => {
                if let (Some(open), Completion::Ok(answer)) = (self.open.remove(client), completion) {
                    self.answered.push((open.command, answer.clone()));
                }
            }
        }
    }

    /// Keeps what the checkers are told, in case a late answer needs a second check.
    #[inline(always)]
    fn keep_input(&mut self, input: impl FnOnce() -> CheckerInput<A>) {
        if let Some(late_answers) = &mut self.late_answers {
            late_answers.note(input());
        }
    }

    /// A reply is about to reach its client. `answer` is `None` for a refusal.
    #[inline(always)]
    pub(crate) fn on_reply(&mut self, token: Token, from: NodeId, at: Time, answer: Option<&A::Answer>) {
        if let Some(late_answers) = &mut self.late_answers {
            late_answers.on_reply(token, from, at, answer);
        }
    }

    /// Whether any read that was sent to a server is still waiting for its reply.
    pub fn await_read(&self) -> bool {
        self.late_answers.as_ref().is_some_and(|late_answers| late_answers.await_read())
    }

    pub(super) fn has_checkers(&self) -> bool {
        !self.checkers.is_empty()
    }

    pub(crate) fn on_sent(&mut self, client: ClientId, token: Token, request: &Request<A::Command>) {
        if let Some(late_answers) = &mut self.late_answers {
            late_answers.on_sent(client, token);
        }
        if let Some(open) = self.open.get_mut(&client)
            && !open.is_sent
            && let Operation::Command(command) = &request.operation
            && !A::is_read(command)
        {
            open.is_sent = true;
            self.sent.insert((request.session, request.sequence), (open.id, command.clone()));
        }
    }

    /// Notes that a node has executed a request. Only the first node to execute it counts.
    pub(crate) fn on_executed(
        &mut self,
        index: LogIndex,
        request: (SessionId, u64),
    ) -> Result<(), Violation> {
        let Some((operation, command)) = self.sent.remove(&request) else { return Ok(()) };
        self.check(|checker| checker.on_executed(index, operation, &command))?;
        self.executed.push(command);
        self.indexes.push(index);
        Ok(())
    }

    /// See [`ApplicationChecker::on_end`]. After a panic the checkers may be half way through an event.
    pub(super) fn on_end(&mut self, violated: Option<Property>) -> Result<(), Violation> {
        if violated == Some(Property::NoPanic) {
            return Ok(());
        }
        self.check(|checker| checker.on_end(violated))
    }

    /// Tells the checkers that this key will get no more operations.
    pub(crate) fn on_retired(&mut self, key: &Bytes) {
        self.checkers.iter_mut().for_each(|checker| checker.on_retired(key));
    }

    /// Tells the checkers that an unanswered operation can no longer take effect.
    pub fn on_expired(&mut self, operation: OperationId) {
        self.keep_input(|| CheckerInput::Expired(operation));
        self.checkers.iter_mut().for_each(|checker| checker.on_expired(operation));
    }

    pub(super) fn waive(&mut self, rule: Rule) {
        self.keep_input(|| CheckerInput::Waived(rule));
        self.checkers.iter_mut().for_each(|checker| checker.waive(rule));
    }

    pub fn on_power_loss(&mut self, at: Time) {
        self.keep_input(|| CheckerInput::PowerLoss(at));
        self.checkers.iter_mut().for_each(|checker| checker.on_power_loss(at));
    }

    /// Tells the checkers how many nanoseconds a node's clock is ahead.
    pub fn on_clock(&mut self, ahead: i64) {
        self.keep_input(|| CheckerInput::Clock(ahead));
        self.checkers.iter_mut().for_each(|checker| checker.on_clock(ahead));
    }

    pub(super) fn was_exercised(&self, property: Property) -> bool {
        self.checkers.iter().any(|checker| checker.was_exercised(property))
    }

    pub(super) fn excused(&self) -> Vec<(Rule, Excuse)> {
        self.checkers.iter().flat_map(|checker| checker.excused()).collect()
    }

    pub(super) fn is_undecided(&self) -> bool {
        self.checkers.iter().any(|checker| checker.is_undecided())
    }

    pub(super) fn executed_up_to(&self, applied: LogIndex) -> &[A::Command] {
        &self.executed[..self.indexes.partition_point(|index| *index <= applied)]
    }

    fn check(
        &mut self,
        each: impl Fn(&mut dyn ApplicationChecker<A>) -> Result<(), Violation>,
    ) -> Result<(), Violation> {
        self.checkers.iter_mut().try_for_each(|checker| self.unchecked.filter(each(checker.as_mut())))
    }
}
