//! Values, which are text for a server. In JSON, the plain spelling of a number is that number.

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The number of which this is the plain spelling.
pub fn number(text: &str) -> Option<i64> {
    text.parse().ok().filter(|number: &i64| number.to_string() == text)
}

/// A number if it spells one, and otherwise a text.
pub fn to_json(text: &str) -> serde_json::Value {
    number(text).map_or_else(|| text.into(), Into::into)
}

/// `None` unless it is a whole number, or a text that is not empty.
pub fn from_json(json: &serde_json::Value) -> Option<String> {
    let number = || json.as_number().filter(|number| !number.is_f64()).map(ToString::to_string);
    json.as_str().filter(|text| !text.is_empty()).map(str::to_owned).or_else(number)
}

/// A value in JSON.
pub mod text {
    use super::*;

    /// For `#[serde(with)]`.
    pub fn serialize<S: Serializer>(text: &str, serializer: S) -> Result<S::Ok, S::Error> {
        to_json(text).serialize(serializer)
    }

    /// For `#[serde(with)]`.
    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
        from_json(&Deserialize::deserialize(deserializer)?)
            .ok_or_else(|| D::Error::custom("a value is a whole number or a text that is not empty"))
    }
}

/// Like `text`, but also accepts null for a missing value.
pub mod optional_text {
    use super::*;

    /// For `#[serde(with)]`.
    pub fn serialize<S: Serializer>(text: &Option<String>, serializer: S) -> Result<S::Ok, S::Error> {
        text.as_deref().map(to_json).serialize(serializer)
    }

    /// For `#[serde(with)]`.
    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
        let json = Option::<serde_json::Value>::deserialize(deserializer)?;
        json.map(|json| text::deserialize(json).map_err(D::Error::custom)).transpose()
    }
}
