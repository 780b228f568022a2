//! Runs an ordinary test suite, which expects each request to succeed. `docs/suites.md` is the guide.
//!
//! Its first start in a run is a trial without faults. Each later start is load, whose result is only counted. Last, when the
//! application has recovered, the suite must pass, and [`Attempts`] decides how often.

use super::attempts::{Attempts, Pace};
use super::queue::Running;
use super::replicas::Replicas;
use super::time_limits::OLDEST_RUNNING;
use super::trials::Trials;
use crate::ServerRun;
use crate::checking::{FailedAttempts, ServerJudge, Shortfall, TestFailure};
use crate::connections::packet::Packet;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::cluster::node_sets::{members, only};
use seaworthy_engine::base::control_runs::suite_control::{DoubtedRecovery, SuiteControl, SuiteCourse};
use seaworthy_engine::base::property::rule;
use seaworthy_engine::base::randomness::Stream;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_log_parsers::TestTally;
use seaworthy_shared_types::server_counts::EmptyPass;
use seaworthy_shared_types::{HostId, SUITE, TestKind};
use seaworthy_wire::host::{Call, HostEvent};
use seaworthy_wire::test_commands::is_whole_output;

/// How many times the suite runs before the faults. A suite that trips over its own data fails only the second time,
/// and that must not look like the effect of a fault.
pub(super) const TRIALS: u32 = 2;

/// One in this many random runs is thorough: its suite must reach every replica, and pass several times if it failed
/// under the faults. More such runs would add over a tenth to the CPU time for a correct application.
const THOROUGH_ODDS: u64 = 16;
const THOROUGH_PASSES: u32 = 4;

#[derive(Debug, Default)]
pub(super) struct SuiteRuns {
    /// When the suite last started.
    began_at: Time,
    /// How long the last trial took, or `None` until the trials are over.
    pub(super) usual_length: Option<Span>,
    /// How many times the suite has started, including as a trial and as load.
    executions: u32,
    /// The suite's node, once the suite has started.
    node: Option<NodeId>,
    /// Whether that node has sent anything since the last start.
    has_sent: bool,
    replicas: Replicas,
    attempts: Option<Attempts>,
    /// The execution that first failed after the faults.
    first_failure: Option<Execution>,
    trials: Trials,
    /// Whether a process crashed in a trial, which means that the tests crash it on purpose.
    expects_crash: bool,
    /// Whether a service had yet to replace a broken connection when the suite last started.
    lacked_connection: bool,
    /// The first failed attempt that met no broken connection, with its output.
    unexplained: Option<(TestFailure, String)>,
    /// Whether an unexplained failure began although no service lacked a connection.
    needs_time: bool,
    pub(super) course: SuiteCourse,
}

#[derive(Clone, Copy, Debug)]
struct Execution {
    number: u32,
    began_at: Time,
}

impl SuiteRuns {
    pub(super) fn on_call(&mut self, node: NodeId, call: &Call) {
        if let Call::Send { stream, data } = call
            && self.node == Some(node)
        {
            self.trials.on_send(*stream, data);
        }
    }

    pub(super) fn on_event(&mut self, node: NodeId, event: &HostEvent) {
        if let HostEvent::Received { stream, data } = event
            && self.node == Some(node)
        {
            self.trials.on_receive(*stream, data);
        }
    }
}

impl<R: Replica> ServerRun<'_, '_, R> {
    pub(crate) fn on_suite_begin(&mut self, node: NodeId) {
        if self.tests().suite.node.is_none() {
            let roles = self.world.declaration.roles;
            let nodes = self.world.hosts.iter().map(|host| (roles.of(host.id).name, host.id));
            self.tests().suite.replicas = Replicas::of(nodes);
        }
        let now = self.world.now;
        let lacks_connection = self.lacks_connection(node);
        let suite = &mut self.tests().suite;
        suite.lacked_connection = lacks_connection;
        suite.trials.on_begin();
        suite.node = Some(node);
        suite.began_at = now;
        suite.has_sent = false;
        suite.executions += 1;
        suite.replicas.on_begin();
    }

