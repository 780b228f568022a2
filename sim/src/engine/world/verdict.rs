//! The result of a run: expectations, the liveness phase and the report.

use super::{Stop, World};
use crate::base::catch_panic::catch_panic;
use crate::base::interruption::RunDeadline;
use crate::base::observation::Fact;
use crate::base::property::{Property, PropertyRule, Violation, rule};
use crate::base::time::Time;
use crate::checking::Checkers;
use crate::engine::event::Event;
use crate::engine::report::{Cutoff, FoundViolation, Reached, RunReport, Verdict};
use crate::engine::trace::Recording;
use crate::interface::custom_property::When;
use crate::interface::replica::Replica;
use crate::scenario::evaluate_expectations::{RunState, holds};
use crate::scenario::model::Predicate;

/// In the liveness phase, the number of steps between two checks for convergence, because a check costs more than a
/// step.
const SETTLED_EVERY: u64 = 32;

impl<R: Replica> World<'_, R> {
    /// Runs to the end. A panic ends the run as a violation, so that it has a trace and can be shrunk.
    ///
    /// A run whose scenario expects a violation goes on past those of other properties, unless it was begun with
    /// [`World::step`].
    pub fn run(mut self) -> (RunReport, Recording) {
        let beginning = self.beginning.take().filter(|_| self.steps() == 0);
        let (context, scenario, options) = (self.context, self.scenario, self.options);
        let first = self.run_to_first_stop();
        beginning
            .and_then(|beginning| {
                beginning.run_to_expected_violation::<R>(context, scenario, options, &first.0)
            })
            .unwrap_or(first)
    }

    pub(super) fn run_to_first_stop(mut self) -> (RunReport, Recording) {
        let deadline = RunDeadline::from_now();
        let stop = until_panic(|| {
            loop {
                if let Err(stop) = self.step() {
                    break stop;
                }
                if deadline.ends_run() {
                    break Stop::Cutoff(Cutoff::Steps);
                }
                if let Some(limit) = self.observers.limit {
                    self.keep_recording_within(limit);
                }
            }
        });
        self.into_report(stop)
    }

    /// Checks an expectation.
    pub(super) fn check_expectation(&mut self, position: usize) -> Result<(), Stop> {
        self.expectations_checked[position] = true;
        self.show_values();
        let that = &self.scenario.expect[position].that;
        let is_about_state = matches!(that, Predicate::Converged(_));
        let verdict = match self.has_occurred(that) {
            Some(verdict) => verdict,
            None => self.run_state(is_about_state, |run_state| holds(that, run_state)),
        };
        verdict.map_err(|what| {
            self.observers.missed = Some(position);
            let difference = self.difference_of_values().filter(|_| *that == Predicate::Converged(true));
            Stop::Missed(difference.map_or(what, |difference| format!("expected equal values: {difference}")))
        })
    }

    /// Continues with the recovery check, or ends the run, if all operations are answered and the nodes have converged.
    pub(super) fn check_settled(&mut self) -> Result<(), Stop> {
        let due = self.observers.steps.is_multiple_of(SETTLED_EVERY) && self.clients.open() == 0;
        let settled = |checkers: &Checkers| checkers.has_converged();
        let settled = due && self.observers.checkers.as_ref().is_none_or(settled);
        let waits = || self.custom.as_ref().is_some_and(|custom| custom.has(When::Eventually));
        if settled && !waits() && self.have_values_converged() {
            self.continue_recovery_check()
        } else {
            Ok(())
        }
    }

    pub(super) fn check_liveness_deadline(&mut self) -> Result<(), Stop> {
        if self.recovery_check.has_time(self.now()) {
            return Ok(());
        }
        let liveness = |missing: Option<(&PropertyRule, String)>| {
            missing.map_or(Ok(()), |(rule, missing)| Err(rule.violation(None, missing)))
        };
        let outstanding = self.recovery_check.outstanding().map(|text| (rule::OPERATORS_ARE_OBEYED, text));
        // The recovery check begins only after the others.
        let verdict = self
            .declaration
            .unchecked
            .filter(liveness(self.missing_for_convergence()))
            .and_then(|()| self.check_convergence())
            .and_then(|()| self.check_custom(When::Eventually))
            .and_then(|()| self.declaration.unchecked.filter(liveness(outstanding)));
        let Err(violation) = verdict else { return Err(Stop::Ended) };
        if violation.property == Property::Liveness && self.decommission_disruptive_server()? {
            self.queue.schedule_last(self.now() + self.scenario.liveness.within, Event::LivenessDeadline);
            return Ok(());
        }
        let detail = format!("{} after the last fault: {}", self.scenario.liveness.within, violation.detail);
        Err(Stop::Violation(Violation { detail, ..violation }))
    }

    /// What the run still waits for, in words; `None` if the cluster has converged.
    fn missing_for_convergence(&self) -> Option<(&'static PropertyRule, String)> {
        let checkers = self.observers.checkers.as_ref();
        checkers.and_then(Checkers::unmet_liveness_rule).or_else(|| match self.clients.open() {
            0 => None,
            1 => Some((rule::OPERATIONS_END, "one operation is unanswered".into())),
            open => Some((rule::OPERATIONS_END, format!("{open} operations are unanswered"))),
        })
    }

    /// Makes the report of a run that ended with `stop`.
    pub fn into_report(mut self, stop: Stop) -> (RunReport, Recording) {
        // A step that has panicked was not observed.
        self.observe_marks_and_firings();
        let stop = until_panic(|| match stop {
            Stop::Ended => self.end(),
            Stop::Violation(violation) => {
                self.observers.operations.on_end(Some(&violation)).err().unwrap_or(violation).into()
            }
            other => other,
        });
        self.describe_end();
        let cutoff = if let Stop::Cutoff(cutoff) = stop { Some(cutoff) } else { None };
        let (verdict, violation, missed) = match stop {
            Stop::Ended => (Verdict::Ok, None, None),
            Stop::Cutoff(_) => (Verdict::Cutoff, None, None),
            Stop::Missed(what) => (Verdict::Expectation, None, Some(what)),
            Stop::Violation(violation) if self.scenario.expects_violation_of(violation.property) => {
                (Verdict::Ok, Some(violation), None)
            }
            Stop::Violation(violation) => (Verdict::Violation, Some(violation), None),
        };
        let (at, step) = (self.observers.now, self.observers.steps);
        let found = violation.map(|violation| FoundViolation::new(violation, at, step));
        let report = RunReport {
            system: R::SYSTEM.to_owned(),
            scenario: self.scenario.name.clone(),
            seed: 0,
            verdict,
            violation: found,
            missed,
            cutoff,
            fingerprint: self.observers.trace.fingerprint(),
            steps: step,
            virtual_time: at - Time::ZERO,
            messages: self.counts.messages,
            operations: self.counts.operations,
            elections: self.counts.elections,
            faults: self.counts.faults.iter().map(|(kind, count)| (kind.name(), *count)).collect(),
            enabled_faults: self.scenario.enabled_faults(),
            reached: Reached {
                cutoff_detail: cutoff.and_then(|cutoff| self.frequent_events(cutoff)),
                ..self.take_reached()
            },
        };
        let checkers = &self.observers.operations.checkers;
        let recording = Recording {
            has_own_words: self.observers.trace.has_own_words(),
            is_shrunk: self.options.record && self.scenario.is_shrunk(),
            lacks_sessions: !self.declaration.has_sessions(),
            records: self.observers.trace.records.take().unwrap_or_default(),
            trace: self.observers.trace.into_lines(),
            history: self.observers.history.unwrap_or_default(),
            actions: self.observers.actions.unwrap_or_default(),
            missed: self.observers.missed.map(|position| self.scenario.expect[position].clone()),
            omitted: self.observers.omitted,
            firings: self.observers.firings,
            details: self.observers.details.unwrap_or_default(),
            contradiction: checkers
                .iter()
                .find_map(|checker| checker.contradiction())
                .filter(|_| report.violated() == Some(Property::Linearizability))
                .cloned(),
        };
        (report, recording)
    }

    /// Checks what must hold once the members have converged.
    pub(super) fn check_final_state(&mut self) -> Result<(), Stop> {
        self.observers.observe(&Fact::Ended)?;
        self.observers.operations.on_end(None)?;
        Ok(self.check_custom(When::AtEnd)?)
    }

    /// Runs the last checks at the regular end of a run.
    fn end(&mut self) -> Stop {
        if self.calm_since.is_none()
            && let Err(violation) = self.check_final_state()
        {
            return violation;
        }
        if self.waits.is_some()
            && let Err(missed) = self.check_time_limits(self.now())
        {
            return missed;
        }
        for position in 0..self.expectations_checked.len() {
            if !self.expectations_checked[position]
                && let Err(missed) = self.check_expectation(position)
            {
                return missed;
            }
        }
        let undecided = self.observers.operations.checkers.iter().any(|checker| checker.is_undecided());
        if undecided { Stop::Cutoff(Cutoff::Linearizability) } else { Stop::Ended }
    }

    /// For a question that `is_about_state`, a node without state counts as down, so that it need not converge.
    fn run_state<T>(&self, is_about_state: bool, look: impl FnOnce(&RunState<'_>) -> T) -> T {
        let as_text = self
            .last_completions
            .iter()
            .map(|(client, last)| (*client, last.map(self.observers.text.answer)));
        look(&RunState {
            nodes: self
                .nodes()
                .map(|(up, view)| {
                    (up && (!is_about_state || self.declaration.roles.of(view.node).has_state), view)
                })
                .collect(),
            log_terms: &|node| self.log(node).iter().map(|entry| entry.id.term).collect(),
            elections: self.counts.elections,
            answered: self.counts.operations.ok,
            last_completions: &as_text.collect(),
            violated: None,
        })
    }
}

fn until_panic(work: impl FnOnce() -> Stop) -> Stop {
    catch_panic(work).unwrap_or_else(|panic| Violation::new(Property::NoPanic, panic.to_string()).into())
}
