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

/// The faults begin after this many election timeouts. If a survey finds that the cluster is not ready by then, they
/// are all postponed.
pub(crate) const START_TIMEOUTS: u64 = 2;

/// Builds a scenario for a server. It has the same state as a [`Script`], but none of the methods that steer a Raft.
pub(crate) struct ScenarioBuilder<'a> {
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
    /// A target whose requests may hang. It gets separate clients, so that it doesn't hold up requests to other nodes.
    pub(crate) node_with_own_clients: Option<Target>,
    periods: Vec<periods::Period>,
    /// How many requests each node has been sent, by its number. `None` counts those to targets such as "the leader".
    requests: BTreeMap<Option<u64>, u32>,
}

impl<'a> ScenarioBuilder<'a> {
    pub(crate) fn new(seed: u64, system: &'a SystemDescription) -> Self {
        let Script { draw, scenario, schedule, .. } = Script::new(seed, system);
        let leader = Target::Node(1);
        let follower = Target::Node(1);
        let survey = Survey::default();
        let periods = Vec::new();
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

    /// Lets `write` continue the scenario of `script`, and hands the result back to the script.
    pub(crate) fn continuing<T>(script: &mut Script<'a>, write: impl FnOnce(&mut Self) -> T) -> T {
        let mut builder = Self::new(script.seed, script.system);
        builder.exchange_state(script);
        let result = write(&mut builder);
        builder.write_outages();
        builder.exchange_state(script);
        script.delay = builder.survey.start.delay;
        script.window = builder.window;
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
        self.scenario.duration = end;
        self.schedule.end = Some(end);
    }

    /// Repeats a window from the first fault until the faults end, with time for an election and some operations in between.
    pub(crate) fn repeat_until_end(&mut self, mut window: impl FnMut(&mut Self)) {
        let timeout = self.election_timeouts(1);
        // After a shared start the faults begin sooner, because its clients have already been busy for a long time.
        let latest = if self.scenario.shared_start.is_some() { timeout / 8 } else { timeout };
        self.schedule.now = timeout * START_TIMEOUTS + self.any_span(Span::ZERO, latest);
        while self.schedule.now + timeout < self.scenario.duration {
            let nodes = self.shuffled(self.all_nodes());
            self.leader = nodes[0];
            self.follower = nodes[nodes.len() - 1];
            window(self);
            self.wait_between(timeout, timeout * 2);
        }
    }
}
