//! Restores the evidence of a failure that was read from a file. Only the readers of stored files call this.
//!
//! Releases up to 0.1.4 stored only a text, so the evidence is parsed from it. The words here are the ones that those releases
//! wrote, and never change.

use super::{FoundViolation, Missed, RunRecord};
use crate::base::property::{
    DiskFault, Evidence, Property, PropertyRule, Quoted, Sentence, Subjects, Violation,
};
use crate::base::time::Time;
use crate::base::workloads::{Kind, KindExt};
use crate::checking::kind_of_fact;
use seaworthy_log_parsers::log_template::Masks;
use seaworthy_log_parsers::stack::place_in_violation;

const DISK_FAULTS: [(&str, DiskFault); 5] = [
    ("A disk had been damaged.", DiskFault::Damage),
    ("A disk had been lost.", DiskFault::LostDisk),
    ("A sync had failed.", DiskFault::FailedSync),
    ("A disk had been full.", DiskFault::FullDisk),
    ("A power loss had undone unsynced changes.", DiskFault::PowerLoss),
];

impl RunRecord {
    /// Completes a record that was read from a file. `stored` is the evidence beside it, if the file has any.
    pub fn restore_evidence(&mut self, stored: Option<Evidence>) {
        match (&mut self.violation, &mut self.missed) {
            (Some(found), _) => found.restore_evidence(stored),
            (None, Some(missed)) => missed.restore_evidence(stored),
            (None, None) => {}
        }
    }
}

#[doc(hidden)]
impl FoundViolation {
    /// See [`RunRecord::restore_evidence`].
    pub fn restore_evidence(&mut self, stored: Option<Evidence>) {
        *self.evidence = stored.unwrap_or_else(|| evidence_in_violation(self.property, &self.detail));
        self.detail = without_rule(&self.detail, self.evidence.rule);
    }
}

#[doc(hidden)]
impl Missed {
    /// See [`RunRecord::restore_evidence`].
    pub fn restore_evidence(&mut self, stored: Option<Evidence>) {
        let text = &self.text;
        *self.evidence = stored.unwrap_or_else(|| Evidence {
            subjects: Subjects::of(&[&Quoted(text)]),
            expected: Some(text.split_once("; ").map_or(&**text, |(expected, _)| expected).to_owned()),
            ..Evidence::default()
        });
    }
}

/// Parses the evidence from the stored text of a panic that left a run without a report.
pub fn evidence_in_old_panic(text: &str) -> Evidence {
    evidence_in_violation(Property::NoPanic, text)
}

fn evidence_in_violation(property: Property, detail: &str) -> Evidence {
    let name = detail.strip_suffix(']').and_then(|text| text.rsplit_once(" [")).map(|(_, name)| name);
    let rule =
        PropertyRule::all_of(property).find(|rule| rule.is_whole_property() || Some(rule.name) == name);
    let text = without_rule(detail, rule);
    let place = if property == Property::NoPanic { place_in_violation(&text) } else { None };
    let violation = Violation { rule, ..Violation::new(property, Sentence::quoted(text.clone())) };
    let mut evidence = *FoundViolation::new(violation.at_place(place), Time::ZERO, 0).evidence;
    if property == Property::FACTS_AGREE {
        let statement = text.split_once(" stated that ").map_or("", |(_, statement)| statement);
        evidence.kind_of_fact = statement.split(" is ").next().map(|key| kind_of_fact(key, Masks::Released));
    } else if property == Property::Linearizability || Kind::of(property).is_some() {
        evidence.never_written = text.contains("no operation that began before its end leads to this answer");
        evidence.disk_fault =
            DISK_FAULTS.iter().find(|(sentence, _)| text.ends_with(sentence)).map(|(_, fault)| *fault);
    }
    evidence
}

/// Removes the name of the rule from a detail. Files store the detail as it is printed, which includes that name.
fn without_rule(detail: &str, rule: Option<&PropertyRule>) -> String {
    let rule = rule.filter(|rule| !rule.is_whole_property());
    let parts = rule.and_then(|rule| detail.rsplit_once(&format!(" [{}]", rule.name)));
    parts.map_or_else(|| detail.to_owned(), |(before, after)| [before, after].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_text_gives_the_cause_that_its_release_has_given() {
        let unexplained = "read x is impossible: no operation that began before its end leads to this answer. A disk had been lost.";
        for (property, detail, cause, circumstances) in [
            (
                Property::REGISTER,
                "It is lost. A sync had failed. [register.lost]",
                "register.lost",
                "after a failed sync",
            ),
            (Property::REGISTER, "It is lost [register.lost]", "register.lost", ""),
            (
                Property::Linearizability,
                unexplained,
                "linearizability",
                "with a value that was never written, after the loss of a disk",
            ),
            (Property::FACTS_AGREE, "n1 stated that entry 1 is a, but", "facts_agree: entry #", ""),
            (Property::VoteOnce, "A sync had failed.", "vote_once", ""),
        ] {
            let mut found = FoundViolation::new(Violation::new(property, detail), Time::ZERO, 0);
            found.restore_evidence(None);
            assert_eq!(found.text(), detail);
            assert_eq!(
                [found.cause(), found.evidence.circumstances().unwrap_or_default()],
                [cause, circumstances]
            );
        }
    }

    #[test]
    fn an_old_text_names_its_rule_whatever_else_it_contains() {
        for rule in crate::base::property::rule::RULES {
            let found =
                FoundViolation::new(rule.violation(None, "a text with [order.indices]"), Time::ZERO, 0);
            let mut read = FoundViolation { detail: found.text(), evidence: Box::default(), ..found };
            read.restore_evidence(None);
            assert_eq!((read.evidence.rule, read.detail), (Some(*rule), found.detail));
        }
    }
}
