//! Validates the rest of a scenario whose structure has errors, so that all mistakes of a file are reported at once.
//!
//! A misspelt name is read as the one that was probably meant. A wrong value is left out, or replaced by an example.
//! Problems that might only result from such a repair are not reported. For example, if `duration` is invalid, nothing
//! can be said about the times in the timeline.

use super::normalize::{normalize, to_text};
use super::schema_tree::{self, Field, Kind, SchemaNode, Variant};
use super::structure;
use crate::scenarios::diagnostic::json_path::Path;
use crate::scenarios::diagnostic::{Diagnostics, Problem, json_path};
use crate::scenarios::{SystemDescription, validation};
use jsonc_parser::ast::{Object, ObjectProp, ObjectPropName, Value};
use seaworthy_engine::base::text::nearest_name::nearest;
use seaworthy_engine::scenarios::Scenario;

/// Adds the validation problems of `tree` to `diagnostics`, except those that may result from its structural errors.
pub(super) fn validate_rest(tree: &mut Value<'_>, system: &SystemDescription, diagnostics: &mut Diagnostics) {
    if diagnostics.is_full() {
        return;
    }
    let mut repair = Repair { diagnostics, unknown: Vec::new() };
    let Some(text) = repair.value(tree, schema_tree::scenario(), &Path::ROOT) else { return };
    let Repair { diagnostics, unknown } = repair;
    let Ok(scenario) = serde_json::from_str::<Scenario>(&text) else { return };
    let (problems, _) = validation::problems(&scenario, system);
    let is_unknown = |place: &str| unknown.iter().any(|unknown| overlap(place, unknown));
    for problem in problems {
        let may_result_from_repair =
            is_unknown(&problem.path) || dependencies_of(&problem).into_iter().any(is_unknown);
        if !may_result_from_repair {
            let span = json_path::locate(tree, &problem.path);
            diagnostics.add(problem, span);
        }
    }
}

/// The paths, besides the problem's own, whose values its check depends on. `seaworthy explain` describes the codes.
fn dependencies_of(problem: &Problem) -> Vec<&str> {
    let path = problem.path.as_str();
    // For `timeline[2].do`, the section is `timeline` and the element is `timeline[2]`.
    let section = path.split(['.', '[']).next().unwrap_or(path);
    let element = path.split_inclusive(']').next().filter(|first| first.ends_with(']')).unwrap_or(section);
    match problem.code {
        "E0203" | "E0208" | "E0214" | "E0217" | "E0220" | "E0221" => Vec::new(),
        "E0201" | "E0205" => vec!["cluster.nodes", "cluster.spares"],
        "E0202" => vec!["workload.clients"],
        "E0204" => vec!["duration"],
        "E0206" | "E0209" | "E0210" | "E0218" => vec![element],
        "E0211" => vec![element, "timeline", "workload", "liveness", "duration"],
        "E0213" | "E0215" => vec![section],
        "E0216" => vec![element, "cluster.nodes", "cluster.spares", "disk.files"],
        "E0207" => {
            vec!["cluster.election_timeout_min", "cluster.election_timeout_max", "cluster.heartbeat_interval"]
        }
        _ => vec![section, "cluster"],
    }
}

/// Whether one of two paths contains the other.
fn overlap(one: &str, other: &str) -> bool {
    let contains = |outer: &str, inner: &str| {
        inner.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
    };
    contains(one, other) || contains(other, one)
}

/// Rebuilds a scenario's JSON so that it matches the schema.
struct Repair<'d> {
    diagnostics: &'d mut Diagnostics,
    /// The paths whose values had to be dropped or made up.
    unknown: Vec<String>,
}

