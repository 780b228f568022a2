//! Runs the commands of a system file on a host: those of a node, of a client, or of the operator.
//!
//! The kernel's hooks only note what has happened, or tell the simulator. [`advance`] acts on it, so no hook runs within another.

mod launch;
mod shell;
mod node;
mod watches;
mod assertions;
mod forbidden_lines;
mod answer;
mod operations;
mod subscription;
mod line_client;
mod operator;

pub(crate) use assertions::on_statement;
pub(crate) use forbidden_lines::{on_file_write, on_print};
pub(crate) use operator::MemberChange;

use crate::clock::SECOND;
use crate::io;
use crate::kernel::Kernel;
use crate::machine::{Machine, OPERATOR};
use crate::output::Ending;
use crate::process::{Exit, Pid};
use crate::protocol::{Request, Start};
use forbidden_lines::ForbiddenLines;
use launch::Launch;
use line_client::LineClient;
use node::Node;
use operations::Operations;
use operator::Operator;
use seaworthy_protocol::commands::Commands;
use serde_json::Value;
use shell::Shell;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;

pub(crate) struct Driver {
    launch: Launch,
    /// `None` before the start, and while it acts.
    user: Option<User>,
    /// The commands that have ended, until their owners ask.
    exits: BTreeMap<Pid, Exit>,
    /// The names of assertions, with the results that the simulator knows.
    stated: BTreeSet<(String, bool)>,
    forbidden_lines: ForbiddenLines,
}

/// The user of a host.
enum User {
    Node(Box<Node>),
    Operations(Box<Operations>),
    LineClient(Box<LineClient>),
    Operator(Box<Operator>),
}

impl Driver {
    pub(crate) fn from_arguments(arguments: Vec<OsString>) -> Result<Self, String> {
        Ok(Self {
            launch: Launch::of(arguments)?,
            user: None,
            exits: BTreeMap::new(),
            stated: BTreeSet::new(),
            forbidden_lines: ForbiddenLines::default(),
        })
    }

    pub(crate) fn hello(&self) -> Value {
        self.launch.hello.clone()
    }

    pub(crate) fn allows_stalls(&self) -> bool {
        self.launch.commands.allows_stalls()
    }

    pub(crate) fn configure(&self, machine: &mut Machine) {
        let Commands { processors, root, .. } = &self.launch.commands;
        machine.processors = processors.unwrap_or(machine.processors);
        machine.root = root.clone().unwrap_or_else(|| "/".into());
    }
}

pub(crate) fn start(kernel: &mut Kernel, start: &Start) {
    let commands = std::mem::take(&mut kernel.driver.launch.commands);
    kernel.output.record("inputs", &commands.path);
    if io::show_folder(kernel, &commands.folder).is_err() {
        let text = format!(
            "the folder {} of the system file; /data is the disk of a host",
            commands.folder.display()
        );
        return kernel.output.end(Ending::Unsupported(text));
    }
    let shell = Shell::new(kernel, start, &commands);
    let setting = |name: &str| start.settings[name].as_u64().unwrap_or(0) * 1_000;
    let of_client = commands.client_timeout.map(|microseconds| microseconds * 1_000);
    let timeout = of_client.unwrap_or(SECOND.max(2 * setting("election_timeout_max")));
    let user = match (start.node, &commands.client) {
        (..OPERATOR, _) => {
            kernel.driver.forbidden_lines = ForbiddenLines::new(&commands);
            let watches = watches::Watches::new(&commands, setting("election_timeout_min"), timeout);
            User::Node(Box::new(Node::start(kernel, start, commands, shell, watches)))
        }
        (OPERATOR, _) => User::Operator(Box::new(Operator::new(commands, shell, timeout))),
        (_, Some(_)) => User::LineClient(Box::new(LineClient::new(commands, shell, timeout))),
        (_, None) => User::Operations(Box::new(Operations::new(commands, shell, timeout))),
    };
    kernel.driver.user = Some(user);
}

pub(crate) fn on_request(kernel: &mut Kernel, request: Request) {
    act(kernel, |user, kernel| match user {
        User::Operations(operations) => operations.perform(kernel, request),
        User::LineClient(client) => client.enqueue(kernel, request),
        User::Node(_) | User::Operator(_) => unreachable!("only a client gets requests"),
    });
}

pub(crate) fn on_operate(kernel: &mut Kernel, command: String, to: u64) {
    act(kernel, |user, kernel| {
        let User::Operator(operator) = user else { unreachable!("only the operator gets commands") };
        operator.operate(kernel, &command, to);
    });
}

pub(crate) fn on_change_members(kernel: &mut Kernel, change: MemberChange) {
    act(kernel, |user, kernel| {
        let User::Operator(operator) = user else { unreachable!("only the operator changes the members") };
        operator.change_members(kernel, change);
    });
}

pub(crate) fn on_after_faults(kernel: &mut Kernel, to: u64) {
    act(kernel, |user, kernel| {
        let User::Operator(operator) = user else { unreachable!("only the operator has `after_faults`") };
        operator.after_faults(kernel, to);
    });
}

pub(crate) fn on_terminate(kernel: &mut Kernel) {
    act(kernel, |user, kernel| {
        let User::Node(node) = user else { unreachable!("only a node is stopped") };
        node.terminate(kernel);
    });
}

pub(crate) fn on_exit(kernel: &mut Kernel, pid: Pid, exit: Exit) {
    kernel.driver.exits.insert(pid, exit);
}

/// Returns the time at which it must be called again.
pub(crate) fn advance(kernel: &mut Kernel) -> Option<u64> {
    forbidden_lines::check_open_lines(kernel);
    let deadline = act(kernel, |user, kernel| match user {
        User::Node(node) => node.advance(kernel),
        User::Operations(operations) => operations.advance(kernel),
        User::LineClient(client) => client.advance(kernel),
        User::Operator(operator) => operator.advance(kernel),
    });
    for path in io::take_inputs(kernel) {
        kernel.output.record("inputs", &path.to_string_lossy());
    }
    deadline.flatten()
}

/// `None` if the host has ended.
fn act<T>(kernel: &mut Kernel, action: impl FnOnce(&mut User, &mut Kernel) -> T) -> Option<T> {
    let mut user = kernel.driver.user.take_if(|_| !kernel.output.has_ended())?;
    let result = action(&mut user, kernel);
    kernel.driver.user = Some(user);
    Some(result)
}
