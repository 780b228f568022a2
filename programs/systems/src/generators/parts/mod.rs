//! The parts from which each run of a server is written: an outage with its repair, a load, a command and a gap.

pub(crate) mod survey_results;
pub(crate) mod times;
mod nodes;
pub(crate) mod outages;
mod periods;
pub(crate) mod load;
mod operator;
mod files;
pub(crate) mod aimed_faults;

pub(crate) use periods::PeriodId;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_search::generators::language::draw::Draw;
use seaworthy_search::generators::language::schedule::Schedule;
use seaworthy_search::generators::language::script::Script;
use seaworthy_search::scenarios::SystemDescription;
use std::collections::BTreeMap;
use std::mem::swap;
use survey_results::Survey;

/// The faults begin after so many election timeouts. If a survey finds that the cluster is not ready by then, all are postponed.
pub(crate) const START: u64 = 2;

/// A scenario for a server while it is being drawn. It has the state of a [`Script`], but none of the moves for a Raft.
pub(crate) struct ServerRun<'a> {
    pub(crate) seed: u64,
    pub(crate) system: &'a SystemDescription,
    pub(crate) draw: Draw,
    pub(crate) scenario: Scenario,
    pub(crate) schedule: Schedule<'a>,
    pub(crate) survey: Survey,
    /// The node that probably leads before the first fault.
    pub(crate) leader: Target,
    /// Another node, if there is one.
    pub(crate) follower: Target,
    /// Whether clients and drivers leave the system alone around its faults.
    pub(crate) is_idle: bool,
    /// Whether the run's window has already started the drivers that it needs.
    pub(crate) starts_own_drivers: bool,
    /// The name of the window, if the run has one.
    pub(crate) window: Option<&'static str>,
    /// A named node whose requests may hang, so that they must not hold up the clients of other nodes.
    pub(crate) node_with_own_clients: Option<Target>,
    periods: Vec<periods::Period>,
    /// The requests so far to the node of each number, and to roles.
    requests: BTreeMap<Option<u64>, u32>,
}

impl<'a> ServerRun<'a> {
    pub(crate) fn new(seed: u64, system: &'a SystemDescription) -> Self {
        let Script { draw, scenario, schedule, .. } = Script::new(seed, system);
        let (leader, follower) = (Target::Node(1), Target::Node(1));
        let (survey, periods) = (Survey::default(), Vec::new());
        Self {
            seed,
            system,
            draw,
            scenario,
            schedule,
            survey,
            leader,
            follower,
            is_idle: false,
            starts_own_drivers: false,
            window: None,
            node_with_own_clients: None,
            periods,
            requests: BTreeMap::new(),
        }
    }

    /// Lets `write` go on with the scenario of `script`.
    pub(crate) fn continuing<T>(script: &mut Script<'a>, write: impl FnOnce(&mut Self) -> T) -> T {
        let mut run = Self::new(script.seed, script.system);
        run.exchange_state(script);
        let result = write(&mut run);
        run.write_outages();
        run.exchange_state(script);
        (script.delay, script.window) = (run.survey.start.delay, run.window);
        result
    }

    fn exchange_state(&mut self, script: &mut Script<'a>) {
        swap(&mut self.draw, &mut script.draw);
        swap(&mut self.scenario, &mut script.scenario);
        swap(&mut self.schedule, &mut script.schedule);
    }

    /// Adds an action at the current time, unless the system does not support it.
    pub(crate) fn act(&mut self, action: Action) {
        self.schedule.act(action);
    }

    /// Sets the end of the faults. Later actions are left out.
    pub(crate) fn end_at(&mut self, end: Span) {
        (self.scenario.duration, self.schedule.end) = (end, Some(end));
    }

    /// Repeats a window from the first fault until the faults end, with time for an election and some operations in between.
    pub(crate) fn repeat(&mut self, mut window: impl FnMut(&mut Self)) {
        let timeout = self.election_timeouts(1);
        // The time after a shared start is not saved, and its clients have been busy for long.
        let latest = if self.scenario.shared_start.is_some() { timeout / 8 } else { timeout };
        self.schedule.now = timeout * START + self.any_span(Span::ZERO, latest);
        while self.schedule.now + timeout < self.scenario.duration {
            let nodes = self.shuffled(self.all_nodes());
            (self.leader, self.follower) = (nodes[0], nodes[nodes.len() - 1]);
            window(self);
            self.wait_between(timeout, timeout * 2);
        }
    }
}
