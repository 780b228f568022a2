//! The workloads of a server, as the checkers of `seaworthy-history` judge them.

use super::power_losses::{Finding, PowerLosses};
use crate::base::collections::sorted_map::SortedMap;
use crate::base::declarations::declaration::Declaration;
use crate::base::excuse::Excuse;
use crate::base::history::{ClientId, HistoryEvent, OperationId};
use crate::base::property::{Evidence, Property, PropertyRule, Violation};
use crate::base::time::{Span, Time};
use crate::base::workloads::{Carrier, Command, Kind, KindExt, promises};
use crate::checking::ApplicationChecker;
use seaworthy_core::Application;
use seaworthy_history::workloads::{Anomaly, Checker, Promises, Rule};
use seaworthy_history::{Budget, Value};
use std::time::Duration;

/// The search for a prefix makes many checks, so each gets a small budget.
const BUDGET_OF_CUT: Budget = Budget { steps: 500_000 };

pub(crate) struct WorkloadChecker<A: Application> {
    carrier: Carrier<A>,
    checker: Checker,
    /// How long the final reads wait before they settle.
    time_limit: Span,
    /// The client of each operation. The checker numbers operations as the run does.
    clients: Vec<ClientId>,
    open: SortedMap<OperationId, Command>,
    settings: Settings,
    /// `None` unless a power loss may discard updates.
    power_losses: Option<PowerLosses>,
    /// The workloads that were tested before the last power loss, when `checker` was replaced.
    tested: Vec<Kind>,
    /// Whether an earlier checker, or the search for a prefix, ran out of its budget.
    is_undecided: bool,
    has_lost_last_updates: bool,
    /// The operation whose end showed the checker that an answer is wrong, while it can't tell yet which rule that breaks.
    doubtful_since: Option<OperationId>,
}

/// What a new checker needs.
struct Settings {
    promises: Promises,
    off: Vec<Rule>,
    /// The least and the most nanoseconds by which any clock has been ahead.
    clocks: Option<(i64, i64)>,
}

impl Settings {
    fn new(declaration: &Declaration, off: impl Fn(&PropertyRule) -> bool) -> Self {
        let off = Vec::from_iter(Rule::ALL.iter().copied().filter(|rule| off(property_rule(*rule))));
        Self { promises: promises(declaration.workloads()), off, clocks: None }
    }

    fn checker(&self) -> Checker {
        let mut checker = Checker::new(self.promises.clone(), &self.off);
        checker.allow_clock_error(self.clock_error());
        checker
    }

    /// The largest difference between two clocks. It matters because one node may begin a lease, and another may end it.
    fn clock_error(&self) -> Duration {
        Duration::from_nanos(self.clocks.map_or(0, |(least, most)| most.abs_diff(least)))
    }
}

/// The checker for the promises of a server, without the rules that are `off`.
pub fn checker_without(declaration: &Declaration, off: impl Fn(&PropertyRule) -> bool) -> Checker {
    Settings::new(declaration, off).checker()
}

fn property_rule(rule: Rule) -> &'static PropertyRule {
    PropertyRule::named(rule.name()).expect("the table has each rule of a workload")
}

impl<A: Application> WorkloadChecker<A> {
    pub(crate) fn new(carrier: Carrier<A>, declaration: &Declaration, within: Span, nodes: u64) -> Self {
        let settings = Settings::new(declaration, |rule| declaration.unchecked.excuses(rule));
        let power_losses = if declaration.loses_last_updates() {
            // In a cluster, a stale read may still show a lost update, because another node has it.
            let lingering =
                declaration.workloads().iter().filter(|workload| 1 < nodes && workload.has_stale_reads());
            let is_single_node = nodes == 1;
            Some(PowerLosses::new(is_single_node, lingering.map(|workload| workload.kind).collect()))
        } else {
            None
        };
        Self {
            carrier,
            checker: settings.checker(),
            time_limit: declaration.final_reads_time_limit(within),
            clients: Vec::new(),
            open: SortedMap::new(),
            settings,
            power_losses,
            tested: Vec::new(),
            is_undecided: false,
            has_lost_last_updates: false,
            doubtful_since: None,
        }
    }

    fn describe_operation(&self, operation: usize) -> String {
        format!("operation {operation} of client {}", self.clients[operation].0)
    }

    /// Checks that each power loss has left a prefix of the updates.
    fn judge_prefixes(&mut self) -> Result<(), Violation> {
        let Some(losses) = &self.power_losses else { return Ok(()) };
        match losses.judge(&|| self.settings.checker().with_budget(BUDGET_OF_CUT)) {
            Finding::NothingLost => {}
            Finding::PrefixRemains => self.has_lost_last_updates = true,
            Finding::Undecided => self.is_undecided = true,
            Finding::Gap { at, mut missing, witness } => {
                if !missing.operations.contains(&witness) {
                    missing.operations.push(witness);
                }
                let gap = format!(
                    ". The power loss at {} may discard the last updates, but no prefix of them fits both that and the answer to `{}` ({})",
                    at.since_start(),
                    losses.command(witness),
                    self.describe_operation(witness)
                );
                let mut violation = self.violation(&missing, &gap);
                // Add the witness, because the missing update is only wrong together with it.
                violation.evidence.first_signs.push(OperationId(witness as u64));
                return Err(violation);
            }
        }
        Ok(())
    }

