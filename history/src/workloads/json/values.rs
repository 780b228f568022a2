//! Converts between JSON and values, which a server sees as text. A text that spells a number becomes a JSON
//! number.

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Parses a number, if `text` is exactly how that number is normally written.
pub fn number(text: &str) -> Option<i64> {
    text.parse().ok().filter(|number: &i64| number.to_string() == text)
}

/// Returns a JSON number if `text` spells one, and a JSON string otherwise.
pub fn to_json(text: &str) -> serde_json::Value {
    number(text).map_or_else(|| text.into(), Into::into)
}

/// Returns `None` unless `json` is a whole number or a string that is not empty.
pub fn from_json(json: &serde_json::Value) -> Option<String> {
    match json {
        serde_json::Value::String(text) if !text.is_empty() => Some(text.clone()),
        serde_json::Value::Number(number) if !number.is_f64() => Some(number.to_string()),
        _ => None,
    }
}

/// Serializes a value, for use with `#[serde(with)]`.
pub mod text {
    use super::*;

    /// Writes a JSON number or string.
    pub fn serialize<S: Serializer>(text: &str, serializer: S) -> Result<S::Ok, S::Error> {
        to_json(text).serialize(serializer)
    }

    /// Reads a JSON number or string.
    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
        from_json(&Deserialize::deserialize(deserializer)?)
            .ok_or_else(|| D::Error::custom("a value is a whole number or a text that is not empty"))
    }
}

/// Like `text`, but also accepts null for a missing value.
pub mod optional_text {
    use super::*;

    /// Writes a JSON number, string or null.
    pub fn serialize<S: Serializer>(text: &Option<String>, serializer: S) -> Result<S::Ok, S::Error> {
        text.as_deref().map(to_json).serialize(serializer)
    }

    /// Reads a JSON number, string or null.
    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
        let json = Option::<serde_json::Value>::deserialize(deserializer)?;
        json.map(|json| text::deserialize(json).map_err(D::Error::custom)).transpose()
    }
}
