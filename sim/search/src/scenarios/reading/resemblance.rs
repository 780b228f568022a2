//! Guesses what an unknown name stands for when no known name is spelled like it, by comparing its value with the
//! schema.

use super::hints::fields_for;
use super::schema_tree::{self, Field, Kind, SchemaNode};
use jsonc_parser::ast::{ObjectProp, Value};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::text::nearest_name::{are_opposites, words};
use seaworthy_engine::scenarios::message_wording::{all_of, alternatives, quoted};
use std::cmp::Reverse;

/// If more names than this are valid, a hint lists only the nearest ones.
const LISTED_MAX: usize = 20;
/// How many of the nearest names such a hint lists.
const NEAREST_MAX: usize = 3;

/// How many elements of a list are compared. More would only take longer.
const ELEMENTS_MAX: usize = 20;

/// How many characters of an unknown name are compared.
const NAME_MAX: usize = 40;

/// The score for each key or name that the schema recognizes.
const MATCH: usize = 2;

/// Finds the field whose schema best fits the list or object `value`, even if the value has mistakes of its own.
/// Returns `None` if there is no clear winner.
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

/// Names another list of the scenario that `value`, which was found at `path`, would fit into.
pub(super) fn list_for(value: &Value<'_>, path: &str) -> Option<String> {
    let Kind::Object(sections) = &schema_tree::scenario().kind else { return None };
    let Value::Object(object) = value else { return None };
    let others = sections.iter().filter(|section| !path.starts_with(&section.name));
    let scores = others.filter_map(|section| match &section.form.kind {
        Kind::List(item) => Some((score(value, item), section)),
        _ => None,
    });
    // Require at least two matches, because a single key such as `node` would fit many lists.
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

/// A sentence that lists the `names` nearest to `name`. Returns `None` if there are few enough to list them all.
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

/// The field with the highest score, provided that it has no tie and scores at least `least`.
fn best<'f>(scores: impl Iterator<Item = (usize, &'f Field)>, least: usize) -> Option<&'f Field> {
    let scores = Vec::from_iter(scores.filter(|(score, _)| least.max(1) <= *score));
    let (highest, field) = scores.iter().copied().max_by_key(|(score, _)| *score)?;
    (scores.iter().filter(|(score, _)| *score == highest).count() == 1).then_some(field)
}

/// Scores how many keys and names in `value` the schema `form` knows. The recursion is safe because the tree's depth is
/// limited.
fn score(value: &Value<'_>, form: &SchemaNode) -> usize {
    match (&form.kind, value) {
        (Kind::List(item), Value::Array(array)) => {
            array.elements.iter().take(ELEMENTS_MAX).map(|element| score(element, item)).sum()
        }
        (Kind::Object(fields), Value::Object(object)) => {
            object.properties.iter().map(|property| score_in_object(property, fields)).sum()
        }
        // The text may be an action without the event around it.
        (Kind::Object(fields), Value::StringLit(_)) => {
            best_choice_score(fields, &|choice| score(value, choice))
        }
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
        None => best_choice_score(fields, &|choice| {
            score_in_choice(property, choice).max(score(&property.value, choice))
        }),
    }
}

fn score_in_choice(property: &ObjectProp<'_>, choice: &SchemaNode) -> usize {
    MATCH * usize::from(choice.under(property.name.as_str()).is_some())
}

/// The best score among the fields that are choices.
fn best_choice_score(fields: &[Field], score: &dyn Fn(&SchemaNode) -> usize) -> usize {
    let choices = fields.iter().filter(|field| matches!(field.form.kind, Kind::Choice(_)));
    choices.map(|field| score(&field.form)).max().unwrap_or(0)
}
