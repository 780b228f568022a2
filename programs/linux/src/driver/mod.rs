//! Runs a system file's commands on the host of a node, a client or the operator.
//!
//! This is the layer above the kernel, which calls it only through [`Hooks`].

mod launch;
mod shell;
mod requests;
mod node;
mod post_start;
mod watches;
mod test_commands;
mod test_folder;
mod assertions;
mod forbidden_lines;
mod new_lines;
mod excerpts;
mod sdk_messages;
mod certificates;
mod answer;
mod operations;
mod subscription;
mod line_client;
mod operator;
mod user_command;

pub(crate) use launch::Launch;

use crate::hooks::Hooks;
use crate::kernel::Kernel;
use crate::machine::OPERATOR;
use crate::simulator::protocol::{Request, Start};
use crate::time::clock::SECOND;
use excerpts::Excerpts;
use forbidden_lines::ForbiddenLines;
use line_client::LineClient;
use new_lines::NewLines;
use node::Node;
use operations::Operations;
use operator::{MemberChange, Operator};
use seaworthy_wire::commands::Commands;
use seaworthy_wire::host::HostEvent;
use seaworthy_wire::inspection::Observed;
use shell::Shell;
use std::cell::{Cell, RefCell};
use user_command::UserCommand;

#[derive(Default)]
pub(crate) struct Driver {
    /// `None` before the start, and while [`Self::act`] has taken it out.
    user: Cell<Option<User>>,
    forbidden_lines: RefCell<ForbiddenLines>,
    /// `None` on hosts that aren't nodes.
    new_lines: RefCell<Option<NewLines>>,
    excerpts: RefCell<Excerpts>,
    sdk_messages: RefCell<sdk_messages::SdkMessages>,
}

/// What the driver runs on this host.
enum User {
    Node(Box<Node>),
    Operations(Box<Operations>),
    LineClient(Box<LineClient>),
    Operator(Box<Operator>),
    /// A command that takes over from a node, whose processes keep running. The host therefore outlives its server.
    Command(Box<UserCommand>),
}

impl Driver {
    /// Starts the commands for this host. If the user passes a `script`, it runs instead of the node's server.
    pub(crate) fn start(
        &self,
        kernel: &mut Kernel,
        start: &Start,
        commands: Commands,
        script: Option<String>,
    ) {
        let shell = Shell::new(kernel, start, &commands);
        let setting = |name: &str| start.settings[name].as_u64().unwrap_or(0) * 1_000;
        let client_timeout = commands.client_timeout.map(|microseconds| microseconds * 1_000);
        let timeout = client_timeout.unwrap_or(SECOND.max(2 * setting("election_timeout_max")));
        let user = match (start.node, &commands.client) {
            _ if let Some(script) = &script => {
                User::Command(Box::new(UserCommand::start(kernel, &shell, script)))
            }
            (..OPERATOR, _) => {
                self.forbidden_lines.replace(ForbiddenLines::new(&commands));
                self.new_lines.replace(Some(NewLines::default()));
                let watches =
                    watches::Watches::new(&commands, start.node, setting("election_timeout_min"), timeout);
                User::Node(Box::new(Node::start(kernel, start, commands, shell, watches)))
            }
            (OPERATOR, _) => User::Operator(Box::new(Operator::new(commands, shell, timeout))),
            (_, Some(_)) => User::LineClient(Box::new(LineClient::new(commands, shell, timeout))),
            (_, None) => User::Operations(Box::new(Operations::new(commands, shell, timeout))),
        };
        self.user.set(Some(user));
    }

    /// Discards all state from the previous start.
    pub(crate) fn reset(&self) {
        let Self { user, forbidden_lines, new_lines, excerpts, sdk_messages } = self;
        drop((user.take(), forbidden_lines.take(), new_lines.take(), excerpts.take(), sdk_messages.take()));
    }

    /// Calls `action` with the host's user. Returns `None` if the host has ended.
    fn act<T>(&self, kernel: &mut Kernel, action: impl FnOnce(&mut User, &mut Kernel) -> T) -> Option<T> {
        if kernel.output.has_ended() {
            return None;
        }
        let mut user = self.user.take()?;
        let result = action(&mut user, kernel);
        self.user.set(Some(user));
        Some(result)
    }
}

impl Hooks for Driver {
    fn advance(&self, kernel: &mut Kernel) -> Option<u64> {
        self.forbidden_lines.borrow_mut().check_open_lines(kernel);
        let deadline = self.act(kernel, |user, kernel| match user {
            User::Node(node) => node.advance(kernel),
            User::Operations(operations) => operations.advance(kernel),
            User::LineClient(client) => client.advance(kernel),
            User::Operator(operator) => operator.advance(kernel),
            User::Command(command) => {
                command.advance(kernel);
                None
            }
        });
        deadline.flatten()
    }

