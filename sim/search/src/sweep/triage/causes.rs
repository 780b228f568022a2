//! Groups the failures of a sweep by their cause, so that a bug which many runs hit is reported once.

use crate::sweep::{Failure, FailureCause, Summary};
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::engine::report::kind_of_panic;
use seaworthy_history::workloads::Rule;
use seaworthy_log_parsers::printable;
use serde::Serialize;

/// How many characters of the lasting errors fit into the title of a cause.
const LASTING_ERROR_MAX: usize = 300;

/// The failures that have the same cause.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct CauseGroup {
    /// The name of the cause. For a rule or a fact, this is its property, and for the error of a process, its message.
    pub(crate) name: String,
    /// The cause id of the shortest run, or `None`.
    pub(crate) id: Option<String>,
    /// The ids of the group's other runs, because one location can panic with several messages.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    other_ids: Vec<String>,
    /// The ids of other causes that may stem from the same lost update.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    related_ids: Vec<String>,
    /// For each id, what its runs printed, if that is known.
    #[serde(skip)]
    printed: SortedMap<String, String>,
    /// For a crash without a message, the innermost functions on the stack.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    functions: Vec<String>,
    /// The broken rule, or `None`.
    pub rule: Option<&'static str>,
    /// For some wrong answers, what preceded them, such as `after a failed sync` or `after too few replies`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) after: Option<String>,
    /// The lasting errors that are part of the id, in one line.
    #[serde(skip_serializing_if = "Option::is_none")]
    lasting_error: Option<String>,
    /// What the runs are known to have in common, as in "same rule in 9 runs". Different bugs can break one rule or miss one
    /// expectation, so this is `cause` only if the evidence points to a place or a message.
    #[serde(skip)]
    pub shared: &'static str,
    /// The violated property, or `None`.
    property: Option<Property>,
    /// The file and line of a panic, or `None`.
    place: Option<String>,
    /// What happened in the shortest run.
    detail: String,
    /// The steps from that run's report, or `None` if it was not recorded.
    explanation: Option<String>,
    /// The length of that run, or `None` if it is unknown.
    pub(crate) steps: Option<u64>,
    /// The version that made the shortest run, if only earlier versions found this cause.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub earlier_version: Option<String>,
    /// Indexes into the sweep's `failures`, the shortest run first. The runs of earlier versions come last, because they may
    /// not repeat.
    pub failures: Vec<usize>,
}

impl CauseGroup {
    /// All cause ids in the group, starting with the shortest run's.
    pub fn ids(&self) -> impl Iterator<Item = &String> {
        self.id.iter().chain(&self.other_ids)
    }

    /// The printed text that distinguishes `id` from the group's other ids. Returns `None` if the group has only one
    /// id.
    pub fn form_of(&self, id: &String) -> Option<&String> {
        if self.other_ids.is_empty() { None } else { self.printed.get(id) }
    }

    /// A sentence that names the causes which may be the same bug.
    pub fn relation(&self) -> Option<String> {
        (!self.related_ids.is_empty()).then(|| {
            format!(
                "This may be the same bug as {}: one lost update can break each of these rules.",
                self.related_ids.join(" and ")
            )
        })
    }

    /// A readable name for the cause. It leaves out the fault that came before, which the failure may not need.
    pub fn title(&self) -> String {
        if let (Some(property), Some(function)) = (self.property, self.functions.first()) {
            let place = self.place.as_ref().map_or_else(String::new, |place| format!(" ({place})"));
            return format!("{property} in {function}{place}");
        }
        let printed = self.id.as_ref().and_then(|id| self.printed.get(id));
        let name = match (self.property, printed) {
            // Without a place in the source, what the run printed tells the causes apart.
            (Some(property), Some(printed)) if self.place.is_none() => {
                let broken = self.rule.map_or_else(|| property.to_string(), str::to_owned);
                format!("{broken}: {printed}")
            }
            _ => self.rule.unwrap_or(&self.name).to_owned(),
        };
        with_lasting_error(name, self.lasting_error.as_deref())
    }
}

impl Failure {
    /// The scenario argument and seed, which identify the run within a sweep.
    pub(crate) fn run_key(&self) -> (String, u64) {
        (self.argument.clone(), self.seed)
    }

