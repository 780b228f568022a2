//! Reads the commands and answers of [workloads](seaworthy_history::workloads), in the JSON that the server
//! protocol uses.

use super::event::{Event, Function};
use super::mistake::Mistake;
use super::operations_from_events::Interpreter;
use super::parsed_value::Data;
use seaworthy_history::Value;
use seaworthy_history::models::ListAccess;
use seaworthy_history::workloads::{Answer, Command};
use std::num::NonZeroU64;
use std::time::Duration;

const COMMAND_HELP: &str =
    r#"write an object in the field `command`, such as {"type": "write", "key": "a", "value": 7}"#;

const TYPE_HELP: &str = "the types are read, write, delete, cas, add, read_counter, transaction, append, tombstone, \
                         subscribe, receive, put, take, confirm, acquire, renew, release, use and settle";

const ENTRIES: &str =
    r#"such as {"entries": [{"position": 7, "value": 12}]}, perhaps with `from`, `trimmed` or `ended`"#;

/// The [`Interpreter`] of events whose values are such commands and answers.
pub(crate) struct WorkloadCommands;

/// A command, with the starting position if it is a subscribe that states one.
pub(crate) type Request = (Command, Option<u64>);

impl Interpreter for WorkloadCommands {
    type Command = Request;
    type Answer = Answer;

    fn reads_lists(&self) -> bool {
        true
    }

    fn command_of(&self, event: &Event<'_>) -> Result<Request, Mistake> {
        let object = match (event.function, &event.value) {
            (Function::Command, Some(object)) => object,
            _ => &Data::Nil,
        };
        let command = Fields { object, at: event.places.value }.command()?;
        let from = if command == Command::Subscribe { field(object, "from").and_then(number) } else { None };
        Ok((command, from))
    }

    fn answer_of(&self, (command, from): &Request, event: &Event<'_>) -> Result<Option<Answer>, Mistake> {
        let given = event.value.as_ref();
        // `answer` is `None` if it is missing or malformed, and `expected` describes its form for the error.
        let (answer, expected) = match command {
            Command::Read { .. } | Command::Take => {
                (given.and_then(value).map(Answer::Value), "a value, or null")
            }
            Command::Cas { .. } => (given.and_then(Data::to_flag).map(Answer::Swapped), "true or false"),
            Command::ReadCounter { .. } => {
                let sum = given.and_then(|sum| optional(sum, number));
                (sum.map(|sum| Answer::Sum(sum.unwrap_or(0))), "a whole number, or null")
            }
            Command::Transaction(accesses) if accesses.iter().any(ListAccess::is_read) => {
                (given.and_then(|given| lists(given, accesses)), "an array with one list for each read")
            }
            Command::Append { .. } => (
                given.and_then(number).map(|at| Answer::Position(Some(at))),
                "a position: a whole number from 0",
            ),
            Command::Tombstone => {
                (given.and_then(|at| optional(at, number)).map(Answer::Position), "a position, or null")
            }
            Command::Subscribe | Command::Receive => (given.and_then(|given| entries(given, *from)), ENTRIES),
            Command::Acquire { .. } | Command::Renew { .. }
                if given.is_some_and(|answer| answer.fields().is_some()) =>
            {
                (
                    given.and_then(stated_lease),
                    r#"such as {"valid_ms": 950}, perhaps with a `token` from 1 on"#,
                )
            }
            Command::Acquire { .. } => (given.and_then(grant), "a token from 1 on, true, or false"),
            Command::Renew { .. } | Command::Use { .. } => {
                (given.and_then(Data::to_flag).map(Answer::Accepted), "true or false")
            }
            _ => return Ok(Some(Answer::Done)),
        };
        let wrong = |message: String, help: String| Err(Mistake::new(event.places.value, message, help));
        match answer {
            Some(Answer::Entries { from: None, .. }) if *command == Command::Subscribe => wrong(
                "the subscription has no first position".to_owned(),
                "write it as a number in `from` of the command, or of the answer".to_owned(),
            ),
            None if given.is_none() => wrong(
                "the answer is missing".to_owned(),
                "write it in the field `answer`, or end the operation with `info` if it is not known"
                    .to_owned(),
            ),
            None => wrong(format!("`{command}` has no such answer"), format!("its answer is {expected}")),
            answer => Ok(answer),
        }
    }
}

