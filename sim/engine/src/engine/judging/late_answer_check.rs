//! Checks the history again at the end of a run, with the late answers in place of the others. This changes nothing in the run.

use super::client_operations::ClientOperations;
use super::late_answers::{CheckerInput, LateAnswer, LateAnswers};
use super::{Judge, WorldView, setup};
use crate::base::history::{ClientId, Completion, HistoryEvent, OperationId};
use crate::base::property::{Violation, rule};
use crate::interface::replica::Replica;
use seaworthy_core::Application;
use seaworthy_core::types::NodeId;
use seaworthy_log_parsers::printable;
use seaworthy_shared_types::server_counts::LateAnswerCounts;
use std::collections::BTreeMap;

/// How many characters of a command or an answer a report quotes.
const TEXT_MAX: usize = 80;

impl<A: Application> LateAnswers<A> {
    /// An unused client id for the late answer at `place` in a round. Each needs its own, because a client runs one
    /// operation at a time.
    fn stand_in_client(&self, place: usize) -> ClientId {
        let highest_in_use = self.latest_operations.keys().map(|client| client.0).max().unwrap_or(0);
        ClientId(highest_in_use + 1 + place as u32)
    }

    /// Replays the history to `checkers`, with the answers in `round` instead of the ones that ended their operations.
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
                    client: self.stand_in_client(place),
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
                        client: self.stand_in_client(*place),
                        command: command.clone(),
                        mode: *mode,
                        at: *at,
                    })?;
                }
                // Skip the completion that a late answer replaces.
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
            "\nThis concerns a late answer: at {}, {} answered {} to `{}` (operation {} of client {}), after the client had \
             retried or abandoned that read. Client {} stands for that attempt. To ignore late answers, pass `--without {}`.",
            late.at.since_start(),
            name_of(late.from),
            printable(&(text.answer)(&late.answer), TEXT_MAX),
            printable(&command, TEXT_MAX),
            late.operation.0,
            known.client.0,
            self.stand_in_client(place).0,
            rule::LATE_READS_ARE_RIGHT.name
        );
        violation
    }
}

impl<R: Replica> Judge<R> {
    /// Checks the late answers. Call this last, and only if nothing else in the run has failed.
    pub(crate) fn check_late_answers(&mut self, run: &WorldView<'_, R>) -> Result<(), Violation> {
        let is_on =
            self.operations.has_checkers() && !run.declaration.unchecked.names(rule::LATE_READS_ARE_RIGHT);
        if !is_on {
            return Ok(());
        }
        let Some(late) = self.operations.late_answers.as_deref_mut() else { return Ok(()) };
        let is_checked = true;
        for round in std::mem::take(&mut late.rounds) {
            let mut checkers =
                setup::operations(&late.specification, run.scenario, run.declaration, is_checked);
            checkers.late_answers = None;
            let verdict = late.check_round(&round, &mut checkers);
            verdict.map_err(|violation| {
                late.explain(&round, violation, &|node| run.declaration.name_of(node, run.hosts.len()))
            })?;
            // Put an undecided round back, so that `unjudged_late_answers` counts it.
            if checkers.is_undecided() {
                late.rounds.push(round);
            }
        }
        Ok(())
    }

    pub fn unjudged_late_answers(&self) -> LateAnswerCounts {
        self.operations.late_answers.as_ref().map_or_else(LateAnswerCounts::default, |late| {
            LateAnswerCounts {
                reads: late.rounds.iter().map(|round| round.len() as u64).sum(),
                others: late.others,
                total: late.total,
            }
        })
    }
}
