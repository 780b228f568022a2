//! Runs the user's own tests: it waits for the setup, starts the commands of the timeline, and passes their results to the judge.

mod queue;
mod time_limits;
mod suite;
mod attempts;
mod replicas;
mod trials;
mod dead_connections;

use crate::ServerRun;
use crate::checking::{ServerJudge, TestChecks, TestFailure};
use crate::event::ServerEvent;
use dead_connections::DeadConnections;
use queue::{Queue, Running, Start};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::cluster::node_sets::{NodeSet, only};
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::property::rule;
use seaworthy_engine::base::text::short_text::is_name;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::{Standing, position};
use seaworthy_engine::engine::report::Cutoff;
use seaworthy_engine::engine::trace::{TestEvent, TraceEvent};
use seaworthy_engine::engine::world::{Phase, Stop};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::scalar::Target;
use seaworthy_engine::scenarios::survey_event::SurveyEventKind;
use seaworthy_log_parsers::{TestTally, printable};
use seaworthy_shared_types::{Milestone, SUITE, TestKind, server_counts::TestCounts, template_of};
use seaworthy_wire::host::{Call, HostEvent};
use seaworthy_wire::test_commands::{TestOrder, TestReport};
use suite::SuiteRuns;
use time_limits::Repetition;

/// A run goes on for this many election timeouts after its faults, so that a restart has time to fail.
const CALM_TIMEOUTS: u64 = 2;

#[derive(Debug, Default)]
pub(crate) struct Tests {
    stage: Stage,
    allows_faults_in_setup: bool,
    /// The test commands that were found on the nodes that have started.
    found: Vec<Start>,
    has_ready_line: bool,
    pub(crate) end_of_setup: Option<Time>,
    /// The commands that the timeline has asked to start, and that are not in the queue yet.
    requests: Vec<(String, Option<Target>)>,
    queue: Queue,
    pub(super) last_start: Time,
    repetition: Repetition,
    suite: SuiteRuns,
    connections: DeadConnections,
    /// The pending requests to stop the faults: which node asks, and for how long.
    quiet_requests: Vec<(NodeId, Span)>,
    quiet_until: Time,
    counts: TestCounts,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Stage {
    /// The scenario waits for no setup.
    #[default]
    Unused,
    Setup,
    First,
    Drivers,
}

impl Tests {
    pub(crate) fn of(scenario: &Scenario) -> Self {
        let stage = if scenario.has_setup() { Stage::Setup } else { Stage::Unused };
        Self { stage, allows_faults_in_setup: scenario.faults_during_setup, ..Self::default() }
    }

    /// No fault may begin before this time.
    fn hold_faults_until(&self) -> Time {
        match self.stage {
            Stage::Setup if self.allows_faults_in_setup => self.quiet_until,
            Stage::Setup | Stage::First => Time(u64::MAX),
            Stage::Unused | Stage::Drivers => self.quiet_until,
        }
    }

    pub(crate) fn are_at(&self, node: Target) -> bool {
        self.found.iter().any(|it| Target::from(it.node) == node)
    }

    /// Whether the scenario has a setup or starts a command.
    pub(crate) fn are_used(&self) -> bool {
        self.stage != Stage::Unused
    }

    pub(crate) fn are_running(&self) -> bool {
        !self.queue.running.is_empty()
    }

    pub(crate) fn exist(&self) -> bool {
        !self.found.is_empty()
    }

    pub(crate) fn checks(&self) -> TestChecks {
        let has_driver = self.found.iter().any(Start::can_be_repeated);
        let has_repeated_driver = self.repetition.has_begun() && !self.repetition.is_excused;
        let checks = || self.found.iter().filter(|start| !start.kind.meets_faults());
        let has_run_check = checks().any(|check| 0 < self.counts.commands[&check.command].succeeded);
        TestChecks {
            has_repeated_driver: has_driver.then_some(has_repeated_driver),
            has_run_check: checks().next().is_some().then_some(has_run_check),
        }
    }

    /// Moves the requested commands into the queue. Fails with the reason if a request names no known command.
    fn enqueue_requests(&mut self) -> Result<(), String> {
        for (command, node) in std::mem::take(&mut self.requests) {
            let is_meant =
                |it: &&Start| it.command == command && node.is_none_or(|node| node == it.node.into());
            let start = self.found.iter().find(is_meant).ok_or_else(|| {
                let place = if node.is_some() { "its node does not have" } else { "no node has" };
                let command = printable(&command, 100);
                format!("the scenario starts the test command `{command}`, which {place}; `process check` lists them")
            })?;
            self.queue.waiting.push(start.clone());
        }
        Ok(())
    }

