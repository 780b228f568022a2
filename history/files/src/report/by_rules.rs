//! Feeds a recorded history to the [`Checker`] of the workloads, and shows its anomaly.

use super::rules::Rules;
use super::{Counterexample, Report, ReportedVerdict, SHOWN_MAX, ShownOperation};
use crate::formats::History;
use seaworthy_history::models::ListAccess;
use seaworthy_history::safe_text::shell_quoted;
use seaworthy_history::workloads::{Anomaly, Answer, Checker, Command, Rule, Workload};
use seaworthy_history::{Budget, CycleStep, Operation, Outcome};
use std::collections::BTreeSet;
use std::time::Duration;

/// The result for a history.
pub(super) struct Judgement {
    pub(super) report: Report,
    pub(super) findings: Findings,
}

/// The results that don't fit in a [`Report`].
#[derive(Default)]
pub(super) struct Findings {
    pub(super) rule: Option<Rule>,
    /// See [`FileReport::cycle`](super::FileReport::cycle).
    pub(super) cycle: Vec<CycleStep>,
    /// The number of the judged operations that ended with `ok`.
    pub(super) answered: usize,
    /// See [`FileReport::why_unchecked`](super::FileReport::why_unchecked).
    pub(super) why_unchecked: Option<String>,
    /// Why a pass may say little, each as a clause.
    pub(super) warnings: Vec<String>,
}

/// A history with the commands and answers of some model, and the functions that convert them to a
/// workload's.
pub(super) struct Recording<'a, C, A> {
    pub(super) history: &'a History<C, A>,
    pub(super) command: fn(&C) -> Command,
    /// Converts an answer, or returns `None` if it is unknown.
    pub(super) answer: fn(&A) -> Option<Answer>,
    /// Whether the history's format can express a [`Command::Settle`].
    pub(super) can_settle: bool,
    /// The call and end of each operation in nanoseconds, or `None` unless all are known.
    pub(super) times: Option<Vec<[u64; 2]>>,
}

/// A call or an end. Calls sort before ends, so an operation that starts when another one ends is concurrent with it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Event {
    time: u64,
    is_end: bool,
    /// The index of its operation.
    index: usize,
}

