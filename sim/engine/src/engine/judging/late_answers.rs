//! Judges the answers that arrive after their operation has ended.
//!
//! A client repeats a slow read, and goes on with the first answer. If an earlier attempt then gets a different answer, that one must be
//! right too, at some moment between the start of the operation and its own arrival. The checkers allow one answer per operation, so the
//! history is checked again at the end of the run, with the late answers in place of the others. This changes nothing in the run.

use super::client_operations::ClientOperations;
use super::{ClientEvent, Judge, Situation, setup};
use crate::base::history::{ClientId, Completion, HistoryEvent, OperationId};
use crate::base::property::{Violation, rule};
use crate::base::short_text::printable;
use crate::base::sorted_map::SortedMap;
use crate::base::time::Time;
use crate::base::workloads::{Carrier, Command};
use crate::engine::report::LateAnswerCounts;
use crate::engine::specification::Specification;
use crate::interface::replica::Replica;
use seaworthy_core::Application;
use seaworthy_core::types::{NodeId, Token};
use seaworthy_history::workloads::Rule;
use std::collections::BTreeMap;

/// The most characters of a command or an answer in a sentence.
const TEXT_MAX: usize = 80;

/// What the checkers of a server's operations were told, and the answers that they missed.
pub(super) struct LateAnswers<A: Application> {
    specification: Specification<A>,
    carrier: Option<Carrier<A>>,
    inputs: Vec<CheckerInput<A>>,
    clocks: Option<(i64, i64)>,
    /// By the number of the operation.
    operations: Vec<KnownOperation<A>>,
    last_of_clients: SortedMap<ClientId, OperationId>,
    /// The attempts whose host has not replied.
    attempts: BTreeMap<Token, OperationId>,
    /// Each list has at most one answer per operation, in the order of their arrival.
    rounds: Vec<Vec<LateAnswer<A>>>,
    /// The late answers to operations other than plain reads. They may have changed what their client holds.
    others: u64,
}

pub(super) enum CheckerInput<A: Application> {
    Client(ClientEvent<A>),
    Expired(OperationId),
    Waived(Rule),
    PowerLoss(Time),
    Clock(i64),
}

struct KnownOperation<A: Application> {
    client: ClientId,
    command: A::Command,
    has_ended: bool,
    answers: Vec<A::Answer>,
    late_answers: usize,
}

struct LateAnswer<A: Application> {
    operation: OperationId,
    answer: A::Answer,
    from: NodeId,
    at: Time,
    /// The number of inputs before it.
    position: usize,
}

impl<A: Application> LateAnswers<A> {
    pub(super) fn new(specification: &Specification<A>, carrier: Option<Carrier<A>>) -> Self {
        Self {
            specification: specification.clone(),
            carrier,
            inputs: Vec::new(),
            clocks: None,
            operations: Vec::new(),
            last_of_clients: SortedMap::new(),
            attempts: BTreeMap::new(),
            rounds: Vec::new(),
            others: 0,
        }
    }

