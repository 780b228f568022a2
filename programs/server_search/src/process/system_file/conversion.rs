//! Validates a parsed system file against its JSON Schema, and converts it from TOML to JSON. An error suggests the
//! schema's example for its key.

use super::Mistake;
use super::schema::{SCHEMA, example, is_top_level_key, takes_text};
use seaworthy_engine::base::text::nearest_name::right_spelling;
use seaworthy_history::formats::{nanoseconds_since_1970, parse_duration};
use seaworthy_shared_types::RestartPolicy;
use seaworthy_wire::commands::memory_size;
use serde_json::{Map, Value};
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The longest duration that a system file accepts: one hour, in microseconds.
const TIME_MAX: u64 = 3_600_000_000;

pub(super) fn convert(document: &DeTable<'_>) -> Result<Value, Vec<Mistake>> {
    let mut converter = Converter { mistakes: Vec::new() };
    let fields = converter.table(document, 0..0, &SCHEMA, "");
    if converter.mistakes.is_empty() { Ok(fields) } else { Err(converter.mistakes) }
}

/// The remedy for a top-level key that was found inside a table. In TOML, all keys below a header belong to its table.
pub(super) fn move_up(key: &str) -> String {
    format!("move `{key}` above the first table header")
}

struct Converter {
    mistakes: Vec<Mistake>,
}

impl Converter {
    /// Converts one value, and records its mistakes. `path` holds the keys that lead to it, separated by dots.
    fn value(&mut self, value: &Spanned<DeValue<'_>>, schema: &Value, path: &str) -> Value {
        let span = value.span();
        if let DeValue::Datetime(date) = value.get_ref()
            && schema["format"] == "date"
        {
            return self.string(&date.to_string(), span, schema, path);
        }
        let kind = match value.get_ref() {
            DeValue::Table(_) => "object",
            other => other.type_str(),
        };
        let kinds = schema["type"].as_array().map_or(std::slice::from_ref(&schema["type"]), Vec::as_slice);
        if !kinds.iter().any(|allowed| allowed == kind || allowed.is_null()) {
            let expected = in_words(kinds[0].as_str().unwrap_or_default());
            return self.wrong(span, path, &format!("expects {expected} here, not {}", in_words(kind)));
        }
        let is_short = |length: usize, key: &str| (length as u64) < schema[key].as_u64().unwrap_or(0);
        match value.get_ref() {
            DeValue::String(text) if is_short(text.trim().len(), "minLength") => {
                self.wrong(span, path, "is empty")
            }
            DeValue::Array(items) if is_short(items.len(), "minItems") => self.wrong(span, path, "is empty"),
            DeValue::Table(table) if is_short(table.len(), "minProperties") => {
                self.wrong(span, path, "is empty")
            }
            DeValue::String(text) => self.string(text, span, schema, path),
            DeValue::Array(items) => {
                items.iter().map(|item| self.value(item, &schema["items"], path)).collect()
            }
            DeValue::Table(table) => self.table(table, span, schema, path),
            DeValue::Boolean(flag) => (*flag).into(),
            DeValue::Integer(integer) => {
                let least = schema["minimum"].as_i64().unwrap_or(i64::MIN);
                let most = schema["maximum"].as_i64().unwrap_or(i64::MAX);
                match i64::from_str_radix(integer.as_str(), integer.radix()) {
                    Ok(number) if (least..=most).contains(&number) => number.into(),
                    _ => self.wrong(span, path, &format!("takes numbers from {least} to {most}")),
                }
            }
            DeValue::Float(_) | DeValue::Datetime(_) => {
                self.wrong(span, path, &format!("cannot contain {}", in_words(kind)))
            }
        }
    }