/// A command or an access, and its place in the event.
#[derive(Clone, Copy)]
struct Fields<'a> {
    object: &'a Data<'a>,
    at: u32,
}

impl Fields<'_> {
    fn command(self) -> Result<Command, Mistake> {
        let Some(Data::Text(name)) = field(self.object, "type") else {
            return Err(Mistake::new(self.at, "this is not a command of a workload", COMMAND_HELP));
        };
        Ok(match &**name {
            "read" => Command::Read { key: self.value("key")? },
            "write" => Command::Write { key: self.value("key")?, value: self.value("value")? },
            "delete" => Command::Delete { key: self.value("key")? },
            "cas" => {
                let from = self.get("from", value, "a value, or null")?;
                Command::Cas { key: self.value("key")?, from, to: self.value("to")? }
            }
            "add" => {
                Command::Add { key: self.value("key")?, amount: self.get("value", number, "a whole number")? }
            }
            "read_counter" => Command::ReadCounter { key: self.value("key")? },
            "transaction" => {
                let expected = r#"an array such as [{"type": "append", "key": "a", "value": 7}, {"type": "read", "key": "b"}]"#;
                Command::Transaction(self.get(
                    "accesses",
                    |list| items(list)?.iter().map(access).collect(),
                    expected,
                )?)
            }
            "append" => Command::Append { value: self.value("value")? },
            "tombstone" => Command::Tombstone,
            "subscribe" => Command::Subscribe,
            "receive" => Command::Receive,
            "put" => Command::Put { value: self.value("value")? },
            "take" => Command::Take,
            "confirm" => Command::Confirm { value: field(self.object, "value").and_then(present_value) },
            "acquire" => Command::Acquire { key: self.value("key")?, lease: self.lease()? },
            "renew" => {
                let lease = if field(self.object, "lease_ms").is_some() { Some(self.lease()?) } else { None };
                Command::Renew { key: self.value("key")?, lease }
            }
            "release" => Command::Release { key: self.value("key")? },
            "use" => Command::Use { key: self.value("key")? },
            "settle" => Command::Settle,
            _ => return Err(Mistake::new(self.at, "the command has an unknown `type`", TYPE_HELP)),
        })
    }

    fn lease(self) -> Result<Duration, Mistake> {
        self.get("lease_ms", number, "a whole number of milliseconds").map(Duration::from_millis)
    }

    fn value(self, name: &str) -> Result<Value, Mistake> {
        self.get(name, present_value, "a number, or a non-empty string")
    }

    fn get<T>(self, name: &str, read: impl Fn(&Data<'_>) -> Option<T>, expected: &str) -> Result<T, Mistake> {
        let given = field(self.object, name);
        given.and_then(read).ok_or_else(|| {
            let problem = if given.is_some() { "is wrong" } else { "is missing" };
            Mistake::new(self.at, format!("`{name}` of the command {problem}"), format!("write {expected}"))
        })
    }
}

/// Reads the answer of an acquire: a token, yes or no. Nil and 0 mean no.
fn grant(answer: &Data<'_>) -> Option<Answer> {
    match optional(answer, number) {
        Some(None | Some(0)) => Some(Answer::Accepted(false)),
        Some(Some(token)) => Some(Answer::Token(token)),
        None if answer.word().eq_ignore_ascii_case("ok") => Some(Answer::Accepted(true)),
        None => answer.to_flag().map(Answer::Accepted),
    }
}

