//! Runs a client that performs each operation by running a shell command or by sending a built-in request.

use super::answer::Attempt;
use super::requests::{Action, Exchange, Links};
use super::shell::{Job, Shell, Variables};
use super::subscription::Subscription;
use crate::io::{DriverPipe, Stdio};
use crate::kernel::Kernel;
use crate::process::Exit;
use crate::simulator::protocol::Request;
use seaworthy_history::workloads::OperationType;
use seaworthy_history::workloads::json::Access;
use seaworthy_wire::commands::Commands;
use seaworthy_wire::requests::as_text;
use std::collections::BTreeMap;

/// A script prefix that makes the shell treat an unquoted `$VALUE` as one word, including its spaces and wildcards.
const AS_ONE_WORD: &str = "set -f; IFS=; ";

/// Linux refuses to start a program with a longer `NAME=VALUE` in its environment.
const VARIABLE_MAX: usize = (128 << 10) - 1;

/// How much of a command's output an error message quotes.
const QUOTED_BYTES_MAX: usize = 200;

pub(super) struct Operations {
    commands: Commands,
    shell: Shell,
    timeout: u64,
    actions: BTreeMap<String, Action>,
    running: Vec<Operation>,
    exchanges: Vec<(Attempt, Exchange)>,
    links: Links,
    subscription: Option<Subscription>,
}

struct Operation {
    attempt: Attempt,
    job: Job,
    stdout: DriverPipe,
}

impl Operations {
    pub(super) fn new(commands: Commands, shell: Shell, timeout: u64) -> Self {
        let actions = Action::by_name(&commands.operations, &commands.connection);
        let links = Links::new(&commands.connection);
        Self {
            commands,
            shell,
            timeout,
            actions,
            running: Vec::new(),
            exchanges: Vec::new(),
            links,
            subscription: None,
        }
    }

    pub(super) fn perform(&mut self, kernel: &mut Kernel, request: Request) {
        let attempt = Attempt::new(kernel, request, &self.commands, self.timeout);
        if let Some(OperationType::Receive) = attempt.operation() {
            return match &mut self.subscription {
                Some(subscription) => subscription.receive(kernel, attempt),
                None => attempt.answer_ended(kernel),
            };
        }
        let command = match self.actions.get(attempt.kind()) {
            Some(Action::Request(script)) => {
                let exchange = Exchange::new(kernel, script, attempt.question(&script.request));
                return self.exchanges.push((attempt, exchange));
            }
            Some(Action::Command(line)) => self.command(line.script().expect("a task has no list"), &attempt),
            None => Err("`operations` has no command for it"),
        };
        let (script, variables) = match command {
            Ok(command) => command,
            Err(mistake) => return attempt.blame(kernel, mistake),
        };
        let subscribes = attempt.operation() == Some(OperationType::Subscribe);
        let stdout = if subscribes { DriverPipe::small(kernel) } else { DriverPipe::new(kernel) };
        let stdio = [Stdio::Null, Stdio::Pipe(stdout.clone()), Stdio::Log];
        let job = self.shell.run(kernel, &script, variables, stdio);
        if !subscribes {
            self.running.push(Operation { attempt, job, stdout });
        } else if let Some(mut earlier) = self.subscription.replace(Subscription::new(job, stdout, attempt)) {
            earlier.end(kernel);
        }
    }