    fn on_request(&self, kernel: &mut Kernel, request: Request) {
        self.act(kernel, |user, kernel| match user {
            User::Operations(operations) => operations.perform(kernel, request),
            User::LineClient(client) => client.enqueue(kernel, request),
            User::Node(_) | User::Operator(_) | User::Command(_) => {
                unreachable!("only a client gets requests")
            }
        });
    }

    fn on_order(&self, kernel: &mut Kernel, order: HostEvent) {
        self.act(kernel, |user, kernel| match (user, order) {
            (User::Node(node), HostEvent::Terminate) => node.terminate(kernel),
            (User::Node(node), HostEvent::Test { order }) => node.take_test_order(kernel, order),
            (User::Node(node), HostEvent::PollLeaderRarely) => node.watches.poll_leader_rarely(),
            (User::Node(node), HostEvent::PollLeader) => node.watches.poll_leader(kernel),
            (User::Operator(operator), HostEvent::Operate { command, to }) => {
                operator.operate(kernel, &command, to.number())
            }
            (User::Operator(operator), HostEvent::ChangeMembers { id, step, node, to, members }) => {
                let change = MemberChange { id, step, node: node.number(), to: to.number(), members };
                operator.change_members(kernel, change);
            }
            (User::Operator(operator), HostEvent::AfterFaults { to }) => {
                operator.after_faults(kernel, to.number())
            }
            (
                User::Command(_),
                HostEvent::Terminate
                | HostEvent::Test { .. }
                | HostEvent::PollLeaderRarely
                | HostEvent::PollLeader,
            ) => {}
            _ => unreachable!("only a node is stopped, and only the operator gets commands"),
        });
    }

    fn on_command(&self, kernel: &mut Kernel, script: &str) {
        self.act(kernel, |user, kernel| {
            let User::Node(node) = user else { unreachable!("only a node gets a command, and only one") };
            *user = User::Command(Box::new(UserCommand::start(kernel, &node.shell, script)));
        });
    }

    fn on_command_input(&self, kernel: &mut Kernel, bytes: &[u8]) {
        self.act(kernel, |user, kernel| {
            let User::Command(command) = user else { unreachable!("the command comes before its input") };
            command.give_input(kernel, bytes);
        });
    }

    fn on_print(&self, kernel: &mut Kernel, stream: u64, bytes: &[u8]) {
        if kernel.inspection.reports_logs {
            kernel.observe(&Observed::Printed(bytes.to_vec()));
        }
        self.forbidden_lines.borrow_mut().on_print(kernel, stream, bytes);
        if let Some(lines) = &mut *self.new_lines.borrow_mut() {
            lines.on_write(kernel, stream, None, bytes);
            self.excerpts.borrow_mut().on_write(kernel, stream, bytes);
        }
        certificates::on_logged(kernel, bytes);
    }

    fn on_stderr(&self, kernel: &mut Kernel, bytes: &[u8]) {
        if self.new_lines.borrow().is_some() {
            self.excerpts.borrow_mut().on_other_write(kernel, excerpts::ANY_STDERR, bytes, || true);
        }
    }

    fn on_file_write(&self, kernel: &mut Kernel, file: u64, path: &dyn Fn() -> Vec<u8>, bytes: &[u8]) {
        let mut forbidden_lines = self.forbidden_lines.borrow_mut();
        if let Some(path) = forbidden_lines.path_of_log(file, path) {
            if kernel.inspection.reports_logs {
                kernel.observe(&Observed::Logged {
                    path: String::from_utf8_lossy(&path).into_owned(),
                    data: bytes.to_vec(),
                });
            }
            forbidden_lines.on_log_write(kernel, file, &path, bytes);
            if let Some(lines) = &mut *self.new_lines.borrow_mut() {
                lines.on_write(kernel, file, Some(&path), bytes);
                self.excerpts.borrow_mut().on_write(kernel, file, bytes);
            }
            certificates::on_logged(kernel, bytes);
        } else if self.new_lines.borrow().is_some() {
            // With the option `log_path`, a sanitizer writes to a file whose name ends with the id of the process.
            let pid = kernel.pid();
            let is_sanitizer_log = || path().ends_with(format!(".{pid}").as_bytes());
            self.excerpts.borrow_mut().on_other_write(kernel, file, bytes, is_sanitizer_log);
        }
    }

    fn on_sdk_message(&self, kernel: &mut Kernel, message: &[u8], is_whole: bool) {
        self.sdk_messages.borrow_mut().on_message(kernel, message, is_whole);
    }

    fn on_statement(&self, kernel: &mut Kernel, line: &[u8]) {
        assertions::on_statement(kernel, line);
    }
}
