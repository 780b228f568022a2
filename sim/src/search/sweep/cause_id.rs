//! The id of a cause, such as `no_panic-3fa91c07`. It is made from evidence alone, so it outlasts a rebuild, another folder and other
//! words in a report. Users commit ids: a new part may only be hashed where it is present.

use super::{Failure, FailureCause};
use crate::base::property::{Evidence, Property, PropertyExt};
use crate::base::serialized_name::serialized_name;
use xxhash_rust::xxh3::xxh3_64;

const NAME_MAX: usize = 48;
const DIGITS: usize = 8;

impl Failure {
    /// `None` for a run without a verdict: the simulator has panicked, or the run does not repeat.
    pub(crate) fn cause_id(&self, evidence: &Evidence) -> Option<String> {
        let (name, parts) = match &self.cause {
            FailureCause::NotDeterministic(_) | FailureCause::Panic(_) => return None,
            FailureCause::Expectation(_) => {
                let condition = evidence.condition.clone().or_else(|| evidence.expected.clone());
                ("expectation", vec![("condition", condition)])
            }
            // Its rules only say why an end had no excuse.
            FailureCause::Violation(found) if found.property == Property::NoPanic => {
                (found.property.name(), parts_of_end(evidence))
            }
            FailureCause::Violation(found) => {
                let parts = vec![
                    ("fact", evidence.kind_of_fact.clone()),
                    ("never_written", evidence.never_written.then(String::new)),
                    (
                        "disk_fault",
                        evidence.disk_fault.as_ref().map(|fault| serialized_name(fault).to_string()),
                    ),
                ];
                (evidence.rule_name(found.property), parts)
            }
        };
        let parts = String::from_iter(
            parts.into_iter().filter_map(|(key, value)| Some(format!("\0{key}\0{}", value?))),
        );
        let hash = xxh3_64(format!("{name}{parts}").as_bytes()) as u32;
        let name =
            String::from_iter(name.chars().take(NAME_MAX).map(|c| if is_in_name(c) { c } else { '_' }));
        Some(format!("{name}-{hash:0DIGITS$x}"))
    }
}

fn parts_of_end(evidence: &Evidence) -> Vec<(&'static str, Option<String>)> {
    // The shards of releases up to 0.1.4 have none.
    let Some(signature) = &evidence.signature else {
        return vec![("text", Some(evidence.cause_of_panic().to_owned()))];
    };
    vec![
        ("words", Some(signature.words.clone())),
        ("functions", Some(signature.functions.join("\n"))),
        ("file", signature.file.clone()),
        ("column", signature.column.map(|column| column.to_string())),
        ("exit_code", evidence.exit_code.map(|code| code.to_string())),
    ]
}

/// Whether a word has the form of an id.
pub(super) fn is_id(word: &str) -> bool {
    word.split_once('-').is_some_and(|(name, hash)| {
        name.len() <= NAME_MAX
            && name.chars().all(is_in_name)
            && hash.len() == DIGITS
            && hash.chars().all(|c| matches!(c, '0'..='9' | 'a'..='f'))
    })
}

fn is_in_name(character: char) -> bool {
    character.is_ascii_alphanumeric() || "_.".contains(character)
}
