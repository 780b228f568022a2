//! Linearizability of any application, if nodes show only their answers: a search for an order of the operations.

use super::application_checker::SeenAnswers;
use crate::base::collections::sorted_map::SortedMap;
use crate::base::history::{Completion, HistoryEvent, OperationId};
use crate::base::property::{Property, Violation};
use crate::base::text::short_text::short_debug;
use crate::checking::ApplicationChecker;
use crate::checking::linearizability::{client_number, evidence_of, process_number};
use seaworthy_core::Application;
use seaworthy_core::raft::ReadMode;
use seaworthy_history::{Budget, Model, OnlineChecker, OpenOperation, Outcome};

/// This is less than for the key-value store, because a step of an unknown model may be slow.
const BUDGET: Budget = Budget { steps: 20_000_000 };

/// The search, and the operations that have not ended.
pub struct LinearizableBySearch<M: Model> {
    model: M,
    checker: OnlineChecker<M>,
    /// The number of events so far. It serves as their time, since several can happen at the same virtual time.
    events: u64,
    /// The open operations. Their commands are kept only until some answer has depended on the state.
    open: SortedMap<OperationId, (OpenOperation, Option<M::Command>)>,
    stale_reads: SortedMap<OperationId, M::Command>,
    answers: SeenAnswers,
}

impl<M: Model + Clone> LinearizableBySearch<M> {
    pub fn new(model: M) -> Self {
        let checker = OnlineChecker::new(model.clone(), BUDGET);
        Self {
            model,
            checker,
            events: 0,
            open: SortedMap::new(),
            stale_reads: SortedMap::new(),
            answers: SeenAnswers::default(),
        }
    }

    fn end(&mut self, operation: OperationId, outcome: Outcome<M::Answer>) -> Result<(), Violation> {
        if let Some(read) = self.stale_reads.remove(&operation) {
            self.answers.stale |= outcome.answer().is_some();
            let wrong = outcome.answer().filter(|answer| !self.checker.could_have_answered(&read, answer));
            let Some(answer) = wrong.map(short_debug) else { return Ok(()) };
            let detail =
                format!("{} answered {answer}, but no state so far gives this answer", short_debug(&read));
            return Err(Violation::new(Property::StaleReads, detail));
        }
        let (open, command) =
            self.open.remove(&operation).expect("an operation ends once, after it has begun");
        if let Some((command, answer)) = command.zip(outcome.answer()) {
            self.answers.note(&self.model, &command, answer);
        }
        self.checker.end(open, outcome, self.events);
        self.checker.check().map_err(|found| {
            let evidence = evidence_of(&found);
            let wrong = evidence.operations[0];
            let reason = found.explanation.reason(&found.history, |other| {
                format!(
                    "{} of client {}",
                    self.model.describe(&other.command, other.outcome.answer()),
                    client_number(other.process)
                )
            });
            let detail =
                format!("no order of the operations gives the result of operation {}\n{reason}", wrong.0);
            Violation::new(Property::Linearizability, detail).with_evidence(evidence)
        })
    }
}

impl<A: Application, M> ApplicationChecker<A> for LinearizableBySearch<M>
where
    M: Model<Command: From<A::Command>, Answer: From<A::Answer>> + Clone,
{
    fn on_client(&mut self, event: &HistoryEvent<A::Command, A::Answer>) -> Result<(), Violation> {
        self.events += 1;
        match event {
            HistoryEvent::Invoked { operation, command, mode: ReadMode::Stale, .. }
                if A::is_read(command) =>
            {
                self.stale_reads.insert(*operation, command.clone().into());
            }
            HistoryEvent::Invoked { operation, client, command, .. } => {
                let open = self.checker.call(
                    process_number(*operation, *client),
                    command.clone().into(),
                    self.events,
                );
                let kept_command = (!self.answers.depends_on_state).then(|| command.clone().into());
                self.open.insert(*operation, (open, kept_command));
            }
            HistoryEvent::Completed { operation, completion, .. } => {
                let answered: Completion<M::Answer> = completion.map(|answer| answer.clone().into());
                self.end(*operation, answered.into())?;
            }
        }
        Ok(())
    }

    fn was_exercised(&self, property: Property) -> bool {
        self.answers.have_exercised(property)
    }

    fn is_undecided(&self) -> bool {
        0 < self.checker.undecided()
    }
}
