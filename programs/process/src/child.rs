//! Manages one child process that has answered `hello`, and turns a missing output into a violation.

use super::group::Group;
use super::hello::{Hello, ReadHello};
use super::input::{HELLO, RESET};
use super::line::{QUOTED_MAX, invalid, quote, quote_line};
use super::pipes::{Allowance, NewPipes, NoLine, Pipes};
use super::stopwatch::{Stopwatch, TimeLimit, Timeout};
use super::{debugger, host_traps, own_core};
use seaworthy_engine::base::property::{About, Property, Quoted, Violation};
use seaworthy_engine::engine::breakpoint::NextStep;
use seaworthy_log_parsers::last_panic::{last_panic, templates_of_end};
use seaworthy_log_parsers::printable;
use seaworthy_server_run::machine::files::extent_store;
use seaworthy_server_run::machine::limits::ServerLimits;
use seaworthy_wire::host::shared_extents::STORE_VARIABLE;
use serde_json::{Map, Value, json};
use std::process::ExitStatus;
use std::time::Duration;

/// A scheduler sends SIGTERM to all processes of a job, and the child may die before our own handler has run. We wait this long, so
/// that a sweep knows about the signal by the time it sees the failure.
const SIGTERM_LAG: Duration = Duration::from_millis(250);

/// The size limit for a line of stdout. A server's host gets a higher one.
const LINE_BYTES_MAX: u64 = 16 << 20;

/// The first outputs may take this many times as long as others, because a runtime starts, or compiles or loads code.
const START_TIMEOUT_FACTOR: u32 = 4;

/// How many outputs get the longer timeout: the ones for `hello`, `reset`, and the first `start` or batch.
const SLOW_OUTPUTS: u8 = 3;

/// How many lines of other text a process may print before it answers `hello`.
const BANNER_LINES_MAX: usize = 1_000;

/// A batch gets one timeout period for every this many inputs.
const INPUTS_PER_TIMEOUT: usize = 16;

/// How many lines of stderr an error message quotes.
const STDERR_LINES_MAX: usize = 20;

/// The environment variable that passes the seed of this start to a server's host.
const START_SEED: &str = "SEAWORTHY_START_SEED";

/// A running process, with its pipes and limits.
pub struct Child {
    pub pipes: Pipes,
    timeout: Duration,
    slow_outputs_left: u8,
    /// A field that every node's output has. It distinguishes such an output from the answer to `reset`.
    field_of_nodes: &'static str,
    /// The resource limits, if the process is a server's host.
    limits: Option<ServerLimits>,
    /// See [`ServerJson::launches`](super::design::ServerJson::launches).
    pub(super) launches: bool,
    /// If the process failed to answer because it exceeded one of our limits, the end of a sentence that says so.
    pub overrun: Option<String>,
}

impl Child {
    /// Starts a process with a shell command, and exchanges `hello` with it.
    pub fn start(
        command: &str,
        timeout: Duration,
        read_hello: ReadHello,
    ) -> Result<(Self, Hello), Violation> {
        let allowance = Allowance { line: LINE_BYTES_MAX, memory: None, launcher: None };
        let mut child = Self::spawn(command, Vec::new(), timeout, allowance)?;
        let hello = child.greet(read_hello).map_err(|violation| child.with_stderr(violation))?;
        Ok((child, hello))
    }

    /// Starts the process for one start of a server's host. It gets no `hello`, because the process group `launcher`
    /// has already answered that.
    pub(super) fn start_for_host(
        command: &str,
        launches: bool,
        seed: u32,
        timeout: Duration,
        launcher: u32,
    ) -> Result<Self, Violation> {
        let limits = ServerLimits::in_force();
        let mut variables = vec![(START_SEED, seed.to_string())];
        variables.extend(extent_store::path().map(|path| (STORE_VARIABLE, path)));
        let child = Self::spawn(command, variables, timeout, allowance_of_host(limits, Some(launcher)))?;
        Ok(Self { limits: Some(limits), launches, ..child })
    }

    /// Copies this host, which must not have received `start` yet. The copy gets the limits that are in force now.
    pub(super) fn launch(&mut self) -> Option<Self> {
        let limits = ServerLimits::in_force();
        self.limits = Some(limits);
        self.pipes.allowance = allowance_of_host(limits, self.pipes.allowance.launcher);
        self.copy().map(|(copy, _)| copy)
    }

