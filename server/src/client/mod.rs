//! A client that opens a session, finds the leader, and retries requests without ever running a command twice.
//!
//! ```
//! use seaworthy_core::config::Config;
//! use seaworthy_core::kv::{Command, Limits, Store};
//! use seaworthy_core::raft::founding_disk;
//! use seaworthy_core::membership::Membership;
//! use seaworthy_core::types::NodeId;
//! use seaworthy_server::client::{Client, Settings};
//! use seaworthy_server::in_process_network::InProcessNetwork;
//! use seaworthy_server::driver::Server;
//! use seaworthy_server::storage::MemoryStorage;
//!
//! # #[tokio::main]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let node = NodeId::new(1);
//! let disk = MemoryStorage::new(founding_disk::<Store>(Membership::new([node]), Limits::default()));
//! let network = InProcessNetwork::new();
//! let server = Server::start(Config::new(node, 0), disk, network.sender())?;
//! network.connect(server.handle());
//!
//! let mut client = Client::new(network, Settings::default());
//! client.execute(Command::parse("HSET ship name:Beagle")?).await?;
//! let answer = client.execute(Command::parse("HGET ship name")?).await?;
//! assert_eq!(answer.to_string(), "\"Beagle\"");
//! # Ok(())
//! # }
//! ```

mod in_process;

use seaworthy_core::Application;
use seaworthy_core::kv::Store;
use seaworthy_core::raft::{ReadMode, Refusal};
use seaworthy_core::state_machine::{Operation, Outcome, Request};
use seaworthy_core::types::{NodeId, SessionId};
use std::collections::BTreeSet;
use std::marker::PhantomData;
use std::time::Duration;
use tokio::time::{self, Instant};

/// Sends the requests of clients to servers.
pub trait Transport<A: Application = Store>: Send + Sync + 'static {
    /// The names of the known servers, such as their addresses.
    fn servers(&self) -> Vec<String>;

    /// Sends a request to one server, once.
    fn execute(
        &self,
        server: &str,
        request: Request<A::Command>,
        mode: ReadMode,
    ) -> impl Future<Output = Result<Outcome<A::Answer>, Failure>> + Send;
}

/// Why one attempt to send a request to one server failed. Except for [`Failure::Unknown`], the request had no effect.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// The server is not the leader.
    #[error("the server is not the leader")]
    NotLeader {
        /// The leader, if the server knows it.
        leader: Option<String>,
    },
    /// The server cannot handle the request now, but may do so later.
    #[error("{0}")]
    RetryLater(String),
    /// The server cannot be reached.
    #[error("{0}")]
    Unreachable(String),
    /// Client and server use different protocols, such as TLS and plain text, or belong to different applications.
    /// Someone must change the configuration.
    #[error("{0}")]
    ProtocolMismatch(String),
    /// The server belongs to another cluster than the one that the client reached first.
    #[error("{0}")]
    OtherCluster(String),
    /// The request is invalid or not allowed. Every server would refuse it.
    #[error("{0}")]
    Invalid(String),
    /// The request may have taken effect, or may still do so.
    #[error("{reason}")]
    Unknown {
        /// The error that left the outcome open.
        reason: String,
        /// The leader, if the server knows it.
        leader: Option<String>,
    },
}

impl Failure {
    /// Converts the refusal of a server. `name` returns the name of a node in the transport.
    pub fn from_refusal(refusal: Refusal, name: impl Fn(NodeId) -> Option<String>) -> Self {
        match refusal {
            Refusal::NotLeader { leader } => Self::NotLeader { leader: leader.and_then(name) },
            Refusal::Unknown { leader } => {
                Self::Unknown { reason: refusal_text(refusal), leader: leader.and_then(name) }
            }
            Refusal::Overloaded | Refusal::Busy | Refusal::NotCaughtUp { .. } | Refusal::TransferFailed => {
                Self::RetryLater(refusal_text(refusal))
            }
            other => Self::Invalid(refusal_text(other)),
        }
    }
}

/// The message for users about a refusal.
pub fn refusal_text(refusal: Refusal) -> String {
    match refusal {
        Refusal::NotLeader { leader: Some(leader) } => {
            format!("the server is not the leader; the leader is probably {leader}")
        }
        Refusal::NotLeader { leader: None } => "the server is not the leader, and knows none".to_owned(),
        Refusal::Unknown { .. } => {
            "the server lost the leadership; the request may still take effect".to_owned()
        }
        Refusal::Overloaded => "the server is overloaded".to_owned(),
        Refusal::TooLarge => "the request is larger than a log entry may be".to_owned(),
        Refusal::Busy => "another change is in progress, or the leader was just elected".to_owned(),
        Refusal::Change(error) => error.to_string(),
        Refusal::NotCaughtUp { node } => format!("{node} has not caught up with the log yet"),
        Refusal::NotVoter { node } => format!("{node} is not a voter"),
        Refusal::TransferFailed => "the server did not become leader in time".to_owned(),
    }
}

