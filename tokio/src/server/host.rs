//! The types through which a user's [`Server`](super::Server) learns about its host, and reports marks, facts,
//! assertions and log lines to the simulator.

use crate::kernel::SharedKernel;
use crate::kernel::addresses::address;
use seaworthy_sim::host::{Call, HostId, MemberStep};
use std::fmt::{self, Debug, Display};
use std::io;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::SetOnce;

/// Where a server runs. It is displayed as its name, such as `n2`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Node(pub(super) HostId);

impl Node {
    /// Returns the node's number, starting at 1. A client has its own number, and the operator's is 0.
    pub fn id(self) -> u64 {
        match self.0.node() {
            Some(node) => node.get(),
            None => self.0.client().unwrap_or_default().into(),
        }
    }

    /// Returns the node's IP address with the given port, such as 10.0.0.2:80.
    pub fn address(self, port: u16) -> SocketAddr {
        address(self.0, port)
    }
}

impl Display for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Display::fmt(&self.0, f)
    }
}

/// One step of a membership change, for [`Server::change_members`](super::Server::change_members).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MemberChange {
    /// A node that joins starts with a blank disk between its addition and its promotion. After its removal, it is killed.
    pub step: MemberStep,
    /// The node that joins or leaves.
    pub node: Node,
    /// The member to ask.
    pub to: Node,
    /// All members but `node`.
    pub members: Vec<Node>,
}

/// States an assertion for the host that is running: the run fails unless it holds. Outside of a host, it does nothing.
///
/// The name is one line of up to 100 bytes, by which a sweep tells failures apart. The report shows the text.
pub fn always(name: &str, holds: bool, text: impl Display) {
    let Ok(kernel) = SharedKernel::current() else { return };
    if holds {
        kernel.lock().calls.assert_holds(name);
    } else {
        let call = Call::Assert { name: name.to_owned(), holds, text: text.to_string() };
        kernel.lock().calls.push(call);
    }
}

/// A handle to the machine that a node or a client runs on, valid until its process ends. Any task may keep a clone.
#[derive(Clone)]
pub struct Host(pub(super) Arc<Shared>);

/// The state that all clones of a [`Host`] share.
pub(super) struct Shared {
    pub(super) kernel: SharedKernel,
    pub(super) node: Node,
    pub(super) nodes: Vec<Node>,
    pub(super) members: Vec<Node>,
    pub(super) joins: bool,
    pub(super) bugs: Vec<String>,
    pub(super) is_old_version: bool,
    /// Whether the server has called [`Host::terminated`].
    pub(super) handles_signal: AtomicBool,
    /// The cell that is set when SIGTERM arrives.
    pub(super) signal: SetOnce<()>,
    pub(super) statements: Mutex<Statements>,
}

/// The marks and facts of the current step.
#[derive(Default)]
pub(super) struct Statements {
    pub(super) marks: Vec<&'static str>,
    pub(super) facts: Vec<(String, String)>,
}

impl Host {
    /// Returns the identity of this host.
    pub fn node(&self) -> Node {
        self.0.node
    }

    /// Returns all nodes, in ascending order.
    pub fn nodes(&self) -> &[Node] {
        &self.0.nodes
    }

    /// Returns all nodes but this one, in ascending order.
    pub fn peers(&self) -> impl Iterator<Item = Node> {
        self.nodes().iter().copied().filter(|node| *node != self.node())
    }

    /// Returns the members that the operator knew of when this host started, including a node that is joining. The
    /// other nodes are spares.
    pub fn members(&self) -> &[Node] {
        &self.0.members
    }

    /// Whether the operator has added this node to a running cluster. Otherwise it is one of the founders.
    pub fn joins(&self) -> bool {
        self.0.joins
    }

    /// Whether the scenario injects this bug, which is one of [`Server::BUGS`](super::Server::BUGS).
    pub fn has_bug(&self, name: &str) -> bool {
        self.0.bugs.iter().any(|bug| bug == name)
    }

    /// Whether this host runs the old version of a server whose [design](super::Server::design) has `upgrades`.
    pub fn is_old_version(&self) -> bool {
        self.0.is_old_version
    }

    /// Counts that something has happened.
    pub fn mark(&self, name: &'static str) {
        self.statements().marks.push(name);
    }

    /// States an assertion, like the function [`always`].
    pub fn always(&self, name: &str, holds: bool, text: impl Display) {
        always(name, holds, text);
    }

    /// States a value on which all hosts must agree, for the whole run.
    pub fn fact(&self, key: impl Display, value: impl Debug) {
        let fact = (key.to_string(), format!("{value:?}"));
        self.statements().facts.push(fact);
    }

    /// Adds a line to the trace and to the log in a report.
    pub fn note(&self, line: impl Display) {
        self.call(Call::Print { line: line.to_string() });
    }

    /// Ends the process, as `std::process::exit` would. The step goes on, but has no further effect.
    pub fn exit(&self, cause: impl Display) {
        self.call(Call::Exit { text: cause.to_string() });
    }

    /// Waits for SIGTERM. Until this has been called, the signal ends the process at once.
    pub fn terminated(&self) -> impl Future<Output = ()> + Send + use<> {
        self.0.handles_signal.store(true, Relaxed);
        let host = self.clone();
        async move { *host.0.signal.wait().await }
    }

    pub(super) fn statements(&self) -> MutexGuard<'_, Statements> {
        self.0.statements.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn call(&self, call: Call) {
        self.0.kernel.lock().calls.push(call);
    }
}

impl Debug for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Host({})", self.node())
    }
}

/// Writes to the log of the host that is running, as in `tracing_subscriber::fmt().with_writer(Log::default)`.
///
/// Each write ends a line. Outside of a host, the text goes to standard error.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Log;

impl io::Write for Log {
    fn write(&mut self, text: &[u8]) -> io::Result<usize> {
        let Ok(kernel) = SharedKernel::current() else { return io::stderr().write(text) };
        let lines = String::from_utf8_lossy(text);
        lines.lines().for_each(|line| kernel.lock().calls.push(Call::Print { line: line.to_owned() }));
        Ok(text.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