    /// Whether the suite, or a command of the same template, can create the load that `check` examines.
    fn has_load_for(&self, check: &str) -> bool {
        self.found.iter().any(|start| {
            let drives = start.kind.meets_faults() || start.kind == TestKind::First;
            start.kind == TestKind::Suite || (drives && template_of(&start.command) == template_of(check))
        })
    }

    fn choose_template(&mut self, scenario: &Scenario) {
        let has_suite = scenario.test_commands().any(|name| name == SUITE);
        let template = template_of_run(scenario);
        let mut own = self.found.iter().filter(|it| Some(template_of(&it.command)) == template);
        self.queue.suite_trials = if has_suite { suite::TRIALS } else { 0 };
        self.queue.template_has_driver = has_suite || own.clone().any(|it| it.kind.is_driver());
        self.queue.template_has_load = has_suite || own.clone().any(|it| it.kind.meets_faults());
        self.queue.template_has_first = own.any(|it| it.kind == TestKind::First);
    }

    /// If the scenario names no `first_` command, queues the one of its template before its other commands.
    fn add_missing_first(&mut self, scenario: &Scenario) {
        let is_named = scenario.test_commands().any(|name| TestKind::of(name) == Some(TestKind::First));
        let is_due = !is_named && !self.queue.has_begun(TestKind::First) && !self.queue.waiting.is_empty();
        if !is_due {
            return;
        }
        let template = template_of_run(scenario);
        let is_wanted =
            |it: &&Start| it.kind == TestKind::First && Some(template_of(&it.command)) == template;
        let first = self.found.iter().find(is_wanted).cloned();
        self.queue.waiting.extend(first);
    }
}

/// The template of the scenario's commands, preferring any command to the suite. `None` if it starts no command.
fn template_of_run(scenario: &Scenario) -> Option<&str> {
    scenario.test_commands().min_by_key(|name| *name == SUITE).map(template_of)
}

impl<R: Replica> ServerRun<'_, '_, R> {
    fn tests(&mut self) -> &mut Tests {
        &mut self.servers().tests
    }

    pub(crate) fn has_test_commands(&self) -> bool {
        self.world.nodes.tests.exist()
    }

    /// Tells the world how long the tests need the faults to wait. Call it whenever that may have changed.
    pub(crate) fn hold_faults_for_tests(&mut self) {
        self.world.faults.held_until = self.world.nodes.tests.hold_faults_until();
    }

    /// Advances the tests after the current event, because the caller may be in the middle of a step.
    pub(crate) fn wake_tests(&mut self) {
        if self.tests().stage != Stage::Unused {
            self.world.queue.schedule_for_nodes(self.world.now, ServerEvent::Tests);
        }
    }

    /// Shows the tests a call that a node's program makes on a socket.
    pub(crate) fn show_call_to_tests(&mut self, node: NodeId, call: &Call) {
        if self.tests().stage != Stage::Unused {
            self.show_call_to_connections(node, call);
            self.tests().suite.on_call(node, call);
        }
    }

    /// Shows the tests an event that a node's program is about to get.
    pub(crate) fn show_event_to_tests(&mut self, node: NodeId, event: &HostEvent) {
        if self.tests().stage != Stage::Unused {
            self.show_event_to_connections(node, event);
            self.tests().suite.on_event(node, event);
        }
    }

    pub(crate) fn request_test(&mut self, command: &str, node: Option<Target>) {
        self.tests().requests.push((command.to_owned(), node));
        self.wake_tests();
    }

    pub(crate) fn lose_tests_of(&mut self, node: NodeId) {
        self.tests().queue.lose_node(node);
        self.wake_tests();
    }

