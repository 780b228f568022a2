//! Counts how often a system's test commands started and passed.

use super::suite_counts::SuiteCounts;
use crate::{Gap, SUITE, Tries};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

pub const NEEDS_DRIVER: &str = "An `eventually_` or `finally_` command needs a driver in its template, and `finally_` also waits for all other commands to exit.";

/// The counts of one run, or their sum over several runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TestCounts {
    /// For each test command, how often it started, and how often it exited with 0.
    pub commands: BTreeMap<String, Tries>,
    /// The commands that need not pass for a sweep to have exercised them: each has failed, or the user has switched it off.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub failed_or_ignored: BTreeSet<String>,
    /// How often the suite started as load during the faults, and how often it then exited with 0.
    #[serde(skip_serializing_if = "is_unused")]
    pub suite_as_load: Tries,
    /// The runs in which the suite had to pass after the faults, and the runs in which it did.
    #[serde(skip_serializing_if = "is_unused")]
    pub suite_after_faults: Tries,
    #[serde(skip_serializing_if = "SuiteCounts::is_empty")]
    pub suite: SuiteCounts,
    /// Whether no client and no other command checks what happens during the faults.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_only_suite: bool,
    /// For each command, how often it was still running when the time to recover was over.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub killed_at_limit: BTreeMap<String, u64>,
    /// For each command, how often it failed at the end of a run in which an earlier command had been killed.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub excused_failures: BTreeMap<String, u64>,
    /// The runs whose `finally_` was left out for the same reason.
    pub skipped_finally: u64,
    /// Whether a program has checked an assertion after the `first_` of a template without drivers.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_main_process_checked: bool,
    /// How many commands exited by themselves, not counting `first_` commands.
    pub ended: u64,
    /// How many commands ran during or after a fault.
    pub after_fault: u64,
    /// The runs that were meant to have a fault.
    pub runs_for_faults: u64,
    pub incomplete_setups: u64,
    /// The `eventually_` and `finally_` commands that a run should have started.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub due_checks: BTreeSet<String>,
    /// Whether every node runs test commands, so that none can be killed.
    pub are_on_all_nodes: bool,
}

impl TestCounts {
    pub(super) fn add(&mut self, other: &Self) {
        for (name, tries) in &other.commands {
            self.commands.entry(name.clone()).or_default().add(*tries);
        }
        self.failed_or_ignored.extend(other.failed_or_ignored.iter().cloned());
        self.due_checks.extend(other.due_checks.iter().cloned());
        self.suite_as_load.add(other.suite_as_load);
        self.suite_after_faults.add(other.suite_after_faults);
        self.suite.add(&other.suite);
        self.has_only_suite |= other.has_only_suite;
        for (sums, counts) in [
            (&mut self.killed_at_limit, &other.killed_at_limit),
            (&mut self.excused_failures, &other.excused_failures),
        ] {
            counts.iter().for_each(|(name, count)| *sums.entry(name.clone()).or_default() += count);
        }
        self.skipped_finally += other.skipped_finally;
        self.has_main_process_checked |= other.has_main_process_checked;
        self.ended += other.ended;
        self.after_fault += other.after_fault;
        self.runs_for_faults += other.runs_for_faults;
        self.incomplete_setups += other.incomplete_setups;
        self.are_on_all_nodes |= other.are_on_all_nodes;
    }

    /// Explains why the commands tested nothing at all.
    pub fn gap_of_all_commands(&self) -> Option<Gap> {
        const SEE_TRACE: &str = "Replay a run with --trace to see what it waits for.";
        let is_unstarted = |name: &String| self.commands.get(name).is_some_and(|tries| tries.tried == 0);
        if self.commands.is_empty() {
            None
        } else if self.suite_after_faults.tried == 0
            && let Some(gap) = self.gaps_of_empty_passes().next()
        {
            Some(gap)
        } else if self.ended == 0 && self.commands.contains_key(SUITE) {
            Some(Gap::new("the suite never reached a verdict after the faults", SEE_TRACE))
        } else if self.ended == 0 && !self.has_main_process_checked {
            Some(Gap::new("no test command finished, apart from any `first_`", SEE_TRACE))
        } else if self.due_checks.iter().any(is_unstarted) {
            Some(Gap::new("an `eventually_` or `finally_` command never started", NEEDS_DRIVER))
        } else if 0 < self.runs_for_faults && self.after_fault == 0 {
            Some(Gap::new(
                "no test command was exposed to a fault",
                "Make more runs, or let a command run during or after the scenario's faults.",
            ))
        } else {
            None
        }
    }

    /// Why a suite that has passed has tested nothing.
    pub fn gaps_of_empty_passes(&self) -> impl Iterator<Item = Gap> {
        self.suite.gaps_of_empty_passes()
    }
}

fn is_unused(tries: &Tries) -> bool {
    tries.tried == 0
}
