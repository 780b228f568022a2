//! The JSON keys of the release 6d33db6, which are written beside today's.

use super::detection_study::{BugStudy, VisibilityResult};
use super::results::BugResult;
use crate::checking::check::Visibility;
use serde::{Serialize, Serializer};

/// Writes each bug with `ground`, which is `searched_in`.
pub(super) fn with_ground<S: Serializer>(bugs: &[BugResult], serializer: S) -> Result<S::Ok, S::Error> {
    #[derive(Serialize)]
    struct Bug<'a> {
        #[serde(flatten)]
        bug: &'a BugResult,
        ground: &'a str,
    }
    serializer.collect_seq(bugs.iter().map(|bug| Bug { bug, ground: &bug.searched_in }))
}

/// Writes each bug with `sights`, which is `results` with `sight` for `visibility`.
pub(super) fn with_sights<S: Serializer>(bugs: &[BugStudy], serializer: S) -> Result<S::Ok, S::Error> {
    #[derive(Serialize)]
    struct Sight<'a> {
        #[serde(flatten)]
        result: &'a VisibilityResult,
        sight: Visibility,
    }
    #[derive(Serialize)]
    struct Bug<'a> {
        #[serde(flatten)]
        bug: &'a BugStudy,
        sights: Vec<Sight<'a>>,
    }
    serializer.collect_seq(bugs.iter().map(|bug| {
        let sights = bug.results.iter().map(|result| Sight { result, sight: result.visibility }).collect();
        Bug { bug, sights }
    }))
}
