//! Parses a value in a system file's `settings`, which may be a string, a number or a boolean, into the text of a
//! variable.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The text of a variable. A file may write it as a number, or as true or false.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(from = "Value")]
pub struct SettingValue(pub String);

impl From<Value> for SettingValue {
    fn from(value: Value) -> Self {
        Self(value.as_str().map_or_else(|| value.to_string(), str::to_owned))
    }
}
