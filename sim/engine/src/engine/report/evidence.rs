//! Splits a violation into its released form, which has only a text, and its evidence.

use crate::base::catch_panic::{Panic, UNKNOWN_LOCATION};
use crate::base::log_template::template;
use crate::base::property::{About, Evidence, Property, Quoted, Subjects, Violation, reported};
use crate::engine::panic_signature::signature_of;
use crate::engine::printed::stack::place_of_panic;
use crate::engine::printed_cause::templates_of_text;
use std::ops::Deref;

/// A released value with the evidence for which it has no field. Its text and its JSON are made from both.
#[derive(Clone, Debug)]
pub struct WithEvidence<T> {
    pub value: T,
    pub evidence: Box<Evidence>,
}

impl<T> Deref for WithEvidence<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

pub fn with_evidence(mut violation: Violation) -> (reported::Violation, Box<Evidence>) {
    let (property, mut evidence) = (violation.property, std::mem::take(&mut violation.evidence));
    evidence.rule = violation.named_rule();
    evidence.subjects = Subjects::of(&[&violation.node, &evidence.subjects]);
    if property == Property::NoPanic && evidence.place.is_none() {
        evidence.kind_of_panic = Some(kind_of_panic(&violation.detail));
    }
    (violation.into(), evidence)
}

/// The first line with `#` for each number; if that is only a word such as `AssertionError`, also the first line of its stack.
/// It is frozen: the name of a cause in JSON has it, and so has the id of a failure without a signature.
pub fn kind_of_panic(text: &str) -> String {
    let line = text.lines().next().unwrap_or_default();
    let mut characters: Vec<char> =
        line.chars().map(|one| if one.is_ascii_digit() { '#' } else { one }).collect();
    characters.dedup_by(|one, next| (*one, *next) == ('#', '#'));
    let is_one_word = line.split_once(": ").is_some_and(|(_, message)| !message.contains(' '));
    match text.lines().nth(1).filter(|frame| is_one_word && frame.starts_with("    ")) {
        Some(frame) => format!("{} {}", String::from_iter(characters), frame.trim()),
        None => String::from_iter(characters),
    }
}

pub(crate) fn violation_by_panic(panic: &Panic) -> Violation {
    let Panic { message, location } = panic;
    let place = if location == UNKNOWN_LOCATION { place_of_panic(message) } else { Some(location.clone()) };
    Violation::new(Property::NoPanic, panic.to_string().about(&[&Quoted(message)]))
        .with_signature(signature_of(message, place.as_deref(), &[]))
        .at_place(place)
        .with_dual_templates(templates_of_text(message))
        .with_message(template(message.lines().next().unwrap_or_default()))
}

/// For a panic that has left a run without a report.
pub fn evidence_of_panic(panic: &Panic) -> Evidence {
    *with_evidence(violation_by_panic(panic)).1
}
