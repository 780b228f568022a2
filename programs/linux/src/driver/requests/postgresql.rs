//! Implements the client side of PostgreSQL's protocol 3.0: the login, and extended queries with text parameters and
//! results.

use super::scram;
use super::wire::{Content, Failure, Parsed, Reply, ServerError, take, text};
use bytes::BytesMut;
use fallible_iterator::FallibleIterator;
use postgres_protocol::authentication::md5_hash;
use postgres_protocol::authentication::sasl::SCRAM_SHA_256;
use postgres_protocol::message::backend::{DataRowBody, ErrorResponseBody, Header, Message};
use postgres_protocol::message::frontend;
use postgres_protocol::{IsNull, Oid};
use seaworthy_wire::requests::Connection;
use serde_json::Value;
use std::io;

// Type ids from `pg_type`. The array types are for integers, `text`, `varchar` and `numeric`.
const BOOLEAN: Oid = 16;
const JSON: [Oid; 2] = [114, 3802];
const ARRAYS: [Oid; 6] = [1005, 1007, 1016, 1009, 1015, 1231];

/// Stands for the type of a column that the server hasn't described.
const NO_TYPE: Oid = 0;

/// The name of the unnamed statement and of the unnamed portal.
const UNNAMED: &str = "";
/// The kind of object that a Describe message asks about.
const PORTAL: u8 = b'P';
const NO_ROW_LIMIT: i32 = 0;
/// The status in ReadyForQuery outside a transaction.
const IDLE: u8 = b'I';

/// The tags of the messages that can answer ours. Anything else is rejected immediately, because its next bytes would
/// be read as a huge length.
const TAGS: &[u8] = b"RSKNA12nITDCEZGH";

pub(super) fn startup(connection: &Connection) -> Result<Vec<u8>, Failure> {
    let database = connection.database.as_deref().unwrap_or("postgres");
    let settings = [("user", user(connection)), ("database", database), ("client_encoding", "UTF8")];
    encode_with(|bytes| frontend::startup_message(settings, bytes))
}

/// The client's next login message, if `received` contains a complete authentication request.
pub(super) fn answer_to(mut received: &[u8], connection: &Connection) -> Result<Option<Vec<u8>>, Failure> {
    let missing_password =
        || Failure::Mistake("the server asks for a password; set `connection.password`".into());
    let password = || connection.password.as_deref().ok_or_else(missing_password);
    let answer = match take_message(&mut received) {
        Ok(Message::AuthenticationCleartextPassword) => {
            let password = password()?;
            encode_with(|bytes| frontend::password_message(password.as_bytes(), bytes))
        }
        Ok(Message::AuthenticationMd5Password(body)) => {
            let hash = md5_hash(user(connection).as_bytes(), password()?.as_bytes(), body.salt());
            encode_with(|bytes| frontend::password_message(hash.as_bytes(), bytes))
        }
        Ok(Message::AuthenticationSasl(body))
            if body.mechanisms().any(|name| Ok(name == SCRAM_SHA_256)).unwrap_or(false) =>
        {
            let first = scram::first_message();
            encode_with(|bytes| frontend::sasl_initial_response(SCRAM_SHA_256, first.as_bytes(), bytes))
        }
        Ok(Message::AuthenticationSaslContinue(body)) => {
            let proof = scram::final_message(&text(body.data()), password()?)
                .ok_or_else(|| Failure::not_in("SCRAM", body.data()))?;
            encode_with(|bytes| frontend::sasl_response(proof.as_bytes(), bytes))
        }
        Ok(
            Message::AuthenticationSasl(_)
            | Message::AuthenticationGss
            | Message::AuthenticationKerberosV5
            | Message::AuthenticationScmCredential
            | Message::AuthenticationSspi,
        ) => Err(Failure::Mistake(
            "the server asks for a login that requests do not support; choose `trust`, `password`, `md5` or \
             `scram-sha-256` in pg_hba.conf"
                .into(),
        )),
        _ => return Ok(None),
    };
    answer.map(Some)
}

fn user(connection: &Connection) -> &str {
    connection.user.as_deref().unwrap_or("user")
}

/// Encodes a query as Parse, Bind, Describe, Execute and Sync messages, using the unnamed statement and portal. The
/// server infers all types.
pub(super) fn encode(statement: &str, parameters: &[Option<String>]) -> Result<Vec<u8>, Failure> {
    encode_with(|bytes| {
        let as_text = |parameter: &Option<String>, bytes: &mut BytesMut| {
            bytes.extend_from_slice(parameter.as_deref().unwrap_or_default().as_bytes());
            Ok(if parameter.is_some() { IsNull::No } else { IsNull::Yes })
        };
        frontend::parse(UNNAMED, statement, [], bytes)?;
        frontend::bind(UNNAMED, UNNAMED, [], parameters, as_text, [], bytes)
            .map_err(|_| io::Error::other("a statement has too many parameters"))?;
        frontend::describe(PORTAL, UNNAMED, bytes)?;
        frontend::execute(UNNAMED, NO_ROW_LIMIT, bytes)?;
        frontend::sync(bytes);
        Ok(())
    })
}

