//! The commands that look at a node from time to time: whether it is ready, whether it leads, its value, and the properties of the file.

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

/// Each look starts processes, which costs more than most servers need in this time.
const PERIOD_MIN: u64 = SECOND / 4;

/// `leads` waits this many periods while it is polled rarely. The trace then still shows who leads, if late.
const RARE_PERIODS: u64 = 8;

/// The end of the output of `ready` that the simulator gets.
const OUTPUT_BYTES_MAX: usize = 4 << 10;

pub(super) struct Watches {
    all: Vec<Watch>,
    /// The watch for `ready`, once it has succeeded.
    resting: Option<Watch>,
    links: Links,
    period: u64,
    /// The period of `leads`.
    leads_period: u64,
}

struct Watch {
    action: Action,
    subject: Subject,
    look: Option<Look>,
    /// In place of a look, if the action is a request.
    exchange: Option<Exchange>,
    /// The time of the next look, or at which the current one is given up. `None` before the server has started.
    due: Option<u64>,
    /// When the last look has ended.
    ended_at: Option<u64>,
    timeout: u64,
    /// What that may grow to. The first looks of `ready` get less, because one that began too early may hang.
    timeout_max: u64,
    /// Only a new complaint goes into the log.
    last_complaint: String,
    /// The last report of how the check of a property ended. Only a change is reported.
    last_report: Option<TestReport>,
}

/// What is watched, with the last finding.
enum Subject {
    Ready(Readiness),
    Leads(bool),
    Value,
    Property { name: String, unmet: Option<String> },
}

enum Readiness {
    Unknown,
    Failed(FailedCheck),
    Succeeded,
}

