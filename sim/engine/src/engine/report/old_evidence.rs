//! The evidence in the text of a violation that comes without any: one that a user has made, or one in a shard of a release up to
//! 0.1.4. The words here are those of these releases, and never change.

use super::{FoundViolation, WithEvidence, with_evidence};
use crate::base::log_template::Masks;
use crate::base::property::{DiskFault, Evidence, Property, Quoted, Subjects, Violation, reported};
use crate::base::workloads::{Kind, KindExt};
use crate::checking::kind_of_fact;
use crate::engine::printed::stack::place_in_violation;

const DISK_FAULTS: [(&str, DiskFault); 5] = [
    ("A disk had been damaged.", DiskFault::Damage),
    ("A disk had been lost.", DiskFault::LostDisk),
    ("A sync had failed.", DiskFault::FailedSync),
    ("A disk had been full.", DiskFault::FullDisk),
    ("A power loss had undone unsynced changes.", DiskFault::PowerLoss),
];

/// With its rule, its subjects and the place of a panic.
pub(crate) fn violation_in_text(violation: reported::Violation) -> Violation {
    let violation = Violation::from(violation);
    let place = place_in_violation(&violation.detail).filter(|_| violation.property == Property::NoPanic);
    violation.at_place(place)
}

/// For a panic that has left a run without a report.
pub fn evidence_in_old_panic(text: &str) -> Evidence {
    general_evidence(Property::NoPanic, text)
}

/// For a missed expectation.
pub fn evidence_in_old_miss(text: &str) -> Evidence {
    let expected = text.split_once("; ").map_or(text, |(expected, _)| expected);
    Evidence {
        subjects: Subjects::of(&[&Quoted(text)]),
        expected: Some(expected.to_owned()),
        ..Evidence::default()
    }
}

/// For a run that has this violation or has missed this expectation.
pub fn evidence_in_old_run(violation: Option<&FoundViolation>, missed: Option<&str>) -> Evidence {
    violation.map(evidence_in_old_text).or_else(|| missed.map(evidence_in_old_miss)).unwrap_or_default()
}

pub(super) fn with_old_evidence(found: &FoundViolation) -> WithEvidence<FoundViolation> {
    WithEvidence { value: found.clone(), evidence: Box::new(evidence_in_old_text(found)) }
}

fn general_evidence(property: Property, text: &str) -> Evidence {
    *with_evidence(violation_in_text(reported::Violation { property, node: None, detail: text.to_owned() })).1
}

/// What tells its cause from others.
pub fn evidence_in_old_text(found: &FoundViolation) -> Evidence {
    let (text, mut evidence) = (
        reported::without_rule(found.property, &found.detail),
        general_evidence(found.property, &found.detail),
    );
    if found.property == Property::FACTS_AGREE {
        let statement = text.split_once(" stated that ").map_or("", |(_, statement)| statement);
        evidence.kind_of_fact = statement.split(" is ").next().map(|key| kind_of_fact(key, Masks::Released));
    } else if found.property == Property::Linearizability || Kind::of(found.property).is_some() {
        evidence.never_written = text.contains("no operation that began before its end leads to this answer");
        evidence.disk_fault =
            DISK_FAULTS.iter().find(|(sentence, _)| text.ends_with(sentence)).map(|(_, fault)| *fault);
    }
    evidence
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::time::Time;
    use crate::engine::report::FoundViolationExt;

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
            let found =
                FoundViolation { property, at: Time::ZERO, step: 0, node: None, detail: detail.into() };
            let evidence = evidence_in_old_text(&found);
            assert_eq!(
                [found.cause(&evidence), evidence.circumstances().unwrap_or_default()],
                [cause, circumstances]
            );
        }
    }
}
