//! Reports what a sweep left untested in the exchanges (requests and replies) between services: which ones no fault
//! interrupted, and which work could not be compared with its fault-free effects.

use super::not_judged::{Gap, is_zero};
use super::suite_counts::counted;
use crate::base::collections::shared_sort::SharedSort;
use crate::base::text::short_text::first_items;
use seaworthy_printed::printable;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of names in one list. Requests with random words in their paths could otherwise make it endless.
const NAMES_MAX: usize = 2_000;

/// Roughly how many characters the names in one gap may take.
const NAMES_WIDTH: usize = 300;

/// How many characters of a request's or a write's label are shown.
const LABEL_MAX: usize = 100;

/// The counts of one run, or the sum of several.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ExchangeCounts {
    /// The kinds of exchanges that services have made while faults were allowed.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    kinds: BTreeMap<String, ExchangeKind>,
    /// The traffic in which writes cannot be recognized, such as `api → db`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    unreadable: BTreeSet<String>,
    /// The kinds of requests that have failed after a write, in a run in which no comparable request succeeded.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    uncompared: BTreeSet<String>,
    /// The services that have made writes for no request, and without a known cause.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    background_writers: BTreeSet<String>,
    /// The services whose background writes have all had a known cause in some run. A run whose faults begin early learns none.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    explained_writers: BTreeSet<String>,
    /// The background writes that requests also make, so that their number says nothing about jobs.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    shared_writes: BTreeSet<String>,
    /// The writes that may have marked a job as failed, in a run that left a job unfinished.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    marks_of_failed_jobs: BTreeSet<String>,
    /// The runs whose work was not compared at all, because the application could not recover.
    #[serde(skip_serializing_if = "is_zero")]
    runs_without_recovery: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExchangeKind {
    pub writes: bool,
    pub was_interrupted: bool,
}

/// How runs chose the exchanges to interrupt, which decides the advice about the other exchanges.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExchangeChoice {
    Random,
    /// From the list of `sweep --exchanges`.
    Listed,
}

impl ExchangeChoice {
    fn remedy(self) -> &'static str {
        match self {
            Self::Random => {
                "Run `sweep --exchanges`, which lists the exchanges that a driver or the suite causes, and interrupts them one \
                 by one, writes first. Its list has a limit per driver, so split a long suite into several drivers (see \
                 `explain search-deeper`)."
            }
            Self::Listed => {
                "If this sweep ended early, let it finish. Its list has a limit per driver, and leaves out polls and repeated \
                 calls (see `explain search-deeper`). To reach an exchange that isn't listed, give its request a driver of its own, \
                 or use `interrupt_exchange` in a scenario."
            }
        }
    }
}

impl ExchangeCounts {
    pub(crate) fn is_empty(&self) -> bool {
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

    pub fn note_uncompared(&mut self, (service, kind): (&str, &str)) {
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

    pub fn gaps(&self, choice: ExchangeChoice) -> Vec<Gap> {
        let mut gaps = Vec::from_iter(self.gap_of_interruptions(choice));
        let mut add = |names: &BTreeSet<String>, what: &str, remedy: &str| {
            let names = Vec::from_iter(names.iter().cloned());
            if !names.is_empty() {
                gaps.push(Gap {
                    what: format!("{what}: {}", first_items(&names, NAMES_WIDTH, "")),
                    remedy: remedy.into(),
                });
            }
        };
        add(
            &self.unreadable,
            "lost, doubled and half-done writes may have gone unnoticed in this traffic",
            "Seaworthy decodes only unencrypted PostgreSQL, Redis and HTTP/1. Elsewhere it sees a write only if the server syncs \
             before it replies. Turn TLS off for the test, or check the data in a test command.",
        );
        add(
            &self.uncompared,
            "these requests failed after a write, and no successful request showed whether they were half done",
            "Let your tests make each of these requests several times.",
        );
        add(
            &(&self.background_writers - &self.explained_writers),
            "these services write in the background, and no test showed what causes that, so their jobs were not checked",
            "Let a test wait until the job that it starts is done.",
        );
        add(
            &self.shared_writes,
            "a job could repeat these writes unnoticed, because requests make them too",
            "Check the results of those jobs in a test.",
        );
        add(
            &self.marks_of_failed_jobs,
            "unfinished jobs were not reported, because these writes may have marked them as failed",
            "If your application must finish every job, check that in a test.",
        );
        if 0 < self.runs_without_recovery {
            let runs = counted(self.runs_without_recovery, "run", "runs");
            gaps.push(Gap::new(
                format!("accepted work was not checked in {runs} with a damaged disk or a service that stayed down"),
                "If your services need not survive such faults, list them in `unsupported_faults`.",
            ));
        }
        gaps
    }

    fn gap_of_interruptions(&self, choice: ExchangeChoice) -> Option<Gap> {
        let mut spared = Vec::from_iter(self.kinds.iter().filter(|(_, kind)| !kind.was_interrupted));
        spared.sort_shared_by_key(|(_, kind)| !kind.writes);
        let names = Vec::from_iter(spared.iter().map(|(name, _)| (*name).clone()));
        let at_least = if self.kinds.len() == NAMES_MAX { "at least " } else { "" };
        let writes = match spared.iter().filter(|(_, kind)| kind.writes).count() {
            0 => String::new(),
            count => format!(", including {}", counted(count as u64, "write", "writes")),
        };
        let calls = counted(names.len() as u64, "call", "different calls");
        (!names.is_empty()).then(|| Gap {
            what: format!(
                "no run interrupted {at_least}{calls} between services{writes}: {}",
                first_items(&names, NAMES_WIDTH, "")
            ),
            remedy: choice.remedy().into(),
        })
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
