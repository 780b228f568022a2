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
    /// `None` before the start, and while [`Self::with_activity`] has taken it out.
    activity: Cell<Option<Activity>>,
    forbidden_lines: RefCell<ForbiddenLines>,
    /// `None` on hosts that aren't nodes.
    new_lines: RefCell<Option<NewLines>>,
    excerpts: RefCell<Excerpts>,
    sdk_messages: RefCell<sdk_messages::SdkMessages>,
}

/// What the driver runs on this host.
enum Activity {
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
        let nanoseconds_of = |name: &str| start.settings[name].as_u64().unwrap_or(0) * 1_000;
        let client_timeout = commands.client_timeout.map(|microseconds| microseconds * 1_000);
        let timeout = client_timeout.unwrap_or(SECOND.max(2 * nanoseconds_of("election_timeout_max")));
        let activity = match (start.node, &commands.client) {
            _ if let Some(script) = &script => {
                Activity::Command(Box::new(UserCommand::start(kernel, &shell, script)))
            }
            // Nodes have the numbers below the operator's, and clients those above it.
            (..OPERATOR, _) => {
                self.forbidden_lines.replace(ForbiddenLines::new(&commands));
                self.new_lines.replace(Some(NewLines::default()));
                let watches = watches::Watches::new(
                    &commands,
                    start.node,
                    nanoseconds_of("election_timeout_min"),
                    timeout,
                );
                Activity::Node(Box::new(Node::start(kernel, start, commands, shell, watches)))
            }
            (OPERATOR, _) => Activity::Operator(Box::new(Operator::new(commands, shell, timeout))),
            (_, Some(_)) => Activity::LineClient(Box::new(LineClient::new(commands, shell, timeout))),
            (_, None) => Activity::Operations(Box::new(Operations::new(commands, shell, timeout))),
        };
        self.activity.set(Some(activity));
    }

    /// Discards all state from the previous start.
    pub(crate) fn reset(&self) {
        let Self { activity, forbidden_lines, new_lines, excerpts, sdk_messages } = self;
        activity.take();
        forbidden_lines.take();
        new_lines.take();
        excerpts.take();
        sdk_messages.take();
    }

    fn is_node(&self) -> bool {
        self.new_lines.borrow().is_some()
    }

    /// Calls `action` with the host's activity. Returns `None` if the host has ended.
    fn with_activity<T>(
        &self,
        kernel: &mut Kernel,
        action: impl FnOnce(&mut Activity, &mut Kernel) -> T,
    ) -> Option<T> {
        if kernel.output.has_ended() {
            return None;
        }
        let mut activity = self.activity.take()?;
        let result = action(&mut activity, kernel);
        self.activity.set(Some(activity));
        Some(result)
    }
}

impl Hooks for Driver {
    fn advance(&self, kernel: &mut Kernel) -> Option<u64> {
        self.forbidden_lines.borrow_mut().check_open_lines(kernel);
        let deadline = self.with_activity(kernel, |activity, kernel| match activity {
            Activity::Node(node) => node.advance(kernel),
            Activity::Operations(operations) => operations.advance(kernel),
            Activity::LineClient(client) => client.advance(kernel),
            Activity::Operator(operator) => operator.advance(kernel),
            Activity::Command(command) => {
                command.advance(kernel);
                None
            }
        });
        deadline.flatten()
    }

    fn on_request(&self, kernel: &mut Kernel, request: Request) {
        self.with_activity(kernel, |activity, kernel| match activity {
            Activity::Operations(operations) => operations.perform(kernel, request),
            Activity::LineClient(client) => client.enqueue(kernel, request),
            Activity::Node(_) | Activity::Operator(_) | Activity::Command(_) => {
                unreachable!("only a client gets requests")
            }
        });
    }

    fn on_order(&self, kernel: &mut Kernel, order: HostEvent) {
        self.with_activity(kernel, |activity, kernel| match (activity, order) {
            (Activity::Node(node), HostEvent::Terminate) => node.terminate(kernel),
            (Activity::Node(node), HostEvent::Test { order }) => node.take_test_order(kernel, order),
            (Activity::Node(node), HostEvent::PollLeaderRarely) => node.watches.poll_leader_rarely(),
            (Activity::Node(node), HostEvent::PollLeader) => node.watches.poll_leader(kernel),
            (Activity::Operator(operator), HostEvent::Operate { command, to }) => {
                operator.operate(kernel, &command, to.number())
            }
            (Activity::Operator(operator), HostEvent::ChangeMembers { id, step, node, to, members }) => {
                let change = MemberChange { id, step, node: node.number(), to: to.number(), members };
                operator.change_members(kernel, change);
            }
            (Activity::Operator(operator), HostEvent::AfterFaults { to }) => {
                operator.after_faults(kernel, to.number())
            }
            (
                Activity::Command(_),
                HostEvent::Terminate
                | HostEvent::Test { .. }
                | HostEvent::PollLeaderRarely
                | HostEvent::PollLeader,
            ) => {}
            _ => unreachable!("only a node is stopped, and only the operator gets commands"),
        });
    }

    fn on_command(&self, kernel: &mut Kernel, script: &str) {
        self.with_activity(kernel, |activity, kernel| {
            let Activity::Node(node) = activity else {
                unreachable!("only a node gets a command, and only one")
            };
            *activity = Activity::Command(Box::new(UserCommand::start(kernel, &node.shell, script)));
        });
    }

    fn on_command_input(&self, kernel: &mut Kernel, bytes: &[u8]) {
        self.with_activity(kernel, |activity, kernel| {
            let Activity::Command(command) = activity else {
                unreachable!("the command comes before its input")
            };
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
        if self.is_node() {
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
        } else if self.is_node() {
            forbidden_lines.on_other_write(kernel, bytes);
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
