//! The workloads of a server, as the checkers of `seaworthy-history` judge them.

use crate::base::declaration::Declaration;
use crate::base::excuse::Excuse;
use crate::base::history::{ClientId, HistoryEvent, OperationId};
use crate::base::property::{Evidence, Property, PropertyRule, Violation};
use crate::base::sorted_map::SortedMap;
use crate::base::time::Span;
use crate::base::workloads::{Carrier, Command, Kind, KindExt, promises};
use crate::checking::ApplicationChecker;
use seaworthy_core::Application;
use seaworthy_history::Value;
use seaworthy_history::workloads::{Anomaly, Checker, Rule};
use std::time::Duration;

pub(crate) struct WorkloadChecker<A: Application> {
    carrier: Carrier<A>,
    checker: Checker,
    /// How long the read-back waits before it settles.
    patience: Span,
    redelivers: bool,
    /// By operation. The checker numbers operations as the run does.
    clients: Vec<ClientId>,
    open: SortedMap<OperationId, Command>,
    /// The least and the most nanoseconds by which any clock has been ahead.
    clocks: Option<(i64, i64)>,
}

/// The checker for the promises of a server, without the rules that are `off`.
pub(crate) fn checker_without(declaration: &Declaration, off: impl Fn(&PropertyRule) -> bool) -> Checker {
    let off = Vec::from_iter(Rule::ALL.iter().copied().filter(|rule| off(row_of(*rule))));
    Checker::new(promises(declaration.workloads()), &off)
}

fn row_of(rule: Rule) -> &'static PropertyRule {
    PropertyRule::named(rule.name()).expect("the table has each rule of a workload")
}

impl<A: Application> WorkloadChecker<A> {
    pub(crate) fn new(carrier: Carrier<A>, declaration: &Declaration, within: Span) -> Self {
        let checker = checker_without(declaration, |rule| declaration.unchecked.excuses(rule));
        let (patience, redelivers) =
            (declaration.read_back_patience(within), promises(declaration.workloads()).redelivers);
        Self {
            carrier,
            checker,
            patience,
            redelivers,
            clients: Vec::new(),
            open: SortedMap::new(),
            clocks: None,
        }
    }

    fn violation(&self, anomaly: &Anomaly) -> Violation {
        let name = |number: usize| format!("operation {number} of client {}", self.clients[number].0);
        let evidence = Evidence {
            operations: anomaly.operations.iter().map(|number| OperationId(*number as u64)).collect(),
            cycle: anomaly.cycle(&name),
            anomaly: Some(anomaly.rule),
            value: anomaly.value.as_ref().and_then(|value| match value {
                Value::Integer(number) => Some(number.to_string()),
                Value::Text(text) => Some(String::from(&**text)),
                Value::Nil => None,
            }),
            never_written: anomaly.has_no_origin,
            ..Evidence::default()
        };
        let mut detail = anomaly.sentence(&name);
        if anomaly.rule == Rule::QueueLost {
            detail += &format!(". The read-back has waited {}", self.patience);
            if self.redelivers {
                detail += ". If the queue redelivers later than that, declare `redelivers_within`";
            }
        }
        row_of(anomaly.rule).violation(None, detail).with_evidence(evidence)
    }
}

impl<A: Application> ApplicationChecker<A> for WorkloadChecker<A> {
    fn on_client(&mut self, event: &HistoryEvent<A::Command, A::Answer>) -> Result<(), Violation> {
        let (HistoryEvent::Invoked { at, .. } | HistoryEvent::Completed { at, .. }) = event;
        self.checker.set_time(Duration::from_nanos(at.0));
        match event {
            HistoryEvent::Invoked { operation, client, command, .. } => {
                let command = (self.carrier.unpack_command)(command);
                let number = self.checker.call(client.0.into(), command.checked());
                assert_eq!(number as u64, operation.0, "operations are numbered in the order of their calls");
                self.clients.push(*client);
                self.open.insert(*operation, command);
                Ok(())
            }
            HistoryEvent::Completed { operation, completion, .. } => {
                let command =
                    self.open.remove(operation).expect("an operation ends once, after it has begun");
                let completion = (self.carrier.unpack_completion(&command, completion))
                    .map_err(|mistake| Violation::new(Property::ProcessProtocol, mistake))?;
                self.checker.end(operation.0 as usize, completion.checked());
                self.checker.check().map_err(|anomaly| self.violation(&anomaly))
            }
        }
    }

    fn was_fed(&self, property: Property) -> bool {
        Kind::of(property).is_some_and(|kind| self.checker.was_tested(kind.checked()))
    }

    /// A wrong answer that waits for its name came before any other violation.
    fn on_end(&mut self, violated: Option<Property>) -> Result<(), Violation> {
        if violated
            .is_some_and(|property| Kind::of(property).is_some() || property == Property::ProcessProtocol)
        {
            return Ok(());
        }
        self.checker.finish().map_err(|anomaly| self.violation(&anomaly))
    }

    fn on_expired(&mut self, operation: OperationId) {
        self.checker.expire(operation.0 as usize);
    }

    fn waive(&mut self, rule: Rule) {
        self.checker.switch_off(rule);
    }

    /// One node may begin a lease, and another may end it.
    fn on_clock(&mut self, ahead: i64) {
        let (least, most) = self.clocks.get_or_insert((ahead, ahead));
        (*least, *most) = (ahead.min(*least), ahead.max(*most));
        self.checker.allow_clock_error(Duration::from_nanos(most.abs_diff(*least)));
    }

    fn excused(&self) -> Vec<(Rule, Excuse)> {
        let swallowed = self.checker.may_have_swallowed().then_some((Rule::QueueLost, Excuse::UnknownTake));
        let by_clocks = self.checker.excused_by_clocks().iter().map(|rule| (*rule, Excuse::WrongClock));
        by_clocks.chain(swallowed).collect()
    }

    fn is_undecided(&self) -> bool {
        Kind::ALL.iter().any(|kind| self.checker.is_undecided(kind.checked()))
    }
}
