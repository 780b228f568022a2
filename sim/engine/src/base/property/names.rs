//! How a [`Property`] is written in files: `"catch_up"` if it is built in, and `{"custom": "its name"}` otherwise.

use super::table::{TABLE, VARIANTS};
use super::{Property, PropertyName};
use serde::de::{EnumAccess, Error, VariantAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;

const CUSTOM: &str = "custom";

fn built_in() -> impl Iterator<Item = (Property, &'static str)> {
    TABLE.iter().map(|row| (row.property, row.name))
}

impl Serialize for Property {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.custom_name() {
            None => serializer.serialize_str(self.name()),
            Some(name) => serializer.serialize_newtype_variant("Property", VARIANTS as u32, CUSTOM, name),
        }
    }
}

impl<'de> Deserialize<'de> for Property {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_enum("Property", &[], PropertyVisitor)
    }
}

struct PropertyVisitor;

impl<'de> Visitor<'de> for PropertyVisitor {
    type Value = Property;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("enum Property")
    }

    fn visit_enum<A: EnumAccess<'de>>(self, access: A) -> Result<Property, A::Error> {
        let (name, content) = access.variant::<String>()?;
        if name == CUSTOM {
            return content.newtype_variant::<PropertyName>().map(Property::Custom);
        }
        let Some((property, _)) = built_in().find(|(_, known)| *known == name) else {
            let names: Vec<&str> = built_in().map(|(_, name)| name).chain([CUSTOM]).collect();
            let names = names.join("`, `");
            return Err(A::Error::custom(format!("unknown variant `{name}`, expected one of `{names}`")));
        };
        content.unit_variant().map(|()| property)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, from_value, json, to_value};

    #[test]
    fn each_built_in_property_is_written_and_read_by_its_name_in_the_schema() {
        let schema = schemars::schema_for!(Property).to_value();
        let choices = schema["oneOf"].as_array().unwrap().iter();
        let names: Vec<&str> = choices.filter_map(|choice| choice["const"].as_str()).collect();
        assert_eq!(names, built_in().map(|(_, name)| name).collect::<Vec<_>>());
        for (property, name) in built_in() {
            assert_eq!(to_value(property).unwrap(), name);
            assert_eq!(from_value::<Property>(Value::from(name)).unwrap(), property);
            assert_eq!((property.to_string(), property.custom_name()), (name.to_owned(), None));
        }
        for (property, name) in built_in().take(VARIANTS) {
            assert_eq!(format!("{property:?}").to_lowercase(), name.replace('_', ""));
        }
    }

    #[test]
    fn a_custom_property_may_have_the_name_of_a_built_in_one() {
        let custom = Property::custom("catch_up");
        let written = json!({"custom": "catch_up"});
        assert_ne!(custom, Property::CATCH_UP);
        assert_eq!(custom.custom_name(), Some("catch_up"));
        assert_eq!(to_value(custom).unwrap(), written);
        assert_eq!(from_value::<Property>(written).unwrap(), custom);
        let error = from_value::<Property>(json!("catchup")).unwrap_err().to_string();
        assert!(error.starts_with("unknown variant `catchup`, expected one of `election_safety`"), "{error}");
    }
}