    /// Makes a second process in the same state as this host, and returns it with the memory that it may take. Returns
    /// `None` if the host refuses or fails.
    pub(super) fn copy(&mut self) -> Option<(Self, u64)> {
        let new = NewPipes::create().ok()?;
        let [stdin, stdout, stderr] = new.paths();
        let mut input = json!({"type": "copy", "stdin": stdin, "stdout": stdout, "stderr": stderr, "cores": own_core::allowed()});
        // The copy of a launcher leads its own group. Any other copy joins a new group with a watchdog.
        let group = if self.launches { None } else { Some(Group::with_watchdog().ok()?) };
        match &group {
            Some(group) => input["group"] = group.id().into(),
            None => input["simulator_traps"] = host_traps::are_installed().into(),
        }
        let line = self.exchange_outside_steps(&input.to_string());
        let output = serde_json::from_str::<Value>(&line.ok()?).ok()?;
        if output["copied"] != true {
            return None;
        }
        let group = match group {
            Some(group) => group,
            None => Group::led_by(output["process"].as_u64()?.try_into().ok()?)?,
        };
        let copy = Self { pipes: new.connected_to(group, self.pipes.allowance), overrun: None, ..*self };
        Some((copy, output["memory"].as_u64().unwrap_or(0)))
    }

    fn spawn(
        command: &str,
        variables: Vec<(&str, String)>,
        timeout: Duration,
        allowance: Allowance,
    ) -> Result<Self, Violation> {
        let pipes = Pipes::spawn(command, variables, allowance).map_err(|error| {
            Violation::new(Property::ProcessProtocol, format!("cannot start the process: {error}"))
        })?;
        Ok(Self {
            pipes,
            timeout,
            slow_outputs_left: SLOW_OUTPUTS,
            field_of_nodes: "role",
            limits: None,
            launches: false,
            overrun: None,
        })
    }

    fn timeout(&self) -> Duration {
        self.timeout.max(debugger::least_timeout())
    }

    fn greet(&mut self, read_hello: ReadHello) -> Result<Hello, Violation> {
        let first = self.exchange(HELLO)?;
        let line = self.skip_banner(first.clone()).unwrap_or(first);
        let hello = read_hello(&line).map_err(|mistake| invalid(&mistake, HELLO, &line))?;
        if hello.promises.is_some() {
            self.field_of_nodes = "deadline";
        }
        self.reset()?;
        Ok(hello)
    }

    /// Skips to the first line that may be an output. Runtimes and libraries may print text before a program can
    /// redirect it.
    fn skip_banner(&mut self, mut line: String) -> Option<String> {
        let limit =
            TimeLimit { time: self.timeout().saturating_mul(START_TIMEOUT_FACTOR), allows_all_cores: true };
        let mut stopwatch = Stopwatch::new(limit);
        for _ in 0..=BANNER_LINES_MAX {
            if line.trim_start().starts_with('{') || line.contains("\"protocol\":") {
                return Some(line);
            }
            // Read one more line, without sending anything.
            line = self.pipes.exchange(&[], 1, &mut stopwatch).ok()?;
        }
        None
    }

    /// Makes the process forget its nodes. This also shows that it has printed one line per input so far.
    pub fn reset(&mut self) -> Result<(), Violation> {
        let line = self.exchange(RESET)?;
        if !self.confirms_reset(&line) {
            return Err(invalid(
                "`reset` needs the output {}; did an earlier input get more than one line?",
                RESET,
                &line,
            ));
        }
        self.pipes.take_stderr();
        Ok(())
    }

    pub(super) fn confirms_reset(&self, line: &str) -> bool {
        serde_json::from_str::<Map<String, Value>>(line).is_ok_and(|fields| {
            [self.field_of_nodes, "protocol", "error"].iter().all(|key| !fields.contains_key(*key))
        })
    }

    /// Sends one input, and returns its output.
    pub fn exchange(&mut self, input: &str) -> Result<String, Violation> {
        // The host is about to start again, so this output and its first ones get the longer timeout.
        if self.launches && input == RESET {
            self.slow_outputs_left = 1 + SLOW_OUTPUTS;
        }
        self.exchange_lines(&[input.as_bytes(), b"\n"].concat(), 1)
    }

    /// Like `exchange`, for an input that isn't a step. The output may take as long as a start.
    pub fn exchange_outside_steps(&mut self, input: &str) -> Result<String, Violation> {
        let slow_outputs_left = std::mem::replace(&mut self.slow_outputs_left, 1);
        let line = self.exchange(input);
        self.slow_outputs_left = slow_outputs_left;
        line
    }

    /// Like `exchange`, but stops at a breakpoint so that the user can debug the step.
    pub(super) fn debug(&mut self, step: NextStep, input: &str, hello: &Hello) -> Result<String, Violation> {
        host_traps::turn_off();
        if !hello.has_debugger {
            debugger::wait_for_user(step, self.pipes.group());
            return self.exchange(input);
        }
        let (input, _folder) = debugger::with_break(input).map_err(|error| {
            Violation::new(
                Property::ProcessProtocol,
                format!("cannot make a socket for the debugger: {error}"),
            )
        })?;
        eprintln!("{step}");
        self.pipes.shows_stderr = true;
        let line = self.exchange(&input);
        self.pipes.shows_stderr = false;
        line
    }