/// Reads an answer that states the remaining lease. Fractions of a millisecond are rounded up, so that a
/// lease with time left doesn't look expired.
fn stated_lease(answer: &Data<'_>) -> Option<Answer> {
    if !has_only_fields(answer, &["token", "valid_ms"]) {
        return None;
    }
    let token = optional(field(answer, "token").unwrap_or(&Data::Nil), number::<NonZeroU64>)?;
    let valid_ms =
        field(answer, "valid_ms")?.word().trim().parse::<f64>().ok().filter(|ms| ms.is_finite())?;
    Some(Answer::Lease { token: token.map(NonZeroU64::get), valid_ms: valid_ms.ceil() as i64 })
}

fn access(object: &Data<'_>) -> Option<ListAccess> {
    let list = present_value(field(object, "key")?)?;
    match &*field(object, "type")?.word() {
        "read" => Some(ListAccess::Read(list)),
        "append" => Some(ListAccess::Append(list, present_value(field(object, "value")?)?)),
        _ => None,
    }
}

/// A list is an array, or a text with spaces or commas between its values.
fn lists(answer: &Data<'_>, accesses: &[ListAccess]) -> Option<Answer> {
    let list = |list: &Data<'_>| match list {
        Data::List(elements) => elements.iter().map(present_value).collect(),
        _ => Some(
            value(list)?.text().split([' ', ',']).filter(|word| !word.is_empty()).map(Value::from).collect(),
        ),
    };
    let reads = accesses.iter().filter(|access| access.is_read()).count();
    let lists = items(answer)?;
    if lists.len() != reads {
        return None;
    }
    Some(Answer::Lists(lists.iter().map(list).collect::<Option<_>>()?))
}

/// Reads the answer of a subscribe or a receive. `asked` is the first position that the command stated.
fn entries(answer: &Data<'_>, asked: Option<u64>) -> Option<Answer> {
    // A misspelt field would look like a subscription that gets nothing.
    if !has_only_fields(answer, &["entries", "from", "trimmed", "ended"]) {
        return None;
    }
    let get = |name| field(answer, name).unwrap_or(&Data::Nil);
    let entry = |entry: &Data<'_>| {
        Some((number(field(entry, "position")?)?, field(entry, "value").map_or(Some(Value::Nil), value)?))
    };
    Some(Answer::Entries {
        from: optional(get("from"), number)?.or(asked),
        entries: optional(get("entries"), |list| items(list)?.iter().map(entry).collect())?
            .unwrap_or_default(),
        trimmed: optional(get("trimmed"), number)?,
        has_ended: optional(get("ended"), |flag| flag.to_flag())?.unwrap_or(false),
    })
}

/// Whether `object` is a map that has no other fields than these.
fn has_only_fields(object: &Data<'_>, allowed: &[&str]) -> bool {
    object.fields().is_some_and(|mut fields| fields.all(|(name, _)| allowed.contains(&name)))
}

fn field<'a>(object: &'a Data<'a>, name: &str) -> Option<&'a Data<'a>> {
    object.fields()?.find(|(other, _)| *other == name).map(|(_, data)| data)
}

fn items<'a>(list: &'a Data<'a>) -> Option<&'a [Data<'a>]> {
    if let Data::List(items) = list { Some(items) } else { None }
}

/// Converts a scalar to a value. An empty text becomes nil.
fn value(data: &Data<'_>) -> Option<Value> {
    match data {
        Data::Text(text) if text.is_empty() => Some(Value::Nil),
        Data::Boolean(_) => None,
        _ => data.to_value(),
    }
}

fn present_value(data: &Data<'_>) -> Option<Value> {
    value(data).filter(|value| *value != Value::Nil)
}

/// Parses a number, which may also be written as a string.
fn number<T: std::str::FromStr>(data: &Data<'_>) -> Option<T> {
    value(data)?.text().trim().parse().ok()
}

/// Reads a value that may be nil. Returns `Some(None)` for nil, and `None` if `read` fails.
fn optional<T>(data: &Data<'_>, read: impl Fn(&Data<'_>) -> Option<T>) -> Option<Option<T>> {
    if value(data) == Some(Value::Nil) { Some(None) } else { read(data).map(Some) }
}
