//! Follows a connection to PostgreSQL, in the simple and in the extended protocol, to learn which writes it commits.

pub(super) mod wording;

use super::reader::Reader;
use super::sql::{Sql, SqlKind, statements};
use super::{Change, Decoded, Nature, Outcome, Statement};
use seaworthy_engine::scenarios::exchange::Effect;
use std::collections::{BTreeMap, VecDeque};

/// The codes with which a client asks for TLS or GSSAPI encryption.
const ENCRYPTION_REQUESTS: [u32; 2] = [80_877_103, 80_877_104];

/// The major version of the protocol, which is the upper half of a startup message's code.
const VERSION: u32 = 3;

/// How much of a query is read. Only a query with very many statements can have a write after that.
const QUERY_MAX: usize = 1 << 20;

/// How much is read of a message that names a portal and a prepared statement.
const NAMES_MAX: usize = 256;

/// How much is read of a message with a command's tag or the status of the transaction.
const STATUS_MAX: usize = 64;

/// A startup message begins with its length and its code, in four bytes each.
const STARTUP_HEADER_BYTES: usize = 8;
const STARTUP_CODE_OFFSET: usize = 4;

// The types of the client's messages.
const QUERY: u8 = b'Q';
const PARSE: u8 = b'P';
const BIND: u8 = b'B';
const EXECUTE: u8 = b'E';
const SYNC: u8 = b'S';
const COPY_DONE: u8 = b'c';
const COPY_FAIL: u8 = b'f';

// The types of the server's messages.
const COMMAND_COMPLETE: u8 = b'C';
const EMPTY_QUERY_RESPONSE: u8 = b'I';
const PORTAL_SUSPENDED: u8 = b's';
const ERROR_RESPONSE: u8 = b'E';
const READY_FOR_QUERY: u8 = b'Z';

#[derive(Debug, Default)]
pub(crate) struct Postgres {
    stage: Stage,
    requests: Reader,
    replies: Reader,
    prepared: BTreeMap<String, Sql>,
    portals: BTreeMap<String, Sql>,
    /// Whether a transaction is open once the server has executed all that the client has sent.
    in_transaction: bool,
    /// The writes that the client has sent in that transaction, each with its number.
    sent_writes: Vec<(usize, Change)>,
    /// Whether the server is reading the rows of a `COPY`, during which it ignores `Sync`.
    is_copying: bool,
    /// What the server has yet to answer, in order.
    pending: VecDeque<Pending>,
    /// The writes that the server has executed and not yet committed.
    uncommitted: Vec<usize>,
    /// The name of each savepoint, with the number of uncommitted writes before it.
    savepoints: Vec<(String, usize)>,
    /// Whether the server has reported an error since it was last ready for a query.
    has_failed: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Stage {
    #[default]
    Startup,
    AsksForEncryption,
    Encrypted,
    Queries,
}

#[derive(Debug)]
enum Pending {
    /// The number of each write, and whether the server counts its rows.
    Writes(Vec<(usize, bool)>),
    Statement(SqlKind),
    /// The end of a query, or a `Sync` message.
    Ready,
}

impl Postgres {
    /// Whether a connection that begins with these bytes speaks this protocol.
    pub(super) fn begins_with(data: &[u8]) -> bool {
        let is_known = |code| ENCRYPTION_REQUESTS.contains(&code) || code >> 16 == VERSION;
        data.starts_with(&[0, 0]) && number_at(data, STARTUP_CODE_OFFSET).is_some_and(is_known)
    }

    pub(super) fn is_encrypted(&self) -> bool {
        self.stage == Stage::Encrypted
    }

    pub(super) fn is_in_transaction(&self) -> bool {
        self.in_transaction
    }

    pub(super) fn read_request(&mut self, data: &[u8], decoded: &mut Decoded) {
        self.requests.push(data);
        while self.read_client_message(decoded).is_some() {}
    }

    pub(super) fn read_reply(&mut self, data: &[u8], decoded: &mut Decoded) {
        if self.stage == Stage::AsksForEncryption {
            let is_declined = data.starts_with(b"N");
            self.stage = if is_declined { Stage::Startup } else { Stage::Encrypted };
            return;
        }
        self.replies.push(data);
        while self.read_server_message(decoded).is_some() {}
    }