    /// A line that announces the failure before its report, such as `staged seed 7 fails: vote_once.granted`.
    pub fn notice(&self) -> String {
        let evidence = self.evidence();
        let name = evidence.rule.map_or_else(|| self.short_name(), |rule| rule.name.to_owned());
        let notice = format!("{} seed {} fails: {name}", self.argument, self.seed);
        with_lasting_error(notice, evidence.lasting_cause().as_deref())
    }

    /// The key by which failures are grouped. For a violation, it is what shrinking preserves, plus the circumstances
    /// of a wrong answer. For a panic it is the source location, and for a missed expectation it is the expectation and
    /// its scenario. Crashes must also share their innermost functions, and failures without a location their log
    /// patterns.
    pub fn cause_key(&self) -> String {
        let evidence = self.evidence();
        let name = match &self.cause {
            FailureCause::Violation(found) if evidence.printed().is_some() => found.printed_cause(),
            _ => self.cause_name(),
        };
        let lasting = evidence.lasting_cause().unwrap_or_default();
        let tests = String::from_iter(evidence.failed_tests.iter().map(|test| format!("\n{test}")));
        format!(
            "{name}\n{}\n{:?}\n{lasting}{tests}",
            evidence.functions().join("\n"),
            evidence.circumstances()
        )
    }

    /// The value of [`CauseGroup::shared`] for this failure's group.
    fn shared_with_its_group(&self) -> &'static str {
        match &self.cause {
            FailureCause::Violation(_) if self.has_id_of_rule_alone() => "rule",
            FailureCause::Expectation(_) => "expectation",
            FailureCause::NotDeterministic(_) => "symptom",
            FailureCause::Violation(_) | FailureCause::Panic { .. } => "cause",
        }
    }

    fn cause_name(&self) -> String {
        let evidence = self.evidence();
        let name = self.short_name();
        match &self.cause {
            FailureCause::Violation(found) => {
                Vec::from_iter([found.cause()].into_iter().chain(evidence.circumstances())).join(" ")
            }
            FailureCause::NotDeterministic(_) => name,
            FailureCause::Panic { .. } => format!("{name}: {}", evidence.cause_of_panic()),
            FailureCause::Expectation(_) => {
                format!("{}: {}", self.argument, evidence.expected.as_deref().unwrap_or_default())
            }
        }
    }
}

/// Appends a failure's [lasting errors](seaworthy_engine::base::property::Evidence::lasting_cause) to a line that describes it.
pub(crate) fn with_lasting_error(line: String, error: Option<&str>) -> String {
    match error {
        Some(error) => format!("{line}; lasting error: {}", printable(error, LASTING_ERROR_MAX)),
        None => line,
    }
}

/// One failure as it is sorted into groups. The fields are in the order in which they are compared.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct KeyedFailure {
    cause_key: String,
    is_of_earlier_version: bool,
    size: u64,
    /// The index in the sweep's failures.
    position: usize,
}

impl Summary {
    /// The number of steps after which a run failed; `None` if it did not end, or an older version made its shard.
    pub fn steps_of(&self, failure: &Failure) -> Option<u64> {
        match &failure.cause {
            FailureCause::Violation(found) => Some(found.step),
            _ => self.steps_of_missed_expectations.get(&failure.fingerprint?.0).copied(),
        }
    }

    /// A key that sorts the smallest failure first.
    pub(crate) fn size_of(&self, failure: &Failure) -> u64 {
        self.steps_of(failure).unwrap_or(u64::MAX)
    }

    /// The causes of the failures, in the order of their smallest runs. Runs of equal size keep their order.
    pub fn causes(&self) -> Vec<CauseGroup> {
        let keyed = |(position, failure): (usize, &Failure)| KeyedFailure {
            cause_key: failure.cause_key(),
            is_of_earlier_version: self.earlier_version_of(&failure.argument, failure.seed).is_some(),
            size: self.size_of(failure),
            position,
        };
        let mut sorted: Vec<KeyedFailure> = self.failures.iter().enumerate().map(keyed).collect();
        sorted.sort_shared();
        let same_cause = sorted.chunk_by(|run, next| run.cause_key == next.cause_key);
        let mut groups: Vec<CauseGroup> =
            same_cause.map(|runs| self.group_of(runs.iter().map(|run| run.position).collect())).collect();
        groups.sort_shared_by_key(|group| (group.steps.unwrap_or(u64::MAX), group.failures[0]));
        link_related_causes(&mut groups);
        groups
    }