impl<C, A> Recording<'_, C, A> {
    pub(super) fn judge(&self, rules: &Rules, budget: Budget) -> Judgement {
        let operations = &self.history.operations;
        let mut findings = Findings::default();
        let workloads =
            Vec::from_iter(operations.iter().map(|operation| (self.command)(&operation.command).workload()));
        let is_judged =
            |index: &usize| workloads[*index].is_none_or(|workload| rules.workloads.contains(&workload));
        let mut events = Vec::new();
        for index in (0..operations.len()).filter(is_judged) {
            let Operation { call, end, outcome, .. } = &operations[index];
            events.push(Event { time: *call, is_end: false, index });
            if *end != u64::MAX {
                events.push(Event { time: *end, is_end: true, index });
            }
            findings.answered += usize::from(outcome.is_certain() && workloads[index].is_some());
        }
        events.sort_unstable();
        let mut checker = Checker::new(rules.promises.clone(), &rules.off).with_budget(budget);
        // The checker numbers the operations itself. These lists map its numbers to our indices, and back.
        let mut indices = Vec::new();
        let mut numbers = vec![0; operations.len()];
        for Event { is_end, index, .. } in events {
            if let Some(times) = &self.times {
                let [call, end] = times[index];
                checker.set_time(Duration::from_nanos(if is_end { end } else { call }));
            }
            if is_end {
                checker.end(numbers[index], self.outcome(index));
            } else {
                let command = (self.command)(&operations[index].command);
                numbers[index] = checker.call(self.history.client(index), command);
                indices.push(index);
            }
        }
        let verdict = match checker.finish() {
            Err(anomaly) => {
                findings.rule = Some(anomaly.rule);
                ReportedVerdict::NotLinearizable(self.counterexample(&anomaly, &indices, &mut findings.cycle))
            }
            Ok(()) => {
                match rules.workloads.iter().filter(|workload| checker.is_undecided(**workload)).count() {
                    0 => ReportedVerdict::Linearizable,
                    count => ReportedVerdict::Undecided(count),
                }
            }
        };
        let passes = matches!(verdict, ReportedVerdict::Linearizable) && 0 < findings.answered;
        findings.why_unchecked = Workload::ALL.iter().find_map(|&workload| {
            let name = workload.name();
            if rules.workloads.contains(&workload) {
                (!checker.was_tested(workload))
                    .then(|| format!("no answer tested the workload `{name}`, so any system would pass"))
            } else {
                workloads
                    .contains(&Some(workload))
                    .then(|| format!("it has operations that are not judged without `--workload {name}`"))
            }
        });
        if passes {
            let tested = rules.workloads.iter().filter(|workload| checker.was_tested(**workload));
            findings.warnings.extend(tested.filter_map(|workload| self.warning(rules, *workload)));
        }
        Judgement { report: Report::new(self.history, verdict), findings }
    }

    /// Says which anomalies of a workload this history could not have revealed.
    fn warning(&self, rules: &Rules, workload: Workload) -> Option<String> {
        let name = workload.name();
        if workload == Workload::Lock && self.times.is_none() {
            Some(format!(
                "without times that have a unit, as with `--unit {}`, a grant during a lease goes unnoticed",
                shell_quoted("*=ms")
            ))
        } else if workload == Workload::Log && self.receives_without_subscribe() {
            Some(
                "a process has a `receive` but no `subscribe`, so its gaps and repetitions go unnoticed"
                    .to_owned(),
            )
        } else if self.can_settle && rules.needs_settle(workload) && !self.reads_after_settle(workload) {
            Some(format!(
                "without a `settle` and a read after it, a loss at the end of the workload `{name}` goes unnoticed"
            ))
        } else {
            None
        }
    }

    /// The operations that have succeeded, each with its index and its command.
    fn answered(&self) -> impl Iterator<Item = (usize, Command)> {
        let all = self.history.operations.iter().enumerate();
        let answered =
            all.filter(|(_, operation)| matches!(operation.outcome, Outcome::Ok(_) | Outcome::Done));
        answered.map(|(index, operation)| (index, (self.command)(&operation.command)))
    }

    fn reads_after_settle(&self, workload: Workload) -> bool {
        let operations = &self.history.operations;
        let settles =
            operations.iter().filter(|operation| (self.command)(&operation.command) == Command::Settle);
        let Some(settled) = settles.map(|settle| settle.call).min() else { return false };
        self.answered().any(|(index, command)| {
            let is_read = match &command {
                Command::Transaction(accesses) => {
                    accesses.iter().any(|access| matches!(access, ListAccess::Read(_)))
                }
                Command::Read { .. }
                | Command::ReadCounter { .. }
                | Command::Subscribe
                | Command::Receive
                | Command::Take => true,
                _ => false,
            };
            is_read && command.workload() == Some(workload) && settled < operations[index].call
        })
    }

    fn receives_without_subscribe(&self) -> bool {
        let clients = |wanted: Command| {
            let operations = self.answered().filter(|(_, command)| *command == wanted);
            BTreeSet::from_iter(operations.map(|(index, _)| self.history.client(index)))
        };
        !clients(Command::Receive).is_subset(&clients(Command::Subscribe))
    }

    fn outcome(&self, index: usize) -> Outcome<Answer> {
        match &self.history.operations[index].outcome {
            Outcome::Ok(answer) => (self.answer)(answer).map_or(Outcome::Done, Outcome::Ok),
            Outcome::Done => Outcome::Done,
            Outcome::Failed => Outcome::Failed,
            Outcome::Unknown => Outcome::Unknown,
        }
    }

    /// Shows an anomaly with its context. `indices` maps the checker's numbers to our indices. If the anomaly
    /// is a cycle, its steps are added to `cycle`.
    fn counterexample(
        &self,
        anomaly: &Anomaly,
        indices: &[usize],
        cycle: &mut Vec<CycleStep>,
    ) -> Counterexample {
        let operation = |number: usize| &self.history.operations[indices[number]];
        let command = |number: usize| (self.command)(&operation(number).command);
        let known_end = |number: &usize| match operation(*number) {
            Operation { outcome: Outcome::Unknown, call, .. } => *call,
            Operation { end, .. } => *end,
        };
        let until = anomaly.operations.iter().map(known_end).max().unwrap_or(0);
        let started = indices.partition_point(|index| self.history.operations[*index].call <= until);
        let wrong = command(anomaly.operations[0]);
        let is_context = |number: &usize| match command(*number) {
            Command::Settle => true,
            other => (other.workload(), other.key()) == (wrong.workload(), wrong.key()),
        };
        let mut involved = anomaly.operations.clone();
        involved.sort_unstable();
        let recent_context = (0..started).rev().filter(is_context).take(SHOWN_MAX);
        let mut numbers = Vec::from_iter(recent_context.chain(involved.clone()));
        numbers.sort_unstable();
        numbers.dedup();
        let shown = |&number: &usize| {
            let Operation { process, call, end, outcome, .. } = operation(number);
            let text = match self.outcome(indices[number]) {
                Outcome::Failed => format!("{}: refused", command(number)),
                Outcome::Ok(answer) if answer != Answer::Done => format!("{} → {answer}", command(number)),
                _ => command(number).to_string(),
            };
            ShownOperation {
                process: self.history.process_name(*process),
                text,
                start: *call,
                end: (!matches!(outcome, Outcome::Unknown)).then_some(*end),
                is_involved: involved.binary_search(&number).is_ok(),
            }
        };
        let name = |number: usize| self.history.operation_name(indices[number]);
        let renumber = |step: CycleStep| CycleStep {
            operation: numbers.partition_point(|other| *other < step.operation),
            ..step
        };
        cycle.extend(anomaly.cycle(&name).into_iter().map(renumber));
        Counterexample {
            reason: anomaly.sentence(&name),
            started,
            operations: numbers.iter().map(shown).collect(),
            wrong: numbers.binary_search(&anomaly.operations[0]).ok(),
            orders: Vec::new(),
        }
    }
}
