//! What the clients, the operator and the faults of a server achieved. A run passes even if they achieved little, so these counts
//! tell the user how much its "ok" is worth.

use super::exchange_counts::ExchangeCounts;
use super::late_answer_counts::LateAnswerCounts;
use super::test_counts::TestCounts;
use super::tried_settings::TriedSettings;
use super::unclear_checks::UnclearChecks;
use super::uptime::Uptime;
use crate::Tries;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The counts of one run, or their sum over several runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Activity {
    /// The attempts for each `type` of operation in the workloads. Attempts are always counted under `tried` and
    /// `succeeded`.
    pub operations: BTreeMap<String, Tries>,
    /// The attempts for each of the operator's commands, if its host reports their results. With a system file, it always
    /// does.
    pub operator_commands: BTreeMap<String, Tries>,
    /// For each node, the runs in which it received requests after the last fault but answered none.
    pub silent_nodes: BTreeMap<String, u64>,
    /// The runs in which nodes resumed serving after the last fault, but left more than 20 of the later requests unanswered,
    /// and more than three quarters of them.
    pub unreliable_runs: u64,
    /// How many of those later requests were sent, and how many were answered.
    pub unreliable_requests: Tries,
    /// The runs whose faults were skipped, because they were due before the first answer arrived.
    pub late_starts: u64,
    /// For a program without clients: the runs with faults that checked an assertion, and how many of them did so before the
    /// faults ended.
    pub runs_with_assertions: Tries,
    /// The main faults that the system supports, but that no run planned.
    pub unplanned_faults: BTreeSet<String>,
    /// The nodes on which the `ready` command failed in every run, each with how it ended in one of them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub unready_nodes: BTreeMap<String, String>,
    /// The name of each node that is a service, such as `db` for `n1`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub services: BTreeMap<String, String>,
    /// For each service, how often each fault was aimed at one of its nodes.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub faults_of_services: BTreeMap<String, BTreeMap<String, u64>>,
    /// The services that run tests, and that Seaworthy therefore never stops or kills. A name maps to `true` if the service
    /// also listens on a port, which suggests that it is part of the application.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub test_hosts: BTreeMap<String, bool>,
    /// Your properties whose last `check` in some run timed out, or exited with a code other than 0 or 1. For each one,
    /// `runs` counts those runs, and `code` is the highest exit code, or null if the check always timed out.
    #[serde(skip_serializing_if = "UnclearChecks::is_empty")]
    pub unclear_checks: UnclearChecks,
    /// For a system with test commands or a suite, how often each command started and passed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tests: Option<TestCounts>,
    #[serde(skip_serializing_if = "LateAnswerCounts::is_empty")]
    pub late_answers: LateAnswerCounts,
    #[serde(skip_serializing_if = "ExchangeCounts::is_empty")]
    pub exchanges: ExchangeCounts,
    #[serde(skip_serializing_if = "Uptime::is_empty")]
    pub uptime: Uptime,
    /// `None` unless the system file lists settings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub settings: Option<TriedSettings>,
}

impl Activity {
    pub fn add(&mut self, other: &Self) {
        for (sums, all) in [
            (&mut self.operations, &other.operations),
            (&mut self.operator_commands, &other.operator_commands),
        ] {
            all.iter().for_each(|(name, tries)| sums.entry(name.clone()).or_default().add(*tries));
        }
        for (node, runs) in &other.silent_nodes {
            *self.silent_nodes.entry(node.clone()).or_default() += runs;
        }
        for (node, name) in &other.services {
            // `api` is `api-1` in a larger cluster. The order of the runs must not decide between them.
            let known = self.services.entry(node.clone()).or_default();
            *known = name.max(known).clone();
        }
        for (service, faults) in &other.faults_of_services {
            let sums = self.faults_of_services.entry(service.clone()).or_default();
            faults.iter().for_each(|(name, count)| *sums.entry(name.clone()).or_default() += count);
        }
        for (service, is_listening) in &other.test_hosts {
            *self.test_hosts.entry(service.clone()).or_default() |= is_listening;
        }
        self.unclear_checks.add(&other.unclear_checks);
        if let Some(tests) = &other.tests {
            self.tests.get_or_insert_default().add(tests);
        }
        self.late_answers.add(other.late_answers);
        self.exchanges.add(&other.exchanges);
        self.uptime.add(other.uptime);
        if let Some(settings) = &other.settings {
            self.settings.get_or_insert_default().add(settings);
        }
        self.unreliable_runs += other.unreliable_runs;
        self.unreliable_requests.add(other.unreliable_requests);
        self.late_starts += other.late_starts;
        self.runs_with_assertions.add(other.runs_with_assertions);
        // The last two fields hold what is true of every run, so only what both sides have is kept.
        self.unready_nodes.retain(|node, failure| {
            let Some(other) = other.unready_nodes.get(node) else { return false };
            *failure = other.min(failure).clone();
            true
        });
        self.unplanned_faults.retain(|name| other.unplanned_faults.contains(name));
    }

    /// The name by which reports refer to a node such as `n1`.
    pub fn name_of<'a>(&'a self, node: &'a str) -> &'a str {
        self.services.get(node).map_or(node, String::as_str)
    }
}
