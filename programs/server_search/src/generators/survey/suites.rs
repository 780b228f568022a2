//! Surveys a system that has its own tests. It runs a start that includes the setup and a `first_` command, and
//! measures the pace of each driver.

use super::exchanges::list_exchanges;
use super::moments::first_start;
use super::start::{ready_time, start_until};
use crate::generators::parts::survey_results::{FirstStart, Pace, ReadySuite};
use crate::generators::parts::{START_TIMEOUTS, ScenarioBuilder};
use crate::scenarios::main_process::periods_of_work;
use crate::scenarios::suite::{Suite, SuiteScenarios, TIME_MAX, TestCommand};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Setup, SharedStart};
use seaworthy_engine::scenarios::survey_event::{SurveyEvent, SurveyEventKind};
use seaworthy_search::scenarios::surveyor::Surveyor;
use seaworthy_shared_types::TestKind;

/// How long the survey waits for a `first_` command, or for the trial run of an ordinary suite.
const FIRST_TIME_MAX: Span = Span::seconds(600);

/// How many election timeouts the survey watches a driver for.
pub(crate) const WATCHED_TIMEOUTS: u64 = 5;

/// How many commands start together, so that they compete.
pub(crate) const BURST_SIZE: usize = 3;

/// The ways in which a run can begin. Each is a template, with one of its `first_` commands if it has any.
pub(crate) fn openings(suite: &Suite) -> Vec<(&str, Option<&TestCommand>)> {
    let mut openings = Vec::new();
    let can_begin = |template: &&str| !suite.select(template, |kind| !kind.is_last()).is_empty();
    for template in suite.templates().into_iter().filter(can_begin) {
        let firsts = suite.select(template, |kind| kind == TestKind::First);
        if firsts.is_empty() {
            openings.push((template, None));
        }
        openings.extend(firsts.into_iter().map(|first| (template, Some(first))));
    }
    openings
}

/// Surveys the suite for one start. Consecutive seeds cycle through the openings.
pub(super) fn survey_suite(builder: &mut ScenarioBuilder<'_>, surveyor: &Surveyor, suite: &Suite) {
    let openings = openings(suite);
    let count = openings.len().max(1) as u64;
    let ordinary = suite.select("", |kind| kind == TestKind::Suite).pop();
    let (template, first) = openings.get((builder.seed % count) as usize).copied().unwrap_or_default();
    let earliest = if builder.system.declaration.has_clients { ready_time(builder) } else { suite.earliest };
    let mut ready = ReadySuite {
        suite: suite.clone(),
        template: template.to_owned(),
        first: first.into_iter().chain(ordinary).map(|first| first.start(earliest, None)).collect(),
        end: earliest,
        drivers: Vec::new(),
        exchanges: Vec::new(),
        unlisted_exchanges: 0,
        polls: Vec::new(),
        moments: Vec::new(),
        first_start: FirstStart::default(),
    };
    builder.survey.start.suite = Some(ready.clone());
    let has_load = !suite.select(template, TestKind::meets_faults).is_empty();
    let (end, events) = match has_load {
        true => await_first_command(builder, surveyor, &ready),
        false => await_end_of_setup(builder, surveyor, &ready),
    };
    ready.end = end;
    ready.suite.commands = TestCommand::all_in(&events);
    if !has_load {
        let delays = delays_of_main_process(builder, surveyor, &ready, builder.seed % count);
        let turn = builder.seed / count;
        // Every second start uses the main process's first period of work, which leads to its first check.
        let position = if turn.is_multiple_of(2) { 0 } else { (turn / 2 + 1) as usize % delays.len().max(1) };
        ready.end = earliest.max(end + delays.get(position).copied().unwrap_or_default());
    }
    let mut drivers = ready.suite.select(template, TestKind::is_driver);
    if drivers.is_empty() {
        drivers = ready.suite.select(template, TestKind::meets_faults);
    }
    let pace = |command: &TestCommand| match command.kind {
        TestKind::Suite => pace_of_trial(&events),
        _ => measure_pace(builder, surveyor, command, ready.end),
    };
    ready.drivers = drivers.into_iter().map(|it| (it.clone(), pace(it))).collect();
    builder.survey.start.suite = Some(ready.clone());
    list_exchanges(builder, surveyor, &mut ready, &events);
    ready.first_start = first_start(builder, &events);
    // If there are drivers, they get one election timeout to begin before the first fault.
    let head_start = if has_load { builder.election_timeouts(1) } else { Span::ZERO };
    let faults_begin = ready.end + head_start;
    builder.survey.start.delay = faults_begin - builder.election_timeouts(START_TIMEOUTS);
    builder.survey.start.suite = Some(ready);
}

/// The time of the schedule at which the faults of a short run begin.
pub(crate) fn time_of_first_fault(builder: &ScenarioBuilder<'_>) -> Span {
    let usual = builder.election_timeouts(START_TIMEOUTS) + builder.survey.start.age;
    let Some(ready) = &builder.survey.start.suite else { return usual };
    if ready.drivers.is_empty() {
        // A main process that is itself the test is already at work.
        return end_of_setup(builder);
    }
    // Add the length of an ordinary suite, because a fault must also be able to hit its last test.
    let ordinary = ready.drivers.iter().find(|(command, _)| command.kind == TestKind::Suite);
    usual + round_up_to_millis(ordinary.and_then(|(_, pace)| pace.length).unwrap_or_default())
}

fn round_up_to_millis(span: Span) -> Span {
    Span(span.0.next_multiple_of(Span::millis(1).0))
}

fn end_of_setup_in(events: &[SurveyEvent]) -> Option<Span> {
    events.iter().find(|it| it.kind == SurveyEventKind::SetupEnded).map(|it| it.at.since_start())
}

