//! One connection, as its two programs see it: what the caller has sent since the last reply, and for which request.

use super::Owner;
use super::protocols::plain_text::{Answer, RequestText, read_reply, read_request};
use super::protocols::{Change, Database, Decoded, Nature, Outcome};
use seaworthy_engine::base::time::Time;
use seaworthy_engine::scenarios::exchange::{Effect, REQUEST_GAP, TEXT_BYTES};
use seaworthy_shared_types::HostId;
use std::rc::Rc;

/// How much of a reply is searched for an error.
const REPLY_BYTES: usize = 1_024;

/// The label of each write in a protocol that has no decoder.
const UNDECODED_WRITE: &str = "undecoded write";

const POSTGRES_TERMINATE: &[u8] = b"X\0\0\0\x04";

/// One end of a connection.
#[derive(Clone, Debug)]
pub(crate) struct Party {
    pub(crate) host: HostId,
    /// The name of its service. `None` for a client, and for a node that runs the tests.
    pub(crate) service: Option<Rc<str>>,
}

#[derive(Debug)]
pub(super) struct Link {
    pub(super) caller: Party,
    pub(super) callee: Party,
    port: u16,
    protocol: Protocol,
    /// The request for which the caller has last used it.
    pub(super) owner: Option<Owner>,
    pub(super) turn: Turn,
    /// The writes that can take effect once the callee receives what was sent.
    pub(super) committing: Vec<usize>,
    /// The writes that the callee has received, and whose reply has yet to reach the caller.
    pub(super) unconfirmed: Vec<usize>,
}

#[derive(Debug)]
enum Protocol {
    /// The caller has sent nothing yet.
    Undecided,
    Database(Database),
    Text,
    Unreadable,
}

/// What the caller has sent since the last reply, and the reply to that.
#[derive(Debug, Default)]
pub(super) struct Turn {
    /// The statements for a database, or else the first [`TEXT_BYTES`] of the data.
    pub(super) text: Vec<u8>,
    pub(super) effect: Effect,
    /// A short name for reports. `None` for housekeeping.
    pub(super) label: Option<String>,
    /// The label with its place in the caller's request, once that was counted.
    pub(super) name: Option<String>,
    /// `None` unless the protocol is text.
    pub(super) request_text: Option<RequestText>,
    /// The position of the request that this is for the callee, once the callee has received it.
    pub(super) request: Option<usize>,
    /// How many syncs the callee had completed when this arrived.
    pub(super) earlier_syncs: u64,
    /// Whether the callee has begun a sync in a step that this has caused.
    pub(super) has_caused_sync: bool,
    /// The number of the write that this is, unless the callee is a database.
    write: Option<usize>,
    pub(super) sent_at: Option<Time>,
    reply: Vec<u8>,
    pub(super) answer: Option<Answer>,
}

impl Link {
    pub(super) fn new(caller: Party, callee: Party, port: u16, owner: Option<Owner>) -> Self {
        Self {
            caller,
            callee,
            port,
            protocol: Protocol::Undecided,
            owner,
            turn: Turn::default(),
            committing: Vec::new(),
            unconfirmed: Vec::new(),
        }
    }

    pub(super) fn is_to_database(&self) -> bool {
        matches!(self.protocol, Protocol::Database(_))
    }

    pub(super) fn is_in_transaction(&self) -> bool {
        matches!(&self.protocol, Protocol::Database(database) if database.is_in_transaction())
    }

    /// Whether the caller announces with this data that it is closing the connection. PostgreSQL's `Terminate` gets no reply.
    pub(super) fn is_goodbye(&self, data: &[u8]) -> bool {
        self.is_to_postgres() && data == POSTGRES_TERMINATE
    }

    pub(super) fn is_to_postgres(&self) -> bool {
        matches!(self.protocol, Protocol::Database(Database::Postgres(_)))
    }

    /// Whether the bytes on this connection don't tell a write from a read.
    pub(super) fn hides_writes(&self) -> bool {
        let is_http = self.turn.request_text.as_ref().is_some_and(|text| text.is_http);
        !self.is_to_database() && !is_http
    }

