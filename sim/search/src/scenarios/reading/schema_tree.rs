//! Converts the JSON Schema of scenarios into a tree that diagnostics and examples are built from. The schema is
//! generated from the Rust types, so the format is described in only one place.

use seaworthy_engine::scenarios::message_wording::quoted;
use seaworthy_engine::scenarios::model::json_schema;
use serde_json::Value;
use std::sync::OnceLock;

/// The values that are allowed at one place.
#[derive(Debug)]
pub(super) struct SchemaNode {
    /// What messages call such a value: "an action", "a duration".
    pub(super) noun: String,
    /// The name of its type in the schema; empty where the schema gives none.
    pub(super) schema_name: String,
    /// Whether `null` is allowed, too.
    pub(super) nullable: bool,
    /// The kind of value.
    pub(super) kind: Kind,
}

/// The kinds of values.
#[derive(Debug)]
pub(super) enum Kind {
    /// An object with these fields and no others.
    Object(Vec<Field>),
    /// An object with any keys.
    Map(Box<SchemaNode>),
    /// A list.
    List(Box<SchemaNode>),
    /// One of several variants: its name, or an object with its name as the only key.
    Choice(Vec<Variant>),
    /// A whole number between the bounds of its type.
    Integer { min: i128, max: i128 },
    /// `true` or `false`.
    Boolean,
    /// Any text.
    Text,
    /// Any JSON: a command or an answer, which only the application can check.
    Any,
    /// A number with a unit.
    Duration,
    /// A number from 0 to 1.
    Probability,
    /// A node's number, or one of these roles.
    Target { roles: Vec<String> },
}

/// A field of an object.
#[derive(Debug)]
pub(super) struct Field {
    /// The key in the object.
    pub(super) name: String,
    /// The doc comment of the field.
    pub(super) description: String,
    /// Whether the field has no default.
    pub(super) required: bool,
    /// The allowed values.
    pub(super) form: SchemaNode,
}

/// A variant of a choice.
#[derive(Debug)]
pub(super) struct Variant {
    /// The name in files.
    pub(super) name: String,
    /// The allowed content; `None` if the variant is only a name.
    pub(super) content: Option<SchemaNode>,
}

/// The schema of a whole scenario.
pub(super) fn scenario() -> &'static SchemaNode {
    static FORM: OnceLock<SchemaNode> = OnceLock::new();
    FORM.get_or_init(|| {
        let schema = json_schema::value();
        let mut form = Reader { schema: &schema }.form(&schema);
        form.noun = "a scenario".into();
        form.schema_name = "Scenario".into();
        form
    })
}

impl SchemaNode {
    /// The schema of the field or variant `name`. Returns `None` if there is no such field, or the variant has no
    /// content.
    pub(super) fn under(&self, name: &str) -> Option<&Self> {
        match &self.kind {
            Kind::Object(fields) => fields.iter().find(|field| field.name == name).map(|field| &field.form),
            Kind::Choice(variants) => variants
                .iter()
                .find(|variant| variant.name == name)
                .and_then(|variant| variant.content.as_ref()),
            _ => None,
        }
    }

    /// Finds the sections at or below `path` that have a field or variant `name`, such as `cluster` or `timeline[].do`,
    /// each with the schema of `name` there. The contents of variants are not searched.
    pub(super) fn sections_with(&self, name: &str, path: &str) -> Vec<(String, &Self)> {
        let here = self.under(name).map(|form| (path.trim_start_matches('.').to_owned(), form));
        let below = match &self.kind {
            Kind::Object(fields) => fields
                .iter()
                .flat_map(|field| field.form.sections_with(name, &format!("{path}.{}", field.name)))
                .collect(),
            Kind::List(item) => item.sections_with(name, &format!("{path}[]")),
            _ => Vec::new(),
        };
        here.into_iter().chain(below).collect()
    }

    /// Finds the paths at or below `path` where `name` is one of the choices, such as `rules[].verdict`.
    pub(super) fn choices_with(&self, name: &str, path: &str) -> Vec<String> {
        match &self.kind {
            Kind::Object(fields) => fields
                .iter()
                .flat_map(|field| field.form.choices_with(name, &format!("{path}.{}", field.name)))
                .collect(),
            Kind::List(item) => item.choices_with(name, &format!("{path}[]")),
            Kind::Choice(variants) if variants.iter().any(|variant| variant.name == name) => {
                vec![path.trim_start_matches('.').to_owned()]
            }
            _ => Vec::new(),
        }
    }

    /// The shortest allowed value, as JSON.
    pub(super) fn example(&self) -> String {
        match &self.kind {
            Kind::Object(fields) => {
                let fields = fields.iter().filter(|field| field.required).map(Field::example);
                let fields: Vec<String> = fields.collect();
                if fields.is_empty() { "{}".into() } else { format!("{{ {} }}", fields.join(", ")) }
            }
            Kind::Map(value) => format!("{{ \"NAME\": {} }}", value.example()),
            Kind::List(item) => format!("[{}]", item.example()),
            Kind::Choice(variants) => shortest(variants),
            Kind::Integer { min, .. } => (*min).max(1).to_string(),
            Kind::Boolean => "true".into(),
            Kind::Text | Kind::Any => "\"text\"".into(),
            Kind::Duration => "\"150ms\"".into(),
            Kind::Probability => "0.1".into(),
            Kind::Target { .. } => "1".into(),
        }
    }
}

impl Field {
    /// The field with the shortest allowed value.
    pub(super) fn example(&self) -> String {
        format!("\"{}\": {}", self.name, self.form.example())
    }
}

impl Variant {
    /// The variant with the shortest allowed content.
    pub(super) fn example(&self) -> String {
        match &self.content {
            None => format!("\"{}\"", self.name),
            Some(content) => format!("{{ \"{}\": {} }}", self.name, content.example()),
        }
    }
}