    /// Builds the group of the failures at these indexes. The first one represents the group.
    fn group_of(&self, failures: Vec<usize>) -> CauseGroup {
        let smallest = &self.failures[failures[0]];
        let evidence = smallest.evidence();
        let rule = evidence.rule.map(|rule| rule.name);
        let place = evidence.place.clone();
        let detail = smallest.cause.detail();
        let property = smallest.cause.violation().map(|found| found.property);
        let after = evidence.circumstances();
        let id = smallest.cause_id();
        let mut other_ids = Vec::new();
        let mut printed = SortedMap::new();
        for failure in failures.iter().map(|position| &self.failures[*position]) {
            let Some(own) = failure.cause_id() else { continue };
            if Some(&own) != id.as_ref() {
                other_ids.push(own.clone());
            }
            if let Some(text) = failure.evidence().printed() {
                printed.insert(own, text);
            }
        }
        other_ids.sort_shared();
        other_ids.dedup();
        let silent_crash = evidence
            .signature
            .as_ref()
            .filter(|signature| signature.words.is_empty() && evidence.exit_code.is_some());
        let is_named_by_property = (rule.is_some() && property != Some(Property::NoPanic))
            || after.is_some()
            || property == Some(Property::FACTS_AGREE);
        let is_outside_rust = place.as_ref().is_some_and(|place| !place.contains(".rs:"));
        let is_silent_crash_with_place = place.is_some() && silent_crash.is_some();
        let name = if is_named_by_property {
            smallest.short_name()
        } else if is_outside_rust || is_silent_crash_with_place {
            format!("{}: {}", smallest.short_name(), kind_of_panic(&detail))
        } else {
            smallest.cause_name()
        };
        CauseGroup {
            id,
            other_ids,
            related_ids: Vec::new(),
            printed,
            functions: silent_crash.map(|signature| signature.functions.clone()).unwrap_or_default(),
            name,
            shared: smallest.shared_with_its_group(),
            property,
            place,
            detail,
            explanation: self.explanations.get(&smallest.run_key()).cloned(),
            rule,
            after,
            lasting_error: evidence.lasting_cause(),
            steps: self.steps_of(smallest),
            earlier_version: self.earlier_version_of(&smallest.argument, smallest.seed).map(str::to_owned),
            failures,
        }
    }
}

/// Groups of rules that a single lost update can break. Which one it breaks depends on the operations that follow it.
const LOST_UPDATE_RULES: [&[Rule]; 3] = [
    &[Rule::RegisterLost, Rule::RegisterResurrected, Rule::RegisterStale, Rule::RegisterOrder],
    &[Rule::CounterLost, Rule::CounterStale],
    &[Rule::TransactionsLost, Rule::TransactionsStale],
];

