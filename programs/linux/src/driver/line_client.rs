//! Runs a client that is one long-lived program, which answers each line of JSON with another line.
//!
//! The program receives one operation at a time. If it exits or times out, the next operation restarts it, so it can be
//! a plain loop without threads or timeouts.

use super::answer::Attempt;
use super::assertions::Assertion;
use super::shell::{Job, Shell, Variables};
use crate::io::{DriverPipe, Stdio};
use crate::kernel::Kernel;
use crate::simulator::output::Ending;
use crate::simulator::protocol::Request;
use seaworthy_history::workloads::OperationType;
use seaworthy_shared_types::{NAME_RULE, is_name};
use seaworthy_wire::commands::Commands;
use seaworthy_wire::requests::as_text;
use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub(super) struct LineClient {
    commands: Commands,
    shell: Shell,
    timeout: u64,
    program: Option<Program>,
    current: Option<Attempt>,
    /// The simulator has given up on each earlier request, so only the newest one waits.
    waiting: Option<Request>,
    /// The unconfirmed messages, each with whether the program that took it is still running.
    receipts: BTreeMap<String, bool>,
}

struct Program {
    job: Job,
    stdin: DriverPipe,
    stdout: DriverPipe,
    /// Output that doesn't form a complete line yet.
    unread: Vec<u8>,
    /// Whether the program has received a `subscribe`. The subscription ends with the program.
    has_subscribed: bool,
    /// Whether the program has received a `take`. What it knows about taken messages ends with the program.
    has_taken: bool,
}

/// A line that the program prints.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Line {
    #[serde(default, deserialize_with = "present")]
    answer: Option<Value>,
    #[serde(default)]
    refused: bool,
    #[serde(default)]
    unknown: bool,
    versions: Option<Value>,
    #[serde(default)]
    facts: Vec<Value>,
    #[serde(default)]
    marks: Vec<String>,
    #[serde(default)]
    assertions: Vec<Assertion>,
}

impl LineClient {
    pub(super) fn new(commands: Commands, shell: Shell, timeout: u64) -> Self {
        Self {
            commands,
            shell,
            timeout,
            program: None,
            current: None,
            waiting: None,
            receipts: BTreeMap::new(),
        }
    }

    pub(super) fn enqueue(&mut self, kernel: &mut Kernel, request: Request) {
        if let Some(older) = self.waiting.replace(request) {
            Attempt::new(kernel, older, &self.commands, 0).refuse(kernel);
        }
    }

    /// Handles the program's output and exit, and begins the waiting operation. Returns the next deadline.
    pub(super) fn advance(&mut self, kernel: &mut Kernel) -> Option<u64> {
        if let Some(mut program) = self.program.take() {
            program.unread.extend(program.stdout.take(kernel));
            while let Some(length) = memchr::memchr(b'\n', &program.unread) {
                let line = Vec::from_iter(program.unread.drain(..=length));
                self.handle_line(kernel, &line);
            }
            let exit = program.job.exit(kernel);
            let is_overdue =
                self.current.as_ref().is_some_and(|attempt| attempt.deadline <= kernel.clock.now());
            if exit.is_none() && !is_overdue {
                self.program = Some(program);
            } else {
                if let Some(attempt) = self.current.take() {
                    let is_alone = true;
                    attempt.fail(kernel, &self.shell, &mut program.job, is_alone);
                }
                program.job.signal(kernel, libc::SIGKILL);
                for is_taker_running in self.receipts.values_mut() {
                    *is_taker_running = false;
                }
            }
        }
        if self.current.is_none()
            && let Some(request) = self.waiting.take()
        {
            self.begin(kernel, request);
        }
        self.current.as_ref().map(|attempt| attempt.deadline)
    }

    fn begin(&mut self, kernel: &mut Kernel, request: Request) {
        let attempt = Attempt::new(kernel, request, &self.commands, self.timeout);
        let has_subscribed = self.program.as_ref().is_some_and(|program| program.has_subscribed);
        let has_taken = self.program.as_ref().is_some_and(|program| program.has_taken);
        match attempt.operation() {
            Some(OperationType::Receive) if !has_subscribed => return attempt.answer_ended(kernel),
            Some(OperationType::Confirm) => {
                let receipt = self.receipts.remove(&as_text(attempt.request.command["value"].clone()));
                let program_may_know_message = receipt.unwrap_or(has_taken);
                if !program_may_know_message {
                    return attempt.refuse(kernel);
                }
            }
            _ => {}
        }
        let Request { to, client, sequence, .. } = attempt.request;
        let program = self.program.get_or_insert_with(|| {
            let stdin = DriverPipe::new(kernel);
            let stdout = DriverPipe::new(kernel);
            let stdio = [Stdio::Pipe(stdin.clone()), Stdio::Pipe(stdout.clone()), Stdio::Log];
            let script = self.commands.client.as_ref().expect("the file has a client");
            let variables = Variables::from([("CLIENT".into(), client.to_string())]);
            let job = self.shell.run(kernel, script, variables, stdio);
            Program { job, stdin, stdout, unread: Vec::new(), has_subscribed: false, has_taken: false }
        });
        program.has_subscribed |= attempt.operation() == Some(OperationType::Subscribe);
        program.has_taken |= attempt.operation() == Some(OperationType::Take);
        let mut line = json!({"id": to, "ip": self.shell.address(to), "sequence": sequence});
        for (name, value) in attempt.fields() {
            line[name] = value;
        }
        program.stdin.write(kernel, format!("{line}\n").as_bytes());
        self.current = Some(attempt);
    }

    fn handle_line(&mut self, kernel: &mut Kernel, text: &[u8]) {
        // Treat anything but a JSON object as a log line, because many libraries log to stdout.
        if !text.trim_ascii_start().starts_with(b"{") {
            return kernel.output.print(text);
        }
        let result = serde_json::from_slice(text).map_err(|error| error.to_string());
        if let Err(mistake) = result.and_then(|line| self.handle_outcome(kernel, line)) {
            let text = String::from_utf8_lossy(text.trim_ascii());
            kernel.output.end(Ending::Error(format!(
                "the `client` has printed {text}, which is not valid: {mistake}"
            )));
        }
    }

    fn handle_outcome(&mut self, kernel: &mut Kernel, line: Line) -> Result<(), String> {
        let outcomes = [line.answer.is_some(), line.refused, line.unknown];
        if outcomes.iter().filter(|is_set| **is_set).count() != 1 {
            return Err(r#"a line has one of "answer", "refused":true and "unknown":true"#.into());
        }
        if !line.assertions.iter().all(|assertion| is_name(&assertion.name)) {
            return Err(NAME_RULE.into());
        }
        let attempt = self.current.take().ok_or("each operation has had its line already")?;
        line.facts.iter().for_each(|fact| kernel.output.push("facts", fact));
        line.marks.iter().for_each(|mark| kernel.output.push("marks", mark));
        line.assertions.iter().for_each(|assertion| assertion.state(kernel));
        if let (Some(OperationType::Take), Some(message)) = (attempt.operation(), &line.answer) {
            self.receipts.insert(as_text(message.clone()), true);
        }
        match line.answer {
            Some(answer) => attempt.answer(kernel, answer, line.versions),
            None => attempt.end_without_answer(kernel, line.refused),
        }
        Ok(())
    }
}

/// Deserializes a field so that `"answer":null` differs from a missing answer.
fn present<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Value>, D::Error> {
    Value::deserialize(deserializer).map(Some)
}
