//! The schema of system files accepts all that it accepted in the last release. `system_files.rs` tests the effects of the keys.

use crate::test_directory::{TestDirectory, json};
use serde_json::{Value, json};

/// The output of `seaworthy schema --system`.
const RELEASED: &str = include_str!("../../released/594f6168/system.schema.json");

/// The places at which `now` lacks a key or a default of `released`, or is stricter.
fn losses(now: &Value, released: &Value, place: &str) -> Vec<String> {
    let mut lost = Vec::new();
    for (key, old) in released["properties"].as_object().into_iter().flatten() {
        let place = format!("{place}/properties/{key}");
        match now["properties"].get(key) {
            Some(new) => lost.extend(losses(new, old, &place)),
            None => lost.push(place),
        }
    }
    if default(released).is_some_and(|old| default(now) != Some(old)) {
        lost.push(format!("{place}/description"));
    }
    for (keyword, new) in now.as_object().into_iter().flatten() {
        let old = &released[keyword];
        let place = format!("{place}/{keyword}");
        let is_kept = match keyword.as_str() {
            "$schema" | "title" | "description" | "examples" | "properties" => true,
            // A string has no keys or items that could be lost.
            "items" | "additionalProperties" if released["type"] == "string" => true,
            "items" | "additionalProperties" if *old == false => true,
            "items" | "additionalProperties" if new.is_object() => {
                lost.extend(losses(new, old, &place));
                continue;
            }
            "type" | "enum" => is_subset(old, new),
            "required" => is_subset(new, old),
            "minimum" | "minLength" | "minItems" | "minProperties" => new.as_i64() <= old.as_i64(),
            "maximum" => old.is_number() && old.as_i64() <= new.as_i64(),
            _ => new == old,
        };
        lost.extend((!is_kept).then_some(place));
    }
    lost
}

/// The schema states its defaults in words.
fn default(schema: &Value) -> Option<&str> {
    let (_, rest) = schema["description"].as_str()?.lines().next()?.split_once("default is ")?;
    rest.trim_end_matches('.').split(". ").next()
}

/// A single value counts as a list of one.
fn is_subset(part: &Value, whole: &Value) -> bool {
    let [part, whole] =
        [part, whole].map(|value| value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice));
    part.iter().all(|value| whole.contains(value))
}

#[test]
fn no_key_type_value_or_default_is_lost() {
    let now = json(&TestDirectory::new().run("schema --system").expect(0, "").stdout);
    assert_eq!(losses(&now, &json(RELEASED), ""), [""; 0]);
}

/// The losses if the released schema gets this value at this place. `null` removes a key.
fn losses_with(place: &str, value: Value) -> Vec<String> {
    let mut edited = json(RELEASED);
    let (parent, key) = place.rsplit_once('/').unwrap();
    let fields = edited.pointer_mut(parent).unwrap().as_object_mut().unwrap();
    fields.insert(key.into(), value);
    fields.retain(|_, value| !value.is_null());
    losses(&edited, &json(RELEASED), "")
}

#[test]
fn each_kind_of_loss_is_noticed() {
    for (place, value) in [
        ("/properties/root", Value::Null),
        ("/properties/roles/items/properties/disk", Value::Null),
        ("/properties/workloads/type", json!("object")),
        ("/properties/variables/additionalProperties/type", json!("integer")),
        ("/properties/variables/additionalProperties", json!(false)),
        ("/properties/assumes/items/enum", json!(["ordered_links"])),
        ("/properties/name/enum", json!(["redis"])),
        ("/properties/name/format", json!("word")),
        ("/properties/marks/minItems", json!(1)),
        ("/properties/processors/minimum", json!(2)),
        ("/properties/processors/maximum", json!(63)),
        ("/properties/processors/description", json!("The default is 20.")),
        ("/required", json!(["name", "start"])),
    ] {
        assert_eq!(losses_with(place, value), [place]);
    }
}

#[test]
fn additions_pass() {
    for (place, value) in [
        ("/properties/added", json!({"type": "string"})),
        ("/properties/start/type", json!(["string", "array"])),
        ("/properties/features/items/enum", json!(["added", "minority_down"])),
        ("/properties/processors/maximum", json!(128)),
        ("/properties/processors/description", json!("Cores. The default is 2. More are slower.")),
        ("/required", Value::Null),
    ] {
        assert_eq!(losses_with(place, value), [""; 0]);
    }
}
