//! Short forms in scenario files. They are expanded before anything else reads the file.
//!
//! | short | long |
//! |---|---|
//! | `"heal"` | `{ "heal": {} }` |
//! | `"converged"` | `{ "converged": true }` |
//! | `"expect": [{ "leads": 1 }]` | `"expect": [{ "that": { "leads": 1 } }]` |
//! | `"latency": "200ms"` | `"latency": { "constant": "200ms" }` |
//! | `"crash": "leader"` | `"crash": ["leader"]` |
//! | `"partition": [1, [2, 3]]` | `"partition": { "groups": [[1], [2, 3]] }` |
//! | `{ "pause": 1, "for": "2s" }` | `{ "pause_for": { "node": 1, "for": "2s" } }` |
//!
//! Ambiguous values have no short form: `"seeds": 100` could be one seed or a hundred, and `"groups": [1, 2]` could be
//! one group or two.

use super::schema_tree::{Kind, SchemaNode};
use jsonc_parser::ast::{Array, BooleanLit, Object, ObjectProp, ObjectPropName, StringLit, Value};
use jsonc_parser::common::Ranged;
use serde_json::{Value as Json, json};

/// Expands `value` itself, but not its children. New values inherit the short form's byte range, so that errors point
/// to it.
pub(super) fn expand(value: &mut Value<'_>, form: &SchemaNode) {
    expand_pause(value, form);
    let range = value.range();
    let object = |name: &str, value| {
        let name = ObjectPropName::String(StringLit { range, value: name.to_owned().into() });
        Value::Object(Object { range, properties: vec![ObjectProp { name, value }] })
    };
    *value = match (&form.kind, &*value) {
        (Kind::Choice(_), Value::StringLit(text)) => {
            let content_kind = form.under(&text.value).map(|content| &content.kind);
            match content_kind {
                Some(Kind::Object(fields)) if fields.is_empty() => {
                    object(&text.value, Value::Object(Object { range, properties: Vec::new() }))
                }
                Some(Kind::Boolean) => {
                    object(&text.value, Value::BooleanLit(BooleanLit { range, value: true }))
                }
                None if form.schema_name == "Distribution" => object("constant", value.clone()),
                _ => return,
            }
        }
        (Kind::Object(_), Value::Array(_)) if form.under("groups").is_some() => {
            object("groups", value.clone())
        }
        (Kind::Object(_), _) if is_statement(value, form) => object("that", value.clone()),
        (Kind::List(item), _) if is_statement(value, item) || is_element(value, item) => {
            Value::Array(Array { range, elements: vec![value.clone()] })
        }
        _ => return,
    };
}

/// Turns a `pause` with a `for` into a `pause_for`. The `for` may stand beside `pause`, in it, or beside `do`.
fn expand_pause(value: &mut Value<'_>, form: &SchemaNode) {
    let Value::Object(Object { properties, .. }) = value else { return };
    match form.schema_name.as_str() {
        "TimelineEvent" => move_for_into_action(properties),
        "Action" => merge_pause_and_for(properties),
        _ => {}
    }
}

/// Moves an event's `for` into its action, if that is a `pause`.
fn move_for_into_action(event: &mut Vec<ObjectProp<'_>>) {
    let Some(for_position) = position_of("for", event) else { return };
    let for_property = event[for_position].clone();
    if let Some(do_position) = position_of("do", event)
        && let Value::Object(action) = &mut event[do_position].value
        && action.get("pause").is_some()
    {
        action.properties.push(for_property);
        event.remove(for_position);
    }
}

/// Moves an action's `for` into its `pause`, and renames a `pause` that contains a `for` to `pause_for`.
fn merge_pause_and_for(action: &mut Vec<ObjectProp<'_>>) {
    let Some(pause_position) = position_of("pause", action) else { return };
    let for_position = position_of("for", action);
    let for_property = for_position.map(|position| action[position].clone());
    let range = action[pause_position].range();
    let ObjectProp { name, value } = &mut action[pause_position];
    let key =
        |text: &'static str| ObjectPropName::String(StringLit { range: name.range(), value: text.into() });
    if let Some(for_property) = for_property {
        let node = ObjectProp { name: key("node"), value: value.clone() };
        *value = Value::Object(Object { range, properties: vec![node, for_property] });
    }
    if value.as_object().is_some_and(|content| content.get("for").is_some()) {
        *name = key("pause_for");
    }
    if let Some(for_position) = for_position {
        action.remove(for_position);
    }
}

