//! Encodes Redis commands and parses their replies (RESP2), for the requests in a system file.

use super::wire::{Content, Failure, Parsed, Redirect, Reply, ServerError, take, take_line, text};
use seaworthy_wire::requests::Connection;
use serde_json::Value;

/// How deeply arrays may be nested in a reply.
const DEPTH_MAX: usize = 16;

pub(super) fn encode(words: &[impl AsRef<str>]) -> Vec<u8> {
    let mut command = format!("*{}\r\n", words.len());
    for word in words.iter().map(AsRef::as_ref) {
        command.extend(["$", &word.len().to_string(), "\r\n", word, "\r\n"]);
    }
    command.into_bytes()
}

/// The commands with which a connection begins.
pub(super) fn login(Connection { user, password, database, .. }: &Connection) -> Vec<Vec<u8>> {
    let auth = password.as_deref().map(|password| match user {
        Some(user) => encode(&["AUTH", user, password]),
        None => encode(&["AUTH", password]),
    });
    auth.into_iter().chain(database.as_deref().map(|number| encode(&["SELECT", number]))).collect()
}

/// Parses the reply to the command called `name`.
pub(super) fn parse(bytes: &[u8], name: &str, was_in_transaction: bool) -> Parsed {
    let mut rest = bytes;
    let is = |other: &str| name.eq_ignore_ascii_case(other);
    let content = if bytes.starts_with(b"-") {
        Err(error(&text(&take_line(&mut rest)?[1..])))
    } else {
        Ok(match take_value(&mut rest, 0)? {
            Value::Array(results) if is("EXEC") => Content::Executed(results),
            _ if is("EXEC") => return Err(Failure::Broken("EXEC has no results".into())),
            value if was_in_transaction && value == "QUEUED" => Content::Queued,
            value => Content::Value(value),
        })
    };
    let is_in_transaction =
        is("MULTI") && content.is_ok() || was_in_transaction && !is("EXEC") && !is("DISCARD");
    // Some Redis versions keep a transaction open after rejecting its EXEC, so the connection can't be reused.
    let is_last = is("QUIT") || content.is_err() && was_in_transaction;
    Ok((Reply { content, is_in_transaction, is_last }, bytes.len() - rest.len()))
}

fn error(line: &str) -> ServerError {
    let (code, message) = line.split_once(' ').unwrap_or((line, ""));
    let moved = message.split_once(' ').filter(|_| code == "MOVED");
    let redirect = moved.map(|(_slot, authority)| Redirect::Node(authority.into()));
    ServerError { code: code.into(), message: message.into(), redirect }
}

fn take_value(rest: &mut &[u8], depth: usize) -> Result<Value, Failure> {
    let start = *rest;
    let invalid = || Failure::not_in("RESP2", start);
    let kind = take(rest, 1)?[0];
    if !b"+-:$*".contains(&kind) || DEPTH_MAX < depth {
        return Err(invalid());
    }
    let line = text(take_line(rest)?);
    match (kind, line.parse::<i64>()) {
        (b'+', _) => Ok(line.into()),
        // The other commands in the transaction took effect, so this can't count as a refusal.
        (b'-', _) => Err(Failure::Broken(format!("a part of the reply is an error: {line}"))),
        (b':', Ok(number)) => Ok(number.into()),
        (_, Ok(-1)) => Ok(Value::Null),
        (b'$', Ok(length @ 0..)) => {
            Ok(text(take(rest, length as usize + 2)?.strip_suffix(b"\r\n").ok_or_else(invalid)?).into())
        }
        (b'*', Ok(count @ 0..)) => (0..count).map(|_| take_value(rest, depth + 1)).collect(),
        _ => Err(invalid()),
    }
}
