//! Validates the requests in a system file, which are the operations written as HTTP, Redis or PostgreSQL messages. It
//! checks what the schema can't express.

use super::Mistake;
use super::declaration::{OperationVariables, fields_of};
use super::document::Document;
use super::schema::example;
use seaworthy_engine::base::text::nearest_name::right_spelling;
use seaworthy_wire::requests::{Body, Message, Protocol, Request, Statement, SyntaxError, Template};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The variables that every request can use.
const COMMON_VARIABLES: [&str; 5] = ["ID", "IP", "IDS", "IPS", "BUGS"];

/// The keys that only some operations can have, each with those operations.
const RESTRICTED_KEYS: [(&str, &[&str]); 6] = [
    ("if_missing", &["cas"]),
    ("mismatch", &["cas", "acquire", "renew"]),
    ("read", &["transaction"]),
    ("append", &["transaction"]),
    ("missing", &["read", "read_counter", "delete", "tombstone", "take", "release"]),
    (
        "equals",
        &[
            "cas",
            "write",
            "delete",
            "add",
            "put",
            "confirm",
            "acquire",
            "renew",
            "release",
            "leads",
            "operator_commands",
        ],
    ),
];

#[derive(Default)]
pub(super) struct Findings {
    pub(super) mistakes: Vec<Mistake>,
    pub(super) warnings: Vec<Mistake>,
}

pub(super) fn check(document: &Document<'_>) -> Findings {
    let host = &document.keys.host;
    let tables = [("operations", &host.operations), ("operator_commands", &host.operator_commands)];
    let named = tables
        .into_iter()
        .flat_map(|(key, tasks)| tasks.iter().map(move |(name, task)| (vec![key, name], task)));
    let tasks = named.chain(host.leads.iter().map(|task| (vec!["leads"], task)));
    let requests = Vec::from_iter(tasks.filter_map(|(path, task)| Some((path, task.request()?))));

    let mut checker =
        Checker { document, findings: Findings::default(), given: Vec::new(), used: BTreeSet::new() };
    if requests.is_empty() && document.has("connection") {
        let help =
            "remove it, or write an operation as a request, for example: read.http = \"GET /keys/$KEY\"";
        checker.refuse_key(&["connection"], "`connection` is only for requests, and the file has none", help);
    }
    checker.headers(&["connection", "headers"], &host.connection.headers);
    requests.iter().for_each(|(path, request)| checker.request(path, request));
    checker.findings
}

struct Checker<'a> {
    document: &'a Document<'a>,
    findings: Findings,
    /// The variables that the current request can use, besides [`COMMON_VARIABLES`].
    given: Vec<String>,
    /// The variables that the current request does use.
    used: BTreeSet<String>,
}

