//! Counts what a user's test suite left untested although it passed, for example because it skipped or cached its tests.

use crate::Gap;
use seaworthy_log_parsers::TestTally;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How a suite passed, in one run or in several. Each number counts runs, unless its comment says otherwise.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SuiteCounts {
    /// The suite exited with 0 after the faults, but tested nothing.
    pub empty_passes: BTreeMap<EmptyPass, u64>,
    /// The suite passed, but skipped some tests, or took their results from a cache.
    pub partly_skipped: u64,
    pub partly_cached: u64,
    /// The most tests that one of these passes skipped.
    pub most_skipped_tests: u64,
    /// The suite ran only once after the faults.
    pub single_passes: u64,
    /// The suite failed after the faults before it passed, and the number of these failures.
    pub recoveries: u64,
    pub excused_failures: u64,
    /// For each service, the runs in which one of its replicas took part in no pass after the faults.
    pub unreached_replicas: BTreeMap<String, u64>,
}

/// Why an exit code of 0 says nothing about the application. The most specific reason comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EmptyPass {
    Cached,
    Skipped,
    NoTests,
    NothingSent,
}

impl EmptyPass {
    /// Returns why a pass was empty, or `None` if the suite tested something. `has_sent` says whether it may have
    /// reached another service.
    pub fn of(tally: TestTally, has_sent: bool) -> Option<Self> {
        match tally {
            TestTally { passed: 0, cached: 1.., .. } => Some(Self::Cached),
            TestTally { passed: 0, skipped: 1.., .. } => Some(Self::Skipped),
            TestTally { passed: 0, has_summary: true, .. } => Some(Self::NoTests),
            _ if has_sent => None,
            TestTally { cached: 1.., .. } => Some(Self::Cached),
            _ => Some(Self::NothingSent),
        }
    }

    pub fn gap(self) -> Gap {
        let remedy = format!("{} To accept this, pass `--without liveness.suite_tests`.", self.remedy());
        Gap { what: self.reason().to_owned(), remedy }
    }

    fn reason(self) -> &'static str {
        match self {
            Self::Cached => "the suite reported cached results after the faults",
            Self::Skipped => "the suite skipped all its tests after the faults",
            Self::NoTests => "the suite ran no tests after the faults",
            Self::NothingSent => "the suite sent nothing to any service after the faults",
        }
    }

    fn remedy(self) -> &'static str {
        match self {
            Self::Cached => NO_CACHE,
            Self::Skipped => {
                "Set the variables that the tests need, and let them fail rather than skip when a service is unreachable."
            }
            Self::NoTests => "Check the suite's working directory and the filter that selects its tests.",
            Self::NothingSent => {
                "Point the tests at the services by name, and check that they are not mocked, skipped or cached."
            }
        }
    }
}

pub const NO_CACHE: &str =
    "Turn off the test runner's cache, for example with `go test -count=1` or `gradle test --rerun`.";

impl SuiteCounts {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn count_empty_pass(&mut self, why: EmptyPass) {
        *self.empty_passes.entry(why).or_default() += 1;
    }

    /// Counts a run whose suite failed `failures` times, and then passed `streak` times. `tally` describes the last pass.
    pub fn count_pass<'a>(
        &mut self,
        streak: u32,
        failures: u32,
        tally: TestTally,
        partly_reached: impl Iterator<Item = &'a str>,
    ) {
        self.partly_skipped += u64::from(0 < tally.skipped);
        self.partly_cached += u64::from(0 < tally.cached);
        self.most_skipped_tests = self.most_skipped_tests.max(tally.skipped);
        self.single_passes += u64::from(streak == 1);
        self.recoveries += u64::from(0 < failures);
        self.excused_failures += u64::from(failures);
        for service in partly_reached {
            *self.unreached_replicas.entry(service.to_owned()).or_default() += 1;
        }
    }

    pub(super) fn add(&mut self, other: &Self) {
        for (why, runs) in &other.empty_passes {
            *self.empty_passes.entry(*why).or_default() += runs;
        }
        for (service, runs) in &other.unreached_replicas {
            *self.unreached_replicas.entry(service.clone()).or_default() += runs;
        }
        self.partly_skipped += other.partly_skipped;
        self.partly_cached += other.partly_cached;
        self.most_skipped_tests = self.most_skipped_tests.max(other.most_skipped_tests);
        self.single_passes += other.single_passes;
        self.recoveries += other.recoveries;
        self.excused_failures += other.excused_failures;
    }

    pub(super) fn gaps_of_empty_passes(&self) -> impl Iterator<Item = Gap> {
        self.empty_passes.keys().map(|why| why.gap())
    }
}
