//! The id of a cause, such as `no_panic-3fa91c07`. It is made from evidence alone, so it outlasts a rebuild, another folder and other
//! words in a report. Users commit ids: a new part may only be hashed where it is present.
//!
//! When a release makes an id finer, the failure keeps the ids that earlier releases gave it, and listing any of them covers it. No
//! failure's current id may be another failure's older id, or listing the first would hide the second.

use crate::sweep::{Failure, FailureCause};
use seaworthy_engine::base::property::{Evidence, Property};
use seaworthy_engine::base::text::serialized_name::serialized_name;
use seaworthy_engine::engine::report::{former_suspect_id, suspect_id};
use seaworthy_printed::signature::Signature;
use seaworthy_terms::SUITE;
use std::collections::BTreeSet;
use std::sync::LazyLock;
use xxhash_rust::xxh3::xxh3_64;

/// Before an id from 0.1.7, this keeps it from also covering the failures that only had it in an earlier release.
pub(crate) const EXACT: char = '=';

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

/// What kind of failure an id stands for.
#[derive(Clone, Copy)]
enum Subject {
    Expectation,
    Violation(Property),
}

impl Failure {
    /// `None` for a run without a verdict: the simulator has panicked, or the run does not repeat.
    pub fn cause_id(&self) -> Option<String> {
        let evidence = self.evidence();
        if let Some(rule) = evidence.rule.filter(|rule| rule.property == Property::SUSPECT) {
            return Some(suspect_id(rule, evidence));
        }
        let (name, mut parts) = parts_up_to_0_2_0(self.subject()?, evidence, evidence.has_exact_id.0);
        let read = evidence.unconfirmed_read.as_ref();
        parts.push(("unconfirmed_read", read.map(|read| serialized_name(read).to_string())));
        parts.push((
            "failed_tests",
            (!evidence.failed_tests.is_empty()).then(|| evidence.failed_tests.join("\n")),
        ));
        let is_late_server = evidence.recovers_late && !is_late_suite(self.subject()?, evidence);
        parts.push(("recovers_late", is_late_server.then(String::new)));
        Some(hashed(name, parts))
    }

    /// The other spellings that cover this failure in a file of known causes, because earlier releases printed them. The newest
    /// comes first.
    pub(crate) fn older_ids(&self) -> Vec<String> {
        let evidence = self.evidence();
        if let Some(rule) = evidence.rule.filter(|rule| rule.property == Property::SUSPECT) {
            return Vec::from_iter(former_suspect_id(rule, evidence));
        }
        let Some(subject) = self.subject() else { return Vec::new() };
        let [in_0_2_0, in_0_1_7] = [evidence.has_exact_id.0, false].map(|is_exact| {
            let (name, parts) = parts_up_to_0_2_0(subject, evidence, is_exact);
            hashed(name, parts)
        });
        let mut ids = Vec::from_iter((in_0_2_0 != in_0_1_7).then_some(in_0_2_0));
        ids.extend([format!("{EXACT}{in_0_1_7}"), in_0_1_7]);
        let (subject, evidence) = match &evidence.former.0 {
            Some(former) => (Subject::Violation(former.property), &former.evidence),
            None => (subject, evidence),
        };
        let releases = [parts_of_id(subject, evidence), parts_in_0_1_5(subject, evidence)];
        ids.extend(releases.map(|(name, parts)| hashed(name, parts)));
        ids.dedup();
        let own = self.cause_id();
        ids.retain(|id| Some(id.trim_start_matches(EXACT)) != own.as_deref());
        ids
    }

    /// Whether the failure's id says only which rule was broken, and perhaps after which disk fault or which replies.
    pub(crate) fn has_id_of_rule_alone(&self) -> bool {
        let evidence = self.evidence();
        matches!(self.subject(), Some(Subject::Violation(property)) if property != Property::NoPanic)
            && evidence.printed().is_none()
            && evidence.lasting_cause().is_none()
            && evidence.kind_of_fact.is_none()
    }

    fn subject(&self) -> Option<Subject> {
        match &self.cause {
            FailureCause::NotDeterministic(_) | FailureCause::Panic { .. } => None,
            FailureCause::Expectation(_) => Some(Subject::Expectation),
            FailureCause::Violation(found) => Some(Subject::Violation(found.property)),
        }
    }
}

fn parts_up_to_0_2_0(subject: Subject, evidence: &Evidence, is_exact: bool) -> (&'static str, Parts) {
    let (name, mut parts) = parts_of_id(subject, evidence);
    let recovers_late = is_late_suite(subject, evidence);
    let no_error = (is_exact && !recovers_late).then(String::new);
    parts.push(("lasting_errors", evidence.lasting_cause().or(no_error)));
    parts.push(("recovers_late", recovers_late.then(String::new)));
    (name, parts)
}

/// Up to 0.2.0, only a suite got a longer wait.
fn is_late_suite(subject: Subject, evidence: &Evidence) -> bool {
    evidence.recovers_late && matches!(subject, Subject::Violation(it) if it.custom_name() == Some(SUITE))
}

/// Everything but the lasting errors, which 0.1.6 did not know.
fn parts_of_id(subject: Subject, evidence: &Evidence) -> (&'static str, Parts) {
    let (name, mut parts) = common_parts(subject, evidence);
    if let Some(templates) = &evidence.templates.0 {
        parts.retain(|(key, _)| *key != "words");
        parts.extend([("templates", Some(templates.join("\n"))), ("role", evidence.role.clone())]);
        parts.push(("line", line_of_plain_panic(evidence)));
    } else if is_wordless(&hashed(name, parts.clone())) {
        parts.push(("text", Some(evidence.cause_of_panic().to_owned())));
    }
    (name, parts)
}

fn parts_in_0_1_5(subject: Subject, evidence: &Evidence) -> (&'static str, Parts) {
    let (name, mut parts) = common_parts(subject, evidence);
    // That release notes no disk fault for a test command.
    parts.retain(|(key, _)| *key != "disk_fault" || evidence.templates.0.is_none());
    (name, parts)
}

fn common_parts(subject: Subject, evidence: &Evidence) -> (&'static str, Parts) {
    match subject {
        Subject::Expectation => {
            let condition = evidence.condition.clone().or_else(|| evidence.expected.clone());
            ("expectation", vec![("condition", condition)])
        }
        // Its rules only say why an end had no excuse.
        Subject::Violation(Property::NoPanic) => {
            let parts = match &evidence.signature {
                Some(signature) => parts_of_end(signature, evidence.exit_code),
                // The shards of releases up to 0.1.4 have none.
                None => vec![("text", Some(evidence.cause_of_panic().to_owned()))],
            };
            (Property::NoPanic.name(), parts)
        }
        Subject::Violation(property) => {
            let parts = vec![
                ("fact", evidence.kind_of_fact.clone()),
                ("never_written", evidence.never_written.then(String::new)),
                ("disk_fault", evidence.disk_fault.as_ref().map(|fault| serialized_name(fault).to_string())),
            ];
            (evidence.rule_name(property), parts)
        }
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
pub(crate) fn is_wordless(id: &str) -> bool {
    static IDS: LazyLock<BTreeSet<String>> = LazyLock::new(|| {
        let codes = (-255..=255).map(Some).chain([None]);
        codes
            .map(|code| hashed(Property::NoPanic.name(), parts_of_end(&Signature::default(), code)))
            .collect()
    });
    IDS.contains(id)
}

/// Whether a word has the form of an id.
pub(crate) fn is_id(word: &str) -> bool {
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
