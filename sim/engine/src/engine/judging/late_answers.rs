//! Collects the answers that arrive after their operation has ended.
//!
//! A client repeats a slow read, and goes on with the first answer. If an earlier attempt then gets a different answer, that one must be
//! right too, at some moment between the start of the operation and its own arrival. The checkers allow one answer per operation, so the
//! inputs of the checkers are kept for a second check (`late_answer_check`).

use super::ClientEvent;
use crate::base::collections::sorted_map::SortedMap;
use crate::base::history::{ClientId, Completion, HistoryEvent, OperationId};
use crate::base::time::Time;
use crate::base::workloads::{Carrier, Command};
use crate::engine::specification::Specification;
use seaworthy_core::Application;
use seaworthy_core::types::{NodeId, Token};
use seaworthy_history::workloads::Rule;
use std::collections::BTreeMap;

/// What the checkers of a server's operations were told, and the answers that they missed.
pub struct LateAnswers<A: Application> {
    pub(super) specification: Specification<A>,
    pub carrier: Option<Carrier<A>>,
    pub inputs: Vec<CheckerInput<A>>,
    /// The smallest and the largest clock offset so far, in nanoseconds.
    clock_offset_range: Option<(i64, i64)>,
    /// Every operation, indexed by its id.
    pub operations: Vec<KnownOperation<A>>,
    pub(super) latest_operations: SortedMap<ClientId, OperationId>,
    /// The attempts whose host has not replied.
    attempts: BTreeMap<Token, OperationId>,
    /// The late answers, split into rounds that are checked separately. A round has at most one answer per operation, in
    /// order of arrival.
    pub(super) rounds: Vec<Vec<LateAnswer<A>>>,
    /// The number of late answers to operations other than plain reads. They aren't checked, because they may have changed
    /// what their client holds.
    pub(super) others: u64,
    /// The number of answers, whether late or not.
    pub(super) total: u64,
}

/// One recorded call to the checkers.
pub enum CheckerInput<A: Application> {
    Client(ClientEvent<A>),
    Expired(OperationId),
    Waived(Rule),
    PowerLoss(Time),
    Clock(i64),
}

pub struct KnownOperation<A: Application> {
    pub(super) client: ClientId,
    pub command: A::Command,
    has_ended: bool,
    /// The node whose answer has ended the operation.
    pub answered_by: Option<NodeId>,
    pub answers: Vec<A::Answer>,
    /// How many late answers it has had, which is also the round for its next one.
    late_answers: usize,
}

pub(super) struct LateAnswer<A: Application> {
    pub(super) operation: OperationId,
    pub(super) answer: A::Answer,
    pub(super) from: NodeId,
    pub(super) at: Time,
    /// How many checker inputs came before the answer.
    pub(super) position: usize,
}

impl<A: Application> LateAnswers<A> {
    pub(super) fn new(specification: &Specification<A>, carrier: Option<Carrier<A>>) -> Self {
        Self {
            specification: specification.clone(),
            carrier,
            inputs: Vec::new(),
            clock_offset_range: None,
            operations: Vec::new(),
            latest_operations: SortedMap::new(),
            attempts: BTreeMap::new(),
            rounds: Vec::new(),
            others: 0,
            total: 0,
        }
    }

    pub(super) fn note(&mut self, input: CheckerInput<A>) {
        match &input {
            CheckerInput::Client(HistoryEvent::Invoked { operation, client, command, .. }) => {
                self.latest_operations.insert(*client, *operation);
                self.operations.push(KnownOperation {
                    client: *client,
                    command: command.clone(),
                    has_ended: false,
                    answered_by: None,
                    answers: Vec::new(),
                    late_answers: 0,
                });
            }
            CheckerInput::Client(HistoryEvent::Completed { operation, completion, .. }) => {
                let known = &mut self.operations[operation.0 as usize];
                known.has_ended = true;
                if let Completion::Ok(answer) = completion {
                    known.answers.push(answer.clone());
                }
            }
            // Skip an offset that is no new extreme. The checkers keep only those, and each operation shows them every clock.
            CheckerInput::Clock(ahead)
                if self.clock_offset_range.is_some_and(|(least, most)| (least..=most).contains(ahead)) =>
            {
                return;
            }
            CheckerInput::Clock(ahead) => {
                let (least, most) = self.clock_offset_range.unwrap_or((*ahead, *ahead));
                self.clock_offset_range = Some((least.min(*ahead), most.max(*ahead)));
            }
            _ => {}
        }
        self.inputs.push(input);
    }

    /// Assigns an attempt to the client's latest operation. That is also right for a redundant copy of an answered request,
    /// because the copy is sent before the next operation begins.
    pub(super) fn on_sent(&mut self, client: ClientId, token: Token) {
        if let Some(operation) = self.latest_operations.get(&client) {
            self.attempts.insert(token, *operation);
        }
    }

    /// Records a reply just before the client receives it. `answer` is `None` for a refusal.
    pub(super) fn on_reply(&mut self, token: Token, from: NodeId, at: Time, answer: Option<&A::Answer>) {
        let Some(operation) = self.attempts.remove(&token) else { return };
        let Some(answer) = answer else { return };
        self.total += 1;
        let known = &self.operations[operation.0 as usize];
        if !known.has_ended {
            self.operations[operation.0 as usize].answered_by = Some(from);
            return;
        }
        if !self.is_plain_read(&known.command) {
            if known.answers.is_empty() {
                self.others += 1;
            }
            return;
        }
        let answer = self.as_in_history(&known.command, answer);
        let text = self.specification.text.answer;
        // Skip a repeated answer: if it was right earlier, it is still right with more time.
        if known.answers.iter().any(|earlier| text(earlier) == text(&answer)) {
            return;
        }
        let known = &mut self.operations[operation.0 as usize];
        known.answers.push(answer.clone());
        if self.rounds.len() == known.late_answers {
            self.rounds.push(Vec::new());
        }
        let position = self.inputs.len();
        self.rounds[known.late_answers].push(LateAnswer { operation, answer, from, at, position });
        known.late_answers += 1;
    }

    pub(super) fn await_read(&self) -> bool {
        let mut waiting = self.attempts.values();
        waiting.any(|operation| self.is_plain_read(&self.operations[operation.0 as usize].command))
    }

    fn is_plain_read(&self, command: &A::Command) -> bool {
        let is_of_subscription = |carrier: &Carrier<A>| {
            matches!((carrier.unpack_command)(command), Command::Subscribe { .. } | Command::Receive { .. })
        };
        A::is_read(command) && !self.carrier.as_ref().is_some_and(is_of_subscription)
    }

    /// Removes the padding from long values, as the history does.
    fn as_in_history(&self, command: &A::Command, answer: &A::Answer) -> A::Answer {
        let shortened = self.carrier.as_ref().and_then(|carrier| {
            let unpacked = (carrier.unpack_answer)(&(carrier.unpack_command)(command), answer).ok()?;
            Some((carrier.pack_answer)(unpacked.shortened()))
        });
        shortened.unwrap_or_else(|| answer.clone())
    }
}
