//! Counts, for each property, rule and assertion, the runs of a sweep in which it held, was violated or was not judged.

use super::checks::violated_names;
use crate::sweep::{Failure, Summary};
use seaworthy_engine::base::collections::shared_sort::{SharedSort, tree_of};
use seaworthy_engine::base::excuse::Excuse;
use seaworthy_engine::base::property::PropertyRule;
use std::collections::{BTreeMap, BTreeSet};

/// The counts of one check. They add up to the number of runs that ended with a verdict.
pub struct CheckResult<'a> {
    pub name: &'a str,
    /// The rule, or `None` if the check is a property or an assertion.
    pub rule: Option<&'static PropertyRule>,
    /// The runs in which it held. This is `None` if they were not counted, as for an undeclared assertion or an old
    /// shard.
    pub held: Option<u64>,
    pub violated: u64,
    /// The runs that violated it as their scenario expects.
    pub expected: u64,
    /// The runs that did not judge it, by reason, with the most frequent reason first.
    pub excuses: Vec<(Excuse, u64)>,
}

impl CheckResult<'_> {
    pub fn not_judged(&self) -> u64 {
        sum(&self.excuses)
    }
}

impl Summary {
    /// Counts the failing runs for the name of each property and rule, including known and hidden failures.
    fn violations_by_name(&self) -> BTreeMap<&str, u64> {
        let mut violated = BTreeMap::<&str, u64>::new();
        let violations = self.failures.iter().filter_map(|failure| failure.cause.violation());
        for name in violations.flat_map(violated_names) {
            *violated.entry(name).or_default() += 1;
        }
        for (name, runs) in self.known_causes.values().flat_map(|cause| &cause.violated) {
            *violated.entry(name).or_default() += runs;
        }
        for hidden in self.reached.sdk.iter().flat_map(|sdk| sdk.hidden_failures.values()) {
            *violated.entry(&hidden.property).or_default() += hidden.runs;
        }
        violated
    }

    /// The results of the checks that apply to the system, sorted by name. Older shards list only the checks that some
    /// run violated or did not judge.
    pub fn check_results(&self) -> Vec<CheckResult<'_>> {
        let violated = self.violations_by_name();
        let not_judged = &self.reached.not_judged;
        let mut counted: BTreeSet<&str> = tree_of(not_judged.excuses.keys().map(|name| &**name));
        counted.extend(self.checks.iter().flat_map(|checks| &checks.names).map(String::as_str));
        let sdk = self.reached.sdk.as_deref();
        let unreached = sdk.iter().flat_map(|sdk| sdk.unreached());
        let reached = sdk.iter().flat_map(|sdk| &sdk.assertions).filter(|(_, runs)| 0 < **runs);
        counted.extend(unreached.chain(reached.map(|(name, _)| name)).map(String::as_str));
        let names: BTreeSet<&str> = tree_of(counted.iter().chain(violated.keys()).copied());
        let with_verdict = self.tally.runs - self.tally.panics - self.tally.not_deterministic;
        let result = |name| {
            let rule = PropertyRule::all().find(|rule| rule.name == name && !rule.is_whole_property());
            // Take the larger of the two lists. Only a few rules have excuses of their own, and those already include their
            // property's excuses.
            let own = self.excuses_of(name);
            let inherited = rule.map_or_else(Vec::new, |rule| self.excuses_of(rule.property.name()));
            let excuses = if sum(&own) < sum(&inherited) { inherited } else { own };
            let violated = violated.get(name).copied().unwrap_or(0);
            let expected = self.checks.as_ref().and_then(|checks| checks.expected_violations.get(name));
            let expected = expected.copied().unwrap_or(0);
            let held =
                with_verdict.saturating_sub(violated).saturating_sub(expected).saturating_sub(sum(&excuses));
            let is_counted = counted.contains(name) && not_judged.is_counted();
            let held = (is_counted || with_verdict == 0).then_some(held);
            CheckResult { name, rule, held, violated, expected, excuses }
        };
        let applies = |result: &CheckResult<'_>| {
            let is_of_other_systems = matches!(result.excuses[..], [(Excuse::NotApplicable, _)]);
            !is_of_other_systems || 0 < result.violated || result.held.is_some_and(|held| 0 < held)
        };
        names.into_iter().map(result).filter(applies).collect()
    }

    /// Why runs did not judge the check `name`, with the most frequent reason first.
    fn excuses_of(&self, name: &str) -> Vec<(Excuse, u64)> {
        let counts = self.reached.not_judged.excuses.get(name).into_iter().flatten();
        let mut excuses = Vec::from_iter(counts.map(|(excuse, runs)| (*excuse, *runs)));
        let checked = self.reached.sdk.as_ref().and_then(|sdk| sdk.assertions.get(name));
        // The runs that never reached an SDK's assertion had no occasion to judge it.
        if excuses.is_empty()
            && let Some(&checked) = checked
            && checked < self.tally.runs
        {
            excuses.push((Excuse::NoOccasion, self.tally.runs - checked));
        }
        excuses.sort_shared_by_key(|(_, runs)| std::cmp::Reverse(*runs));
        excuses
    }

    /// The explanation of a failure. Only the smallest failure of each cause has one.
    pub fn explanation_of(&self, failure: &Failure) -> Option<&str> {
        self.explanations.get(&failure.run_key()).map(String::as_str)
    }
}

fn sum(excuses: &[(Excuse, u64)]) -> u64 {
    excuses.iter().map(|(_, runs)| *runs).fold(0, u64::saturating_add)
}
