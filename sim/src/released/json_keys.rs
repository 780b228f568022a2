//! Former keys in JSON. Each is written beside the current one.

use crate::base::fault::FaultKind;
use crate::base::shared_sort::tree_of;
use crate::checking::Visibility;
use crate::search::injected_bug_search::detection_study::{BugStudy, VisibilityResult};
use crate::search::injected_bug_search::results::BugResult;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;

const FORMER: &str = "rot";
const CURRENT: &str = FaultKind::CorruptDisk.name();

/// Writes counts by the name of a fault, with both keys.
pub(crate) fn write_faults<S: Serializer>(
    counts: &BTreeMap<impl AsRef<str>, u64>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let mut all: BTreeMap<&str, u64> = tree_of(counts.iter().map(|(name, count)| (name.as_ref(), *count)));
    if let Some(count) = all.get(CURRENT).copied() {
        all.insert(FORMER, count);
    }
    all.serialize(serializer)
}

/// Reads such counts with either key or both. The result has only the current one.
pub(crate) fn read_faults<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<String, u64>, D::Error> {
    let mut counts = BTreeMap::<String, u64>::deserialize(deserializer)?;
    if let Some(count) = counts.remove(FORMER) {
        counts.entry(CURRENT.to_owned()).or_insert(count);
    }
    Ok(counts)
}

/// Writes each bug with `ground`, which is `searched_in`.
pub(crate) fn with_ground<S: Serializer>(bugs: &[BugResult], serializer: S) -> Result<S::Ok, S::Error> {
    #[derive(Serialize)]
    struct Bug<'a> {
        #[serde(flatten)]
        bug: &'a BugResult,
        ground: &'a str,
    }
    serializer.collect_seq(bugs.iter().map(|bug| Bug { bug, ground: &bug.searched_in }))
}

/// Writes each bug with `sights`, which is `results` with `sight` for `visibility`.
pub(crate) fn with_sights<S: Serializer>(bugs: &[BugStudy], serializer: S) -> Result<S::Ok, S::Error> {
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
