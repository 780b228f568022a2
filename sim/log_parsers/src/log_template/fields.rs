//! Reads the fields of a structured log line, in JSON or logfmt.

use super::{Level, is_among};
use serde_json::Value;

const LEVEL_NAMES: &str = "level lvl severity levelname loglevel log.level s";
const MESSAGE_NAMES: &str = "msg message fields.message event";

/// The fields that say when, and in which process or thread, a line was written. They are dropped, along with
/// any nested fields.
const ENVELOPE: &str = "ts t time timestamp datetime date asctime created msecs relativeCreated instant timeMillis pid process \
    processName hostname thread threadName thread_name threadId thread_id threadPriority taskName line lineno line_number v version \
    levelno level_value endOfBatch loggerFqcn";

/// How many of a line's opening braces are tried as the start of its JSON.
const BRACES_MAX: usize = 4;

#[derive(Default)]
pub(super) struct Fields {
    pub(super) level: Option<Level>,
    pub(super) message: String,
    /// The remaining fields, each as `name=value`. A nested field has a name such as `err.code`.
    pub(super) others: Vec<String>,
    pub(super) inner_lines: Vec<String>,
}

impl Fields {
    /// Splits a line into the plain text at its start and the fields after that. Either may be empty.
    pub(super) fn at_end_of(line: &str) -> (&str, Self) {
        let mut fields = Self::default();
        let object_at = |(start, _)| Some((start, serde_json::from_str::<Value>(&line[start..]).ok()?));
        if let Some(pairs) = logfmt_pairs(line) {
            for (name, value) in &pairs {
                fields.add_text(name, value);
            }
            ("", fields)
        } else if let Some((start, object)) = line.match_indices('{').take(BRACES_MAX).find_map(object_at) {
            fields.add_json("", &object);
            (&line[..start], fields)
        } else {
            (line, fields)
        }
    }

    fn add_json(&mut self, name: &str, value: &Value) {
        match value {
            Value::Object(inner) => {
                let dot = if name.is_empty() { "" } else { "." };
                for (inner, value) in inner {
                    self.add_json(&format!("{name}{dot}{inner}"), value);
                }
            }
            Value::Array(items) if items.is_empty() => self.add_text(name, ""),
            Value::Array(items) => items.iter().for_each(|item| self.add_json(name, item)),
            Value::String(text) => self.add_text(name, text),
            other => self.add_text(name, &other.to_string()),
        }
    }

    fn add_text(&mut self, name: &str, value: &str) {
        let name = name.trim_start_matches('@');
        let value = value.trim();
        if is_among(name.split('.').next().unwrap_or(name), ENVELOPE) {
            return;
        }
        if is_among(name, LEVEL_NAMES)
            && let Some(level) = Level::of_field(value)
        {
            self.level = Some(level);
        } else if is_among(name, MESSAGE_NAMES) && self.message.is_empty() {
            let mut lines = value.lines().map(str::to_owned);
            self.message = lines.next().unwrap_or_default();
            self.inner_lines.extend(lines);
        } else if value.contains('\n') {
            self.inner_lines.extend(value.lines().map(str::to_owned));
        } else if value.contains(' ') {
            self.others.push(format!("{name}=\"{value}\""));
        } else {
            self.others.push(format!("{name}={}", if value.is_empty() { "#" } else { value }));
        }
    }
}

/// Parses a line such as `name=value name="a value"`. Returns `None` unless the whole line has that form, and
/// includes a message or a level.
fn logfmt_pairs(line: &str) -> Option<Vec<(&str, String)>> {
    let mut pairs = Vec::new();
    let mut rest = line;
    while !rest.is_empty() {
        let (name, after) = rest.split_once('=').filter(|(name, _)| !name.contains([' ', '\t', '"']))?;
        let (value, after) = match after.strip_prefix('"') {
            Some(quoted) => unquoted(quoted)?,
            None => {
                let (value, after) = after.split_once([' ', '\t']).unwrap_or((after, ""));
                (value.to_owned(), after)
            }
        };
        pairs.push((name, value));
        rest = after.trim_start();
    }
    pairs
        .iter()
        .any(|(name, _)| is_among(name, MESSAGE_NAMES) || is_among(name, LEVEL_NAMES))
        .then_some(pairs)
}

/// The value up to its closing quote, and the text after that.
fn unquoted(text: &str) -> Option<(String, &str)> {
    let mut value = String::new();
    let mut characters = text.chars();
    loop {
        match characters.next()? {
            '"' => return Some((value, characters.as_str())),
            '\\' => match characters.next()? {
                'n' => value.push('\n'),
                't' => value.push('\t'),
                plain @ ('"' | '\\') => value.push(plain),
                other => value.extend(['\\', other]),
            },
            other => value.push(other),
        }
    }
}
