//! The result of one shard of a sweep, and how the results of all shards are merged.

pub(super) mod shard_result;
pub(super) mod merge_shards;
