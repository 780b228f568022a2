//! Adds test commands to a run whose faults are already chosen. Each start of a driver costs a process, so most starts
//! are placed close to a fault or a repair.

use super::parts::ScenarioBuilder;
use super::parts::outages::number_of;
use super::parts::survey_results::{Pace, ReadySuite};
use super::survey::suites::{BURST_SIZE, WATCHED_TIMEOUTS, end_of_setup};
use crate::scenarios::suite::TestCommand;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_search::generators::language::draw::whole_micros;
use seaworthy_shared_types::TestKind;

// An event with odds of N happens one time in N.

/// The odds that a run with a `finally_` command has no `anytime_` checks.
const NO_CHECKS_ODDS: u64 = 2;
/// The odds that a check runs beside a driver.
const CHECK_ODDS: u64 = 2;
/// The odds that a run uses all drivers, and otherwise that it uses any given one.
const ALL_DRIVERS_ODDS: u64 = 2;
const EACH_DRIVER_ODDS: u64 = 2;
/// The odds that a moment is drawn from a driver's whole run, instead of from the times of its packets.
const ANY_MOMENT_ODDS: u64 = 4;
/// The start that follows a fault comes within an election timeout divided by one of these.
const FOLLOW_UP_DIVISORS: [u64; 3] = [4, 20, 200];

/// The most faults and repairs of a run that get a burst of starts.
const MOMENTS_MAX: usize = 12;

/// The most starts that are spread over the run. Only these can coincide with the faults of a nemesis, so in a run
/// with a nemesis each is a burst.
const STEADY_STARTS_MAX: u64 = 12;

/// No driver is added while this many are expected to run or wait.
const BUSY_MAX: usize = 5;

/// One run in this many gives slow drivers this time to end.
const SLOW_DRIVER_ODDS: u64 = 8;
const SLOW_DRIVER_TIMEOUT: Span = Span::seconds(300);

/// One run in this many has no last command, so that its drivers must end once more after the faults.
const NO_LAST_COMMAND_ODDS: u64 = 5;

type Driver = (TestCommand, Pace);

/// Schedules the drivers, the checks that run beside them, and the last command.
pub(super) fn add_test_commands(builder: &mut ScenarioBuilder<'_>) {
    let Some(ready) = builder.survey.start.suite.clone() else { return };
    // A test may need every service.
    builder.scenario.liveness.surviving_quorum = false;
    let available = if builder.starts_own_drivers { &[][..] } else { &ready.drivers };
    let (suites, others): (Vec<_>, Vec<_>) =
        available.iter().partition(|(command, _)| command.kind == TestKind::Suite);
    let drivers = if others.is_empty() { others } else { choose_drivers(builder, others) };
    let last = choose_last_command(builder, &ready, &drivers);
    // A last command only checks the work of other commands.
    let has_work_to_check = !ready.drivers.is_empty() || !ready.first.is_empty();
    let last = if has_work_to_check { last } else { None };
    let mut starts = if drivers.is_empty() { Vec::new() } else { times_of_starts(builder, &drivers) };
    for suite in suites {
        starts.extend(times_of_suite(builder, suite));
    }
    starts.sort_shared_by_key(|(at, _)| *at);
    let mut checks = ready.suite.select(&ready.template, |kind| kind == TestKind::Anytime);
    // A check that never ends would keep the `finally_` command from starting.
    if last.is_some_and(|it| it.kind == TestKind::Finally) && builder.draw.one_in(NO_CHECKS_ODDS) {
        checks.clear();
    }
    start_drivers_and_checks(builder, starts, &checks);
    if let Some(command) = last {
        start_test(builder, command, builder.scenario.duration - Span::micros(1));
    }
}

