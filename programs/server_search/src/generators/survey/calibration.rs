//! Measures a server's speed, as the second part of a survey. In a single run, a ready cluster takes writes, runs the
//! operator's commands and loses its leader. That node then catches up, and is stopped.

use super::readiness::{is_answer, is_answer_to_update, is_socket_call};
use super::start::{ready_time, start_until};
use super::suites::openings;
use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::load::STARTED_CLIENTS;
use crate::generators::parts::survey_results::{Calibration, FileWork, IoTrigger};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, CrashPoint, FileFault, Operations};
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_engine::scenarios::survey_event::{SurveyEvent, SurveyEventKind};
use seaworthy_search::generators::language::schedule::Schedule;
use seaworthy_search::scenarios::surveyor::Surveyor;
use seaworthy_server_run::count_file_operations;
use std::ops::Range;

/// How many consecutive updates are timed.
const UPDATES: usize = 8;

/// How many election timeouts the leader is away for.
const ABSENCE_TIMEOUTS: u64 = 3;

/// How many updates the other nodes receive per election timeout while the leader is away.
const UPDATES_PER_TIMEOUT: u64 = 6;

/// The timeline of the calibration, and the time of each of its parts.
struct Plan<'a> {
    schedule: Schedule<'a>,
    triggers: Vec<(IoTrigger, Range<Span>)>,
    absence: Range<Span>,
}

/// Calibrates the cluster of a start that has been surveyed.
pub(crate) fn calibrate(builder: &ScenarioBuilder<'_>) -> Calibration {
    if builder.system.declaration.has_clients
        && let Some(surveyor) = &builder.system.surveyor
    {
        return surveyor.once(("calibration", builder.seed), || measure(builder, surveyor));
    }
    // An application is treated as slow to start, so that a round has fewer starts. That doesn't apply if its tests
    // can begin in several ways, because each way needs its own starts.
    let has_one_opening =
        builder.survey.start.suite.as_ref().is_some_and(|ready| openings(&ready.suite).len() <= 1);
    let restart = if has_one_opening { builder.election_timeouts(1) } else { Span::ZERO };
    Calibration { restart, ..Calibration::default() }
}

/// Runs the planned scenario, and derives the server's speeds from its events.
fn measure(builder: &ScenarioBuilder<'_>, surveyor: &Surveyor) -> Calibration {
    let leader = builder.survey.start.ranking[0];
    let Plan { schedule, triggers, absence } = plan(builder, Target::Node(leader));
    let (mut timeline, _, duration) = schedule.finish();
    builder.system.adapt_commands(&mut timeline, &Operations::default(), builder.seed);
    let mut scenario = start_until(builder, ready_time(builder));
    scenario.timeline.extend(timeline);
    scenario.duration = duration;
    scenario.workload.iter_mut().for_each(|workload| workload.stop = Some(ready_time(builder)));
    let result = surveyor.run(&scenario);
    let events = &result.events;

    let is_at_leader = |event: &SurveyEvent| event.node.get() == leader;
    let (_, times_of_writes) = &triggers[0];
    let updates = delays_within(times_of_writes, events, is_answer_to_update);
    let updates_without_leader =
        delays_within(&absence, events, |event| !is_at_leader(event) && is_answer_to_update(event));
    let mut calibration = Calibration {
        update: updates.last().map(|last| Span(last.0 / updates.len() as u64)),
        failover: failover(builder, &updates_without_leader),
        ..Calibration::default()
    };

    if let Some((_, times)) = triggers.iter().find(|(trigger, _)| *trigger == IoTrigger::Start) {
        let answers = delays_within(times, events, |event| is_at_leader(event) && is_answer(event));
        calibration.recovery = answers.first().copied().unwrap_or_default();
        if result.is_whole {
            let socket_calls =
                delays_within(times, events, |event| is_at_leader(event) && is_socket_call(event));
            calibration.restart = socket_calls.first().copied().unwrap_or(times.end - times.start);
        }
    }
    if result.is_whole {
        let work = triggers
            .iter()
            .map(|(trigger, times)| file_work(*trigger, leader, &events_within(times, events)));
        calibration.files = Some(work.collect());
    }
    calibration
}

fn events_within<'e>(times: &Range<Span>, events: &'e [SurveyEvent]) -> Vec<&'e SurveyEvent> {
    events.iter().filter(|event| times.contains(&event.at.since_start())).collect()
}

/// How long after the start of `times` each wanted event within them happened.
fn delays_within(
    times: &Range<Span>,
    events: &[SurveyEvent],
    is_wanted: impl Fn(&SurveyEvent) -> bool,
) -> Vec<Span> {
    let wanted = events_within(times, events).into_iter().filter(|event| is_wanted(event));
    wanted.map(|event| event.at.since_start() - times.start).collect()
}

