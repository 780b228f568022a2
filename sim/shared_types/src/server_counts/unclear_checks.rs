//! The properties of a system file whose last `check` in a run was neither true nor false.
//!
//! Such a check leaves the previous result standing. That is right during a fault. If the check still ends that way once its node
//! has had time to recover, the run is undecided. The counts here also cover the runs in which the node did not have to recover.

use crate::Gap;
use seaworthy_log_parsers::printable;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How many characters of a property's name are shown.
const NAME_MAX: usize = 60;

/// The unclear checks of one run or of several, by the name of their property.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnclearChecks(BTreeMap<String, UnclearCheck>);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct UnclearCheck {
    runs: u64,
    /// The highest exit code in those runs; `None` if the check always timed out.
    code: Option<i32>,
}

impl UnclearChecks {
    /// Notes the last check on one node of a run. `code` is `None` if it timed out.
    pub fn note(&mut self, property: &str, code: Option<i32>) {
        let check = self.0.entry(property.to_owned()).or_default();
        *check = UnclearCheck { runs: 1, code: check.code.max(code) };
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn add(&mut self, other: &Self) {
        for (property, check) in &other.0 {
            let sum = self.0.entry(property.clone()).or_default();
            sum.runs = sum.runs.saturating_add(check.runs);
            sum.code = sum.code.max(check.code);
        }
    }

    /// `of_runs` puts a number of runs into words.
    pub fn gaps(&self, of_runs: &dyn Fn(u64) -> String) -> Vec<Gap> {
        let gap = |(property, check): (&String, &UnclearCheck)| {
            gap_of_unclear_check(property, check.code, &of_runs(check.runs))
        };
        self.0.iter().map(gap).collect()
    }
}

/// Describes an unclear check. `place` says where or how often it happened, and `code` is `None` if the check timed out.
pub fn gap_of_unclear_check(property: &str, code: Option<i32>, place: &str) -> Gap {
    let property = printable(property, NAME_MAX);
    Gap {
        what: format!("the last check of the property \"{property}\" was neither true nor false{place}"),
        remedy: match code {
            Some(code) => format!(
                "It exited with {code}, and only 0 and 1 count. Append `|| exit 1` if any failure means that the property is false."
            ),
            None => "It timed out. Give the command a time limit of its own and exit with 1, or raise `client_timeout`.".into(),
        },
    }
}
