//! Splits a violation into its released form, which has only a text, and its evidence.

use crate::base::catch_panic::{Panic, UNKNOWN_LOCATION};
use crate::base::property::{About, Evidence, Property, PropertyRule, Quoted, Subjects, Violation, reported};
use crate::engine::panic_place::{message_pattern, place_of_panic};
use crate::engine::panic_signature::signature_of;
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
    evidence.rule =
        violation.rule.or_else(|| PropertyRule::all_of(property).find(|rule| rule.is_whole_property()));
    evidence.subjects = Subjects::of(&[&violation.node, &evidence.subjects]);
    if property == Property::NoPanic && evidence.place.is_none() {
        evidence.kind_of_panic = Some(message_pattern(&violation.detail));
    }
    (violation.into(), evidence)
}

pub(crate) fn violation_by_panic(panic: &Panic) -> Violation {
    let Panic { message, location } = panic;
    let place = if location == UNKNOWN_LOCATION { place_of_panic(message) } else { Some(location.clone()) };
    Violation::new(Property::NoPanic, panic.to_string().about(&[&Quoted(message)]))
        .with_signature(signature_of(message, place.as_deref(), &[]))
        .at_place(place)
        .with_message(message_pattern(message))
}

/// For a panic that has left a run without a report.
pub fn evidence_of_panic(panic: &Panic) -> Evidence {
    *with_evidence(violation_by_panic(panic)).1
}
