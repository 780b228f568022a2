//! The id of a cause, such as `no_panic-3fa91c07`. It is made from evidence alone, so it outlasts a rebuild, another folder and other
//! words in a report. Users commit ids: a new part may only be hashed where it is present.
//!
//! A failure with templates has a second, coarser id: the one that 0.1.5 gives it. The two are never equal, so a listed id of a silent
//! failure does not cover those that print something.

use super::{Failure, FailureCause};
use crate::base::property::{Evidence, Property, PropertyExt};
use crate::base::serialized_name::serialized_name;
use crate::engine::report::suspect_id;
use seaworthy_protocol::process_end::Signature;
use std::collections::BTreeSet;
use std::sync::LazyLock;
use xxhash_rust::xxh3::xxh3_64;

const NAME_MAX: usize = 48;
const DIGITS: usize = 8;

/// How the messages begin that Rust itself gives a panic.
const PLAIN_PANICS: [&str; 8] = [
    "assertion `left",
    "called `Option::unwrap",
    "called `Result::unwrap",
    "index out of bounds",
    "range ",
    "attempt to ",
    "explicit panic",
    "internal error: entered unreachable code",
];

type Parts = Vec<(&'static str, Option<String>)>;

impl Failure {
    /// `None` for a run without a verdict: the simulator has panicked, or the run does not repeat.
    pub(crate) fn cause_id(&self, evidence: &Evidence) -> Option<String> {
        if let Some(rule) = evidence.rule.filter(|rule| rule.property == Property::SUSPECT) {
            return Some(suspect_id(rule, evidence));
        }
        let (name, mut parts) = self.name_and_parts(evidence)?;
        if let Some(templates) = &evidence.templates.0 {
            parts.retain(|(key, _)| *key != "words");
            parts.extend([("templates", Some(templates.join("\n"))), ("role", evidence.role.clone())]);
            parts.push(("line", line_of_plain_panic(evidence)));
        } else if is_wordless(&hashed(name, parts.clone())) {
            parts.push(("text", Some(evidence.cause_of_panic().to_owned())));
        }
        Some(hashed(name, parts))
    }

    /// The id that 0.1.5 gives this failure.
    pub(crate) fn former_cause_id(&self, evidence: &Evidence) -> Option<String> {
        let (name, mut parts) = self.name_and_parts(evidence)?;
        // That release notes no disk fault for a test command.
        parts.retain(|(key, _)| *key != "disk_fault" || evidence.templates.0.is_none());
        Some(hashed(name, parts))
    }

    fn name_and_parts(&self, evidence: &Evidence) -> Option<(&'static str, Parts)> {
        Some(match &self.cause {
            FailureCause::NotDeterministic(_) | FailureCause::Panic(_) => return None,
            FailureCause::Expectation(_) => {
                let condition = evidence.condition.clone().or_else(|| evidence.expected.clone());
                ("expectation", vec![("condition", condition)])
            }
            // Its rules only say why an end had no excuse.
            FailureCause::Violation(found) if found.property == Property::NoPanic => {
                let parts = match &evidence.signature {
                    Some(signature) => parts_of_end(signature, evidence.exit_code),
                    // The shards of releases up to 0.1.4 have none.
                    None => vec![("text", Some(evidence.cause_of_panic().to_owned()))],
                };
                (found.property.name(), parts)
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
        })
    }
}

/// A panic of Rust names no function. If it has no words of the program either, only its line tells it from the others of its file.
fn line_of_plain_panic(evidence: &Evidence) -> Option<String> {
    let signature = evidence.signature.as_ref().filter(|signature| signature.column.is_some())?;
    let is_plain =
        |start: &&str| signature.words.starts_with(start) && !signature.words.contains("` failed: ");
    let (_, line) = evidence.place.as_ref()?.rsplit_once(".rs:")?;
    PLAIN_PANICS.iter().any(is_plain).then(|| line.to_owned())
}

fn parts_of_end(signature: &Signature, exit_code: Option<i64>) -> Parts {
    vec![
        ("words", Some(signature.words.clone())),
        ("functions", Some(signature.functions.join("\n"))),
        ("file", signature.file.clone()),
        ("column", signature.column.map(|column| column.to_string())),
        ("exit_code", exit_code.map(|code| code.to_string())),
    ]
}

fn hashed(name: &str, parts: Parts) -> String {
    let parts =
        String::from_iter(parts.into_iter().filter_map(|(key, value)| Some(format!("\0{key}\0{}", value?))));
    let hash = xxh3_64(format!("{name}{parts}").as_bytes()) as u32;
    let name = String::from_iter(name.chars().take(NAME_MAX).map(|c| if is_in_name(c) { c } else { '_' }));
    format!("{name}-{hash:0DIGITS$x}")
}

/// Whether 0.1.5 has made this id from an exit code alone. It would cover unrelated bugs, so it matches nothing.
pub(super) fn is_wordless(id: &str) -> bool {
    static IDS: LazyLock<BTreeSet<String>> = LazyLock::new(|| {
        let codes = (-255..=255).map(Some).chain([None]);
        codes
            .map(|code| hashed(Property::NoPanic.name(), parts_of_end(&Signature::default(), code)))
            .collect()
    });
    IDS.contains(id)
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
