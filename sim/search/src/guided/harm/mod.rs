//! Follows a broken rule to its harm, such as a wrong answer or lost data. The search keeps a run up to the moment at which the rule
//! is broken, and tries many continuations from there.
//!
//! Only a harm ends a continuation, but the checkers note each rule that it breaks on the way. Such a moment is a [`ForkPoint`],
//! from which further continuations begin. For example, a forgotten vote leads to a second vote, that to a second leader, and that
//! to lost data. Elections are fork points too.
//!
//! The result is a function of the scenario, the seed and the number of runs. It does not depend on the number of threads.

mod fork_points;

use crate::generators::language::draw::Draw;
use crate::injected_bug_search::MAX_STEPS;
use crate::simulator::{RunRequest, Simulator};
use crate::sweep::run_parallel_ordered;
use fork_points::{ForkPoint, ForkPoints};
use seaworthy_engine::base::execution::catch_panic::{Panic, catch_panic};
use seaworthy_engine::base::property::{Property, PropertyRule};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::{FoundViolation, Verdict};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::scalar::MAX_SPAN;
use std::num::NonZeroUsize;
use std::ops::ControlFlow;
use std::sync::atomic::AtomicBool;

/// How many runs start from the same fork points, and can therefore run in parallel.
const RUNS_PER_ROUND: u64 = 32;

/// How many more steps than the given run a continuation may take, if it has no liveness phase.
const FURTHER_STEPS_MAX: u64 = 10_000;

/// The least time to recover after the last fault, in the longest election timeouts. The given run may have needed none.
const TIMEOUTS_TO_RECOVER: u64 = 20;

/// A cluster that has not recovered in time gets this many times as long, because it may only have had more to do.
const WAIT_FACTOR: u64 = 4;

/// The liveness phase takes long, so only one in this many continuations has it.
const CONTINUATIONS_PER_LIVENESS_PHASE: u64 = 8;

/// After a weak harm, the search goes on for this many runs, in the hope of finding a wrong answer or lost data.
const RUNS_AFTER_WEAK_HARM: u64 = 3_000;

/// Panics and stalls are weak harms, because an unrelated bug could cause them too.
const WEAK_HARMS: [Property; 8] = [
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
    /// The simulator with all checks enabled.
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
    /// The scenario that has a harm, and the violation that its run reports if only harms are checked.
    pub harm: Option<(Scenario, FoundViolation)>,
    /// The number of runs at which the search ends by itself.
    last_run: u64,
}

/// What one run has shown.
enum Outcome {
    Harm(Box<Scenario>, FoundViolation),
    ForkPoints(Vec<ForkPoint>),
}