    /// Notes which nodes the suite reaches, directly or through other services.
    pub(crate) fn show_arrival_to_suite(&mut self, packet: &Packet) {
        let Some(own) = self.tests().suite.node else { return };
        let is_work = 0 < packet.bytes || packet.kind == "Connect";
        let (from, _) = packet.from;
        let (to, _) = packet.to;
        if is_work
            && let Some(receiver) = to.node()
            && self.world.is_up(receiver)
        {
            let suite = &mut self.tests().suite;
            suite.has_sent |= from.node() == Some(own);
            suite.replicas.on_data(receiver);
        }
    }

    /// Returns whether the run must wait for the suite to pass.
    pub(crate) fn awaits_suite(&mut self) -> bool {
        let now = self.world.now;
        if self.world.declaration.unchecked.has_custom(SUITE) {
            return false;
        }
        let tests = self.tests();
        let start = tests.found.iter().find(|it| it.kind == TestKind::Suite).cloned();
        let Some((start, usual_length)) = start.zip(tests.suite.usual_length) else {
            return false;
        };
        if tests.suite.attempts.is_none() {
            self.begin_attempts();
        }
        let time_limit = self.time_without_faults();
        let tests = self.tests();
        let Some(next) = tests.suite.attempts.and_then(|attempts| attempts.next_at) else { return false };
        let is_overdue = tests.last_start + time_limit + usual_length <= now;
        match tests.queue.running.first() {
            None if next <= now => {
                let id = tests.queue.begin(start.clone());
                self.steer_attempt(start.node);
                self.order_start(id, start);
            }
            Some(running) if is_overdue && running.is_killed => return false,
            Some(_) if is_overdue => self.kill_overdue_test(OLDEST_RUNNING),
            _ => {}
        }
        true
    }

    /// The name server may order its answers in any way, so it sends the suite to the replicas in doubt. That saves most of the attempts
    /// that chance would need. Retries after a failure are left to chance, because they measure how often the suite fails.
    fn steer_attempt(&mut self, node: NodeId) {
        let disturbed =
            self.world.counts.faults_of_nodes.keys().fold(0, |nodes, (node, _)| nodes | only(*node));
        let suite = &self.tests().suite;
        let is_steered = suite.attempts.is_some_and(|it| it.failures == 0 || it.have_passed_enough());
        let nodes = if is_steered {
            suite.replicas.worth_reaching(disturbed).map(HostId::from).collect()
        } else {
            Vec::new()
        };
        if 1 < suite.replicas.most() {
            self.tell(node.into(), HostEvent::Preferred { nodes });
        }
    }

    fn begin_attempts(&mut self) {
        let now = self.world.now;
        let load = self.tests().counts.suite_as_load;
        let has_failed_as_load = load.succeeded < load.tried;
        let has_replicas = 1 < self.tests().suite.replicas.most();
        let is_thorough =
            (has_failed_as_load || has_replicas) && self.has_had_fault() && self.draw_whether_thorough();
        let passes = if is_thorough && has_failed_as_load { THOROUGH_PASSES } else { 1 };
        let attempts = match self.world.declaration.suite_control {
            Some(SuiteControl::LateStart { wait, attempts }) => Attempts::begin(now + wait, attempts),
            _ => Attempts::begin(now, passes),
        };
        let suite = &mut self.tests().suite;
        suite.attempts = Some(attempts);
        if is_thorough {
            suite.replicas.doubt_all();
        }
        self.end_drivers(|_| true);
    }

    fn draw_whether_thorough(&mut self) -> bool {
        !self.world.scenario.samples_thorough_runs()
            || self.world.random.below(Stream::Swarm, THOROUGH_ODDS) == 0
    }

