//! The result of a run: verdict and figures, as data, as JSON and as text.

mod json;
mod reached;
mod sdk_use;
mod evidence;
mod old_evidence;
mod not_judged;
pub mod excused_ends;
mod activity;
mod two_leaders;
mod suspects;
mod test_counts;
mod suite_counts;
mod late_answer_counts;
mod exchange_counts;
mod dropped_lines;
mod tried_settings;
mod unclear_checks;
mod wait_counts;
mod text;

#[cfg(test)]
mod tests;

use crate::base::fault::frozen::FaultKind;
use crate::base::property::reported::Violation;
use crate::base::property::{Evidence, Property, PropertyRule};
use crate::base::time::{Span, Time};
pub use activity::Activity;
pub use dropped_lines::DroppedLines;
pub(crate) use evidence::violation_by_panic;
pub use evidence::{WithEvidence, evidence_of_panic, kind_of_panic, with_evidence};
pub use exchange_counts::ExchangeChoice;
pub(crate) use exchange_counts::{ExchangeCounts, ExchangeKind};
pub use json::check_schema_version;
pub use json::{Fingerprint, RunRecord, SCHEMA_VERSION, VERSION};
pub(crate) use late_answer_counts::LateAnswerCounts;
pub use not_judged::{Gap, NotJudged};
pub(crate) use old_evidence::violation_in_text;
pub use old_evidence::{
    evidence_in_old_miss, evidence_in_old_panic, evidence_in_old_run, evidence_in_old_text,
};
pub(crate) use reached::AfterOverrun;
pub use reached::{InternalReached, Reached, ReachedExt};
pub use sdk_use::{HiddenFailure, SdkUse};
use seaworthy_core::types::NodeId;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
pub(crate) use suite_counts::EmptyPass;
pub use suspects::{Suspect, Suspects, suspect_id};
pub use test_counts::TestCounts;
pub use text::{headline, property_name, run_identity};
pub(crate) use tried_settings::TriedSettings;
pub use two_leaders::TwoLeaders;
pub use wait_counts::WaitCounts;

/// How a run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// All properties and expectations hold, or the violation that the scenario expects was found.
    Ok,
    /// A property does not hold.
    Violation,
    /// An expectation of the scenario was not met.
    Expectation,
    /// The run hit a limit before it reached a result. See [`Cutoff`].
    Cutoff,
}

/// The limit that a run reached before its result was known.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cutoff {
    /// The run took too many steps. This variant is also used when a server needs something that can't be simulated,
    /// which the command line's JSON reports as `unsupported`.
    #[serde(alias = "unsupported")]
    Steps,
    /// Too many events were pending, because messages kept causing more messages.
    Pending,
    /// The linearizability checker used up its search budget.
    Linearizability,
}

impl Cutoff {
    /// The limit in words, as in `too many steps`.
    pub fn words(self) -> &'static str {
        match self {
            Self::Steps => "too many steps",
            Self::Pending => "too many future events",
            Self::Linearizability => "the search for a linearizable order took too long",
        }
    }
}

/// The result of a run. The same binary, scenario and seed always produce the same report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunReport {
    /// The system under test, with its application unless that is the key-value store.
    pub system: String,
    /// The scenario's name.
    pub scenario: String,
    /// The seed.
    pub seed: u64,
    /// How the run ended.
    pub verdict: Verdict,
    /// The violation that was found, even if the scenario expected it.
    pub violation: Option<FoundViolation>,
    /// The expectation that was not met, in words.
    pub missed: Option<String>,
    /// The limit that the run reached, if the verdict is [`Verdict::Cutoff`].
    pub cutoff: Option<Cutoff>,
    /// A hash of all trace records.
    pub fingerprint: u64,
    /// The number of checked steps: events that had an effect.
    pub steps: u64,
    /// The virtual time from start to end.
    pub virtual_time: Span,
    /// The messages between nodes.
    pub messages: MessageCounts,
    /// The clients' operations.
    pub operations: OperationCounts,
    /// The number of elections that a node won.
    pub elections: u64,
    /// How often each kind of fault happened, by [`FaultKind::name`].
    pub faults: BTreeMap<&'static str, u64>,
    /// The kinds of faults that the scenario enables, whether they happened or not.
    pub enabled_faults: BTreeSet<FaultKind>,
    /// The marks and fault points that the run reached.
    pub reached: Reached,
}

impl RunReport {
    /// The property that was violated, if any.
    pub fn violated(&self) -> Option<Property> {
        self.violation.as_ref().map(|found| found.property)
    }
}

#[doc(hidden)]
#[easy_ext::ext(RunReportExt)]
pub impl RunReport {
    /// Whether a signal may have ended the run, so that it says nothing about the system.
    fn is_interrupted(&self) -> bool {
        self.cutoff == Some(Cutoff::Steps)
            && self.reached.internal.unsupported.is_none()
            && crate::base::interruption::has_ended_a_run()
    }

    /// The run without a verdict, if a process has exceeded a limit of time, memory or output, unless the cluster was in a livelock.
    fn undecided_after_overrun(mut self) -> Self {
        let Some(text) = self.reached.internal.overrun.clone() else { return self };
        match self.reached.internal.after_overrun.as_deref().cloned() {
            Some(AfterOverrun::Livelock { verdict, violation, evidence }) => {
                self.reached.internal.evidence = Some(evidence);
                return Self { verdict, violation: Some(violation), ..self };
            }
            Some(AfterOverrun::Undecided(detail)) => self.reached.internal.cutoff_detail = Some(detail),
            None => {}
        }
        self.reached.internal.unsupported = Some(text);
        self.reached.internal.not_judged.blame_limit();
        Self { verdict: Verdict::Cutoff, violation: None, missed: None, cutoff: Some(Cutoff::Steps), ..self }
    }

