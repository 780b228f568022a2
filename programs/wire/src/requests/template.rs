//! Parses and expands the variables in a request: `$NAME`, `${NAME}` and `$base64(TEXT)`.
//!
//! `${$}` is a literal dollar sign, and so is any `$` that starts none of these forms.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use seaworthy_history::workloads::json::values::to_json;
use serde_json::Value;

const BASE64: &str = "$base64(";

/// Looks up a variable's value by name. It returns null for a variable without a value.
pub type Values<'a> = &'a dyn Fn(&str) -> Value;

/// A parsed text. The value of a variable is never parsed.
#[derive(Clone, Debug, Default)]
pub struct Template(Vec<Part>);

#[derive(Clone, Debug)]
enum Part {
    Text(String),
    Variable(String),
    Base64(Template),
}

impl Template {
    pub(super) fn parse(mut text: &str) -> Result<Self, String> {
        let mut template = Self::default();
        while !text.is_empty() {
            text = template.take(text)?;
        }
        Ok(template)
    }

    /// Appends the variable or character at the start of `text` to the template, and returns the remaining text.
    pub(super) fn take<'a>(&mut self, text: &'a str) -> Result<&'a str, String> {
        let is_identifier_char = |next: char| next.is_ascii_alphanumeric() || next == '_';
        let (part, rest) = if let Some(rest) = text.strip_prefix(BASE64) {
            let (inner, rest) = rest.split_once(')').ok_or("`$base64(` has no `)`")?;
            if inner.contains(BASE64) {
                return Err("`$base64(` cannot be nested".into());
            }
            (Part::Base64(Self::parse(inner)?), rest)
        } else if let Some(rest) = text.strip_prefix("${") {
            match rest.split_once('}').ok_or("`${` has no `}`")? {
                ("$", rest) => (Part::Text("$".into()), rest),
                (name, rest) => (Part::Variable(name.into()), rest),
            }
        } else if text.starts_with("$(") {
            return Err("no shell reads a request, so `$(` cannot run a command".into());
        } else if let Some(rest) = text.strip_prefix('$')
            && rest.starts_with(|next: char| next.is_ascii_uppercase())
        {
            let (name, rest) =
                rest.split_at(rest.find(|next| !is_identifier_char(next)).unwrap_or(rest.len()));
            (Part::Variable(name.into()), rest)
        } else {
            let (first, rest) = text.split_at(text.ceil_char_boundary(1));
            (Part::Text(first.into()), rest)
        };
        match (self.0.last_mut(), part) {
            (Some(Part::Text(last)), Part::Text(more)) => last.push_str(&more),
            (_, part) => self.0.push(part),
        }
        Ok(rest)
    }

    /// Returns the plain text, or `None` if the template contains variables.
    pub fn literal(&self) -> Option<&str> {
        match &self.0[..] {
            [] => Some(""),
            [Part::Text(text)] => Some(text),
            _ => None,
        }
    }

    /// Returns the variable's name if the template is nothing but one variable.
    pub fn only_variable(&self) -> Option<&str> {
        if let [Part::Variable(name)] = &self.0[..] { Some(name) } else { None }
    }

    /// Lists the names of the template's variables.
    pub fn variables(&self) -> Vec<&str> {
        let names = self.0.iter().flat_map(|part| match part {
            Part::Text(_) => Vec::new(),
            Part::Variable(name) => vec![name.as_str()],
            Part::Base64(inner) => inner.variables(),
        });
        names.collect()
    }

    /// Expands the template without escaping any value.
    pub fn text(&self, values: Values<'_>) -> String {
        self.escaped(values, |text| text)
    }

    /// Expands the template, passing each value through `escape`.
    pub fn escaped(&self, values: Values<'_>, escape: fn(String) -> String) -> String {
        let piece = |part: &Part| match part {
            Part::Text(text) => text.clone(),
            _ => escape(as_text(part.value(values))),
        };
        self.0.iter().map(piece).collect()
    }

    /// Expands a JSON template. A variable inside a JSON string becomes part of that string, and any other variable
    /// becomes a whole JSON value.
    pub fn json(&self, values: Values<'_>) -> String {
        let mut json = String::new();
        let mut is_in_string = false;
        let mut is_escaped = false;
        for part in &self.0 {
            match (part, part.value(values)) {
                (Part::Text(text), _) => {
                    for byte in text.bytes() {
                        if byte == b'"' && !is_escaped {
                            is_in_string = !is_in_string;
                        }
                        is_escaped = byte == b'\\' && !is_escaped;
                    }
                    json += text;
                }
                (_, value) if is_in_string => {
                    // Escape the value as a JSON string, and drop the quotes around it.
                    let quoted = Value::String(as_text(value)).to_string();
                    json += &quoted[1..quoted.len() - 1];
                }
                (Part::Variable(_), Value::String(text)) => json += &to_json(&text).to_string(),
                (_, value) => json += &value.to_string(),
            }
        }
        json
    }
}

impl Part {
    fn value(&self, values: Values<'_>) -> Value {
        match self {
            Self::Text(text) => text.as_str().into(),
            Self::Variable(name) => values(name),
            Self::Base64(inner) => STANDARD.encode(inner.text(values)).into(),
        }
    }
}

/// Converts a value to text: a string loses its quotes, null becomes empty, and anything else is written as JSON.
pub fn as_text(value: Value) -> String {
    match value {
        Value::String(text) => text,
        Value::Null => String::new(),
        other => other.to_string(),
    }
}