    /// Handles a report about the tests from a node's host.
    pub(crate) fn on_test_report(&mut self, node: NodeId, report: TestReport) -> Result<(), Stop> {
        match report {
            TestReport::Found { commands } => {
                self.note_for_survey(node, |_| SurveyEventKind::TestCommands(commands.clone()));
                let tests = self.tests();
                tests.found.retain(|it| it.node != node);
                for command in commands {
                    let kind = TestKind::of(&command).filter(|_| is_name(&command));
                    let kind = kind.expect("the host has checked the name");
                    tests.counts.commands.entry(command.clone()).or_default();
                    tests.found.push(Start { command, kind, node });
                }
            }
            TestReport::InvalidFolder { mistake } => {
                let mistake = printable(&mistake, 1_000);
                self.world.declaration.mistake_in_tests.get_or_init(|| mistake.clone());
                return Err(self.undecided(mistake));
            }
            TestReport::Ended { id, code, output } => self.on_test_end(node, id, code, &output)?,
            TestReport::Crashed { id, text } => {
                let tests = self.tests();
                let text = printable(&text, 300);
                if let Some(running) = tests.queue.running.iter_mut().find(|it| it.id == id) {
                    running.crash.get_or_insert(text);
                }
            }
            TestReport::Unready(check) => {
                self.world.nodes.machines[position(node)].failed_check = Some(Box::new(check));
                return Ok(());
            }
            TestReport::Checked { property, code } => {
                self.world.nodes.counts.last_checks.insert((node, property), code);
                return Ok(());
            }
            TestReport::Ready if self.tests().has_ready_line => return Ok(()),
            TestReport::Ready => {
                self.tests().has_ready_line = true;
                self.note_for_survey(node, |_| SurveyEventKind::ReadyLine);
                self.note_host(node, |_| TraceEvent::Test(TestEvent::Ready));
            }
            TestReport::StopFaults { microseconds } => {
                self.tests().quiet_requests.push((node, Span(microseconds.saturating_mul(1_000))));
            }
        }
        self.world.queue.schedule_for_nodes(self.world.now, ServerEvent::Tests);
        Ok(())
    }

    /// Handles the end of a test command, which has exited with `code` or was killed.
    fn on_test_end(&mut self, node: NodeId, id: u64, code: i32, output: &str) -> Result<(), Stop> {
        let ended = self.tests().queue.running.extract_if(.., |it| it.id == id).next();
        let ended = ended.expect("only a command that runs can end");
        let Start { command, kind, .. } = ended.start.clone();
        let has_met_fault = self.has_had_fault();
        self.tests().counts.after_fault += u64::from(has_met_fault);
        let code = (!ended.is_killed).then_some(code);
        let tally = if kind == TestKind::Suite {
            TestTally::in_output(output)
        } else {
            TestTally::of_last_tries(output)
        };
        let failure = code.and_then(|code| TestFailure::of(code, tally));
        let is_calm_pass = kind == TestKind::Suite && code.is_some() && failure.is_none() && !has_met_fault;
        let is_quoted = kind == TestKind::Suite || code.is_none() || failure.is_some();
        self.note_test_in_logs(is_calm_pass, if is_quoted { output } else { "" });
        self.note_host(node, |_| TraceEvent::Test(TestEvent::Ended { id, command: command.clone(), code }));
        if kind == TestKind::Suite {
            self.note_for_survey(node, |_| SurveyEventKind::TestEnded);
            return self.on_suite_end(&ended, failure, tally, output);
        }
        if let Some(limit) = ended.missed_limit {
            let violation =
                ServerJudge::overdue_test(&self.world_view(), node, &command, kind, limit, output);
            let is_excused =
                self.world.declaration.unchecked.excuses(rule::CHECKS_END) && !kind.meets_faults();
            return Err(if is_excused { self.undecided(violation.detail) } else { violation.into() });
        }
        if ended.is_killed { Ok(()) } else { self.on_command_exit(ended, failure, output) }
    }

    /// Handles a command, other than the suite, that has ended by itself.
    fn on_command_exit(
        &mut self,
        ended: Running,
        mut failure: Option<TestFailure>,
        output: &str,
    ) -> Result<(), Stop> {
        let Running { start, crash, began_at, .. } = ended;
        let Start { command, kind, node } = start.clone();
        // A driver may run ordinary tests as load, and exit with 0 because it expects the faults to fail them.
        if failure == Some(TestFailure::Reported) && kind.meets_faults() && self.was_disturbed_since(began_at)
        {
            failure = None;
        }
        let tests = self.tests();
        tests.repetition.on_end(start);
        if failure.is_some() && tests.repetition.has_begun() && tests.queue.may_have_left_work_for(&command) {
            tests.repetition.is_excused = true;
            *tests.counts.excused_failures.entry(command.clone()).or_default() += 1;
        } else {
            self.note_for_survey(node, |_| SurveyEventKind::TestEnded);
            let counts = &mut self.tests().counts;
            counts.ended += u64::from(kind != TestKind::First);
            counts.commands.entry(command.clone()).or_default().succeeded += u64::from(failure.is_none());
            if failure.is_some() {
                counts.failed_or_ignored.insert(command.clone());
            }
            let (mut judge, run) = self.judge();
            judge.on_test_end(&run, node, command.clone(), failure.as_ref(), output, crash.as_deref())?;
        }
        let (mut judge, run) = self.judge();
        Ok(crash.map_or(Ok(()), |crash| judge.on_crash_in_test(&run, node, &command, &crash))?)
    }

