//! Adds test commands to a run whose faults are chosen. Each start costs a process, so most of them are close to a fault or a repair.

use super::suites::{BURST, WATCHED_UNITS};
use crate::base::shared_sort::SharedSort;
use crate::base::time::Span;
use crate::scenarios::scalar::Target;
use crate::scenarios::suite::TestCommand;
use crate::search::generators::language::draw::whole_micros;
use crate::search::generators::language::script::Script;
use crate::search::generators::language::survey::{Pace, ReadySuite};
use seaworthy_protocol::test_commands::TestKind;

/// The most faults and repairs of a run that get a burst.
const MOMENTS_MAX: usize = 12;

/// The most starts that are spread over the run. Only they meet the faults of a nemesis, which therefore gets bursts.
const STEADY_STARTS_MAX: u64 = 12;

/// No driver is added while so many are expected to run or wait.
const BUSY_MAX: usize = 5;

/// One run in so many gives slow drivers this time to end.
const PATIENT_ODDS: u64 = 8;
const PATIENCE: Span = Span::seconds(300);

/// One run in so many has no last command, so that its drivers must end once more after the faults.
const NO_LAST_COMMAND_ODDS: u64 = 5;

type Driver = (TestCommand, Pace);

impl Script<'_> {
    pub(super) fn add_test_commands(&mut self) {
        let Some(ready) = self.survey.start.suite.clone() else { return };
        // A test may need each service.
        self.scenario.liveness.surviving_quorum = false;
        if ready.drivers.is_empty() {
            return;
        }
        let drivers = self.choose_drivers(&ready);
        let last = self.choose_last_command(&ready, &drivers);
        let mut checks = ready.suite.select(&ready.template, |kind| kind == TestKind::Anytime);
        // One that never ends would keep the `finally_` from beginning.
        if last.is_some_and(|it| it.kind == TestKind::Finally) && self.draw.one_in(2) {
            checks.clear();
        }
        let (mut ends, mut next_check) = (Vec::new(), Span::ZERO);
        for (at, (command, pace)) in self.times_of_starts(&drivers) {
            ends.retain(|end| at < *end);
            let is_singleton = command.kind == TestKind::SingletonDriver;
            if ends.len() < if is_singleton { 1 } else { BUSY_MAX } {
                let length = pace.length.unwrap_or(self.election_timeouts(WATCHED_UNITS));
                ends.push(if is_singleton { self.scenario.duration } else { at + length });
                self.start_test(command, at);
            }
            if !checks.is_empty() && command.kind.is_driver() && next_check <= at && self.draw.one_in(2) {
                let (check, delay) = (self.draw.any_of(&checks), self.busy_moment(pace, None));
                self.start_test(check, at + delay);
                next_check = Span(at.0 + self.election_timeouts(1).0 / 4);
            }
        }
        if let Some(command) = last {
            self.start_test(command, self.scenario.duration - Span::micros(1));
        }
    }

    /// One singleton, or else some of the other drivers: one that is left out cannot undo the work of the rest.
    fn choose_drivers<'r>(&mut self, ready: &'r ReadySuite) -> Vec<&'r Driver> {
        let mut all = Vec::from_iter(&ready.drivers);
        let ((one, _), takes_all) = (self.draw.any_of(&all), self.draw.one_in(2));
        all.retain(|(it, _)| {
            let may_join = ![it.kind, one.kind].contains(&TestKind::SingletonDriver);
            it.name == one.name || may_join && (takes_all || self.draw.one_in(2))
        });
        all
    }

    /// In the order of their times.
    fn times_of_starts<'r>(&mut self, drivers: &[&'r Driver]) -> Vec<(Span, &'r Driver)> {
        let (begin, mut starts) = (self.end_of_setup(), Vec::new());
        for (at, node) in self.moments_of_faults() {
            let driver = self.draw.any_of(drivers);
            let before = Span(at.0.saturating_sub(self.busy_moment(&driver.1, node).0)).max(begin);
            starts.push((before, driver));
            starts.extend((1..BURST).map(|_| (before, self.draw.any_of(drivers))));
            let soon = self.election_timeouts(1).0 / self.draw.any_of(&[4, 20, 200]);
            starts.push((whole_micros(Span(at.0 + self.draw.below(soon))), self.draw.any_of(drivers)));
        }
        // A singleton has one start, which must not be spent long before the first fault.
        let first =
            starts.iter().map(|(at, _)| *at).min().filter(|_| drivers[0].0.kind == TestKind::SingletonDriver);
        let begin = first.unwrap_or(begin);
        let length = self.scenario.duration.0.saturating_sub(begin.0);
        let count = (length / self.election_timeouts(1).0).clamp(2, STEADY_STARTS_MAX);
        for number in 0..count {
            let at = whole_micros(Span(begin.0 + (number * length + self.draw.between(0, length)) / count));
            let copies = if self.scenario.nemesis.is_empty() { 1 } else { BURST };
            starts.extend((0..copies).map(|_| (at, self.draw.any_of(drivers))));
        }
        starts.sort_shared_by_key(|(at, _)| *at);
        starts
    }

    /// The times of faults and repairs, each with a node that it names.
    fn moments_of_faults(&mut self) -> Vec<(Span, Option<u64>)> {
        let mut moments = Vec::from_iter(self.schedule.faults_and_repairs().map(|event| {
            let mut node = None;
            event.action.map_targets(&mut |target| {
                if let Target::Node(number) = target {
                    node.get_or_insert(number);
                }
                vec![target]
            });
            (event.at, node)
        }));
        moments.dedup_by_key(|(at, _)| *at);
        while MOMENTS_MAX < moments.len() {
            moments.remove(self.draw.below(moments.len() as u64) as usize);
        }
        moments
    }

    /// A time after the start of a driver at which the service of this node, or any, probably works for it.
    fn busy_moment(&mut self, pace: &Pace, node: Option<u64>) -> Span {
        let roles = self.system.declaration.roles.with_numbers(self.scenario.cluster.nodes);
        let service = roles
            .map(|(_, nodes)| nodes)
            .find(|nodes| node.is_some_and(|it| nodes.contains(&it)))
            .unwrap_or_default();
        let own = pace
            .packets
            .iter()
            .filter(|(_, ends)| service.is_empty() || ends.iter().any(|end| service.contains(end)));
        let times = Vec::from_iter(own.map(|(at, _)| *at));
        whole_micros(match times.is_empty() || self.draw.one_in(4) {
            true => {
                Span(self.draw.between(0, pace.length.unwrap_or(self.election_timeouts(WATCHED_UNITS)).0))
            }
            false => self.draw.any_of(&times),
        })
    }

    /// An `eventually_` kills the drivers, so slow ones also need runs without it.
    fn choose_last_command<'r>(
        &mut self,
        ready: &'r ReadySuite,
        drivers: &[&Driver],
    ) -> Option<&'r TestCommand> {
        let has_slow_driver = drivers.iter().any(|(_, pace)| pace.length.is_none());
        let is_repeated =
            |(it, pace): &&Driver| pace.length.is_some() && it.kind != TestKind::SingletonDriver;
        let is_patient = has_slow_driver && self.seed % PATIENT_ODDS == 1;
        if is_patient {
            self.scenario.liveness.within = self.scenario.liveness.within.max(PATIENCE);
        }
        let is_wanted = |kind: TestKind| if is_patient { kind == TestKind::Finally } else { kind.is_last() };
        let commands = ready.suite.select(&ready.template, is_wanted);
        let is_left_out = self.seed % NO_LAST_COMMAND_ODDS == 3 && drivers.iter().any(is_repeated);
        (!commands.is_empty() && !is_left_out).then(|| self.draw.any_of(&commands))
    }

    fn start_test(&mut self, command: &TestCommand, at: Span) {
        let node = (1 < command.nodes.len()).then(|| self.draw.any_of(&command.nodes));
        self.schedule.now = at;
        self.schedule.act(command.start(at, node).action);
    }
}
