//! Generates the reference of scenario files. It walks the schema and some valid scenarios side by side, and shows each field
//! as the first of these scenarios writes it.

use jsonc_parser::ast;
use jsonc_parser::common::Ranged;
use seaworthy_sim::bug_catalogue;
use seaworthy_sim::internal::scenarios::schema;
use seaworthy_sim::prelude::{Raft, System};
use serde_json::Value;

const INTRODUCTION: &str = "# Every field of a scenario

This page is generated from the schema that `seaworthy schema` prints. In the tables, `a.b` means the `b` field inside `a`, and a name in
quotes is a string value. Every example comes from a [valid scenario](scenario-examples.jsonl), where you can see which other fields it needs.
";

/// The definition that has a page of its own.
const PROPERTY: &str = "Property";

pub(crate) struct Reference {
    schema: Value,
    /// All examples, as one JSON array.
    examples: String,
    rows: Vec<Row>,
}

/// A field, or a value that is only a name.
struct Row {
    /// The definition of the schema to which it belongs.
    definition: String,
    name: String,
    description: String,
    /// `None` while no example uses the field. Empty for a name, which is its own example.
    example: Option<String>,
}

impl Reference {
    /// Each line is a scenario without name and claim. Panics if one is not valid, or if a field has no example.
    pub(crate) fn new(lines: &str) -> Self {
        let scenarios: Vec<String> = lines.lines().map(valid_scenario).collect();
        let examples = format!("[{}]", scenarios.join(","));
        let parsed = jsonc_parser::parse_to_ast(&examples, &Default::default(), &Default::default());
        let array = parsed.expect("scenarios are JSON").value.expect("it is an array");
        let schema: Value = serde_json::from_str(&schema()).expect("the schema is JSON");
        let mut reference = Self { schema: schema.clone(), examples: examples.clone(), rows: Vec::new() };
        reference.visit(&schema, "Scenario", "", &elements(&[&array]));

        let missing = reference.rows.iter().filter(|row| row.example.is_none());
        let missing: Vec<String> =
            missing.map(|row| format!("`{}` of {}", row.name, row.definition)).collect();
        assert!(
            missing.is_empty(),
            "these fields have no example:\n{}\n\
             Add a line that uses them to docs/scenario-examples.jsonl: a scenario without name and claim.",
            missing.join("\n")
        );
        reference
    }

    /// Adds the rows for a part of the schema. The examples have `values` at this place.
    fn visit(&mut self, part: &Value, definition: &str, prefix: &str, values: &[&ast::Value]) {
        if part["deprecated"] == true {
            return;
        }
        if let Some(name) = referenced(part) {
            self.visit(&self.schema["$defs"][name].clone(), name, "", values);
        }
        if let Some(item) = part.get("items") {
            self.visit(item, definition, prefix, &elements(values));
        }
        for branch in branches(part) {
            self.visit(branch, definition, prefix, values);
        }
        for value in list(&part["enum"]).iter().chain(part.get("const")) {
            let (name, example) = (value.to_string(), Some(String::new()));
            self.add(Row { definition: definition.into(), name, description: description(part), example });
        }
        let fields = part["properties"].as_object().into_iter().flatten();
        for (key, field) in fields.filter(|(_, field)| field["deprecated"] != true) {
            let uses: Vec<_> = values.iter().filter_map(|value| value.as_object()?.get(key)).collect();
            let example = uses.first().map(|first| format!("`{}`", first.text(&self.examples)));
            let name = format!("{prefix}{key}");
            let inner_prefix = format!("{name}.");
            self.add(Row {
                definition: definition.into(),
                name,
                description: describe_field(part, key),
                example,
            });
            self.visit(
                field,
                definition,
                &inner_prefix,
                &Vec::from_iter(uses.iter().map(|used| &used.value)),
            );
        }
    }

    /// A definition is visited once for each place that refers to it.
    fn add(&mut self, row: Row) {
        match self.rows.iter_mut().find(|known| known.definition == row.definition && known.name == row.name)
        {
            Some(known) => known.example = known.example.take().or(row.example),
            None => self.rows.push(row),
        }
    }

    fn rows_of(&self, definition: &str) -> impl Iterator<Item = &Row> {
        self.rows.iter().filter(move |row| row.definition == definition)
    }

    /// The text of `docs/scenario-reference.md`.
    pub(crate) fn page(&self) -> String {
        let mut text = INTRODUCTION.to_owned() + &self.section("Scenario", &self.schema);
        let definitions = self.schema["$defs"].as_object().expect("the schema has definitions");
        for (name, definition) in definitions.iter().filter(|(name, _)| *name != PROPERTY) {
            text += &self.section(name, definition);
        }
        text
    }

