//! Checks a scenario's JSON tree against the schema, and suggests a fix for each unknown name or wrong type.

use super::hints::{action_for, fields_for, range_in, target_for};
use super::normalize::normalize;
use super::resemblance::{choice_elsewhere, field_for, list_for, nearest_of_many};
use super::schema_tree::{self, Field, Kind, SchemaNode, Variant};
use crate::scenarios::diagnostic::json_path::{Path, bytes};
use crate::scenarios::diagnostic::{Diagnostics, Problem};
use jsonc_parser::ast::{Object, ObjectProp, Value};
use jsonc_parser::common::Ranged;
use seaworthy_engine::base::text::nearest_name::{nearest, nearest_of};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::message_wording::{all_of, alternatives, quoted, shown};
use seaworthy_engine::scenarios::scalar::{NodeName, Ppm};
use std::collections::BTreeSet;
use std::ops::Range;

/// Adds an error to `diagnostics` wherever `tree`, which is located at `path`, does not match the schema `form`. The
/// recursion is safe because the tree's depth is limited.
pub(super) fn check(tree: &Value<'_>, form: &SchemaNode, path: &Path<'_>, diagnostics: &mut Diagnostics) {
    Checker { diagnostics, is_trial: false }.value(tree, form, None, path);
}

/// The lengths to which messages shorten a path or name, and a number.
const NAME_SHOWN_MAX: usize = 200;
const NUMBER_SHOWN_MAX: usize = 40;

/// A hint repeats a number with a unit added only if it has at most this many characters.
const HINTED_NUMBER_MAX: usize = 9;

/// A hint lists at most this many sections in which a name would be valid.
const HINTED_SECTIONS_MAX: usize = 4;

struct Checker<'d> {
    diagnostics: &'d mut Diagnostics,
    /// Whether this checker is only trying a value in another place. If so, it tries no further places, because their
    /// number could double at each level.
    is_trial: bool,
}

