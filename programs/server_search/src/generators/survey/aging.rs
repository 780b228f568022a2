//! Surveys a start that grows old. It decides how long the system should idle before the first fault, and records what
//! the nodes do by themselves meanwhile.
//!
//! A host sees only some timers, because a runtime keeps the later ones to itself, and a program may just check the
//! clock on each tick. So a start gets as old as its budget of steps allows, and a timer that the host does see can
//! only make it older.

use super::calibration::file_points_of;
use super::start::{ready_time, start_until};
use super::suites::time_of_first_fault;
use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::survey_results::{Aging, Chore};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::FileFault;
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_engine::scenarios::survey_event::{SurveyEvent, SurveyEventKind};
use seaworthy_search::generators::language::schedule::millis;
use seaworthy_search::scenarios::surveyor::{SurveyRun, Surveyor};
use seaworthy_server_run::count_file_operations;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// The ages to try, in seconds. Each is a little more than a common period, such as one, five or ten minutes.
const AGES: [u64; 9] = [20, 40, 80, 160, 320, 640, 1_280, 1_920, 3_840];

/// The age that is worth the whole budget, even if no timer is known.
const USUAL_AGE: Span = Span::seconds(320);

/// The budget in steps. One round in `ROUNDS_PER_WHOLE_BUDGET` gets all of it, and the others get a fraction.
const STEPS_MAX: u64 = 60_000;
const ROUNDS_PER_WHOLE_BUDGET: u64 = 3;
const STEPS_OF_OTHER_ROUNDS: u64 = STEPS_MAX / 10;

/// This many steps cost about as much as an ordinary run.
const CHEAP_STEPS: u64 = 3_000;

/// How often the survey lets the start grow older, each time from the checkpoint of the run before.
const EXTENSIONS_MAX: usize = 3;

/// The time that is allowed for the work that a timer triggers.
const TIME_AFTER_TIMER: Span = Span::seconds(10);

/// Few runs last longer than this after their start.
const RUN_TIME: Span = Span::seconds(150);

/// File operations that are at most this far apart belong to the same piece of work.
const PAUSE_WITHIN_WORK: Span = Span::millis(500);

/// Work that begins within this time after a request probably belongs to it, as a delayed sync does.
const TIME_AFTER_REQUEST: Span = Span::millis(1_500);

const CHORES_MAX: usize = 4;

/// Finds the age for `start`, which must already have been surveyed.
pub(crate) fn survey_aging(start: &ScenarioBuilder<'_>, surveyor: &Surveyor, round: u64) -> Aging {
    surveyor.once(("aging", start.seed), || {
        let budget =
            if round.is_multiple_of(ROUNDS_PER_WHOLE_BUDGET) { STEPS_MAX } else { STEPS_OF_OTHER_ROUNDS };
        let ready = ready_time(start);
        let has_load = start.system.declaration.has_clients
            || start.survey.start.suite.as_ref().is_some_and(|suite| !suite.drivers.is_empty());
        let run_to_age = |age| {
            let mut old = ScenarioBuilder::new(start.seed, start.system);
            old.scenario = start.scenario.clone();
            old.survey = start.survey.clone();
            set_age(&mut old, age);
            surveyor.run(&start_until(&old, ready_time(&old)))
        };
        let young = run_to_age(Span::ZERO);
        let mut earlier_age = Span::ZERO;
        let mut earlier_steps = young.steps;
        let mut age = Span::seconds(AGES[0]);
        let mut seen = run_to_age(age);
        for _ in 0..EXTENSIONS_MAX {
            // Estimates the steps of aging up to the age `later`, by extrapolating linearly from the last two runs.
            let steps_at = |later: Span| {
                let further = seen.steps.saturating_sub(earlier_steps) * millis(later - age)
                    / millis(age - earlier_age);
                seen.steps.saturating_sub(young.steps) + further
            };
            let wanted = wanted_age(&seen.events, ready, budget, &steps_at);
            let can_grow_older = seen.is_whole && natural_end(&seen, ready, has_load).is_none();
            if wanted <= age || !can_grow_older {
                break;
            }
            earlier_age = age;
            earlier_steps = seen.steps;
            age = wanted;
            seen = run_to_age(age);
        }
        if let Some(end) = natural_end(&seen, ready, has_load) {
            age = age.min(whole_seconds(end - ready - RUN_TIME));
        }
        let mut chores = chores(&seen.events, ready);
        chores.retain(|chore| chore.at < ready + age);
        let steps_of_aging = seen.steps.saturating_sub(young.steps);
        Aging { age, is_cheap: steps_of_aging <= CHEAP_STEPS * 3 / 2, chores }
    })
}