/// Derives the failover time from the times of the `answers` while the leader is away. A sharded cluster answers some
/// updates at once, but updates to the lost node's shards must wait for an election.
fn failover(builder: &ScenarioBuilder<'_>, answers: &[Span]) -> Option<Span> {
    let timeout = builder.election_timeouts(1);
    // An answer is prompt if it comes within two intervals between updates.
    let is_prompt = |number: u64| {
        let deadline = timeout * (number + 2) / UPDATES_PER_TIMEOUT;
        answers.get(number as usize).is_some_and(|time| *time < deadline)
    };
    let are_all_prompt = (0..UPDATES_PER_TIMEOUT * (ABSENCE_TIMEOUTS - 1)).all(is_prompt);
    let least = if are_all_prompt { Span::ZERO } else { timeout };
    answers.first().map(|first| least.max(*first))
}

/// Schedules the measured run: writes, each command of the operator, an absence of the leader, its restart, and a stop.
fn plan<'a>(builder: &ScenarioBuilder<'a>, leader: Target) -> Plan<'a> {
    let timeout = builder.election_timeouts(1);
    let commands = builder.system.declaration.operator_commands();
    let half = timeout / 2;
    let schedule = Schedule::within(&builder.system.declaration, &[], ready_time(builder));
    let mut plan = Plan { schedule, triggers: Vec::new(), absence: Span::ZERO..Span::ZERO };
    let client = 0;
    for _ in 0..UPDATES {
        plan.schedule.write_cold_as(client, leader);
    }
    plan.watch(IoTrigger::Writes, timeout);
    for (position, command) in commands.iter().enumerate() {
        plan.schedule.act(Action::Operate { command: command.clone(), node: leader });
        plan.schedule.write_as(client, leader);
        plan.watch(IoTrigger::Command(position), half);
    }
    // The leader is taken out in the first of these ways that the system supports.
    let endings = [Action::Kill(vec![leader]), Action::Crash(vec![leader]), Action::Stop(leader)];
    let pause = Action::PauseFor { node: leader, duration: timeout * ABSENCE_TIMEOUTS };
    let isolation = (1 < builder.scenario.cluster.nodes).then_some(Action::Isolate(leader));
    let mut faults = endings.iter().chain(&isolation).chain([&pause]);
    let Some(fault) = faults.find(|fault| builder.system.declaration.supports_action(fault)) else {
        return plan;
    };
    plan.absence.start = plan.schedule.now;
    plan.schedule.act(fault.clone());
    let others = builder.survey.start.ranking[1..].iter().map(|node| Target::Node(*node));
    for (number, node) in (0..(UPDATES_PER_TIMEOUT * ABSENCE_TIMEOUTS) as u32).zip(others.clone().cycle()) {
        plan.schedule.write_cold_as(number % STARTED_CLIENTS, node);
        plan.schedule.wait(timeout / UPDATES_PER_TIMEOUT);
    }
    plan.absence.end = plan.schedule.now;
    if endings.contains(fault) {
        // A command may compact the log, so that the returning node will need more than the log's end.
        for node in others {
            for command in commands {
                plan.schedule.act(Action::Operate { command: command.clone(), node });
            }
        }
        plan.schedule.wait(half);
        plan.schedule.act(Action::Restart(vec![leader]));
        plan.schedule.read_as(client, leader);
        plan.watch(IoTrigger::Start, ready_time(builder).min(builder.election_timeouts(10)));
        if builder.system.declaration.supports_action(&Action::Stop(leader)) {
            plan.schedule.act(Action::Stop(leader));
            plan.watch(IoTrigger::Stop, half);
        }
    }
    plan
}

impl Plan<'_> {
    /// Lets `length` pass, and attributes the file operations of that time to `trigger`.
    fn watch(&mut self, trigger: IoTrigger, length: Span) {
        let start = self.schedule.now;
        self.schedule.wait(length);
        self.triggers.push((trigger, start..self.schedule.now));
    }
}

fn file_work(trigger: IoTrigger, node: u64, events: &[&SurveyEvent]) -> FileWork {
    let points = file_points_of(node, events);
    FileWork {
        trigger,
        operations: count_file_operations(&points, FileFault::Crash),
        syncs: count_file_operations(&points, FileFault::FailSync),
    }
}

/// The points of file operations that `node` reached among the `events`, each with its path.
pub(super) fn file_points_of<'e>(node: u64, events: &[&'e SurveyEvent]) -> Vec<(CrashPoint, &'e str)> {
    let own = events.iter().filter(|event| event.node.get() == node);
    own.filter_map(|event| match &event.kind {
        SurveyEventKind::FilePoint(point, path) => Some((*point, path.as_str())),
        _ => None,
    })
    .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_search::generators::FULL_RAFT;

    #[test]
    fn a_cluster_goes_on_at_once_only_if_it_answers_each_update() {
        let mut builder = ScenarioBuilder::new(0, &FULL_RAFT);
        builder.scenario.cluster.election_timeout_max = Span::millis(600);
        let prompt = Vec::from_iter((0..18).map(|number| Span::millis(100 * number + 5)));
        assert_eq!(failover(&builder, &prompt), Some(Span::millis(5)));
        let two_shards = Vec::from_iter(prompt.chunks(3).flat_map(|three| &three[..2]).copied());
        assert_eq!(failover(&builder, &two_shards), Some(Span::millis(600)));
        assert_eq!(failover(&builder, &prompt[9..]), Some(Span::millis(905)));
        assert_eq!(failover(&builder, &[]), None);
    }
}
