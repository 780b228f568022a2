//! The definitions of the properties as sentences.

use crate::base::property::Property;
use schemars::JsonSchema;

/// The definition of `property` as a sentence, with its source.
pub fn statement(property: Property) -> String {
    if let Some(name) = property.custom_name() {
        return format!("Custom property: {name}.");
    }
    let schema = Property::json_schema(&mut schemars::SchemaGenerator::default()).to_value();
    let name = crate::engine::report::property_name(property);
    let variants = schema["oneOf"].as_array().expect("there are several properties");
    let variant = variants.iter().find(|variant| variant["const"] == name.as_str());
    let statement = variant.and_then(|variant| variant["description"].as_str());
    statement.expect("every property is described").replace('\n', " ")
}

/// The same, but without Raft's words and sources unless the system `is_raft`.
pub(crate) fn statement_for(property: Property, is_raft: bool) -> String {
    let general = match property {
        _ if is_raft || property.custom_name().is_some() => return statement(property),
        Property::Order => "A node applies entries one by one, without gaps.",
        Property::Liveness => "After the last fault every operation soon ends, and all nodes catch up.",
        Property::BoundedResources => "The figures that a node reports stay within the configured limits.",
        Property::NODE_AVAILABILITY => {
            "Each healthy node answers reads, if the system has reads at all nodes."
        }
        _ => {
            let statement = statement(property);
            let source = [" (Raft ", " (thesis "].into_iter().find_map(|source| statement.find(source));
            return source.map_or_else(|| statement.clone(), |start| format!("{}.", &statement[..start]));
        }
    };
    general.to_owned()
}
