//! Discovers the tests that a system includes. That takes a run, because a node finds its test commands in its own
//! files, and nothing declares in advance that a program will say `ready`.

use super::fault_free::FaultFreeScenarios;
use super::main_process::periods_of_work;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::model::{Action, Distribution, Setup, TimelineEvent};
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_engine::scenarios::survey_event::{SurveyEvent, SurveyEventKind};
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_shared_types::{TestKind, template_of};
use std::collections::{BTreeMap, BTreeSet};

/// A setup may take this long, or [`TIMEOUTS_MAX`] of the longest election timeouts if that is longer.
pub(crate) const TIME_MAX: Span = Span::seconds(120);
const TIMEOUTS_MAX: u64 = 30;

/// Without a sign of readiness, the nodes get this time after the last of them has begun to use the network.
const MARGIN: Span = Span::seconds(2);

/// A system's own tests, and when they may begin.
#[derive(Clone, Debug)]
pub(crate) struct Suite {
    /// The test commands. There are none if a node's main process is the test.
    pub(crate) commands: Vec<TestCommand>,
    pub(crate) setup: Setup,
    /// No command may begin before this time. It is zero if the system says when it is ready.
    pub(crate) earliest: Span,
    /// When the setup was complete.
    pub(crate) ready: Span,
}

#[derive(Clone, Debug)]
pub(crate) struct TestCommand {
    pub(crate) name: String,
    pub(crate) kind: TestKind,
    /// The nodes that have this command.
    pub(crate) nodes: Vec<u64>,
}

#[easy_ext::ext(SuiteScenarios)]
pub(crate) impl SystemDescription {
    /// The system's tests, or `None` if no node has test commands, says `ready`, or has a main process whose test
    /// begins late. The first call makes a run.
    fn suite(&self) -> Option<Suite> {
        let surveyor = self.surveyor.as_ref().filter(|_| self.is_file())?;
        surveyor.once(("suite", 0), || {
            let awaits_ready_line = true;
            let events = surveyor.run(&self.scenario_until_setup(awaits_ready_line)).events;
            let ready_line = events.iter().any(|it| it.kind == SurveyEventKind::ReadyLine);
            let has_signs = events.iter().any(shows_suite);
            let earliest = if ready_line || !has_signs { Span::ZERO } else { guessed_readiness(&events) };
            let signs = [SurveyEventKind::Ready, SurveyEventKind::ReadyLine]
                .map(|sign| latest_first_occurrence(&events, |kind| *kind == sign));
            let ready = signs.into_iter().fold(earliest, Span::max);
            let begins_late = || {
                let timeout = self.fault_free_scenario(3).cluster.election_timeout_max;
                let is_application = self.declaration.has_services() && !self.declaration.has_clients;
                let first_work = || periods_of_work(&events, Span::ZERO, timeout).first().copied();
                is_application && first_work().is_some_and(|at| ready + timeout < at)
            };
            (has_signs || begins_late()).then(|| Suite {
                commands: TestCommand::all_in(&events),
                setup: Setup { ready_line, ends_run: false },
                earliest,
                ready,
            })
        })
    }

    /// A scenario that ends when the setup finishes, or has taken too long.
    fn scenario_until_setup(&self, ready_line: bool) -> Scenario {
        let mut scenario = self.scenario_for_tests(Setup { ready_line, ends_run: true });
        scenario.duration = TIME_MAX.max(Span(TIMEOUTS_MAX * scenario.cluster.election_timeout_max.0));
        scenario.liveness.check = false;
        scenario
    }

    /// A scenario that only runs test commands, without faults or clients.
    fn scenario_for_tests(&self, setup: Setup) -> Scenario {
        Scenario {
            setup: Some(setup),
            workload: None,
            read_back: Some(false),
            last_updates: Some(false),
            ..self.fault_free_scenario(3)
        }
    }
}

/// Makes links and disks about as fast as on the single machine where a team runs its tests, whose timeouts often allow
/// for nothing slower.
pub(crate) fn as_on_one_machine(scenario: &mut Scenario) {
    scenario.network.latency = Distribution::Uniform { min: Span::micros(20), max: Span::micros(200) };
    scenario.disk.sync = Distribution::Uniform { min: Span::micros(100), max: Span::millis(1) };
}

pub(crate) fn shows_suite(event: &SurveyEvent) -> bool {
    matches!(event.kind, SurveyEventKind::TestCommands(_) | SurveyEventKind::ReadyLine)
}

/// A time by which all nodes probably work. It is zero if they all used the network before the last `ready` command
/// succeeded.
fn guessed_readiness(events: &[SurveyEvent]) -> Span {
    let connects = latest_first_occurrence(events, |kind| matches!(kind, SurveyEventKind::SocketCall { .. }));
    let last = connects.max(latest_first_occurrence(events, |kind| *kind == SurveyEventKind::Listens));
    if last < latest_first_occurrence(events, |kind| *kind == SurveyEventKind::Ready) {
        return Span::ZERO;
    }
    Span((last.0 + last.0 / 2 + MARGIN.0).next_multiple_of(Span::millis(100).0))
}

/// Finds the first wanted event of each node, and returns the time of the latest of those.
fn latest_first_occurrence(events: &[SurveyEvent], is_wanted: impl Fn(&SurveyEventKind) -> bool) -> Span {
    let mut nodes = BTreeSet::new();
    let first = events.iter().filter(|it| is_wanted(&it.kind) && nodes.insert(it.node));
    first.map(|it| it.at.since_start()).max().unwrap_or_default()
}

impl Suite {
    /// The names of the templates, sorted. An ordinary suite counts as one only if it is the only command.
    pub(crate) fn templates(&self) -> Vec<&str> {
        let files = self.commands.iter().filter(|it| it.kind != TestKind::Suite || self.commands.len() == 1);
        Vec::from_iter(BTreeSet::from_iter(files.map(|it| template_of(&it.name))))
    }

    /// The commands of a `template` that are of a wanted kind. An ordinary suite belongs to every template.
    pub(crate) fn select(&self, template: &str, is_wanted: impl Fn(TestKind) -> bool) -> Vec<&TestCommand> {
        let is_member = |it: &&TestCommand| template_of(&it.name) == template || it.kind == TestKind::Suite;
        self.commands.iter().filter(is_member).filter(|it| is_wanted(it.kind)).collect()
    }
}

impl TestCommand {
    /// The commands that the nodes reported in these `events`, ordered by name.
    pub(crate) fn all_in(events: &[SurveyEvent]) -> Vec<Self> {
        let mut nodes = BTreeMap::<&String, BTreeSet<u64>>::new();
        for event in events {
            if let SurveyEventKind::TestCommands(names) = &event.kind {
                for name in names {
                    nodes.entry(name).or_default().insert(event.node.get());
                }
            }
        }
        let command = |(name, nodes): (&String, BTreeSet<u64>)| {
            Some(Self { name: name.clone(), kind: TestKind::of(name)?, nodes: Vec::from_iter(nodes) })
        };
        nodes.into_iter().filter_map(command).collect()
    }

    /// The event that starts this command. Without a `node`, it runs on the first node that has it.
    pub(crate) fn start(&self, at: Span, node: Option<u64>) -> TimelineEvent {
        TimelineEvent {
            at,
            action: Action::Test { command: self.name.clone(), node: node.map(Target::Node) },
        }
    }
}
