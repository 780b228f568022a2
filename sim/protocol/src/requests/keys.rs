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
    /// For a `cas`: what is sent instead if it expects that the key has no value.
    #[schemars(extend("examples" = [{"redis": "SETNX $KEY $TO"}]))]
    pub if_missing: Option<Message>,
    /// For a `transaction`: the statement for each read in $ACCESSES. It has $KEY.
    #[schemars(length(min = 1), extend("examples" = ["LRANGE $KEY 0 -1"]))]
    pub read: Option<String>,
    /// For a `transaction`: the statements for each append in $ACCESSES. They have $KEY and $VALUE.
    #[schemars(length(min = 1), extend("examples" = ["RPUSH $KEY $VALUE"]))]
    pub append: Option<String>,
    /// In place of that of `connection`.
    #[schemars(range(min = 1, max = 65_535), example = 8080)]
    pub port: Option<u16>,

    /// Where the answer is in the reply, as a JSON Pointer. If nothing is there, the key has no value.
    #[schemars(extend("format" = "json-pointer", "examples" = ["/items/0/value"]))]
    pub answer: Option<String>,
    /// How the server has encoded the answer.
    #[schemars(extend("examples" = ["base64"]))]
    pub decode: Option<Encoding>,
    /// The answer which means that a `cas` has found its value, that a node leads, or that an update is done.
    #[schemars(extend("examples" = ["master"]))]
    pub equals: Option<String>,
    /// In place of that of `connection`.
    #[schemars(extend("format" = "json-pointer", "examples" = ["/error"]))]
    pub error: Option<String>,
    /// In addition to those of `connection`.
    #[schemars(extend("examples" = [[503, "not the leader"]]))]
    pub refused: Vec<ErrorPattern>,
    /// The errors which mean that there is no value. In HTTP, the default is 404.
    #[schemars(extend("examples" = [[404, "no such key"]]))]
    pub missing: Option<Vec<ErrorPattern>>,
    /// The errors which mean that a `cas` has not found its value.
    #[schemars(extend("examples" = [[404, 412]]))]
    pub mismatch: Vec<ErrorPattern>,
}

/// What a request sends. It has one of `http`, `redis` and `postgresql`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Message {
    /// The method and the path. The values of variables are percent-encoded.
    #[schemars(length(min = 1), extend("examples" = ["GET /keys/$KEY"]))]
    pub http: Option<String>,
    /// Commands of Redis, with semicolons between them. The value of a variable stays within its argument.
    #[schemars(length(min = 1), extend("examples" = ["GET $KEY"]))]
    pub redis: Option<String>,
    /// Statements in SQL, with semicolons between them. Variables are bound as parameters.
    #[schemars(length(min = 1), extend("examples" = ["select v from t where k = $KEY"]))]
    pub postgresql: Option<String>,
    /// With `http`: a body of plain text.
    #[schemars(extend("examples" = ["$VALUE"]))]
    pub body: Option<String>,
    /// With `http`: a body in JSON. A variable in quotes is escaped. Any other becomes a number, a string or null.
    #[schemars(length(min = 1), extend("examples" = [r#"{"value": "$VALUE"}"#]))]
    pub json: Option<String>,
    /// With `http`: the body of a form. The values of variables are percent-encoded.
    #[schemars(length(min = 1), extend("examples" = ["key=$KEY&value=$VALUE"]))]
    pub form: Option<String>,
    /// With `http`: headers, in addition to those of `connection`.
    #[schemars(extend("examples" = [{"If-Match": "$FROM"}]))]
    pub headers: BTreeMap<String, String>,
}

/// What all requests of a file share.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Connection {
    /// The port of each node. The defaults are 80, 6379 and 5432.
    #[schemars(range(min = 1, max = 65_535), example = 8080)]
    pub port: Option<u16>,
    /// The name with which a client logs in. For PostgreSQL, the default is `user`, whom `initdb` creates on a host.
    #[schemars(length(min = 1), extend("examples" = ["admin"]))]
    pub user: Option<String>,
    /// For the scheme Basic of HTTP, the command AUTH of Redis, or the method `password` of PostgreSQL.
    #[schemars(extend("examples" = ["secret"]))]
    pub password: Option<String>,
    /// The database of Redis or PostgreSQL. The defaults are 0 and `postgres`.
    #[schemars(length(min = 1), extend("examples" = ["shop"]))]
    pub database: Option<String>,
    /// The headers of each request in HTTP.
    #[schemars(extend("examples" = [{"Authorization": "Bearer secret"}]))]
    pub headers: BTreeMap<String, String>,
    /// A JSON Pointer. A reply that has something there is an error, whatever its status is.
    #[schemars(extend("format" = "json-pointer", "examples" = ["/error"]))]
    pub error: Option<String>,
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