impl Repair<'_> {
    /// Returns `value` as JSON text that matches the schema `form`, or `None` if none of it is usable.
    fn value(&mut self, value: &mut Value<'_>, form: &SchemaNode, path: &Path<'_>) -> Option<String> {
        let text = match (&form.kind, &mut *value) {
            // Further errors would only be counted.
            _ if self.diagnostics.is_full() => return None,
            (Kind::Object(fields), Value::Object(object)) => Some(self.object(object, fields, path)),
            (Kind::Choice(variants), Value::Object(object)) => self.choice(object, variants, path),
            (Kind::List(item), Value::Array(array)) => {
                let elements = array.elements.iter_mut().enumerate().map(|(position, element)| {
                    self.value(element, item, &path.index(position)).unwrap_or_else(|| item.example())
                });
                Some(format!("[{}]", Vec::from_iter(elements).join(",")))
            }
            _ => {
                let mut errors = Diagnostics::new("", "");
                structure::check(value, form, path, &mut errors);
                errors.problems.is_empty().then(|| to_text(value))
            }
        };
        if text.is_none() {
            self.unknown.push(path.to_string());
        }
        text
    }

    fn object(&mut self, object: &mut Object<'_>, fields: &[Field], path: &Path<'_>) -> String {
        let mut texts: Vec<Option<String>> = vec![None; fields.len()];
        let mut given: Vec<bool> = fields.iter().map(|field| object.get(&field.name).is_some()).collect();
        for property in &mut object.properties {
            if self.diagnostics.is_full() {
                break;
            }
            let name = property.name.as_str();
            let position_of = |name: &str| fields.iter().position(|field| field.name == name);
            let names_not_given =
                fields.iter().zip(&given).filter(|(_, given)| !**given).map(|(field, _)| field.name.as_str());
            let position = match position_of(name) {
                Some(position) => position,
                None => {
                    self.note_stray_field(name, path);
                    let Some(meant) = nearest(name, names_not_given).and_then(position_of) else { continue };
                    meant
                }
            };
            let Field { name, form, .. } = &fields[position];
            let is_given_twice = texts[position].is_some();
            if is_given_twice {
                self.unknown.push(path.key(name).to_string());
            } else {
                texts[position] = self.property(property, name, form, path);
            }
            given[position] = true;
        }
        let mut members = Vec::new();
        for (field, text) in fields.iter().zip(texts) {
            match text {
                Some(text) => members.push(format!("\"{}\":{text}", field.name)),
                None if field.required => {
                    self.unknown.push(path.key(&field.name).to_string());
                    members.push(field.example());
                }
                None => {}
            }
        }
        format!("{{{}}}", members.join(","))
    }

    /// Marks a field that the object at `path` can't have as unknown. It may belong in another section, so the value
    /// there becomes unknown too, except in the elements of lists.
    fn note_stray_field(&mut self, name: &str, path: &Path<'_>) {
        self.unknown.push(path.key(name).to_string());
        let sections = schema_tree::scenario().sections_with(name, "");
        for (section, _) in sections.iter().filter(|(section, _)| !section.contains("[]")) {
            self.unknown.push(format!("{section}.{name}").trim_start_matches('.').to_owned());
        }
    }

    fn choice(&mut self, object: &mut Object<'_>, variants: &[Variant], path: &Path<'_>) -> Option<String> {
        let property = object.properties.first_mut()?;
        let name = nearest(property.name.as_str(), variants.iter().map(|variant| variant.name.as_str()))?;
        let content = variants.iter().find(|variant| variant.name == name)?.content.as_ref()?;
        let text = self.property(property, name, content, path).unwrap_or_else(|| content.example());
        Some(format!("{{\"{name}\":{text}}}"))
    }

    /// Repairs a property's value as if its key were `name`. If the key is misspelt, the value has not been checked
    /// yet.
    fn property(
        &mut self,
        property: &mut ObjectProp<'_>,
        name: &str,
        form: &SchemaNode,
        parent: &Path<'_>,
    ) -> Option<String> {
        let path = parent.key(name);
        if let ObjectPropName::String(written) = &mut property.name
            && written.value != name
        {
            written.value = name.to_owned().into();
            normalize(&mut property.value, form, &mut Diagnostics::new("", ""));
            // If the value has a different shape, the author probably meant another name, so it is not checked.
            if let (Kind::Object(_), Value::Object(_)) | (Kind::List(_), Value::Array(_)) =
                (&form.kind, &property.value)
            {
                structure::check(&property.value, form, &path, self.diagnostics);
            }
        }
        self.value(&mut property.value, form, &path)
    }
}
