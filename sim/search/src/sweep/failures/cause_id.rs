//! Computes the id of a failure's cause, such as `no_panic-3fa91c07`.
//!
//! An id is a name followed by a hash of several parts of the evidence. It uses nothing else, so it survives a rebuild,
//! a move to another folder, and rewording of the report. Users commit ids to their repositories, so a newly added part
//! must not change the id of a failure that lacks it.
//!
//! When a release makes an id finer, the failure keeps the ids that earlier releases gave it, and listing any of them covers it. No
//! failure's current id may be another failure's older id, or listing the first would hide the second.

use crate::sweep::{Failure, FailureCause};
use seaworthy_engine::base::property::{Evidence, Property};
use seaworthy_engine::base::text::serialized_name::serialized_name;
use seaworthy_engine::engine::report::{former_suspect_id, suspect_id};
use seaworthy_log_parsers::signature::Signature;
use seaworthy_shared_types::SUITE;
use std::collections::BTreeSet;
use std::sync::LazyLock;
use xxhash_rust::xxh3::xxh3_64;

/// A prefix for an id from 0.1.7. With it, the id does not also cover failures that had that id only in an earlier
/// release.
pub(crate) const EXACT: char = '=';

/// The maximum length of the name in an id.
const NAME_MAX: usize = 48;
/// The number of hexadecimal digits in an id's hash.
const DIGITS: usize = 8;

/// The beginnings of the panic messages that Rust itself generates.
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