/// Makes each group that a lost update may explain refer to the others.
fn link_related_causes(groups: &mut [CauseGroup]) {
    for rules in LOST_UPDATE_RULES {
        let is_related = |group: &CauseGroup| rules.iter().any(|rule| group.rule == Some(rule.name()));
        let related = groups.iter().filter(|group| is_related(group));
        let all = Vec::from_iter(related.filter_map(|group| Some((group.rule, group.id.clone()?))));
        for group in groups.iter_mut().filter(|group| is_related(group)) {
            let others = all.iter().filter(|(rule, _)| *rule != group.rule);
            group.related_ids = others.map(|(_, id)| id.clone()).collect();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sweep::{Batch, Outcome, Source};
    use seaworthy_engine::base::execution::catch_panic::Panic;
    use seaworthy_engine::engine::report::{Missed, RunReport, Verdict};
    use seaworthy_engine::scenarios::Scenario;
    use seaworthy_engine::testing::sample;

    fn violation(property: Property, step: u64, detail: &str) -> Outcome {
        let mut report = sample(step, Verdict::Violation);
        let found = report.violation.as_mut().unwrap();
        found.property = property;
        found.step = step;
        found.detail = detail.to_owned();
        found.restore_evidence(None);
        Outcome::Finished(report)
    }

    fn disagreement(step: u64, kind: &str) -> Outcome {
        let Outcome::Finished(mut report) = violation(Property::FACTS_AGREE, step, "they differ") else {
            unreachable!()
        };
        report.violation.as_mut().unwrap().evidence.kind_of_fact = Some(kind.into());
        Outcome::Finished(report)
    }

    fn missed(steps: u64, text: &str) -> Outcome {
        let mut missed = Missed { text: text.into(), evidence: Box::default() };
        missed.restore_evidence(None);
        Outcome::Finished(RunReport { steps, missed: Some(missed), ..sample(steps, Verdict::Expectation) })
    }

    #[test]
    fn the_rules_that_one_lost_update_breaks_name_each_other() {
        let source = Source::fixed("x.json", Scenario::named("x", "It holds."));
        let mut summary = Summary::of(&[Batch { source, seeds: (0..3).into() }]);
        for (seed, rule) in (0..).zip(["register.lost", "register.resurrected", "register.phantom"]) {
            let failure =
                summary.count(0, seed, &violation(Property::REGISTER, seed, &format!("c1 [{rule}]")));
            summary.failures.extend(failure);
        }
        let [lost, resurrected, phantom] = &summary.causes()[..] else { panic!("there are three causes") };
        assert_eq!(lost.related_ids, resurrected.id.as_slice());
        assert_eq!(resurrected.related_ids, lost.id.as_slice());
        assert!(phantom.related_ids.is_empty());
    }

    #[test]
    fn failures_are_grouped_by_cause_with_the_smallest_first() {
        let outcomes = [
            Outcome::Panicked(Panic { message: "no disk".into(), location: "a.rs:1:2".into() }),
            violation(Property::VoteOnce, 90, "n1 voted twice"),
            missed(70, "expected n1 to lead; n2 does"),
            violation(Property::VoteOnce, 30, "n2 forgot its vote"),
            missed(20, "expected n1 to lead; n3 does"),
            missed(80, "expected n2 to lead; n3 does"),
            violation(Property::VoteOnce, 30, "n3 voted twice"),
            violation(Property::NoPanic, 41, "index 7\nis missing (log.rs:7:5)"),
            violation(Property::NoPanic, 40, "the log is empty (log.rs:7:5)"),
            violation(Property::NoPanic, 42, "the log is empty (log.rs:9:5)"),
            violation(Property::NoPanic, 50, "error: no entry 17 (fatal)\ninput: a"),
            violation(Property::NoPanic, 51, "error: no entry 4 (fatal)\ninput: b"),
            violation(Property::NoPanic, 60, "error: AssertionError\n    at a.py:1\n    at b.py:1"),
            violation(Property::NoPanic, 61, "error: AssertionError\n    at a.py:1\n    at c.py:1"),
            violation(Property::NoPanic, 62, "error: AssertionError\n    at a.py:2"),
            violation(Property::Monotonicity, 63, "n1 [monotonicity.vote]"),
            violation(Property::Monotonicity, 64, "n1 [monotonicity.term]"),
            violation(Property::Monotonicity, 65, "n2 [monotonicity.vote]"),
            disagreement(66, "entry #"),
            disagreement(67, "the leader of term #"),
            disagreement(68, "entry #"),
        ];
        let source = Source::fixed("x.json", Scenario::named("x", "It holds."));
        let mut summary = Summary::of(&[Batch { source, seeds: (0..30).into() }]);
        for (seed, outcome) in (0..).zip(&outcomes) {
            let failure = summary.count(0, seed, outcome);
            summary.failures.extend(failure);
        }
        let line = |group: &CauseGroup| {
            format!("{} {:?} {:?}", group.rule.unwrap_or(&group.name), group.steps, group.failures)
        };
        insta::assert_snapshot!(Vec::from_iter(summary.causes().iter().map(line)).join("\n"), @r"
            x.json: expected n1 to lead Some(20) [4, 2]
            vote_once Some(30) [3, 6, 1]
            no_panic: log.rs:7:5 Some(40) [8, 7]
            no_panic: log.rs:9:5 Some(42) [9]
            no_panic: error: no entry # (fatal) Some(50) [10, 11]
            no_panic: error: AssertionError at a.py:1 Some(60) [12, 13]
            no_panic: error: AssertionError at a.py:2 Some(62) [14]
            monotonicity.vote Some(63) [15, 17]
            monotonicity.term Some(64) [16]
            facts_agree Some(66) [18, 20]
            facts_agree Some(67) [19]
            x.json: expected n2 to lead Some(80) [5]
            panic: a.rs:1:2 None [0]
        ");
    }
}
