//! Expands the short forms in a scenario file, and replaces its old names, before anything else reads it.

use super::old_names::{RENAMED, Renamed};
use super::schema_tree::{Kind, SchemaNode};
use super::short_forms;
use crate::files::CHECKSUM_KEY;
use crate::scenarios::diagnostic::{Diagnostics, Problem};
use jsonc_parser::ast::{ObjectPropName, StringLit, Value};
use seaworthy_engine::scenarios::message_wording::count;
use std::ops::Range;

/// Rewrites `tree` in place. Its byte ranges keep pointing into the original file. Adds one warning to `diagnostics`
/// for each old name, at its first use.
pub(super) fn normalize(tree: &mut Value<'_>, schema: &SchemaNode, diagnostics: &mut Diagnostics) {
    if let Value::Object(object) = tree {
        // The checksum describes the file, and is not part of the scenario.
        object.properties.retain(|property| property.name.as_str() != CHECKSUM_KEY);
    }
    let mut replacer = Replacer { uses: Vec::new() };
    replacer.value(tree, schema);
    for Renamed { holder, old, new } in &RENAMED {
        let mut places = replacer.uses.iter().filter(|(name, _)| (name.holder, name.old) == (*holder, *old));
        let Some((_, first)) = places.next() else { continue };
        let more = match places.count() as u64 {
            0 => String::new(),
            more => format!(" here and in {}", count(more, "more place")),
        };
        let message = format!("`{old}` is now `{new}`");
        let help = format!("write `{new}`{more}; the old name still works");
        diagnostics.warn(Problem { code: "W0001", message, path: String::new(), help }, first.clone());
    }
}

/// Serializes the tree as plain JSON, for serde to read.
pub(super) fn to_text(tree: &Value<'_>) -> String {
    let string = |text: &str| serde_json::Value::from(text).to_string();
    match tree {
        Value::StringLit(text) => string(&text.value),
        Value::NumberLit(number) => number.value.to_owned(),
        Value::BooleanLit(boolean) => boolean.value.to_string(),
        Value::NullKeyword(_) => "null".into(),
        Value::Array(array) => format!("[{}]", Vec::from_iter(array.elements.iter().map(to_text)).join(",")),
        Value::Object(object) => {
            let fields = object
                .properties
                .iter()
                .map(|field| string(field.name.as_str()) + ":" + &to_text(&field.value));
            format!("{{{}}}", Vec::from_iter(fields).join(","))
        }
    }
}

/// Walks the JSON tree alongside the schema, expanding short forms and replacing old names.
struct Replacer {
    /// Each name that was replaced, with its byte range in the text, including the quotes.
    uses: Vec<(&'static Renamed, Range<usize>)>,
}

impl Replacer {
    fn value(&mut self, value: &mut Value<'_>, schema: &SchemaNode) {
        if short_forms::is_ambiguous(value, schema) {
            return;
        }
        short_forms::expand(value, schema);
        match (&schema.kind, value) {
            (Kind::Object(_) | Kind::Choice(_), Value::Object(object)) => {
                for property in &mut object.properties {
                    if let ObjectPropName::String(name) = &mut property.name {
                        self.name(name, &schema.schema_name);
                    }
                    if let Some(inner) = schema.under(property.name.as_str()) {
                        self.value(&mut property.value, inner);
                    }
                }
            }
            (Kind::Choice(_), Value::StringLit(name)) => self.name(name, &schema.schema_name),
            (Kind::List(item), Value::Array(array)) => {
                array.elements.iter_mut().for_each(|element| self.value(element, item));
            }
            _ => {}
        }
    }

    /// Replaces `name` if it is an old name within the schema type `holder`.
    fn name(&mut self, name: &mut StringLit<'_>, holder: &str) {
        let found = RENAMED.iter().find(|renamed| renamed.old == name.value && renamed.holder == holder);
        if let Some(renamed) = found {
            name.value = renamed.new.into();
            self.uses.push((renamed, name.range.start..name.range.end));
        }
    }
}
