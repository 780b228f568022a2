//! How enum variants are written in files.

use serde::Serialize;

/// The name of an enum variant without fields, as serde writes it.
///
/// # Panics
/// If `value` is not serialized as a string.
pub fn serialized_name(value: &impl Serialize) -> String {
    match serde_json::to_value(value) {
        Ok(serde_json::Value::String(name)) => name,
        other => unreachable!("a variant without fields is written as a string, not as {other:?}"),
    }
}
