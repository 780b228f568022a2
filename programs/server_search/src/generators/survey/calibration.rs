//! Measures a server's speed, as the second part of a survey. In a single run, a ready cluster takes writes, runs the
//! operator's commands and loses its leader. That node then catches up, and is stopped.

use super::readiness::is_socket_call;
use super::start::{ready_time, start_until};
use super::suites::openings;
use crate::generators::parts::ScenarioBuilder;
use crate::generators::parts::load::STARTED_CLIENTS;
use crate::generators::parts::survey_results::{Calibration, FileWork, IoTrigger};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, FileFault, Operations};
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_engine::scenarios::survey_event::{SurveyEvent, SurveyEventKind};
use seaworthy_search::generators::language::schedule::Schedule;
use seaworthy_search::scenarios::surveyor::Surveyor;
use seaworthy_server_run::count_file_operations;
use std::ops::Range;

/// How many consecutive updates are timed.
const UPDATES: usize = 8;

/// How many election timeouts the leader is away for.
const ABSENCE: u64 = 3;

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
    match builder.system.surveyor.as_ref().filter(|_| builder.system.declaration.has_clients) {
        Some(surveyor) => surveyor.once(("calibration", builder.seed), || measure(builder, surveyor)),
        // An application is treated as slow to start, so that a round has fewer starts. That doesn't apply if its tests
        // can begin in several ways, because each way needs its own starts.
        None if builder.survey.start.suite.as_ref().is_some_and(|it| openings(&it.suite).len() <= 1) => {
            Calibration { restart: builder.election_timeouts(1), ..Calibration::default() }
        }
        None => Calibration::default(),
    }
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
    let during = |times: &Range<Span>| {
        Vec::from_iter(result.events.iter().filter(|it| times.contains(&it.at.since_start())))
    };
    // Lists how long after the start of `times` each wanted event happened.
    let delays = |times: &Range<Span>, is_wanted: &dyn Fn(&SurveyEvent) -> bool| {
        let wanted = during(times).into_iter().filter(|it| is_wanted(it));
        Vec::from_iter(wanted.map(|it| it.at.since_start() - times.start))
    };
    let is_update = |it: &SurveyEvent| it.kind == SurveyEventKind::Answer { is_update: true };
    let updates = delays(&triggers[0].1, &is_update);
    let start = triggers.iter().find(|(trigger, _)| *trigger == IoTrigger::Start).map(|(_, times)| times);
    let is_answer =
        |it: &SurveyEvent| it.node.get() == leader && matches!(it.kind, SurveyEventKind::Answer { .. });
    let recovery = start.and_then(|times| delays(times, &is_answer).first().copied());
    let restart = start.map(|times| {
        let calls = delays(times, &|it| it.node.get() == leader && is_socket_call(it));
        calls.first().copied().unwrap_or(times.end - times.start)
    });
    let work = |(trigger, times): &(IoTrigger, Range<Span>)| file_work(*trigger, leader, &during(times));
    Calibration {
        update: updates.last().map(|last| Span(last.0 / updates.len() as u64)),
        failover: failover(builder, &delays(&absence, &|it| it.node.get() != leader && is_update(it))),
        restart: restart.filter(|_| result.is_whole).unwrap_or_default(),
        recovery: recovery.unwrap_or_default(),
        files: result.is_whole.then(|| triggers.iter().map(work).collect()),
    }
}

/// Derives the failover time from the times of the `answers` while the leader is away. A sharded cluster answers some
/// updates at once, but updates to the lost node's shards must wait for an election.
fn failover(builder: &ScenarioBuilder<'_>, answers: &[Span]) -> Option<Span> {
    let timeout = builder.election_timeouts(1);
    let is_prompt = |number: u64| {
        answers.get(number as usize).is_some_and(|time| *time < timeout * (number + 2) / UPDATES_PER_TIMEOUT)
    };
    let least = if (0..UPDATES_PER_TIMEOUT * (ABSENCE - 1)).all(is_prompt) { Span::ZERO } else { timeout };
    answers.first().map(|first| least.max(*first))
}

/// Schedules the measured run: writes, each command of the operator, an absence of the leader, its restart, and a stop.
fn plan<'a>(builder: &ScenarioBuilder<'a>, leader: Target) -> Plan<'a> {
    let timeout = builder.election_timeouts(1);
    let commands = builder.system.declaration.operator_commands();
    let half = timeout / 2;
    let schedule = Schedule::within(&builder.system.declaration, &[], ready_time(builder));
    let mut plan = Plan { schedule, triggers: Vec::new(), absence: Span::ZERO..Span::ZERO };
    (0..UPDATES).for_each(|_| plan.schedule.write_cold_as(0, leader));
    plan.watch(IoTrigger::Writes, timeout);
    for (position, command) in commands.iter().enumerate() {
        plan.schedule.act(Action::Operate { command: command.clone(), node: leader });
        plan.schedule.write_as(0, leader);
        plan.watch(IoTrigger::Command(position), half);
    }
    let endings = [Action::Kill(vec![leader]), Action::Crash(vec![leader]), Action::Stop(leader)];
    let pause = Action::PauseFor { node: leader, duration: timeout * ABSENCE };
    let isolation = (1 < builder.scenario.cluster.nodes).then_some(Action::Isolate(leader));
    let mut faults = endings.iter().chain(&isolation).chain([&pause]);
    let Some(fault) = faults.find(|fault| builder.system.declaration.supports_action(fault)) else {
        return plan;
    };
    plan.absence.start = plan.schedule.now;
    plan.schedule.act(fault.clone());
    let others = builder.survey.start.ranking[1..].iter().map(|node| Target::Node(*node));
    for (number, node) in (0..(UPDATES_PER_TIMEOUT * ABSENCE) as u32).zip(others.clone().cycle()) {
        plan.schedule.write_cold_as(number % STARTED_CLIENTS, node);
        plan.schedule.wait(timeout / UPDATES_PER_TIMEOUT);
    }
    plan.absence.end = plan.schedule.now;
    if endings.contains(fault) {
        // After a compaction, the node needs more than the end of a log.
        for (node, command) in others.flat_map(|node| commands.iter().map(move |it| (node, it.clone()))) {
            plan.schedule.act(Action::Operate { command, node });
        }
        plan.schedule.wait(half);
        plan.schedule.act(Action::Restart(vec![leader]));
        plan.schedule.read_as(0, leader);
        plan.watch(IoTrigger::Start, ready_time(builder).min(builder.election_timeouts(10)));
        if builder.system.declaration.supports_action(&Action::Stop(leader)) {
            plan.schedule.act(Action::Stop(leader));
            plan.watch(IoTrigger::Stop, half);
        }
    }
    plan
}

impl Plan<'_> {
    fn watch(&mut self, trigger: IoTrigger, length: Span) {
        let start = self.schedule.now;
        self.schedule.wait(length);
        self.triggers.push((trigger, start..self.schedule.now));
    }
}

fn file_work(trigger: IoTrigger, node: u64, events: &[&SurveyEvent]) -> FileWork {
    let points = Vec::from_iter(events.iter().filter_map(|event| match &event.kind {
        SurveyEventKind::FilePoint(point, path) if event.node.get() == node => Some((*point, path.as_str())),
        _ => None,
    }));
    let [operations, syncs] =
        [FileFault::Crash, FileFault::FailSync].map(|it| count_file_operations(&points, it));
    FileWork { trigger, operations, syncs }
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
