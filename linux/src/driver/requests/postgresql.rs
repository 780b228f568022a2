//! PostgreSQL's protocol 3.0: the extended query, with parameters and results as text.

use super::wire::{Content, Failure, Parsed, Reply, ServerError, take, text};
use seaworthy_protocol::requests::Connection;
use serde_json::Value;

const VERSION: u32 = 3 << 16;

/// The numbers of types in `pg_type`. The arrays are those of integers, `text`, `varchar` and `numeric`.
const BOOLEAN: u32 = 16;
const JSON: [u32; 2] = [114, 3802];
const ARRAYS: [u32; 6] = [1005, 1007, 1016, 1009, 1015, 1231];

/// The request for a password in clear text.
pub(super) const ASKS_FOR_PASSWORD: &[u8] = b"R\0\0\0\x08\0\0\0\x03";

pub(super) fn startup(Connection { user, database, .. }: &Connection) -> Vec<u8> {
    let (user, database) = (user.as_deref().unwrap_or("user"), database.as_deref().unwrap_or("postgres"));
    let settings = format!("user\0{user}\0database\0{database}\0client_encoding\0UTF8\0\0");
    message(b"", &[&VERSION.to_be_bytes(), settings.as_bytes()])
}

pub(super) fn password(connection: &Connection) -> Result<Vec<u8>, Failure> {
    let lacking = || Failure::Mistake("the server asks for a password; set `connection.password`".into());
    Ok(message(b"p", &[connection.password.as_ref().ok_or_else(lacking)?.as_bytes(), b"\0"]))
}

/// Parse, Bind, Describe, Execute and Sync, for a statement and a portal without names. The server infers all types.
pub(super) fn encode(statement: &str, parameters: &[Option<String>]) -> Vec<u8> {
    let mut values = Vec::from((parameters.len() as u16).to_be_bytes());
    for parameter in parameters {
        values.extend(parameter.as_ref().map_or(-1, |text| text.len() as i32).to_be_bytes());
        values.extend_from_slice(parameter.as_deref().unwrap_or_default().as_bytes());
    }
    [
        message(b"P", &[&[0], statement.as_bytes(), &[0; 3]]),
        message(b"B", &[&[0; 4], &values, &[0; 2]]),
        message(b"D", &[b"P\0"]),
        message(b"E", &[&[0; 5]]),
        message(b"S", &[]),
    ]
    .concat()
}

fn message(tag: &[u8], parts: &[&[u8]]) -> Vec<u8> {
    let body = parts.concat();
    [tag, &(body.len() as u32 + 4).to_be_bytes(), &body].concat()
}

/// A reply ends with ReadyForQuery, because the commit of a single statement can fail after its CommandComplete.
pub(super) fn parse(bytes: &[u8]) -> Parsed {
    let invalid = || Failure::not_in("PostgreSQL's protocol", bytes);
    let mut rest = bytes;
    let (mut column_type, mut rows, mut count, mut error) = (None, Vec::new(), None, None);
    let (is_in_transaction, is_last) = loop {
        let tag = take(&mut rest, 1)?[0];
        if !b"RSKNA12nITDCEZ".contains(&tag) {
            return Err(invalid());
        }
        let length =
            number(take(&mut rest, 4)?).and_then(|length| length.checked_sub(4)).ok_or_else(invalid)?;
        let body = take(&mut rest, length as usize)?;
        match tag {
            b'R' if number(body) != Some(0) => {
                let mistake = "the server asks for a login such as SCRAM or MD5, and requests support only the methods \
                               `trust` and `password` of pg_hba.conf";
                return Err(Failure::Mistake(mistake.into()));
            }
            b'T' => column_type = Some(type_of_first_column(body).unwrap_or(0)),
            b'D' => rows.push(first_column(body, column_type.unwrap_or(0)).ok_or_else(invalid)?),
            b'C' => {
                count = text(body).trim_end_matches('\0').rsplit(' ').next().and_then(|it| it.parse().ok())
            }
            b'E' => {
                let field = |name: u8| {
                    body.split(|byte| *byte == 0).find_map(|it| it.strip_prefix(&[name])).map(text)
                };
                let [code, message] = [b'C', b'M'].map(|name| field(name).unwrap_or_default());
                error = Some(ServerError { code, message, redirect: None });
                if matches!(field(b'V').or_else(|| field(b'S')).as_deref(), Some("FATAL" | "PANIC")) {
                    break (false, true);
                }
            }
            b'Z' => break (body != b"I", false),
            _ => {}
        }
    };
    let content = match column_type {
        None => count.map_or(Content::Nothing, Content::Count),
        Some(_) if rows.len() <= 1 => Content::Value(rows.pop().into()),
        Some(_) => Content::Value(rows.into()),
    };
    Ok((
        Reply { content: error.map_or(Ok(content), Err), is_in_transaction, is_last },
        bytes.len() - rest.len(),
    ))
}

fn number(bytes: &[u8]) -> Option<u32> {
    bytes.first_chunk().copied().map(u32::from_be_bytes)
}

/// It follows the number of columns, and the name, the table and the position of the first.
fn type_of_first_column(description: &[u8]) -> Option<u32> {
    let column = description.get(2..)?;
    number(column.get(memchr::memchr(0, column)? + 7..)?)
}

/// `None` if the row is cut off.
fn first_column(row: &[u8], column_type: u32) -> Option<Value> {
    let Some(length) = number(row.get(2..)?).filter(|length| *length != u32::MAX) else {
        return Some(Value::Null);
    };
    let text = text(row.get(6..6 + length as usize)?);
    Some(match column_type {
        BOOLEAN => (text == "t").into(),
        _ if JSON.contains(&column_type) => serde_json::from_str(&text).unwrap_or(text.into()),
        _ if ARRAYS.contains(&column_type) && !text.contains('"') => {
            text.trim_matches(['{', '}']).split_terminator(',').collect()
        }
        _ => text.into(),
    })
}
