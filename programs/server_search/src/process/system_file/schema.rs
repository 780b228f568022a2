//! The JSON Schema of system files, which is derived from [`Keys`]. `programs/linux/system.schema.json` is a copy for editors.

use super::keys::Keys;
use schemars::generate::SchemaSettings;
use serde_json::Value;
use std::sync::LazyLock;

pub(super) static SCHEMA: LazyLock<Value> = LazyLock::new(|| {
    let settings = SchemaSettings::draft07().with(|settings| settings.inline_subschemas = true);
    let mut schema = settings.into_generator().into_root_schema_for::<Keys>().to_value();
    fit_to_toml(&mut schema);
    schema
});

pub(super) fn is_top_level_key(key: &str) -> bool {
    SCHEMA["properties"].get(key).is_some()
}

/// Whether the value with this schema may be a string.
pub(super) fn takes_text(schema: &Value) -> bool {
    schema["type"] == "string" || schema["type"][0] == "string"
}

/// An example line of TOML for the innermost key in `path` that has an example. The path's keys are separated by dots.
pub(super) fn example(path: &str) -> String {
    let mut schema = &*SCHEMA;
    let mut line = String::new();
    for key in path.split('.') {
        schema = schema.get("items").unwrap_or(schema);
        schema = schema["properties"].get(key).unwrap_or(&schema["additionalProperties"]);
        if let Some(example) = schema["examples"].get(0) {
            line = format!("{key} = {}", as_toml(example));
        }
    }
    line
}

/// Adapts a generated schema to system files. TOML has no null, the descriptions already state the defaults, and a
/// table accepts only its listed keys.
fn fit_to_toml(schema: &mut Value) {
    let Some(keywords) = schema.as_object_mut() else { return };
    keywords.remove("default");
    if let Some(Value::Array(values)) = keywords.get_mut("enum") {
        values.retain(|value| !value.is_null());
    }
    if let Some(Value::Array(types)) = keywords.get_mut("type") {
        types.retain(|name| name != "null");
        if let [only] = &types[..] {
            keywords["type"] = only.clone();
        }
    }
    if keywords.get("type").is_some_and(|name| name == "integer") {
        keywords.remove("format");
    }
    if let Some(Value::String(description)) = keywords.get_mut("description") {
        let paragraphs = description.split("\n\n").map(|paragraph| paragraph.replace('\n', " "));
        *description = Vec::from_iter(paragraphs).join("\n\n");
    }
    if let Some(Value::Object(properties)) = keywords.get_mut("properties") {
        properties.values_mut().for_each(fit_to_toml);
        keywords.entry("additionalProperties").or_insert(false.into());
    }
    for inner in ["items", "additionalProperties"] {
        if let Some(inner_schema) = keywords.get_mut(inner) {
            fit_to_toml(inner_schema);
        }
    }
}

fn as_toml(value: &Value) -> String {
    match value {
        Value::Array(items) => format!("[{}]", Vec::from_iter(items.iter().map(as_toml)).join(", ")),
        Value::Object(fields) if !fields.is_empty() => {
            let fields =
                Vec::from_iter(fields.iter().map(|(key, value)| format!("{key} = {}", as_toml(value))));
            format!("{{ {} }}", fields.join(", "))
        }
        Value::String(text) if text.contains('"') => format!("'{text}'"),
        other => other.to_string(),
    }
}