/// The labelled values that are hashed into an id. Values that are `None` are skipped.
type Parts = Vec<(&'static str, Option<String>)>;

/// What kind of failure an id stands for.
#[derive(Clone, Copy)]
enum FailureKind {
    Expectation,
    Violation(Property),
}

impl Failure {
    /// The failure's id. Returns `None` if the run has no verdict, because the simulator panicked or the run does not
    /// repeat.
    pub fn cause_id(&self) -> Option<String> {
        let evidence = self.evidence();
        if let Some(rule) = evidence.rule.filter(|rule| rule.property == Property::SUSPECT) {
            return Some(suspect_id(rule, evidence));
        }
        let kind = self.kind()?;
        let (name, mut parts) = parts_up_to_0_2_0(kind, evidence, evidence.has_exact_id.0);
        let read = evidence.unconfirmed_read.as_ref();
        parts.push(("unconfirmed_read", read.map(|read| serialized_name(read).to_string())));
        if !evidence.failed_tests.is_empty() {
            parts.push(("failed_tests", Some(evidence.failed_tests.join("\n"))));
        }
        let is_late_server = evidence.recovers_late && !is_late_suite(kind, evidence);
        parts.push(("recovers_late", flag(is_late_server)));
        Some(hashed(name, parts))
    }

    /// The ids that earlier releases printed for this failure, newest first. Any of them covers it in a file of known
    /// causes.
    pub(crate) fn older_ids(&self) -> Vec<String> {
        let evidence = self.evidence();
        if let Some(rule) = evidence.rule.filter(|rule| rule.property == Property::SUSPECT) {
            return Vec::from_iter(former_suspect_id(rule, evidence));
        }
        let Some(kind) = self.kind() else { return Vec::new() };
        let id_with_exactness = |is_exact| {
            let (name, parts) = parts_up_to_0_2_0(kind, evidence, is_exact);
            hashed(name, parts)
        };
        let in_0_2_0 = id_with_exactness(evidence.has_exact_id.0);
        let in_0_1_7 = id_with_exactness(false);
        let mut ids = Vec::new();
        if in_0_2_0 != in_0_1_7 {
            ids.push(in_0_2_0);
        }
        ids.extend([format!("{EXACT}{in_0_1_7}"), in_0_1_7]);
        // If earlier releases reported this failure differently, their ids come from that report.
        let (kind, evidence) = match &evidence.former.0 {
            Some(former) => (FailureKind::Violation(former.property), &former.evidence),
            None => (kind, evidence),
        };
        let releases = [parts_in_0_1_6(kind, evidence), parts_in_0_1_5(kind, evidence)];
        ids.extend(releases.map(|(name, parts)| hashed(name, parts)));
        ids.dedup();
        let own = self.cause_id();
        ids.retain(|id| Some(id.trim_start_matches(EXACT)) != own.as_deref());
        ids
    }

    /// Whether the failure's id says only which rule was broken, and perhaps after which disk fault or which replies.
    pub(crate) fn has_id_of_rule_alone(&self) -> bool {
        let evidence = self.evidence();
        matches!(self.kind(), Some(FailureKind::Violation(property)) if property != Property::NoPanic)
            && evidence.printed().is_none()
            && evidence.lasting_cause().is_none()
            && evidence.kind_of_fact.is_none()
    }

    fn kind(&self) -> Option<FailureKind> {
        match &self.cause {
            FailureCause::NotDeterministic(_) | FailureCause::Panic { .. } => None,
            FailureCause::Expectation(_) => Some(FailureKind::Expectation),
            FailureCause::Violation(found) => Some(FailureKind::Violation(found.property)),
        }
    }
}

/// The name and parts of the id in 0.2.0, or in 0.1.7 if `is_exact` is false.
fn parts_up_to_0_2_0(kind: FailureKind, evidence: &Evidence, is_exact: bool) -> (&'static str, Parts) {
    let (name, mut parts) = parts_in_0_1_6(kind, evidence);
    let recovers_late = is_late_suite(kind, evidence);
    let no_error = flag(is_exact && !recovers_late);
    parts.push(("lasting_errors", evidence.lasting_cause().or(no_error)));
    parts.push(("recovers_late", flag(recovers_late)));
    (name, parts)
}

/// Whether a test suite recovered late. Up to 0.2.0, only suites were given a longer wait.
fn is_late_suite(kind: FailureKind, evidence: &Evidence) -> bool {
    evidence.recovers_late
        && matches!(kind, FailureKind::Violation(property) if property.custom_name() == Some(SUITE))
}

/// The name and parts of the id in 0.1.6, which did not yet include lasting errors.
fn parts_in_0_1_6(kind: FailureKind, evidence: &Evidence) -> (&'static str, Parts) {
    let (name, mut parts) = common_parts(kind, evidence);
    if let Some(templates) = &evidence.templates.0 {
        parts.retain(|(key, _)| *key != "words");
        parts.extend([("templates", Some(templates.join("\n"))), ("role", evidence.role.clone())]);
        parts.push(("line", line_of_plain_panic(evidence)));
    } else if is_wordless(&hashed(name, parts.clone())) {
        parts.push(("text", Some(evidence.cause_of_panic().to_owned())));
    }
    (name, parts)
}

fn parts_in_0_1_5(kind: FailureKind, evidence: &Evidence) -> (&'static str, Parts) {
    let (name, mut parts) = common_parts(kind, evidence);
    // Drop the disk fault of a test command, because that release recorded none.
    if evidence.templates.0.is_some() {
        parts.retain(|(key, _)| *key != "disk_fault");
    }
    (name, parts)
}

/// The name and parts that the ids of all releases share.
fn common_parts(kind: FailureKind, evidence: &Evidence) -> (&'static str, Parts) {
    match kind {
        FailureKind::Expectation => {
            let condition = evidence.condition.clone().or_else(|| evidence.expected.clone());
            ("expectation", vec![("condition", condition)])
        }
        // The rule is left out, because for this property it only says why the process's exit was not excused.
        FailureKind::Violation(Property::NoPanic) => {
            let parts = match &evidence.signature {
                Some(signature) => parts_of_end(signature, evidence.exit_code),
                // The shards of releases up to 0.1.4 have no signature.
                None => vec![("text", Some(evidence.cause_of_panic().to_owned()))],
            };
            (Property::NoPanic.name(), parts)
        }
        FailureKind::Violation(property) => {
            let parts = vec![
                ("fact", evidence.kind_of_fact.clone()),
                ("never_written", flag(evidence.never_written)),
                ("disk_fault", evidence.disk_fault.as_ref().map(|fault| serialized_name(fault).to_string())),
            ];
            (evidence.rule_name(property), parts)
        }
    }
}

/// The line number of a Rust panic with a generic message. Such a panic names no function and has no words from the
/// program, so only its line distinguishes it from the others in its file.
fn line_of_plain_panic(evidence: &Evidence) -> Option<String> {
    let signature = evidence.signature.as_ref().filter(|signature| signature.column.is_some())?;
    let has_own_message = signature.words.contains("` failed: ");
    let is_plain = !has_own_message && PLAIN_PANICS.iter().any(|start| signature.words.starts_with(start));
    let (_, line) = evidence.place.as_ref()?.rsplit_once(".rs:")?;
    is_plain.then(|| line.to_owned())
}

/// The parts that identify how a process crashed or exited.
fn parts_of_end(signature: &Signature, exit_code: Option<i64>) -> Parts {
    vec![
        ("words", Some(signature.words.clone())),
        ("functions", Some(signature.functions.join("\n"))),
        ("file", signature.file.clone()),
        ("column", signature.column.map(|column| column.to_string())),
        ("exit_code", exit_code.map(|code| code.to_string())),
    ]
}

/// The value of a part that counts only by being present.
fn flag(is_set: bool) -> Option<String> {
    is_set.then(String::new)
}

/// Formats an id from its name and the hash of its parts.
fn hashed(name: &str, parts: Parts) -> String {
    let mut text = name.to_owned();
    for (key, value) in parts {
        if let Some(value) = value {
            text += &format!("\0{key}\0{value}");
        }
    }
    let hash = xxh3_64(text.as_bytes()) as u32;
    let name = String::from_iter(name.chars().take(NAME_MAX).map(|c| if is_in_name(c) { c } else { '_' }));
    format!("{name}-{hash:0DIGITS$x}")
}

/// Whether 0.1.5 made this id from an exit code alone. Such an id would cover unrelated bugs, so it matches nothing.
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