    /// Sends `count` inputs, each ending in a line break, and returns their outputs.
    pub(super) fn exchange_lines(&mut self, inputs: &[u8], count: usize) -> Result<String, Violation> {
        let is_starting = 0 < self.slow_outputs_left;
        let factor = if is_starting { START_TIMEOUT_FACTOR } else { 1 };
        let timeout = self.timeout().saturating_mul(factor * count.div_ceil(INPUTS_PER_TIMEOUT) as u32);
        self.slow_outputs_left = self.slow_outputs_left.saturating_sub(1);
        let limit = TimeLimit { time: timeout, allows_all_cores: is_starting };
        let outputs = self.pipes.exchange(inputs, count, &mut Stopwatch::new(limit));
        outputs.map_err(|cause| self.missing_output(&cause, timeout, inputs))
    }

    /// Builds the violation for `inputs` that got no output.
    fn missing_output(&mut self, cause: &NoLine, timeout: Duration, inputs: &[u8]) -> Violation {
        self.overrun = self.describe_overrun(cause, timeout);
        let (property, status) = match cause {
            NoLine::Closed(status) => (Property::NoPanic, *status),
            _ => (Property::ProcessProtocol, None),
        };
        if status.is_some_and(is_from_sigterm) {
            #[allow(clippy::disallowed_methods, reason = "no run sees this time")]
            std::thread::sleep(SIGTERM_LAG);
        }
        let stderr = if status.is_some() {
            Some(String::from_utf8_lossy(self.pipes.stderr()).into_owned())
        } else {
            None
        };
        let printed = stderr.as_deref().and_then(last_panic);
        let (panic, place, signature) =
            printed.map(|(text, place, signature)| (Some(text), place, signature)).unwrap_or_default();
        let what = match cause {
            NoLine::Closed(Some(status)) => match &panic {
                Some(panic) => format!("ended ({status}): {panic}"),
                None => format!("ended ({status})"),
            },
            NoLine::Closed(None) => "closed its stdout".into(),
            NoLine::TimedOut(_) => format!(
                "did not print a complete line within {timeout:?}: it hangs, or does not flush stdout. If it is only slow, raise --system-timeout"
            ),
            NoLine::TooLong => format!("printed a line of more than {} MiB", self.pipes.allowance.line >> 20),
            NoLine::OutOfMemory => "exceeded its limit of memory".into(),
            NoLine::Io(error) => format!("cannot be read: {error}"),
        };
        let inputs =
            String::from_iter(String::from_utf8_lossy(inputs).lines().map(|line| quote_line("input", line)));
        let detail =
            format!("the process {what}{inputs}").about(&[&panic.as_deref().map(Quoted), &Quoted(&inputs)]);
        let mut violation = Violation::new(property, detail).at_place(place).with_signature(signature);
        violation.evidence.quotes_input = !inputs.is_empty();
        violation.evidence.exit_code = status.and_then(|status| status.code()).map(i64::from);
        match &stderr {
            Some(stderr) => violation.with_dual_templates(templates_of_end(stderr)),
            None => violation,
        }
    }

    /// Says which of our limits the process exceeded, if that is the `cause`.
    fn describe_overrun(&mut self, cause: &NoLine, timeout: Duration) -> Option<String> {
        let text = match (cause, self.limits) {
            (NoLine::TimedOut(Timeout::Cpu), _) => format!(
                "is too slow: raise --system-timeout, unless it loops endlessly. One step took more than {timeout:?} of CPU time"
            ),
            (NoLine::TimedOut(Timeout::Idle), _) => format!(
                "is too slow: raise --system-timeout, unless it waits endlessly. One step did nothing for {timeout:?} of real time"
            ),
            (NoLine::OutOfMemory, Some(limits)) => format!("needs {}", limits.memory.exceeded("of memory")),
            (NoLine::TooLong, Some(limits)) => {
                format!("needs {}", limits.data.exceeded("of output in one step"))
            }
            _ => return None,
        };
        let is_host = self.limits.is_some();
        if is_host && let Some(place) = self.pipes.ask_for_place() {
            return Some(text + &format!(", at {}", printable(&place, QUOTED_MAX)));
        }
        Some(text)
    }

    /// Appends the end of stderr to a violation that happened outside a run, where no trace can show it.
    pub fn with_stderr(&mut self, mut violation: Violation) -> Violation {
        let lines = self.pipes.take_stderr();
        let last = &lines[lines.len().saturating_sub(STDERR_LINES_MAX)..];
        violation.detail.extend(last.iter().map(|line| quote("stderr", line)));
        violation
    }
}

fn allowance_of_host(limits: ServerLimits, launcher: Option<u32>) -> Allowance {
    // Base64 and JSON make the data up to half as long again.
    let line = LINE_BYTES_MAX + (limits.data.bytes + limits.log.bytes) / 2 * 3;
    Allowance { line, memory: Some(limits.memory.bytes), launcher }
}

/// A shell reports the signal that killed its command as 128 plus the signal's number.
fn is_from_sigterm(status: ExitStatus) -> bool {
    const SIGTERM: i32 = 15;
    #[cfg(unix)]
    if std::os::unix::process::ExitStatusExt::signal(&status) == Some(SIGTERM) {
        return true;
    }
    status.code() == Some(128 + SIGTERM)
}
