//! The keys of a system file, from its stored schema. A unit test keeps that up to date.

use super::{NOTICE, code_list, table};
use crate::generated_files::{assert_section_current, read};
use crate::test_directory::json;
use serde_json::{Value, json};

#[test]
fn each_key_is_listed_with_its_type_meaning_default_and_example() {
    let schema = json(&read("programs/linux/system.schema.json"));
    let (sections, gaps) = reference(&schema);
    assert_section_current("docs/system-file.md", "All keys", &format!("{NOTICE}{sections}"));
    assert_eq!(gaps, [""; 0], "see \"Add a key of the system file\" in CONTRIBUTING.md");
}

#[test]
fn each_gap_of_a_nested_key_is_named() {
    let schema = json!({"properties": {"roles": {
        "description": "Groups.", "examples": [[{}]], "type": "array", "items": {"properties": {"user": {"type": "string"}}},
    }}});
    let expected =
        ["a description", "a default", "an example"].map(|part| format!("`roles.user` lacks {part}"));
    assert_eq!(reference(&schema).1, expected);
}

/// A TOML table with fixed keys.
struct Section<'a> {
    /// Each place at which a file can have it. The path of the top level is empty.
    paths: Vec<String>,
    schema: &'a Value,
    /// An example of the whole table, for the keys that have none of their own.
    example: &'a Value,
}

/// Returns the text of the page's sections, and a list of what the schema fails to document.
fn reference(schema: &Value) -> (String, Vec<String>) {
    let mut sections = Vec::new();
    let mut text = String::new();
    let mut gaps = Vec::new();
    collect(schema, "", &Value::Null, &mut sections);
    let mut details = Details::default();
    for section in sections {
        let title = if section.paths == [""] {
            "The top level".into()
        } else {
            format!("In {}", code_list(&section.paths, ", "))
        };
        let rows = keys(section.schema).map(|(name, key)| section.row(name, key, &mut details, &mut gaps));
        text += &format!("\n### {title}{}", table(["key", "type", "meaning, default and example"], rows));
    }
    (text + &details.sections(), gaps)
}

/// The paragraphs after the first of each description, by the path of the key. They are too long for a table.
#[derive(Default)]
struct Details(Vec<(String, String)>);

impl Details {
    /// Returns a link to the paragraphs. A key that several tables share gets only one section.
    fn add(&mut self, path: String, paragraphs: &str) -> String {
        let known = self.0.iter().position(|(_, text)| text == paragraphs);
        let position = known.unwrap_or_else(|| {
            self.0.push((path, paragraphs.into()));
            self.0.len() - 1
        });
        format!(" [More](#more-about-{}).", self.0[position].0.replace('.', ""))
    }

    fn sections(&self) -> String {
        let section =
            |(path, text): &(String, String)| format!("\n### More about `{path}`\n{}\n", escaped(text));
        String::from_iter(self.0.iter().map(section))
    }
}

fn collect<'a>(schema: &'a Value, path: &str, outer_example: &'a Value, sections: &mut Vec<Section<'a>>) {
    if !schema.is_object() {
        return;
    }
    let example = schema["examples"].get(0).unwrap_or(outer_example);
    if let Some(properties) = schema.get("properties") {
        match sections.iter_mut().find(|section| section.schema["properties"] == *properties) {
            Some(same) => same.paths.push(path.into()),
            None => sections.push(Section { paths: vec![path.into()], schema, example }),
        }
    }
    for (name, key) in keys(schema) {
        collect(key, &below(path, name), &example[name], sections);
    }
    collect(&schema["items"], path, &example[0], sections);
    collect(&schema["additionalProperties"], &below(path, "NAME"), &Value::Null, sections);
}