    fn section(&self, name: &str, definition: &Value) -> String {
        let mut text = format!("\n## {name}\n{}\n", description(definition));
        for short_form in branches(definition).filter(|branch| referenced(branch).is_some()) {
            let sentences = [format!("Also: {}.", links(short_form).join(" or ")), description(short_form)];
            text += &format!("{}\n", sentences.join(" ").trim_end());
        }
        for (index, Row { name, description, example, .. }) in self.rows_of(name).enumerate() {
            if index == 0 {
                text += "\n| name | meaning and example |\n|---|---|\n";
            }
            text += &table_row(name, description, example.as_deref());
        }
        text
    }

    /// The table in `docs/properties.md`.
    pub(crate) fn properties(&self) -> String {
        let mut text =
            "| name | what must hold, and an injected bug that violates it |\n|---|---|\n".to_owned();
        for row in self.rows_of(PROPERTY) {
            let name = row.name.trim_matches('"');
            let bug = bug_catalogue::all()
                .find(|bug| bug.caught_by.first().is_some_and(|first| first.to_string() == name));
            let example = bug.map(|bug| format!("`seaworthy bugs {}`", bug.name)).or(row.example.clone());
            text += &table_row(name, &row.description, example.as_deref());
        }
        text
    }
}

fn table_row(name: &str, description: &str, example: Option<&str>) -> String {
    let lines: Vec<&str> = [description].into_iter().chain(example).filter(|line| !line.is_empty()).collect();
    format!("| `{name}` | {} |\n", lines.join("<br>"))
}

fn valid_scenario(line: &str) -> String {
    let text = line.replacen('{', r#"{ "name": "cut-off", "claim": "No write is lost.","#, 1);
    let simulator = System::<Raft>::new().always("no money is lost", |_| true).simulator();
    let (Ok((_, diagnostics)) | Err(diagnostics)) =
        simulator.system().parse("a line of docs/scenario-examples.jsonl", &text);
    // The examples name another system's fault point, and some faults need a server or upgrades.
    let is_valid = diagnostics.problems.iter().all(|problem| {
        problem.message == "there is no fault point `short_batch`"
            || problem.message == "there is no fault point `stall`"
            || problem.message.contains("which is only for servers")
            || problem.message.contains("which is only for system files")
            || problem.message.ends_with("it has only one version")
    });
    assert!(is_valid && diagnostics.warnings.is_empty(), "{diagnostics}");
    text
}

fn describe_field(object: &Value, key: &str) -> String {
    let field = &object["properties"][key];
    // A variant is an object with a single field, and the object has the description.
    let is_variant = object["properties"].as_object().is_some_and(|fields| fields.len() == 1)
        && object.get("description").is_some();
    let mut text = description(if is_variant { object } else { field });
    if !links(field).is_empty() {
        text += &format!(" See {}.", links(field).join(", "));
    }
    if let (Some(min), Some(max)) = (field.get("minimum"), field.get("maximum")) {
        text += &format!(" From {min} to {max}.");
    }
    if !is_variant && list(&object["required"]).contains(&key.into()) {
        text += " Required.";
    }
    // The defaults of a whole section stand at its fields.
    let is_section =
        referenced(field).is_some() && field["default"].as_object().is_some_and(|fields| 1 < fields.len());
    if let Some(default) = field.get("default").filter(|_| !is_section) {
        text += &format!(" Default: `{}`.", default.to_string().replace(',', ", ").replace(':', ": "));
    }
    text.trim_start().to_owned()
}

/// Links to the definitions of which a value consists.
fn links(part: &Value) -> Vec<String> {
    let mut links = match referenced(part) {
        Some(PROPERTY) => vec!["[the properties](properties.md#all-properties)".to_owned()],
        Some(name) => vec![format!("[{name}](#{})", name.to_lowercase())],
        None => branches(part).chain(part.get("items")).flat_map(links).collect(),
    };
    links.dedup();
    links
}

fn description(part: &Value) -> String {
    part["description"].as_str().unwrap_or_default().replace('\n', " ").replace('|', "\\|")
}

fn referenced(part: &Value) -> Option<&str> {
    part["$ref"].as_str()?.strip_prefix("#/$defs/")
}

fn branches(part: &Value) -> impl Iterator<Item = &Value> {
    ["oneOf", "anyOf", "allOf"].into_iter().flat_map(|keyword| list(&part[keyword]))
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn elements<'a, 'text>(arrays: &[&'a ast::Value<'text>]) -> Vec<&'a ast::Value<'text>> {
    arrays.iter().filter_map(|value| value.as_array()).flat_map(|array| &array.elements).collect()
}