/// The shortest example among the variants.
fn shortest(variants: &[Variant]) -> String {
    let examples = variants.iter().map(Variant::example);
    examples.min_by_key(String::len).expect("a choice has variants")
}

/// Reads the subset of JSON Schema that our types generate. It panics on anything else, which a test would catch.
struct Reader<'s> {
    schema: &'s Value,
}

impl Reader<'_> {
    fn form(&self, node: &Value) -> SchemaNode {
        if let Some(reference) = node["$ref"].as_str() {
            let name = reference.strip_prefix("#/$defs/").expect("references go to definitions");
            return self.definition(name);
        }
        // An `Option` appears as a choice between its content and null.
        if let Some(options) = node["anyOf"].as_array() {
            let value = options.iter().find(|option| option["type"] != "null").expect("more than null");
            return SchemaNode { nullable: true, ..self.form(value) };
        }
        let types: Vec<&str> = match &node["type"] {
            Value::Array(types) => types.iter().filter_map(Value::as_str).collect(),
            other => other.as_str().into_iter().collect(),
        };
        let (noun, kind) = if let Some(options) = node["oneOf"].as_array() {
            let variants = options.iter().flat_map(|option| self.variants(option)).collect();
            ("one of several names", Kind::Choice(variants))
        } else {
            match types.first().copied() {
                Some("object") if node["additionalProperties"].is_object() => {
                    ("an object", Kind::Map(Box::new(self.form(&node["additionalProperties"]))))
                }
                Some("object") => ("an object", Kind::Object(self.fields(node))),
                Some("array") => ("a list", Kind::List(Box::new(self.form(&node["items"])))),
                Some("integer") => ("a whole number", integer(node)),
                Some("boolean") => ("`true` or `false`", Kind::Boolean),
                Some("string") if node["enum"].is_array() => ("a name", Kind::Choice(self.variants(node))),
                Some("string") => ("a string in double quotes", Kind::Text),
                None => ("any value", Kind::Any),
                other => unreachable!("the schema has a value of type {other:?}"),
            }
        };
        SchemaNode { noun: noun.into(), schema_name: String::new(), nullable: types.contains(&"null"), kind }
    }

    fn definition(&self, name: &str) -> SchemaNode {
        let node = &self.schema["$defs"][name];
        let kind = match name {
            "Duration" => Kind::Duration,
            "Probability" => Kind::Probability,
            "Target" => {
                // The first option is a node's number, and the second lists the roles.
                let roles = node["anyOf"][1]["enum"].as_array().expect("roles have names");
                Kind::Target { roles: roles.iter().filter_map(Value::as_str).map(Into::into).collect() }
            }
            _ => self.form(node).kind,
        };
        SchemaNode { noun: noun(name), schema_name: name.into(), nullable: false, kind }
    }

    fn fields(&self, node: &Value) -> Vec<Field> {
        let Some(properties) = node["properties"].as_object() else { return Vec::new() };
        let required = |name: &str| {
            node["required"].as_array().is_some_and(|names| names.iter().any(|required| required == name))
        };
        let field = |(name, form): (&String, &Value)| Field {
            name: name.clone(),
            description: form["description"].as_str().unwrap_or_default().replace('\n', " "),
            required: required(name),
            form: self.form(form),
        };
        properties.iter().map(field).collect()
    }

    fn variants(&self, node: &Value) -> Vec<Variant> {
        let unit = |name: &Value| Variant {
            name: name.as_str().expect("a unit variant is its name").into(),
            content: None,
        };
        if let Some(names) = node["enum"].as_array() {
            return names.iter().map(unit).collect();
        }
        if node["const"].is_string() {
            return vec![unit(&node["const"])];
        }
        let variant_with_content = |field: Field| Variant { name: field.name, content: Some(field.form) };
        self.fields(node).into_iter().map(variant_with_content).collect()
    }
}

/// The range of the integer type. Narrower bounds in the schema are for editors: `validation` checks them with better
/// messages.
fn integer(node: &Value) -> Kind {
    let (min, max) = match node["format"].as_str() {
        Some("uint64") => (0, i128::from(u64::MAX)),
        Some("uint32") => (0, i128::from(u32::MAX)),
        Some("int64") => (i128::from(i64::MIN), i128::from(i64::MAX)),
        other => unreachable!("the schema has an integer of format {other:?}"),
    };
    Kind::Integer { min, max }
}

/// What messages call a value of the type `name`.
fn noun(name: &str) -> String {
    match name {
        "Action" => "an action".into(),
        "Property" => "a property".into(),
        "Predicate" => "a statement".into(),
        "Verdict" => "a verdict".into(),
        "Distribution" => "a distribution of durations".into(),
        "Fault" | "FileFault" | "StartFault" => "a fault".into(),
        "CrashPoint" => "a crash point".into(),
        "MessageKind" => "a kind of message".into(),
        "Duration" => "a duration".into(),
        "Probability" => "a probability".into(),
        "Target" => "a node's number or a role".into(),
        "TimelineEvent" => "an event with a time (`at`) and an action (`do`)".into(),
        _ => format!("an object ({})", quoted(name).to_lowercase()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_engine::scenarios::message_wording::alternatives;

    #[test]
    fn the_whole_schema_is_understood() {
        let Kind::Object(fields) = &scenario().kind else { panic!("a scenario is an object") };
        let required = fields.iter().filter(|field| field.required).map(|field| field.name.as_str());
        assert_eq!(alternatives(required), "`claim` or `name`");
        assert!(fields.iter().all(|field| !field.description.is_empty()), "every field has a description");
    }
}
