//! The second part of a survey: one run in which a ready cluster takes writes, obeys its operator, loses its leader, lets that node
//! catch up, and stops it.

use super::episodes::{BURST_CLIENTS, Strike};
use super::readiness::is_socket_call;
use super::suites::openings;
use crate::base::time::Span;
use crate::engine::trace::count_file_operations;
use crate::scenarios::model::{Action, FileFault, Operations};
use crate::scenarios::scalar::Target;
use crate::scenarios::sighting::{Seen, Sighting};
use crate::scenarios::surveyor::Surveyor;
use crate::search::generators::language::schedule::Schedule;
use crate::search::generators::language::script::Script;
use crate::search::generators::language::survey::{Calibration, FileWork, Occasion};
use std::ops::Range;

/// The updates in a row whose time is measured.
const UPDATES: usize = 8;

/// The units for which the leader is away.
const ABSENCE: u64 = 3;

/// The timeline of the tour, and the time of each of its parts.
struct CalibrationRun<'a> {
    schedule: Schedule<'a>,
    occasions: Vec<(Occasion, Range<Span>)>,
    absence: Range<Span>,
}

impl Script<'_> {
    /// The tour that follows the start of this script, which has been surveyed.
    pub(super) fn tour(&self) -> Calibration {
        match self.system.surveyor.as_ref().filter(|_| self.system.declaration.has_clients) {
            Some(surveyor) => surveyor.once(("tour", self.seed), || self.make_tour(surveyor)),
            // An application starts slowly. But each opening of its tests needs starts of its own.
            None if self.survey.start.suite.as_ref().is_some_and(|it| openings(&it.suite).len() <= 1) => {
                Calibration { restart: self.election_timeouts(1), ..Calibration::default() }
            }
            None => Calibration::default(),
        }
    }

    fn make_tour(&self, surveyor: &Surveyor) -> Calibration {
        let leader = self.survey.start.ranking[0];
        let CalibrationRun { schedule, occasions, absence } = self.route(Target::Node(leader));
        let (mut timeline, _, duration) = schedule.finish();
        self.system.adapt_commands(&mut timeline, &Operations::default(), self.seed);
        let mut scenario = self.start_until(self.ready_time());
        scenario.timeline.extend(timeline);
        scenario.duration = duration;
        scenario.workload.iter_mut().for_each(|workload| workload.stop = Some(self.ready_time()));
        let run = surveyor.run(&scenario);
        let during = |times: &Range<Span>| {
            Vec::from_iter(run.sightings.iter().filter(|it| times.contains(&it.at.since_start())))
        };
        // How long after the beginning of these times each such thing was seen.
        let delays = |times: &Range<Span>, is_wanted: &dyn Fn(&Sighting) -> bool| {
            let wanted = during(times).into_iter().filter(|it| is_wanted(it));
            Vec::from_iter(wanted.map(|it| it.at.since_start() - times.start))
        };
        let is_update = |it: &Sighting| it.seen == Seen::Answer { is_update: true };
        let updates = delays(&occasions[0].1, &is_update);
        let start =
            occasions.iter().find(|(occasion, _)| *occasion == Occasion::Start).map(|(_, times)| times);
        let is_answer = |it: &Sighting| it.node.get() == leader && matches!(it.seen, Seen::Answer { .. });
        let recovery = start.and_then(|times| delays(times, &is_answer).first().copied());
        let restart = start.map(|times| {
            let calls = delays(times, &|it| it.node.get() == leader && is_socket_call(it));
            calls.first().copied().unwrap_or(times.end - times.start)
        });
        let work = |(occasion, times): &(Occasion, Range<Span>)| file_work(*occasion, leader, &during(times));
        Calibration {
            update: updates.last().map(|last| Span(last.0 / updates.len() as u64)),
            failover: delays(&absence, &|it| it.node.get() != leader && is_update(it)).first().copied(),
            restart: restart.filter(|_| run.is_whole).unwrap_or_default(),
            recovery: recovery.unwrap_or_default(),
            files: run.is_whole.then(|| occasions.iter().map(work).collect()),
        }
    }

    fn route(&self, leader: Target) -> CalibrationRun<'_> {
        let (unit, commands) = (self.election_timeouts(1), self.system.declaration.operator_commands());
        let half = unit / 2;
        let schedule = Schedule::within(&self.system.declaration, &[], self.ready_time());
        let mut route = CalibrationRun { schedule, occasions: Vec::new(), absence: Span::ZERO..Span::ZERO };
        (0..UPDATES).for_each(|_| route.schedule.write_cold_as(0, leader));
        route.watch(Occasion::Writes, unit);
        for (position, command) in commands.iter().enumerate() {
            route.schedule.act(Action::Operate { command: command.clone(), node: leader });
            route.schedule.write_as(0, leader);
            route.watch(Occasion::Command(position), half);
        }
        let strikes = [Strike::Kill, Strike::PowerLoss, Strike::Stop, Strike::Isolation, Strike::Pause];
        let Some(strike) = strikes.into_iter().find(|strike| self.allows_strike(*strike)) else {
            return route;
        };
        route.absence.start = route.schedule.now;
        route.schedule.act(strike.action(leader, self.election_timeouts(ABSENCE)));
        let others = self.survey.start.ranking[1..].iter().map(|node| Target::Node(*node));
        for (number, node) in (0..6 * ABSENCE as u32).zip(others.clone().cycle()) {
            route.schedule.write_cold_as(number % BURST_CLIENTS, node);
            route.schedule.wait(unit / 6);
        }
        route.absence.end = route.schedule.now;
        if strike.ends_process() {
            // After a compaction, the node needs more than the end of a log.
            for (node, command) in others.flat_map(|node| commands.iter().map(move |it| (node, it.clone()))) {
                route.schedule.act(Action::Operate { command, node });
            }
            route.schedule.wait(half);
            route.schedule.act(Action::Restart(vec![leader]));
            route.schedule.read_as(0, leader);
            route.watch(Occasion::Start, self.ready_time().min(self.election_timeouts(10)));
            if self.allows_strike(Strike::Stop) {
                route.schedule.act(Action::Stop(leader));
                route.watch(Occasion::Stop, half);
            }
        }
        route
    }
}

impl CalibrationRun<'_> {
    fn watch(&mut self, occasion: Occasion, length: Span) {
        let start = self.schedule.now;
        self.schedule.wait(length);
        self.occasions.push((occasion, start..self.schedule.now));
    }
}

fn file_work(occasion: Occasion, node: u64, sightings: &[&Sighting]) -> FileWork {
    let points = Vec::from_iter(sightings.iter().filter_map(|sighting| match &sighting.seen {
        Seen::FilePoint(point, path) if sighting.node.get() == node => Some((*point, path.as_str())),
        _ => None,
    }));
    let [operations, syncs] =
        [FileFault::Crash, FileFault::FailSync].map(|it| count_file_operations(&points, it));
    FileWork { occasion, operations, syncs }
}