    /// Reads a login or a request for encryption. `None` if the message is not complete yet.
    fn read_startup_message(&mut self, decoded: &mut Decoded) -> Option<()> {
        let length = (number_at(self.requests.unread(), 0)? as usize).max(STARTUP_HEADER_BYTES);
        let header = self.requests.take(length, STARTUP_HEADER_BYTES)?;
        let code = number_at(&header, STARTUP_CODE_OFFSET)?;
        if ENCRYPTION_REQUESTS.contains(&code) {
            self.stage = Stage::AsksForEncryption;
        } else {
            self.stage = Stage::Queries;
            self.pending.push_back(Pending::Ready);
            decoded.statements.push(Statement { label: None, text: "login".into(), effect: Effect::Read });
        }
        Some(())
    }

    /// `None` if no complete message is left.
    fn read_client_message(&mut self, decoded: &mut Decoded) -> Option<()> {
        if self.stage != Stage::Queries {
            return self.read_startup_message(decoded);
        }
        let kept = |kind| match kind {
            QUERY | PARSE => QUERY_MAX,
            BIND | EXECUTE => NAMES_MAX,
            _ => 0,
        };
        let (kind, body) = next_message(&mut self.requests, kept)?;
        let mut strings = body.split(|byte| *byte == 0).map(String::from_utf8_lossy);
        let mut next_string = || strings.next().unwrap_or_default().into_owned();
        match kind {
            QUERY => {
                for sql in statements(&next_string()) {
                    self.execute(sql, decoded);
                }
                self.pending.push_back(Pending::Ready);
            }
            PARSE => {
                let name = next_string();
                let query = next_string();
                match statements(&query).pop() {
                    Some(sql) => self.prepared.insert(name, sql),
                    None => self.prepared.remove(&name),
                };
            }
            BIND => {
                let portal = next_string();
                let statement_name = next_string();
                if let Some(sql) = self.prepared.get(&statement_name) {
                    self.portals.insert(portal, sql.clone());
                }
            }
            EXECUTE => match self.portals.remove(&next_string()) {
                Some(sql) => {
                    self.is_copying = sql.awaits_rows;
                    self.execute(sql, decoded);
                }
                // The client fetches more rows, or the statement is empty.
                None => self.pending.push_back(Pending::Statement(SqlKind::Other)),
            },
            SYNC if !self.is_copying => self.pending.push_back(Pending::Ready),
            COPY_DONE | COPY_FAIL => self.is_copying = false,
            _ => {}
        }
        Some(())
    }

    fn execute(&mut self, sql: Sql, decoded: &mut Decoded) {
        let prepared = if let SqlKind::Execute(name) = &sql.kind { self.prepared.get(name) } else { None };
        let Sql { kind, label, text, .. } = prepared.cloned().unwrap_or(sql);
        let mut statement = Statement { label: None, text, effect: Effect::Read };
        let mut numbers = Vec::new();
        match &kind {
            SqlKind::Writes(writes) => {
                for write in writes {
                    // Without a count of rows, nothing shows whether a condition has kept it from writing.
                    let nature = if write.is_counted { write.change.nature } else { Nature::Unknown };
                    let commit = self.in_transaction.then_some("COMMIT");
                    let number = decoded.add(Change { nature, commit, ..write.change.clone() });
                    numbers.push((number, write.is_counted));
                    if self.in_transaction {
                        self.sent_writes.push((number, write.change.clone()));
                    } else {
                        decoded.committing.push(number);
                    }
                }
                statement.effect = if self.in_transaction { Effect::Uncommitted } else { Effect::Write };
                statement.label = Some(label);
            }
            SqlKind::Begin => self.in_transaction = true,
            SqlKind::Commit => {
                self.in_transaction = false;
                decoded.committing.extend(self.sent_writes.iter().map(|(number, _)| *number));
                // Name the commit after its certain writes, if it has any.
                if self.sent_writes.iter().any(|(_, change)| !change.needs_proof) {
                    self.sent_writes.retain(|(_, change)| !change.needs_proof);
                }
                if !self.sent_writes.is_empty() {
                    statement =
                        Statement::commit("COMMIT", self.sent_writes.drain(..).map(|(_, it)| it.label));
                }
            }
            SqlKind::Rollback => {
                self.in_transaction = false;
                self.sent_writes.clear();
            }
            SqlKind::Prepare(name, sql) => {
                self.prepared.insert(name.clone(), (**sql).clone());
            }
            SqlKind::Savepoint(_) | SqlKind::RollbackTo(_) => {}
            // Statements without a table, such as `SET` or a pool's `SELECT 1`, are housekeeping.
            SqlKind::Execute(_) | SqlKind::Other => {
                let names_table = label.contains(' ');
                statement.label = names_table.then_some(label);
            }
        }
        self.pending.push_back(if numbers.is_empty() {
            Pending::Statement(kind)
        } else {
            Pending::Writes(numbers)
        });
        decoded.statements.push(statement);
    }

