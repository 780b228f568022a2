//! Lists what a sweep checks, and what it tested. A shard's result stores this, because the machine that merges the
//! shards may not have the system.

use crate::files::tested::TestedProgram;
use crate::generators::SituationTable;
use crate::scenarios::{SystemDescription, UsedImage};
use crate::sweep::results::ruled_out_faults::RuledOutFaults;
use seaworthy_engine::base::declarations::capabilities::Shows;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::declarations::missing_checks::MissingChecks;
use seaworthy_engine::base::property::{Property, PropertyRule, rule};
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::base::workloads::promises;
use seaworthy_engine::engine::report::{FoundViolation, RunReport, Verdict};
use seaworthy_history::workloads::Rule;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The checks that apply to one system, with the facts about it that a sweep's summary needs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Checks {
    /// The properties, rules and declared assertions, without the properties that are switched off.
    pub(crate) names: Vec<String>,
    /// For each check, the runs that violated it but did not fail, because their scenario expects the violation.
    pub(crate) expected_violations: BTreeMap<String, u64>,
    /// The checks that the system doesn't get.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) missing: Vec<MissingChecks>,
    #[serde(default, skip_serializing_if = "RuledOutFaults::is_empty")]
    pub(crate) ruled_out: RuledOutFaults,
    /// Whether the system is a server without `posix_names`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) keeps_order_of_names: bool,
    /// The runs that `late-messages` needs to try all its pairs; `None` if the sweep does not use that generator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) late_message_pairs: Option<u64>,
    /// Whether a run in which `late-messages` learns the kinds of messages ended early.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) may_miss_message_kinds: bool,
    /// The pairs that `situations` goes through; `None` if the sweep made no run of that generator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) situations: Option<SituationTable>,
    /// Whether the system shows the state of a Raft.
    pub is_raft: bool,
    /// The program name that starts the commands for repeating the runs.
    pub program: String,
    /// What a shard has tested. Empty in the shards of releases up to 0.1.7.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) programs: Vec<TestedProgram>,
    /// The files that the page shows.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub files: BTreeSet<TestedFile>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub images: BTreeSet<UsedImage>,
}

/// A program, a library or a setting of the system.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct TestedFile {
    /// The path starts with `./` if the file is under the system file's folder, so that shards can use different checkouts.
    pub path: String,
    pub bytes: u64,
    pub hash: String,
}

impl Checks {
    pub(crate) fn of(system: &SystemDescription) -> Self {
        let mut names = Vec::new();
        // Skip suspects: they have a section of their own, and would be listed as held here.
        for property in system.checked_properties().filter(|property| *property != Property::SUSPECT) {
            names.push(property.name().to_owned());
            let is_listed =
                |rule: &&PropertyRule| !rule.is_whole_property() && applies(rule, &system.declaration);
            names.extend(PropertyRule::all_of(property).filter(is_listed).map(|rule| rule.name.to_owned()));
        }
        let server = system.declaration.server.as_ref();
        Self {
            names,
            expected_violations: BTreeMap::new(),
            missing: system.declaration.missing_checks(),
            ruled_out: RuledOutFaults::of(&system.declaration),
            keeps_order_of_names: server.is_some_and(|server| !server.posix_names),
            late_message_pairs: None,
            may_miss_message_kinds: false,
            situations: None,
            is_raft: system.shows_raft_state(),
            program: program().to_owned(),
            programs: Vec::new(),
            files: BTreeSet::new(),
            images: system.images.clone(),
        }
    }

    /// Counts the expected violations of one run.
    pub(crate) fn count(&mut self, report: &RunReport) {
        // A violation was expected if it did not decide the verdict.
        let expected = if report.verdict == Verdict::Violation { None } else { report.violation.as_ref() };
        let passed = report.reached.not_judged.passed.iter().copied();
        for name in expected.into_iter().flat_map(violated_names).chain(passed) {
            *self.expected_violations.entry(name.to_owned()).or_default() += 1;
        }
    }