impl Checker<'_> {
    fn report(
        &mut self,
        code: &'static str,
        path: &Path<'_>,
        span: Range<usize>,
        message: String,
        help: String,
    ) {
        let path = shown(&path.to_string(), NAME_SHOWN_MAX);
        self.diagnostics.add(Problem { code, message, path, help }, span);
    }

    fn value(&mut self, value: &Value<'_>, form: &SchemaNode, field: Option<&Field>, path: &Path<'_>) {
        match (&form.kind, value) {
            (_, Value::NullKeyword(_)) if form.nullable => {}
            (Kind::Object(fields), Value::Object(object)) => self.object(object, fields, path),
            (Kind::Map(item), Value::Object(object)) => {
                let mut seen = BTreeSet::new();
                for property in &object.properties {
                    if !seen.insert(property.name.as_str()) {
                        self.duplicate_field(property, path);
                    }
                    self.value(&property.value, item, None, &path.key(property.name.as_str()));
                }
            }
            (Kind::List(item), Value::Array(array)) => {
                for (position, element) in array.elements.iter().enumerate() {
                    self.value(element, item, None, &path.index(position));
                }
            }
            (Kind::Choice(variants), Value::Object(object)) => self.tagged(object, form, variants, path),
            (Kind::Choice(variants), Value::StringLit(text)) => {
                self.named(&text.value, bytes(value), form, variants, path);
            }
            (Kind::Boolean, Value::BooleanLit(_)) | (Kind::Text, Value::StringLit(_)) | (Kind::Any, _) => {}
            (Kind::Integer { min, max }, Value::NumberLit(number)) => {
                self.integer(number.value, (*min, *max), value, form, field, path);
            }
            (Kind::Target { .. }, Value::NumberLit(number)) if number.value.starts_with('-') => {
                let message = format!("there is no node {}", shown(number.value, NUMBER_SHOWN_MAX));
                self.report("E0201", path, bytes(value), message, "nodes are numbered from 1".into());
            }
            (Kind::Target { .. }, Value::NumberLit(number)) => {
                let bounds = (0, i128::from(u64::MAX));
                self.integer(number.value, bounds, value, form, field, path);
            }
            (Kind::Duration, Value::StringLit(text)) => self.duration(&text.value, bytes(value), path),
            (Kind::Probability, Value::NumberLit(number)) => {
                self.probability(number.value, bytes(value), path)
            }
            (Kind::Target { roles }, Value::StringLit(text)) => {
                self.role(&text.value, roles, bytes(value), path)
            }
            _ => self.wrong_type(value, form, field, path),
        }
    }

    fn object(&mut self, object: &Object<'_>, fields: &[Field], path: &Path<'_>) {
        let mut seen = BTreeSet::new();
        let mut misspelled = BTreeSet::new();
        for property in &object.properties {
            let name = property.name.as_str();
            if !seen.insert(name) {
                self.duplicate_field(property, path);
            } else if let Some(field) = fields.iter().find(|field| field.name == name) {
                self.value(&property.value, &field.form, Some(field), &path.key(name));
            } else {
                misspelled.extend(self.unknown_field(property, fields, &seen, path));
            }
        }
        for field in fields.iter().filter(|field| field.required) {
            let name = field.name.as_str();
            if !seen.contains(name) && !misspelled.contains(name) {
                let message = format!("the field {} is missing", quoted(name));
                let help = format!("add `{}`: {}", field.example(), first_sentence(&field.description));
                self.report("E0107", path, opening_of(object), message, help);
            }
        }
    }

    fn duplicate_field(&mut self, property: &ObjectProp<'_>, path: &Path<'_>) {
        let name = property.name.as_str();
        let message = format!("the field {} is given twice", quoted(name));
        let help = "remove one of them".into();
        self.report("E0104", &path.key(name), key(property), message, help);
    }

    /// Reports a field that does not exist. Returns the field that was probably meant.
    fn unknown_field<'f>(
        &mut self,
        property: &ObjectProp<'_>,
        fields: &'f [Field],
        seen: &BTreeSet<&str>,
        path: &Path<'_>,
    ) -> Option<&'f str> {
        let name = property.name.as_str();
        if self.diagnostics.is_full() {
            // The report would only be counted, and looking for similar names takes long.
            self.diagnostics.omit(1);
            return None;
        }
        let free = Vec::from_iter(fields.iter().filter(|field| !seen.contains(field.name.as_str())));
        let (meant, help) = if self.is_trial {
            (None, String::new())
        } else if let Some((field, help)) = meant_field(property, &free, path) {
            (Some(field.name.as_str()), help)
        } else {
            (None, help_without_a_field(property, fields, path))
        };
        self.report("E0105", &path.key(name), key(property), format!("unknown field {}", quoted(name)), help);
        meant
    }

    /// Checks a choice that is written as an object with one key.
    fn tagged(&mut self, object: &Object<'_>, form: &SchemaNode, variants: &[Variant], path: &Path<'_>) {
        let Some(property) = object.properties.first() else {
            let message = format!("expected {}, found an empty object", form.noun);
            let help = format!("for example, `{}`", form.example());
            return self.report("E0108", path, bytes_of(object), message, help);
        };
        let name = property.name.as_str();
        match variants.iter().find(|variant| variant.name == name) {
            None => {
                let content = Some(&property.value);
                return self.unknown_variant(name, content, key(property), form, variants, path);
            }
            // A plain string would be short for `constant`, but this one is a range.
            Some(_)
                if form.schema_name == "Distribution"
                    && let Value::StringLit(text) = &property.value
                    && let Some([min, max]) = range_in(&text.value) =>
            {
                let message = format!("{} is not a duration", quoted(&text.value));
                let help =
                    format!(r#"write a range as `{{ "uniform": {{ "min": "{min}", "max": "{max}" }} }}`"#);
                self.report("E0109", &path.key(name), bytes(&property.value), message, help);
            }
            Some(Variant { content: Some(content), .. }) => {
                self.value(&property.value, content, None, &path.key(name));
            }
            Some(variant) => {
                let message = format!("{} does not take a value", quoted(name));
                let help = format!("write just the name: `{}`", variant.example());
                self.report("E0108", path, bytes_of(object), message, help);
            }
        }
        for surplus in object.properties.iter().skip(1) {
            let name = surplus.name.as_str();
            if variants.iter().all(|variant| variant.name != name) {
                let section = if self.is_trial { None } else { right_section(surplus, path) };
                let help = followed_by(format!("{} takes exactly one field", form.noun), section);
                let message = format!("unknown field {}", quoted(name));
                self.report("E0105", &path.key(name), key(surplus), message, help);
                continue;
            }
            let message = format!("expected {}, found more than one in the same object", form.noun);
            let help = format!("move {} into a separate object", quoted(name));
            self.report("E0108", &path.key(name), key(surplus), message, help);
        }
    }

    /// Checks a choice that is written as a bare name.
    fn named(
        &mut self,
        name: &str,
        span: Range<usize>,
        form: &SchemaNode,
        variants: &[Variant],
        path: &Path<'_>,
    ) {
        match variants.iter().find(|variant| variant.name == name) {
            None => self.unknown_variant(name, None, span, form, variants, path),
            Some(Variant { content: None, .. }) => {}
            Some(variant) => {
                let message = format!("{} needs a value", quoted(name));
                self.report("E0108", path, span, message, format!("for example, `{}`", variant.example()));
            }
        }
    }

    fn unknown_variant(
        &mut self,
        name: &str,
        content: Option<&Value<'_>>,
        span: Range<usize>,
        form: &SchemaNode,
        variants: &[Variant],
        path: &Path<'_>,
    ) {
        let names = || variants.iter().map(|variant| variant.name.as_str());
        let variant_with_such_field = variants
            .iter()
            .find(|variant| variant.content.as_ref().and_then(|content| content.under(name)).is_some());
        let meant_action = if form.schema_name == "Action" { action_for(name) } else { "" };
        let custom_kind_hint =
            || format!("write a custom kind as `{{ \"other\": \"{}\" }}`", shown(name, NAME_SHOWN_MAX));
        let help = match (nearest(name, names()), variant_with_such_field) {
            _ if !meant_action.is_empty() => format!("write `{meant_action}`"),
            (Some(near), _) if form.schema_name == "MessageKind" => {
                format!("did you mean Raft's {}? If not, {}", quoted(near), custom_kind_hint())
            }
            (Some(near), _) => format!("did you mean {}?", quoted(near)),
            (None, _) if form.schema_name == "MessageKind" => {
                let of_raft = alternatives(names().filter(|name| *name != "other"));
                format!("{}; for a Raft message, use {of_raft}", custom_kind_hint())
            }
            (None, Some(variant)) => format!("it is a field: for example, `{}`", variant.example()),
            (None, None) => help_without_a_variant(name, content, form, &Vec::from_iter(names()), path),
        };
        self.report("E0106", path, span, format!("{} is not {}", quoted(name), form.noun), help);
    }

    fn integer(
        &mut self,
        digits: &str,
        (min, max): (i128, i128),
        value: &Value<'_>,
        form: &SchemaNode,
        field: Option<&Field>,
        path: &Path<'_>,
    ) {
        // Skip the first byte, which may be a minus sign. Refuse -0, because serde reads it as a float.
        let is_whole = digits.bytes().skip(1).all(|byte| byte.is_ascii_digit()) && digits != "-0";
        if !is_whole {
            return self.wrong_type(value, form, field, path);
        }
        if digits.parse::<i128>().is_ok_and(|number| (min..=max).contains(&number)) {
            return;
        }
        let subject = field.map_or("this number".into(), |field| quoted(&field.name));
        let message = format!("{subject} cannot be {}", shown(digits, NUMBER_SHOWN_MAX));
        let bound = if digits.starts_with('-') {
            format!("use at least {min}")
        } else {
            format!("use at most {max}")
        };
        let help = bound + &field.map(purpose).unwrap_or_default();
        self.report("E0109", path, bytes(value), message, help);
    }

    fn duration(&mut self, text: &str, span: Range<usize>, path: &Path<'_>) {
        let Err(why) = text.parse::<Span>() else { return };
        let lacks_unit = !text.is_empty()
            && text.len() <= HINTED_NUMBER_MAX
            && text.bytes().all(|byte| byte.is_ascii_digit());
        let (message, help) = if lacks_unit {
            (
                format!("\"{text}\" has no unit"),
                format!("write \"{text}ms\" or \"{text}s\" (ns, us, ms, s, min, h)"),
            )
        } else {
            (format!("{} is not a duration", quoted(text)), why)
        };
        self.report("E0109", path, span, message, help);
    }

    fn probability(&mut self, digits: &str, span: Range<usize>, path: &Path<'_>) {
        let number = digits.parse().expect("the number of a JSON tree");
        let Err(help) = Ppm::from_fraction(number) else { return };
        let message = format!("a probability cannot be {}", shown(digits, NUMBER_SHOWN_MAX));
        self.report("E0109", path, span, message, help);
    }

    fn role(&mut self, text: &str, roles: &[String], span: Range<usize>, path: &Path<'_>) {
        let names = || roles.iter().map(String::as_str);
        if names().any(|role| role == text) || text.parse::<NodeName>().is_ok() {
            return;
        }
        let number = text.to_lowercase();
        let number = number.trim_start_matches("node").trim_start_matches(['n', ' ', '-', '_']);
        let help = match target_for(text).filter(|meant| names().any(|role| role == *meant)) {
            _ if text.starts_with('$') => NodeName::RULE.to_owned(),
            _ if number.parse::<u8>().is_ok() => {
                format!("write the node number without quotes: {number}")
            }
            Some(near) => format!("did you mean \"{near}\"?"),
            None => format!("use a node number, or {}", alternatives(names()).replace('`', "\"")),
        };
        self.report("E0106", path, span, format!("{} is neither a node nor a role", quoted(text)), help);
    }

    fn wrong_type(&mut self, value: &Value<'_>, form: &SchemaNode, field: Option<&Field>, path: &Path<'_>) {
        let found = match value {
            Value::StringLit(text) => format!("the string {}", quoted(&text.value)),
            Value::NumberLit(number) => format!("the number {}", shown(number.value, NUMBER_SHOWN_MAX)),
            Value::BooleanLit(boolean) => format!("`{}`", boolean.value),
            Value::Object(_) => "an object".into(),
            Value::Array(_) => "a list".into(),
            Value::NullKeyword(_) => "`null`".into(),
        };
        let noun = match &form.kind {
            Kind::List(item) => format!("a list (where each element is {})", item.noun),
            _ => form.noun.clone(),
        };
        let example = match (&form.kind, value) {
            (Kind::Duration, Value::NumberLit(number)) if number.value.len() <= HINTED_NUMBER_MAX => {
                format!("write a number and a unit in double quotes: \"{0}ms\" or \"{0}s\"", number.value)
            }
            // The most common mistake: a single value instead of a list.
            (Kind::List(item), Value::StringLit(_) | Value::NumberLit(_)) if is_scalar(item) => {
                "put it in brackets: `[...]`".into()
            }
            (Kind::Object(fields), _) if !fields.is_empty() && fields.iter().all(|field| !field.required) => {
                let names = all_of(fields.iter().map(|field| field.name.as_str()));
                format!("use an object in braces with the fields {names}")
            }
            (Kind::Choice(_), _) if form.schema_name == "Distribution" => {
                r#"for example, `"150ms"` or `{ "uniform": { "min": "100ms", "max": "200ms" } }`"#.into()
            }
            (Kind::Object(_), _) => format!("use an object in braces, such as `{}`", form.example()),
            _ => format!("for example, `{}`", form.example()),
        };
        let help = example + &field.map(purpose).unwrap_or_default();
        self.report("E0108", path, bytes(value), format!("expected {noun}, found {found}"), help);
    }
}

