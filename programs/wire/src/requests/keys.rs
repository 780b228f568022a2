//! The system file keys that describe a request. As in [`Commands`](crate::commands::Commands), each key's doc comment
//! becomes its description in the schema.

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// A way to query a node.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Task {
    /// A script for the shell.
    Command(String),
    /// A request that the host sends itself, without starting a process.
    Request(Box<Request>),
}

/// A shell command, or a table that describes an HTTP, Redis or PostgreSQL request.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Request {
    /// What is sent.
    #[serde(flatten)]
    pub message: Message,
    /// The message to send for a `cas` that expects the key to have no value. By default, it sends the same message as any other
    /// `cas`.
    #[schemars(extend("examples" = [{"redis": "SETNX $KEY $TO"}]))]
    pub if_missing: Option<Message>,
    /// The statement that a `transaction` runs for each read in $ACCESSES. It can use $KEY. There is no default.
    #[schemars(length(min = 1), extend("examples" = ["LRANGE $KEY 0 -1"]))]
    pub read: Option<String>,
    /// The statements that a `transaction` runs for each append in $ACCESSES. They can use $KEY and $VALUE. There is no default.
    #[schemars(length(min = 1), extend("examples" = ["RPUSH $KEY $VALUE"]))]
    pub append: Option<String>,
    /// The port to send this request to. The default is `connection.port`.
    #[schemars(range(min = 1, max = 65_535), example = 8080)]
    pub port: Option<u16>,

    /// A JSON Pointer to the answer within the reply. If the reply contains nothing at that location, Seaworthy takes that to
    /// mean that the requested key has no value. Use `""` for the whole JSON document. By default, the answer is the raw reply.
    #[schemars(extend("format" = "json-pointer", "examples" = ["/items/0/value"]))]
    pub answer: Option<String>,
    /// The encoding that the server uses for the answer. By default, the answer is not decoded.
    #[schemars(extend("examples" = ["base64"]))]
    pub decode: Option<Encoding>,
    /// The answer that indicates success: a `cas` matched, a lock was granted or renewed, a node is the leader, or an update was
    /// applied. By default, `true`, 1 and Redis's `OK` indicate success.
    ///
    /// Without this key, `false`, 0 and no value mean no. A number from an `acquire` is its fencing token, so write `equals =
    /// "1"` if it is really a row count. For an HTTP request without `answer` that is `leads` or sets `mismatch`, any successful
    /// reply means yes, unless its body is `false` or 0. For other requests, an empty reply means neither yes nor no.
    ///
    /// An update such as `write` counts as done after any successful reply, unless it sets `answer` or `equals`. A reply that
    /// means no then leaves the outcome unknown, because the update may still have taken effect.
    #[schemars(extend("examples" = ["master"]))]
    pub equals: Option<String>,
    /// Where the reply reports an error: a JSON Pointer, or a list of them. The default is `connection.error`.
    #[schemars(extend("examples" = ["/error", ["/error", "/results/0/error"]]))]
    pub error: Option<Pointers>,
    /// Errors that mean this request definitely had no effect, in addition to `connection.refused`.
    #[schemars(extend("examples" = [[503, "not the leader"]]))]
    pub refused: Vec<ErrorPattern>,
    /// Errors that mean there is no value. This applies to `read`, `read_counter`, `delete`, `tombstone`, `take` and `release`.
    /// For HTTP, the default is 404.
    #[schemars(extend("examples" = [[404, "no such key"]]))]
    pub missing: Option<Vec<ErrorPattern>>,
    /// Errors that mean a `cas` did not match, or that an `acquire` or a `renew` was denied.
    #[schemars(extend("examples" = [[404, 412]]))]
    pub mismatch: Vec<ErrorPattern>,
}

