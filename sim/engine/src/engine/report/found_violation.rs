//! The violation that ended a run, with the moment at which it was found and the evidence for it.

use crate::base::execution::catch_panic::{Panic, UNKNOWN_LOCATION};
use crate::base::property::{About, Evidence, Property, PropertyRule, Quoted, Subjects, Violation};
use crate::base::time::Time;
use seaworthy_core::types::NodeId;
use seaworthy_log_parsers::cause::templates_of_text;
use seaworthy_log_parsers::log_template::template;
use seaworthy_log_parsers::panic_signature::signature_of;
use seaworthy_log_parsers::stack::place_of_panic;
use serde::Deserialize;
use std::fmt;

/// A violation of a property, with the point of the run at which a checker found it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct FoundViolation {
    /// The property that does not hold.
    pub property: Property,
    /// The virtual time.
    pub at: Time,
    /// The number of checked steps so far.
    pub step: u64,
    /// The node that broke the property, if it was a single one.
    pub node: Option<NodeId>,
    /// A description of the contradictory facts.
    pub detail: String,
    /// Files store this beside the violation, so their readers call [`restore_evidence`](Self::restore_evidence).
    #[doc(hidden)]
    #[serde(skip)]
    pub evidence: Box<Evidence>,
}

impl FoundViolation {
    /// Returns the name of the broken rule, such as `monotonicity.vote`. If the property has only one rule, this is the
    /// property's name.
    pub fn rule(&self) -> &'static str {
        self.evidence.rule_name(self.property)
    }

    /// Returns whether users would notice this violation, for example as a wrong answer, lost data or a standstill.
    /// Other violations break a rule of the protocol, which usually leads to such harm later.
    pub fn is_harm(&self) -> bool {
        PropertyRule::is_harm(self.property, self.evidence.rule)
    }
}

#[doc(hidden)]
impl FoundViolation {
    /// Combines a checker's violation with the time and step at which it was found, and completes its evidence.
    pub fn new(violation: Violation, at: Time, step: u64) -> Self {
        let rule = violation.named_rule();
        let Violation { property, node, detail, mut evidence, .. } = violation;
        evidence.rule = rule;
        evidence.subjects = Subjects::of(&[&node, &evidence.subjects]);
        if property == Property::NoPanic && evidence.place.is_none() {
            evidence.kind_of_panic = Some(kind_of_panic(&detail));
        }
        Self { property, at, step, node, detail, evidence }
    }

    /// The detail as reports print it.
    pub fn text(&self) -> String {
        PropertyRule::append_name(self.evidence.rule, &self.detail)
    }

    /// What violations with the same cause have in common: the rule or the property, the place of a panic, and the kind of a
    /// fact. The detail text is left out, because one bug often produces many different texts.
    pub fn cause(&self) -> String {
        let Self { property, evidence, .. } = self;
        match *property {
            Property::NoPanic => format!("{property}: {}", evidence.cause_of_panic()),
            Property::FACTS_AGREE => {
                format!("{property}: {}", evidence.kind_of_fact.as_deref().unwrap_or_default())
            }
            _ => evidence.rule.map_or_else(|| property.to_string(), |rule| rule.name.to_owned()),
        }
    }

    /// Like `cause`, but if there is no source location, uses what the program printed instead, when that is known.
    pub fn printed_cause(&self) -> String {
        match self.evidence.printed() {
            Some(printed) if self.evidence.place.is_none() => format!("{}: {printed}", self.rule()),
            _ => self.cause(),
        }
    }
}

impl fmt::Display for FoundViolation {
    /// Writes, for example, `election_safety at 3.39s (step 1247): n1@3 and n2@3 both lead`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { property, at, step, detail, evidence, .. } = self;
        let first_line = detail.lines().next().unwrap_or_default();
        let place = match &evidence.place {
            Some(place) if !first_line.contains(place) => format!(" in {place}"),
            _ => String::new(),
        };
        write!(f, "{property} at {} (step {step}){place}: {}", at.since_start(), self.text())
    }
}

/// Returns a panic's first line with `#` for each number. If the message is a single word such as `AssertionError`, the
/// first line of its stack is added.
/// This must not change, because the id of a failure without a signature is made from it.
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

/// Builds the evidence for a panic that left a run without a report.
pub fn evidence_of_panic(panic: &Panic) -> Evidence {
    *FoundViolation::new(violation_by_panic(panic), Time::ZERO, 0).evidence
}