    pub(super) fn read_request(&mut self, now: Time, data: &[u8], decoded: &mut Decoded) {
        if matches!(self.protocol, Protocol::Undecided) {
            self.protocol = match Database::of(data, self.port) {
                Some(database) => Protocol::Database(database),
                None if read_request(data).is_some() => Protocol::Text,
                None => Protocol::Unreadable,
            };
        }
        // A new turn begins after a reply. In an unknown protocol, it also begins after a pause.
        let is_after_gap = self.hides_writes() && self.turn.sent_at.is_some_and(|at| at + REQUEST_GAP < now);
        if self.turn.answer.is_some() || is_after_gap {
            self.turn = Turn::default();
        }
        let turn = &mut self.turn;
        turn.sent_at = Some(now);
        match &mut self.protocol {
            Protocol::Database(database) => {
                database.read_request(data, decoded);
                turn.add_statements(decoded);
            }
            _ if TEXT_BYTES <= turn.text.len() => {}
            protocol => {
                turn.add_text(data);
                turn.request_text = match protocol {
                    Protocol::Text => read_request(&turn.text),
                    _ => None,
                };
                turn.follow_request_text(decoded);
            }
        }
        self.committing.append(&mut decoded.committing);
    }

    pub(super) fn read_reply(&mut self, data: &[u8], decoded: &mut Decoded) {
        let turn = &mut self.turn;
        match &mut self.protocol {
            // The server greets first, so the protocol is none of the known ones.
            Protocol::Undecided => {}
            Protocol::Database(database) => {
                database.read_reply(data, decoded);
                turn.answer = Some(Answer::Success);
                if database.is_encrypted() {
                    self.protocol = Protocol::Unreadable;
                }
            }
            Protocol::Unreadable => {
                turn.answer = Some(Answer::Success);
                decoded.settle(turn.write.take(), Outcome::Done);
            }
            Protocol::Text if REPLY_BYTES <= turn.reply.len() => {}
            Protocol::Text => {
                turn.reply.extend_from_slice(&data[..data.len().min(REPLY_BYTES - turn.reply.len())]);
                turn.answer = read_reply(&turn.reply);
                let write = turn.write;
                match turn.answer {
                    None => turn.reply.clear(),
                    Some(Answer::Success) => decoded.settle(write, Outcome::Done),
                    Some(Answer::Refusal) => decoded.settle(write, Outcome::Refused),
                    Some(Answer::Error) => decoded.settle(write, Outcome::Possible),
                }
            }
        }
    }
}

impl Turn {
    /// Whether the status of the reply says that something was created, accepted or done, rather than that here is a result.
    pub(super) fn is_acknowledged(&self) -> bool {
        let status = self.reply.split(|byte| *byte == b' ').nth(1);
        matches!(status, Some(b"201" | b"202" | b"204"))
    }

    fn add_text(&mut self, text: &[u8]) {
        self.text.extend_from_slice(&text[..text.len().min(TEXT_BYTES - self.text.len())]);
    }

    /// The statement with the strongest effect gives the turn its label.
    fn add_statements(&mut self, decoded: &mut Decoded) {
        for statement in decoded.statements.drain(..) {
            if !self.text.is_empty() {
                self.add_text(b"; ");
            }
            self.add_text(statement.text.as_bytes());
            if self.effect < statement.effect || self.label.is_none() {
                self.label = statement.label;
            }
            self.effect = self.effect.max(statement.effect);
        }
    }

    /// Derives the label, the effect and the write from the text so far. They replace the earlier ones, because the body of an HTTP
    /// request may follow later, and show another operation than its path did.
    fn follow_request_text(&mut self, decoded: &mut Decoded) {
        let text = self.request_text.as_ref();
        self.label = Some(text.map(|text| text.kind.clone()).unwrap_or_default());
        decoded.settle(self.write.take(), Outcome::Superseded);
        let undecoded = || Change {
            label: UNDECODED_WRITE.into(),
            nature: Nature::Call,
            needs_proof: true,
            ..Change::default()
        };
        let (effect, change) = match text {
            Some(text) if text.is_read() => (Effect::Read, None),
            Some(text) if text.is_http => (Effect::Write, text.change.clone()),
            _ => (Effect::Unknown, Some(undecoded())),
        };
        self.effect = effect;
        self.write = change.map(|change| decoded.add(change));
        decoded.committing.extend(self.write);
    }
}
