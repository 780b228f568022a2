//! Checks the expectations of a scenario when they are due.

use super::time_limits::Waits;
use super::{Judge, Stop, WorldView};
use crate::base::collections::shared_sort::tree_of;
use crate::base::history::{ClientId, Completion};
use crate::base::property::About;
use crate::engine::host::position;
use crate::interface::replica::Replica;
use crate::scenarios::evaluate_expectations::{Missed, RunState, check};
use crate::scenarios::model::{Expectation, Predicate, Scenario};
use std::collections::BTreeMap;

/// The progress of checking a scenario's expectations.
pub(super) struct Expectations {
    /// Whether each expectation has been checked.
    pub(super) checked: Vec<bool>,
    /// `None` if the scenario has no time limits.
    pub(super) waits: Option<Waits>,
    /// The position of the expectation that was not met.
    pub(super) missed: Option<usize>,
    /// The answers as they were when the final reads began. Expectations are about the scenario's own operations, so later
    /// answers do not count.
    pub(super) before_final_reads: Option<Answers>,
}

/// What the clients have been told so far.
#[derive(Clone)]
pub(super) struct Answers {
    count: u64,
    last: BTreeMap<ClientId, Completion<String>>,
}

impl Expectations {
    pub(super) fn new(scenario: &Scenario) -> Self {
        Self {
            checked: vec![false; scenario.expect.len()],
            waits: scenario.expect.iter().any(Expectation::is_time_limit).then(Waits::default),
            missed: None,
            before_final_reads: None,
        }
    }
}

impl<R: Replica> Judge<R> {
    /// The position of the first expectation that was not checked yet.
    pub(crate) fn unchecked_expectation(&self) -> Option<usize> {
        self.expectations.checked.iter().position(|is_checked| !is_checked)
    }

    /// The position of the expectation that was not met.
    pub(crate) fn missed_expectation(&self) -> Option<usize> {
        self.expectations.missed
    }

    pub(crate) fn check_expectation(&mut self, run: &WorldView<'_, R>, position: usize) -> Result<(), Stop> {
        self.expectations.checked[position] = true;
        let that = &run.scenario.expect[position].that;
        let Err(mut missed) = self.check_predicate(run, that) else { return Ok(()) };
        self.expectations.missed = Some(position);
        if let Some(difference) = self.difference_of_values(run)
            && *that == Predicate::Converged(true)
        {
            missed = Missed::whole(format!("expected equal values: {difference}").about(&[&difference]));
        }
        Err(Stop::Missed(missed.into()))
    }

    fn check_predicate(&self, run: &WorldView<'_, R>, that: &Predicate) -> Result<(), Missed> {
        self.scenario_use.has_occurred(run, that).unwrap_or_else(|| self.check_current_state(run, that))
    }

    /// Whether an expectation would be missed if the run ended now.
    pub(super) fn would_miss_expectation(&self, run: &WorldView<'_, R>) -> bool {
        let mut open =
            run.scenario.expect.iter().zip(&self.expectations.checked).filter(|(_, checked)| !**checked);
        open.any(|(Expectation { that, .. }, _)| match that {
            Predicate::Violated(_) => false,
            Predicate::Converged(true) if self.difference_of_values(run).is_some() => true,
            _ => self.check_predicate(run, that).is_err(),
        })
    }

    pub fn on_final_reads(&mut self, run: &WorldView<'_, R>) {
        self.expectations.before_final_reads = Some(self.answers(run));
    }

    fn answers(&self, run: &WorldView<'_, R>) -> Answers {
        self.expectations.before_final_reads.clone().unwrap_or_else(|| {
            let as_text =
                self.last_completions.iter().map(|(client, last)| (*client, last.map(self.text.answer)));
            Answers { count: run.counts.operations.ok, last: tree_of(as_text) }
        })
    }

    fn check_current_state(&self, run: &WorldView<'_, R>, that: &Predicate) -> Result<(), Missed> {
        // A node without state counts as down, so that it need not converge.
        let is_relevant =
            |node| !matches!(that, Predicate::Converged(_)) || run.declaration.roles.of(node).has_state;
        let answers = self.answers(run);
        let state = RunState {
            nodes: run
                .hosts
                .iter()
                .map(|host| (host.replica.is_some() && is_relevant(host.id), &host.view))
                .collect(),
            log_terms: &|node| run.hosts[position(node)].log().iter().map(|entry| entry.id.term).collect(),
            elections: run.counts.elections,
            answered: answers.count,
            last_completions: &answers.last,
            violated: None,
        };
        check(that, &state)
    }
}