    /// Handles the end of one execution of the suite: a trial, load during the faults, or an attempt after them.
    pub(crate) fn on_suite_end(
        &mut self,
        ended: &Running,
        mut failure: Option<TestFailure>,
        tally: TestTally,
        output: &str,
    ) -> Result<(), Stop> {
        let node = ended.start.node;
        let tests = self.tests();
        let attempts = tests.suite.attempts;
        if failure.is_none() && !ended.is_killed && attempts.is_some() {
            let trials = &mut tests.suite.trials;
            let shortfall = trials.shortfall(tally, is_whole_output(output)).map(TestFailure::Short);
            failure =
                if trials.has_new_failure(tally, output) { Some(TestFailure::Reported) } else { shortfall };
        }
        let has_passed = failure.is_none() && !ended.is_killed;
        tests.counts.commands.entry(SUITE.to_owned()).or_default().succeeded += u64::from(has_passed);
        tests.suite.replicas.on_end(has_passed, attempts.is_some());
        if 0 < tests.queue.suite_trials {
            return self.on_trial_end(ended, failure, tally, output);
        }
        if !tests.suite.expects_crash
            && let Some(crash) = &ended.crash
        {
            let (mut judge, run) = self.judge();
            judge.on_crash_in_test(&run, node, SUITE, crash)?;
        }
        if let Some(SuiteControl::WithoutFaults { .. }) = self.world.declaration.suite_control
            && let Some(end) = failure.as_ref().map(Ok).or(ended.missed_limit.map(Err))
        {
            let suite = &mut self.tests().suite;
            let reason = ServerJudge::<R>::failed_control(suite.executions, end, output);
            suite.course.failure_without_faults = Some(reason.clone());
            return Err(self.undecided(reason));
        }
        match (attempts, ended.missed_limit, failure) {
            (Some(_), Some(limit), _) => Err(self.on_overdue_attempt(node, limit, output)),
            (Some(attempts), None, None) if has_passed => self.on_passed_attempt(attempts, node, tally),
            (Some(attempts), None, Some(failure)) => self.on_failed_attempt(attempts, node, &failure, output),
            _ => {
                self.tests().counts.suite_as_load.count(has_passed);
                Ok(())
            }
        }
    }

    /// Handles the end of a trial. One that fails without a fault leaves the run undecided.
    fn on_trial_end(
        &mut self,
        ended: &Running,
        failure: Option<TestFailure>,
        tally: TestTally,
        output: &str,
    ) -> Result<(), Stop> {
        let now = self.world.now;
        let follows_fault = self.tests().allows_faults_in_setup && self.has_had_fault();
        let tests = self.tests();
        if follows_fault {
            // A fault in the setup may be to blame for a failure, so the attempts after the faults and their control runs decide.
            tests.counts.suite_as_load.count(failure.is_none() && !ended.is_killed);
            tests.queue.suite_trials = 0;
            tests.suite.usual_length = Some(now - tests.suite.began_at);
            return Ok(());
        }
        if failure.is_some() || ended.is_killed {
            let is_first = tests.queue.suite_trials == TRIALS;
            let end = failure.as_ref().ok_or(ended.missed_limit.unwrap_or_default());
            return Err(self.undecided(ServerJudge::<R>::failed_trial(is_first, end, output)));
        }
        tests.suite.trials.on_trial_end(tally, output);
        tests.suite.expects_crash |= ended.crash.is_some();
        tests.queue.suite_trials -= 1;
        match tests.queue.suite_trials {
            0 => tests.suite.usual_length = Some(now - tests.suite.began_at),
            _ => tests.queue.waiting.insert(0, ended.start.clone()),
        }
        Ok(())
    }

    fn on_overdue_attempt(&mut self, node: NodeId, limit: Span, output: &str) -> Stop {
        let violation =
            ServerJudge::overdue_test(&self.world_view(), node, SUITE, TestKind::Suite, limit, output);
        if self.world.declaration.unchecked.excuses(rule::DRIVERS_END) {
            return self.undecided(violation.detail);
        }
        let suite = &mut self.tests().suite;
        suite.course.control =
            Some(SuiteControl::WithoutFaults { executions: suite.executions, until: suite.began_at });
        violation.into()
    }