fn position_of(name: &str, properties: &[ObjectProp<'_>]) -> Option<usize> {
    properties.iter().position(|property| property.name.as_str() == name)
}

/// Whether `value` is a bare statement, written where a whole expectation belongs.
fn is_statement(value: &Value<'_>, form: &SchemaNode) -> bool {
    form.under("that").is_some_and(|that| match value {
        Value::Object(object) => {
            matches!(&object.properties[..], [only] if that.under(only.name.as_str()).is_some())
        }
        other => other.as_string_lit().is_some(),
    })
}

/// Whether `value` is a single element, written where a list of `item`s belongs.
fn is_element(value: &Value<'_>, item: &SchemaNode) -> bool {
    matches!(
        (&item.kind, value),
        (Kind::Target { .. }, Value::NumberLit(_))
            | (Kind::Target { .. } | Kind::Text | Kind::Choice(_), Value::StringLit(_))
            | (Kind::Object(_), Value::Object(_))
    )
}

/// Whether `value` is a list of numbers where a list of lists belongs. It stays unexpanded, and is reported as an
/// error.
pub(super) fn is_ambiguous(value: &Value<'_>, form: &SchemaNode) -> bool {
    let wants_list_of_lists = matches!(&form.kind, Kind::List(item) if matches!(item.kind, Kind::List(_)));
    let is_number = |element: &Value<'_>| element.as_number_lit().is_some();
    wants_list_of_lists && value.as_array().is_some_and(|array| array.elements.iter().all(is_number))
}

/// Adds the short forms to the JSON Schema, for editors.
pub(super) fn add_to_schema(schema: &mut Json) {
    let constant = json!({ "$ref": "#/$defs/Duration", "description": "Short for `constant`." });
    schema["$defs"]["Distribution"]["oneOf"].as_array_mut().expect("it has variants").push(constant);
    add_below(schema);
    let length = json!({ "$ref": "#/$defs/Duration", "description": "Combine this with `pause` as a shorthand for `pause_for`." });
    let pause = json!({
        "type": "object",
        "description": "Short for `pause_for`.",
        "properties": { "pause": { "$ref": "#/$defs/Target" }, "for": length },
        "required": ["pause", "for"],
        "additionalProperties": false
    });
    schema["$defs"]["Action"]["oneOf"].as_array_mut().expect("it has variants").push(pause);
}

/// Adds the short forms for variants and lists to `node` and everything below it.
fn add_below(node: &mut Json) {
    match node {
        Json::Array(elements) => return elements.iter_mut().for_each(add_below),
        Json::Object(fields) => fields.values_mut().for_each(add_below),
        _ => return,
    }
    if let Some(variants) = node.get_mut("oneOf").and_then(Json::as_array_mut) {
        let names: Vec<Json> = variants.iter().filter_map(name_alone).collect();
        variants.extend(names);
    }
    // A list may be written as one element, a partition as its groups, and an expectation as its statement.
    let item = node.get("items").filter(|item| item.get("$ref").is_some() || item["type"] == "string");
    let only_field = || node.pointer("/properties/groups").or(node.pointer("/properties/that"));
    if let Some(short) = item.or_else(only_field).cloned() {
        // Offer both forms, and move the annotations up so that they apply to either.
        let mut both = json!({});
        for key in ["description", "default", "deprecated", "deprecationMessage"] {
            if let Some(annotation) = node.as_object_mut().and_then(|fields| fields.remove(key)) {
                both[key] = annotation;
            }
        }
        both["anyOf"] = json!([node.take(), short]);
        *node = both;
    }
}

/// The schema for writing a variant as just its name, if it has that short form.
fn name_alone(variant: &Json) -> Option<Json> {
    let (name, content) = variant["properties"].as_object()?.iter().next()?;
    let is_empty = content["type"] == "object" && content["properties"].is_null();
    let is_short = variant["deprecated"].is_null() && (is_empty || content["type"] == "boolean");
    is_short.then(|| json!({ "const": name, "description": variant["description"] }))
}

#[cfg(test)]
mod tests {
    use crate::scenarios::parse;
    use seaworthy_engine::scenarios::Scenario;

    fn read(fields: &str) -> Result<Scenario, String> {
        parse("a.json", &format!("{{\"name\": \"a\", \"claim\": \"It holds.\",\n{fields}}}"))
            .map_err(|error| error.to_string())
    }

    fn action(json: &str) -> String {
        format!(r#""timeline": [{{"at": "1s", "do": {json}}}]"#)
    }

    #[test]
    fn a_short_form_means_the_same_as_the_long_one() {
        for (short, long) in [
            (r#""heal""#, r#"{"heal": {}}"#),
            (r#""step_down""#, r#"{"step_down": {}}"#),
            (r#"{"crash": "leader"}"#, r#"{"crash": ["leader"]}"#),
            (r#"{"cut": {"from": 1, "to": "followers"}}"#, r#"{"cut": {"from": [1], "to": ["followers"]}}"#),
            (r#"{"partition": [1, [2, 3]]}"#, r#"{"partition": {"groups": [[1], [2, 3]]}}"#),
            (r#"{"pause": 1, "for": "2s"}"#, r#"{"pause_for": {"node": 1, "for": "2s"}}"#),
            (r#"{"pause": 1}, "for": "2s""#, r#"{"pause_for": {"node": 1, "for": "2s"}}"#),
            (r#"{"pause": {"node": 1, "for": "2s"}}"#, r#"{"pause_for": {"node": 1, "for": "2s"}}"#),
            (r#"{"latency": "200ms"}"#, r#"{"latency": {"constant": "200ms"}}"#),
        ] {
            assert_eq!(read(&action(short)).unwrap(), read(&action(long)).unwrap());
        }
        for (short, long) in [
            (r#""expect": {"that": "converged"}"#, r#""expect": [{"that": {"converged": true}}]"#),
            (
                r#""expect": ["converged", {"leads": 1}]"#,
                r#""expect": [{"that": "converged"}, {"that": {"leads": 1}}]"#,
            ),
            (r#""planted": "votes_twice""#, r#""injected": ["votes_twice"]"#),
        ] {
            assert_eq!(read(short).unwrap(), read(long).unwrap());
        }
    }

    #[test]
    fn what_can_mean_two_things_is_refused() {
        for fields in
            [r#""seeds": 100"#, r#""cluster": {"learners": 2}"#, &action(r#"{"partition": [1, 2]}"#)]
        {
            assert!(read(fields).unwrap_err().contains("expected a list"), "{fields}");
        }
    }

    #[test]
    fn an_error_in_a_short_form_points_to_it() {
        for (json, code, place) in
            [(r#"{"crash": 9}"#, "E0201", "a.json:2:43"), (r#"{"latency": "5"}"#, "E0109", "a.json:2:45")]
        {
            let error = read(&action(json)).unwrap_err();
            assert!(error.contains(code) && error.contains(place), "{error}");
        }
    }
}
