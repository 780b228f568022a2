//! Formats JSON for reading: a value that fits on a line is written on one line.

use jsonc_parser::ast::Value;
use jsonc_parser::common::Ranged;
use jsonc_parser::{CollectOptions, ParseOptions, parse_to_ast};
use std::fmt::Write;

/// The maximum length of a line, in characters. Only a single long value can exceed it.
const WIDTH: usize = 100;

/// Formats `json`, which must be valid. Keeps the order of fields. The result ends with a newline.
pub(super) fn format_json(json: &str) -> String {
    let tree = parse_to_ast(json, &CollectOptions::default(), &ParseOptions::default());
    let tree = tree.expect("the caller has JSON").value.expect("the caller has a value");
    let mut text = String::new();
    // The outermost object always has one line per field.
    write_expanded(&mut text, json, &tree, 0);
    text.push('\n');
    text
}

/// Removes the fields of `json` that have the same value in `defaults`. This applies to the outermost object, and to the
/// objects directly inside it.
pub(super) fn without_defaults(json: &str, defaults: &str) -> String {
    let parse = |json| parse_to_ast(json, &CollectOptions::default(), &ParseOptions::default());
    let tree = parse(json).expect("the caller has JSON").value.expect("the caller has a value");
    let other = parse(defaults).expect("the caller has JSON").value.expect("the caller has a value");
    fields_without((json, &tree), (defaults, &other), true).expect("the caller has two objects")
}

/// Writes an object without the fields that are equal in `other`. Returns `None` if either value is not an object.
fn fields_without(
    (json, value): (&str, &Value<'_>),
    (defaults, other): (&str, &Value<'_>),
    outermost: bool,
) -> Option<String> {
    let (Value::Object(object), Value::Object(other)) = (value, other) else { return None };
    let field = |property: &jsonc_parser::ast::ObjectProp<'_>| {
        let name = property.name.text(json);
        let default = other.properties.iter().find(|other| other.name.text(defaults) == name);
        let text = flat(json, &property.value);
        if default.is_some_and(|default| flat(defaults, &default.value) == text) {
            return None;
        }
        let inner = default.filter(|_| outermost);
        let trimmed = inner
            .and_then(|default| fields_without((json, &property.value), (defaults, &default.value), false));
        Some(format!("{name}: {}", trimmed.unwrap_or(text)))
    };
    Some(format!("{{{}}}", object.properties.iter().filter_map(field).collect::<Vec<_>>().join(",")))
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
                write_value(text, json, &property.value, inner, inner + name.chars().count() + 2);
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
