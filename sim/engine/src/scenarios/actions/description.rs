//! How an action describes itself. Validation, retargeting, scaling and reports all read this description.

use super::Action;
use super::facts::ActionFacts;
use super::fields::{Field, Mistake};
use crate::base::fault::FaultKind;

/// Everything about one variant of [`Action`], except for its effect on a run. Write one with [`describe!`].
pub(super) struct Description {
    pub(super) variant: &'static str,
    pub(super) facts: fn(&Action) -> ActionFacts<'_>,
    pub(super) fields: fn(&mut Action) -> Fields<'_>,
    pub(super) text: fn(&Action) -> Option<String>,
    pub(super) mistakes: fn(&Action) -> Vec<Mistake>,
}

/// An action's fields, each paired with its JSON key.
type Fields<'a> = Vec<(&'static str, Field<'a>)>;

/// Builds a [`Description`] from a pattern for the variant, followed by expressions that can use the pattern's bindings.
///
/// - `facts` are the action's [`ActionFacts`].
/// - `fields` lists the fields that need checking, as `KEY => FIELD`. The key is empty if the action is written as a
///   plain value, as in `{ "isolate": 1 }`. `FIELD` is a [`Field`], or an `Option` of one.
/// - `text` is the action in the explanation of a failure. Leave it out if the action's line in the trace says it all.
/// - `mistakes` lists the errors that can't be seen in a single field. Most actions leave it out.
macro_rules! describe {
    (
        $variant:ident $bindings:tt,
        facts: $facts:expr,
        fields: [$($key:literal => $field:expr),* $(,)?],
        $(text: $text:expr,)?
        $(mistakes: $mistakes:expr,)?
    ) => {
        Description {
            $(text: describe!(@function $variant $bindings => Some($text)),)?
            $(mistakes: describe!(@function $variant $bindings => Vec::from_iter($mistakes)),)?
            ..Description::new(
                stringify!($variant),
                describe!(@function $variant $bindings => $facts),
                describe!(@function $variant $bindings => Description::present([$(($key, $field.into())),*])),
            )
        }
    };
    (@function $variant:ident $bindings:tt => $result:expr) => {
        |action| {
            #[allow(unused_variables, reason = "each part of a description uses only some of the bindings")]
            let $crate::scenarios::actions::Action::$variant $bindings = action else {
                unreachable!("the table gives each action its own description")
            };
            $result
        }
    };
}
pub(super) use describe;

impl Description {
    pub(super) const fn new(
        variant: &'static str,
        facts: fn(&Action) -> ActionFacts<'_>,
        fields: fn(&mut Action) -> Fields<'_>,
    ) -> Self {
        Self { variant, facts, fields, text: |_| None, mistakes: |_| Vec::new() }
    }

    /// Drops the optional fields that are not set.
    pub(super) fn present<'a, const COUNT: usize>(
        fields: [(&'static str, Option<Field<'a>>); COUNT],
    ) -> Fields<'a> {
        fields.into_iter().filter_map(|(key, field)| Some((key, field?))).collect()
    }
}

impl Action {
    /// Returns the kind of fault that reports count this action as, if any.
    pub fn fault_kind(&self) -> Option<FaultKind> {
        self.facts().kind
    }
}

#[doc(hidden)]
impl Action {
    /// The action's key in JSON, such as `crash_at`.
    pub fn key(&self) -> String {
        let mut key = String::new();
        for letter in self.description().variant.chars() {
            if letter.is_ascii_uppercase() && !key.is_empty() {
                key.push('_');
            }
            key.push(letter.to_ascii_lowercase());
        }
        key
    }

    pub fn facts(&self) -> ActionFacts<'_> {
        (self.description().facts)(self)
    }

    /// The fields with their keys in JSON, in the order in which to check them.
    pub fn fields(&mut self) -> Fields<'_> {
        (self.description().fields)(self)
    }

    /// The action as a report describes it, such as `partition n1, n2 | n3`. `None` if its trace line is enough.
    pub fn text(&self) -> Option<String> {
        (self.description().text)(self)
    }

    /// The errors that involve several fields together.
    pub fn mistakes(&self) -> Vec<Mistake> {
        (self.description().mistakes)(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenarios::model::json_schema;
    use serde_json::{Value, json};
    use std::collections::BTreeSet;

    /// Diagnostics find their place in a file by these keys.
    #[test]
    #[allow(clippy::disallowed_methods)]
    fn each_action_describes_itself_with_the_keys_of_its_json() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs/scenario-examples.jsonl");
        let mut described = BTreeSet::new();
        for line in std::fs::read_to_string(path).unwrap().lines() {
            let example: Value = serde_json::from_str(line).unwrap();
            let events = example["timeline"].as_array().into_iter().flatten();
            // Short forms need the reader of scenario files.
            for mut action in
                events.filter_map(|event| serde_json::from_value::<Action>(event["do"].clone()).ok())
            {
                let name = action.key();
                let written = json!(action);
                assert!(written.get(&name).is_some(), "{name} is not the key of {written}");
                for (key, field) in action.fields() {
                    let is_absent = key.is_empty() || matches!(field, Field::PreferredNode(None));
                    assert!(is_absent || written[&name].get(key).is_some(), "{written} has no field {key}");
                }
                described.insert(name);
            }
        }
        let schema = json_schema::value();
        let variants = schema["$defs"]["Action"]["oneOf"].as_array().unwrap();
        let all = variants.iter().map(|variant| variant["required"][0].as_str().unwrap().to_owned());
        assert_eq!(described, all.collect(), "each action needs an example");
    }
}