    /// See [`Evidence::first_signs`].
    fn first_signs(&self, anomaly: &Anomaly) -> Vec<OperationId> {
        match self.doubtful_since {
            Some(operation) => vec![operation],
            // No answer is wrong here, and the message could have been lost at any time.
            None if anomaly.rule == Rule::QueueLost => Vec::new(),
            None => anomaly.operations.iter().map(|number| OperationId(*number as u64)).collect(),
        }
    }

    /// The violation for an anomaly, with `more` appended to its text.
    fn violation(&self, anomaly: &Anomaly, more: &str) -> Violation {
        let name = |operation| self.describe_operation(operation);
        let evidence = Evidence {
            operations: anomaly.operations.iter().map(|number| OperationId(*number as u64)).collect(),
            first_signs: self.first_signs(anomaly),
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
        let mut detail = anomaly.sentence(&name) + more;
        if anomaly.rule == Rule::QueueLost {
            detail += &format!(". The final reads waited {}", self.time_limit);
            if self.settings.promises.redelivers {
                detail += ". If the queue redelivers later than that, declare `redelivers_within`";
            }
        }
        property_rule(anomaly.rule).violation(None, detail).with_evidence(evidence)
    }
}

impl<A: Application> ApplicationChecker<A> for WorkloadChecker<A> {
    fn on_client(&mut self, event: &HistoryEvent<A::Command, A::Answer>) -> Result<(), Violation> {
        let (HistoryEvent::Invoked { at, .. } | HistoryEvent::Completed { at, .. }) = event;
        self.checker.set_time(Duration::from_nanos(at.0));
        match event {
            HistoryEvent::Invoked { operation, client, command, .. } => {
                let command = (self.carrier.unpack_command)(command);
                let checked = match &mut self.power_losses {
                    Some(losses) => losses.call(*at, client.0.into(), command.checked(), command.is_read()),
                    None => command.checked(),
                };
                let number = self.checker.call(client.0.into(), checked);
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
                let number = operation.0 as usize;
                let outcome = completion.checked();
                match &mut self.power_losses {
                    Some(losses) => losses.end(*at, number, outcome, &mut self.checker),
                    None => self.checker.end(number, outcome),
                }
                self.checker.check().map_err(|anomaly| self.violation(&anomaly, ""))?;
                if self.checker.has_doubt() {
                    self.doubtful_since.get_or_insert(*operation);
                } else {
                    self.doubtful_since = None;
                }
                Ok(())
            }
        }
    }

    fn was_exercised(&self, property: Property) -> bool {
        Kind::of(property).is_some_and(|kind| self.tested.contains(&kind) || self.checker.was_tested(kind))
    }

    /// Reports a wrong answer whose rule was still open. It came before the violation that ended the run, so it replaces that
    /// one, unless that is about a workload or the process protocol.
    fn on_end(&mut self, violated: Option<Property>) -> Result<(), Violation> {
        let is_final = |property| Kind::of(property).is_some() || property == Property::ProcessProtocol;
        if violated.is_some_and(is_final) {
            return Ok(());
        }
        self.checker.finish().map_err(|anomaly| self.violation(&anomaly, ""))?;
        self.judge_prefixes()
    }

    fn on_power_loss(&mut self, at: Time) {
        // Don't replace a checker that has found an anomaly: it reports that on its next check.
        if self.power_losses.is_none() || self.checker.finish().is_err() {
            return;
        }
        self.tested =
            Vec::from_iter(Kind::ALL.into_iter().filter(|kind| self.was_exercised(kind.property())));
        self.is_undecided = self.is_undecided();
        if let Some(losses) = &mut self.power_losses {
            self.checker = losses.lose_power(at, &|| self.settings.checker());
        }
    }

    fn on_expired(&mut self, operation: OperationId) {
        self.checker.expire(operation.0 as usize);
        if let Some(losses) = &mut self.power_losses {
            losses.expire(operation.0 as usize);
        }
    }

    fn waive(&mut self, rule: Rule) {
        self.checker.switch_off(rule);
        self.settings.off.push(rule);
    }

    fn on_clock(&mut self, ahead: i64) {
        let (least, most) = self.settings.clocks.get_or_insert((ahead, ahead));
        *least = ahead.min(*least);
        *most = ahead.max(*most);
        self.checker.allow_clock_error(self.settings.clock_error());
    }

    fn excused(&self) -> Vec<(Rule, Excuse)> {
        let mut excused = Vec::new();
        if self.has_lost_last_updates {
            let kinds = Kind::ALL.into_iter().filter(|kind| *kind != Kind::Lock);
            excused.extend(kinds.map(|kind| (kind.rule_of_final_reads(), Excuse::LastUpdatesLost)));
        }
        excused.extend(self.checker.excused_by_clocks().iter().map(|rule| (*rule, Excuse::WrongClock)));
        if self.checker.may_have_swallowed() {
            excused.push((Rule::QueueLost, Excuse::UnknownTake));
        }
        excused
    }

    fn is_undecided(&self) -> bool {
        self.is_undecided || Kind::ALL.iter().any(|kind| self.checker.is_undecided(*kind))
    }
}