/// Guesses which of the `free` (not yet given) fields an unknown field stands for, and returns it with a hint.
fn meant_field<'f>(
    property: &ObjectProp<'_>,
    free: &[&'f Field],
    path: &Path<'_>,
) -> Option<(&'f Field, String)> {
    let name = property.name.as_str();
    let named = |name: &str| free.iter().copied().find(|field| field.name == name);
    let described = |field: &'f Field| {
        (field, format!("did you mean {}? {}", quoted(&field.name), first_sentence(&field.description)))
    };
    if let Some(field) = fields_for(name).iter().find_map(|name| named(name)) {
        return Some(described(field));
    }
    if name == "seed" && path.to_string().is_empty() {
        let help =
            "use `--seed` to set the seed of a run; `seeds` lists the seeds that every sweep runs first";
        return named("seeds").map(|field| (field, help.into()));
    }
    let takes_value = |name: &str| named(name).is_some_and(|field| fits(&property.value, &field.form));
    if let Some(near) = nearest_of(name, &mut free.iter().map(|field| field.name.as_str()), &takes_value) {
        return named(near).map(|field| (field, format!("did you mean {}?", quoted(near))));
    }
    // `"crash": [1]` beside `at`, where `"do": {"crash": [1]}` was meant.
    let holder = free.iter().find(|field| match &field.form.kind {
        Kind::Choice(variants) => variants.iter().any(|variant| variant.name == name),
        _ => false,
    });
    if let Some(holder) = holder {
        return Some((holder, format!("move it into `{0}`: `\"{0}\": {{ \"{name}\": ... }}`", holder.name)));
    }
    // Guess from the value only if no other section would take the field as it is.
    let field = field_for(&property.value, free)?;
    right_section(property, path).is_none().then(|| described(field))
}