/// The timeouts of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Settings {
    /// How long an operation may take, with all its attempts.
    pub operation_timeout: Duration,
    /// How long a server has to answer before the next attempt.
    pub attempt_timeout: Duration,
}

impl Default for Settings {
    /// Ten seconds per operation, which is enough for several elections, and one second per attempt.
    fn default() -> Self {
        Self { operation_timeout: Duration::from_secs(10), attempt_timeout: Duration::from_secs(1) }
    }
}

/// Why an operation failed, after all its attempts.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ClientError {
    /// The operation had no effect: no server accepted it within the timeout.
    #[error("failed without effect: {reason}")]
    Unavailable {
        /// The failure of the last attempt.
        reason: String,
    },
    /// The operation may have taken effect, or may still do so, but at most once.
    #[error("unknown outcome: {reason}")]
    Unknown {
        /// The failure of the last attempt.
        reason: String,
    },
    /// The operation had no effect, and a retry would fail in the same way.
    #[error("refused: {reason}")]
    Refused {
        /// The reason that the server gave.
        reason: String,
    },
}

/// A client of a cluster. It runs one operation at a time, and each at most once, however often it is sent.
#[derive(Debug)]
pub struct Client<T, A = Store> {
    transport: T,
    settings: Settings,
    /// `None` before the first write, and after the session has expired.
    session: Option<SessionId>,
    /// The number of the last request within the session.
    sequence: u64,
    /// The name of the presumed leader, which gets the next request.
    believed_leader: Option<String>,
    /// The position in [`Transport::servers`] of the server to ask if no leader is known.
    next_server: usize,
    application: PhantomData<A>,
}

/// The first pause between two attempts. It doubles with each attempt.
const PAUSE: Duration = Duration::from_millis(10);
/// How often the pause doubles at most.
const PAUSE_DOUBLINGS: u32 = 5;

impl<T: Transport<A>, A: Application> Client<T, A> {
    /// A client without a session. It opens one before its first write.
    pub fn new(transport: T, settings: Settings) -> Self {
        let next_server = crate::randomness::random_below(1 << 16) as usize;
        Self {
            transport,
            settings,
            session: None,
            sequence: 0,
            believed_leader: None,
            next_server,
            application: PhantomData,
        }
    }

    /// The transport of this client.
    pub fn transport(&self) -> &T {
        &self.transport
    }

    /// The timeouts of this client.
    pub fn settings(&self) -> Settings {
        self.settings
    }

