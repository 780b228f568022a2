//! What an unknown name may stand for when no known name is spelled like it, judged by the schema alone.

use super::hints::fields_for;
use super::schema_tree::{self, Field, Kind, SchemaNode};
use jsonc_parser::ast::{ObjectProp, Value};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::text::nearest_name::{are_opposites, words};
use seaworthy_engine::scenarios::message_wording::{all_of, alternatives, quoted};
use std::cmp::Reverse;

/// A longer list of names is cut down to the nearest ones.
const LISTED_MAX: usize = 20;
const NEAREST_MAX: usize = 3;

/// How many elements of a list are compared. More would only take longer.
const ELEMENTS_MAX: usize = 20;

/// How many characters of an unknown name are compared.
const NAME_MAX: usize = 40;

/// The score of a key or a name that is in its right place.
const MATCH: usize = 2;

/// The field that takes a list or an object like `value`, even if that has mistakes of its own. `None` if there is no clear winner.
pub(super) fn field_for<'f>(value: &Value<'_>, fields: &[&'f Field]) -> Option<&'f Field> {
    let (is_list, size) = match value {
        Value::Array(array) => (true, array.elements.len().min(ELEMENTS_MAX)),
        Value::Object(object) => (false, object.properties.len()),
        _ => return None,
    };
    let has_shape = |field: &&Field| is_list == matches!(field.form.kind, Kind::List(_));
    let candidates = fields.iter().copied().filter(has_shape);
    best(candidates.map(|field| (score(value, &field.form), field)), size)
}

/// Names another list of the scenario in which `value` would fit, judged by its fields. It was found at `path`.
pub(super) fn list_for(value: &Value<'_>, path: &str) -> Option<String> {
    let (Kind::Object(sections), Value::Object(object)) = (&schema_tree::scenario().kind, value) else {
        return None;
    };
    let others = sections.iter().filter(|section| !path.starts_with(&section.name));
    let scores = others.filter_map(|section| match &section.form.kind {
        Kind::List(item) => Some((score(value, item), section)),
        _ => None,
    });
    // One key, such as `node`, would fit many lists.
    let section = best(scores, object.properties.len().max(2 * MATCH))?;
    Some(format!("its fields resemble an entry of {}", quoted(&section.name)))
}

/// Says where a word of `name` is a valid choice, such as the verdict `delay` for the action `delay_messages`. `own` are the names
/// that are valid here.
pub(super) fn choice_elsewhere(name: &str, own: &[&str]) -> Option<String> {
    let words = words(name);
    if words.iter().any(|word| own.contains(&word.as_str())) {
        return None;
    }
    words.iter().find_map(|word| {
        let places = schema_tree::scenario().choices_with(word, "");
        let list = alternatives(places.iter().map(String::as_str));
        (!places.is_empty()).then(|| format!("{} belongs in {list}", quoted(word)))
    })
}

/// For too many `names` to list, a sentence with the nearest ones to `name`.
pub(super) fn nearest_of_many(name: &str, names: &[&str]) -> Option<String> {
    if names.len() <= LISTED_MAX {
        return None;
    }
    let name = String::from_iter(name.chars().take(NAME_MAX)).to_lowercase();
    let similarity = |other: &str| strsim::jaro_winkler(&name, &other.to_lowercase());
    let mut nearest = Vec::from_iter(names.iter().copied().filter(|other| !are_opposites(&name, other)));
    // Positive floats have the same order as their bits.
    nearest.sort_shared_by_key(|other| Reverse(similarity(other).to_bits()));
    let nearest = all_of(nearest.into_iter().take(NEAREST_MAX));
    Some(format!("the nearest names are {nearest}; `explain scenario-reference` lists all {}", names.len()))
}

/// The only field with the highest score, if that is at least `least`.
fn best<'f>(scores: impl Iterator<Item = (usize, &'f Field)>, least: usize) -> Option<&'f Field> {
    let scores = Vec::from_iter(scores.filter(|(score, _)| least.max(1) <= *score));
    let (highest, field) = scores.iter().copied().max_by_key(|(score, _)| *score)?;
    (scores.iter().filter(|(score, _)| *score == highest).count() == 1).then_some(field)
}

/// Counts the keys and names in `value` that `form` knows. Recurses: the caller has limited the depth of the tree.
fn score(value: &Value<'_>, form: &SchemaNode) -> usize {
    match (&form.kind, value) {
        (Kind::List(item), Value::Array(array)) => {
            array.elements.iter().take(ELEMENTS_MAX).map(|element| score(element, item)).sum()
        }
        (Kind::Object(fields), Value::Object(object)) => {
            object.properties.iter().map(|property| score_in_object(property, fields)).sum()
        }
        // An action without the event around it.
        (Kind::Object(fields), Value::StringLit(_)) => of_choices(fields, &|choice| score(value, choice)),
        (Kind::Choice(variants), Value::StringLit(text)) => {
            MATCH * usize::from(variants.iter().any(|variant| variant.name == text.value))
        }
        (Kind::Choice(_), Value::Object(object)) => {
            object.properties.iter().map(|property| score_in_choice(property, form)).sum()
        }
        _ => 0,
    }
}

fn score_in_object(property: &ObjectProp<'_>, fields: &[Field]) -> usize {
    let name = property.name.as_str();
    let named = |name: &str| fields.iter().find(|field| field.name == name);
    match named(name).or_else(|| fields_for(name).iter().find_map(|name| named(name))) {
        Some(field) => MATCH + score(&property.value, &field.form),
        // The key may be an action itself, or a wrong key for one.
        None => of_choices(fields, &|choice| {
            score_in_choice(property, choice).max(score(&property.value, choice))
        }),
    }
}

fn score_in_choice(property: &ObjectProp<'_>, choice: &SchemaNode) -> usize {
    MATCH * usize::from(choice.under(property.name.as_str()).is_some())
}

/// The best score among the fields that are choices.
fn of_choices(fields: &[Field], score: &dyn Fn(&SchemaNode) -> usize) -> usize {
    let choices = fields.iter().filter(|field| matches!(field.form.kind, Kind::Choice(_)));
    choices.map(|field| score(&field.form)).max().unwrap_or(0)
}
