//! Reads the bytes of a connection, to learn what a client asks for and which of its writes take effect.

pub(super) mod plain_text;
mod postgres;
mod sql;
mod redis;
mod redis_commands;
mod reader;
mod text_in_bytes;
pub(crate) mod wording;

#[cfg(test)]
mod tests;

use super::keys::Key;
use postgres::Postgres;
use redis::Redis;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::exchange::Effect;

/// The most writes that the label of a commit names.
const NAMED_WRITES_MAX: usize = 4;

/// A connection to a database whose protocol is known.
#[derive(Debug)]
pub(super) enum Database {
    Postgres(Box<Postgres>),
    Redis(Box<Redis>),
}

/// What a request in text asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Endpoint {
    /// For HTTP, the method and the path without ids, such as `POST /accounts/#`.
    pub(super) route: String,
    /// The operation that its body names.
    pub(super) operation: Option<String>,
}

/// What a write changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Change {
    /// Such as `INSERT INTO orders`.
    pub(super) label: String,
    /// `None` unless it is an HTTP request.
    pub(super) endpoint: Option<Endpoint>,
    /// The table, or the pattern of the key or the file. Empty for HTTP, where any request may undo any other.
    pub(super) object: String,
    pub(super) nature: Nature,
    /// Its rows, arguments or bytes, which grow if one write stands for a batch of work. `None` if they need not.
    pub(super) size: Option<usize>,
    pub(super) key: Option<Key>,
    /// The command that must follow before it takes effect, if it is part of a transaction.
    pub(super) commit: Option<&'static str>,
    /// Whether its bytes don't show that it is a write, so that only the behaviour of its callee can.
    pub(super) needs_proof: bool,
}

/// What happens if a write is made twice, or is the only one that a request makes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Nature {
    /// Making it twice is the same as making it once.
    Repeatable,
    /// A repeatable write that deletes a key.
    Removal,
    /// It adds something each time, as `INSERT` and `INCR` do.
    Cumulative,
    /// It adds an element to a list or a stream, which may be a queue of jobs.
    Push,
    /// It takes an element out of a queue.
    Take,
    /// It adds a file, which does no harm until something refers to it.
    NewFile,
    /// It has changed stored content, which may or may not have been an addition.
    Rewrite,
    /// A request to a service. Its effects are the writes that the callee makes for it.
    Call,
    /// A script or a procedure, which may recognize a repetition.
    #[default]
    Unknown,
}

impl Change {
    /// Whether it adds to a number in Redis, which says nothing about one piece of work.
    pub(super) fn is_counter(&self) -> bool {
        self.key.is_some() && self.nature == Nature::Cumulative
    }
}

impl Nature {
    /// Whether the data shows it if a write is made twice.
    pub(super) fn accumulates(self) -> bool {
        matches!(self, Self::Cumulative | Self::Push | Self::NewFile | Self::Rewrite)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// The write or its commit has not reached the server.
    Sent,
    /// The server has received all that it needs, and has not said what it did.
    Possible,
    Done,
    /// The server has rejected it or rolled it back.
    Refused,
    /// The request found nothing to change.
    NoEffect,
    /// It was no write after all, or another one stands for it, as when a temporary file gets its real name.
    Superseded,
}

/// One thing that a client asks a database to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Statement {
    /// A short name for reports. `None` for housekeeping, such as `BEGIN`.
    pub(super) label: Option<String>,
    /// The words by which a scenario can select it.
    pub(super) text: String,
    pub(super) effect: Effect,
}

/// What one piece of data has shown. Writes are numbered across all connections of a run.
#[derive(Debug, Default)]
pub(super) struct Decoded {
    /// The number of the first of the `changes`.
    pub(super) first_number: usize,
    pub(super) changes: Vec<Change>,
    pub(super) statements: Vec<Statement>,
    /// The writes that can take effect once the server receives this data.
    pub(super) committing: Vec<usize>,
    pub(super) outcomes: Vec<(usize, Outcome)>,
    /// How many rows the server has counted for some of the writes.
    pub(super) sizes: Vec<(usize, usize)>,
    /// The number that each `INCR` has returned.
    pub(super) counts: Vec<(usize, String)>,
    /// The keys that were set to expire, each with its lifetime.
    pub(super) expiries: Vec<(String, Span)>,
}

impl Database {
    /// Recognizes the protocol by the first bytes that a client sends.
    pub(super) fn of(data: &[u8], port: u16) -> Option<Self> {
        if Postgres::begins_with(data) {
            Some(Self::Postgres(Box::default()))
        } else {
            Redis::begins_with(data, port).then(|| Self::Redis(Box::default()))
        }
    }

    pub(super) fn read_request(&mut self, data: &[u8], decoded: &mut Decoded) {
        match self {
            Self::Postgres(postgres) => postgres.read_request(data, decoded),
            Self::Redis(redis) => redis.read_request(data, decoded),
        }
    }

    pub(super) fn read_reply(&mut self, data: &[u8], decoded: &mut Decoded) {
        match self {
            Self::Postgres(postgres) => postgres.read_reply(data, decoded),
            Self::Redis(redis) => redis.read_reply(data, decoded),
        }
    }

    pub(super) fn is_in_transaction(&self) -> bool {
        match self {
            Self::Postgres(postgres) => postgres.is_in_transaction(),
            Self::Redis(redis) => redis.is_in_transaction(),
        }
    }

    pub(super) fn is_encrypted(&self) -> bool {
        matches!(self, Self::Postgres(postgres) if postgres.is_encrypted())
    }
}

impl Statement {
    /// A commit is named after its writes, because all commits look the same.
    fn commit(verb: &str, labels: impl Iterator<Item = String>) -> Self {
        let mut named = Vec::new();
        for label in labels {
            if named.len() < NAMED_WRITES_MAX && !named.contains(&label) {
                named.push(label);
            }
        }
        let text = format!("{verb} ({})", named.join(", "));
        Self { label: Some(text.clone()), text, effect: Effect::Write }
    }
}

impl Decoded {
    /// Returns the number of the new write.
    pub(super) fn add(&mut self, change: Change) -> usize {
        self.changes.push(change);
        self.first_number + self.changes.len() - 1
    }

    pub(super) fn settle(&mut self, writes: impl IntoIterator<Item = usize>, outcome: Outcome) {
        self.outcomes.extend(writes.into_iter().map(|number| (number, outcome)));
    }
}