    /// The result of two runs of a seed that differ because a process has exceeded such a limit; `None` if neither has.
    fn settled_with(&self, second: &Self) -> Option<RunReport> {
        let both = || [second, self].into_iter();
        // A limit of time finds one step at different lines of its code.
        if both().all(|report| report.reached.internal.unsupported.is_some())
            && self.fingerprint == second.fingerprint
        {
            return Some(self.clone());
        }
        let ended = both().find(|report| report.reached.internal.overrun.is_some())?;
        let failed = both().find(|report| report.fails() && report.reached.internal.overrun.is_none());
        Some(failed.cloned().unwrap_or_else(|| ended.clone().undecided_after_overrun()))
    }

    /// Whether the run violated a property or missed an expectation.
    fn fails(&self) -> bool {
        matches!(self.verdict, Verdict::Violation | Verdict::Expectation)
    }

    /// The names of all kinds of faults that the scenario enables.
    fn names_of_enabled_faults(&self) -> impl Iterator<Item = &'static str> {
        let added = self.reached.internal.added_faults.iter().map(|kind| kind.name());
        self.enabled_faults.iter().map(|kind| kind.name()).chain(added)
    }

    /// The [cause](FoundViolation::cause) of its violation, if any. The function of a crash stands for a line that is not known.
    /// The logs of a standstill do not count, because most runs lack them.
    fn cause(&self) -> Option<String> {
        let (evidence, found) = (self.evidence(), self.violation.as_ref()?);
        let function = evidence.functions().first().filter(|_| evidence.place.is_none());
        let cause = if found.property == Property::Liveness {
            found.cause(evidence)
        } else {
            found.printed_cause(evidence)
        };
        Some(function.map_or_else(|| cause.clone(), |function| format!("{cause} in {function}")))
    }

    /// What its failure rests on.
    fn evidence(&self) -> &Evidence {
        self.reached.internal.evidence.as_deref().unwrap_or(Evidence::NONE)
    }

    /// Like `evidence`, but falls back on parsing the text, because a report that a user constructed has nothing else.
    fn stated_or_old_evidence(&self) -> Cow<'_, Evidence> {
        let in_text = || Cow::Owned(evidence_in_old_run(self.violation.as_ref(), self.missed.as_deref()));
        self.reached.internal.evidence.as_deref().map_or_else(in_text, Cow::Borrowed)
    }

    fn violation_with_evidence(&self) -> Option<WithEvidence<FoundViolation>> {
        Some(WithEvidence {
            value: self.violation.clone()?,
            evidence: Box::new(self.stated_or_old_evidence().into_owned()),
        })
    }

    fn record_with_evidence(&self) -> WithEvidence<RunRecord> {
        WithEvidence {
            value: RunRecord::new(self, None),
            evidence: Box::new(self.stated_or_old_evidence().into_owned()),
        }
    }
}

/// A [`Violation`], with the point of the run at which a checker found it.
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
}

impl FoundViolation {
    /// Combines a checker's violation with the time and step at which it was found.
    pub fn new(violation: Violation, at: Time, step: u64) -> Self {
        let Violation { property, node, detail } = violation;
        Self { property, at, step, node, detail }
    }

    /// Returns the name of the broken rule, such as `monotonicity.vote`. If the property has only one rule, or a saved
    /// violation doesn't name one, this is the property's name.
    pub fn rule(&self) -> &'static str {
        evidence_in_old_text(self).rule_name(self.property)
    }

    /// Returns whether users would notice this violation, for example as a wrong answer, lost data or a standstill.
    /// Other violations break a rule of the protocol, which usually leads to such harm later.
    pub fn is_harm(&self) -> bool {
        PropertyRule::is_harm(self.property, evidence_in_old_text(self).rule)
    }
}

#[doc(hidden)]
#[easy_ext::ext(FoundViolationExt)]
pub impl FoundViolation {
    /// What violations with the same cause have in common: the rule or the property, the place of a panic, and the kind of a
    /// fact. One bug often breaks a rule in many different words, so these do not count.
    fn cause(&self, evidence: &Evidence) -> String {
        match self.property {
            Property::NoPanic => format!("{}: {}", self.property, evidence.cause_of_panic()),
            Property::FACTS_AGREE => {
                format!("{}: {}", self.property, evidence.kind_of_fact.as_deref().unwrap_or_default())
            }
            _ => evidence.rule.map_or_else(|| self.property.to_string(), |rule| rule.name.to_owned()),
        }
    }

    /// Like `cause`, but if there is no source location, uses what the program printed instead, when that is known.
    fn printed_cause(&self, evidence: &Evidence) -> String {
        match evidence.printed().filter(|_| evidence.place.is_none()) {
            Some(printed) => format!("{}: {printed}", evidence.rule_name(self.property)),
            None => self.cause(evidence),
        }
    }
}

/// Messages between nodes, by what happened to them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct MessageCounts {
    /// Messages that a node sent.
    pub sent: u64,
    /// Messages that arrived at a running node.
    pub delivered: u64,
    /// Messages that were lost: at random, by a cut link, by a rule, or because the receiver was down.
    pub dropped: u64,
    /// Messages that the network delivered twice.
    pub duplicated: u64,
}

/// The clients' operations, by how they ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct OperationCounts {
    /// Operations that were answered.
    pub ok: u64,
    /// Operations that certainly had no effect.
    pub fail: u64,
    /// Operations whose outcome is unknown.
    pub info: u64,
}