impl<'a> HarmSearch<'a> {
    /// Prepares a search from the first violation of this run.
    pub fn new(simulator: &'a Simulator, scenario: &Scenario, seed: u64) -> Result<Self, NoBrokenRule> {
        let mut scenario = Scenario { expect: Vec::new(), seeds: Vec::new(), ..scenario.clone() };
        let report = catch_panic(|| simulator.run(&scenario, seed)).map_err(NoBrokenRule::Panics)?;
        let rule = report.evidence().rule;
        let broken = report.violation.clone().ok_or(NoBrokenRule::Passes(report.verdict))?;
        let declared = simulator
            .system()
            .declaration
            .design
            .timeouts
            .map_or(Span::ZERO, |timeouts| timeouts.election_max);
        let election_timeout = declared.max(scenario.cluster.election_timeout_max);
        let least = (election_timeout * TIMEOUTS_TO_RECOVER).min(MAX_SPAN);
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

    /// Searches until a run has a harm, or until `goes_on`, which gets the number of runs so far, returns false. The first run is
    /// the given one.
    pub fn run(&self, jobs: NonZeroUsize, goes_on: &mut dyn FnMut(u64) -> bool) -> Followed {
        let mut followed = Followed { runs: 0, harm: None, last_run: u64::MAX };
        let mut points = ForkPoints::new(self.first_fork_point());
        let mut draw = Draw::seeded(self.seed);
        let first_outcome = self.examine(self.scenario.clone(), &points, followed.harm.is_some());
        let mut found = self.count(first_outcome, &mut followed);
        let mut may_go_on = |followed: &Followed| followed.runs < followed.last_run && goes_on(followed.runs);
        let mut is_over = !may_go_on(&followed);
        while !is_over {
            points.add(std::mem::take(&mut found));
            let round =
                Vec::from_iter((0..RUNS_PER_ROUND).map(|_| (points.choose(&mut draw), draw.below(u64::MAX))));
            let has_harm = followed.harm.is_some();
            let runs_before = followed.runs;
            let work = |number: u64| {
                let (point, seed) = &round[number as usize];
                let scenario = self.continuation(point, *seed, has_harm)?;
                Some(self.examine(scenario, &points, has_harm))
            };
            run_parallel_ordered(RUNS_PER_ROUND, jobs, &AtomicBool::new(false), &work, &mut |_, outcome| {
                if let Some(outcome) = outcome {
                    found.extend(self.count(outcome, &mut followed));
                }
                is_over = !may_go_on(&followed);
                if is_over { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            });
            // Stop if the round had no run, as happens when a scenario is at a limit of its size and has no valid continuation.
            is_over |= followed.runs == runs_before;
        }
        followed
    }

    /// Counts a run, and returns its fork points.
    fn count(&self, outcome: Outcome, followed: &mut Followed) -> Vec<ForkPoint> {
        followed.runs += 1;
        match outcome {
            Outcome::ForkPoints(points) => return points,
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
        self.scenario.injected.is_empty() && WEAK_HARMS.contains(&harm.property)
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

    fn first_fork_point(&self) -> ForkPoint {
        let (_, recording) =
            self.simulator.execute(RunRequest::new(&self.scenario, self.seed).with_records(u64::MAX, None));
        ForkPoint::first(&self.scenario, self.rule.name, &self.broken, &recording.records)
    }

    fn continuation(&self, point: &ForkPoint, seed: u64, has_harm: bool) -> Option<Scenario> {
        let mut scenario = point.continuation(self.simulator.system(), seed)?;
        scenario.liveness.check &= !has_harm && seed.is_multiple_of(CONTINUATIONS_PER_LIVENESS_PHASE);
        Some(scenario)
    }

    /// Runs a scenario, and returns its harm or its fork points. If the search `has_harm` already, a weak harm does not count.
    fn examine(&self, mut scenario: Scenario, points: &ForkPoints, has_harm: bool) -> Outcome {
        let (simulator, broken_rules) = self.simulator.noting_broken_rules();
        let further = if scenario.liveness.check { MAX_STEPS } else { FURTHER_STEPS_MAX };
        let (report, mut recording) = simulator
            .execute(RunRequest::new(&scenario, self.seed).with_records(self.broken.step + further, None));
        let mut notes = std::mem::take(&mut *broken_rules.notes());
        let avoided = notes.iter().position(|note| self.avoided.contains(&note.rule.name));
        if let Some(position) = avoided {
            // The run counts only until it breaks an avoided rule.
            let end = notes[position].at;
            notes.truncate(position);
            if let Some(end) = end {
                recording.records.retain(|(at, _)| *at < end);
                notes.retain(|note| note.at < Some(end));
            }
        }
        let breaks_our_rule_first = notes.first().is_some_and(|first| first.rule.name == self.rule.name);
        if !breaks_our_rule_first {
            return Outcome::ForkPoints(Vec::new());
        }
        let is_wanted = |harm: FoundViolation| {
            let is_no_better = has_harm && self.is_weak(&harm);
            avoided.is_none() && !is_no_better
        };
        if report.violation.is_some_and(is_wanted)
            && let Some(harm) = self.harm_in(&scenario)
        {
            return Outcome::Harm(Box::new(scenario), harm);
        }
        // The continuations of this scenario may have the liveness phase that it lacks.
        scenario.liveness.check = self.scenario.liveness.check;
        Outcome::ForkPoints(points.in_run(scenario, &notes, &recording.records))
    }

    /// The harm in the run of `scenario`, if the rule is broken first, and the faults alone do not explain it.
    fn harm_in(&self, scenario: &Scenario) -> Option<FoundViolation> {
        let by_harms = self.simulator.clone().harms_only();
        let run = |scenario: &Scenario| by_harms.run(scenario, self.seed);
        let harm = run(scenario).violation.clone().filter(FoundViolation::is_harm)?;
        self.same_rule_in(scenario, self.seed)?;
        let passes_without_bugs =
            || scenario.injected.is_empty() || run(&scenario.without_bugs()).verdict == Verdict::Ok;
        let is_before_time_limit = || harm.at.0 < scenario.duration.0 + scenario.time_to_recover().0;
        let persists_with_more_time = || {
            let mut longer = scenario.clone();
            longer.change_time_to_recover(|time| time * WAIT_FACTOR);
            run(&longer).verdict == Verdict::Violation
        };
        let is_real = passes_without_bugs() && (is_before_time_limit() || persists_with_more_time());
        is_real.then_some(harm)
    }
}
