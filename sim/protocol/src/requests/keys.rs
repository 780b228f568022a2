//! The keys of a request. As in [`Commands`](crate::commands::Commands), the comment of a key is its description in the schema.

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// A way to ask a node.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Task {
    /// A script for the shell.
    Command(String),
    /// It needs no process.
    Request(Box<Request>),
}

/// A command, or a table with a request in HTTP, in Redis's protocol or in PostgreSQL's.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Request {
    /// What is sent.
    #[serde(flatten)]
    pub message: Message,
    /// For a `cas` that expects the key to have no value: the message to send. By default, it sends the same message as any other
    /// `cas`.
    #[schemars(extend("examples" = [{"redis": "SETNX $KEY $TO"}]))]
    pub if_missing: Option<Message>,
    /// For a `transaction`: the statement for each read in $ACCESSES. It has $KEY. There is no default.
    #[schemars(length(min = 1), extend("examples" = ["LRANGE $KEY 0 -1"]))]
    pub read: Option<String>,
    /// For a `transaction`: the statements for each append in $ACCESSES. They have $KEY and $VALUE. There is no default.
    #[schemars(length(min = 1), extend("examples" = ["RPUSH $KEY $VALUE"]))]
    pub append: Option<String>,
    /// The port to which this request goes. The default is `connection.port`.
    #[schemars(range(min = 1, max = 65_535), example = 8080)]
    pub port: Option<u16>,

    /// Where the answer is in the reply, as a JSON Pointer. If nothing is there, the key has no value. `""` is the whole JSON. By
    /// default, the answer is the reply as it is.
    #[schemars(extend("format" = "json-pointer", "examples" = ["/items/0/value"]))]
    pub answer: Option<String>,
    /// The encoding in which the server sends the answer. By default, the answer is not decoded.
    #[schemars(extend("examples" = ["base64"]))]
    pub decode: Option<Encoding>,
    /// The answer which means that a `cas` has found its value, that a lock is granted or renewed, that a node leads, or that an
    /// update is done. By default, `true`, 1 and Redis's `OK` mean that.
    #[schemars(extend("examples" = ["master"]))]
    pub equals: Option<String>,
    /// Where the reply reports an error: a JSON Pointer, or a list of them. The default is `connection.error`.
    #[schemars(extend("examples" = ["/error", ["/error", "/results/0/error"]]))]
    pub error: Option<Pointers>,
    /// The errors which mean that this request has certainly had no effect, in addition to `connection.refused`.
    #[schemars(extend("examples" = [[503, "not the leader"]]))]
    pub refused: Vec<ErrorPattern>,
    /// The errors which mean that there is no value, for `read`, `read_counter`, `delete`, `tombstone`, `take` and `release`. In
    /// HTTP, the default is 404.
    #[schemars(extend("examples" = [[404, "no such key"]]))]
    pub missing: Option<Vec<ErrorPattern>>,
    /// The errors which mean that a `cas` has not found its value, or that an `acquire` or a `renew` is denied.
    #[schemars(extend("examples" = [[404, 412]]))]
    pub mismatch: Vec<ErrorPattern>,
}

/// What a request sends. It has one of `http`, `redis` and `postgresql`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Message {
    /// The method and the path of an HTTP request. The values of variables are percent-encoded. Without it, the request needs
    /// `redis` or `postgresql`.
    #[schemars(length(min = 1), extend("examples" = ["GET /keys/$KEY"]))]
    pub http: Option<String>,
    /// Redis commands, with semicolons between them. The value of a variable stays within its argument. Without it, the request
    /// needs `http` or `postgresql`.
    #[schemars(length(min = 1), extend("examples" = ["GET $KEY"]))]
    pub redis: Option<String>,
    /// SQL statements, with semicolons between them. Variables are bound as parameters. Without it, the request needs `http` or
    /// `redis`.
    #[schemars(length(min = 1), extend("examples" = ["select v from t where k = $KEY"]))]
    pub postgresql: Option<String>,
    /// With `http`: a plain-text body. By default, the request has no body.
    #[schemars(extend("examples" = ["$VALUE"]))]
    pub body: Option<String>,
    /// With `http`: a JSON body. A variable in quotes is escaped. Any other becomes a number, a string or null. By default, the
    /// request has no body.
    #[schemars(length(min = 1), extend("examples" = [r#"{"value": "$VALUE"}"#]))]
    pub json: Option<String>,
    /// With `http`: the body of a form. The values of variables are percent-encoded. By default, the request has no body.
    #[schemars(length(min = 1), extend("examples" = ["key=$KEY&value=$VALUE"]))]
    pub form: Option<String>,
    /// With `http`: headers, in addition to `connection.headers`. They may replace `Host`, `Content-Type` and `Authorization`.
    #[schemars(extend("examples" = [{"If-Match": "$FROM"}]))]
    pub headers: BTreeMap<String, String>,
}

/// What all requests of a file share.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Connection {
    /// The port on which each node listens. The default is 80 for HTTP, 6379 for Redis and 5432 for PostgreSQL.
    #[schemars(range(min = 1, max = 65_535), example = 8080)]
    pub port: Option<u16>,
    /// The name with which a client logs in. For PostgreSQL, the default is `user`, whom `initdb` creates on a host.
    #[schemars(length(min = 1), extend("examples" = ["admin"]))]
    pub user: Option<String>,
    /// The password for HTTP's Basic scheme, Redis's `AUTH`, or PostgreSQL's login. Variables in it are not replaced.
    /// By default, there is none.
    #[schemars(extend("examples" = ["secret"]))]
    pub password: Option<String>,
    /// The database to use. The default is `"0"` for Redis and `"postgres"` for PostgreSQL.
    #[schemars(length(min = 1), extend("examples" = ["shop"]))]
    pub database: Option<String>,
    /// The headers of each HTTP request, such as a token.
    #[schemars(extend("examples" = [{"Authorization": "Bearer secret"}]))]
    pub headers: BTreeMap<String, String>,
    /// A JSON Pointer or a list of them, for a server that reports errors with the status 200. A reply is an error if any of these
    /// places contains something that is not empty, `null`, `false` or 0. By default, only the status indicates an error.
    #[schemars(extend("examples" = ["/error", ["/error", "/results/0/error"]]))]
    pub error: Option<Pointers>,
    /// The errors which mean that a request has certainly had no effect: codes, or parts of messages. After any other error, the
    /// outcome is unknown.
    #[schemars(extend("examples" = [[503, "not the leader"]]))]
    pub refused: Vec<ErrorPattern>,
}

/// The code of an error, or a part of its message.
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
    /// `None` for a request.
    pub fn command(&self) -> Option<&String> {
        if let Self::Command(script) = self { Some(script) } else { None }
    }

    /// `None` for a command.
    pub fn request(&self) -> Option<&Request> {
        if let Self::Request(request) = self { Some(request) } else { None }
    }
}

impl Pointers {
    /// In the order in which the file lists them.
    pub fn all(&self) -> &[String] {
        match self {
            Self::One(pointer) => std::slice::from_ref(pointer),
            Self::Several(pointers) => pointers,
        }
    }
}

// The derived schemas would have alternatives, for which no check can name the one wrong key.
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
