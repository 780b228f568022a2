//! The JSON Schema of scenario files, for editors and for diagnostics.

use super::{old_names, short_forms};
use crate::base::shared_sort::tree_of;
use crate::scenario::Scenario;
use crate::scenario::model::ReadModeName;
use schemars::generate::SchemaSettings;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde_json::{Map, Value};

/// The JSON Schema (draft 2020-12) of scenario files, pretty-printed. It is generated from the types that read them.
pub fn schema() -> String {
    let mut schema = value();
    old_names::add_to_schema(&mut schema);
    short_forms::add_to_schema(&mut schema);
    let mut text = serde_json::to_string_pretty(&schema).expect("a schema is plain JSON");
    text.push('\n');
    text
}

/// The schema as a tree, without old names and short forms.
pub(super) fn value() -> Value {
    let mut schema = SchemaSettings::draft2020_12().into_generator().into_root_schema_for::<Scenario>();
    schema.insert("title".into(), "Seaworthy scenario".into());
    schema.into()
}

/// The schema of `workload.reads`. For a map, schemars lists the keys only if they have no descriptions.
pub(crate) fn reads(generator: &mut SchemaGenerator) -> Schema {
    let modes = ReadModeName::json_schema(generator).to_value();
    let modes = modes["oneOf"].as_array().expect("there are several read modes");
    let property = |mode: &Value| {
        let name = mode["const"].as_str().expect("a unit variant is its name");
        let mut weight = u32::json_schema(generator);
        weight.insert("description".into(), mode["description"].clone());
        (name.to_owned(), weight.to_value())
    };
    let properties: Map<String, Value> = tree_of(modes.iter().map(property));
    json_schema!({ "type": "object", "properties": properties, "additionalProperties": false })
}
