//! Reads the requests and replies of HTTP/1, including JSON-RPC and GraphQL, and names those of other protocols that use plain text.

use super::{Change, Nature};
use seaworthy_printed::log_template::is_among;

const METHODS: [&str; 7] = ["GET", "HEAD", "OPTIONS", "POST", "PUT", "PATCH", "DELETE"];

/// The keys under which a JSON body names its operation.
const OPERATION_KEYS: [&str; 6] = ["operationName", "method", "action", "op", "command", "cmd"];

/// A `POST` counts as a read if the name of its operation begins with one of these words.
const READING_VERBS: &str = "calculate check count describe fetch find get health introspect list lookup ping price quote read \
    validate verify";

/// These count as reads too, even though the service often stores something for them, such as a session or a log of queries.
const LOGGED_READS: &str = "auth authenticate query search token";

/// A longer segment of a path is taken for an id.
const NAME_MAX: usize = 30;

/// What the beginning of a request says about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RequestText {
    /// Such as `POST /orders/#/items` or `POST /rpc charge`.
    pub(crate) kind: String,
    pub(crate) is_http: bool,
    /// `None` unless it is an HTTP request that may change something.
    pub(crate) change: Option<Change>,
    /// For a `POST` that only its name makes a read, the write that it is if the service acts otherwise.
    pub(crate) doubted_change: Option<Change>,
    /// The request without its headers, which may differ when a client retries it.
    pub(crate) content: String,
}

impl RequestText {
    /// Whether the request only asks for something, as a `GET` does.
    pub(crate) fn is_read(&self) -> bool {
        self.is_http && self.change.is_none() && self.doubted_change.is_none()
    }
}

/// What a reply says about its request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    Success,
    /// The server has declined the request, as with a status of 4xx.
    Refusal,
    Error,
}

/// What the name of an operation suggests.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Intent {
    Reads,
    ProbablyReads,
    Writes,
}

impl Intent {
    /// For a name such as `getUser`, `_search` or `check-out`.
    fn of(name: &str) -> Self {
        let mut spaced = String::new();
        for character in name.chars() {
            if character.is_uppercase() && spaced.ends_with(char::is_lowercase) {
                spaced.push(' ');
            }
            spaced.push(if character.is_alphabetic() { character } else { ' ' });
        }
        let words = Vec::from_iter(spaced.split_whitespace());
        // In `findByNameAndAge`, the conjunction joins no second action, as it does in `getOrCreate`.
        let mut before_criteria = words.iter().take_while(|word| !is_among(word, "by"));
        match words[..] {
            _ if before_criteria.any(|word| is_among(word, "and or")) => Self::Writes,
            [verb, particle, ..] if is_among(verb, "check") && is_among(particle, "in out off") => {
                Self::Writes
            }
            [verb, ..] if is_among(verb, LOGGED_READS) => Self::Reads,
            [verb, ..] if is_among(verb, READING_VERBS) => Self::ProbablyReads,
            _ => Self::Writes,
        }
    }
}

/// `None` if the data is not text.
pub(crate) fn read_request(data: &[u8]) -> Option<RequestText> {
    let first_line = data.split(|byte| *byte == b'\n').next()?;
    let is_control = |byte: &u8| byte.is_ascii_control() && !byte.is_ascii_whitespace();
    // HTTP/2 begins with a line of text too.
    if first_line.iter().any(is_control) || !data.first()?.is_ascii() || data.starts_with(b"PRI * ") {
        return None;
    }
    let text = String::from_utf8_lossy(data);
    let line = text.lines().next().unwrap_or_default();
    let mut words = line.split(' ');
    let method = words.next().unwrap_or_default();
    let Some(target) = words.next().filter(|it| METHODS.contains(&method) && it.contains('/')) else {
        let kind = operation(&text).map_or_else(|| leading_name(line).to_owned(), |(name, _)| name);
        return Some(RequestText {
            kind,
            is_http: false,
            change: None,
            doubted_change: None,
            content: text.into_owned(),
        });
    };
    let body = body_of(&text);
    let path = path_pattern(target);
    let last_name = path.rsplit('/').next().unwrap_or_default();
    let (kind, intent) = match operation(body).filter(|_| !path.contains('#') && is_endpoint(last_name, body))
    {
        Some((name, intent)) => (format!("{method} {path} {name}"), intent),
        None if method == "POST" && !marks_resource(&path) => {
            (format!("{method} {path}"), Intent::of(last_name))
        }
        None => (format!("{method} {path}"), Intent::Writes),
    };
    let intent = if matches!(method, "GET" | "HEAD" | "OPTIONS") { Intent::Reads } else { intent };
    let change_if = |wanted| {
        (intent == wanted).then(|| Change {
            label: kind.clone(),
            object: String::new(),
            nature: Nature::Call,
            size: Some(body.len()),
        })
    };
    let change = change_if(Intent::Writes);
    let doubted_change = change_if(Intent::ProbablyReads);
    Some(RequestText { kind, is_http: true, change, doubted_change, content: format!("{line}{body}") })
}

