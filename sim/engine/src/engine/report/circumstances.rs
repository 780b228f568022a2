//! What tells wrong answers of one rule apart, so that a frequent bug hides no rare one. It is a part of the violation's text, which
//! saved failures and the results of shards have.

use super::FoundViolation;
use crate::base::fault::FaultKind;
use crate::base::property::Property;
use crate::base::workloads::{Kind, KindExt};
use crate::engine::report::FoundViolationExt;

/// The faults of a disk, the gravest first: each with its sentence, and the words of its cause.
const DISK_FAULTS: [(&[FaultKind], &str, &str); 5] = [
    (&[FaultKind::CorruptDisk], "A disk had been damaged.", "after damage to a disk"),
    (&[FaultKind::Wipe], "A disk had been lost.", "after the loss of a disk"),
    (&[FaultKind::FailSync], "A sync had failed.", "after a failed sync"),
    (&[FaultKind::FillDisk], "A disk had been full.", "after a full disk"),
    (
        &[FaultKind::LostWrites, FaultKind::LostName],
        "A power loss had undone unsynced changes.",
        "after a power loss",
    ),
];

/// How the search for an order says that an answer was never right.
const INVENTED: &str = "no operation that began before its end leads to this answer";

impl FoundViolation {
    fn is_wrong_answer(&self) -> bool {
        self.property == Property::Linearizability || Kind::of(self.property).is_some()
    }

    /// Adds the gravest fault of a disk that `has_happened` to the text of a wrong answer.
    pub(crate) fn name_disk_fault(&mut self, has_happened: &dyn Fn(&FaultKind) -> bool) {
        let gravest = DISK_FAULTS.iter().find(|(kinds, ..)| kinds.iter().any(has_happened));
        if let Some((_, sentence, _)) = gravest.filter(|_| self.is_wrong_answer()) {
            let end = self.without_rule().len();
            let stop = if self.detail[..end].ends_with('.') { "" } else { "." };
            self.detail.insert_str(end, &format!("{stop} {sentence}"));
        }
    }
}

#[doc(hidden)]
#[easy_ext::ext(CircumstancesExt)]
pub impl FoundViolation {
    /// Such as `after a failed sync`; `None` unless it is a wrong answer with such circumstances.
    fn circumstances(&self) -> Option<String> {
        let text = self.is_wrong_answer().then(|| self.without_rule())?;
        let fault = DISK_FAULTS.iter().find(|(_, sentence, _)| text.ends_with(sentence));
        let invented = text.contains(INVENTED).then_some("with a value that was never written");
        let words = Vec::from_iter(invented.into_iter().chain(fault.map(|(.., words)| *words)));
        (!words.is_empty()).then(|| words.join(", "))
    }

    fn without_rule(&self) -> &str {
        let rule = self.broken_rule().map(|rule| format!(" [{}]", rule.name));
        rule.and_then(|rule| self.detail.strip_suffix(&rule)).unwrap_or(&self.detail)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::time::Time;

    #[test]
    fn the_gravest_fault_of_a_disk_tells_wrong_answers_apart() {
        use FaultKind::{CorruptDisk, Crash, FailSync, LostWrites};
        let found = |property, detail: &str, faults: &[FaultKind]| {
            let mut found =
                FoundViolation { property, at: Time::ZERO, step: 0, node: None, detail: detail.into() };
            found.name_disk_fault(&|kind| faults.contains(kind));
            found
        };
        let lost = |faults| found(Property::REGISTER, "It is lost. [register.lost]", faults);
        assert_eq!(lost(&[LostWrites, FailSync]).detail, "It is lost. A sync had failed. [register.lost]");
        assert_eq!(lost(&[FailSync]).cause(), "register.lost");
        assert_eq!(lost(&[FailSync]).circumstances().unwrap(), "after a failed sync");
        assert_eq!(lost(&[FailSync, CorruptDisk]).circumstances().unwrap(), "after damage to a disk");
        assert_eq!(lost(&[Crash]).circumstances(), None);
        assert_eq!(
            found(Property::Linearizability, INVENTED, &[LostWrites]).circumstances().unwrap(),
            "with a value that was never written, after a power loss"
        );
        assert_eq!(found(Property::NoPanic, "oops", &[FailSync]).detail, "oops");
    }
}
