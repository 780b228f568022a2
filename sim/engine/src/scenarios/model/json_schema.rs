//! The JSON Schema that is derived from the scenario types.
//!
//! The code that derives it takes long to compile and always has the same result. So only the unit tests derive
//! `JsonSchema`, and one of them stores the result in `types.schema.json`.

use serde_json::Value;

/// The schema as a JSON value. It doesn't include the old names and short forms that the parser also accepts.
pub fn value() -> Value {
    serde_json::from_str(include_str!("types.schema.json")).expect("a test has written it")
}

#[cfg(test)]
pub(super) mod derived {
    use crate::base::collections::shared_sort::tree_of;
    use crate::scenarios::model::{ReadModeName, Scenario};
    use schemars::generate::SchemaSettings;
    use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
    use serde_json::{Map, Value};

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

    #[test]
    #[allow(clippy::disallowed_methods)]
    fn the_stored_schema_matches_the_types() {
        let mut schema = SchemaSettings::draft2020_12().into_generator().into_root_schema_for::<Scenario>();
        schema.insert("title".into(), "Seaworthy scenario".into());
        // Short lines let Git merge two changes to the types.
        let expected = String::from_iter(
            format!("{:#}", schema.to_value()).lines().flat_map(|line| [line.trim(), "\n"]),
        );
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../src/scenarios/model/types.schema.json");
        if std::env::var_os("INSTA_UPDATE").is_some_and(|value| value == "always") {
            std::fs::write(path, &expected).unwrap();
        }
        assert!(
            std::fs::read_to_string(path).unwrap() == expected,
            "types.schema.json is not up to date; this command updates it:\n\
             INSTA_UPDATE=always cargo test -p seaworthy-engine-tests stored_schema"
        );
    }
}