/// Schedules the sorted `starts`, except while too many drivers are busy, and adds some of the `checks` beside them.
fn start_drivers_and_checks(
    builder: &mut ScenarioBuilder<'_>,
    starts: Vec<(Span, &Driver)>,
    checks: &[&TestCommand],
) {
    // The times at which the drivers that have started are expected to end.
    let mut ends = Vec::new();
    let mut next_check = Span::ZERO;
    for (at, (command, pace)) in starts {
        ends.retain(|end| at < *end);
        let is_singleton = command.kind == TestKind::SingletonDriver;
        let busy_max = if is_singleton { 1 } else { BUSY_MAX };
        if command.kind == TestKind::Suite || ends.len() < busy_max {
            let length = pace.length.unwrap_or(builder.election_timeouts(WATCHED_TIMEOUTS));
            ends.push(if is_singleton { builder.scenario.duration } else { at + length });
            start_test(builder, command, at);
        }
        let may_check = !checks.is_empty() && command.kind.is_driver() && next_check <= at;
        if may_check && builder.draw.one_in(CHECK_ODDS) {
            let check = builder.draw.any_of(checks);
            let delay = busy_moment(builder, pace, None);
            start_test(builder, check, at + delay);
            next_check = Span(at.0 + builder.election_timeouts(1).0 / 4);
        }
    }
}

/// Chooses one singleton driver, or a subset of the other drivers. A driver that is left out can't undo the work of the
/// rest.
fn choose_drivers<'r>(builder: &mut ScenarioBuilder<'_>, mut all: Vec<&'r Driver>) -> Vec<&'r Driver> {
    let (chosen, _) = builder.draw.any_of(&all);
    let takes_all = builder.draw.one_in(ALL_DRIVERS_ODDS);
    all.retain(|(driver, _)| {
        let may_join = ![driver.kind, chosen.kind].contains(&TestKind::SingletonDriver);
        driver.name == chosen.name || may_join && (takes_all || builder.draw.one_in(EACH_DRIVER_ODDS))
    });
    all
}

/// Places a burst of starts before each fault or repair, one start just after it, and a few more across the run.
fn times_of_starts<'r>(builder: &mut ScenarioBuilder<'_>, drivers: &[&'r Driver]) -> Vec<(Span, &'r Driver)> {
    let begin = end_of_setup(builder);
    let mut starts = Vec::new();
    let moments = moments_of_faults(builder);
    if builder.is_idle {
        // An idle run only shows that the system works before its faults and after them.
        let last_repair = moments.last().map_or(begin, |(at, _)| *at);
        return [begin, last_repair].map(|at| (at, builder.draw.any_of(drivers))).into();
    }
    for (at, node) in moments {
        let driver = builder.draw.any_of(drivers);
        let (_, pace) = driver;
        let before = (at - busy_moment(builder, pace, node)).max(begin);
        starts.push((before, driver));
        starts.extend((1..BURST_SIZE).map(|_| (before, builder.draw.any_of(drivers))));
        let soon = builder.election_timeouts(1).0 / builder.draw.any_of(&FOLLOW_UP_DIVISORS);
        starts.push((whole_micros(Span(at.0 + builder.draw.below(soon))), builder.draw.any_of(drivers)));
    }
    // A singleton has one start, which must not be spent long before the first fault.
    let (first_driver, _) = drivers[0];
    let earliest_start = starts.iter().map(|(at, _)| *at).min();
    let begin =
        if first_driver.kind == TestKind::SingletonDriver { earliest_start.unwrap_or(begin) } else { begin };
    // Divide the rest of the run into equal parts, and start at a random time within each.
    let length = builder.scenario.duration.0.saturating_sub(begin.0);
    let count = (length / builder.election_timeouts(1).0).clamp(2, STEADY_STARTS_MAX);
    for number in 0..count {
        let at = whole_micros(Span(begin.0 + (number * length + builder.draw.between(0, length)) / count));
        let copies = if builder.scenario.nemesis.is_empty() { 1 } else { BURST_SIZE };
        starts.extend((0..copies).map(|_| (at, builder.draw.any_of(drivers))));
    }
    starts
}