    /// Converts a string by the `format` of its schema. Times, sizes and dates become numbers.
    fn string(&mut self, text: &str, span: Range<usize>, schema: &Value, path: &str) -> Value {
        let allowed = names(&schema["enum"]);
        if !allowed.is_empty() && !allowed.contains(&text) {
            let help = format!("write one of: {}", allowed.join(", "));
            self.mistakes.push(Mistake::at(span, format!("`{path}` cannot be {text:?}"), help));
            return Value::Null;
        }
        match schema["format"].as_str() {
            _ if text.contains('\0') => self.wrong(span, path, "contains a null character"),
            Some("time") => match microseconds(text) {
                Some(time) => time.into(),
                None => self.wrong(
                    span,
                    path,
                    "needs a duration in whole microseconds, from 1us to 1h, such as \"500ms\" or \"2.5s\"",
                ),
            },
            Some("size") => match memory_size::parse(text).filter(|bytes| memory_size::LIMIT_MIN <= *bytes) {
                Some(bytes) => bytes.into(),
                None => self.wrong(span, path, "needs a size of at least 1MiB, in KiB, MiB or GiB"),
            },
            Some("date") => match start_of_run_on(text) {
                Some(time) => time.into(),
                None => self.wrong(span, path, "needs a date from 1971 to 2099, written as year-month-day"),
            },
            Some("json-pointer") if !text.is_empty() && !text.starts_with('/') => {
                self.wrong(span, path, "needs a JSON Pointer, which has `/` before each name or position")
            }
            Some("ipv4") if text.parse::<std::net::Ipv4Addr>().is_err() => {
                self.wrong(span, path, "needs an IPv4 address")
            }
            Some("restart-policy") if let Err(forms) = text.parse::<RestartPolicy>() => {
                self.wrong(span, path, &format!("takes {forms}"))
            }
            Some("word") if text.is_empty() || text.contains(char::is_whitespace) => {
                self.wrong(span, path, "takes single words")
            }
            _ => text.into(),
        }
    }

    /// Converts a table, and records its unknown and missing keys.
    fn table(&mut self, table: &DeTable<'_>, span: Range<usize>, schema: &Value, path: &str) -> Value {
        let below = |key: &str| if path.is_empty() { key.to_owned() } else { format!("{path}.{key}") };
        let known = Vec::from_iter(
            schema["properties"].as_object().into_iter().flat_map(Map::keys).map(String::as_str),
        );
        let mut fields = Map::new();
        let mut misspelled = Vec::new();
        for (key, value) in table {
            let name: &str = key.get_ref();
            let value_schema = schema["properties"].get(name).unwrap_or(&schema["additionalProperties"]);
            let is_top_level = !path.is_empty() && is_top_level_key(name);
            let has_wrong_type = takes_text(value_schema) && !value.get_ref().is_str();
            // A table with free names would accept a misplaced top-level key, unless its value has the wrong type.
            let is_misplaced = is_top_level && has_wrong_type && !known.contains(&name);
            if *value_schema == false || is_misplaced {
                misspelled.extend(right_spelling(name, &known));
                let help = match right_spelling(name, &known) {
                    _ if ["tls", "ssl", "https"].iter().any(|start| name.starts_with(start)) => {
                        "requests do not support TLS; disable it in the server, or use commands or a `client`"
                            .into()
                    }
                    _ if name == "value" && known.contains(&"answer") => "write `answer`".into(),
                    _ if is_top_level => move_up(name),
                    Some(right) => format!("write `{right}`"),
                    None => format!("the keys are: {}", known.join(", ")),
                };
                self.mistakes.push(Mistake::at(key.span(), format!("unknown key `{}`", below(name)), help));
            } else {
                fields.insert(name.to_owned(), self.value(value, value_schema, &below(name)));
            }
        }
        for name in names(&schema["required"]) {
            if !fields.contains_key(name) && !misspelled.contains(&name) {
                self.wrong(span.clone(), &below(name), "is missing");
            }
        }
        fields.into()
    }

    /// Records a mistake, and returns null in place of the value.
    fn wrong(&mut self, span: Range<usize>, path: &str, how: &str) -> Value {
        let help = format!("for example: {}", example(path));
        self.mistakes.push(Mistake::at(span, format!("`{path}` {how}"), help));
        Value::Null
    }
}

fn names(list: &Value) -> Vec<&str> {
    list.as_array().into_iter().flatten().filter_map(Value::as_str).collect()
}

fn in_words(kind: &str) -> &'static str {
    match kind {
        "string" => "a string",
        "integer" => "a whole number",
        "float" => "a fraction",
        "boolean" => "true or false",
        "array" => "a list",
        "object" => "a table",
        _ => "a date",
    }
}

fn microseconds(text: &str) -> Option<u64> {
    let time = parse_duration(text).filter(|time| time.subsec_nanos().is_multiple_of(1_000))?;
    u64::try_from(time.as_micros()).ok().filter(|time| (1..=TIME_MAX).contains(time))
}

/// The microseconds from 1970 to 23:00 on a day. By that hour, a certificate that was made on the same day is already
/// valid.
fn start_of_run_on(day: &str) -> Option<u64> {
    let nanoseconds = nanoseconds_since_1970(&format!("{day}T23:00:00Z"))?;
    ("1971-01-01"..="2099-12-31").contains(&day).then_some(nanoseconds / 1_000)
}