/// Says where the unknown variant would be valid, if anywhere, and then lists the `names` that are valid here.
fn help_without_a_variant(
    name: &str,
    content: Option<&Value<'_>>,
    form: &SchemaNode,
    names: &[&str],
    path: &Path<'_>,
) -> String {
    let elsewhere = choice_elsewhere(name, names)
        .or_else(|| belongs_in(name, &schema_tree::scenario().sections_with(name, "")))
        .or_else(|| list_for(content?, &path.to_string()));
    let here = nearest_of_many(name, names)
        .unwrap_or_else(|| format!("{} is {}", form.noun, alternatives(names.iter().copied())));
    match elsewhere {
        Some(elsewhere) => format!("{elsewhere}; {here}"),
        None => here,
    }
}

/// Lists the fields that are valid here, and then names any section that would accept the unknown one.
fn help_without_a_field(property: &ObjectProp<'_>, fields: &[Field], path: &Path<'_>) -> String {
    let names = Vec::from_iter(fields.iter().map(|field| field.name.as_str()));
    let here = nearest_of_many(property.name.as_str(), &names)
        .unwrap_or_else(|| format!("the fields here are {}", all_of(names.iter().copied())));
    match right_section(property, path) {
        // At the top level, only the section around the field is missing.
        Some(section) if path.to_string().is_empty() => section,
        section if fields.is_empty() => {
            followed_by("this object takes no fields: write `{}`".into(), section)
        }
        section => followed_by(here, section),
    }
}

