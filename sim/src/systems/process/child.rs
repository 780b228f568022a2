//! One process that has answered `hello`. Turns a missing output into a violation.

use super::debugger;
use super::hello::Hello;
use super::input::{HELLO, RESET};
use super::last_panic::last_panic;
use super::line::{invalid, quote, quote_line};
use super::pipes::{LINE_BYTES_MAX, NoLine, Pipes};
use crate::base::property::{Property, Violation};
use crate::engine::breakpoint::NextStep;
use serde_json::{Map, Value};
use std::time::Duration;

/// The first outputs may take this many times as long as others, because a runtime starts, or compiles or loads code.
const START_TIMEOUT_FACTOR: u32 = 4;

/// Their number: those for `hello`, for `reset`, and for the first `start` or the first batch.
const SLOW_OUTPUTS: u8 = 3;

/// The most lines of text before the output for `hello`.
const BANNER_LINES_MAX: usize = 1_000;

/// A batch may take as long as a single output for each so many inputs.
const INPUTS_PER_TIMEOUT: usize = 16;

/// The most lines of stderr in an error message.
const STDERR_LINES_MAX: usize = 20;

/// The variable that tells the process of a server's host the seed of its start.
const START_SEED: &str = "SEAWORTHY_START_SEED";

pub(super) struct Child {
    pub(super) pipes: Pipes,
    timeout: Duration,
    slow_outputs_left: u8,
    /// The field that every output of a node has, and by which it differs from that for `reset`.
    field_of_nodes: &'static str,
}

impl Child {
    pub(super) fn start(command: &str, timeout: Duration) -> Result<(Self, Hello), Violation> {
        let mut child = Self::spawn(command, None, timeout)?;
        let hello = child.greet().map_err(|violation| child.with_stderr(violation))?;
        Ok((child, hello))
    }

    /// The process for one start of a server's host. It gets no `hello`.
    pub(super) fn start_for_host(command: &str, seed: u32, timeout: Duration) -> Result<Self, Violation> {
        Self::spawn(command, Some((START_SEED, seed.to_string())), timeout)
    }

    fn spawn(command: &str, variable: Option<(&str, String)>, timeout: Duration) -> Result<Self, Violation> {
        let pipes = Pipes::spawn(command, variable).map_err(|error| {
            Violation::new(Property::ProcessProtocol, format!("cannot start the process: {error}"))
        })?;
        let timeout = if debugger::is_enabled() { Duration::MAX } else { timeout };
        Ok(Self { pipes, timeout, slow_outputs_left: SLOW_OUTPUTS, field_of_nodes: "role" })
    }

    fn greet(&mut self) -> Result<Hello, Violation> {
        let first = self.exchange(HELLO)?;
        let line = self.skip_banner(first.clone()).unwrap_or(first);
        let hello = Hello::parse(&line).map_err(|mistake| invalid(&mistake, HELLO, &line))?;
        if hello.promises.is_some() {
            self.field_of_nodes = "deadline";
        }
        self.reset()?;
        Ok(hello)
    }

    /// The first line that may be an output. Runtimes and libraries print text before a program can redirect it.
    #[allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "no run has begun")]
    fn skip_banner(&mut self, mut line: String) -> Option<String> {
        let (started, timeout) =
            (std::time::Instant::now(), self.timeout.saturating_mul(START_TIMEOUT_FACTOR));
        for _ in 0..=BANNER_LINES_MAX {
            if line.trim_start().starts_with('{') || line.contains("\"protocol\":") {
                return Some(line);
            }
            line = self.pipes.exchange(&[], 1, timeout.saturating_sub(started.elapsed())).ok()?;
        }
        None
    }

    /// Makes the process forget its nodes. This also shows that it has printed one line per input so far.
    pub(super) fn reset(&mut self) -> Result<(), Violation> {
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

    /// The output for an input.
    pub(super) fn exchange(&mut self, input: &str) -> Result<String, Violation> {
        self.exchange_lines(&[input.as_bytes(), b"\n"].concat(), 1)
    }

    /// The same at a breakpoint.
    pub(super) fn debug(&mut self, step: NextStep, input: &str, hello: &Hello) -> Result<String, Violation> {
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

    /// The outputs for `count` inputs, of which each ends with a line break.
    pub(super) fn exchange_lines(&mut self, inputs: &[u8], count: usize) -> Result<String, Violation> {
        let factor = if 0 < self.slow_outputs_left { START_TIMEOUT_FACTOR } else { 1 };
        let timeout = self.timeout.saturating_mul(factor * count.div_ceil(INPUTS_PER_TIMEOUT) as u32);
        self.slow_outputs_left = self.slow_outputs_left.saturating_sub(1);
        self.pipes.exchange(inputs, count, timeout).map_err(|cause| {
            let property = if let NoLine::Closed(_) = cause { Property::NoPanic } else { Property::ProcessProtocol };
            let what = match cause {
                NoLine::Closed(Some(status)) => match last_panic(&String::from_utf8_lossy(self.pipes.stderr())) {
                    Some(panic) => format!("ended ({status}): {panic}"),
                    None => format!("ended ({status})"),
                },
                NoLine::Closed(None) => "closed its stdout".into(),
                NoLine::TimedOut => format!(
                    "printed no whole line within {timeout:?}: it hangs, or does not flush stdout. If it is only slow, raise --system-timeout"
                ),
                NoLine::TooLong => format!("printed a line of more than {} MiB", LINE_BYTES_MAX >> 20),
                NoLine::Io(error) => format!("cannot be read: {error}"),
            };
            let inputs = String::from_iter(String::from_utf8_lossy(inputs).lines().map(|line| quote_line("input", line)));
            Violation::new(property, format!("the process {what}{inputs}"))
        })
    }

    /// Adds the end of stderr to a violation outside of a run, where there is no trace for it.
    pub(super) fn with_stderr(&mut self, mut violation: Violation) -> Violation {
        let lines = self.pipes.take_stderr();
        let last = &lines[lines.len().saturating_sub(STDERR_LINES_MAX)..];
        violation.detail.extend(last.iter().map(|line| quote("stderr", line)));
        violation
    }
}
