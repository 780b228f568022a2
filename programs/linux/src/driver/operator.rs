//! Runs the operator's commands: `operator_commands`, membership changes and `after_faults`.
//!
//! They run concurrently and may take as long as they need. Only a membership change has a timeout.

use super::requests::{Action, Exchange, Expected, Links, Outcome, Question};
use super::shell::{Job, Shell};
use crate::io::Stdio;
use crate::kernel::Kernel;
use crate::process::Exit;
use crate::simulator::output::Ending;
use crate::time::clock::SECOND;
use seaworthy_shared_types::{HostId, MemberStep, host_with_number};
use seaworthy_wire::commands::Commands;
use seaworthy_wire::host::Call;
use std::collections::BTreeMap;

/// The delay between attempts at `after_faults`, which can fail because a restarted node isn't listening yet.
const RETRY_DELAY: u64 = SECOND / 4;

pub(super) struct Operator {
    commands: Commands,
    shell: Shell,
    timeout: u64,
    actions: BTreeMap<String, Action>,
    running: Vec<Task>,
    requests: Vec<RunningRequest>,
    links: Links,
    retries: Vec<Retry>,
}

/// One of `operator_commands` that is a request rather than a script.
struct RunningRequest {
    name: String,
    to: u64,
    exchange: Exchange,
}

/// The next attempt at `after_faults` for a node where it has failed.
struct Retry {
    node: u64,
    due: u64,
}

/// One step of a join or a removal.
pub(crate) struct MemberChange {
    pub(crate) id: u64,
    pub(crate) step: MemberStep,
    pub(crate) node: u64,
    /// The member to ask.
    pub(crate) to: u64,
    /// The members other than `node`.
    pub(crate) members: Vec<HostId>,
}

struct Task {
    /// A description of the task that includes its name and node.
    description: String,
    job: Job,
    purpose: Purpose,
}

enum Purpose {
    /// The name of one of `operator_commands`.
    Command(String),
    Change {
        change: MemberChange,
        deadline: u64,
    },
    AfterFaults {
        node: u64,
    },
}

impl Purpose {
    fn deadline(&self) -> Option<u64> {
        if let Self::Change { deadline, .. } = self { Some(*deadline) } else { None }
    }
}

impl Operator {
    pub(super) fn new(commands: Commands, shell: Shell, timeout: u64) -> Self {
        let links = Links::new(&commands.connection);
        Self {
            actions: Action::by_name(&commands.operator_commands, &commands.connection),
            commands,
            shell,
            timeout,
            running: Vec::new(),
            requests: Vec::new(),
            links,
            retries: Vec::new(),
        }
    }

    pub(super) fn operate(&mut self, kernel: &mut Kernel, name: &str, to: u64) {
        let script = match self.actions.get(name).expect("`hello` has declared it") {
            Action::Command(script) => script,
            Action::Request(script) => {
                let exchange = Exchange::new(kernel, script, Question::new(to, Expected::Done));
                return self.requests.push(RunningRequest { name: name.to_owned(), to, exchange });
            }
        };
        let stdio = [Stdio::Null, Stdio::Log, Stdio::Log];
        let job = self.shell.run_line(kernel, script, self.shell.of_node(to), stdio);
        self.running.push(Task {
            description: format!("{name} at n{to}"),
            job,
            purpose: Purpose::Command(name.to_owned()),
        });
    }

    pub(super) fn after_faults(&mut self, kernel: &mut Kernel, node: u64) {
        let script = self.commands.after_faults.as_ref().expect("`hello` has declared it");
        let job =
            self.shell.run(kernel, script, self.shell.of_node(node), [Stdio::Null, Stdio::Log, Stdio::Log]);
        self.running.push(Task {
            description: format!("`after_faults` for n{node}"),
            job,
            purpose: Purpose::AfterFaults { node },
        });
    }