/// Says where a field of the object at `path` belongs; `None` if no section would take it with its value.
fn right_section(property: &ObjectProp<'_>, path: &Path<'_>) -> Option<String> {
    let name = property.name.as_str();
    let path = path.to_string();
    if name == "for" {
        return Some(
            "only `pause` and a nemesis take `for`: to end any other fault, add a later event".into(),
        );
    }
    // Inside a list, suggest only sections of that list. A field of a rule or an event would mean something else outside.
    let list = path.split_once('[').map_or("", |(list, _)| list);
    let mut sections = schema_tree::scenario().sections_with(name, "");
    sections.retain(|(section, form)| section.starts_with(list) && fits(&property.value, form));
    belongs_in(name, &sections)
}

/// Says which `sections` the name belongs in. Returns `None` if there are none, or too many to be helpful.
fn belongs_in(name: &str, sections: &[(String, &SchemaNode)]) -> Option<String> {
    let place = match sections.first()?.0.as_str() {
        "" => "at the top level of the scenario".into(),
        _ if HINTED_SECTIONS_MAX < sections.len() => return None,
        _ => format!("in {}", alternatives(sections.iter().map(|(section, _)| section.as_str()))),
    };
    Some(format!("{} belongs {place}", quoted(name)))
}

fn followed_by(help: String, more: Option<String>) -> String {
    match more {
        Some(more) => format!("{help}; {more}"),
        None => help,
    }
}

/// Whether the schema `form` would accept `value`.
fn fits(value: &Value<'_>, form: &SchemaNode) -> bool {
    let mut value = value.clone();
    let mut errors = Diagnostics::new("", "");
    normalize(&mut value, form, &mut errors);
    Checker { diagnostics: &mut errors, is_trial: true }.value(&value, form, None, &Path::ROOT);
    errors.problems.is_empty()
}

/// Whether values of `form` are written without brackets and braces.
fn is_scalar(form: &SchemaNode) -> bool {
    !matches!(form.kind, Kind::Object(_) | Kind::Map(_) | Kind::List(_))
}

/// The description of a field, to follow another sentence. Empty if it has a single word.
fn purpose(field: &Field) -> String {
    let description = first_sentence(&field.description);
    if description.contains(' ') { format!(". {description}") } else { String::new() }
}

/// The first sentence of a description.
fn first_sentence(description: &str) -> &str {
    description.split_inclusive(". ").next().unwrap_or(description).trim().trim_end_matches('.')
}

fn key(property: &ObjectProp<'_>) -> Range<usize> {
    let range = property.name.range();
    range.start..range.end
}

fn bytes_of(object: &Object<'_>) -> Range<usize> {
    object.range.start..object.range.end
}

fn opening_of(object: &Object<'_>) -> Range<usize> {
    object.range.start..object.range.start + 1
}
