//! Manages the driver's connections to servers: logging in, sending statements, and keeping idle connections for reuse.

use super::wire::{Failure, Parsed, Reply, ServerError};
use super::{http, postgresql, redis};
use crate::io::DriverStream;
use crate::kernel::Kernel;
use seaworthy_wire::requests::{Connection, Protocol, Statement};
use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;

/// The size limit for a reply. It leaves ample room for the longest value, which is 8 MiB.
const REPLY_MAX: usize = 64 << 20;

/// How many unexpected bytes an error quotes.
const QUOTED_BYTES_MAX: usize = 200;

/// The pool of idle connections, with the settings for opening new ones.
pub(in crate::driver) struct Links {
    pub(super) connection: Connection,
    idle: BTreeMap<(Protocol, SocketAddr), Link>,
}

/// One connection to a server.
pub(super) struct Link {
    protocol: Protocol,
    pub(super) address: SocketAddr,
    stream: DriverStream,
    /// The messages that are waiting for a reply. The last one is the statement, and the others belong to the login.
    messages: VecDeque<Vec<u8>>,
    /// How many bytes of the first message have been sent.
    sent: usize,
    received: Vec<u8>,
    /// Whether the connection served an earlier request, so the server may have dropped it since.
    pub(super) is_reused: bool,
    pub(super) is_in_transaction: bool,
    /// Whether the connection can't take any more statements.
    pub(super) is_spent: bool,
}

impl Links {
    pub(in crate::driver) fn new(connection: &Connection) -> Self {
        Self { connection: connection.clone(), idle: BTreeMap::new() }
    }

    /// Closes each idle connection that the server has closed, or on which it sent something unexpected. A stopping
    /// server may be waiting for this.
    pub(in crate::driver) fn close_stale(&mut self, kernel: &mut Kernel) {
        self.idle.retain(|_, link| {
            link.stream.receive(kernel, &mut link.received);
            let is_usable = link.is_usable();
            if !is_usable {
                link.stream.close(kernel);
            }
            is_usable
        });
    }

    pub(in crate::driver) fn close_all(&mut self, kernel: &mut Kernel) {
        std::mem::take(&mut self.idle).values().for_each(|link| link.stream.close(kernel));
    }

    /// Takes an idle connection from the pool, or opens a new one.
    pub(super) fn take(
        &mut self,
        kernel: &mut Kernel,
        protocol: Protocol,
        address: SocketAddr,
    ) -> Result<Link, Failure> {
        self.close_stale(kernel);
        if let Some(link) = self.idle.remove(&(protocol, address)) {
            return Ok(link);
        }
        Ok(Link {
            protocol,
            address,
            messages: match protocol {
                Protocol::Http => VecDeque::new(),
                Protocol::Redis => redis::login(&self.connection).into(),
                Protocol::Postgresql => [postgresql::startup(&self.connection)?].into(),
            },
            stream: DriverStream::connect(kernel, address),
            sent: 0,
            received: Vec::new(),
            is_reused: false,
            is_in_transaction: false,
            is_spent: false,
        })
    }

    /// Puts a usable connection into the pool and closes the one that it replaces. Any other connection is closed.
    pub(super) fn give_back(&mut self, kernel: &mut Kernel, link: Link) {
        let unneeded = if link.is_usable() {
            self.idle.insert((link.protocol, link.address), Link { is_reused: true, ..link })
        } else {
            Some(link)
        };
        if let Some(link) = unneeded {
            link.stream.close(kernel);
        }
    }
}

impl Link {
    pub(super) fn enqueue(&mut self, statement: Vec<u8>) {
        self.messages.push_back(statement);
    }

    /// Whether the server may have received a statement that it hasn't answered.
    pub(super) fn has_sent_statement(&self) -> bool {
        self.messages.len() == 1 && 0 < self.sent
    }

    /// Finishes the login if necessary, sends as much as possible, and returns the reply to the queued statement.
    pub(super) fn reply(
        &mut self,
        kernel: &mut Kernel,
        statement: &Statement,
        connection: &Connection,
    ) -> Result<Reply, Failure> {
        self.log_in(kernel, connection)?;
        self.next_reply(kernel, Some(statement))
    }

    /// Exchanges the messages that are queued before the statement.
    fn log_in(&mut self, kernel: &mut Kernel, connection: &Connection) -> Result<(), Failure> {
        while 1 < self.messages.len() {
            match self.next_reply(kernel, None) {
                // PostgreSQL asks for credentials before it completes its reply, so send them as the current message.
                Err(Failure::Incomplete)
                    if self.protocol == Protocol::Postgresql
                        && let Some(answer) = postgresql::answer_to(&self.received, connection)? =>
                {
                    self.messages[0] = answer;
                    self.sent = 0;
                    self.received.clear();
                }
                Ok(Reply { content: Err(ServerError { code, message, .. }), .. }) => {
                    return Err(Failure::Broken(format!("the login is rejected: {code} {message}")));
                }
                Ok(_) => {}
                Err(failure) => return Err(failure),
            }
        }
        Ok(())
    }

    /// Sends the first message, and takes its reply. `statement` is `None` if the message belongs to the login.
    fn next_reply(&mut self, kernel: &mut Kernel, statement: Option<&Statement>) -> Result<Reply, Failure> {
        self.stream.receive(kernel, &mut self.received);
        if self.sent == 0 && !self.received.is_empty() {
            let start = self.received[..self.received.len().min(QUOTED_BYTES_MAX)].escape_ascii();
            return Err(Failure::Broken(format!("the server has sent this unasked: {start}")));
        }
        self.sent += self.stream.send(kernel, &self.messages[0][self.sent..]);
        let (reply, length) =
            self.parse(statement).map_err(|failure| match (failure, self.stream.end()) {
                (Failure::Incomplete, Some(Ok(()))) => {
                    Failure::Broken("the server has closed the connection".into())
                }
                (Failure::Incomplete, Some(Err(error))) => {
                    Failure::Broken(format!("{} at {}", error.kind(), self.address))
                }
                (Failure::Incomplete, None) if REPLY_MAX < self.received.len() => {
                    Failure::Broken("the reply is longer than 64 MiB".into())
                }
                (failure, _) => failure,
            })?;
        self.received.drain(..length);
        // A server may reject a statement before it has read all of it. It would take the next one for the rest.
        let is_partly_sent = self.sent < self.messages[0].len();
        self.is_spent |= reply.is_last || is_partly_sent;
        self.messages.pop_front();
        self.sent = 0;
        self.is_in_transaction = reply.is_in_transaction;
        Ok(reply)
    }

    fn parse(&self, statement: Option<&Statement>) -> Parsed {
        let bytes = &self.received;
        match statement {
            _ if bytes.is_empty() => Err(Failure::Incomplete),
            Some(Statement::Http(request)) => http::parse(bytes, request, self.stream.end() == Some(Ok(()))),
            Some(Statement::Redis(words)) => {
                redis::parse(bytes, words[0].literal().unwrap_or_default(), self.is_in_transaction)
            }
            // The login has no command word, and is outside any transaction.
            _ if self.protocol == Protocol::Redis => redis::parse(bytes, "", false),
            _ => postgresql::parse(bytes),
        }
    }

    fn is_usable(&self) -> bool {
        self.messages.is_empty()
            && self.received.is_empty()
            && !self.is_in_transaction
            && !self.is_spent
            && self.stream.end().is_none()
    }
}
