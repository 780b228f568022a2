//! Interprets a server's reply as an answer, a refusal or an unknown outcome, according to the request's keys in the
//! system file.

use super::wire::ServerError;
use crate::driver::assertions::truth;
use crate::driver::forbidden_lines::matches;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use seaworthy_wire::requests::{Connection, Encoding, ErrorPattern, Protocol, Request, as_text};
use serde_json::Value;

/// The kind of answer that a request is sent for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::driver) enum Expected {
    /// Only success matters, and the reply's content doesn't.
    Done,
    /// Like `Done`, but a missing key also counts as success.
    Deleted,
    Value,
    OptionalValue,
    Swapped,
    /// A fencing token, or else the same as `Swapped`.
    Grant,
    /// `true`, or else a text that says what was compared.
    Leads,
}

/// How a request ended. Each string describes the cause.
pub(in crate::driver) enum Outcome {
    Answer(Value),
    Refused(String),
    Unknown(String),
    /// The system file contains a mistake.
    Mistake(String),
}

pub(super) struct Meaning<'a> {
    pub(super) protocol: Protocol,
    pub(super) request: &'a Request,
    pub(super) connection: &'a Connection,
    pub(super) expected: Expected,
}

impl Meaning<'_> {
    /// The error that a successful reply reports at the `error` pointers. If several of them find something, such as a code and a
    /// message, the error includes all of it.
    pub(super) fn error_within(&self, reply: &Value) -> Option<ServerError> {
        let pointers = self.request.error.as_ref().or(self.connection.error.as_ref())?;
        let is_empty =
            |error: &Value| ["null", "false", "0", "\"\"", "[]", "{}"].contains(&error.to_string().as_str());
        let found = pointers.all().iter().filter_map(|pointer| part(reply.clone(), pointer).ok());
        let errors = Vec::from_iter(found.filter(|error| !is_empty(error)));
        if errors.is_empty() {
            return None;
        }
        let code =
            errors.iter().find(|error| error.is_number()).map_or_else(|| "error".into(), Value::to_string);
        let message = Vec::from_iter(errors.into_iter().map(as_text)).join(" ");
        Some(ServerError { code, message, redirect: None })
    }

    /// Interprets an error reply. `Refused` applies only to the failed statement, and not to earlier ones.
    pub(super) fn of_error(&self, error: &ServerError) -> Outcome {
        let fits_any = |patterns: &[ErrorPattern]| patterns.iter().any(|pattern| self.fits(pattern, error));
        let is_missing = self.request.missing.as_deref().map_or(error.code == "404", fits_any);
        let cause = format!("{} {}", error.code, shortened(&error.message));
        match self.expected {
            _ if fits_any(&self.request.refused) => Outcome::Refused(cause),
            Expected::Swapped | Expected::Grant if fits_any(&self.request.mismatch) => {
                Outcome::Answer(false.into())
            }
            _ if fits_any(&self.connection.refused) => Outcome::Refused(cause),
            Expected::OptionalValue | Expected::Deleted if is_missing => Outcome::Answer(Value::Null),
            _ => Outcome::Unknown(cause),
        }
    }

    /// Whether an error matches a pattern. A pattern that looks like a code is compared only with the code, because the
    /// message may quote a value.
    fn fits(&self, pattern: &ErrorPattern, ServerError { code, message, .. }: &ServerError) -> bool {
        let is_code_byte =
            |byte: u8| byte.is_ascii_digit() || self.protocol != Protocol::Http && byte.is_ascii_uppercase();
        match pattern {
            ErrorPattern::Number(number) => number.to_string() == *code,
            ErrorPattern::Text(text) if text.bytes().all(is_code_byte) => text == code,
            ErrorPattern::Text(text) => {
                // A text that begins with a digit must match from the code on. Any other may match anywhere.
                let start = if text.starts_with(|first: char| first.is_ascii_digit()) { "" } else { "*" };
                matches(&format!("{start}{text}*"), format!("{code} {message}").as_bytes())
            }
        }
    }

    /// Extracts the answer from a successful reply. If that fails, the outcome is unknown.
    pub(super) fn of_reply(&self, reply: Value) -> Result<Value, String> {
        let Request { answer: pointer, decode, equals, .. } = self.request;
        let place = match pointer {
            Some(pointer) if self.expected == Expected::Leads => {
                format!(", at `{pointer}` of the reply {}", shortened(&as_text(reply.clone())))
            }
            _ => String::new(),
        };
        let answer = match pointer {
            Some(pointer) => part(reply, pointer)?,
            None => reply,
        };
        let answer = match decode {
            Some(Encoding::Base64) => decoded(answer)?,
            None => answer,
        };
        if matches!(self.expected, Expected::Value | Expected::OptionalValue) {
            return Ok(answer);
        }
        let text = as_text(answer.clone());
        let is_true = self.truth_of(&answer, &text);
        let wrong = || format!("its answer is {}", shortened(&answer.to_string()));
        match self.expected {
            Expected::Grant if equals.is_none() && text.parse::<u64>().is_ok() => Ok(answer),
            Expected::Leads if is_true == Some(false) => {
                let wanted = equals.as_ref().map_or_else(|| "true".into(), |wanted| format!("{wanted:?}"));
                Ok(format!("{} and not {wanted}{place}", wrong()).into())
            }
            Expected::Swapped | Expected::Grant | Expected::Leads => {
                is_true.map(Value::Bool).ok_or_else(|| {
                    format!(
                        "{}, which is neither true nor false; see the keys `answer`, `equals` and `mismatch`",
                        wrong()
                    )
                })
            }
            _ if (equals.is_some() || pointer.is_some()) && is_true == Some(false) => Err(wrong()),
            _ => Ok(answer),
        }
    }

    /// Whether an answer, which reads as `text`, means yes or no. `None` if it means neither.
    fn truth_of(&self, answer: &Value, text: &str) -> Option<bool> {
        let Request { answer: pointer, equals, mismatch, .. } = self.request;
        if let Some(wanted) = equals {
            return Some(wanted == text);
        }
        if let Some(truth) = truth(text) {
            return Some(truth);
        }
        let is_http = self.protocol == Protocol::Http;
        let says_no_by_error = !mismatch.is_empty() || is_http && self.expected == Expected::Leads;
        let success_means_yes = pointer.is_none() && says_no_by_error;
        if success_means_yes && is_http {
            return Some(true);
        }
        if answer.is_null() {
            // Null means no, but a status without a body does not say that a comparison has failed.
            let is_bare_status = is_http && pointer.is_none();
            return if is_bare_status { None } else { Some(false) };
        }
        let is_redis_ok = self.protocol == Protocol::Redis && text == "OK";
        if success_means_yes || is_redis_ok { Some(true) } else { None }
    }
}

/// The part of a reply at a JSON pointer, or null if there is none. A text reply is parsed as JSON first.
fn part(reply: Value, pointer: &str) -> Result<Value, String> {
    let mut whole = match reply {
        Value::String(text) => {
            serde_json::from_str(&text).map_err(|_| format!("the reply is not JSON: {}", shortened(&text)))?
        }
        other => other,
    };
    Ok(whole.pointer_mut(pointer).map(Value::take).unwrap_or_default())
}

fn decoded(answer: Value) -> Result<Value, String> {
    match answer {
        Value::String(text) => match STANDARD.decode(&text) {
            Ok(bytes) => Ok(String::from_utf8_lossy(&bytes).into()),
            Err(_) => Err(format!("its answer is not Base64: {}", shortened(&text))),
        },
        Value::Array(items) => items.into_iter().map(decoded).collect(),
        other => Ok(other),
    }
}

/// Shortens a text so that it fits on one line of the log.
fn shortened(text: &str) -> String {
    const BYTES_MAX: usize = 300;
    text[..text.floor_char_boundary(BYTES_MAX)].replace(['\r', '\n'], " ")
}