/// Returns the time at which the setup ends, and the start's events. A main process continues with its test at once, so
/// this start must end exactly there.
fn await_end_of_setup(
    builder: &ScenarioBuilder<'_>,
    surveyor: &Surveyor,
    ready: &ReadySuite,
) -> (Span, Vec<SurveyEvent>) {
    let suite = &ready.suite;
    let extension =
        if ready.first.is_empty() { builder.election_timeouts(WATCHED_TIMEOUTS) } else { FIRST_TIME_MAX };
    let mut scenario = start_until(builder, suite.ready * 2 + extension);
    scenario.setup = Some(Setup { ends_run: true, ..suite.setup });
    let events = surveyor.run(&scenario).events;
    (round_up_to_millis(end_of_setup_in(&events).unwrap_or(suite.ready) + Span(1)), events)
}

/// How long after the setup a main process begins each of its periods of work. One run serves all starts with this `opening`.
fn delays_of_main_process(
    builder: &ScenarioBuilder<'_>,
    surveyor: &Surveyor,
    ready: &ReadySuite,
    opening: u64,
) -> Vec<Span> {
    if builder.system.declaration.has_clients {
        return Vec::new();
    }
    surveyor.once(("main process", opening), || {
        let fault_free = Scenario {
            timeline: ready.first.clone(),
            ..builder.system.scenario_for_tests(ready.suite.setup)
        };
        let gap = fault_free.cluster.election_timeout_max;
        let mut extension = Span::seconds(1);
        loop {
            let until = round_up_to_millis(ready.suite.ready) + extension;
            let shared_start = Some(SharedStart { seed: 0, until });
            let mut scenario =
                Scenario { duration: until + Span::micros(1), shared_start, ..fault_free.clone() };
            scenario.liveness.check = false;
            let seen = surveyor.run(&scenario);
            let end = end_of_setup_in(&seen.events).unwrap_or(until);
            let periods = periods_of_work(&seen.events, end, gap);
            if !periods.is_empty() || !seen.is_whole || TIME_MAX <= extension {
                return periods.into_iter().map(|at| round_up_to_millis(at - end)).collect();
            }
            extension = extension * 2;
        }
    })
}

/// Runs the start for longer and longer, each time from the checkpoint of the run before. Returns its end, and its events.
fn await_first_command(
    builder: &ScenarioBuilder<'_>,
    surveyor: &Surveyor,
    ready: &ReadySuite,
) -> (Span, Vec<SurveyEvent>) {
    let begin = ready.end.max(ready.suite.ready).0.next_multiple_of(Span::millis(100).0);
    let timeout =
        if !ready.first.is_empty() { FIRST_TIME_MAX } else { builder.election_timeouts(WATCHED_TIMEOUTS) };
    let mut extension = Span::millis(500).0;
    loop {
        let until = Span(begin + extension);
        let start = surveyor.run(&start_until(builder, until));
        let has_ended = end_of_setup_in(&start.events).is_some();
        // If the setup never ends, give up here. The runs of the sweep report what happened.
        if has_ended || !start.is_whole || begin + timeout.0 < extension {
            return (until, start.events);
        }
        extension *= 2;
    }
}

/// Measures a burst of `command`. The first requests to a service are often slow, so a quick driver is measured in its
/// second burst.
fn measure_pace(
    builder: &ScenarioBuilder<'_>,
    surveyor: &Surveyor,
    command: &TestCommand,
    begin: Span,
) -> Pace {
    let watch = |bursts: &[Span], timeouts: u64| {
        let mut scenario = start_until(builder, begin);
        scenario.timeline.extend(bursts.iter().flat_map(|at| vec![command.start(*at, None); BURST_SIZE]));
        scenario.duration = begin + builder.election_timeouts(timeouts);
        surveyor.run(&scenario).events
    };
    let second = Span(begin.0 + builder.election_timeouts(1).0 / 2);
    let events = watch(&[begin, second], 1);
    let is_end_before_second = |event: &&SurveyEvent| {
        event.kind == SurveyEventKind::TestEnded && (begin..second).contains(&event.at.since_start())
    };
    let is_quick = events.iter().filter(is_end_before_second).count() == BURST_SIZE;
    if is_quick { pace_since(second, &events) } else { pace_since(begin, &watch(&[begin], WATCHED_TIMEOUTS)) }
}

/// The pace of the last run of an ordinary suite among a start's events.
fn pace_of_trial(events: &[SurveyEvent]) -> Pace {
    let began = events.iter().rposition(|it| it.kind == SurveyEventKind::TestBegan);
    began.map_or_else(Pace::default, |began| pace_since(events[began].at.since_start(), &events[began..]))
}

/// The time of the schedule at which the shared start ends.
pub(crate) fn end_of_setup(builder: &ScenarioBuilder<'_>) -> Span {
    ready_time(builder) - builder.survey.start.delay
}

/// The pace of the commands that started at the time `begin`.
fn pace_since(begin: Span, events: &[SurveyEvent]) -> Pace {
    let since_begin = |event: &SurveyEvent| event.at.0.checked_sub(begin.0).map(Span);
    let length = events.iter().filter(|event| event.kind == SurveyEventKind::TestEnded).find_map(since_begin);
    let mut packets = Vec::new();
    for event in events {
        // Packets count for twice the driver's length, because some work follows the answer.
        if let SurveyEventKind::PacketTo(to) = event.kind
            && let Some(at) = since_begin(event)
            && length.is_none_or(|length| at.0 <= 2 * length.0)
        {
            packets.push((at, [event.node.get(), to.get()]));
        }
    }
    Pace { length, packets }
}
