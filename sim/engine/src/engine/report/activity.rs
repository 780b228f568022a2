//! What the clients, the operator and the faults of a server achieved. A run passes even if they achieved little, so these counts
//! tell the user how much its "ok" is worth.

use super::exchange_counts::ExchangeCounts;
use super::late_answer_counts::LateAnswerCounts;
use super::not_judged::Gap;
use super::suite_counts::counted;
use super::test_counts::TestCounts;
use super::tried_settings::TriedSettings;
use super::unclear_checks::UnclearChecks;
use super::uptime::Uptime;
use crate::base::control_runs::served_requests::{FinalAnswers, Tries};
use crate::base::text::short_text::{grouped, listed};
use seaworthy_log_parsers::printable;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// With this many tries and no success, an operation counts as never exercised.
const TRIES_FOR_VERDICT: u64 = 10;

/// A node that serves is unreliable if it leaves more than `UNANSWERED_MIN` requests unanswered, and more than
/// `UNANSWERED_PER_ANSWER` for each one that it answers.
const UNANSWERED_MIN: u64 = 20;
const UNANSWERED_PER_ANSWER: u64 = 3;

/// How many characters of a command's name, and of a `ready` command's failure, a report quotes.
pub const NAME_MAX: usize = 60;
const FAILURE_MAX: usize = 1_000;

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
    pub fn note_final_answers(&mut self, final_answers: &FinalAnswers) {
        if final_answers.is_complete {
            for node in &final_answers.absent {
                self.silent_nodes.insert(node.to_string(), 1);
            }
        }
        let tried = final_answers.later_requests;
        let succeeded = final_answers.later_answers;
        let unanswered = tried - succeeded;
        if UNANSWERED_MIN.max(UNANSWERED_PER_ANSWER * succeeded) < unanswered {
            self.unreliable_runs = 1;
            self.unreliable_requests = Tries { tried, succeeded };
        }
    }

    pub(super) fn add(&mut self, other: &Self) {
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

    pub fn names_in<T>(&self, of_nodes: &BTreeMap<String, T>) -> String {
        listed(of_nodes.keys().map(|node| self.name_of(node)))
    }

    /// Reports the nodes on which the `ready` command never succeeded, if there are any.
    pub fn gap_of_readiness(&self) -> Option<Gap> {
        let failure = self.unready_nodes.values().next()?;
        Some(Gap {
            what: format!("the `ready` command never succeeded on {}", self.names_in(&self.unready_nodes)),
            remedy: format!("It {}", printable(failure, FAILURE_MAX)),
        })
    }

    /// Lists what never worked in a search of `runs` runs.
    pub(super) fn unexercised(&self, runs: u64) -> Vec<Gap> {
        let mut gaps = self.failing_requests(TRIES_FOR_VERDICT, TRIES_FOR_VERDICT);
        let has_every_run_started_late = runs <= self.late_starts;
        if has_every_run_started_late {
            gaps.extend(self.gap_of_late_starts(runs));
        }
        gaps
    }

    pub fn gap_of_late_starts(&self, runs: u64) -> Option<Gap> {
        (0 < self.late_starts).then(|| {
            Gap::new(
                format!("the planned faults were left out{}", of_runs(self.late_starts, runs)),
                "They were due before the first answer arrived. Shorten the first start, or declare longer `timeouts`.",
            )
        })
    }

    /// The operations and operator commands that were tried at least the given number of times, and never succeeded.
    pub fn failing_requests(&self, operations_min: u64, commands_min: u64) -> Vec<Gap> {
        let mut gaps = Vec::new();
        // List no operations if nothing at all was answered, because another gap says so.
        let has_answer = self.operations.values().any(|tries| 0 < tries.succeeded);
        if has_answer {
            for (name, tried) in never_succeeded(&self.operations, operations_min) {
                let what = format!("no `{name}` was answered in {tried}");
                gaps.push(Gap::new(what, "Run `process check` to see why it fails."));
            }
        }
        for (name, tried) in never_succeeded(&self.operator_commands, commands_min) {
            let what = format!("the operator's command `{name}` never succeeded in {tried}");
            gaps.push(Gap::new(what, "Replay a run with --trace to see what it prints."));
        }
        gaps
    }
}

/// The phrase ` in 3 of 10 runs`, or nothing if there was only one run.
pub fn of_runs(count: u64, runs: u64) -> String {
    match runs {
        1 => String::new(),
        _ => format!(" in {} of {} runs", grouped(count), grouped(runs)),
    }
}

/// The names that were tried at least `least` times without success, each with its number of tries in words.
fn never_succeeded(all: &BTreeMap<String, Tries>, least: u64) -> impl Iterator<Item = (String, String)> {
    let failed = all.iter().filter(move |(_, tries)| least <= tries.tried && tries.succeeded == 0);
    failed.map(|(name, tries)| (printable(name, NAME_MAX), counted(tries.tried, "try", "tries")))
}