struct Look {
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
            (
                Action::Command(CommandLine::Script(property.check.clone())),
                Subject::Property { name: property.name.clone(), unmet },
            )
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
        let stated =
            commands.role_of_host(node).map_or(commands.ready_timeout, |role| role.service.ready_timeout);
        let watch = |(action, subject)| {
            let (timeout, timeout_max) = match (&subject, stated) {
                (Subject::Ready(_), Some(microseconds)) => (microseconds * 1_000, microseconds * 1_000),
                (Subject::Ready(_), None) => (timeout, timeout.max(READY_TIMEOUT * 1_000)),
                _ => (timeout, timeout),
            };
            let last_complaint = String::new();
            Watch {
                action,
                exchange: None,
                subject,
                look: None,
                due: None,
                ended_at: None,
                timeout,
                timeout_max,
                last_complaint,
                last_report: None,
            }
        };
        let all = leads.into_iter().chain(value).chain(properties).chain(ready).map(watch).collect();
        let period = election_timeout.max(PERIOD_MIN);
        Self { all, resting: None, links: Links::new(&commands.connection), period, leads_period: period }
    }

    pub(super) fn poll_leader_rarely(&mut self) {
        self.leads_period = RARE_PERIODS * self.period;
    }

    /// Begins a look of `leads` at once, unless one is under way or has just ended. The first one keeps its time.
    pub(super) fn poll_leader(&mut self, kernel: &Kernel) {
        let now = kernel.clock.now();
        if let Some(watch) = self.all.iter_mut().find(|watch| matches!(watch.subject, Subject::Leads(_)))
            && watch.look.is_none()
            && watch.exchange.is_none()
            && watch.ended_at.is_some_and(|time| time + self.period / 2 <= now)
        {
            watch.due = Some(now);
        }
    }

    /// Begins a new look of `ready` at once, with its whole time.
    pub(super) fn check_health(&mut self, kernel: &mut Kernel) {
        self.all.extend(self.resting.take());
        for watch in self.all.iter_mut().filter(|watch| matches!(watch.subject, Subject::Ready(_))) {
            if let Some(look) = watch.look.take() {
                look.job.signal(kernel, libc::SIGKILL);
            }
            (watch.subject, watch.due) = (Subject::Ready(Readiness::Unknown), Some(kernel.clock.now()));
            watch.timeout = watch.timeout_max;
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub(super) fn advance(&mut self, kernel: &mut Kernel, shell: &Shell) -> Option<u64> {
        let now = kernel.clock.now();
        for watch in &mut self.all {
            let period = if let Subject::Leads(_) = watch.subject { self.leads_period } else { self.period };
            let is_due = *watch.due.get_or_insert(now + self.period) <= now;
            // For the summary of a sweep. A command that only waits takes no time.
            if watch.look.as_mut().is_some_and(|look| look.has_worked(kernel)) || is_due {
                kernel.output.set("probed", true.into());
            }
            let exit = watch.look.as_mut().and_then(|look| look.job.exit(kernel));
            if let Some(look) = watch.look.take_if(|_| is_due || exit.is_some()) {
                watch.finish(kernel, shell, &look, exit);
                (watch.ended_at, watch.due) = (Some(now), Some(now + period));
            } else if is_due && watch.exchange.is_none() {
                watch.begin(kernel, shell);
                watch.due = Some(now + watch.timeout);
            }
            if let Some(exchange) = &mut watch.exchange
                && let Some(outcome) =
                    exchange.advance(kernel, &mut self.links, shell, watch.due <= Some(now))
            {
                watch.finish_request(kernel, outcome);
                (watch.exchange, watch.ended_at, watch.due) = (None, Some(now), Some(now + period));
            }
        }
        let has_succeeded = |watch: &mut Watch| matches!(watch.subject, Subject::Ready(Readiness::Succeeded));
        self.resting = self.all.extract_if(.., has_succeeded).next().or(self.resting.take());
        self.all.iter().filter_map(|watch| watch.due).min()
    }

    pub(super) fn stop(&mut self, kernel: &mut Kernel) {
        for look in self.all.iter_mut().filter_map(|watch| watch.look.take()) {
            look.job.signal(kernel, libc::SIGKILL);
        }
        for mut exchange in self.all.iter_mut().filter_map(|watch| watch.exchange.take()) {
            exchange.end(kernel, &mut self.links);
        }
        self.links.close_all(kernel);
    }

    /// Ends all watches for good, with their findings.
    pub(super) fn clear(&mut self, kernel: &mut Kernel) {
        self.stop(kernel);
        self.all.clear();
        self.resting = None;
    }

    /// Each output must repeat these findings.
    pub(super) fn report(&self, kernel: &mut Kernel) {
        let mut all_unmet = None;
        for watch in &self.all {
            match &watch.subject {
                Subject::Leads(leads) => kernel.output.set("leads", (*leads).into()),
                Subject::Property { name, unmet } => {
                    let unmet = unmet.as_ref().map(|text| json!({"name": name, "text": text}));
                    all_unmet.get_or_insert_with(Vec::new).extend(unmet);
                }
                Subject::Ready(_) | Subject::Value => {}
            }
        }
        if let Some(unmet) = all_unmet {
            kernel.output.set("unmet", Value::Array(unmet));
        }
    }
}

/// For `process check`. It is no line of the log, because most nodes rightly do not lead.
fn tell_why_not_leader(kernel: &mut Kernel, why: &str) {
    kernel.output.set("why_not_leader", why.into());
}

impl Look {
    fn has_worked(&mut self, kernel: &Kernel) -> bool {
        let own = kernel.processes.values().filter(|process| process.job == self.job.pid);
        let cpu_time = own.map(|process| kernel.cpu_time(process)).sum();
        std::mem::replace(&mut self.cpu_time, cpu_time) != cpu_time
    }
}

impl Watch {
    fn begin(&mut self, kernel: &mut Kernel, shell: &Shell) {
        match &self.action {
            Action::Command(script) => {
                let [stdout, stderr] = [(); 2].map(|()| DriverPipe::new(kernel));
                let stdio = [Stdio::Null, Stdio::Pipe(stdout.clone()), Stdio::Pipe(stderr.clone())];
                self.look = Some(Look {
                    job: shell.run_line(kernel, script, Variables::new(), stdio),
                    stdout,
                    stderr,
                    cpu_time: 0,
                });
            }
            Action::Request(script) => {
                self.exchange =
                    Some(Exchange::new(kernel, script, Question::new(kernel.machine.host, Expected::Leads)));
            }
        }
    }

    /// Only `leads` can be a request.
    fn finish_request(&mut self, kernel: &mut Kernel, outcome: Outcome) {
        self.subject = Subject::Leads(matches!(outcome, Outcome::Answer(Value::Bool(true))));
        match outcome {
            Outcome::Answer(answer) => {
                self.last_complaint.clear();
                answer.as_str().inspect(|why| tell_why_not_leader(kernel, why));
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

    /// Lets a sweep warn about a check that is neither true nor false at the end of a run.
    fn report_check(&mut self, kernel: &mut Kernel, exit: Option<Exit>) {
        let Subject::Property { name, .. } = &self.subject else { return };
        let checked = TestReport::Checked { property: name.clone(), code: exit.map(Exit::shell_code) };
        if self.last_report.as_ref() != Some(&checked) {
            report(kernel, checked.clone());
            self.last_report = Some(checked);
        }
    }

    /// `exit` is `None` if the command has taken too long.
    fn finish(&mut self, kernel: &mut Kernel, shell: &Shell, look: &Look, exit: Option<Exit>) {
        look.job.signal(kernel, libc::SIGKILL);
        let (text, complaint) = (printed(kernel, &look.stdout), printed(kernel, &look.stderr));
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
            // This only says that it was reached. The simulator judges it by `unmet`.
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