    /// Combines the checks of all shards. Returns `None` if any shard has none.
    pub(crate) fn merged<'a>(mut shards: impl Iterator<Item = Option<&'a Self>>) -> Option<Self> {
        let mut whole = shards.next()??.clone();
        for shard in shards {
            let shard = shard?;
            whole.files.extend(shard.files.iter().cloned());
            whole.situations = whole.situations.or(shard.situations.clone());
            whole.images.extend(shard.images.iter().cloned());
            for (name, runs) in &shard.expected_violations {
                let sum = whole.expected_violations.entry(name.clone()).or_default();
                *sum = sum.saturating_add(*runs);
            }
        }
        Some(whole)
    }
}

/// The name of the violated property, followed by the rule's name if that differs.
pub(crate) fn violated_names(found: &FoundViolation) -> impl Iterator<Item = &'static str> + use<> {
    let rule = found.evidence.rule.filter(|rule| !rule.is_whole_property());
    [found.property.name()].into_iter().chain(rule.map(|rule| rule.name))
}

/// Whether a rule is checked for this system. The system must expose what the rule is about, and must not have waived
/// it by making a weaker promise.
fn applies(checked: &PropertyRule, declaration: &Declaration) -> bool {
    let capabilities = &declaration.capabilities;
    // Each rule that is not always listed, with the condition under which it is.
    let conditions = [
        (rule::ELECTED_ONCE, capabilities.shows_raft_state()),
        (rule::HAS_LEADER, capabilities.shows_raft_state()),
        (rule::READ_IS_CONFIRMED, capabilities.shows_raft_state()),
        (rule::READ_IS_RECENT, capabilities.shows_raft_state()),
        (rule::ACKNOWLEDGED_IS_KEPT, capabilities.shows_raft_state()),
        (rule::NO_STORM, declaration.server.is_none()),
        (rule::OPERATIONS_END, declaration.has_clients),
        (rule::MEMBERS_CATCH_UP, capabilities.shows != Shows::Answers),
        (rule::OPERATORS_ARE_OBEYED, declaration.has_operator()),
        (rule::MEMBERS_SERVE, declaration.server.is_some() && declaration.has_clients),
        (rule::OLD_KEYS_CHANGE, declaration.has_keys()),
        (rule::SERVICES_RUN, declaration.has_services()),
        (
            rule::HEALTH_CHECKS_PASS,
            declaration.roles.any_deployment(|deployment| deployment.checks_readiness),
        ),
        (rule::DRIVERS_END, declaration.has_machine()),
        (rule::CHECKS_END, declaration.has_machine()),
        // These are only switches. What they find is reported under the suite or the workload.
        (rule::SUITE_KEEPS_PASSING, false),
        (rule::SUITE_RUNS_TESTS, false),
        (rule::LATE_READS_ARE_RIGHT, false),
        // These only give a better verdict to a run that would be undecided, or would fail anyway.
        (rule::NO_LIVELOCK, false),
        (rule::REGISTER_BEHIND, false),
        (rule::COUNTER_BEHIND, false),
        (rule::TRANSACTIONS_BEHIND, false),
    ];
    let promises = promises(declaration.workloads());
    let is_waived = Rule::ALL.iter().any(|rule| rule.name() == checked.name && rule.is_waived_by(&promises));
    let needs_stale_reads = checked.name == Rule::RegisterDiverged.name() && !promises.stale_register_reads;
    // Most violations of `no_panic` name no rule, so the runs cannot be counted by rule.
    let is_about_processes = rule::OF_PROCESSES.contains(&checked);
    let fails_condition = conditions.into_iter().any(|(rule, is_met)| rule == checked && !is_met);
    !(is_waived || needs_stale_reads || is_about_processes || fails_condition)
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_engine::base::declarations::server_design::ServerDesign;
    use seaworthy_engine::base::workloads::Workload;

    #[test]
    fn a_rule_that_a_weaker_promise_waives_is_not_listed() {
        let lists_repeated = |queue: Workload| {
            let mut declaration = SystemDescription::default().declaration;
            declaration.server = Some(ServerDesign::new().workload(queue).into());
            applies(PropertyRule::named("queue.repeated").unwrap(), &declaration)
        };
        assert!(
            lists_repeated(Workload::queue()) && !lists_repeated(Workload::queue().repeated_deliveries())
        );
    }
}
