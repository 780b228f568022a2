//! Polls a node with the system file's checks: whether it is ready, whether it leads, its value, and its properties.
//!
//! Each check is a *watch*, and one run of its command is a *probe*.

use super::assertions::Assertion;
use super::requests::{Action, Exchange, Expected, Links, Outcome, Question};
use super::shell::{Job, Shell, Variables, printed};
use super::test_commands::report;
use crate::io::{DriverPipe, Stdio};
use crate::kernel::Kernel;
use crate::process::Exit;
use crate::simulator::output::Ending;
use crate::time::clock::SECOND;
use seaworthy_wire::commands::services::READY_TIMEOUT;
use seaworthy_wire::commands::{CommandLine, Commands, READY};
use seaworthy_wire::test_commands::{FailedCheck, TestReport};
use serde_json::{Value, json};

/// The shortest polling period. Each probe starts processes, which costs more than most servers' work in this time.
const PERIOD_MIN: u64 = SECOND / 4;

/// How many periods `leads` waits between probes while it is polled rarely. The trace still shows the leader, but late.
const RARE_PERIODS: u64 = 8;

/// How much of the end of `ready`'s output is sent to the simulator.
const OUTPUT_BYTES_MAX: usize = 4 << 10;

pub(super) struct Watches {
    all: Vec<Watch>,
    /// The watch for `ready`, once it has succeeded.
    passed_ready_check: Option<Watch>,
    links: Links,
    period: u64,
    /// The period of `leads`.
    leads_period: u64,
}

struct Watch {
    action: Action,
    subject: Subject,
    probe: Option<Probe>,
    /// The request in progress, which replaces the probe if the action is a request.
    exchange: Option<Exchange>,
    /// When the next probe starts, or when the current one times out. It is `None` before the server has started.
    due: Option<u64>,
    /// When the last probe ended.
    ended_at: Option<u64>,
    timeout: u64,
    /// The limit to which `timeout` may grow. The first probes of `ready` get less, because one that began too early
    /// may hang.
    timeout_max: u64,
    /// The previous error output, so that only a different one is logged.
    last_complaint: String,
    /// The last report of how the check of a property ended. Only a change is reported.
    last_report: Option<TestReport>,
}

/// What a watch checks, with its latest result.
enum Subject {
    Ready(Readiness),
    Leads(bool),
    Value,
    Property {
        name: String,
        /// Why the property doesn't hold, or `None` if it does.
        unmet: Option<String>,
    },
}

enum Readiness {
    Unknown,
    Failed(FailedCheck),
    Succeeded,
}

struct Probe {
    job: Job,
    stdout: DriverPipe,
    stderr: DriverPipe,
    /// The virtual CPU time of its processes at the end of the last step.
    cpu_time: u64,
}

impl Watches {
    pub(super) fn new(commands: &Commands, node: u64, election_timeout: u64, timeout: u64) -> Self {
        let properties = commands.properties.iter().map(|property| {
            let unmet = property.is_eventual().then(|| "its check has not succeeded yet".into());
            let action = Action::Command(CommandLine::Script(property.check.clone()));
            (action, Subject::Property { name: property.name.clone(), unmet })
        });
        let leads = commands
            .leads
            .as_ref()
            .map(|task| (Action::new(task, &commands.connection), Subject::Leads(false)));
        let value = commands
            .value
            .clone()
            .map(|script| (Action::Command(CommandLine::Script(script)), Subject::Value));
        let ready = commands
            .ready_of(commands.role_of_host(node))
            .cloned()
            .map(|script| (Action::Command(script), Subject::Ready(Readiness::Unknown)));
        let ready_microseconds =
            commands.role_of_host(node).map_or(commands.ready_timeout, |role| role.service.ready_timeout);
        let watch = |(action, subject)| match (&subject, ready_microseconds) {
            (Subject::Ready(_), Some(microseconds)) => Watch::new(action, subject, microseconds * 1_000),
            (Subject::Ready(_), None) => Watch {
                timeout_max: timeout.max(READY_TIMEOUT * 1_000),
                ..Watch::new(action, subject, timeout)
            },
            _ => Watch::new(action, subject, timeout),
        };
        let all = leads.into_iter().chain(value).chain(properties).chain(ready).map(watch).collect();
        let period = election_timeout.max(PERIOD_MIN);
        Self {
            all,
            passed_ready_check: None,
            links: Links::new(&commands.connection),
            period,
            leads_period: period,
        }
    }

    pub(super) fn poll_leader_rarely(&mut self) {
        self.leads_period = RARE_PERIODS * self.period;
    }

    /// Makes `leads` due at once, unless a probe is running or has just ended. The first probe keeps its scheduled
    /// time.
    pub(super) fn poll_leader(&mut self, kernel: &Kernel) {
        let now = kernel.clock.now();
        if let Some(watch) = self.all.iter_mut().find(|watch| matches!(watch.subject, Subject::Leads(_)))
            && watch.probe.is_none()
            && watch.exchange.is_none()
            && watch.ended_at.is_some_and(|time| time + self.period / 2 <= now)
        {
            watch.due = Some(now);
        }
    }