    /// Schedules another attempt if more passes are needed, and otherwise lets the suite pass.
    fn on_passed_attempt(
        &mut self,
        mut attempts: Attempts,
        node: NodeId,
        tally: TestTally,
    ) -> Result<(), Stop> {
        let empty_pass = self.why_pass_is_empty(node, tally);
        let control = self.world.declaration.suite_control;
        let needs_streak = !self.world.declaration.unchecked.names(rule::SUITE_KEEPS_PASSING);
        let end_of_faults = Time::ZERO + self.world.scenario.duration;
        attempts.on_pass(self.world.now);
        let tests = self.tests();
        let suite = &mut tests.suite;
        suite.course.recovery.get_or_insert(suite.began_at.max(end_of_faults) - end_of_faults);
        let needs_more_attempts = match control {
            _ if empty_pass.is_some() => false,
            Some(SuiteControl::WithoutFaults { executions, until }) => {
                // A control run repeats the suite as often and as late as the run that failed, so its last execution waits for `until`.
                let is_next_last = executions <= suite.executions + 1;
                if is_next_last {
                    attempts.next_at = attempts.next_at.max(Some(until));
                }
                suite.executions < executions || suite.began_at < until
            }
            _ if !needs_streak => false,
            _ => !attempts.have_passed_enough() || suite.replicas.need_attempt(attempts.streak),
        };
        if !needs_more_attempts {
            attempts.next_at = None;
        }
        suite.attempts = Some(attempts);
        if needs_more_attempts {
            return Ok(());
        }
        if needs_streak {
            self.doubt_recovery(attempts, node)?;
        }
        let tests = self.tests();
        if let Some(why) = empty_pass {
            tests.counts.suite.count_empty_pass(why);
            return Ok(());
        }
        tests.counts.ended += 1;
        tests.counts.suite_after_faults.count(true);
        tests.counts.suite.count_pass(
            attempts.streak,
            attempts.failures,
            tally,
            tests.suite.replicas.partly_verified(),
        );
        let (mut judge, run) = self.judge();
        Ok(judge.on_assertion(&run, node.into(), SUITE.to_owned(), None)?)
    }

    /// Handles the earlier failures of a suite that has passed in the end. Unless broken connections explain them,
    /// control runs must decide.
    fn doubt_recovery(&mut self, attempts: Attempts, node: NodeId) -> Result<(), Stop> {
        let is_blamed = self.world.declaration.suite_control == Some(SuiteControl::NoExcuse);
        let tests = self.tests();
        let suite = &mut tests.suite;
        let Some((failure, output)) = suite.unexplained.take() else { return Ok(()) };
        let Some(first_failure) = suite.first_failure else { return Ok(()) };
        let without_faults =
            SuiteControl::WithoutFaults { executions: suite.executions, until: first_failure.began_at };
        // Twice the time that the application seemed to need leaves room for chance.
        let wait = (suite.began_at - attempts.began_at) * 2;
        let late_start =
            suite.needs_time.then_some(SuiteControl::LateStart { wait, attempts: attempts.count });
        suite.course.doubt = Some(DoubtedRecovery { without_faults, late_start });
        if !is_blamed {
            return Ok(());
        }
        suite.course.control = Some(without_faults);
        tests.counts.ended += 1;
        tests.counts.suite_after_faults.count(false);
        let failed = FailedAttempts {
            count: attempts.count,
            failures: attempts.failures,
            replicas: Vec::new(),
            has_passed: true,
        };
        let (mut judge, run) = self.judge();
        Ok(judge.on_failed_suite(&run, node, &failed, &failure, &output)?)
    }

