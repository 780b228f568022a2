//! Reads the requests and replies of HTTP/1, including JSON-RPC and GraphQL, and names those of other protocols that use plain text.

use super::{Change, Endpoint, Nature};

const METHODS: [&str; 7] = ["GET", "HEAD", "OPTIONS", "POST", "PUT", "PATCH", "DELETE"];

/// The keys under which a JSON body names its operation.
const OPERATION_KEYS: [&str; 6] = ["operationName", "method", "action", "op", "command", "cmd"];

/// A longer segment of a path is taken for an id.
const NAME_MAX: usize = 30;

/// A longer text is not taken for the name of an operation.
const OPERATION_NAME_MAX: usize = 2 * NAME_MAX;

/// An operation that a JSON body names.
struct Operation {
    name: String,
    /// Whether it is a query of GraphQL, which only reads.
    is_query: bool,
}

/// What the beginning of a request says about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RequestText {
    /// What reports and scenarios call the request, such as `POST /orders/#/items` or `POST /rpc charge`.
    pub(crate) kind: String,
    pub(crate) endpoint: Endpoint,
    pub(crate) is_http: bool,
    /// `None` unless it is an HTTP request that may change something.
    pub(crate) change: Option<Change>,
    /// The request without its headers, which may differ when a client retries it.
    pub(crate) content: String,
}

impl RequestText {
    /// Whether the request only asks for something, as a `GET` does.
    pub(crate) fn is_read(&self) -> bool {
        self.is_http && self.change.is_none()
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

/// `None` if the data is not text.
pub(crate) fn read_request(data: &[u8]) -> Option<RequestText> {
    let first_line = data.split(|byte| *byte == b'\n').next()?;
    let is_control = |byte: &u8| byte.is_ascii_control() && !byte.is_ascii_whitespace();
    let is_text = !first_line.iter().any(is_control) && data.first()?.is_ascii();
    // HTTP/2 is binary, although it begins with a line of text.
    let is_http2 = data.starts_with(b"PRI * ");
    if !is_text || is_http2 {
        return None;
    }
    let text = String::from_utf8_lossy(data);
    let line = text.lines().next().unwrap_or_default();
    let mut words = line.split(' ');
    let method = words.next().unwrap_or_default();
    let target = words.next().unwrap_or_default();
    let is_http = METHODS.contains(&method) && target.contains('/');
    if !is_http {
        let kind = operation(&text).map_or_else(|| leading_name(line).to_owned(), |operation| operation.name);
        let endpoint = Endpoint { route: kind.clone(), operation: None };
        return Some(RequestText {
            kind,
            endpoint,
            is_http: false,
            change: None,
            content: text.into_owned(),
        });
    }
    let body = body_of(&text);
    let path = path_pattern(target);
    let route = format!("{method} {path}");
    let operation = operation(body);
    let is_query = method == "POST" && operation.as_ref().is_some_and(|operation| operation.is_query);
    let is_read = is_query || matches!(method, "GET" | "HEAD" | "OPTIONS");
    let operation = operation.map(|operation| operation.name);
    let kind = match &operation {
        Some(name) if is_named_after_operation(&path, body) => format!("{route} {name}"),
        _ => route.clone(),
    };
    let endpoint = Endpoint { route, operation };
    let change = (!is_read).then(|| Change {
        label: kind.clone(),
        endpoint: Some(endpoint.clone()),
        nature: Nature::Call,
        size: Some(body.len()),
        ..Change::default()
    });
    Some(RequestText { kind, endpoint, is_http: true, change, content: format!("{line}{body}") })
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

/// Whether a request's name includes its operation. In a collection, a key such as `method` is often data, as in a payment by card.
/// Stored ids and scenarios contain these names. Requests are compared by their [`Endpoint`], which doesn't depend on this.
fn is_named_after_operation(path: &str, body: &str) -> bool {
    let is_collection = path.ends_with('s');
    !path.contains('#') && (!is_collection || json_value(body, "jsonrpc").is_some())
}

fn operation(body: &str) -> Option<Operation> {
    let string = |key: &str| json_value(body, key)?.strip_prefix('"')?.split('"').next();
    if let Some(query) = string("query").filter(|query| query.contains('{')) {
        let query = query.replace("\\n", " ");
        let (keywords, fields) = query.split_once('{')?;
        return Some(Operation {
            name: leading_name(fields).to_owned(),
            // Other languages have braces too, and a request may store such a query.
            is_query: keywords.trim().is_empty()
                || matches!(leading_name(keywords), "query" | "subscription" | "fragment"),
        });
    }
    let name =
        OPERATION_KEYS.iter().find_map(|key| string(key)).filter(|name| name.len() <= OPERATION_NAME_MAX)?;
    Some(Operation { name: name.to_owned(), is_query: false })
}

/// The text that follows a key and its colon.
fn json_value<'a>(body: &'a str, key: &str) -> Option<&'a str> {
    let (_, rest) = body.split_once(&format!("\"{key}\""))?;
    Some(rest.trim_start().strip_prefix(':')?.trim_start())
}

/// The letters and underscores with which a text begins. Empty if they are too many for a name.
fn leading_name(text: &str) -> &str {
    let name =
        text.trim_start().split(|it: char| !it.is_alphabetic() && it != '_').next().unwrap_or_default();
    if name.len() <= OPERATION_NAME_MAX { name } else { "" }
}

/// The path of a request's target, with `#` for each segment that looks like an id.
fn path_pattern(target: &str) -> String {
    let segments = target.split('?').next().unwrap_or_default().split('/');
    Vec::from_iter(segments.map(|segment| if is_id(segment) { "#" } else { segment })).join("/")
}

fn is_id(segment: &str) -> bool {
    let is_version = segment.starts_with('v') && segment.len() <= "v10".len();
    let has_id_character = segment.contains(|it: char| it.is_ascii_digit() || "%@".contains(it));
    !is_version && (NAME_MAX < segment.len() || has_id_character)
}
