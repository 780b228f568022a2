//! Formats JSON for reading: a value that fits on a line is written on one line.

use jsonc_parser::ast::Value;
use jsonc_parser::common::Ranged;
use jsonc_parser::{CollectOptions, ParseOptions, parse_to_ast};
use std::fmt::Write;

/// The maximum length of a line, in characters. Only a single long value can exceed it.
const WIDTH: usize = 100;

/// Formats `json`, which must be valid. Keeps the order of fields. The result ends with a newline.
pub(super) fn format_json(json: &str) -> String {
    let tree = parse(json);
    let mut text = String::new();
    // The outermost object always has one line per field.
    write_expanded(&mut text, json, &tree, 0);
    text.push('\n');
    text
}

/// Removes the fields of `json` that have the same value in `defaults`. This applies to the outermost object, and to the
/// objects directly inside it.
pub(super) fn without_defaults(json: &str, defaults: &str) -> String {
    let inner_levels = 1;
    changed_fields(json, &parse(json), defaults, &parse(defaults), inner_levels)
        .expect("the caller has two objects")
}

fn parse(json: &str) -> Value<'_> {
    let tree = parse_to_ast(json, &CollectOptions::default(), &ParseOptions::default());
    tree.expect("the caller has JSON").value.expect("the caller has a value")
}

/// Writes the object `value` without the fields that are equal in `default_value`, and does the same for `inner_levels` levels
/// of nested objects. Returns `None` if either value is not an object.
fn changed_fields(
    json: &str,
    value: &Value<'_>,
    default_json: &str,
    default_value: &Value<'_>,
    inner_levels: u32,
) -> Option<String> {
    let (Value::Object(object), Value::Object(defaults)) = (value, default_value) else { return None };
    let mut fields = Vec::new();
    for property in &object.properties {
        let name = property.name.text(json);
        let mut text = flat(json, &property.value);
        if let Some(default) =
            defaults.properties.iter().find(|default| default.name.text(default_json) == name)
        {
            if flat(default_json, &default.value) == text {
                continue;
            }
            if 0 < inner_levels {
                let inner =
                    changed_fields(json, &property.value, default_json, &default.value, inner_levels - 1);
                text = inner.unwrap_or(text);
            }
        }
        fields.push(format!("{name}: {text}"));
    }
    Some(format!("{{{}}}", fields.join(",")))
}

/// Writes a value that starts at column `column` of a line indented by `indent`, on one line if it fits.
fn write_value(text: &mut String, json: &str, value: &Value<'_>, indent: usize, column: usize) {
    let flat = flat(json, value);
    // One column is left for a comma.
    if column + flat.chars().count() < WIDTH {
        text.push_str(&flat);
    } else {
        write_expanded(text, json, value, indent);
    }
}

/// Writes an object, or a list of objects or lists, with one element per line. Any other value goes on one line.
fn write_expanded(text: &mut String, json: &str, value: &Value<'_>, indent: usize) {
    let inner = indent + 2;
    let separate = |text: &mut String, position: usize| {
        text.push_str(if position > 0 { ",\n" } else { "\n" });
        write!(text, "{:inner$}", "").expect("a string takes all");
    };
    match value {
        Value::Object(object) if !object.properties.is_empty() => {
            text.push('{');
            for (position, property) in object.properties.iter().enumerate() {
                separate(text, position);
                let name = property.name.text(json);
                write!(text, "{name}: ").expect("a string takes all");
                write_value(text, json, &property.value, inner, inner + name.chars().count() + ": ".len());
            }
            write!(text, "\n{:indent$}}}", "").expect("a string takes all");
        }
        Value::Array(array) if array.elements.iter().any(is_container) => {
            text.push('[');
            for (position, element) in array.elements.iter().enumerate() {
                separate(text, position);
                write_value(text, json, element, inner, inner);
            }
            write!(text, "\n{:indent$}]", "").expect("a string takes all");
        }
        _ => text.push_str(&flat(json, value)),
    }
}

fn is_container(value: &Value<'_>) -> bool {
    matches!(value, Value::Object(_) | Value::Array(_))
}

/// A value on one line: `{ "at": "1s", "do": { "crash": [1, 2] } }`.
fn flat(json: &str, value: &Value<'_>) -> String {
    let join = |elements: Vec<String>| elements.join(", ");
    match value {
        Value::Object(object) if object.properties.is_empty() => "{}".into(),
        Value::Object(object) => {
            let properties = object.properties.iter();
            let field = |property: &jsonc_parser::ast::ObjectProp<'_>| {
                format!("{}: {}", property.name.text(json), flat(json, &property.value))
            };
            format!("{{ {} }}", join(properties.map(field).collect()))
        }
        Value::Array(array) => {
            format!("[{}]", join(array.elements.iter().map(|element| flat(json, element)).collect()))
        }
        _ => value.text(json).into(),
    }
}