    /// Why the execution that has just passed proves nothing, or `None` if it has really tested the application.
    fn why_pass_is_empty(&mut self, node: NodeId, tally: TestTally) -> Option<EmptyPass> {
        if self.world.declaration.unchecked.names(rule::SUITE_RUNS_TESTS) {
            return None;
        }
        // A suite can also reach a service through the files or sockets of a shared volume.
        let shares_volume = !self.world.declaration.roles.deployment_of(node).shared_volumes.is_empty();
        EmptyPass::of(tally, self.tests().suite.has_sent || shares_volume)
    }

    /// Schedules another attempt, or reports the suite as failed once it has had enough time and enough attempts.
    fn on_failed_attempt(
        &mut self,
        mut attempts: Attempts,
        node: NodeId,
        failure: &TestFailure,
        output: &str,
    ) -> Result<(), Stop> {
        let now = self.world.now;
        let end_of_faults = Time::ZERO + self.world.scenario.duration;
        let (deadline, pace) = self.deadline_and_pace(attempts.began_at);
        attempts.on_failure(now, pace);
        if let Pace::Slow = pace {
            attempts.next_at = attempts.next_at.min(Some(deadline.max(now)));
        }
        let tests = self.tests();
        let suite = &mut tests.suite;
        suite.attempts = Some(attempts);
        // Missing requests are weak evidence, and count only if they never come again.
        let is_weak = matches!(failure, TestFailure::Short(Shortfall::Request(_)));
        if !is_weak && !tests.connections.were_met_since(suite.began_at) {
            suite.unexplained.get_or_insert_with(|| (failure.clone(), output.to_owned()));
            suite.needs_time |= !suite.lacked_connection;
        }
        suite.course.recovery = None;
        suite.course.last_failure = Some(suite.began_at.max(end_of_faults) - end_of_faults);
        let first_failure = *suite
            .first_failure
            .get_or_insert(Execution { number: suite.executions, began_at: suite.began_at });
        if suite.began_at < deadline || !attempts.have_failed_enough(suite.replicas.most()) {
            return Ok(());
        }
        // A suite that fails by chance needs as many executions without faults to show that.
        let executions = if attempts.relapses == 0 { first_failure.number } else { suite.executions };
        suite.course.control =
            Some(SuiteControl::WithoutFaults { executions, until: first_failure.began_at });
        attempts.next_at = None;
        suite.attempts = Some(attempts);
        tests.counts.ended += 1;
        tests.counts.suite_after_faults.count(false);
        let replicas = members(suite.replicas.doubted()).collect();
        let failed = FailedAttempts {
            count: attempts.count,
            failures: attempts.failures,
            replicas,
            has_passed: false,
        };
        let (mut judge, run) = self.judge();
        Ok(judge.on_failed_suite(&run, node, &failed, failure, output)?)
    }

    /// For attempts that began at `began_at`: until when they may fail, and how soon the latest failure is retried.
    fn deadline_and_pace(&mut self, began_at: Time) -> (Time, Pace) {
        let usual_end = began_at + self.world_view().time_to_recover();
        let Some(SuiteControl::LongerWait { wait, watch_from }) = self.world.declaration.suite_control else {
            return (usual_end, Pace::Usual);
        };
        let end_of_faults = Time::ZERO + self.world.scenario.duration;
        let pace = match self.tests().suite.began_at {
            last if watch_from.is_some_and(|from| end_of_faults + from <= last) => Pace::Fast,
            last if usual_end <= last => Pace::Slow,
            _ => Pace::Usual,
        };
        (usual_end + wait, pace)
    }

    pub(crate) fn suite_course(&self) -> Option<Box<SuiteCourse>> {
        let suite = &self.world.nodes.tests.suite;
        let has_verdict = suite.attempts.is_some_and(|attempts| attempts.next_at.is_none());
        let recovery = suite.course.recovery.filter(|_| has_verdict);
        suite.node.map(|_| Box::new(SuiteCourse { recovery, ..suite.course.clone() }))
    }
}
