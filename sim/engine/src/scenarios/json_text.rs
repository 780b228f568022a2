//! Converts commands and answers between JSON and the text that a scenario stores for any application. A JSON string
//! becomes its content, as in `"SET k v"` or `"Pop"`, and any other JSON value becomes its compact form.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;
use std::fmt::Debug;

/// Converts a value to text. It falls back to the `Debug` form if JSON can't express the value.
pub fn write<T: Serialize + Debug>(value: &T) -> String {
    let text = serde_json::to_value(value).map(text_of).or_else(|_| serde_json::to_string(value));
    text.unwrap_or_else(|_| format!("{value:?}"))
}

/// Parses a value from its text, first as the content of a JSON string, and then as JSON.
pub(crate) fn parse<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    let error_as_string = match serde_json::from_value(Value::from(text)) {
        Ok(value) => return Ok(value),
        Err(error) => error,
    };
    // Look for unknown fields first, because serde would treat a misspelled optional field as a missing one.
    if let Some(key) = last_unknown_field::<T>(text) {
        return Err(format!("unknown field `{key}`"));
    }
    serde_json::from_str(text).map_err(|error_as_json| {
        // If the text is not even JSON, it was meant as a string.
        let error = if error_as_json.is_data() { error_as_json } else { error_as_string };
        let message = error.to_string();
        message.split(" at line ").next().unwrap_or(&message).to_owned()
    })
}

fn last_unknown_field<T: DeserializeOwned>(json: &str) -> Option<String> {
    let mut unknown = None;
    let _: Result<T, _> = serde_ignored::deserialize(&mut serde_json::Deserializer::from_str(json), |path| {
        if let serde_ignored::Path::Map { key, .. } = path {
            unknown = Some(key);
        }
    });
    unknown
}

fn text_of(mut value: Value) -> String {
    value.sort_all_objects();
    match value {
        Value::String(text) => text,
        other => other.to_string(),
    }
}

/// Writes the text as a JSON object if reading that gives the same text back, and otherwise as a string.
pub(super) fn serialize<S: Serializer>(text: &str, serializer: S) -> Result<S::Ok, S::Error> {
    match serde_json::from_str::<Value>(text) {
        Ok(value) if text.starts_with("{\"") && text_of(value.clone()) == text => value.serialize(serializer),
        _ => serializer.serialize_str(text),
    }
}

pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    Value::deserialize(deserializer).map(text_of)
}

/// Allows every value.
#[cfg(test)]
pub(super) fn schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
    schemars::json_schema!({})
}
