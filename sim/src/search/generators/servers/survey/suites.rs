//! The survey of a system with tests of its own: a start that includes the setup and a `first_`, and the pace of each driver.

use super::start::{ready_time, start_until};
use crate::base::time::Span;
use crate::scenarios::model::Setup;
use crate::scenarios::suite::{Suite, TestCommand};
use crate::scenarios::survey_event::{SurveyEvent, SurveyEventKind};
use crate::scenarios::surveyor::Surveyor;
use crate::search::generators::servers::parts::survey_results::{Pace, ReadySuite};
use crate::search::generators::servers::parts::{START, ServerRun};
use seaworthy_protocol::test_commands::TestKind;

/// The survey waits so long for a `first_`.
const FIRST_TIME_MAX: Span = Span::seconds(600);

/// It watches a driver for so many election timeouts.
pub(crate) const WATCHED_TIMEOUTS: u64 = 5;

/// The commands that begin together, so that they compete.
pub(crate) const BURST: usize = 3;

/// The ways in which a run can begin: a template, with one of its `first_` if it has any.
pub(super) fn openings(suite: &Suite) -> Vec<(&str, Option<&TestCommand>)> {
    let mut openings = Vec::new();
    for template in
        suite.templates().into_iter().filter(|it| !suite.select(it, TestKind::meets_faults).is_empty())
    {
        let firsts = suite.select(template, |kind| kind == TestKind::First);
        openings.extend(firsts.is_empty().then_some((template, None)));
        openings.extend(firsts.into_iter().map(|first| (template, Some(first))));
    }
    openings
}

/// The starts go through the openings in turn.
pub(super) fn survey_suite(run: &mut ServerRun<'_>, surveyor: &Surveyor, suite: &Suite) {
    let openings = openings(suite);
    let opening = openings.get((run.seed % openings.len().max(1) as u64) as usize);
    let (template, first) = opening.copied().unwrap_or_default();
    let earliest = if run.system.declaration.has_clients { ready_time(run) } else { suite.earliest };
    let mut ready = ReadySuite {
        suite: suite.clone(),
        template: template.to_owned(),
        first: first.map(|first| first.start(earliest, None)),
        end: earliest,
        drivers: Vec::new(),
    };
    run.survey.start.suite = Some(ready.clone());
    if suite.commands.is_empty() {
        ready.end = earliest.max(await_ready_line(run, surveyor, suite));
    } else {
        (ready.end, ready.suite.commands) = await_first_command(run, surveyor, &ready);
    }
    let mut drivers = ready.suite.select(template, TestKind::is_driver);
    if drivers.is_empty() {
        drivers = ready.suite.select(template, TestKind::meets_faults);
    }
    ready.drivers =
        drivers.into_iter().map(|it| (it.clone(), measure_pace(run, surveyor, it, ready.end))).collect();
    // Drivers begin before the first fault.
    let faults_begin = ready.end.0 + run.election_timeouts(opening.is_some().into()).0;
    run.survey.start.delay = Span(faults_begin.saturating_sub(run.election_timeouts(START).0));
    run.survey.start.suite = Some(ready);
}

/// A main process goes on with its test at once, so this start must end exactly.
fn await_ready_line(run: &ServerRun<'_>, surveyor: &Surveyor, suite: &Suite) -> Span {
    let mut scenario = start_until(run, Span(2 * suite.ready.0 + run.election_timeouts(WATCHED_TIMEOUTS).0));
    scenario.setup = Some(Setup { ends_run: true, ..suite.setup });
    let ended = surveyor.run(&scenario).events.into_iter().find(|it| it.kind == SurveyEventKind::SetupEnded);
    Span((ended.map_or(suite.ready.0, |it| it.at.0) + 1).next_multiple_of(Span::millis(1).0))
}

/// Runs the start for longer and longer, each time from the checkpoint of the run before. Returns its end, and the commands.
fn await_first_command(
    run: &ServerRun<'_>,
    surveyor: &Surveyor,
    ready: &ReadySuite,
) -> (Span, Vec<TestCommand>) {
    let begin = ready.end.max(ready.suite.ready).0.next_multiple_of(Span::millis(100).0);
    let timeout =
        if ready.first.is_some() { FIRST_TIME_MAX } else { run.election_timeouts(WATCHED_TIMEOUTS) };
    let mut more = Span::millis(500).0;
    loop {
        let until = Span(begin + more);
        let start = surveyor.run(&start_until(run, until));
        let has_ended = start.events.iter().any(|it| it.kind == SurveyEventKind::SetupEnded);
        // Without an end, the runs of the sweep report what has happened.
        if has_ended || !start.is_whole || begin + timeout.0 < more {
            return (until, TestCommand::all_in(&start.events));
        }
        more *= 2;
    }
}

/// The first requests to a service are often slow, so a quick driver is measured in its second burst.
fn measure_pace(run: &ServerRun<'_>, surveyor: &Surveyor, command: &TestCommand, begin: Span) -> Pace {
    let watch = |bursts: &[Span], timeouts: u64| {
        let mut scenario = start_until(run, begin);
        scenario.timeline.extend(bursts.iter().flat_map(|at| vec![command.start(*at, None); BURST]));
        scenario.duration = begin + run.election_timeouts(timeouts);
        surveyor.run(&scenario).events
    };
    let second = Span(begin.0 + run.election_timeouts(1).0 / 2);
    let events = watch(&[begin, second], 1);
    let has_ended = |it: &&SurveyEvent| {
        it.kind == SurveyEventKind::TestEnded && (begin..second).contains(&it.at.since_start())
    };
    match events.iter().filter(has_ended).count() == BURST {
        true => pace_since(second, &events),
        false => pace_since(begin, &watch(&[begin], WATCHED_TIMEOUTS)),
    }
}

/// The time of the schedule at which the shared start ends.
pub(crate) fn end_of_setup(run: &ServerRun<'_>) -> Span {
    ready_time(run) - run.survey.start.delay
}

fn pace_since(begin: Span, events: &[SurveyEvent]) -> Pace {
    let later = events.iter().filter_map(|it| Some((Span(it.at.0.checked_sub(begin.0)?), it)));
    let length = later.clone().find(|(_, it)| it.kind == SurveyEventKind::TestEnded).map(|(at, _)| at);
    let packets = later.filter_map(|(at, it)| match it.kind {
        // Some work follows the answer.
        SurveyEventKind::PacketTo(to) if length.is_none_or(|end| at.0 <= 2 * end.0) => {
            Some((at, [it.node.get(), to.get()]))
        }
        _ => None,
    });
    Pace { length, packets: packets.collect() }
}
