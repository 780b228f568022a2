//! Compares a replay with the saved run, to tell whether the failure is the same, different or fixed.

use super::{Artifact, ArtifactError, TraceRecord};
use seaworthy_engine::base::property::{Evidence, Property};
use seaworthy_engine::engine::report::{RunRecord, RunReport, Verdict};
use seaworthy_engine::engine::trace::TraceLine;
use std::convert::Infallible;

/// How a replay's verdict compares with the saved one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplayOutcome {
    /// The verdict, its reason and the fingerprint are all unchanged.
    Same,
    /// The same property is violated or the same expectation is missed, but the fingerprint differs.
    SameFailure,
    /// The run fails differently: it violates another property, misses another expectation, or a process or test
    /// command ends in a different way.
    OtherFailure,
    /// The run now passes, and was saved by this version of the simulator.
    Fixed,
    /// The run passes this time, but that proves little. Either the saved failure was nondeterminism, or it was saved
    /// by another version of the simulator, in which the seed may have produced a different run.
    NotRepeated,
    /// The run is identical, but passes because it originally violated a property that only the user's own test checks.
    NotJudged,
    /// The replay exceeded a limit.
    Undecided,
}

/// The first event at which two traces differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// Number of the event, from 1.
    pub event: u64,
    /// The event in the saved trace; `None` if that trace is shorter.
    pub before: Option<TraceRecord>,
    /// The event in the new trace; `None` if that trace is shorter.
    pub now: Option<TraceRecord>,
}

impl Artifact {
    /// Compares the saved verdict with a replay's verdict.
    pub fn outcome_of(&self, report: &RunReport) -> ReplayOutcome {
        match outcome(&self.result.run, report, self.misses_the_same_as(report)) {
            ReplayOutcome::Fixed if self.is_of_another_version() => ReplayOutcome::NotRepeated,
            ReplayOutcome::SameFailure if self.has_other_end_than(report) => ReplayOutcome::OtherFailure,
            outcome => outcome,
        }
    }

    /// The first difference between the saved trace and a replay's trace. Returns `None` if the runs are equal or no
    /// trace was saved.
    ///
    /// # Errors
    /// If the saved trace cannot be read.
    pub fn difference_from(
        &self,
        report: &RunReport,
        trace: &[TraceLine],
    ) -> Result<Option<Difference>, ArtifactError> {
        match self.trace()? {
            Some(saved) if self.result.run.fingerprint.0 != report.fingerprint => {
                first_difference(saved, trace)
            }
            _ => Ok(None),
        }
    }

    /// Whether both runs miss the same expectation, regardless of what they found instead, or neither misses one.
    pub fn misses_the_same_as(&self, report: &RunReport) -> bool {
        // Releases differ in whether they write a term of 0.
        let normalize = |text: Option<&str>| text.map(|text| text.replace("@0", ""));
        let saved_expectation = normalize(self.evidence().expected.as_deref());
        let new_expectation = normalize(report.evidence().expected.as_deref());
        // Releases up to 0.1.4 saved only a text, in which a user's value can hide where the expectation ends.
        let saved_text = self.result.run.missed.as_ref().map(|missed| &missed.text);
        let new_text = report.missed.as_ref().map(|missed| &missed.text);
        saved_expectation == new_expectation || saved_text == new_text
    }

    /// Whether a panic, an exit or a failed test command in `report` is unrelated to the saved one. Editing the code
    /// moves lines and changes numbers, so two failures match if they have the same source location, or else the same
    /// log patterns, exit code and function.
    pub fn has_other_end_than(&self, report: &RunReport) -> bool {
        let saved = self.evidence();
        let new = report.evidence();
        let Some(found) = &self.result.run.violation else { return false };
        // Liveness failures are not compared, because any change to a server may alter what it logs during the same
        // stall.
        if found.property == Property::Liveness {
            return false;
        }
        let has_same_words = match (saved.templates.0.as_ref().zip(new.templates.0.as_ref()), &new.message) {
            (Some((before, now)), _) => {
                let former = new.former.0.as_ref().and_then(|former| former.evidence.templates.0.as_ref());
                before == now || Some(before) == former
            }
            _ if found.property != Property::NoPanic => return false,
            // Releases up to 0.1.5 saved no log patterns, and those up to 0.1.4 only a text that contains the message.
            (None, Some(new_message)) => {
                let saved_text = saved.message.as_ref().unwrap_or(&found.detail);
                contains_stable_words(saved_text, new_message) || has_same_signature(saved, new)
            }
            (None, None) => saved.message.is_none(),
        };
        let has_same_code = saved.exit_code.zip(new.exit_code).is_none_or(|(saved, new)| saved == new);
        // Compare functions only where the source line is known. Without it, the function may be an address, or the
        // caller into which a rebuild has inlined it.
        let [before, now] =
            [saved, new].map(|evidence| evidence.place.as_ref().and(evidence.functions().first()));
        let has_same_function = before.zip(now).is_none_or(|(before, now)| before == now);
        let has_same_place = saved.place.is_some() && saved.place == new.place;
        let is_same_end = has_same_place || (has_same_words && has_same_code && has_same_function);
        !is_same_end
    }
}

/// Whether `text` contains all words of `message`, except for those that look like numbers, paths or values.
fn contains_stable_words(text: &str, message: &str) -> bool {
    let mut stable_words = message.split_whitespace().filter(|word| !word.contains(['#', '/', '=']));
    stable_words.all(|word| text.contains(word))
}