    fn was_disturbed_since(&mut self, time: Time) -> bool {
        let (judge, run) = self.judge();
        time < judge.common.undisturbed_since(&run) && self.has_had_fault()
            || self.tests().connections.were_met_since(time)
    }

    /// Notes that a program has checked an assertion. If no command of the run creates load, a main process does, and
    /// its assertion counts in place of a command.
    pub(crate) fn on_assertion_for_tests(&mut self, node: NodeId) {
        let tests = self.tests();
        if tests.stage == Stage::Drivers && tests.queue.template_has_first && !tests.queue.template_has_load {
            tests.counts.has_main_process_checked = true;
            let is_server = self.servers().streams.is_listening(node.into());
            self.world.nodes.machines[position(node)].process.is_released_test |= !is_server;
        }
    }

    pub(crate) fn has_had_fault(&self) -> bool {
        let struck = &self.world.counts.faults;
        !struck.is_empty() && self.planned_faults().any(|kind| struck.contains_key(&kind))
            || self.world.effects.fault_points.points.iter().any(|point| 0 < point.fired)
    }

    fn planned_faults(&self) -> impl Iterator<Item = FaultKind> {
        let is_fault =
            |kind: &FaultKind| !matches!(kind, FaultKind::Heal | FaultKind::Restart | FaultKind::Operate);
        self.world.scenario.enabled_faults().into_iter().filter(is_fault)
    }

    fn is_setup_complete(&mut self) -> bool {
        let has_ready_command =
            self.world.declaration.server.as_ref().is_some_and(|server| server.has_ready_command);
        let needs_ready_line = self.world.scenario.setup.is_some_and(|setup| setup.ready_line);
        let mut founders = self.world.hosts.iter().filter(|host| {
            host.standing != Standing::Outside && !self.world.scenario.late_nodes.contains(&host.id.get())
        });
        let are_founders_ready = founders.all(|host| {
            let is_ready = Some(Milestone::Ready) <= self.world.nodes.machines[position(host.id)].milestone;
            0 < host.incarnation && (is_ready || !has_ready_command)
        });
        are_founders_ready && (self.tests().has_ready_line || !needs_ready_line)
    }

    /// Moves the tests to their next stage if they are ready for it, and starts the commands that may run.
    pub(crate) fn advance_tests(&mut self) -> Result<(), Stop> {
        for (node, length) in std::mem::take(&mut self.tests().quiet_requests) {
            self.note_host(node, |_| TraceEvent::Test(TestEvent::StopsFaults(length)));
            self.tests().quiet_until =
                self.tests().quiet_until.max(Time(self.world.now.0.saturating_add(length.0)));
            self.hold_faults_for_tests();
            self.repair_for_a_while()?;
        }
        let scenario = std::rc::Rc::clone(&self.world.scenario);
        if self.tests().stage == Stage::Setup && self.is_setup_complete() {
            self.tests().stage = Stage::First;
            self.hold_faults_for_tests();
            self.tests().choose_template(&scenario);
        }
        if matches!(self.tests().stage, Stage::Unused | Stage::Setup) {
            return Ok(());
        }
        self.tests().enqueue_requests().map_err(|reason| self.undecided(reason))?;
        if self.tests().queue.awaits_first() {
            self.tests().add_missing_first(&scenario);
        } else if self.tests().queue.suite_trials == 0 && self.tests().stage == Stage::First {
            self.tests().stage = Stage::Drivers;
            self.hold_faults_for_tests();
            self.tests().end_of_setup = Some(self.world.now);
            self.note_for_survey(self.world.hosts[0].id, |_| SurveyEventKind::SetupEnded);
            if scenario.setup.is_some_and(|setup| setup.ends_run) {
                return Err(Stop::Ended);
            }
        }
        self.start_tests();
        if self.may_end_tests() && self.tests().queue.is_eventually_next() {
            // A suite that is killed cannot clean up.
            self.end_drivers(|kind| kind != TestKind::Suite);
        }
        Ok(())
    }

    /// Whether the `eventually_` and `finally_` commands may run. They may rely on all nodes coming back.
    fn may_end_tests(&self) -> bool {
        self.world.phase == Phase::Healed
            && self.world.scenario.liveness.check
            && !self.world.hosts.iter().any(|host| host.disk.faults.is_damaged)
    }