/// Lets a young start go on for `age` once it is ready. Its background clients stop then, because they would cost more than the server.
pub(crate) fn set_age(start: &mut ScenarioBuilder<'_>, age: Span) {
    let stop = time_of_first_fault(start) + start.survey.start.delay;
    start.scenario.workload.iter_mut().for_each(|workload| workload.stop = Some(stop));
    start.survey.start.age = age;
}

/// The greatest useful age that fits the `budget`. `steps_at` estimates how many steps it takes to reach an age.
fn wanted_age(events: &[SurveyEvent], ready: Span, budget: u64, steps_at: &dyn Fn(Span) -> u64) -> Span {
    let after_timers = events.iter().filter_map(|event| match event.kind {
        SurveyEventKind::LongTimer(length) => {
            Some(whole_seconds(event.at.since_start() + length + TIME_AFTER_TIMER - ready))
        }
        _ => None,
    });
    let fixed_ages =
        AGES.map(Span::seconds).into_iter().filter(|age| *age <= USUAL_AGE || steps_at(*age) <= CHEAP_STEPS);
    after_timers.chain(fixed_ages).filter(|age| steps_at(*age) <= budget).max().unwrap_or_default()
}

fn whole_seconds(span: Span) -> Span {
    Span::seconds(millis(span) / 1_000)
}

/// The time at which the start hit a limit or a program finished, such as a `sleep` that only keeps a container alive.
/// Neither is a bug, so the runs must end before then. A program that finishes early is taken for a job, unless the
/// system has no other load and the program may be the test itself.
fn natural_end(seen: &SurveyRun, ready: Span, has_load: bool) -> Option<Span> {
    let earliest = if has_load && seen.is_whole { ready + RUN_TIME } else { ready };
    let ends = seen.events.iter().filter(|event| event.kind == SurveyEventKind::EndedWithZero);
    ends.map(|event| event.at.since_start()).find(|at| earliest < *at).or(seen.cut_off_at)
}

/// Finds the largest pieces of file work that no request caused. A periodic one is listed twice, because its first
/// occurrence may find nothing to replace.
fn chores(events: &[SurveyEvent], ready: Span) -> Vec<Chore> {
    use SurveyEventKind::{Answer, FilePoint, TestBegan, TestEnded};
    let is_request = |event: &SurveyEvent| matches!(event.kind, Answer { .. } | TestBegan | TestEnded);
    let relevant =
        Vec::from_iter(events.iter().filter(|it| is_request(it) || matches!(it.kind, FilePoint(..))));
    let is_same_work = |one: &&SurveyEvent, next: &&SurveyEvent| {
        let gap_max = if is_request(one) { TIME_AFTER_REQUEST } else { PAUSE_WITHIN_WORK };
        next.at - one.at <= gap_max
    };
    let mut chores = Vec::<Chore>::new();
    for work in relevant.chunk_by(is_same_work) {
        if work.iter().any(|event| is_request(event)) {
            continue;
        }
        let chore = chore_of(work);
        let earlier_occurrences = chores.iter().filter(|other| other.operations == chore.operations).count();
        if ready < chore.at && earlier_occurrences < 2 {
            chores.push(chore);
        }
    }
    chores.sort_shared_by_key(|chore| Reverse(chore.operations));
    chores.truncate(CHORES_MAX);
    chores
}

/// Summarizes the file operations in `work`, which must not be empty.
fn chore_of(work: &[&SurveyEvent]) -> Chore {
    let nodes = BTreeSet::from_iter(work.iter().map(|event| event.node));
    let work_by_node = Vec::from_iter(nodes.iter().map(|node| file_points_of(node.get(), work)));
    let most =
        |fault| work_by_node.iter().map(|points| count_file_operations(points, fault)).max().unwrap_or(0);
    Chore {
        at: work[0].at.since_start(),
        length: work[work.len() - 1].at - work[0].at,
        nodes: nodes.iter().map(|node| Target::Node(node.get())).collect(),
        operations: most(FileFault::Crash),
        syncs: most(FileFault::FailSync),
    }
}