/// What a request sends. Set exactly one of `http`, `redis` and `postgresql`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Message {
    /// The method and path of an HTTP request. Variable values are percent-encoded. Without it, the request needs `redis` or
    /// `postgresql`.
    ///
    /// A status from 200 to 299 is a success. Seaworthy sets the content type for a `body`, `json` or `form`. The answer is the
    /// response body without its trailing line breaks, so use JSON if a value can end with one. The server can end a body with a
    /// length, with chunks, or by closing the connection. Avoid the last, because no client can then tell whether a kill cut the
    /// body short.
    ///
    /// In a transaction's `json`, $ACCESSES is a list such as
    /// `[{"type":"append","key":"a","value":"7"},{"type":"read","key":"b"}]`. The answer must contain one list of values for each
    /// read.
    #[schemars(length(min = 1), extend("examples" = ["GET /keys/$KEY"]))]
    pub http: Option<String>,
    /// Redis commands, separated by semicolons. A variable's value is never split into several arguments. Without it, the request
    /// needs `http` or `postgresql`.
    ///
    /// Line breaks also separate commands. Single or double quotes keep an argument together, and `\"` is a quote inside them.
    /// Seaworthy waits for each reply before it sends the next command. The last reply is the answer, and nil means no value.
    /// `answer` picks an element from an array or from a JSON string.
    ///
    /// In a transaction, write `MULTI; $ACCESSES; EXEC`. Seaworthy replaces $ACCESSES with your `read` or `append` command for
    /// each step, and applies `answer` and `decode` to the reply to each read.
    #[schemars(length(min = 1), extend("examples" = ["GET $KEY"]))]
    pub redis: Option<String>,
    /// SQL statements, separated by semicolons. Variables are bound as parameters. Without it, the request needs `http` or
    /// `redis`.
    ///
    /// Seaworthy sends one statement at a time. Each commits on its own unless it follows `begin`, and an error rolls the
    /// transaction back. The answer is the first column of the last statement that returns rows: one row is a value, several are
    /// a list, and none or `NULL` is no value. If no statement returns rows, the answer is the number of rows that the last
    /// update changed. A transaction's `read` can return one row per element, an array, or a string with spaces or commas between
    /// the elements.
    ///
    /// A variable without a value is `NULL`, and a string such as `'log/$KEY'` becomes one parameter. Add a cast where the server
    /// cannot infer a type, as in `$FROM::text is null`. A typed literal such as `interval '$MS milliseconds'` works only for
    /// common built-in types. `set` and `notify` accept no parameters, so call `set_config` or `pg_notify`.
    #[schemars(length(min = 1), extend("examples" = ["select v from t where k = $KEY"]))]
    pub postgresql: Option<String>,
    /// A plain-text body for an `http` request. By default, the request has no body.
    #[schemars(extend("examples" = ["$VALUE"]))]
    pub body: Option<String>,
    /// A JSON body for an `http` request. If a variable appears inside a JSON string, its value is escaped. A variable outside of
    /// quotes becomes a JSON number, a string or null. By default, the request has no body.
    #[schemars(length(min = 1), extend("examples" = [r#"{"value": "$VALUE"}"#]))]
    pub json: Option<String>,
    /// A form body for an `http` request. Variable values are percent-encoded. By default, the request has no body.
    #[schemars(length(min = 1), extend("examples" = ["key=$KEY&value=$VALUE"]))]
    pub form: Option<String>,
    /// Headers for an `http` request, in addition to `connection.headers`. They can override `Host`, `Content-Type` and
    /// `Authorization`.
    #[schemars(extend("examples" = [{"If-Match": "$FROM"}]))]
    pub headers: BTreeMap<String, String>,
}