/// `data` is the beginning of the reply. `None` for a status such as `100 Continue`, which the real reply follows.
pub(crate) fn read_reply(data: &[u8]) -> Option<Answer> {
    let text = String::from_utf8_lossy(data);
    let status = text.strip_prefix("HTTP/").and_then(|rest| rest.split(' ').nth(1)?.get(..3));
    Some(match status.map(str::as_bytes) {
        Some(b"100" | b"102" | b"103") => return None,
        Some([b'4', ..]) => Answer::Refusal,
        Some([b'5', ..]) => Answer::Error,
        // JSON-RPC and GraphQL report errors with the status 200.
        Some(_) if has_error(body_of(&text)) => Answer::Refusal,
        Some(_) => Answer::Success,
        None => {
            let word = leading_name(&text).to_ascii_lowercase();
            let is_error = word.starts_with("err") || word.starts_with("fail") || has_error(&text);
            if is_error { Answer::Refusal } else { Answer::Success }
        }
    })
}

fn body_of(message: &str) -> &str {
    message.split_once("\r\n\r\n").or_else(|| message.split_once("\n\n")).map_or("", |(_, body)| body)
}

fn has_error(body: &str) -> bool {
    let is_empty = |value: &str| ["null", "false", "\"\"", "[]", "0"].iter().any(|it| value.starts_with(it));
    ["error", "errors"].iter().filter_map(|key| json_value(body, key)).any(|value| !is_empty(value))
}

/// Whether one path serves many operations. Elsewhere, a key such as `method` is data, as in a payment by card.
fn is_endpoint(last_name: &str, body: &str) -> bool {
    let is_collection = last_name.ends_with('s');
    !is_collection || json_value(body, "jsonrpc").is_some()
}

/// The operation that a JSON body names.
fn operation(body: &str) -> Option<(String, Intent)> {
    let string = |key: &str| json_value(body, key)?.strip_prefix('"')?.split('"').next();
    if let Some(query) = string("query").filter(|query| query.contains('{')) {
        let query = query.replace("\\n", " ");
        let (keywords, fields) = query.split_once('{')?;
        let intent = if leading_name(keywords) == "mutation" { Intent::Writes } else { Intent::Reads };
        return Some((leading_name(fields).to_owned(), intent));
    }
    let name = OPERATION_KEYS.iter().find_map(|key| string(key)).filter(|name| name.len() <= 2 * NAME_MAX)?;
    Some((name.to_owned(), Intent::of(name.rsplit(['.', '/']).next()?)))
}

/// The text that follows a key and its colon.
fn json_value<'a>(body: &'a str, key: &str) -> Option<&'a str> {
    let (_, rest) = body.split_once(&format!("\"{key}\""))?;
    Some(rest.trim_start().strip_prefix(':')?.trim_start())
}

fn leading_name(text: &str) -> &str {
    let name =
        text.trim_start().split(|it: char| !it.is_alphabetic() && it != '_').next().unwrap_or_default();
    if name.len() <= 2 * NAME_MAX { name } else { "" }
}

/// Whether the path marks one thing as read or verified, as in `/messages/#/read`. To fetch that thing, a client would use `GET`.
fn marks_resource(path: &str) -> bool {
    path.rsplit_once("/#/").is_some_and(|(_, action)| is_among(action, "read verify"))
}

/// The path of a request's target, with `#` for each segment that looks like an id.
fn path_pattern(target: &str) -> String {
    let is_version = |it: &str| it.len() <= 3 && it.starts_with('v');
    let is_id =
        |it: &str| NAME_MAX < it.len() || it.contains(|it: char| it.is_ascii_digit() || "%@".contains(it));
    let segments = target.split('?').next().unwrap_or_default().split('/');
    Vec::from_iter(segments.map(|it| if is_id(it) && !is_version(it) { "#" } else { it })).join("/")
}
