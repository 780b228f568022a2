//! Counts the process exits that weren't violations. Reports list them, so that users can check that each was intended.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// What explains the end of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EndExcuse {
    Stop,
    FailedSync,
    FailedRead,
    FullDisk,
    DamagedDisk,
    MembershipChange,
    Supervised,
    ExceptionDuringFault,
}

impl EndExcuse {
    /// A phrase for reports.
    pub fn words(self) -> &'static str {
        match self {
            Self::Stop => "after SIGTERM",
            Self::FailedSync => "after a failed sync",
            Self::FailedRead => "after a failed read",
            Self::FullDisk => "after a full disk",
            Self::DamagedDisk => "on a damaged disk",
            Self::MembershipChange => "in a change of the members",
            Self::Supervised => "under a supervisor",
            Self::ExceptionDuringFault => "by an exception during a fault",
        }
    }
}

/// The number of exits by excuse and location, in one run or in many. A clean exit after SIGTERM is not counted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExcusedEnds(BTreeMap<EndExcuse, BTreeMap<String, u64>>);

impl ExcusedEnds {
    pub fn count(&mut self, excuse: EndExcuse, place: &str, count: u64) {
        let sum = self.0.entry(excuse).or_default().entry(place.to_owned()).or_default();
        *sum = sum.saturating_add(count);
    }

    pub fn add(&mut self, other: &Self) {
        other.iter().for_each(|(excuse, place, count)| self.count(excuse, place, count));
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn iter(&self) -> impl Iterator<Item = (EndExcuse, &str, u64)> {
        self.0
            .iter()
            .flat_map(|(excuse, places)| places.iter().map(|(place, count)| (*excuse, &**place, *count)))
    }
}