fn has_same_signature(saved: &Evidence, new: &Evidence) -> bool {
    saved.signature == new.signature
        && saved.signature.as_ref().is_some_and(|signature| !signature.words.is_empty())
}

fn outcome(saved: &RunRecord, report: &RunReport, misses_the_same: bool) -> ReplayOutcome {
    let now = RunRecord::new(report, None);
    let property = |run: &RunRecord| run.violation.as_ref().map(|violation| violation.property);
    // The violation's text is not compared, because another version may word the same failure differently.
    let step = |run: &RunRecord| run.violation.as_ref().map(|violation| violation.step);
    let is_same_run = now.fingerprint == saved.fingerprint;
    let ends_alike = now.verdict == saved.verdict && property(&now) == property(saved) && misses_the_same;
    if is_same_run && ends_alike && step(&now) == step(saved) {
        return ReplayOutcome::Same;
    }
    match now.verdict {
        Verdict::Ok if is_same_run && !is_checked_at_end(property(saved)) => ReplayOutcome::NotJudged,
        Verdict::Ok if property(saved) == Some(Property::DeterministicApplication) => {
            ReplayOutcome::NotRepeated
        }
        Verdict::Ok => ReplayOutcome::Fixed,
        Verdict::Cutoff => ReplayOutcome::Undecided,
        Verdict::Violation | Verdict::Expectation if ends_alike => ReplayOutcome::SameFailure,
        Verdict::Violation | Verdict::Expectation => ReplayOutcome::OtherFailure,
    }
}

/// The first difference between the traces of two runs of the same seed.
pub fn compare_traces(before: &[TraceLine], now: &[TraceLine]) -> Option<Difference> {
    let before = before.iter().map(|line| Ok::<_, Infallible>(TraceRecord::from(line)));
    match first_difference(before, now) {
        Ok(difference) => difference,
        Err(never) => match never {},
    }
}

fn first_difference<E>(
    mut before: impl Iterator<Item = Result<TraceRecord, E>>,
    now: &[TraceLine],
) -> Result<Option<Difference>, E> {
    let mut now = now.iter().map(TraceRecord::from);
    for event in 1.. {
        let before = before.next().transpose()?;
        let now = now.next();
        // Step numbers are ignored, because older traces give an input the number of the step before it.
        let unnumbered = |record: &TraceRecord| TraceRecord { step: 0, ..record.clone() };
        if before.as_ref().map(unnumbered) != now.as_ref().map(unnumbered) {
            return Ok(Some(Difference { event, before, now }));
        }
        if now.is_none() {
            break;
        }
    }
    Ok(None)
}

/// Whether a violation may be found after the last event, so that a fix need not change the fingerprint.
fn is_checked_at_end(property: Option<Property>) -> bool {
    property.is_some_and(|property| {
        property.custom_name().is_some() || property == Property::DeterministicApplication
    })
}
#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_engine::testing::{line, sample};

    #[test]
    fn runs_are_compared_by_verdict_reason_and_fingerprint() {
        let outcome = |saved: &RunRecord, report: &RunReport| outcome(saved, report, true);
        let failing = sample(7, Verdict::Violation);
        let saved = RunRecord::new(&failing, None);
        assert_eq!(outcome(&saved, &failing), ReplayOutcome::Same);
        let different = RunReport { fingerprint: 1, ..failing.clone() };
        assert_eq!(outcome(&saved, &different), ReplayOutcome::SameFailure);
        let mut other = failing.clone();
        other.violation.as_mut().unwrap().property = seaworthy_engine::base::property::Property::LogMatching;
        assert_eq!(outcome(&saved, &other), ReplayOutcome::OtherFailure);
        assert_eq!(outcome(&saved, &sample(7, Verdict::Expectation)), ReplayOutcome::OtherFailure);
        let holds = sample(7, Verdict::Ok);
        assert_eq!(outcome(&saved, &RunReport { fingerprint: 1, ..holds.clone() }), ReplayOutcome::Fixed);
        assert_eq!(
            outcome(&saved, &RunReport { fingerprint: failing.fingerprint, ..holds }),
            ReplayOutcome::NotJudged
        );
        assert_eq!(outcome(&saved, &sample(7, Verdict::Cutoff)), ReplayOutcome::Undecided);
    }

    #[test]
    fn the_first_event_that_differs_or_is_missing_is_reported() {
        let one =
            [line(1, None, "boot"), line(2, Some(1), "n1@1 ⇨ candidate"), line(3, Some(1), "n1@1 ⇨ leader")];
        assert_eq!(compare_traces(&one, &one), None);
        assert_eq!(compare_traces(&one, &one.clone().map(|it| TraceLine { step: it.step + 1, ..it })), None);
        let shorter = compare_traces(&one, &one[..2]).unwrap();
        assert_eq!((shorter.event, shorter.now), (3, None));
        let longer = compare_traces(&one[..2], &one).unwrap();
        assert_eq!((longer.event, longer.before), (3, None));
        let other = [one[0].clone(), line(2, Some(2), "n2@1 ⇨ candidate")];
        let difference = compare_traces(&one, &other).unwrap();
        assert_eq!(difference.event, 2);
        assert_eq!(difference.before.unwrap().text, "n1@1 ⇨ candidate");
        assert_eq!(difference.now.unwrap().text, "n2@1 ⇨ candidate");
    }
}