    pub(super) fn note(&mut self, input: CheckerInput<A>) {
        match &input {
            CheckerInput::Client(HistoryEvent::Invoked { operation, client, command, .. }) => {
                self.last_of_clients.insert(*client, *operation);
                self.operations.push(KnownOperation {
                    client: *client,
                    command: command.clone(),
                    has_ended: false,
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
            // The checkers keep only the extremes, and each operation shows them every clock.
            CheckerInput::Clock(ahead)
                if self.clocks.is_some_and(|(least, most)| (least..=most).contains(ahead)) =>
            {
                return;
            }
            CheckerInput::Clock(ahead) => {
                let (least, most) = self.clocks.unwrap_or((*ahead, *ahead));
                self.clocks = Some((least.min(*ahead), most.max(*ahead)));
            }
            _ => {}
        }
        self.inputs.push(input);
    }

    /// A needless copy of an answered request is sent before the next operation begins, so it belongs to the last one too.
    pub(super) fn on_sent(&mut self, client: ClientId, token: Token) {
        self.attempts.extend(self.last_of_clients.get(&client).map(|operation| (token, *operation)));
    }

    /// Comes before the client gets the reply. `answer` is `None` for a refusal.
    pub(super) fn on_reply(&mut self, token: Token, from: NodeId, at: Time, answer: Option<&A::Answer>) {
        let Some((operation, answer)) = self.attempts.remove(&token).zip(answer) else { return };
        let known = &self.operations[operation.0 as usize];
        if !known.has_ended {
            return;
        }
        if !self.is_plain_read(&known.command) {
            self.others += u64::from(known.answers.is_empty());
            return;
        }
        let answer = self.as_in_history(&known.command, answer);
        let text = self.specification.text.answer;
        // An answer that was right earlier is still right with more time.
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

    /// The history has a long value without its padding.
    fn as_in_history(&self, command: &A::Command, answer: &A::Answer) -> A::Answer {
        let shortened = self.carrier.as_ref().and_then(|carrier| {
            let unpacked = (carrier.unpack_answer)(&(carrier.unpack_command)(command), answer).ok()?;
            Some((carrier.pack_answer)(unpacked.shortened()))
        });
        shortened.unwrap_or_else(|| answer.clone())
    }

    /// A client has one operation at a time, so each late answer of a round belongs to a client of its own.
    fn stand_in(&self, place: usize) -> ClientId {
        ClientId(self.last_of_clients.keys().map(|client| client.0).max().unwrap_or(0) + 1 + place as u32)
    }

    fn check_round(
        &self,
        round: &[LateAnswer<A>],
        checkers: &mut ClientOperations<A>,
    ) -> Result<(), Violation> {
        let places =
            BTreeMap::from_iter(round.iter().enumerate().map(|(place, late)| (late.operation, place)));
        let mut due = round.iter().enumerate().peekable();
        for position in 0..=self.inputs.len() {
            while let Some((place, late)) = due.next_if(|(_, late)| late.position == position) {
                checkers.on_client(&HistoryEvent::Completed {
                    operation: late.operation,
                    client: self.stand_in(place),
                    completion: Completion::Ok(late.answer.clone()),
                    at: late.at,
                })?;
            }
            match self.inputs.get(position) {
                Some(CheckerInput::Client(HistoryEvent::Invoked {
                    operation, command, mode, at, ..
                })) if let Some(place) = places.get(operation) => {
                    checkers.on_client(&HistoryEvent::Invoked {
                        operation: *operation,
                        client: self.stand_in(*place),
                        command: command.clone(),
                        mode: *mode,
                        at: *at,
                    })?;
                }
                Some(CheckerInput::Client(HistoryEvent::Completed { operation, .. }))
                    if places.contains_key(operation) => {}
                Some(CheckerInput::Client(event)) => checkers.on_client(event)?,
                Some(CheckerInput::Expired(operation)) => checkers.on_expired(*operation),
                Some(CheckerInput::Waived(rule)) => checkers.waive(*rule),
                Some(CheckerInput::PowerLoss(at)) => checkers.on_power_loss(*at),
                Some(CheckerInput::Clock(ahead)) => checkers.on_clock(*ahead),
                None => checkers.on_end(None)?,
            }
        }
        Ok(())
    }

    /// Says which late answer the violation is about.
    fn explain(
        &self,
        round: &[LateAnswer<A>],
        mut violation: Violation,
        name_of: &dyn Fn(NodeId) -> String,
    ) -> Violation {
        let evidence = &mut violation.evidence;
        let place_of = |operation: &OperationId| round.iter().position(|late| late.operation == *operation);
        let place = evidence.operations.iter().find_map(place_of).unwrap_or(0);
        // The recorded history has other answers for these operations, so the report must not argue from it.
        evidence.operations.clear();
        evidence.orders.clear();
        evidence.cycle.clear();
        evidence.first_signs.clear();
        let late = &round[place];
        evidence.late_answer_at = Some(late.at);
        let known = &self.operations[late.operation.0 as usize];
        let text = &self.specification.text;
        let command = match &self.carrier {
            Some(carrier) => (carrier.unpack_command)(&known.command).checked().to_string(),
            None => (text.command)(&known.command),
        };
        violation.detail += &format!(
            "\nThis is about a late answer: at {}, {} answered {} to `{}` (operation {} of client {}), after the client had repeated or \
             given up that read. Client {} stands for that attempt. To ignore late answers, pass `--without {}`.",
            late.at.since_start(),
            name_of(late.from),
            printable(&(text.answer)(&late.answer), TEXT_MAX),
            printable(&command, TEXT_MAX),
            late.operation.0,
            known.client.0,
            self.stand_in(place).0,
            rule::LATE_READS_ARE_RIGHT.name
        );
        violation
    }
}

impl<R: Replica> Judge<R> {
    /// The last check of a run in which nothing else has failed.
    pub(crate) fn check_late_answers(&mut self, run: &Situation<'_, R>) -> Result<(), Violation> {
        let is_on =
            self.operations.has_checkers() && !run.declaration.unchecked.names(rule::LATE_READS_ARE_RIGHT);
        let Some(late) = self.operations.late_answers.as_deref_mut().filter(|_| is_on) else { return Ok(()) };
        for round in std::mem::take(&mut late.rounds) {
            let mut checkers = setup::operations(&late.specification, run.scenario, run.declaration, true);
            checkers.late_answers = None;
            let verdict = late.check_round(&round, &mut checkers);
            verdict.map_err(|violation| late.explain(&round, violation, &|node| run.name_of(node.into())))?;
            if checkers.is_undecided() {
                late.rounds.push(round);
            }
        }
        Ok(())
    }

    pub(crate) fn unjudged_late_answers(&self) -> LateAnswerCounts {
        self.operations.late_answers.as_ref().map_or_else(LateAnswerCounts::default, |late| {
            LateAnswerCounts {
                reads: late.rounds.iter().map(|round| round.len() as u64).sum(),
                others: late.others,
            }
        })
    }
}