impl Section<'_> {
    fn row(&self, name: &str, key: &Value, details: &mut Details, gaps: &mut Vec<String>) -> [String; 3] {
        let description = summary(key);
        let paragraphs = key["description"].as_str().and_then(|text| text.split_once("\n\n"));
        // A key that several tables share belongs to none of them in particular.
        let heading = if self.paths.len() == 1 { below(&self.paths[0], name) } else { name.into() };
        let link = paragraphs.map(|(_, rest)| details.add(heading, rest));
        let is_required = items(&self.schema["required"]).contains(&name.into());
        let default = if is_required { Some(" Required.") } else { sentence_on_default(key) };
        let example = key["examples"].get(0).or(self.example.get(name)).map(as_toml);
        let parts =
            [("a description", description), ("a default", default), ("an example", example.as_deref())];
        let [description, default, example] = parts.map(|(part, text)| {
            gaps.extend(text.is_none().then(|| format!("`{}` lacks {part}", below(&self.paths[0], name))));
            text.unwrap_or_default()
        });
        [
            format!("`{name}`"),
            type_in_words(key),
            format!("{}{default}{}<br>`{name} = {example}`", escaped(description), link.unwrap_or_default()),
        ]
    }
}

/// The first paragraph of a key's description.
fn summary(key: &Value) -> Option<&str> {
    key["description"].as_str()?.lines().next()
}

/// Empty if the description states the default. Only booleans, lists and tables have one that goes without saying.
fn sentence_on_default(key: &Value) -> Option<&'static str> {
    let description = summary(key).unwrap_or_default();
    match key["type"].as_str() {
        _ if description.contains("default") || description.contains("Without it") => Some(""),
        Some("boolean") => Some(" The default is `false`."),
        Some("array" | "object") => Some(" It is empty by default."),
        _ => None,
    }
}

fn type_in_words(schema: &Value) -> String {
    if let Some(values) = schema.get("enum") {
        return code_list(items(values), " or ");
    }
    let container = |name: &str, inner: &Value| match type_in_words(inner) {
        inner if inner.is_empty() => name.to_owned(),
        inner => format!("{name} (each: {inner})"),
    };
    let one = |name: &Value| match (
        name.as_str().expect("a type has a name"),
        &schema["minimum"],
        &schema["maximum"],
    ) {
        ("string", ..) => {
            schema["format"].as_str().unwrap_or("string").replace("json-pointer", "JSON Pointer")
        }
        ("integer", Value::Number(least), Value::Number(most)) => format!("integer from {least} to {most}"),
        ("integer", Value::Number(least), _) => format!("integer from {least}"),
        ("array", ..) => container("list", &schema["items"]),
        ("object", ..) => container("table", &schema["additionalProperties"]),
        (other, ..) => other.to_owned(),
    };
    Vec::from_iter(items(&schema["type"]).iter().map(one)).join(" or ")
}

fn as_toml(value: &Value) -> String {
    match value {
        Value::Array(items) => format!("[{}]", Vec::from_iter(items.iter().map(as_toml)).join(", ")),
        Value::Object(fields) if !fields.is_empty() => {
            let fields =
                Vec::from_iter(fields.iter().map(|(key, value)| format!("{key} = {}", as_toml(value))));
            format!("{{ {} }}", fields.join(", "))
        }
        other => other.to_string(),
    }
}

/// Outside of code, Markdown would take `$` for a formula and `*` for emphasis.
fn escaped(text: &str) -> String {
    let escape = |(position, part): (usize, &str)| match position % 2 {
        0 => part.replace('$', "\\$").replace('*', "\\*"),
        _ => part.to_owned(),
    };
    Vec::from_iter(text.split('`').enumerate().map(escape)).join("`")
}

fn keys(schema: &Value) -> impl Iterator<Item = (&String, &Value)> {
    schema["properties"].as_object().into_iter().flatten()
}

/// A single value counts as a list of one.
fn items(value: &Value) -> &[Value] {
    match value {
        Value::Null => &[],
        Value::Array(items) => items,
        single => std::slice::from_ref(single),
    }
}

fn below(path: &str, name: &str) -> String {
    if path.is_empty() { name.into() } else { format!("{path}.{name}") }
}