    /// `None` if no complete message is left.
    fn read_server_message(&mut self, decoded: &mut Decoded) -> Option<()> {
        let kept = |kind| if matches!(kind, COMMAND_COMPLETE | READY_FOR_QUERY) { STATUS_MAX } else { 0 };
        let (kind, body) = next_message(&mut self.replies, kept)?;
        match kind {
            // Each of these ends one execution.
            COMMAND_COMPLETE | EMPTY_QUERY_RESPONSE | PORTAL_SUSPENDED
                if !matches!(self.pending.front(), Some(Pending::Ready)) =>
            {
                self.complete(&body, decoded);
            }
            ERROR_RESPONSE => {
                self.has_failed = true;
                self.is_copying = false;
            }
            READY_FOR_QUERY => {
                let is_idle = body == b"I";
                self.become_ready(is_idle, decoded);
            }
            _ => {}
        }
        Some(())
    }

    /// `tag` is the server's summary of the statement, such as `UPDATE 3`.
    fn complete(&mut self, tag: &[u8], decoded: &mut Decoded) {
        match self.pending.pop_front() {
            Some(Pending::Writes(writes)) => {
                let tag = String::from_utf8_lossy(tag);
                let rows = tag.trim_end_matches('\0').rsplit(' ').next().and_then(|it| it.parse().ok());
                for (number, is_counted) in writes {
                    match rows {
                        Some(0) if is_counted => decoded.settle([number], Outcome::NoEffect),
                        Some(rows) if is_counted => {
                            decoded.sizes.push((number, rows));
                            self.uncommitted.push(number);
                        }
                        _ => self.uncommitted.push(number),
                    }
                }
            }
            // The server answers `ROLLBACK` to the commit of a transaction that has failed.
            Some(Pending::Statement(SqlKind::Commit | SqlKind::Rollback)) => {
                self.end_transaction(tag.starts_with(b"COMMIT"), decoded);
            }
            Some(Pending::Statement(SqlKind::Savepoint(name))) => {
                self.savepoints.push((name, self.uncommitted.len()));
            }
            Some(Pending::Statement(SqlKind::RollbackTo(name))) => {
                if let Some(place) = self.savepoints.iter().rposition(|(it, _)| *it == name) {
                    self.savepoints.truncate(place + 1);
                    let (_, earlier_writes) = self.savepoints[place];
                    decoded.settle(self.uncommitted.split_off(earlier_writes), Outcome::Refused);
                }
            }
            _ => {}
        }
    }

    fn become_ready(&mut self, is_idle: bool, decoded: &mut Decoded) {
        // After an error, the server skips the remaining statements.
        while let Some(skipped) = self.pending.pop_front().filter(|it| !matches!(it, Pending::Ready)) {
            if let Pending::Writes(writes) = skipped {
                decoded.settle(writes.into_iter().map(|(number, _)| number), Outcome::Refused);
            }
        }
        let has_failed = std::mem::take(&mut self.has_failed);
        if is_idle {
            self.end_transaction(!has_failed, decoded);
        }
        if self.pending.is_empty() {
            self.in_transaction = !is_idle;
        }
    }

    fn end_transaction(&mut self, is_committed: bool, decoded: &mut Decoded) {
        let outcome = if is_committed { Outcome::Done } else { Outcome::Refused };
        decoded.settle(self.uncommitted.drain(..), outcome);
        self.savepoints.clear();
    }
}

/// The type of the next message, and as much of its body as `kept` asks for that type.
fn next_message(reader: &mut Reader, kept: impl Fn(u8) -> usize) -> Option<(u8, Vec<u8>)> {
    // The header is one byte for the type, and four for the length, which doesn't count the type.
    const HEADER: usize = 5;
    let kind = *reader.unread().first()?;
    let length = (number_at(reader.unread(), 1)? as usize).saturating_add(1).max(HEADER);
    let mut message = reader.take(length, HEADER + kept(kind))?;
    Some((kind, message.split_off(HEADER)))
}

fn number_at(data: &[u8], place: usize) -> Option<u32> {
    Some(u32::from_be_bytes(*data.get(place..)?.first_chunk()?))
}
