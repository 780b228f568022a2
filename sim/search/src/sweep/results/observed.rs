//! What a sweep has observed besides its verdicts, such as the lines in a server's logs. The search only passes it on.

use seaworthy_engine::engine::report::Gap;
use serde::Serialize;
use serde_json::value::RawValue;
use std::any::Any;
use std::fmt::Debug;
use std::sync::Arc;

/// The sum of what all runs of a sweep have shown.
pub trait Observed: Any + Debug + Send + Sync {
    /// The JSON from which `merge` can add it to that of other shards.
    fn stored(&self) -> Box<RawValue>;
    /// Its part of the summary's JSON.
    fn record(&self) -> ObservedRecord;
    /// What the user has asked for, and the sweep could not observe.
    fn gaps(&self) -> Vec<Gap>;
    /// Whether the runs have shown more than it keeps.
    fn is_sample(&self) -> bool;
    /// The sum of this shard and another one of the same sweep.
    fn with(&self, other: &dyn Observed) -> Arc<dyn Observed>;
}

#[derive(Serialize)]
pub struct ObservedRecord {
    /// For a system file, an entry for each log pattern that appeared only under faults.
    pub lines_under_faults: Box<RawValue>,
    /// For a system file, the code coverage of its programs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub code: Option<Box<RawValue>>,
}

/// The sum of all shards, or `None` if one of them has observed nothing.
pub(crate) fn merged(
    mut shards: impl Iterator<Item = Option<Arc<dyn Observed>>>,
) -> Option<Arc<dyn Observed>> {
    let first = shards.next()??;
    shards.try_fold(first, |sum, shard| Some(sum.with(&*shard?)))
}
