//! A client that runs one command for each operation.

use super::answer::Attempt;
use super::shell::{self, Job, Shell, printed};
use crate::io::{DriverPipe, Stdio};
use crate::kernel::Kernel;
use crate::process::Exit;
use crate::protocol::Request;
use crate::system_file::Commands;
use serde_json::{Value, json};

/// Lets a shell pass on an unquoted `$VALUE` as one word, with its spaces and wildcards.
const AS_ONE_WORD: &str = "set -f; IFS=; ";

pub(super) struct Operations {
    commands: Commands,
    shell: Shell,
    timeout: u64,
    running: Vec<Operation>,
}

struct Operation {
    attempt: Attempt,
    job: Job,
    stdout: DriverPipe,
}

impl Operations {
    pub(super) fn new(commands: Commands, shell: Shell, timeout: u64) -> Self {
        Self { commands, shell, timeout, running: Vec::new() }
    }

    pub(super) fn perform(&mut self, kernel: &mut Kernel, request: Request) {
        let attempt = Attempt::new(kernel, request, self.timeout);
        let Some(script) = self.commands.operations.get(attempt.kind()) else {
            return attempt.blame(kernel, "`operations` has no command for it");
        };
        let text = |value: Value| match value {
            Value::String(text) => text,
            Value::Null => String::new(),
            other => other.to_string(),
        };
        let fields = attempt.fields().filter(|(name, _)| *name != "type");
        let mut variables =
            shell::Variables::from_iter(fields.map(|(name, value)| (name.to_uppercase(), text(value))));
        if variables.iter().any(|(name, value)| name.contains(['=', '\0']) || value.contains('\0')) {
            return attempt.blame(kernel, "a variable cannot hold one of its fields; use a `client`");
        }
        // Otherwise the shell stays as it is, so that a command can loop over `$IPS`.
        let is_plain =
            variables.values().all(|value| !value.contains([' ', '\t', '\n', '*', '?', '[', '\\']));
        let script = format!("{}{script}", if is_plain { "" } else { AS_ONE_WORD });
        let Request { to, client, sequence, .. } = attempt.request;
        variables.extend(shell::of_node(to));
        variables.extend(
            [("CLIENT", client), ("SEQUENCE", sequence)]
                .map(|(name, number)| (name.into(), number.to_string())),
        );
        let stdout = DriverPipe::new(kernel);
        let job = self.shell.run(
            kernel,
            &script,
            variables,
            [Stdio::Null, Stdio::Pipe(stdout.clone()), Stdio::Log],
        );
        self.running.push(Operation { attempt, job, stdout });
    }

    pub(super) fn advance(&mut self, kernel: &mut Kernel) -> Option<u64> {
        self.running.retain_mut(|Operation { attempt, job, stdout }| {
            let exit = job.exit(kernel);
            if exit.is_none() && kernel.clock.now() < attempt.deadline {
                return true;
            }
            let text = printed(kernel, stdout);
            if let Some(Exit::Code(0)) = exit {
                attempt.answer(kernel, self.commands.guarantee, json!({"answer": text}));
            } else {
                text.lines().for_each(|line| kernel.output.print(format!("{line}\n").as_bytes()));
                attempt.fail(kernel, &self.shell, job);
            }
            job.signal(kernel, libc::SIGKILL);
            false
        });
        self.running.iter().map(|operation| operation.attempt.deadline).min()
    }
}