impl Checker<'_> {
    /// Checks the request at `path`: its keys, its message, and the variables that it uses.
    fn request(&mut self, path: &[&str], request: &Request) {
        let keys = &self.document.keys;
        let (name, OperationVariables { fields, required }) = match *path {
            ["operations", name] => (name, fields_of(keys, name)),
            _ => (path[0], OperationVariables::default()),
        };
        if name == "subscribe" && keys.host.has_workloads {
            let help = "write a command that keeps running and prints a line for each entry";
            return self.refuse_key(path, "`subscribe` cannot be a request", help);
        }
        let is_custom_operation = path[0] == "operations" && keys.host.has_own_operations();
        for (key, owners) in RESTRICTED_KEYS {
            let is_allowed = if is_custom_operation {
                ["missing", "equals"].contains(&key)
            } else {
                owners.contains(&name)
            };
            if !is_allowed && self.document.has_path(&below(path, key)) {
                let help = format!("remove it; it applies only to: {}", owners.join(", "));
                self.refuse_key(&below(path, key), format!("`{key}` does not apply to `{name}`"), help);
            }
        }
        self.given = fields;
        if path[0] == "operations" {
            self.given.extend(["CLIENT".into(), "SEQUENCE".into()]);
        }
        if name == "take" {
            self.given.push("WAIT_SECONDS".into());
        }
        let Some((protocol, statements)) = self.message(path, &request.message) else { return };
        self.warn_if_unused(path, &required);
        if let Some(message) = &request.if_missing
            && self.message(&below(path, "if_missing"), message).is_some_and(|(other, _)| other != protocol)
        {
            let help = format!("write `{}` in both", protocol.key());
            self.refuse_key(
                &below(path, "if_missing"),
                "`if_missing` uses a different protocol than its request",
                help,
            );
        }
        let has_accesses = statements.iter().any(|statement| matches!(statement, Statement::Accesses));
        if name == "transaction" {
            self.accesses(path, request, protocol, has_accesses);
        }
    }

    /// Checks the `read` and `append` statements of a transaction, which `$ACCESSES` stands for.
    fn accesses(&mut self, path: &[&str], request: &Request, protocol: Protocol, has_accesses: bool) {
        for (key, text, fields) in
            [("read", &request.read, &["KEY"][..]), ("append", &request.append, &["KEY", "VALUE"])]
        {
            let own = below(path, key);
            let required = Vec::from_iter(fields.iter().map(|name| (*name).to_owned()));
            self.given = [&required[..], &["CLIENT".into(), "SEQUENCE".into()]].concat();
            match (text.as_ref().map(|text| protocol.statements(text)), has_accesses) {
                (None, false) => {}
                (None, true) => {
                    let help = format!("add the statement for one {key}, with ${}", fields.join(" and $"));
                    self.refuse_key(path, format!("this transaction has no `{key}`"), help);
                }
                (Some(_), false) => {
                    let help = match protocol {
                        Protocol::Http => {
                            "remove it, and send the whole list, for example: json = '{\"accesses\": $ACCESSES}'"
                        }
                        Protocol::Redis => "write: redis = \"MULTI; $ACCESSES; EXEC\"",
                        Protocol::Postgresql => "write: postgresql = \"begin; $ACCESSES; commit\"",
                    };
                    self.refuse_key(
                        &own,
                        format!("`{key}` requires `$ACCESSES` to be a separate statement"),
                        help,
                    );
                }
                (Some(Err(message)), true) => {
                    self.refuse_value(&own, message, "`seaworthy explain system-file` describes statements")
                }
                (Some(Ok(statements)), true) if key == "read" && 1 < statements.len() => self.refuse_value(
                    &own,
                    "`read` contains more than one statement",
                    "write a single statement that returns the list",
                ),
                (Some(Ok(statements)), true) => {
                    self.statements(path, key, &statements);
                    self.warn_if_unused(&own, &required);
                }
            }
        }
    }

    /// Checks one message. Returns its protocol and its statements, unless it can't be parsed.
    fn message(&mut self, path: &[&str], message: &Message) -> Option<(Protocol, Vec<Statement>)> {
        let [(protocol, _)] = Vec::from_iter(message.texts())[..] else {
            let help = "for example: { http = \"GET /keys/$KEY\" }";
            self.refuse_key(path, "a request needs exactly one of `http`, `redis` and `postgresql`", help);
            return None;
        };
        let bodies = Vec::from_iter(message.bodies().map(|(body, _)| body.key()));
        if protocol != Protocol::Http {
            let mut http_keys = bodies;
            if !message.headers.is_empty() {
                http_keys.push("headers");
            }
            for key in http_keys {
                self.refuse_key(&below(path, key), format!("`{key}` is only for `http`"), "remove it");
            }
        } else if let [first, second, ..] = bodies[..] {
            self.refuse_key(
                &below(path, second),
                format!("this request has both `{first}` and `{second}`"),
                "remove one of them",
            );
        }
        self.headers(&below(path, "headers"), &message.headers);
        match message.statements(&self.document.keys.host.connection) {
            Ok(statements) => {
                self.statements(path, protocol.key(), &statements);
                Some((protocol, statements))
            }
            Err(SyntaxError { key, message }) => {
                let help = format!("for example: {}", example(&format!("leads.{key}")));
                self.refuse_value(&self.own_or_shared(path, &[key]), message, help);
                None
            }
        }
    }

    /// Checks the variables in the statements that are written at `key`.
    fn statements(&mut self, path: &[&str], key: &str, statements: &[Statement]) {
        self.used.clear();
        for statement in statements {
            let names = match statement {
                Statement::Accesses => vec!["ACCESSES"],
                Statement::Redis(templates) | Statement::Sql { parameters: templates, .. } => {
                    templates.iter().flat_map(Template::variables).collect()
                }
                Statement::Http(request) => {
                    for (name, value) in &request.headers {
                        self.variables(&self.own_or_shared(path, &["headers", name]), value.variables());
                    }
                    if let Some((body, template)) = &request.body {
                        self.body(&below(path, body.key()), *body, template);
                    }
                    request.path.variables()
                }
            };
            self.variables(&below(path, key), names);
        }
    }

    fn body(&mut self, path: &[&str], body: Body, template: &Template) {
        self.variables(path, template.variables());
        // Each variable is filled with a word to test the JSON. Unlike a number, a word is valid only as a whole value
        // or within a string.
        match (body, serde_json::from_str::<Value>(&template.json(&|_| "x".into()))) {
            (Body::Json, Err(error)) => self.refuse_value(
                path,
                format!("this is not JSON: {error}"),
                "for example: json = '{\"value\": \"$VALUE\"}'",
            ),
            (Body::Text, Ok(Value::Object(_) | Value::Array(_))) if template.literal().is_none() => self
                .refuse_key(
                    path,
                    "this is JSON, but `body` does not escape its variables",
                    "use `json` instead",
                ),
            _ => {}
        }
    }

    fn headers(&mut self, path: &[&str], headers: &BTreeMap<String, String>) {
        for (name, value) in headers {
            let path = below(path, name);
            if name.is_empty() || !name.bytes().all(|byte| byte.is_ascii_graphic() && byte != b':') {
                self.refuse_key(
                    &path,
                    format!("{name:?} is not a valid header name"),
                    "use letters, digits and hyphens",
                );
            } else if ["content-length", "transfer-encoding"].contains(&name.to_lowercase().as_str()) {
                self.refuse_key(
                    &path,
                    "Seaworthy sets the length of the body automatically",
                    "remove this header",
                );
            } else if value.contains(['\r', '\n']) {
                self.refuse_value(&path, "this header contains a line break", "write it on one line");
            }
        }
    }

    fn variables(&mut self, path: &[&str], names: Vec<&str>) {
        for name in names {
            let declared = self.document.keys.host.declared_variables();
            let known =
                Vec::from_iter(self.given.iter().chain(declared).map(String::as_str).chain(COMMON_VARIABLES));
            let is_first_use = self.used.insert(name.to_owned());
            if is_first_use && !known.contains(&name) {
                let help = match right_spelling(name, &known) {
                    Some(meant) => format!("write `${meant}`"),
                    None => format!(
                        "write `${{$}}` for a literal dollar sign. Available variables: {}",
                        known.join(", ")
                    ),
                };
                self.refuse_value(path, format!("this request has no variable `${name}`"), help);
            }
        }
    }

    /// Warns if the request doesn't use one of the `required` variables.
    fn warn_if_unused(&mut self, path: &[&str], required: &[String]) {
        let declared =
            Vec::from_iter(self.used.iter().filter_map(|name| self.document.keys.host.variables.get(name)));
        let is_used =
            |name: &String| self.used.contains(name) || declared.iter().any(|text| text.contains(name));
        if let Some(name) = required.iter().find(|name| !is_used(name)) {
            let message = format!("this operation does not use `${name}`");
            self.findings.warnings.push(Mistake::at(
                self.document.key(path),
                message,
                "send it to the server",
            ));
        }
    }

    /// The full path of `keys`, which are either in the request at `path` or else in `connection`.
    fn own_or_shared<'k>(&self, path: &[&'k str], keys: &[&'k str]) -> Vec<&'k str> {
        let own = [path, keys].concat();
        if self.document.has_path(&own) { own } else { [&["connection"], keys].concat() }
    }

    fn refuse_key(&mut self, path: &[&str], message: impl Into<String>, help: impl Into<String>) {
        self.findings.mistakes.push(Mistake::at(self.document.key(path), message, help));
    }

    /// Records a mistake at a value, but only once, because many requests may share one mistake in `connection`.
    fn refuse_value(&mut self, path: &[&str], message: impl Into<String>, help: impl Into<String>) {
        let mistake = Mistake::at(self.document.value(path), message, help);
        let is_same = |other: &Mistake| other.span == mistake.span && other.message == mistake.message;
        if !self.findings.mistakes.iter().any(is_same) {
            self.findings.mistakes.push(mistake);
        }
    }
}

fn below<'k>(path: &[&'k str], key: &'k str) -> Vec<&'k str> {
    [path, &[key]].concat()
}
