//! The faults that every deployed application meets: a dependency hangs or fails many times in a row, and a service receives
//! SIGTERM between two calls. Unlike an interrupted write, they also matter for reads and polls.
//!
//! Each public function returns the runs that together try all of its faults, the most promising first. `pass` counts
//! how often the sweep has been through those runs, and doesn't change their number.

use super::{Starts, affordable_starts, most_suite_starts};
use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::aimed_faults::{AimedFault, share_starts};
use crate::generators::parts::outages::STOP;
use crate::generators::parts::survey_results::{ExchangePoint, ReadySuite, Urgency};
use crate::generators::parts::times::BEYOND_LEASES;
use ExchangeFault::*;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::ExchangeFault;
use seaworthy_search::generators::language::draw::whole_micros;
use seaworthy_shared_types::TestKind;

/// A service gets this much more time to recover, so that it passes with a generous timeout or a long backoff.
pub(super) const LONGEST_TIMEOUT: Span = Span::seconds(300);

/// The most hung calls, and the most stops, in one run. Each costs a start of a driver.
const HANGS_PER_RUN: usize = 4;
const STOPS_PER_RUN: usize = 6;

/// How many different calls fail together in one run, and how many polls hang together.
const CALLS_PER_RUN: usize = 3;

/// How often a call fails in a row. This exceeds the usual size of a pool and the usual number of retries.
const STREAK_LENGTH: usize = 20;

/// How often a driver starts during one streak, because it may give up at its first error.
const STARTS_PER_STREAK: usize = 12;

/// A streak of failed polls ends after this time at the latest.
const STREAK_TIME_MAX: Span = Span::seconds(60);

/// The runs in which a reply never comes. In every second pass, and if the callee can't lose power, the reply is only
/// late.
pub(super) fn hangs(start: &ScenarioBuilder<'_>, ready: &ReadySuite, pass: u64) -> Vec<Starts> {
    let hang = |point: &ExchangePoint| {
        let fault = first_possible(start, point, [Hang, DelayReply], pass)?;
        let time = if fault == Hang { start.long_outage_min() } else { BEYOND_LEASES };
        Some((point.driver, AimedFault::Exchange(point.clone(), fault, time + interval_of(ready, point))))
    };
    let polls =
        Vec::from_iter(dependencies_in_turn(ready.polls.iter().collect()).into_iter().filter_map(hang));
    let mut calls = different_calls(start, ready);
    // The calls of workers come first. A request that hangs holds up one thread, but a worker may have no other.
    calls.sort_shared_by_key(|point| !point.is_background_work);
    let calls = Vec::from_iter(dependencies_in_turn(calls).into_iter().filter_map(hang));
    let count = calls.len().div_ceil(HANGS_PER_RUN).max(polls.len().div_ceil(CALLS_PER_RUN));
    let mut runs = Vec::new();
    for number in 0..count {
        let calls = calls.iter().skip(number * HANGS_PER_RUN).take(HANGS_PER_RUN).cloned();
        let mut starts = share_starts(ready, calls, most_suite_starts);
        let polls = polls.iter().skip(number * CALLS_PER_RUN).take(CALLS_PER_RUN).cloned();
        add_together(ready, &mut starts, polls);
        runs.push(with_work_afterwards(ready, starts));
    }
    runs
}

/// The runs in which SIGTERM arrives together with a reply, or while a service holds accepted work only in memory.
pub(super) fn stops(start: &ScenarioBuilder<'_>, ready: &ReadySuite, _pass: u64) -> Vec<Starts> {
    let mut calls = different_calls(start, ready);
    calls.retain(|point| start.can_interrupt(point, StopCaller));
    // The calls of workers come first. A web server usually finishes its requests by itself, whereas a worker needs code
    // of its own for that.
    calls.sort_shared_by_key(|point| (!point.is_background_work, !point.precedes_write));
    let at_calls = calls
        .into_iter()
        .map(|point| (point.driver, AimedFault::Exchange(point.clone(), StopCaller, Span::ZERO)));
    let stoppable = if start.allows(&STOP) { start.nodes_for(&STOP) } else { Vec::new() };
    let in_memory = ready
        .moments
        .iter()
        .filter(|moment| moment.file_operation.is_none() && stoppable.contains(&moment.nodes[0]));
    let in_memory = in_memory.map(|moment| (moment.driver, AimedFault::Stop(moment.clone())));
    // One stop with work in memory comes first. The others come last, so that they don't crowd out the calls.
    let all = Vec::from_iter(in_memory.clone().take(1).chain(at_calls).chain(in_memory.skip(1)));
    all.chunks(STOPS_PER_RUN)
        .map(|faults| share_starts(ready, faults.iter().cloned(), most_suite_starts))
        .collect()
}