    /// Runs a command. All commands are linearizable.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn execute(&mut self, command: A::Command) -> Result<A::Answer, ClientError> {
        self.execute_with_mode(command, ReadMode::Leader).await
    }

    /// Runs a command. If it only reads, `mode` determines which server may answer, and how it confirms that its state
    /// is recent.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn execute_with_mode(
        &mut self,
        command: A::Command,
        mode: ReadMode,
    ) -> Result<A::Answer, ClientError> {
        let deadline = Instant::now() + self.settings.operation_timeout;
        loop {
            let session = if A::is_read(&command) { SessionId::ZERO } else { self.open(deadline).await? };
            self.sequence += 1;
            let operation = Operation::Command(command.clone());
            let request = Request { session, sequence: self.sequence, operation };
            let (outcome, may_have_run) = self.call(&request, mode, deadline).await?;
            match outcome {
                Outcome::Answer(answer) => return Ok(answer),
                Outcome::UnknownSession if !may_have_run => self.session = None,
                Outcome::UnknownSession => {
                    self.session = None;
                    return Err(ClientError::Unknown {
                        reason: "the session expired during the operation".to_owned(),
                    });
                }
                other => {
                    return Err(ClientError::Unknown { reason: format!("unexpected answer {other:?}") });
                }
            }
        }
    }

    /// The current session, or a new one.
    async fn open(&mut self, deadline: Instant) -> Result<SessionId, ClientError> {
        if let Some(session) = self.session {
            return Ok(session);
        }
        let sequence = crate::randomness::random_u64().max(1);
        let request = Request { session: SessionId::ZERO, sequence, operation: Operation::Register };
        match self.call(&request, ReadMode::Leader, deadline).await {
            Ok((Outcome::Registered(session), _)) => {
                self.session = Some(session);
                self.sequence = 0;
                Ok(session)
            }
            Ok((other, _)) => {
                Err(ClientError::Unavailable { reason: format!("unexpected answer {other:?}") })
            }
            // Perhaps a session was opened, but the operation was not sent.
            Err(ClientError::Unknown { reason }) => Err(ClientError::Unavailable { reason }),
            Err(error) => Err(error),
        }
    }

    /// Sends the request to one server after the other until there is an outcome. Also returns whether an earlier
    /// attempt may have taken effect.
    async fn call(
        &mut self,
        request: &Request<A::Command>,
        mode: ReadMode,
        deadline: Instant,
    ) -> Result<(Outcome<A::Answer>, bool), ClientError> {
        let reads = matches!(&request.operation, Operation::Command(command) if A::is_read(command));
        let mut may_have_run = false;
        let mut attempts = 0;
        let mut mismatched = BTreeSet::new();
        loop {
            let server = self.target();
            let until = deadline.min(Instant::now() + self.settings.attempt_timeout);
            let attempt = self.transport.execute(&server, request.clone(), mode);
            let failure = match time::timeout_at(until, attempt).await {
                Ok(Ok(outcome)) => {
                    self.believed_leader = Some(server);
                    return Ok((outcome, may_have_run));
                }
                Ok(Err(failure)) => failure,
                Err(_) => {
                    Failure::Unknown { reason: format!("{server} did not answer in time"), leader: None }
                }
            };
            may_have_run |= !reads && matches!(failure, Failure::Unknown { .. });
            let hopeless = match failure {
                Failure::Invalid(_) => true,
                Failure::ProtocolMismatch(_) | Failure::OtherCluster(_) => {
                    mismatched.insert(server.clone());
                    // Another attempt is useless only if no server fits the client.
                    self.transport.servers().iter().all(|server| mismatched.contains(server))
                }
                _ => false,
            };
            let hinted = self.redirect(&failure, &server, attempts);
            // Follow the first hint at once. If servers keep redirecting the client, wait for an election to end.
            let pause = if hinted && attempts == 0 { Duration::ZERO } else { pause(attempts) };
            attempts += 1;
            // An attempt just before the deadline would time out, and turn a known failure into an unknown outcome.
            let shortest_attempt = self.settings.operation_timeout / 20;
            if hopeless || deadline <= Instant::now() + pause + shortest_attempt {
                let reason = failure.to_string();
                // A failure describes its own attempt, and says nothing about earlier ones.
                return Err(if may_have_run {
                    ClientError::Unknown { reason }
                } else if hopeless {
                    ClientError::Refused { reason }
                } else {
                    ClientError::Unavailable { reason }
                });
            }
            time::sleep(pause).await;
        }
    }

    /// The server for the next attempt. It is the presumed leader if there is one, and otherwise the next server in
    /// turn.
    pub(crate) fn target(&self) -> String {
        if let Some(believed_leader) = &self.believed_leader {
            return believed_leader.clone();
        }
        let servers = self.transport.servers();
        servers.get(self.next_server % servers.len().max(1)).cloned().unwrap_or_default()
    }

    /// Chooses the server for the next attempt. Returns whether the failure named it.
    fn redirect(&mut self, failure: &Failure, server: &str, attempts: u32) -> bool {
        let hint = match failure {
            Failure::NotLeader { leader } | Failure::Unknown { leader, .. } => leader.clone(),
            // The server is the leader, and will accept requests again.
            Failure::RetryLater(_) | Failure::Invalid(_) => Some(server.to_owned()),
            Failure::Unreachable(_) | Failure::ProtocolMismatch(_) | Failure::OtherCluster(_) => None,
        };
        // Ignore every other hint: two servers that each take the other one for the leader would redirect the client
        // forever.
        self.believed_leader = hint.filter(|_| attempts.is_multiple_of(2));
        if self.believed_leader.is_none() {
            self.next_server = self.next_server.wrapping_add(1);
        }
        self.believed_leader.is_some()
    }
}

/// Exponential backoff with jitter.
fn pause(attempts: u32) -> Duration {
    let most = PAUSE * (1 << attempts.min(PAUSE_DOUBLINGS));
    let half = most.as_millis() as u64 / 2;
    Duration::from_millis(half + crate::randomness::random_below(half + 1))
}
