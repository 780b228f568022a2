//! Follows a broken rule to its harm: keeps a run until the rule is broken, and searches its continuations.
//!
//! Only a harm ends a continuation, but the checkers note each rule that it breaks on the way. Such a moment is a
//! [`Lead`], from which further continuations begin: a forgotten vote leads to a second vote, that to a second
//! leader, and that to lost data. Elections are leads, too.
//!
//! The result is a function of the scenario, the seed and the number of runs. It does not depend on the number of threads.

mod leads;

use crate::base::catch_panic::catch_panic;
use crate::base::property::{Property, PropertyRule};
use crate::base::time::Span;
use crate::engine::report::{FoundViolation, Verdict};
use crate::generators::language::draw::Draw;
use crate::injected_bug_search::MAX_STEPS;
use crate::scenarios::Scenario;
use crate::scenarios::scalar::MAX_SPAN;
use crate::simulator::{RunRequest, Simulator};
use crate::sweep::{Panic, run_parallel_ordered};
use leads::{Lead, Leads};
use std::num::NonZeroUsize;
use std::ops::ControlFlow;
use std::sync::atomic::AtomicBool;

/// How many runs start from the same leads, and can therefore run in parallel.
const RUNS_PER_ROUND: u64 = 32;

/// The most steps by which a continuation without a liveness phase is longer than the given run.
const FURTHER_STEPS_MAX: u64 = 10_000;

/// The least time to recover after the last fault, in the longest election timeouts. The given run may have needed none.
const TIMEOUTS_TO_RECOVER: u64 = 20;

/// A cluster that has not recovered in time gets so many times as long, because it may only have had more to do.
const WAIT_FACTOR: u64 = 4;

/// After one of these, the search goes on for so many runs, in the hope of a wrong answer or lost data.
const RUNS_AFTER_WEAK_HARM: u64 = 3_000;
const PANICS_AND_STANDSTILLS: [Property; 8] = [
    Property::NoPanic,
    Property::Liveness,
    Property::Availability,
    Property::NODE_AVAILABILITY,
    Property::CATCH_UP,
    Property::ELECTION_PROGRESS,
    Property::REQUESTS_ANSWERED,
    Property::ANSWER_RATE,
];

/// Why a run cannot be followed.
pub enum NoBrokenRule {
    /// The run does not violate anything.
    Passes(Verdict),
    IsHarm(FoundViolation),
    /// No run can go on after this rule is broken.
    EndsRun(&'static PropertyRule),
    Panics(Panic),
}

pub struct HarmSearch<'a> {
    /// With all checks.
    simulator: &'a Simulator,
    scenario: Scenario,
    seed: u64,
    pub broken: FoundViolation,
    pub rule: &'static PropertyRule,
    /// The rules that another bug breaks. A run counts only until it breaks one of them.
    pub avoided: Vec<&'static str>,
}

/// How a search has ended.
pub struct Followed {
    pub runs: u64,
    /// The scenario, and its violation if it is judged by harms alone.
    pub harm: Option<(Scenario, FoundViolation)>,
    /// The number of runs at which the search ends by itself.
    last_run: u64,
}

/// What one run has shown.
enum Outcome {
    Harm(Box<Scenario>, FoundViolation),
    Leads(Vec<Lead>),
}

impl<'a> HarmSearch<'a> {
    /// The search after the first violation of this run.
    pub fn new(simulator: &'a Simulator, scenario: &Scenario, seed: u64) -> Result<Self, NoBrokenRule> {
        let mut scenario = Scenario { expect: Vec::new(), seeds: Vec::new(), ..scenario.clone() };
        let report = catch_panic(|| simulator.run(&scenario, seed)).map_err(NoBrokenRule::Panics)?;
        let rule = report.evidence().rule;
        let broken = report.violation.clone().ok_or(NoBrokenRule::Passes(report.verdict))?;
        let own = simulator.system().declaration.design.timeouts.map_or(Span::ZERO, |own| own.election_max);
        let least =
            Span(TIMEOUTS_TO_RECOVER * own.max(scenario.cluster.election_timeout_max).0).min(MAX_SPAN);
        if scenario.time_to_recover() < least {
            scenario.liveness.within = Some(least);
        }
        match rule {
            Some(rule) if rule.can_be_followed() => {
                Ok(Self { simulator, scenario, seed, broken, rule, avoided: Vec::new() })
            }
            Some(rule) if rule.risk.is_some() => Err(NoBrokenRule::EndsRun(rule)),
            _ => Err(NoBrokenRule::IsHarm(broken)),
        }
    }

