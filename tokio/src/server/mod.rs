//! Connects your server to the simulator. Implement [`Server`], and then run it in a sweep:
//!
//! ```
//! use seaworthy_sim::{Property, Sweep};
//! use seaworthy_tokio::server::{Answer, Command, Error, Failure, Host, Node, Process, Registers, Server};
//! use seaworthy_tokio as tokio;
//! use tokio::io::{AsyncReadExt, AsyncWriteExt};
//! use tokio::net::{TcpListener, TcpStream};
//!
//! /// It accepts each write, and forgets it.
//! #[derive(Default)]
//! struct Forgetful;
//!
//! impl Server for Forgetful {
//!     const NAME: &'static str = "forgetful";
//!     type Application = Registers;
//!
//!     async fn start(&self, _: &Host) -> Result<(), Error> {
//!         let listener = TcpListener::bind("0.0.0.0:7000").await?;
//!         loop {
//!             let (mut stream, _) = listener.accept().await?;
//!             tokio::spawn(async move { stream.write_u8(0).await });
//!         }
//!     }
//!
//!     async fn perform(&self, _: &Host, node: Node, command: Command) -> Result<Answer, Failure> {
//!         let mut stream = TcpStream::connect(node.address(7000)).await.map_err(Failure::refused)?;
//!         stream.read_u8().await?;
//!         Ok(match command {
//!             Command::Read { .. } => Answer::Value(None),
//!             Command::Write { .. } => Answer::Written,
//!         })
//!     }
//! }
//!
//! fn test() {
//!     Sweep::<Process<Forgetful>>::random().assert_violates(Property::Linearizability);
//! }
//! ```

mod host;
mod process;
mod registers;
mod subscription;

pub use host::{Host, Log, MemberChange, Node, always};
pub use process::Process;
pub use registers::{Answer, Command, Registers};
pub use seaworthy_sim::host::MemberStep;
pub use seaworthy_sim::workloads::{self, Workload, Workloads};
pub use subscription::{Subscription, trimmed_at};

use seaworthy_sim::{Application, Capabilities, Design, Guarantees, ServerDesign};
use std::fmt::{Display, Write};

/// A boxed error of any type.
pub type Error = Box<dyn std::error::Error + Send + Sync>;

/// How to run a server and its clients. The simulator tests it as the system [`Process<Self>`].
///
/// Each start of a node, and each client, gets a new value of this type. Keep in it what a real process keeps in
/// `static` variables, and the connections of a client.
#[allow(async_fn_in_trait, reason = "its futures stay on one thread")]
pub trait Server: Default + 'static {
    /// The name of the system, which saved runs carry.
    const NAME: &'static str;
    /// Add [`Feature::MinorityDown`](seaworthy_sim::Feature::MinorityDown) if a majority must be enough for answers.
    const CAPABILITIES: Capabilities = Capabilities::BASIC;
    /// The names for [`Host::has_bug`].
    const BUGS: &'static [&'static str] = &[];
    /// The names for [`Host::mark`] that a sweep lists if no run reaches them.
    const MARKS: &'static [&'static str] = &[];

    /// The operations and their meaning: [`Workloads`], [`Registers`], an application of your own, or
    /// [`NoClients`](seaworthy_sim::NoClients). Declare each [`Workload`] in [`Server::server_design`].
    type Application: Application;

    /// Starts a node: at first, and after each crash. It may run forever or return. An error ends the process, and so does
    /// any return after [`Host::terminated`].
    async fn start(&self, host: &Host) -> Result<(), Error>;

    /// Carries out an operation at `node`, in a task on the host of a client. Give it a timeout, and repeat no update.
    async fn perform(
        &self,
        client: &Host,
        node: Node,
        command: <Self::Application as Application>::Command,
    ) -> Result<<Self::Application as Application>::Answer, Failure>;

    /// For the workload [`log`](Workload::log): delivers one entry after the other, until its future is dropped, or it fails.
    /// If the server has dropped the next entry, the error is [`trimmed_at`].
    async fn subscribe(&self, _client: &Host, _subscription: &Subscription) -> Result<(), Error> {
        crate::environment::panic_of_server("the workload `log` needs `Server::subscribe`".to_owned())
    }

    /// For a server that [changes its members](ServerDesign::changes_members): carries out a step on the operator's host, or does
    /// nothing if the server needs no such step. A step must be safe to repeat, which happens after an error.
    async fn change_members(&self, _operator: &Host, _change: MemberChange) -> Result<(), Error> {
        crate::environment::panic_of_server("`changes_members` needs `Server::change_members`".to_owned())
    }

    /// Carries out an [operator command](ServerDesign::operator_command) at `node`, on the operator's host. An error goes
    /// to the trace.
    async fn operate(&self, _operator: &Host, _node: Node, command: &str) -> Result<(), Error> {
        crate::environment::panic_of_server(format!(
            "the operator command {command:?} needs `Server::operate`"
        ))
    }

    /// Declares the server's timeouts, which faults and progress limits are scaled to, and its cluster sizes, which may
    /// be just 1.
    fn design() -> Design {
        Design::new()
    }

    /// Declares the server's workloads, disk, operator commands and supervisor, and the faults that it isn't designed
    /// to survive.
    fn server_design() -> ServerDesign {
        ServerDesign::new()
    }

    /// Declares what the server promises. The functions that you pass to [`Guarantees::convergence`] can examine a node
    /// with [`Process::inspect`].
    fn guarantees() -> Guarantees<Process<Self>> {
        Guarantees::linearizability()
    }

    /// Whether faults that aim at the leader should hit this node. It is called after each step.
    fn leads(&self) -> bool {
        false
    }

    /// The state of the node in a line, for reports. It is called after each step.
    fn state_text(&self) -> Option<String> {
        None
    }
}

/// Why an operation got no answer. If the failure comes from `?`, the operation may have taken effect, or may do so later.
#[derive(Debug)]
pub struct Failure {
    is_refused: bool,
    text: String,
}

impl Failure {
    /// Creates the failure for an operation that has had no effect, and never will.
    pub fn refused(cause: impl Display) -> Self {
        Self { is_refused: true, text: cause.to_string() }
    }
}

impl<E: Into<Error>> From<E> for Failure {
    fn from(error: E) -> Self {
        Self { is_refused: false, text: with_causes(&error.into()) }
    }
}

/// Formats an error followed by its chain of causes.
fn with_causes(error: &Error) -> String {
    let causes = std::iter::successors(error.source(), |cause| cause.source());
    causes.fold(error.to_string(), |mut text, cause| {
        let _ = write!(text, ": {cause}");
        text
    })
}