    fn start_tests(&mut self) {
        let up: NodeSet =
            self.world.hosts.iter().filter(|host| host.replica.is_some()).map(|host| only(host.id)).sum();
        let may_end = self.may_end_tests();
        while let Some((id, start)) = self.tests().queue.begin_next(may_end, &|node| up & only(node) != 0) {
            self.order_start(id, start);
        }
    }

    fn order_start(&mut self, id: u64, Start { command, node, kind }: Start) {
        self.world.nodes.counts.has_started_test |=
            kind != TestKind::First || self.tests().queue.template_has_load;
        self.tests().last_start = self.world.now;
        self.tests().queue.running.last_mut().expect("the command has just begun").began_at = self.world.now;
        if self.tests().queue.running.len() == 1 {
            self.servers().requests.begin_round();
        }
        if kind == TestKind::Suite {
            self.on_suite_begin(node);
        }
        self.note_for_survey(node, |_| SurveyEventKind::TestBegan);
        self.tests().counts.commands.entry(command.clone()).or_default().tried += 1;
        self.world.observers.trace.note_bytes(command.as_bytes());
        self.note_host(node, |_| TraceEvent::Test(TestEvent::Began { id, command: command.clone() }));
        self.tell(node.into(), HostEvent::Test { order: TestOrder::Start { id, command } });
    }

    fn end_drivers(&mut self, may_kill: fn(TestKind) -> bool) {
        for (node, id) in self.tests().queue.end_drivers(may_kill) {
            self.tell(node.into(), HostEvent::Test { order: TestOrder::Kill { id } });
        }
        self.start_tests();
    }

    /// Whether the time after the faults must go on for the test commands.
    pub(crate) fn waits_for_tests(&self) -> bool {
        let calm = Span(self.world.scenario.cluster.election_timeout_max.0.saturating_mul(CALM_TIMEOUTS));
        let is_early = self.world.now.0.saturating_sub(self.world.scenario.duration.0) < calm.0;
        let tests = &self.world.nodes.tests;
        let is_busy = !tests.requests.is_empty() || !tests.queue.running.is_empty();
        is_busy || (self.world.nodes.counts.has_started_test && (is_early || !tests.queue.waiting.is_empty()))
    }

    pub(crate) fn undecided(&mut self, reason: String) -> Stop {
        self.servers().unsupported = Some(reason);
        Stop::Cutoff(Cutoff::Unsupported)
    }

    /// The counts of the tests, or `None` if the verdict rests on no setup and no test command.
    pub(crate) fn test_counts(&self) -> Option<TestCounts> {
        let tests = &self.world.nodes.tests;
        let rests_on_tests = tests.are_used() || (tests.exist() && !self.world.declaration.has_clients);
        if !rests_on_tests {
            return None;
        }
        // A shrunk or kept failure may need no fault.
        let is_random = self.world.scenario.shared_start.is_some()
            && !self.world.scenario.is_shrunk()
            && !self.world.scenario.varied_times;
        let is_due = |check: &&Start| {
            let is_named = self.world.scenario.test_commands().any(|name| name == check.command);
            let could_have_run = is_named && self.may_end_tests() && tests.queue.has_driven();
            could_have_run || (is_random && !tests.has_load_for(&check.command))
        };
        let is_ignored = |name: &str| self.world.declaration.unchecked.has_custom(name);
        let checks = tests.found.iter().filter(|it| it.kind.is_last()).filter(is_due);
        let checks = checks.map(|it| it.command.clone()).filter(|name| !is_ignored(name));
        let ignored = tests.counts.commands.keys().filter(|name| is_ignored(name));
        Some(TestCounts {
            incomplete_setups: (tests.stage == Stage::Setup).into(),
            runs_for_faults: (is_random || self.planned_faults().next().is_some()).into(),
            // A host reports only the first time that an assertion holds.
            after_fault: tests.counts.after_fault
                + u64::from(tests.counts.has_main_process_checked && self.has_had_fault()),
            due_checks: checks.collect(),
            failed_or_ignored: tests.counts.failed_or_ignored.iter().chain(ignored).cloned().collect(),
            has_only_suite: !self.world.declaration.has_clients
                && tests.found.iter().all(|it| it.kind == TestKind::Suite),
            skipped_finally: tests.queue.has_skipped_finally.into(),
            are_on_all_nodes: self.world.hosts.iter().all(|host| tests.are_at(host.id.into())),
            ..tests.counts.clone()
        })
    }
}