    /// The script of an operation, and its variables.
    fn command(&self, script: &str, attempt: &Attempt) -> Result<(String, Variables), &'static str> {
        let fields = attempt.fields().filter(|(name, _)| *name != "type");
        let mut variables = match attempt.accesses() {
            Some(accesses) => Variables::from([("ACCESSES".into(), lines(accesses))]),
            None => fields.map(|(name, value)| (name.to_uppercase(), as_text(value))).collect(),
        };
        let is_invalid_variable = |(name, value): (&String, &String)| {
            name.contains(['=', '\0']) || value.contains('\0') || VARIABLE_MAX <= name.len() + value.len()
        };
        if variables.iter().any(is_invalid_variable) {
            return Err("a variable cannot hold one of its fields; use a `client`");
        }
        // Word splitting is disabled only if a value needs it, so that a command can normally loop over `$IPS`, and can
        // always split an access into words.
        let may_split_words = attempt.accesses().is_some()
            || variables.values().all(|value| !value.contains([' ', '\t', '\n', '*', '?', '[', '\\']));
        let Request { to, client, sequence, .. } = attempt.request;
        variables.extend(self.shell.of_node(to));
        variables.extend(
            [("CLIENT", client), ("SEQUENCE", sequence)]
                .map(|(name, number)| (name.into(), number.to_string())),
        );
        let prefix = if may_split_words { "" } else { AS_ONE_WORD };
        Ok((format!("{prefix}{script}"), variables))
    }

    /// Replies for the operations that have finished or timed out. Returns the next deadline.
    pub(super) fn advance(&mut self, kernel: &mut Kernel) -> Option<u64> {
        self.links.close_stale(kernel);
        self.advance_requests(kernel);
        self.advance_commands(kernel);
        let subscription_deadline =
            self.subscription.as_mut().and_then(|subscription| subscription.advance(kernel, &self.shell));
        let request_deadlines = self.exchanges.iter().map(|(attempt, _)| attempt.deadline);
        let command_deadlines = self.running.iter().map(|operation| operation.attempt.deadline);
        command_deadlines.chain(request_deadlines).chain(subscription_deadline).min()
    }

    fn advance_requests(&mut self, kernel: &mut Kernel) {
        self.exchanges.retain_mut(|(attempt, exchange)| {
            let is_overdue = attempt.deadline <= kernel.clock.now();
            let outcome = exchange.advance(kernel, &mut self.links, &self.shell, is_overdue);
            let Some(outcome) = outcome else { return true };
            attempt.conclude(kernel, outcome);
            false
        });
    }

    fn advance_commands(&mut self, kernel: &mut Kernel) {
        // An operation may have handed its request to a process of the subscription, such as a shared connection.
        let is_alone =
            self.subscription.as_ref().is_none_or(|subscription| !subscription.has_processes(kernel));
        self.running.retain_mut(|Operation { attempt, job, stdout }| {
            let exit = job.exit(kernel);
            if exit.is_none() && kernel.clock.now() < attempt.deadline {
                return true;
            }
            let printed = String::from_utf8_lossy(&stdout.take(kernel)).into_owned();
            let text = printed.trim_end_matches(['\r', '\n']);
            match exit {
                Some(Exit::Code(0)) if let Some(accesses) = attempt.accesses() => {
                    answer_reads(kernel, attempt, accesses, &printed)
                }
                Some(Exit::Code(0)) => attempt.answer(kernel, text.into(), None),
                _ => {
                    text.lines().for_each(|line| kernel.output.print(format!("{line}\n").as_bytes()));
                    attempt.fail(kernel, &self.shell, job, is_alone);
                }
            }
            job.signal(kernel, libc::SIGKILL);
            false
        });
    }
}

/// Each access of a transaction as a line: `append list1 7` or `read list2`.
#[deny(clippy::wildcard_enum_match_arm)]
fn lines(accesses: &[Access]) -> String {
    let line = |access: &Access| match access {
        Access::Read { key } => format!("read {key}"),
        Access::Append { key, value } => format!("append {key} {value}"),
        _ => unreachable!("the lint demands an arm for each variant"),
    };
    Vec::from_iter(accesses.iter().map(line)).join("\n")
}

/// Answers a transaction from its output, which must contain one line per read.
fn answer_reads(kernel: &mut Kernel, attempt: &Attempt, accesses: &[Access], printed: &str) {
    let reads = accesses.iter().filter(|access| matches!(access, Access::Read { .. })).count();
    let lines = Vec::from_iter(printed.lines());
    if lines.len() == reads {
        return attempt.answer(kernel, lines.into(), None);
    }
    let start = &printed[..printed.floor_char_boundary(QUOTED_BYTES_MAX)];
    let mistake = format!(
        "it must print {reads} lines, one for each read, also of an empty list, and has printed {start:?}"
    );
    attempt.blame(kernel, &mistake);
}
