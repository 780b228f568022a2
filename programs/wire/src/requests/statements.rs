//! Parses the text of an HTTP, Redis or PostgreSQL request into statements, and separates their fixed text from their
//! variables.

use super::keys::{Connection, Message};
use super::sql;
use super::template::Template;

/// The language of a request.
#[allow(missing_docs)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Protocol {
    Http,
    Redis,
    Postgresql,
}

/// A part of a request that gets one reply.
#[allow(missing_docs)]
#[derive(Debug)]
pub enum Statement {
    Http(HttpRequest),
    /// The name of a command, and its arguments.
    Redis(Vec<Template>),
    /// An SQL statement, in which `$1`, `$2` and so on stand for the parameters.
    Sql {
        text: String,
        parameters: Vec<Template>,
    },
    /// `$ACCESSES` on its own, which expands to the statements for a transaction's reads and appends.
    Accesses,
}

/// An HTTP request, including the headers that the connection adds.
#[allow(missing_docs)]
#[derive(Debug)]
pub struct HttpRequest {
    pub method: String,
    pub path: Template,
    pub headers: Vec<(String, Template)>,
    pub body: Option<(Body, Template)>,
}

/// The format of a body.
#[allow(missing_docs)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Body {
    Text,
    Json,
    Form,
}

/// Why a message cannot be parsed.
#[derive(Debug)]
pub struct SyntaxError {
    /// The key with the mistake.
    pub key: &'static str,
    /// What is wrong.
    pub message: String,
}

impl Message {
    /// Lists each protocol that the message specifies, with its text. A valid message specifies exactly one.
    pub fn texts(&self) -> impl Iterator<Item = (Protocol, &str)> {
        [
            (Protocol::Http, &self.http),
            (Protocol::Redis, &self.redis),
            (Protocol::Postgresql, &self.postgresql),
        ]
        .into_iter()
        .filter_map(|(protocol, text)| Some((protocol, text.as_deref()?)))
    }

    /// Each kind of body that the message specifies, with its text. A valid message has at most one.
    pub fn bodies(&self) -> impl Iterator<Item = (Body, &str)> {
        [(Body::Text, &self.body), (Body::Json, &self.json), (Body::Form, &self.form)]
            .into_iter()
            .filter_map(|(body, text)| Some((body, text.as_deref()?)))
    }

    /// Parses the message's first text. An HTTP request also gets the first body and all headers.
    pub fn statements(&self, connection: &Connection) -> Result<Vec<Statement>, SyntaxError> {
        let error_in = |key| move |message| SyntaxError { key, message };
        let Some((protocol, text)) = self.texts().next() else { return Ok(Vec::new()) };
        let mut statements = protocol.statements(text).map_err(error_in(protocol.key()))?;
        if let [Statement::Http(request)] = &mut statements[..] {
            for (name, value) in connection.headers.iter().chain(&self.headers) {
                // A later header replaces an earlier one, so the message overrides the connection.
                request.headers.retain(|(earlier, _)| !earlier.eq_ignore_ascii_case(name));
                request.headers.push((name.clone(), Template::parse(value).map_err(error_in("headers"))?));
            }
            if let Some((body, text)) = self.bodies().next() {
                request.body = Some((body, Template::parse(text).map_err(error_in(body.key()))?));
            }
        }
        Ok(statements)
    }
}

impl Protocol {
    /// The key that selects this protocol in a request.
    pub fn key(self) -> &'static str {
        match self {
            Self::Http => "http",
            Self::Redis => "redis",
            Self::Postgresql => "postgresql",
        }
    }

    /// Splits `text` into statements. It is an error if there are none.
    pub fn statements(self, text: &str) -> Result<Vec<Statement>, String> {
        let mut rest = text.trim();
        let mut statements = Vec::new();
        while !rest.is_empty() {
            statements.extend(match self {
                Self::Http => Some(parse_http(std::mem::take(&mut rest))?),
                Self::Redis => take_redis_command(&mut rest)?,
                Self::Postgresql => take_sql_statement(&mut rest)?,
            });
            rest = rest.strip_prefix(';').unwrap_or(rest).trim_start();
        }
        if statements.is_empty() { Err("this request has no statement".into()) } else { Ok(statements) }
    }
}

impl Body {
    /// The key that selects this kind of body in a request.
    pub fn key(self) -> &'static str {
        match self {
            Self::Text => "body",
            Self::Json => "json",
            Self::Form => "form",
        }
    }
}

fn parse_http(text: &str) -> Result<Statement, String> {
    let (method, path) = match text.split_once(' ') {
        Some((method, path)) => (method, path.trim_start()),
        None => ("", text),
    };
    let mistake = if path.starts_with("https:") {
        "requests do not support TLS, so this needs a command or a `client`"
    } else if method.is_empty() || !method.bytes().all(|byte| byte.is_ascii_uppercase()) {
        "this request does not begin with a method in capitals and a path"
    } else if !path.starts_with('/') {
        "the path must begin with `/`: Seaworthy chooses the node, and `connection.port` is its port"
    } else if !path.bytes().all(|byte| byte.is_ascii_graphic()) {
        "the path has a character that must be percent-encoded, such as `%20` for a space"
    } else {
        let path = Template::parse(path)?;
        return Ok(Statement::Http(HttpRequest {
            method: method.into(),
            path,
            headers: Vec::new(),
            body: None,
        }));
    };
    Err(mistake.into())
}

/// Consumes one Redis command, up to a semicolon or a line break. Inside single or double quotes, separators and spaces
/// are part of the word.
fn take_redis_command(rest: &mut &str) -> Result<Option<Statement>, String> {
    let mut words = Vec::new();
    let mut word = None::<Template>;
    let mut quote = None;
    while let Some(next) = rest.chars().next() {
        match (quote, next) {
            (None, ';' | '\n') => break,
            (None, ' ' | '\t' | '\r') => words.extend(word.take()),
            (None, '"' | '\'') => {
                quote = Some(next);
                // Even empty quotes make a word.
                word = Some(word.unwrap_or_default());
            }
            _ if quote == Some(next) => quote = None,
            _ => {
                // Skip a backslash before the open quote, so that the quote becomes part of the word.
                if let Some(quote) = quote
                    && let Some(escaped) = rest.strip_prefix('\\')
                    && escaped.starts_with(quote)
                {
                    *rest = escaped;
                }
                *rest = word.get_or_insert_default().take(rest)?;
                continue;
            }
        }
        *rest = &rest[1..];
    }
    if let Some(quote) = quote {
        return Err(format!("a {quote} is not closed"));
    }
    words.extend(word);
    Ok(if words.is_empty() {
        None
    } else if is_accesses_variable(&words) {
        Some(Statement::Accesses)
    } else {
        Some(Statement::Redis(words))
    })
}

/// Consumes one SQL statement. Returns `None` if it is empty.
fn take_sql_statement(rest: &mut &str) -> Result<Option<Statement>, String> {
    let (text, parameters) = sql::take_statement(rest)?;
    Ok(match text.trim() {
        "" => None,
        "$1" if is_accesses_variable(&parameters) => Some(Statement::Accesses),
        text => Some(Statement::Sql { text: text.into(), parameters }),
    })
}

fn is_accesses_variable(templates: &[Template]) -> bool {
    matches!(templates, [only] if only.only_variable() == Some("ACCESSES"))
}
