//! An interface for what a sweep observes besides its verdicts, such as the lines in a server's logs. This crate only
//! passes the observations on, and `seaworthy_server_search` implements them.

use seaworthy_engine::engine::report::Gap;
use serde::Serialize;
use serde_json::value::RawValue;
use std::any::Any;
use std::fmt::Debug;
use std::sync::Arc;

/// The combined observations of all runs of a sweep.
pub trait Observed: Any + Debug + Send + Sync {
    /// The JSON that a shard stores, so that `merge` can combine it with other shards.
    fn stored(&self) -> Box<RawValue>;
    /// The observations' part of the summary's JSON.
    fn record(&self) -> ObservedRecord;
    /// What the user has asked for, and the sweep could not observe.
    fn gaps(&self) -> Vec<Gap>;
    /// Whether the runs produced more observations than were kept.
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

/// Combines the observations of all shards. Returns `None` if any shard has none.
pub(crate) fn merged(
    mut shards: impl Iterator<Item = Option<Arc<dyn Observed>>>,
) -> Option<Arc<dyn Observed>> {
    let first = shards.next()??;
    shards.try_fold(first, |sum, shard| Some(sum.with(&*shard?)))
}