fn encode_with(write: impl FnOnce(&mut BytesMut) -> io::Result<()>) -> Result<Vec<u8>, Failure> {
    let mut bytes = BytesMut::new();
    write(&mut bytes)
        .map_err(|error| Failure::Mistake(format!("it cannot be sent to PostgreSQL: {error}")))?;
    Ok(bytes.into())
}

/// Parses one reply. It ends only at ReadyForQuery, because a single statement's commit can fail after CommandComplete.
pub(super) fn parse(bytes: &[u8]) -> Parsed {
    let invalid = |_| not_in_protocol(bytes);
    let mut rest = bytes;
    let mut column_type = None;
    let mut rows = Vec::new();
    let mut completion = Content::Nothing;
    let mut error = None;
    let mut is_in_transaction = false;
    let mut is_last = false;
    loop {
        match take_message(&mut rest)? {
            Message::RowDescription(body) => {
                let column = body.fields().next().map_err(invalid)?;
                column_type = Some(column.map_or(NO_TYPE, |column| column.type_oid()));
            }
            Message::DataRow(row) => {
                rows.push(first_column(&row, column_type.unwrap_or(NO_TYPE)).map_err(invalid)?)
            }
            Message::CommandComplete(body) => completion = completed(body.tag().map_err(invalid)?),
            Message::ErrorResponse(body) => {
                let code = field(&body, b'C').unwrap_or_default();
                let message = field(&body, b'M').unwrap_or_default();
                let severity = field(&body, b'V');
                let translated_severity = field(&body, b'S');
                error = Some(ServerError { code, message, redirect: None });
                if matches!(severity.or(translated_severity).as_deref(), Some("FATAL" | "PANIC")) {
                    is_last = true;
                    break;
                }
            }
            Message::ReadyForQuery(body) => {
                is_in_transaction = body.status() != IDLE;
                break;
            }
            Message::CopyInResponse(_) | Message::CopyOutResponse(_) => {
                return Err(Failure::Mistake("requests do not support COPY with the client".into()));
            }
            _ => {}
        }
    }
    let content = match column_type {
        None => completion,
        Some(_) if rows.len() <= 1 => Content::Value(rows.pop().into()),
        Some(_) => Content::Value(rows.into()),
    };
    let content = error.map_or(Ok(content), Err);
    Ok((Reply { content, is_in_transaction, is_last }, bytes.len() - rest.len()))
}

fn take_message(rest: &mut &[u8]) -> Result<Message, Failure> {
    let start = *rest;
    let invalid = |_| not_in_protocol(start);
    if start.first().is_some_and(|tag| !TAGS.contains(tag)) {
        return Err(not_in_protocol(start));
    }
    let header = Header::parse(start).map_err(invalid)?.ok_or(Failure::Incomplete)?;
    // The length doesn't count the tag.
    let whole = take(rest, 1 + header.len() as usize)?;
    Message::parse(&mut whole.into()).map_err(invalid)?.ok_or(Failure::Incomplete)
}

fn not_in_protocol(bytes: &[u8]) -> Failure {
    Failure::not_in("PostgreSQL's protocol", bytes)
}

/// Interprets the tag of a CommandComplete message, such as `INSERT 0 1`.
fn completed(tag: &str) -> Content {
    if tag == "COMMIT" {
        return Content::Committed;
    }
    tag.rsplit(' ').next().and_then(|count| count.parse().ok()).map_or(Content::Nothing, Content::Count)
}

fn field(error: &ErrorResponseBody, name: u8) -> Option<String> {
    error.fields().find(|field| Ok(field.type_() == name)).ok()?.map(|field| text(field.value_bytes()))
}

fn first_column(row: &DataRowBody, column_type: Oid) -> io::Result<Value> {
    let Some(range) = row.ranges().next()?.flatten() else { return Ok(Value::Null) };
    let text = text(&row.buffer()[range]);
    Ok(match column_type {
        BOOLEAN => (text == "t").into(),
        _ if JSON.contains(&column_type) => serde_json::from_str(&text).unwrap_or(text.into()),
        _ if ARRAYS.contains(&column_type) && !text.contains('"') => {
            text.trim_matches(['{', '}']).split_terminator(',').collect()
        }
        _ => text.into(),
    })
}
