//! Records the exchanges (requests and replies) between services: which ones a fault
//! interrupted, and which work could not be compared with its fault-free effects.

use super::is_zero;
use seaworthy_log_parsers::printable;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of names in one list. Requests with random words in their paths could otherwise make it endless.
pub const NAMES_MAX: usize = 2_000;

/// How many characters of a request's or a write's label are shown.
const LABEL_MAX: usize = 100;

/// The counts of one run, or the sum of several.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ExchangeCounts {
    /// The kinds of exchanges that services have made while faults were allowed.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub kinds: BTreeMap<String, ExchangeKind>,
    /// The traffic in which writes cannot be recognized, such as `api → db`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub unreadable: BTreeSet<String>,
    /// The kinds of requests that have failed after a write, in a run in which no comparable request succeeded.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub uncompared: BTreeSet<String>,
    /// The services that have made writes for no request, and without a known cause.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub background_writers: BTreeSet<String>,
    /// The services whose background writes have all had a known cause in some run. A run whose faults begin early learns none.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub explained_writers: BTreeSet<String>,
    /// The background writes that requests also make, so that their number says nothing about jobs.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub shared_writes: BTreeSet<String>,
    /// The writes that may have marked a job as failed, in a run that left a job unfinished.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub marks_of_failed_jobs: BTreeSet<String>,
    /// The runs whose work was not compared at all, because the application could not recover.
    #[serde(skip_serializing_if = "is_zero")]
    pub runs_without_recovery: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExchangeKind {
    pub writes: bool,
    pub was_interrupted: bool,
}

impl ExchangeCounts {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn note_exchange(&mut self, name: String, kind: ExchangeKind) {
        let known = self.kinds.entry(name).or_default();
        known.writes |= kind.writes;
        known.was_interrupted |= kind.was_interrupted;
        // Keeping the first names in the alphabet makes a sum independent of the order of its runs.
        if NAMES_MAX < self.kinds.len() {
            self.kinds.pop_last();
        }
    }

    pub fn note_unreadable(&mut self, traffic: String) {
        self.unreadable.insert(traffic);
    }

    pub fn note_uncompared(&mut self, service: &str, kind: &str) {
        insert_within_limit(&mut self.uncompared, format!("`{}` at {service}", printable(kind, LABEL_MAX)));
    }

    pub fn note_background_writes(&mut self, service: &str) {
        self.background_writers.insert(service.to_owned());
    }

    /// Notes that a service's jobs were checked. Call this after noting the run's unexplained background writes.
    pub fn note_checked_jobs(&mut self, service: &str) {
        if !self.background_writers.contains(service) {
            self.explained_writers.insert(service.to_owned());
        }
    }

    pub fn note_shared_write(&mut self, service: &str, label: &str) {
        insert_within_limit(&mut self.shared_writes, name_of_write(service, label));
    }

    pub fn note_mark_of_failed_job(&mut self, service: &str, label: &str) {
        insert_within_limit(&mut self.marks_of_failed_jobs, name_of_write(service, label));
    }

    pub fn note_run_without_recovery(&mut self) {
        self.runs_without_recovery += 1;
    }

    /// Forgets what only matters to the rule `suspect.half_done_request`.
    pub fn forget_unchecked_writes(&mut self) {
        *self = Self { kinds: std::mem::take(&mut self.kinds), ..Self::default() };
    }

    pub(super) fn add(&mut self, other: &Self) {
        for (name, kind) in &other.kinds {
            self.note_exchange(name.clone(), *kind);
        }
        for name in &other.uncompared {
            insert_within_limit(&mut self.uncompared, name.clone());
        }
        self.unreadable.extend(other.unreadable.iter().cloned());
        self.background_writers.extend(other.background_writers.iter().cloned());
        self.explained_writers.extend(other.explained_writers.iter().cloned());
        for name in &other.shared_writes {
            insert_within_limit(&mut self.shared_writes, name.clone());
        }
        for name in &other.marks_of_failed_jobs {
            insert_within_limit(&mut self.marks_of_failed_jobs, name.clone());
        }
        self.runs_without_recovery += other.runs_without_recovery;
    }
}

fn name_of_write(service: &str, label: &str) -> String {
    format!("`{}` by {service}", printable(label, LABEL_MAX))
}

fn insert_within_limit(names: &mut BTreeSet<String>, name: String) {
    names.insert(name);
    if NAMES_MAX < names.len() {
        names.pop_last();
    }
}
