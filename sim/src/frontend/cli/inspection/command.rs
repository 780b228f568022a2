//! `replay --exec` and `--shell`: runs the user's command on a node, connected to this process's standard streams.

use super::repetition::{Tool, give_order};
use crate::frontend::cli::arguments::inspection::{InspectionArguments, Moment};
use crate::frontend::cli::terminal::interrupt::{TICK, is_interrupted};
use crate::frontend::cli::terminal::output::note;
use crate::frontend::cli::{Error, Exit};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::text::safe_text::safe_text;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_process::debugger::set_least_timeout;
use seaworthy_server_run::inspection::Cluster;
use seaworthy_shared_types::HostId;
use seaworthy_wire::inspection::{InputNeed, Observed, Order};
use std::cell::{Cell, RefCell};
use std::io::{self, IsTerminal, Write};
use std::time::Duration;

/// The exit code that a shell reports for a command that was killed by SIGPIPE.
const BROKEN_PIPE: u8 = 141;

const READ_BYTES_MAX: usize = 64 << 10;

pub(super) struct UserCommand {
    script: String,
    node: NodeId,
    node_name: String,
    /// The time to stop at, which may lie between two events. It is zero if the moment was given in another way.
    at: Time,
    has_begun: Cell<bool>,
    /// Whether the command is waiting for input.
    need: Cell<InputNeed>,
    result: RefCell<Option<Result<Exit, Error>>>,
}

impl UserCommand {
    pub(super) fn new(arguments: &InspectionArguments, node: NodeId, node_name: String) -> Self {
        // A host has no terminal, and so no job control.
        let shell = if io::stdin().is_terminal() {
            format!("PS1='{node_name}$ ' exec /bin/sh -i +m")
        } else {
            "exec /bin/sh".into()
        };
        Self {
            script: arguments.exec.clone().unwrap_or(shell),
            node,
            node_name,
            at: if let Some(Moment::Time(time)) = arguments.at { Time::ZERO + time } else { Time::ZERO },
            has_begun: Cell::new(false),
            need: Cell::default(),
            result: RefCell::new(None),
        }
    }

    fn run(&self, cluster: &mut dyn Cluster) -> Result<Exit, Error> {
        let node = self.node;
        let name = &self.node_name;
        let is_up = give_order(cluster, node, &Order::Command(self.script.clone()));
        if !is_up {
            note(format_args!(
                "{name} is down: the command can see its disk, but no server is running there"
            ));
            cluster.replace_host(node);
        } else if cluster.wake(node) {
            note(format_args!("{name} is paused: resuming it so that the command can run"));
        }
        loop {
            if let Some(result) = self.result.take() {
                return result;
            }
            if is_interrupted() {
                return Ok(Exit::Interrupted);
            }
            let before = cluster.time();
            // Stop the virtual time while the command certainly waits for input.
            let has_advanced =
                self.need.get() != InputNeed::Certain && cluster.advance_hosts().map_err(Error::Input)?;
            if self.need.get() == InputNeed::None {
                if !has_advanced {
                    return Err(Error::Input(
                        "the command is blocked, and nothing in the cluster can wake it".into(),
                    ));
                }
                continue;
            }
            // Wait about as long as the hosts have advanced, so that virtual time doesn't race ahead while the user types.
            let wait = if has_advanced { TICK.min((cluster.time() - before).into()) } else { TICK };
            if let Some(bytes) = read_input(wait) {
                self.need.set(InputNeed::None);
                give_order(cluster, node, &Order::Input(bytes));
                cluster.wake(node);
            }
        }
    }
}

/// Reads from stdin. Returns `None` if nothing arrives within `wait`, and an empty vector at the end of the input.
fn read_input(wait: Duration) -> Option<Vec<u8>> {
    let stdin = io::stdin();
    let timeout = Timespec::try_from(wait).ok();
    let ready = poll(&mut [PollFd::new(&stdin, PollFlags::IN)], timeout.as_ref()).ok()?;
    if ready == 0 {
        return None;
    }
    let mut bytes = vec![0; READ_BYTES_MAX];
    let count = rustix::io::retry_on_intr(|| rustix::io::read(&stdin, &mut bytes[..])).unwrap_or(0);
    bytes.truncate(count);
    Some(bytes)
}

/// Writes the command's output, and escapes any control sequences for a terminal. If the write fails, this returns the
/// result with which the replay should end.
fn pass_on(mut stream: impl Write + IsTerminal, bytes: &[u8]) -> Option<Result<Exit, Error>> {
    let written = if stream.is_terminal() {
        let text = String::from_utf8_lossy(bytes).replace("\r\n", "\n");
        stream.write_all(safe_text(&text).as_bytes())
    } else {
        stream.write_all(bytes)
    };
    let error = written.and_then(|()| stream.flush()).err()?;
    Some(if error.kind() == io::ErrorKind::BrokenPipe {
        Ok(Exit::OfCommand(BROKEN_PIPE))
    } else {
        Err(error.into())
    })
}

impl Tool for UserCommand {
    fn order_at_start(&self) -> Option<Order> {
        self.has_begun.get().then(|| Order::Command(self.script.clone()))
    }

    fn at_moment(&self, cluster: &mut dyn Cluster) {
        self.has_begun.set(true);
        set_least_timeout(Duration::MAX);
        cluster.leave_run(self.at);
        self.result.replace(Some(self.run(cluster)));
    }

    fn on_observed(&self, _: Time, _: HostId, observed: Observed) {
        let result = match observed {
            Observed::Stdout(bytes) => pass_on(io::stdout(), &bytes),
            Observed::Stderr(bytes) => pass_on(io::stderr(), &bytes),
            Observed::Exited(code) => Some(Ok(Exit::OfCommand(code))),
            Observed::Needs(need) => return self.need.set(need),
            _ => None,
        };
        let mut first_result = self.result.borrow_mut();
        if first_result.is_none() {
            *first_result = result;
        }
    }

    fn has_left_run(&self) -> bool {
        self.has_begun.get()
    }

    fn finish(&self, _: &Recording) -> Result<Option<Exit>, Error> {
        match self.result.take() {
            Some(result) => result.map(Some),
            None if is_interrupted() => Ok(Some(Exit::Interrupted)),
            None if self.has_begun.get() => {
                Err(Error::Internal("the simulator panicked during the command".into()))
            }
            None => Err(Error::NotDeterministic("the repeated run ended before the requested moment".into())),
        }
    }
}