/// Settings that apply to all requests in a system file.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Connection {
    /// The port that the nodes listen on. The default is 80 for HTTP, 6379 for Redis and 5432 for PostgreSQL.
    #[schemars(range(min = 1, max = 65_535), example = 8080)]
    pub port: Option<u16>,
    /// The user name that clients log in with. For PostgreSQL, the default is `user`, which is the account that `initdb` creates
    /// when it runs on a simulated host.
    #[schemars(length(min = 1), extend("examples" = ["admin"]))]
    pub user: Option<String>,
    /// The password for HTTP Basic authentication, Redis's `AUTH`, or the PostgreSQL login. Variables are not expanded. By
    /// default, there is none.
    #[schemars(extend("examples" = ["secret"]))]
    pub password: Option<String>,
    /// The database to use. The default is `"0"` for Redis and `"postgres"` for PostgreSQL.
    #[schemars(length(min = 1), extend("examples" = ["shop"]))]
    pub database: Option<String>,
    /// Headers to send with every HTTP request, for example to pass a token.
    #[schemars(extend("examples" = [{"Authorization": "Bearer secret"}]))]
    pub headers: BTreeMap<String, String>,
    /// A JSON Pointer, or a list of them, for a server that reports errors with status 200. A reply is an error if any of these
    /// locations contains a value other than an empty one, `null`, `false` or 0. By default, only the status indicates an error.
    ///
    /// The error's code is the first of these locations that contains a number, and its message is the text of all of them. It is
    /// matched against `refused`, `missing` and `mismatch` like any other error.
    #[schemars(extend("examples" = ["/error", ["/error", "/results/0/error"]]))]
    pub error: Option<Pointers>,
    /// Errors that mean a request definitely had no effect, given as codes or as parts of messages. Any other error leaves the
    /// outcome unknown.
    ///
    /// Here and in `missing` and `mismatch`, a code is an HTTP status such as `503`, the first word of a Redis error such as
    /// `"READONLY"`, or an SQLSTATE such as `"40001"`. Anything else is searched for in the message or the body, with `*` as a
    /// wildcard. You can combine both, as in `"503 *no leader"`. A request is not refused if one of its earlier statements took
    /// effect. It is always refused if the connection or the login fails before any of it is sent, or if it only reads and fails.
    #[schemars(extend("examples" = [[503, "not the leader"]]))]
    pub refused: Vec<ErrorPattern>,
}

/// An error code, or part of an error message.
#[allow(missing_docs)]
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub enum ErrorPattern {
    Number(u32),
    Text(String),
}

/// One JSON Pointer, or several.
#[allow(missing_docs)]
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Pointers {
    One(String),
    Several(Vec<String>),
}

/// A way to write bytes as text.
#[allow(missing_docs, reason = "with comments, the schema would not be a plain list of names")]
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Encoding {
    Base64,
}

impl Task {
    /// Returns the shell script, or `None` if the task is a request.
    pub fn command(&self) -> Option<&String> {
        if let Self::Command(script) = self { Some(script) } else { None }
    }

    /// Returns the request, or `None` if the task is a command.
    pub fn request(&self) -> Option<&Request> {
        if let Self::Request(request) = self { Some(request) } else { None }
    }
}

impl Pointers {
    /// Lists the pointers in the order in which the file gives them.
    pub fn all(&self) -> &[String] {
        match self {
            Self::One(pointer) => std::slice::from_ref(pointer),
            Self::Several(pointers) => pointers,
        }
    }
}

// These schemas are written by hand. Derived ones would list alternatives, and validation could then not name the one
// key that is wrong.
impl JsonSchema for Task {
    fn schema_name() -> Cow<'static, str> {
        "Task".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut schema = Request::json_schema(generator);
        schema.insert("type".into(), json!(["string", "object"]));
        schema.insert("minLength".into(), 1.into());
        schema
    }
}

impl JsonSchema for ErrorPattern {
    fn schema_name() -> Cow<'static, str> {
        "ErrorPattern".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        schemars::json_schema!({"type": ["string", "integer"], "minLength": 1, "minimum": 300, "maximum": 99_999})
    }
}

impl JsonSchema for Pointers {
    fn schema_name() -> Cow<'static, str> {
        "Pointers".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        schemars::json_schema!({
            "type": ["string", "array"], "format": "json-pointer",
            "items": {"type": "string", "format": "json-pointer"}
        })
    }
}