    /// Restarts the `ready` check at once, with its full timeout.
    pub(super) fn check_health(&mut self, kernel: &mut Kernel) {
        self.all.extend(self.passed_ready_check.take());
        for watch in self.all.iter_mut().filter(|watch| matches!(watch.subject, Subject::Ready(_))) {
            if let Some(probe) = watch.probe.take() {
                probe.job.signal(kernel, libc::SIGKILL);
            }
            watch.subject = Subject::Ready(Readiness::Unknown);
            watch.due = Some(kernel.clock.now());
            watch.timeout = watch.timeout_max;
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Starts the probes that are due and finishes those that are done. Returns the time of the next call.
    pub(super) fn advance(&mut self, kernel: &mut Kernel, shell: &Shell) -> Option<u64> {
        let now = kernel.clock.now();
        for watch in &mut self.all {
            let period = if let Subject::Leads(_) = watch.subject { self.leads_period } else { self.period };
            // The first probe starts after one period.
            let due = *watch.due.get_or_insert(now + self.period);
            let is_due = due <= now;
            // Mark the step, so that the sweep's summary can account for the time spent on probes. A command that only
            // waits takes none.
            if watch.probe.as_mut().is_some_and(|probe| probe.has_used_more_cpu(kernel)) || is_due {
                kernel.output.set("probed", true.into());
            }
            let exit = watch.probe.as_mut().and_then(|probe| probe.job.exit(kernel));
            if (is_due || exit.is_some())
                && let Some(probe) = watch.probe.take()
            {
                watch.finish(kernel, shell, &probe, exit);
                watch.ended_at = Some(now);
                watch.due = Some(now + period);
            } else if is_due && watch.exchange.is_none() {
                watch.begin(kernel, shell);
                watch.due = Some(now + watch.timeout);
            }
            let is_overdue = watch.due <= Some(now);
            if let Some(exchange) = &mut watch.exchange
                && let Some(outcome) = exchange.advance(kernel, &mut self.links, shell, is_overdue)
            {
                watch.finish_request(kernel, outcome);
                watch.exchange = None;
                watch.ended_at = Some(now);
                watch.due = Some(now + period);
            }
        }
        let has_succeeded = |watch: &mut Watch| matches!(watch.subject, Subject::Ready(Readiness::Succeeded));
        if let Some(ready) = self.all.extract_if(.., has_succeeded).next() {
            self.passed_ready_check = Some(ready);
        }
        self.all.iter().filter_map(|watch| watch.due).min()
    }

    pub(super) fn stop(&mut self, kernel: &mut Kernel) {
        for probe in self.all.iter_mut().filter_map(|watch| watch.probe.take()) {
            probe.job.signal(kernel, libc::SIGKILL);
        }
        for mut exchange in self.all.iter_mut().filter_map(|watch| watch.exchange.take()) {
            exchange.end(kernel, &mut self.links);
        }
        self.links.close_all(kernel);
    }

    /// Ends all watches permanently, and discards their results.
    pub(super) fn clear(&mut self, kernel: &mut Kernel) {
        self.stop(kernel);
        self.all.clear();
        self.passed_ready_check = None;
    }

    /// Adds the current results to the step's output, because the simulator expects them in every output.
    pub(super) fn report(&self, kernel: &mut Kernel) {
        let mut has_properties = false;
        let mut all_unmet = Vec::new();
        for watch in &self.all {
            match &watch.subject {
                Subject::Leads(leads) => kernel.output.set("leads", (*leads).into()),
                Subject::Property { name, unmet } => {
                    has_properties = true;
                    if let Some(text) = unmet {
                        all_unmet.push(json!({"name": name, "text": text}));
                    }
                }
                Subject::Ready(_) | Subject::Value => {}
            }
        }
        if has_properties {
            kernel.output.set("unmet", Value::Array(all_unmet));
        }
    }
}

/// Reports the reason for `process check` to show. It isn't logged, because it is normal for most nodes not to lead.
fn tell_why_not_leader(kernel: &mut Kernel, why: &str) {
    kernel.output.set("why_not_leader", why.into());
}

impl Probe {
    fn has_used_more_cpu(&mut self, kernel: &Kernel) -> bool {
        let own = kernel.processes.values().filter(|process| process.job == self.job.pid);
        let cpu_time = own.map(|process| kernel.cpu_time(process)).sum();
        let previous = std::mem::replace(&mut self.cpu_time, cpu_time);
        cpu_time != previous
    }
}

impl Watch {
    fn new(action: Action, subject: Subject, timeout: u64) -> Self {
        Self {
            action,
            exchange: None,
            subject,
            probe: None,
            due: None,
            ended_at: None,
            timeout,
            timeout_max: timeout,
            last_complaint: String::new(),
            last_report: None,
        }
    }

    fn begin(&mut self, kernel: &mut Kernel, shell: &Shell) {
        match &self.action {
            Action::Command(script) => {
                let stdout = DriverPipe::new(kernel);
                let stderr = DriverPipe::new(kernel);
                let stdio = [Stdio::Null, Stdio::Pipe(stdout.clone()), Stdio::Pipe(stderr.clone())];
                let job = shell.run_line(kernel, script, Variables::new(), stdio);
                self.probe = Some(Probe { job, stdout, stderr, cpu_time: 0 });
            }
            Action::Request(script) => {
                self.exchange =
                    Some(Exchange::new(kernel, script, Question::new(kernel.machine.host, Expected::Leads)));
            }
        }
    }

    /// Records the outcome of a request, which only `leads` can be.
    fn finish_request(&mut self, kernel: &mut Kernel, outcome: Outcome) {
        self.subject = Subject::Leads(matches!(outcome, Outcome::Answer(Value::Bool(true))));
        match outcome {
            Outcome::Answer(answer) => {
                self.last_complaint.clear();
                if let Some(why) = answer.as_str() {
                    tell_why_not_leader(kernel, why);
                }
            }
            Outcome::Refused(cause) | Outcome::Unknown(cause) => {
                tell_why_not_leader(kernel, &cause);
                self.complain(kernel, cause);
            }
            Outcome::Mistake(cause) => {
                kernel.output.end(Ending::Error(format!("`leads` cannot be performed: {cause}")))
            }
        }
    }

    /// Logs error output, unless it is the same as last time.
    fn complain(&mut self, kernel: &mut Kernel, complaint: String) {
        let key = match self.subject {
            Subject::Ready(_) => "ready",
            Subject::Leads(_) => "leads",
            Subject::Value => "value",
            Subject::Property { .. } => "check",
        };
        if !complaint.is_empty() && complaint != self.last_complaint {
            kernel.output.print(format!("`{key}`: {complaint}\n").as_bytes());
        }
        self.last_complaint = complaint;
    }

    /// Reports a change in how a property's check ends, so that a sweep can warn about one that is neither true nor
    /// false at the end of a run.
    fn report_check(&mut self, kernel: &mut Kernel, exit: Option<Exit>) {
        let Subject::Property { name, .. } = &self.subject else { return };
        let checked = TestReport::Checked { property: name.clone(), code: exit.map(Exit::shell_code) };
        if self.last_report.as_ref() != Some(&checked) {
            report(kernel, checked.clone());
            self.last_report = Some(checked);
        }
    }

    /// Records the result of a probe. `exit` is `None` if the command timed out.
    fn finish(&mut self, kernel: &mut Kernel, shell: &Shell, probe: &Probe, exit: Option<Exit>) {
        probe.job.signal(kernel, libc::SIGKILL);
        let text = printed(kernel, &probe.stdout);
        let complaint = printed(kernel, &probe.stderr);
        if matches!(self.subject, Subject::Leads(_)) && !matches!(exit, Some(Exit::Code(0))) {
            let end = match exit {
                Some(Exit::Code(code)) => format!("it exits with {code}"),
                Some(_) => "a signal ends it".into(),
                None => "it takes too long".into(),
            };
            let parts = [&end, &text, &complaint].into_iter().filter_map(|part| part.lines().last());
            tell_why_not_leader(kernel, &Vec::from_iter(parts).join(": "));
        }
        self.complain(kernel, complaint.clone());
        self.report_check(kernel, exit);
        if let (Subject::Property { name, .. }, Some(Exit::Code(0 | 1))) = (&self.subject, exit) {
            // This only marks the property as reached. The simulator judges it by `unmet`.
            Assertion { name: name.clone(), holds: true, text: String::new() }.state(kernel);
        }
        match (&mut self.subject, exit) {
            (_, Some(exit)) if let Some(cause) = shell.missing_command(kernel, exit) => {
                kernel.output.end(Ending::Error(cause));
            }
            (Subject::Ready(readiness), Some(Exit::Code(0))) => {
                *readiness = Readiness::Succeeded;
                kernel.output.push("marks", &READY);
            }
            (Subject::Ready(readiness), _) => {
                let output = format!("{text}\n{complaint}");
                let start = output.ceil_char_boundary(output.len().saturating_sub(OUTPUT_BYTES_MAX));
                let check = FailedCheck {
                    code: exit.map(Exit::shell_code),
                    microseconds: self.timeout / 1_000,
                    output: output[start..].trim().to_owned(),
                };
                if !matches!(readiness, Readiness::Failed(last) if *last == check) {
                    report(kernel, TestReport::Unready(check.clone()));
                    *readiness = Readiness::Failed(check);
                }
                if exit.is_none() {
                    self.timeout = self.timeout_max.min(2 * self.timeout);
                }
            }
            (Subject::Leads(leads), _) => *leads = matches!(exit, Some(Exit::Code(0))),
            (Subject::Value, Some(Exit::Code(0))) => kernel.output.set("value", text.into()),
            (Subject::Property { unmet, .. }, Some(Exit::Code(0))) => *unmet = None,
            (Subject::Property { unmet, .. }, Some(Exit::Code(1))) => {
                *unmet = Some(if text.is_empty() { "its check exits with 1".into() } else { text });
            }
            (Subject::Value | Subject::Property { .. }, _) => {}
        }
    }
}