/// An ordinary suite is costly, so it runs only during the first fault and at one other moment.
fn times_of_suite<'r>(builder: &mut ScenarioBuilder<'_>, suite: &'r Driver) -> Vec<(Span, &'r Driver)> {
    let begin = end_of_setup(builder);
    let mut moments = moments_of_faults(builder);
    if builder.is_idle {
        return Vec::new();
    } else if moments.is_empty() {
        moments.push((builder.any_span(begin, builder.scenario.duration.max(begin)), None));
    }
    let moments = [moments[0], builder.draw.any_of(&moments)];
    let (_, pace) = suite;
    let [first, second] = moments.map(|(at, node)| (at - busy_moment(builder, pace, node)).max(begin));
    let mut starts = vec![(first, suite)];
    let end_of_first = first + pace.length.unwrap_or_default();
    if end_of_first < second {
        starts.push((second, suite));
    }
    starts
}

/// The times of faults and repairs, each with the first node that it names by number.
fn moments_of_faults(builder: &mut ScenarioBuilder<'_>) -> Vec<(Span, Option<u64>)> {
    let events = builder.schedule.faults_and_repairs();
    let mut moments = Vec::from_iter(events.map(|event| (event.at, first_node_of(&event.action))));
    moments.sort_shared_by_key(|(at, _)| *at);
    moments.dedup_by_key(|(at, _)| *at);
    while MOMENTS_MAX < moments.len() {
        moments.remove(builder.draw.below(moments.len() as u64) as usize);
    }
    moments
}

/// The first fixed target of `action`, if that is a node's number.
fn first_node_of(action: &Action) -> Option<u64> {
    let mut first = None;
    // The mapping only visits the targets, and leaves each as it is.
    action.map_targets(&mut |target| {
        if target.is_fixed() {
            first.get_or_insert(target);
        }
        vec![target]
    });
    first.and_then(number_of)
}

/// Draws a delay after a driver's start at which `node`'s service is probably working for that driver. With `None`, any
/// service counts.
fn busy_moment(builder: &mut ScenarioBuilder<'_>, pace: &Pace, node: Option<u64>) -> Span {
    let roles = builder.system.declaration.roles.with_numbers(builder.scenario.cluster.nodes);
    let service = roles
        .map(|(_, nodes)| nodes)
        .find(|nodes| node.is_some_and(|it| nodes.contains(&it)))
        .unwrap_or_default();
    let service_packets = pace
        .packets
        .iter()
        .filter(|(_, ends)| service.is_empty() || ends.iter().any(|end| service.contains(end)));
    let times = Vec::from_iter(service_packets.map(|(at, _)| *at));
    if times.is_empty() || builder.draw.one_in(ANY_MOMENT_ODDS) {
        let length = pace.length.unwrap_or(builder.election_timeouts(WATCHED_TIMEOUTS));
        return whole_micros(Span(builder.draw.between(0, length.0)));
    }
    whole_micros(builder.draw.any_of(&times))
}

/// Chooses the `eventually_` or `finally_` command. An `eventually_` kills the drivers, so slow drivers also need runs
/// without one.
fn choose_last_command<'r>(
    builder: &mut ScenarioBuilder<'_>,
    ready: &'r ReadySuite,
    drivers: &[&Driver],
) -> Option<&'r TestCommand> {
    let has_slow_driver = drivers.iter().any(|(_, pace)| pace.length.is_none());
    let is_repeated =
        |(command, pace): &&Driver| pace.length.is_some() && command.kind != TestKind::SingletonDriver;
    let waits_long = has_slow_driver && builder.seed % SLOW_DRIVER_ODDS == 1;
    if waits_long {
        builder.scenario.change_time_to_recover(|time| time.max(SLOW_DRIVER_TIMEOUT));
    }
    let is_wanted = |kind: TestKind| if waits_long { kind == TestKind::Finally } else { kind.is_last() };
    let commands = ready.suite.select(&ready.template, is_wanted);
    let is_left_out = builder.seed % NO_LAST_COMMAND_ODDS == 3 && drivers.iter().any(is_repeated);
    if commands.is_empty() || is_left_out {
        return None;
    }
    Some(builder.draw.any_of(&commands))
}

fn start_test(builder: &mut ScenarioBuilder<'_>, command: &TestCommand, at: Span) {
    let node = (1 < command.nodes.len()).then(|| builder.draw.any_of(&command.nodes));
    builder.schedule.now = at;
    builder.schedule.act(command.start(at, node).action);
}