    pub(super) fn change_members(&mut self, kernel: &mut Kernel, change: MemberChange) {
        let MemberChange { id, step, node, to, ref members } = change;
        // Another attempt has already completed the earlier step. Kill any that still run, since they could undo this
        // one.
        self.running.retain(|task| {
            let is_earlier = match &task.purpose {
                Purpose::Change { change: other, .. } => other.step != step || other.node != node,
                Purpose::Command(_) | Purpose::AfterFaults { .. } => false,
            };
            if is_earlier {
                task.job.signal(kernel, libc::SIGKILL);
            }
            !is_earlier
        });
        let commands = self.commands.members.as_ref().expect("`hello` has declared them");
        #[deny(clippy::wildcard_enum_match_arm)]
        let script = match step {
            MemberStep::Add => commands.add.as_ref(),
            MemberStep::Promote => commands.promote.as_ref(),
            MemberStep::Remove => Some(&commands.remove),
            _ => unreachable!("the lint demands an arm for each variant"),
        };
        let Some(script) = script else {
            return kernel.output.call(&Call::MembersChanged { id, done: true });
        };
        let mut variables = self.shell.of_node(to);
        variables.extend(self.shell.member_variables(members));
        variables.extend(
            self.shell.of_node(node).into_iter().map(|(name, value)| (format!("NODE_{name}"), value)),
        );
        let job = self.shell.run(kernel, script, variables, [Stdio::Null, Stdio::Log, Stdio::Log]);
        let description = format!("`{}` of n{node} at n{to}", step.name());
        self.running.push(Task {
            description,
            job,
            purpose: Purpose::Change { change, deadline: kernel.clock.now() + self.timeout },
        });
    }

    fn advance_requests(&mut self, kernel: &mut Kernel) {
        self.requests.retain_mut(|RunningRequest { name, to, exchange }| {
            // These requests have no timeout.
            let is_overdue = false;
            let Some(outcome) = exchange.advance(kernel, &mut self.links, &self.shell, is_overdue) else {
                return true;
            };
            match &outcome {
                Outcome::Answer(_) => {}
                Outcome::Refused(cause) | Outcome::Unknown(cause) => {
                    kernel.output.print(format!("{name} at n{to} has failed: {cause}\n").as_bytes())
                }
                Outcome::Mistake(cause) => {
                    kernel.output.end(Ending::Error(format!("{name} at n{to} cannot be performed: {cause}")))
                }
            }
            let done = matches!(outcome, Outcome::Answer(_));
            kernel.output.call(&Call::Operated { command: name.clone(), done });
            false
        });
        // Keep no idle connection: operator requests are rare, so it would often be stale.
        self.links.close_all(kernel);
    }

    pub(super) fn advance(&mut self, kernel: &mut Kernel) -> Option<u64> {
        self.advance_requests(kernel);
        let now = kernel.clock.now();
        let due_retries = Vec::from_iter(self.retries.extract_if(.., |retry| retry.due <= now));
        for retry in due_retries {
            self.after_faults(kernel, retry.node);
        }
        self.running.retain_mut(|Task { description, job, purpose }| {
            let exit = job.exit(kernel);
            match exit {
                None if purpose.deadline().is_none_or(|deadline| now < deadline) => {
                    return true;
                }
                None => kernel
                    .output
                    .print(format!("{description} has not ended within `client_timeout`\n").as_bytes()),
                Some(Exit::Code(0)) => {}
                Some(exit) if let Some(cause) = self.shell.missing_command(kernel, exit) => {
                    kernel.output.end(Ending::Error(format!("{description} cannot be performed: {cause}")));
                }
                Some(exit) => kernel.output.print(format!("{description} has failed: {exit}\n").as_bytes()),
            }
            let done = matches!(exit, Some(Exit::Code(0)));
            match *purpose {
                Purpose::Command(ref command) => {
                    kernel.output.call(&Call::Operated { command: command.clone(), done })
                }
                Purpose::Change { change: MemberChange { id, .. }, .. } => {
                    // A leftover process could repeat this step after a later one.
                    job.signal(kernel, libc::SIGKILL);
                    kernel.output.call(&Call::MembersChanged { id, done });
                }
                Purpose::AfterFaults { node } if done => {
                    kernel.output.print(format!("{description} has succeeded\n").as_bytes());
                    kernel.output.call(&Call::AfterFaultsDone { node: host_with_number(node) });
                }
                Purpose::AfterFaults { node } => self.retries.push(Retry { node, due: now + RETRY_DELAY }),
            }
            false
        });
        let deadlines = self.running.iter().filter_map(|task| task.purpose.deadline());
        deadlines.chain(self.retries.iter().map(|retry| retry.due)).min()
    }
}