/// The runs in which the same calls fail again and again, while new connections succeed. In every second pass, the
/// calls take effect before they fail.
///
/// A failed call hides the later calls of its test, so each dependency gets its own runs. Read-only requests get
/// separate runs too, because a test usually has to write something first.
pub(super) fn streaks(start: &ScenarioBuilder<'_>, ready: &ReadySuite, pass: u64) -> Vec<Starts> {
    let streak = |point: &ExchangePoint| streak_at(start, ready, point, pass);
    let mut calls = different_calls(start, ready);
    calls.retain(|point| point.min_reply_bytes.is_none() && streak(point).is_some());
    let mut groups = grouped(calls, |one, other| {
        has_same_ends(one, other) && one.driver == other.driver && only_reads(one) == only_reads(other)
    });
    groups.sort_shared_by_key(|group| only_reads(group[0]));
    let mut runs = Vec::new();
    for group in groups {
        let mut starts = Starts::new();
        add_together(ready, &mut starts, group.iter().take(CALLS_PER_RUN).filter_map(|point| streak(point)));
        // The first start arms the streaks, and the others only make the calls again.
        let driver = group[0].driver;
        starts.resize(starts_per_streak(ready, driver), (driver, Vec::new()));
        runs.push(starts);
    }
    let polls =
        Vec::from_iter(dependencies_in_turn(ready.polls.iter().collect()).into_iter().filter_map(streak));
    for (number, polls) in polls.chunks(CALLS_PER_RUN).enumerate() {
        let mut starts = Starts::new();
        add_together(ready, &mut starts, polls.iter().cloned());
        // Runs for calls and runs for polls alternate.
        runs.insert((2 * number + 1).min(runs.len()), with_work_afterwards(ready, starts));
    }
    runs
}

/// The streak of failures that begins with the first call like `point`, and its driver's index.
fn streak_at(
    start: &ScenarioBuilder<'_>,
    ready: &ReadySuite,
    point: &ExchangePoint,
    pass: u64,
) -> Option<(usize, AimedFault)> {
    let point = ExchangePoint { nth: 1, ..point.clone() };
    let fault = first_possible(start, &point, [LoseRequest, LoseReply], pass)?;
    let time =
        (interval_of(ready, &point) * STREAK_LENGTH as u64).min(STREAK_TIME_MAX / CALLS_PER_RUN as u64);
    Some((point.driver, AimedFault::Streak(point, fault, STREAK_LENGTH, time)))
}

fn starts_per_streak(ready: &ReadySuite, driver: usize) -> usize {
    let (command, pace) = &ready.drivers[driver];
    if command.kind == TestKind::SingletonDriver { 1 } else { affordable_starts(pace).min(STARTS_PER_STREAK) }
}

/// Whether the call serves a request that writes nothing.
fn only_reads(point: &ExchangePoint) -> bool {
    point.urgency == Urgency::Other && !point.follows_write && !point.precedes_write
}

/// Returns the first of two faults that can interrupt a call. Every second pass prefers the other fault.
fn first_possible(
    start: &ScenarioBuilder<'_>,
    point: &ExchangePoint,
    mut faults: [ExchangeFault; 2],
    pass: u64,
) -> Option<ExchangeFault> {
    faults.rotate_left((pass % 2) as usize);
    faults.into_iter().find(|fault| start.can_interrupt(point, *fault))
}

/// The time until a poll is next made. It is zero for any other call, which a driver causes at once.
fn interval_of(ready: &ReadySuite, point: &ExchangePoint) -> Span {
    if ready.polls.contains(point) { whole_micros(point.delay) } else { Span::ZERO }
}

/// The distinct calls that the drivers make a service send. Each is represented by its first exchange.
fn different_calls<'r>(start: &ScenarioBuilder<'_>, ready: &'r ReadySuite) -> Vec<&'r ExchangePoint> {
    let calls = ready.exchanges.iter().filter(|point| !start.has_test_commands_at(point.callers[0]));
    grouped(calls.collect(), ExchangePoint::is_same_call).into_iter().map(|same| same[0]).collect()
}

/// Reorders the calls so that every pair of services has one call before any pair has its second.
fn dependencies_in_turn(points: Vec<&ExchangePoint>) -> Vec<&ExchangePoint> {
    let groups = grouped(points, has_same_ends);
    let mut points = Vec::from_iter(groups.into_iter().flat_map(|group| group.into_iter().enumerate()));
    points.sort_shared_by_key(|(position, _)| *position);
    points.into_iter().map(|(_, point)| point).collect()
}

fn has_same_ends(one: &ExchangePoint, other: &ExchangePoint) -> bool {
    one.callers == other.callers && one.callees == other.callees
}

/// Groups the points that are alike. The groups are in the order of their first points.
fn grouped(
    points: Vec<&ExchangePoint>,
    is_alike: impl Fn(&ExchangePoint, &ExchangePoint) -> bool,
) -> Vec<Vec<&ExchangePoint>> {
    let mut groups = Vec::<Vec<&ExchangePoint>>::new();
    for point in points {
        match groups.iter_mut().find(|group| is_alike(group[0], point)) {
            Some(group) => group.push(point),
            None => groups.push(vec![point]),
        }
    }
    groups
}

/// Adds one start with all of these faults. A singleton can't start twice, so the faults join its existing start.
fn add_together(ready: &ReadySuite, starts: &mut Starts, faults: impl Iterator<Item = (usize, AimedFault)>) {
    let (drivers, faults): (Vec<usize>, Vec<AimedFault>) = faults.unzip();
    let Some(&driver) = drivers.first() else { return };
    let (command, _) = &ready.drivers[driver];
    let is_singleton = command.kind == TestKind::SingletonDriver;
    match starts.iter_mut().find(|(other, _)| is_singleton && *other == driver) {
        Some((_, own)) => own.extend(faults),
        None => starts.push((driver, faults)),
    }
}

/// Adds one more start of each repeatable driver, because only later work reveals a poller that has stopped. A suite
/// runs again by itself.
fn with_work_afterwards(ready: &ReadySuite, mut starts: Starts) -> Starts {
    for (driver, (command, _)) in ready.drivers.iter().enumerate() {
        if !matches!(command.kind, TestKind::Suite | TestKind::SingletonDriver) {
            starts.push((driver, Vec::new()));
        }
    }
    starts
}