    /// Searches until a run has a harm, or `goes_on` says no after a number of runs. The first run is the given one.
    pub fn run(&self, jobs: NonZeroUsize, goes_on: &mut dyn FnMut(u64) -> bool) -> Followed {
        let mut followed = Followed { runs: 0, harm: None, last_run: u64::MAX };
        let (mut leads, mut draw) = (Leads::new(self.first_lead()), Draw::seeded(self.seed));
        let mut found = self.count(self.examine(self.scenario.clone(), &leads, false), &mut followed);
        let mut may_go_on = |followed: &Followed| followed.runs < followed.last_run && goes_on(followed.runs);
        let mut is_over = !may_go_on(&followed);
        while !is_over {
            leads.add(std::mem::take(&mut found));
            let round =
                Vec::from_iter((0..RUNS_PER_ROUND).map(|_| (leads.choose(&mut draw), draw.below(u64::MAX))));
            let (has_harm, runs_before) = (followed.harm.is_some(), followed.runs);
            let work = |number: u64| {
                let (lead, seed) = &round[number as usize];
                Some(self.examine(self.continuation(lead, *seed, has_harm)?, &leads, has_harm))
            };
            run_parallel_ordered(RUNS_PER_ROUND, jobs, &AtomicBool::new(false), &work, &mut |_, outcome| {
                found.extend(outcome.into_iter().flat_map(|outcome| self.count(outcome, &mut followed)));
                is_over = !may_go_on(&followed);
                if is_over { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            });
            // A scenario at a limit of its size has no valid continuation.
            is_over |= followed.runs == runs_before;
        }
        followed
    }

    /// Counts a run, and returns its leads.
    fn count(&self, outcome: Outcome, followed: &mut Followed) -> Vec<Lead> {
        followed.runs += 1;
        match outcome {
            Outcome::Leads(leads) => return leads,
            Outcome::Harm(_, harm) if followed.harm.is_some() && self.is_weak(&harm) => {}
            Outcome::Harm(scenario, harm) => {
                followed.last_run =
                    followed.runs + if self.is_weak(&harm) { RUNS_AFTER_WEAK_HARM } else { 0 };
                followed.harm = Some((*scenario, harm));
            }
        }
        Vec::new()
    }

    /// Whether a harm may well come from another bug of the system. An injected one can be removed to rule that out.
    fn is_weak(&self, harm: &FoundViolation) -> bool {
        self.scenario.injected.is_empty() && PANICS_AND_STANDSTILLS.contains(&harm.property)
    }

    /// The names of the rules that a run breaks before its harm, in their order.
    pub fn rules_in(&self, scenario: &Scenario, seed: u64) -> Vec<&'static str> {
        let (simulator, broken_rules) = self.simulator.noting_broken_rules();
        simulator.run(&Scenario { expect: Vec::new(), ..scenario.clone() }, seed);
        let mut names = Vec::new();
        for note in broken_rules.notes().iter() {
            if !names.contains(&note.rule.name) {
                names.push(note.rule.name);
            }
        }
        names
    }

    /// Whether the harm of a run may be due to the rule: it breaks that one first, and none that is avoided.
    pub fn may_be_cause_in(&self, scenario: &Scenario, seed: u64) -> bool {
        let is_avoided = || self.rules_in(scenario, seed).iter().any(|rule| self.avoided.contains(rule));
        self.same_rule_in(scenario, seed).is_some() && (self.avoided.is_empty() || !is_avoided())
    }

    /// The first violation in a run of `scenario` with all checks, if it breaks the rule that is followed.
    pub fn same_rule_in(&self, scenario: &Scenario, seed: u64) -> Option<FoundViolation> {
        let report = self.simulator.run(&Scenario { expect: Vec::new(), ..scenario.clone() }, seed);
        report.violation.clone().filter(|found| found.evidence.rule == Some(self.rule))
    }

    fn first_lead(&self) -> Lead {
        let (_, recording) =
            self.simulator.execute(RunRequest::new(&self.scenario, self.seed).with_records(u64::MAX, None));
        Lead::first(&self.scenario, self.rule.name, &self.broken, &recording.records)
    }

    fn continuation(&self, lead: &Lead, seed: u64, has_harm: bool) -> Option<Scenario> {
        let mut scenario = lead.continuation(self.simulator.system(), seed)?;
        // The phase takes long.
        scenario.liveness.check &= !has_harm && seed.is_multiple_of(8);
        Some(scenario)
    }

    /// If the search `has_harm` already, a weak one does not count.
    fn examine(&self, mut scenario: Scenario, leads: &Leads, has_harm: bool) -> Outcome {
        let (simulator, broken_rules) = self.simulator.noting_broken_rules();
        let further = if scenario.liveness.check { MAX_STEPS } else { FURTHER_STEPS_MAX };
        let (report, mut recording) = simulator
            .execute(RunRequest::new(&scenario, self.seed).with_records(self.broken.step + further, None));
        let mut notes = std::mem::take(&mut *broken_rules.notes());
        let avoided = notes.iter().position(|note| self.avoided.contains(&note.rule.name));
        if let Some(end) = avoided.and_then(|position| notes.drain(position..).next()?.at) {
            recording.records.retain(|(at, _)| *at < end);
            notes.retain(|note| note.at < Some(end));
        }
        if notes.first().is_none_or(|first| first.rule.name != self.rule.name) {
            return Outcome::Leads(Vec::new());
        }
        let wanted = report.violation.filter(|harm| avoided.is_none() && !(has_harm && self.is_weak(harm)));
        match wanted.and_then(|_| self.harm_in(&scenario)) {
            Some(harm) => Outcome::Harm(Box::new(scenario), harm),
            None => {
                // Its continuations may have the liveness phase that this one lacks.
                scenario.liveness.check = self.scenario.liveness.check;
                Outcome::Leads(leads.in_run(scenario, &notes, &recording.records))
            }
        }
    }

    /// The harm in the run of `scenario`, if the rule is broken first, and the faults alone do not explain it.
    fn harm_in(&self, scenario: &Scenario) -> Option<FoundViolation> {
        let by_harms = self.simulator.clone().harms_only();
        let run = |scenario: &Scenario| by_harms.run(scenario, self.seed);
        let harm = run(scenario).violation.clone().filter(FoundViolation::is_harm)?;
        self.same_rule_in(scenario, self.seed)?;
        let passes_without_bugs =
            || scenario.injected.is_empty() || run(&scenario.without_bugs()).verdict == Verdict::Ok;
        let lasts = || {
            let mut longer = scenario.clone();
            longer.change_time_to_recover(|time| time * WAIT_FACTOR);
            harm.at.0 < scenario.duration.0 + scenario.time_to_recover().0
                || run(&longer).verdict == Verdict::Violation
        };
        (passes_without_bugs() && lasts()).then_some(harm)
    }
}
